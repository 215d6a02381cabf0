package io.phial.controller;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.controller.Workload.CronJob;
import io.phial.controller.Workload.Job;
import io.phial.core.spec.Cron;
import io.phial.protocol.BeatLine;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.dataformat.yaml.YAMLMapper;

/** Plays kube-controller-manager in some zone, and nodes that check their own deadlines. */
class CronJobRunsTest implements PhialApi {
  private static final YAMLMapper YAML = new YAMLMapper();
  private static final long STEP_MILLIS = ofMinutes(15).toMillis();

  private final Map<String, Played> cronJobs = new TreeMap<>();
  private final List<Job> jobs = new ArrayList<>();
  private final Map<String, Map<String, String>> expected = new HashMap<>();
  private final Map<String, Long> reportedMillis = new HashMap<>();
  private final List<String> failures = new ArrayList<>();
  private Reconciler reconciler = new Reconciler(this, "");
  private ZoneId managerZone = ZoneId.of("UTC");

  /** A Monday, on which clocks in Europe have six days of winter time left. */
  private long nowMillis = Instant.parse("2026-03-23T00:00:00Z").toEpochMilli();

  /** A CronJob whose runs succeed at once, and leave no Job behind. */
  private final class Played {
    final String name;
    final long createdMillis = nowMillis;
    String schedule = "";
    String zone = "";
    boolean isStuck;
    int generation;
    long scheduledMillis;
    CronJob object;

    Played(String name) {
      this.name = name;
    }

    Played edit(String newSchedule, String newZone) {
      schedule = newSchedule;
      zone = newZone;
      generation++;
      write();
      return this;
    }

    void runIfDue() {
      ZoneId clock = zone.isEmpty() ? managerZone : ZoneId.of(zone);
      if (!isStuck && object.schedule().nextMillis(nowMillis - 1, clock.getRules()) == nowMillis) {
        scheduledMillis = nowMillis;
        write();
      }
    }

    void write() {
      String ran = time(scheduledMillis);
      object =
          CronJob.of(
              yaml(
                  """
                  metadata: {namespace: shop, name: %s, generation: %s, creationTimestamp: %s,
                    annotations: {phial.io/watch: 'true'}}
                  spec: {schedule: '%s', timeZone: '%s'}
                  status: {lastScheduleTime: %s, lastSuccessfulTime: %s}
                  """
                      .formatted(name, generation, time(createdMillis), schedule, zone, ran, ran)));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "UTC",
        "Europe/Berlin",
        "America/Los_Angeles",
        "Asia/Kathmandu",
        "Pacific/Auckland"
      })
  void shouldMissNoRunThatCameInTheManagersZone(String zone) throws IOException {
    managerZone = ZoneId.of(zone);
    // Each is alone, so that no other tells the zone.
    for (String schedule : List.of("30 2 * * *", "30 2 * * 0", "0 9-17 * * 1-5", "0 */2 * * 0")) {
      nowMillis = Instant.parse("2026-03-23T00:00:00Z").toEpochMilli();
      cronJobs.clear();
      expected.clear();
      reportedMillis.clear();
      Played job = create("a", schedule);
      for (int start = 0; start < 3; start++) {
        reconciler = new Reconciler(this, "");
        play(ofDays(5));
        job.edit(schedule, "");
      }
      assertThat(failures).as(schedule).isEmpty();
    }
  }

  @Test
  void shouldExpectNoRunInTheHourThatSummerTimeSkips() throws IOException {
    create("a", "").edit("30 2 * * 0", "Europe/Berlin");
    play(ofDays(14));
    assertThat(failures).isEmpty();
    assertThat(expected.get("shop/a")).containsEntry("grace", "1d");
  }

  @Test
  void shouldExpectNoRunFromJustBeforeItsCreation() throws IOException {
    create("a", "").edit("@daily", "UTC");
    play(ofHours(1));
    assertThat(failures).isEmpty();
  }

  @Test
  void shouldMissARunOnEitherOfTwoDays() throws IOException {
    create("a", "").edit("0 3 */2 * 2", "UTC").isStuck = true;
    play(ofHours(4));
    assertThat(failures).containsExactly(missed("03-23T03:15", "at 2026-03-23 03:00 UTC"));
  }

  @ParameterizedTest
  @CsvSource({"UTC, 05:15, UTC", "Asia/Kolkata, 23:45, UTC+05:30"})
  void shouldMissTheFirstRunOnTimeIfAnotherCronJobShowsTheZone(String zone, String at, String name)
      throws IOException {
    managerZone = ZoneId.of(zone);
    create("other", "0 3 * * *");
    play(ofDays(1));
    reconciler = new Reconciler(this, "");
    create("a", "0 5 * * *").isStuck = true;
    play(ofDays(1));
    String day = zone.equals("UTC") ? "24" : "25";
    assertThat(failures)
        .containsExactly(missed("03-24T" + at, "by 2026-03-" + day + " 05:00 " + name));
    assertThat(expected.get("shop/a")).containsEntry("tz", name);
  }

  @Test
  void shouldMissTheFirstRunWithinADayIfNothingShowsTheZone() throws IOException {
    create("a", "0 5 * * *").isStuck = true;
    play(ofHours(25));
    assertThat(failures).singleElement().asString().contains("missed");
  }

