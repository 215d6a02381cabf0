package io.phial.core.shard;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.SUSPECT;
import static io.phial.Verdict.UNKNOWN;
import static io.phial.core.shard.ShardFixture.MILLI;
import static io.phial.core.shard.ShardFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.assertj.core.api.Assertions.within;

import io.phial.core.blind.BlindCause;
import io.phial.core.blind.ProlongedBlindness;
import io.phial.core.blind.SilentServiceCounts;
import io.phial.core.record.ClientRecord;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** DEAD comes at a client's deadline plus its blind time, and long blind time is told. */
class BlindPeriodsTest {
  private static final long EPOCH = 1_800_000_000_000L;

  private ShardFixture f = new ShardFixture();
  private int[] rows = {};

  /** Lists a service that is DEAD after this silence, and is due after half of it. */
  private int timeout(int seconds) {
    long halfNanos = seconds * SECOND / 2;
    return f.register(ShardFixture.tcp("a", false, halfNanos).withGrace(halfNanos));
  }

  private int job(int intervalSeconds, int graceSeconds) {
    var schedule = new Schedule("", "", intervalSeconds * SECOND, graceSeconds * SECOND, 0);
    int row = f.shard.declareJob(ClientSpec.of("job").withSchedule(schedule), f.now);
    f.shard.runs().onSuccess(row, f.now, f.now);
    return row;
  }

  private void assertDeadIn(int row, double seconds) {
    long fromNanos = f.now;
    while (f.shard.verdict(row) != DEAD && f.now - fromNanos < (seconds + 100) * SECOND) {
      f.pass(10 * MILLI);
    }
    assertThat((f.now - fromNanos) / 1e9).isCloseTo(seconds, within(0.1));
  }

  private void impaired(int seconds) {
    f.shard.blind().impaired(true, f.now);
    f.pass(seconds * SECOND);
    f.shard.blind().impaired(false, f.now);
  }

  private void fleet(int size) {
    rows =
        IntStream.range(0, size)
            .map(n -> f.register(ShardFixture.tcp("c" + n, false, SECOND)))
            .toArray();
  }

  private void beat(int seconds, IntPredicate who) {
    for (int second = 0; second < seconds; second++) {
      f.pass(SECOND);
      IntStream.range(0, rows.length).filter(who).forEach(n -> f.shard.onBeat(rows[n], -1, f.now));
    }
  }

  private void close(int count) {
    IntStream.range(0, count).forEach(n -> f.shard.onClosed(rows[n], f.now));
  }

  /** Moves the only client to a new shard, which starts after this time. */
  private int restart(int row, int downSeconds) {
    ClientRecord record = f.shard.record(row, "n1", f.now, EPOCH + f.now / MILLI);
    f = new ShardFixture(ShardFixture.OPTIONS, f.now + downSeconds * SECOND);
    return f.shard.restore(record, SECOND, f.now, EPOCH + f.now / MILLI);
  }

  @Test
  void shouldAdmitThatAMissingClientMayBeWithANodeThatIsAway() {
    f.shard.onMissing("early", f.now);
    f.shard.blind().nodesAway(Set.of("n2"));
    f.shard.onMissing("late", f.now);
    assertThat(f.shard.mayBePartitioned(f.shard.rowOf("early"))).isFalse();
    assertThat(f.shard.mayBePartitioned(f.shard.rowOf("late"))).isTrue();
  }

  @Test
  void shouldAddOnlyTheBlindTimeSinceTheBeatWasDue() {
    int row = timeout(100);
    f.pass(10 * SECOND);
    impaired(20);
    f.pass(30 * SECOND);
    impaired(7);
    ClientSnapshot client = f.shard.snapshot(row, f.now);
    assertThat(client.deadlineNanos()).isEqualTo(100 * SECOND);
    assertThat(client.blindNanos()).isEqualTo(7 * SECOND);
    assertThat(client.blindCauses()).containsExactly(BlindCause.IMPAIRED);
    assertDeadIn(row, 40);
    assertThat(f.last().reason()).contains("moved by 7", BlindCause.IMPAIRED.text());
  }

  @Test
  void shouldCountOverlappingPeriodsOnce() {
    int row = timeout(100);
    f.pass(60 * SECOND);
    f.shard.blind().onNodeLost(f.now);
    f.shard.blind().impaired(true, f.now);
    f.stall(4 * SECOND);
    impaired(6);
    assertDeadIn(row, 40);
  }

