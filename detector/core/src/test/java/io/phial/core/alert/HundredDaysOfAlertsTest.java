package io.phial.core.alert;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.alert.HealthSurvey.Coverage;
import io.phial.core.alert.NotificationScheduler.Notification;
import io.phial.core.alert.NotificationScheduler.Update;
import io.phial.core.health.HealthEvaluator;
import io.phial.core.record.LastVerdict;
import io.phial.core.shard.Shard;
import io.phial.core.shard.ShardOptions;
import io.phial.core.shard.VerdictChange;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import io.phial.testkit.TableSizes;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Runs a shard, its health, the alert table and a chat for 100 days, with a tick each second. The
 * monotonic clock overflows on day 60, and the wall clock loses four seconds a day against it.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class HundredDaysOfAlertsTest {
  private static final int HOUR = 3_600;
  private static final int DAY = 24 * HOUR;
  private static final int GRACE_SECONDS = 300;
  private static final long START_NANOS = Long.MAX_VALUE - 60L * DAY * SECOND;
  private static final long START_MILLIS = Instant.parse("2026-08-01T00:00:00Z").toEpochMilli();

  /** Sydney skips 02:30 on October 4, and Berlin has it twice on October 25. */
  private static final Set<LocalDate> DAYS_OFF =
      Set.of(LocalDate.of(2026, 8, 3), LocalDate.of(2026, 10, 4), LocalDate.of(2026, 10, 25));

  private record Event(String subject, int second) {}

  private final SplittableRandom random = new SplittableRandom(1);
  private final List<Event> deaths = new ArrayList<>();
  private final List<Event> opened = new ArrayList<>();
  private final List<Event> missedRuns = new ArrayList<>();
  private final Map<Integer, Map<String, Long>> sizesByDay = new HashMap<>();
  private final Map<String, LastVerdict> lastVerdicts = new HashMap<>();

  private final Shard shard = new Shard(options(), (row, to) -> onVerdict(to), START_NANOS);
  private final HealthEvaluator health =
      new HealthEvaluator(shard, lastVerdicts::get, id -> new byte[0], dropped -> {});
  private final FailureScan scan = new FailureScan(shard, health, 1);
  private final AlertClock alertClock = new AlertClock(START_NANOS, START_MILLIS);
  private final AlertTable table = new AlertTable(60_000, false, List.of());
  private final NotificationScheduler chat =
      new NotificationScheduler(
          NotificationScheduler.Style.CHAT, 0, false, NotificationScheduler.State.EMPTY);

  private final List<Service> crashing =
      List.of(new Service("20s", 20, 0), new Service("1m", 60, 0));
  private final List<Service> steady =
      List.of(
          new Service("lossy", 60, 0.01), new Service("1h", HOUR, 0), new Service("1d", DAY, 0));
  private final List<Service> visitors = new ArrayList<>();
  private final List<NightlyJob> jobs =
      List.of(
          new NightlyJob("berlin", "Europe/Berlin", Set.of()),
          new NightlyJob("sydney", "Australia/Sydney", Set.of()),
          new NightlyJob("lazy-berlin", "Europe/Berlin", DAYS_OFF),
          new NightlyJob("lazy-sydney", "Australia/Sydney", DAYS_OFF));

  private int second;
  private int busyUntilSecond;
  private boolean isCutOff;

  /** Numbers its beats with 16 bits, and is never given a new session. */
  private final class Service {
    final String id;
    final int intervalSeconds;
    final double lossRate;
    int nextSecond;
    int beats;

    Service(String id, int intervalSeconds, double lossRate) {
      this.id = id;
      this.intervalSeconds = intervalSeconds;
      this.lossRate = lossRate;
    }

    void start() {
      long intervalNanos = intervalSeconds * SECOND;
      shard.register(
          new ClientSpec(
              id, second + id.hashCode(), second + 1, Transport.UDP, intervalNanos, false),
          nowNanos());
      beats = 0;
      nextSecond = second + intervalSeconds;
    }

    void crash() {
      nextSecond = -1;
    }

    void beatIfDue(boolean isHeard) {
      if (second == nextSecond) {
        nextSecond += intervalSeconds;
        beats++;
        if (isHeard && random.nextDouble() >= lossRate) {
          shard.onBeat(shard.rowOf(id), beats & 0xFFFF, nowNanos());
        }
      }
    }
  }

  /** Runs at 02:30, or when the clocks skip that time. */
  private final class NightlyJob {
    final String id;
    final ZoneId zone;
    final Set<LocalDate> daysOff;
    LocalDate date = LocalDate.of(2026, 8, 1);
    long nextMillis;

    NightlyJob(String id, String zone, Set<LocalDate> daysOff) {
      this.id = id;
      this.zone = ZoneId.of(zone);
      this.daysOff = daysOff;
    }

    void declare() {
      var schedule = new Schedule("30 2 * * *", zone.getId(), 0, GRACE_SECONDS * SECOND, 0);
      shard.declareJob(ClientSpec.of(id).withSchedule(schedule), nowNanos());
      for (plan(); nextMillis < START_MILLIS; plan()) {
        date = date.plusDays(1);
      }
    }

    private void plan() {
      LocalDateTime time = date.atTime(2, 30);
      ZoneOffsetTransition change = zone.getRules().getTransition(time);
      boolean isSkipped = change != null && change.isGap();
      nextMillis = (isSkipped ? change.getInstant() : time.atZone(zone).toInstant()).toEpochMilli();
    }

    void runIfDue() {
      if (epochMillis(nowNanos()) >= nextMillis) {
        if (daysOff.contains(date)) {
          missedRuns.add(new Event(id, second));
        } else {
          shard.runs().onSuccess(shard.rowOf(id), nowNanos(), nowNanos());
        }
        date = date.plusDays(1);
        plan();
      }
    }
  }

  private static ShardOptions options() {
    ShardOptions usual = ShardOptions.defaults();
    return new ShardOptions(
        usual.clientsMax(),
        SECOND,
        SECOND,
        usual.suspectPhi(),
        usual.deadPhi(),
        usual.graceIntervals(),
        usual.graceNanosMin(),
        usual.reconnectGraceNanos(),
        usual.learnIntervalNanosMax(),
        usual.deadRetentionNanos(),
        usual.profiles(),
        usual.silenceNanosMax());
  }

  private long nowNanos() {
    return START_NANOS + second * SECOND;
  }

  private static long epochMillis(long nanos) {
    long millis = (nanos - START_NANOS) / MILLI;
    return START_MILLIS + millis - millis / 20_000;
  }

  private void onVerdict(VerdictChange change) {
    var past =
        new LastVerdict(epochMillis(nowNanos()), change.to(), change.evidence(), change.reason());
    lastVerdicts.put(change.id(), past.after(lastVerdicts.get(change.id())));
    health.onVerdict(change, 1, nowNanos());
    busyUntilSecond = change.isRoutine() ? busyUntilSecond : second + 120;
    if (change.to() == Verdict.DEAD) {
      deaths.add(new Event(change.id(), second));
    }
  }

  @BeforeAll
  void play() {
    shard.timeOfDay(HundredDaysOfAlertsTest::epochMillis);
    crashing.forEach(Service::start);
    steady.forEach(Service::start);
    jobs.forEach(NightlyJob::declare);
    for (second = 1; second <= 100 * DAY; second++) {
      passSecond();
      if (second % 60 == 0) {
        act(second / DAY, second % DAY);
      }
    }
  }

  /** Three times a day the node stands still for 20 s, and an hour later it is cut off. */
  private void passSecond() {
    int ofShift = second % (8 * HOUR);
    boolean isStalled = ofShift > 2 * HOUR && ofShift <= 2 * HOUR + 20;
    if (isCutOff != (ofShift > 3 * HOUR && ofShift <= 3 * HOUR + 70)) {
      isCutOff = !isCutOff;
      shard.blind().minority(isCutOff, nowNanos());
    }
    if (second % 10 == 0) {
      for (List<Service> some : List.of(crashing, steady, visitors)) {
        some.forEach(service -> service.beatIfDue(!isStalled && !isCutOff));
      }
      jobs.forEach(NightlyJob::runIfDue);
    }
    if (!isStalled) {
      shard.onTick(nowNanos());
      // A step each second would take too long, most of all while no verdict changes.
      if (second % (isCutOff || second < busyUntilSecond ? 5 : HOUR) == 0) {
        evaluate();
      }
    }
  }

  private void act(int day, int ofDay) {
    if (ofDay == 5 * HOUR) {
      for (int i = 0; i < 200; i++) {
        visitors.add(new Service("batch-" + day + "/" + i, 10, 0));
      }
      visitors.forEach(Service::start);
    } else if (ofDay == 5 * HOUR + 120) {
      for (Service leaving : visitors.subList(0, 185)) {
        shard.onGoodbye(shard.rowOf(leaving.id), nowNanos());
      }
      visitors.clear();
    } else if (ofDay == 5 * HOUR + 600 && day % 10 != 5) {
      // Every tenth of these alerts is left alone, and ends a week later.
      table.retire(List.of("many:batch-" + day + "/"), "", alertClock.millis(nowNanos()));
    } else if (ofDay == 14 * HOUR && (day == 1 || day == 99)) {
      crashing.forEach(Service::crash);
    } else if (ofDay == 15 * HOUR && (day == 1 || day == 99)) {
      crashing.forEach(Service::start);
    } else if (ofDay == 0) {
      lastVerdicts.keySet().removeIf(id -> shard.rowOf(id) == Shard.NONE);
      sizesByDay.put(day, TableSizes.of(shard, health, scan, table, chat));
    }
  }

  private void evaluate() {
    long nowNanos = nowNanos();
    long nowMillis = alertClock.millis(nowNanos);
    health.sweep(nowNanos);
    ScanResult found = scan.find(table.interest(), nowNanos);
    while (scan.isScanning()) {
      scan.scanMore(nowNanos);
    }
    var answer =
        new HealthSurvey.Answer(
            "n1", 0, epochMillis(nowNanos), found, List.of(), List.of(), List.of());
    var survey =
        new HealthSurvey(
            "n1",
            List.of(answer),
            List.of(),
            List.of(),
            List.of(),
            Set.of(),
            Set.of(),
            health.expected(),
            id -> false,
            isCutOff ? Coverage.MINORITY : Coverage.WHOLE,
            HealthSurvey.MachineWatch.NONE);
    table.step(survey.present(List.of()), nowMillis);
    chat.cutOff(isCutOff);
    List<Notification> notifications = chat.poll(table.alerts(), any -> false, nowMillis);
    if (!notifications.isEmpty()) {
      chat.onAccepted(nowMillis);
    }
    for (Notification notification : notifications) {
      if (notification.news() == Update.OPENED) {
        opened.add(new Event(notification.alert().key(), second));
      }
    }
    table.dropClosed(chat::isSettled, nowMillis);
  }

  private static List<Integer> secondsOf(List<Event> events, String subject) {
    return events.stream().filter(it -> it.subject.equals(subject)).map(Event::second).toList();
  }

  @Test
  void shouldDeclareDeadOnlyWhatHasFailed() {
    List<String> failed = new ArrayList<>(List.of("20s", "20s", "1m", "1m"));
    missedRuns.forEach(run -> failed.add(run.subject));
    for (int day = 0; day < 100; day++) {
      for (int i = 185; i < 200; i++) {
        failed.add("batch-" + day + "/" + i);
      }
    }
    Collections.sort(failed);
    assertThat(deaths.stream().map(Event::subject).sorted().toList()).isEqualTo(failed);
  }

  @Test
  void shouldReportACrashOnDay99AsFastAsOnDay1() {
    for (Service service : crashing) {
      List<Integer> dead = secondsOf(deaths, service.id);
      assertThat(dead.get(0) - DAY - 14 * HOUR).isBetween(1, 5 * service.intervalSeconds);
      assertThat(dead).containsExactly(dead.get(0), dead.get(0) + 98 * DAY);
      List<Integer> told = secondsOf(opened, "client:" + service.id);
      assertThat(told.get(0) - dead.get(0)).isBetween(0, 40);
      assertThat(told).containsExactly(told.get(0), told.get(0) + 98 * DAY);
    }
  }

  @Test
  void shouldReportAMissedRunAfterItsGraceWhateverTheClocksDo() {
    assertThat(missedRuns).hasSize(6);
    for (Event run : missedRuns) {
      // The jobs look at their clock every ten seconds.
      assertThat(secondsOf(deaths, run.subject))
          .anyMatch(second -> Math.abs(second - run.second - GRACE_SECONDS) <= 10);
    }
  }

  @Test
  void shouldTellOfEachMassFailureAndEachPartitionOnce() {
    assertThat(secondsOf(opened, "blind:PARTITION")).hasSize(300);
    assertThat(opened.stream().map(Event::subject).filter(key -> key.contains("batch-")))
        .hasSize(100)
        .doesNotHaveDuplicates();
  }

  @Test
  void shouldHaveTablesOfTheSameSizeOnDay50AndDay100() {
    assertThat(sizesByDay.get(100))
        .containsKeys("BlindPeriods.periods", "AlertTable.entries", "NotificationScheduler.told")
        .containsExactlyEntriesOf(sizesByDay.get(50));
  }
}