  @Test
  void shouldMissOneRunOfManyInADay() throws IOException {
    managerZone = ZoneId.of("America/New_York");
    Played job = create("a", "0 9-17 * * *");
    play(ofHours(24 + 15).plusMinutes(30));
    job.isStuck = true;
    play(ofHours(1));
    assertThat(failures).containsExactly(missed("03-24T16:15", "by 2026-03-24 12:00 UTC-04:00"));
  }

  @Test
  void shouldLearnNoZoneFromARunOfAnEarlierSchedule() throws IOException {
    Played job = create("a", "0 3 * * *");
    play(ofHours(6));
    job.edit("0 5 * * *", "");
    create("b", "0 12 * * *");
    play(ofHours(1));
    reconciler = new Reconciler(this, "");
    play(ofDays(2));
    assertThat(failures).isEmpty();
  }

  @Test
  void shouldFollowAManagerThatMovesToAnotherZone() throws IOException {
    create("a", "0 3 * * *");
    play(ofHours(12));
    managerZone = ZoneId.of("Asia/Tokyo");
    play(ofDays(3));
    assertThat(failures).isEmpty();
    assertThat(expected.get("shop/a")).containsEntry("tz", "UTC+09:00");
  }

  @Test
  void shouldCountAnIntervalFromWhenTheLastRunWasDue() throws IOException {
    Played job = create("a", "@every 2h");
    job.isStuck = true;
    play(ofHours(2));
    job.scheduledMillis = nowMillis;
    job.write();
    play(ofHours(1));
    jobs.add(job("long", job.scheduledMillis, "Complete"));
    play(ofMinutes(90));
    assertThat(failures).containsExactly(missed("03-23T04:15", "in time"));
  }

  @Test
  void shouldTakeAJobForSuccessfulAlthoughOneOfItsPodsDoesNotEnd() throws IOException {
    create("a", "@yearly");
    jobs.add(job("one", nowMillis, "SuccessCriteriaMet"));
    play(ofHours(2));
    assertThat(failures).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"Complete, 0", "Running, 1"})
  void shouldReportAReplacedRunUnlessItsSuccessorHasSucceeded(String successor, int count)
      throws IOException {
    create("a", "@yearly");
    play(ofHours(1));
    jobs.add(job("old", nowMillis - 60_000, "Running").deletedAt(nowMillis + 100));
    jobs.add(job("new", nowMillis, successor));
    play(ofMinutes(15));
    assertThat(failures).hasSize(count).allMatch(text -> text.contains("deleted: Job shop/old"));
  }

  @Test
  void shouldTakeTheSuccessOfAJobThatEndedAndWentWhileNoWatchWasOpen() throws IOException {
    create("a", "").edit("0 1 * * *", "UTC");
    play(ofHours(1));
    jobs.add(job("gone", nowMillis, "Running").deletedAt(nowMillis + 60_000));
    play(ofMinutes(15));
    assertThat(failures).isEmpty();
  }

  private Played create(String name, String schedule) {
    return cronJobs.computeIfAbsent(name, Played::new).edit(schedule, "");
  }

  private Job job(String name, long startMillis, String condition) {
    return Job.of(
        yaml(
            """
            metadata: {namespace: shop, name: %s, uid: %s, creationTimestamp: %s,
              ownerReferences: [{kind: CronJob, name: a, controller: true}]}
            status: {active: 1, startTime: %s,
              conditions: [{type: %s, status: 'True', lastTransitionTime: %s}]}
            """
                .formatted(
                    name, name, time(startMillis), time(startMillis), condition, time(nowMillis))));
  }

  private void play(Duration duration) throws IOException {
    for (long endMillis = nowMillis + duration.toMillis(); nowMillis < endMillis; ) {
      pass();
      nowMillis += STEP_MILLIS;
      cronJobs.values().forEach(Played::runIfDue);
    }
    pass();
  }

  private void pass() throws IOException {
    List<Workload> all = new ArrayList<>(jobs);
    cronJobs.values().forEach(job -> all.add(job.object));
    var cluster = new KubernetesSnapshot(all, Map.of(), Map.of(), Map.of(), true);
    reconciler.pass(cluster, nowMillis, () -> true);
    expected.forEach((id, options) -> {
      if (options.containsKey("cron")) {
        Cron cron = Cron.of(options.get("cron"), options.get("tz"));
        long lateMillis = nowMillis - cron.nextMillis(reportedMillis.get(id));
        assertThat(lateMillis)
            .as("the nodes suspect %s at %s", options, time(nowMillis))
            .isLessThan(BeatLine.millis(options.get("grace")) / 2);
      }
    });
  }

  private static String missed(String at, String due) {
    return "2026-" + at + ":00Z missed: Kubernetes started no Job " + due;
  }

  private static String time(long millis) {
    return millis == 0 ? "null" : Instant.ofEpochMilli(millis).toString();
  }

  private static JsonView yaml(String text) {
    return new JsonView(YAML.readTree(text));
  }

  @Override
  public Listing expectations() {
    return new Listing(new HashMap<>(expected), false);
  }

  @Override
  public List<DeadPod> deadPods() {
    return List.of();
  }

  @Override
  public Set<String> unreliablePods(String group) {
    return Set.of();
  }

  @Override
  public void expect(String id, Map<String, String> options) {
    expected.put(id, options);
    reportedMillis.putIfAbsent(id, nowMillis);
  }

  @Override
  public void forget(String id) {
    expected.remove(id);
  }

  @Override
  public void report(String id, JobRules.Event event) {
    reportedMillis.put(id, nowMillis);
    if (!event.failure().isEmpty()) {
      failures.add(time(nowMillis) + " " + event.failure());
    }
  }
}