  @Test
  void shouldForgetLateReportsOnceTheyHaveCome() {
    int row = timeout(20);
    f.pass(15 * SECOND);
    for (int millis = 0; millis < 10_000; millis += 10) {
      f.shard.blind().onLag(millis * MILLI, f.now);
      f.pass(10 * MILLI);
    }
    assertThat(f.shard.verdict(row)).isNotEqualTo(DEAD);
    f.shard.blind().onLag(0, f.now);
    f.pass(600 * MILLI);
    assertThat(f.shard.verdict(row)).isEqualTo(DEAD);
  }

  /** The first reports of a node that wakes are as old as its pause. */
  @ParameterizedTest
  @CsvSource({"1, 0", "46, 1"})
  void shouldTellOfLateReportsOnlyOnceThisNodeHasWaitedForThem(int seconds, int causes) {
    f.shard.blind().onLag(0, f.now);
    for (int i = 0; i < 10 * seconds; i++) {
      f.pass(100 * MILLI);
      f.shard.blind().onLag(90 * SECOND, f.now);
    }
    assertThat(f.shard.blindness(f.now)).hasSize(causes);
  }

  @Test
  void shouldTellOfALateBrokerAlthoughTheNodesArePunctual() {
    f.pass(50 * SECOND);
    f.shard.blind().onLag(0, f.now);
    f.shard.blind().onBrokerLag(50 * SECOND, f.now);
    assertThat(f.shard.blindness(f.now)).hasSize(1);
  }

  @Test
  void shouldExcuseOneIntervalOnceIfTheBeatWasDueInABlindPeriod() {
    int row = timeout(1_200);
    f.pass(595 * SECOND);
    impaired(10);
    f.pass(590 * SECOND);
    impaired(10);
    f.pass(SECOND);
    assertThat(f.shard.verdict(row)).isEqualTo(UNKNOWN);
    assertThat(f.shard.snapshot(row, f.now).reason()).contains(BlindCause.IMPAIRED.text());
    f.pass(45 * SECOND);
    assertThat(f.shard.blindness(f.now))
        .extracting(
            ProlongedBlindness::cause, ProlongedBlindness::postponed, ProlongedBlindness::isOngoing)
        .containsExactly(tuple(BlindCause.IMPAIRED, 1, false));
    assertDeadIn(row, 1_200 + 600 + 15 - 1_251);
    assertThat(f.shard.blindness(f.now)).isEmpty();
  }

  @Test
  void shouldKeepAnExcuseThroughRestartsWithoutRenewingIt() {
    int row = timeout(1_200);
    f.pass(595 * SECOND);
    row = restart(row, 9);
    for (int i = 0; i < 5; i++) {
      f.pass(200 * SECOND);
      row = restart(row, 9);
    }
    assertDeadIn(row, 1_200 + 600 + 55 - 1_649);
  }

  @Test
  void shouldGoOnCountingTheSilenceThatWasObservedBeforeARestart() {
    int row = timeout(120);
    f.pass(100 * SECOND);
    row = restart(row, 30);
    assertThat(f.shard.verdict(row)).isEqualTo(SUSPECT);
    assertThat(f.shard.snapshot(row, f.now).silenceNanos() / SECOND).isEqualTo(130);
    assertDeadIn(row, 21);
  }

  @Test
  void shouldAddOnlyTheDowntimeOfARestartToADeadlineThatOutlastsItsMinute() {
    int row = timeout(400);
    f.pass(250 * SECOND);
    row = restart(row, 10);
    f.shard.blind().onClusterRestart(0, f.now);
    assertDeadIn(row, 151);
  }

  @Test
  void shouldTellOfRestartsThatKeepPostponingAVerdict() {
    int row = timeout(10);
    for (int i = 0; i < 3; i++) {
      assertThat(f.shard.blindness(f.now)).isEmpty();
      row = restart(row, 5);
      f.shard.blind().onClusterRestart(0, f.now);
      f.pass(15 * SECOND);
    }
    assertThat(f.shard.blindness(f.now))
        .extracting(
            ProlongedBlindness::cause, ProlongedBlindness::postponed, ProlongedBlindness::isOngoing)
        .containsExactly(tuple(BlindCause.RESTART, 1, false));
    f.shard.onBeat(row, -1, f.now);
    assertThat(f.shard.blindness(f.now)).isEmpty();
  }

  @Test
  void shouldNotTakeTheAgeOfAHealthyRecordForAPostponedVerdict() {
    int row = restart(timeout(10), 300);
    while (f.shard.verdict(row) != DEAD) {
      assertThat(f.shard.blindness(f.now)).isEmpty();
      f.pass(100 * MILLI);
    }
  }

  @Test
  void shouldTellOfAClientThatItTookOverAfterALongBlindTime() {
    int row = restart(timeout(10), 300);
    f.shard.blind().onStall(f.now - 100 * SECOND, f.now, f.now);
    f.pass(3 * SECOND);
    while (f.shard.verdict(row) != DEAD) {
      assertThat(f.shard.blindness(f.now)).extracting(ProlongedBlindness::postponed).contains(1);
      f.pass(100 * MILLI);
    }
  }

  @Test
  void shouldLetClientsReturnFromALongDowntimeBeforeItTells() {
    restart(timeout(10), 600);
    f.shard.blind().onClusterRestart(0, f.now);
    f.pass(9 * SECOND);
    assertThat(f.shard.blindness(f.now)).isEmpty();
    f.pass(2 * SECOND);
    assertThat(f.shard.blindness(f.now))
        .extracting(
            ProlongedBlindness::cause, ProlongedBlindness::postponed, ProlongedBlindness::isOngoing)
        .containsExactly(tuple(BlindCause.RESTART, 1, false));
  }

  @Test
  void shouldBlameTheRestartForTheDelayOfAJob() {
    restart(job(60, 10), 600);
    f.shard.blind().onClusterRestart(0, f.now);
    assertThat(f.shard.snapshot(f.shard.rowOf("job"), f.now).blindCauses())
        .containsExactly(BlindCause.RESTART);
  }

  @Test
  void shouldDateACauseForAsLongAsItPostponesAVerdict() {
    timeout(40);
    impaired(100);
    f.pass(10 * SECOND);
    assertThat(f.shard.blindness(f.now))
        .extracting(
            ProlongedBlindness::cause,
            ProlongedBlindness::postponed,
            ProlongedBlindness::isOngoing,
            ProlongedBlindness::beganAgoMillis,
            ProlongedBlindness::endedAgoMillis)
        .containsExactly(tuple(BlindCause.IMPAIRED, 1, false, 110_000L, 10_000L));
  }

  @Test
  void shouldSumAllCausesAndNameTheMainOne() {
    int row = timeout(10);
    f.pass(9 * SECOND);
    f.stall(10 * SECOND);
    impaired(35);
    assertThat(f.shard.blindness(f.now)).isEmpty();
    impaired(3);
    assertThat(f.shard.verdict(row)).isEqualTo(SUSPECT);
    assertThat(f.shard.blindness(f.now))
        .extracting(
            ProlongedBlindness::cause, ProlongedBlindness::postponed, ProlongedBlindness::isOngoing)
        .containsExactly(tuple(BlindCause.IMPAIRED, 1, false));
  }

  @Test
  void shouldTellOfACauseThatLastsEvenIfNoVerdictIsDue() {
    f.shard.blind().loading(true, false, f.now);
    f.pass(44 * SECOND);
    assertThat(f.shard.blindness(f.now)).isEmpty();
    f.pass(2 * SECOND);
    assertThat(f.shard.blindness(f.now))
        .extracting(
            ProlongedBlindness::cause, ProlongedBlindness::postponed, ProlongedBlindness::isOngoing)
        .containsExactly(tuple(BlindCause.TAKEOVER, 0, true));
    f.shard.blind().loading(false, false, f.now);
    f.pass(2 * SECOND);
    assertThat(f.shard.blindness(f.now)).isEmpty();
  }

  @Test
  void shouldNotAddUpBlindTimeForAJob() {
    int row = job(60, 40);
    for (int i = 0; i < 9; i++) {
      f.stall(5 * SECOND);
      f.pass(5 * SECOND);
    }
    assertDeadIn(row, 10);
  }

  @Test
  void shouldGiveAJobThreeSecondsAfterAPeriodThatCoversItsDeadline() {
    int row = job(60, 40);
    f.pass(90 * SECOND);
    impaired(30);
    assertDeadIn(row, 3);
    assertThat(f.last().reason()).contains(BlindCause.IMPAIRED.text());
  }

  @Test
  void shouldTellOfStallsThatKeepPostponingAJob() {
    int row = job(6, 4);
    for (int i = 0; i < 30; i++) {
      f.stall(SECOND);
      f.pass(SECOND);
    }
    assertThat(f.shard.verdict(row)).isNotEqualTo(DEAD);
    assertThat(f.shard.blindness(f.now))
        .extracting(
            ProlongedBlindness::cause, ProlongedBlindness::postponed, ProlongedBlindness::isOngoing)
        .containsExactly(tuple(BlindCause.STALL, 1, false));
  }

  @Test
  void shouldWaitInAMinorityOnlyForTheServicesThatItHasNotHeardSince() {
    fleet(2);
    int job = job(20, 10);
    beat(10, n -> true);
    f.pass(10 * MILLI);
    f.shard.blind().minority(true, f.now);
    beat(10, n -> n == 1);
    beat(100, n -> false);

    assertThat(f.verdicts("c0")).containsExactly(ALIVE, UNKNOWN);
    assertThat(f.verdicts("c1")).containsExactly(ALIVE, SUSPECT, DEAD);
    assertThat(f.shard.mayBePartitioned(rows[1])).isFalse();
    assertThat(f.shard.verdict(job)).isEqualTo(DEAD);
    assertThat(f.last().reason()).contains("out of reach may have that run");
    assertThat(f.shard.blindness(f.now))
        .extracting(
            ProlongedBlindness::cause, ProlongedBlindness::postponed, ProlongedBlindness::isOngoing)
        .containsExactly(tuple(BlindCause.PARTITION, 1, true));

    f.shard.blind().minority(false, f.now);
    beat(15, n -> false);
    assertThat(f.shard.verdict(rows[0])).isEqualTo(UNKNOWN);
    beat(10, n -> false);
    assertThat(f.shard.verdict(rows[0])).isEqualTo(DEAD);
  }

  @Test
  void shouldSayThatALostNodeMayHaveARunUnlessTheJobHasReportedSince() {
    int job = job(20, 10);
    f.pass(SECOND);
    f.shard.blind().nodesAway(Set.of("n2"));
    f.pass(31 * SECOND);
    assertThat(f.shard.verdict(job)).isEqualTo(DEAD);
    assertThat(f.shard.mayBePartitioned(job)).isTrue();

    f.shard.runs().onSuccess(job, f.now, f.now);
    f.pass(31 * SECOND);
    assertThat(f.shard.verdict(job)).isEqualTo(DEAD);
    assertThat(f.shard.mayBePartitioned(job)).isFalse();
  }

  @Test
  void shouldWaitInAMinorityForAServiceThatAnnouncedItsSilenceBeforeTheCut() {
    fleet(1);
    f.shard.onQuiet(rows[0], -1, f.now + 20 * SECOND, f.now);
    f.pass(5 * SECOND);
    f.shard.blind().minority(true, f.now);
    f.pass(100 * SECOND);
    assertThat(f.shard.verdict(rows[0])).isEqualTo(UNKNOWN);
  }

  @Test
  void shouldWaitInAMajorityForAFailoverAndThenGiveAPartialDeath() {
    int row = timeout(10);
    f.pass(7 * SECOND);
    f.shard.blind().onNodeLost(f.now);
    assertDeadIn(row, 3 + 3);
    assertThat(f.shard.mayBePartitioned(row)).isTrue();
    assertThat(f.last().reason()).contains("no heartbeat received since");
  }

  @ParameterizedTest
  @CsvSource({"false, 0, true", "false, 2, false", "true, 0, true", "true, 2, false"})
  void shouldNotTakeAReportThatWaitedForATakeoverAsProofOfReach(
      boolean isJob, int seconds, boolean isPartial) {
    int row = isJob ? job(6, 4) : timeout(10);
    f.shard.blind().nodesAway(Set.of("n2"));
    f.shard.blind().onNodeLost(f.now);
    f.shard.blind().loading(true, false, f.now);
    f.pass(4 * SECOND);
    f.shard.blind().loading(false, false, f.now);
    f.pass(seconds * SECOND);
    if (isJob) {
      f.shard.runs().onSuccess(row, f.now, f.now);
    } else {
      f.shard.onBeat(row, -1, f.now);
    }
    assertDeadIn(row, 10);
    assertThat(f.shard.mayBePartitioned(row)).isEqualTo(isPartial);
  }

  @Test
  void shouldNotTakeTheEndOfAnAnnouncedSilenceAsProofOfReach() {
    int row = timeout(10);
    f.shard.onQuiet(row, -1, f.now + 20 * SECOND, f.now);
    f.shard.blind().nodesAway(Set.of("n2"));
    f.shard.blind().loading(true, false, f.now);
    f.pass(4 * SECOND);
    f.shard.blind().loading(false, false, f.now);
    assertDeadIn(row, 26);
    assertThat(f.shard.mayBePartitioned(row)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"n2,n3", "n3"})
  void shouldDoubtADeathAfterASecondNodeHasGone(String away) {
    f.shard.blind().nodesAway(Set.of("n2"));
    f.pass(5 * SECOND);
    int row = timeout(10);
    f.pass(SECOND);
    f.shard.blind().nodesAway(Set.of(away.split(",")));
    f.pass(60 * SECOND);
    assertThat(f.shard.mayBePartitioned(row)).isTrue();
  }

  @Test
  void shouldWaitForAClientThatMayHaveMovedToASilentNode() {
    int row = f.register(ShardFixture.tcp("a", false, 10 * SECOND));
    f.shard.blind().nodesAway(Set.of("n2"));
    f.shard.onClosed(row, f.now);
    f.pass(SECOND);
    f.shard.blind().nodesAway(Set.of());
    assertDeadIn(row, 3 + 5 - 1);
    assertThat(f.last().reason()).contains("moved by 5", BlindCause.NODE_LOST.text());
    assertThat(f.shard.mayBePartitioned(row)).isFalse();
  }

  @Test
  void shouldLetAClientOfAMinorityTryAllSilentNodes() {
    f.shard.blind().minority(true, f.now);
    f.pass(SECOND);
    int row = f.register(ShardFixture.tcp("a", false, 10 * SECOND));
    f.shard.onClosed(row, f.now);
    assertDeadIn(row, 3 + 4 * 5);
  }

  @Test
  void shouldLetAClientWithAFixedTimeoutTryThemToo() {
    f.shard.blind().minority(true, f.now);
    f.pass(SECOND);
    int row = timeout(10);
    f.shard.onClosed(row, f.now);
    f.pass(20 * SECOND);
    assertThat(f.shard.verdict(row)).isNotEqualTo(DEAD);
    f.pass(11 * SECOND);
    assertThat(f.shard.verdict(row)).isEqualTo(DEAD);
  }

  @Test
  void shouldNotProlongTheWaitForAnExpectedClientForAMassFailure() {
    long fromNanos = f.now;
    fleet(40);
    f.pass(10 * SECOND);
    assertThat(f.shard.verdict(rows[0])).isEqualTo(SUSPECT);
    assertThat(f.shard.blind().endOfWaitNanos(fromNanos, 12 * SECOND))
        .isEqualTo(fromNanos + 12 * SECOND);
  }

  @Test
  void shouldJudgeAsUsualWhoWasHeardSinceANodeWasLost() {
    int row = timeout(4);
    f.shard.blind().onNodeLost(f.now);
    f.pass(SECOND);
    f.shard.onBeat(row, -1, f.now);
    assertDeadIn(row, 4);
    f.shard.blind().onNodeLost(f.now);
    assertThat(f.shard.mayBePartitioned(row)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "10000, 10000, 15, 25",
    "120, 61, 15, 25",
    "120, 60, 3, 9",
    "9000, 3000, 3, 9",
    "19, 19, 3, 9"
  })
  void shouldDelayOnlyAMassFailureAndThenDeclareAllAtOnce(int size, int dying, int notBy, int by) {
    fleet(size);
    beat(3, n -> true);
    beat(notBy, n -> n >= dying);
    assertThat(f.shard.count(DEAD)).isZero();
    beat(by - notBy, n -> n >= dying);
    assertThat(f.shard.count(DEAD)).isEqualTo(dying);
  }

  @Test
  void shouldGiveAMassFailureTimeToConnectAgain() {
    fleet(100);
    close(60);
    assertThat(f.shard.count(SUSPECT)).isEqualTo(60);
    // A single client would be DEAD after three seconds.
    beat(14, n -> n >= 60);
    beat(3, n -> n >= 5);
    assertThat(f.shard.count(DEAD)).isZero();
    beat(2, n -> n >= 5);
    assertThat(f.shard.count(DEAD)).isEqualTo(5);
  }

  @Test
  void shouldNotTakeAnOutageOfTheNetworkForAPauseOfEachClient() {
    fleet(20);
    beat(30, n -> true);
    beat(10, n -> false);
    beat(60, n -> true);
    beat(9, n -> n > 0);
    assertThat(f.verdicts("c0")).containsExactly(ALIVE, SUSPECT, ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldSuspectTheLastOfAMassFailureOnTime() {
    int row = timeout(20);
    fleet(40);
    close(40);
    f.pass(15_100 * MILLI);
    assertThat(f.shard.verdict(row)).isEqualTo(SUSPECT);
    assertDeadIn(row, 9.9);
  }

  @Test
  void shouldCountAMassFailureOverAllShardsOfTheNode() {
    SilentServiceCounts counts = SilentServiceCounts.ofOneThread();
    counts.add(100, 0);
    f.shard.blind().shareCounts(counts);
    fleet(30);
    close(30);
    assertDeadIn(rows[0], 3);
  }

  @Test
  void shouldNotWaitForTheSameMassFailureAgainAtTheNextOwner() {
    int row = timeout(10);
    f.pass(8 * SECOND);
    row = restart(row, 20);
    fleet(40);
    close(40);
    assertDeadIn(row, 2 + 1);
  }

  @Test
  void shouldLetAMassFailureThatComesAndGoesDelayADeathOnlyOnce() {
    int row = timeout(100);
    fleet(40);
    long fromNanos = f.now;
    while (f.now - fromNanos < 114 * SECOND) {
      close(40);
      beat(2, n -> true);
    }
    assertDeadIn(row, 1);
  }

  @Test
  void shouldNotTakeAnonymousClientsOrJobsForAMassFailure() {
    int row = timeout(20);
    for (int n = 0; n < 50; n++) {
      f.register(ShardFixture.tcp("tcp:" + n, true, 2 * SECOND));
      var schedule = new Schedule("", "", SECOND, 20 * SECOND, 0);
      f.shard.declareJob(ClientSpec.of("j" + n).withSchedule(schedule), f.now);
    }
    assertDeadIn(row, 20);
  }

  @Test
  void shouldWaitForThoseWhoReconnectWhileAdmissionIsBehind() {
    fleet(10);
    close(3);
    long sinceNanos = f.now;
    for (int second = 0; second < 30; second++) {
      beat(1, n -> n >= 4);
      f.shard.blind().onAdmissionBehind(f.now - sinceNanos, f.now);
    }
    assertThat(f.shard.verdict(rows[3])).as("it needs no admission").isEqualTo(DEAD);
    // They have backed off, so no queue shows them.
    beat(11, n -> n >= 4);
    beat(3, n -> n >= 4 || n == 0);
    assertThat(f.shard.count(DEAD)).isOne();
    beat(2, n -> n >= 4 || n == 0);
    assertThat(f.shard.count(DEAD)).isEqualTo(3);
  }

  @ParameterizedTest
  @CsvSource({"-10800000", "3000000"})
  void shouldFollowAWallClockThatIsCorrected(long errorMillis) {
    long startNanos = f.now;
    long[] error = {errorMillis};
    // The epoch is on the hour.
    f.shard.timeOfDay(nanos -> EPOCH + error[0] + (nanos - startNanos) / MILLI);
    var schedule = new Schedule("2 8 * * *", "UTC", 0, 4 * SECOND, 0);
    int row = f.shard.declareJob(ClientSpec.of("job").withSchedule(schedule), f.now);
    int service = timeout(200);
    f.shard.runs().onSuccess(row, f.now, f.now);
    f.pass(20 * SECOND);
    error[0] = 0;
    assertDeadIn(row, 104);
    assertDeadIn(service, 76);
  }
}
