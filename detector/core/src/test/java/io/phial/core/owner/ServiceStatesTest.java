package io.phial.core.owner;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.LEFT;
import static io.phial.Verdict.SUSPECT;
import static io.phial.Verdict.UNKNOWN;
import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static io.phial.core.owner.ClusterFixture.ID;
import static io.phial.core.owner.ClusterFixture.goodbye;
import static io.phial.core.owner.ClusterFixture.http;
import static io.phial.core.owner.ClusterFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.phial.Verdict;
import io.phial.core.blind.BlindCause;
import io.phial.core.blind.ProlongedBlindness;
import io.phial.core.health.ExpectedSet;
import io.phial.core.health.Health;
import io.phial.core.health.HealthEvaluator;
import io.phial.core.placement.Slots;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.Evidence;
import io.phial.core.record.LastVerdict;
import io.phial.core.record.ServiceState;
import io.phial.core.record.ServiceTiming;
import io.phial.core.report.Caller;
import io.phial.core.report.Reply.Status;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which of two states of a service counts, and what goes on at the next owner. */
class ServiceStatesTest {
  private final ClusterFixture f = new ClusterFixture();

  private ClientRecord record(long incarnation, Verdict verdict) {
    return new ClientRecord(
        udp(incarnation), "n2", verdict, f.n1.epochMillisAt(f.now), new byte[0]);
  }

  /** A client sends a beat and an announcement together, and they reach different owners. */
  @ParameterizedTest
  @CsvSource({"895, ALIVE", "500, DEAD"})
  void shouldKeepALateAnnouncementAfterTheBeatThatCameWithIt(long beatAgoMillis, Verdict end) {
    f.n1.request(http(udp(1)));
    ClientRecord beating = f.records.get(ID);
    f.pass(1_000);
    f.n1.request(http(udp(1), 3_600_000), 900 * MILLI);
    f.receive(beating, beatAgoMillis);
    f.pass(60_000);
    assertThat(f.verdict()).isEqualTo(end);
  }

  /** An agent passes its check again at another node. Only a goodbye ends an incarnation. */
  @ParameterizedTest
  @CsvSource({"true, true, ALIVE", "true, false, DEAD", "false, true, LEFT"})
  void shouldLetALaterBeatOfTheSameIncarnationUndoOnlyAFailure(
      boolean isFailure, boolean isLaterByTimeOfDay, Verdict end) {
    f.n1.request(http(udp(1)));
    ClientRecord earlier = record(1, ALIVE);
    f.pass(1_000);
    var from = new Sender.Named(ID);
    f.n1.request(isFailure ? new Report.Failure(from, "") : new Report.Goodbye(from, ""));
    f.pass(20_000);
    f.receive(isLaterByTimeOfDay ? record(1, ALIVE) : earlier, 0);
    assertThat(f.records.get(ID).verdict()).isEqualTo(end);
  }

  @Test
  void shouldPreferAGoodbyeToALaterDeathFromOlderEvidence() {
    f.n3.request(http(udp(1)));
    f.pass(20_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
    f.receive(record(1, LEFT), 19_000);
    assertThat(f.verdict()).isEqualTo(LEFT);
  }

  @ParameterizedTest
  @CsvSource({"55000, DEAD", "1000, UNKNOWN"})
  void shouldLetOnlyARecentBeatOfAnotherNodeUndoADeath(long agoMillis, Verdict expected) {
    f.n3.request(http(udp(1)));
    ClientRecord alive = f.records.get(ID);
    f.pass(60_000);
    f.receive(alive, agoMillis);
    assertThat(f.verdict()).isEqualTo(expected);
  }

  @Test
  void shouldLetARecentBeatUndoADeathThatAnOlderOneHasNot() {
    f.n3.request(http(udp(1)));
    ClientRecord alive = f.records.get(ID);
    f.pass(60_000);
    f.receive(alive, 30_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
    f.receive(alive, 1_000);
    assertThat(f.verdict()).isNotEqualTo(DEAD);
  }

  @Test
  void shouldNotUndoADeathWithAnOwnBeatThatIsPastItsDeadlineToo() {
    f.everySecond(5, () -> f.n3.request(http(udp(1))));
    f.n1.owner.impaired(true, f.now);
    f.pass(60_000);
    f.receive(record(1, DEAD), 62_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldHoldAGoodbyeBackWhileTheStatesOfItsStandInAreMissing() {
    f.n1.isFrozen = true;
    f.pass(3_000);
    f.n1.isFrozen = false;
    f.n3.request(goodbye());
    f.pass(1_000);
    f.receive(record(1, ALIVE), 3_000);
    f.pass(5_000);
    assertThat(f.verdict()).isEqualTo(LEFT);
  }

  @Test
  void shouldHoldAGoodbyeBackWhileTheStatesOfANodeThatWasCutOffAreMissing() {
    f.mayLackStates = true;
    f.n3.request(goodbye());
    f.pass(1_000);
    f.receive(record(1, ALIVE), 3_000);
    f.mayLackStates = false;
    f.pass(5_000);
    assertThat(f.verdict()).isEqualTo(LEFT);
  }

  @Test
  void shouldSpoilTheSumOfSlotsWhileItsClientsMayCountTwice() {
    f.n3.request(http(udp(1)));
    f.mayLackStates = true;
    assertThat(Slots.COUNT + f.n1.owner.loadedSlots()).isNegative();
  }

  @Test
  void shouldSaveWhatAMinorityHasHeardBeforeItLosesItsStore() {
    f.n1.owner.shard().blind().minority(true, f.now);
    f.everySecond(20, () -> f.n3.request(http(udp(0))));
    f.n1.owner.impaired(true, f.now);
    f.n1.takeover.releaseAll();
    f.pass(100);
    f.receive(record(0, LEFT), 10_000);
    assertThat(f.records.get(ID).verdict()).isEqualTo(ALIVE);
  }

  @Test
  void shouldNotLetALaterSuspicionUndoAGoodbye() {
    f.n3.request(http(udp(1)));
    f.n3.request(goodbye());
    f.pass(5_000);
    f.receive(record(1, SUSPECT), 5_020);
    f.kill(f.n1);
    assertThat(f.verdict()).isEqualTo(LEFT);
  }

  @Test
  void shouldTellTheDisksWhenPlainBeatsHaveRefutedAnEnd() {
    f.everySecond(5, () -> f.n3.request(http(udp(0))));
    f.receive(record(0, LEFT), 2_000);
    assertThat(f.verdict()).isEqualTo(ALIVE);
    assertThat(f.records.get(ID).verdict()).isEqualTo(ALIVE);
  }

  @Test
  void shouldNotLetABeatThatWaitedInAStallRefuteAnEnd() {
    f.n3.request(http(udp(0)));
    f.pass(2_000);
    f.n3.request(http(udp(0)), 1_900 * MILLI);
    f.receive(record(0, LEFT), 1_000);
    assertThat(f.verdict()).isEqualTo(LEFT);
  }

  @Test
  void shouldNotLetAReplayedDatagramRefuteAnEnd() {
    int session = f.n3.register(udp(1));
    f.n3.beat(session, 1);
    f.store = ClusterFixture.Store.SLOW;
    f.n1.goodbye(session, 2);
    ClientRecord left = f.n1.unwritten.get(0).record();
    f.kill(f.n1);
    f.store = ClusterFixture.Store.UP;
    f.pass(2_000);
    f.n3.beat(session, 1);
    f.receive(left, 2_000);
    assertThat(f.verdict()).isEqualTo(LEFT);
  }

  @Test
  void shouldReportAServiceThatCameBackWhereItsGoodbyeWasUnknown() {
    f.everySecond(5, () -> f.n3.request(http(udp(0))));
    f.n1.checkpoint();
    f.n1.isFrozen = true;
    f.receive(record(0, LEFT), 3_000);
    f.kill(f.n1);
    f.pass(30_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @ParameterizedTest
  @CsvSource({"1, 0, LEFT", "1, 2000, DEAD", "0, 0, DEAD"})
  void shouldNotUndoAGoodbyeThatHasWaitedInAStallWithBeatsOfItsOwnIncarnation(
      long incarnation, long readAgoMillis, Verdict expected) {
    f.everySecond(5, () -> f.n3.request(http(udp(incarnation))));
    f.n1.checkpoint();
    f.n1.isFrozen = true;
    long readEpochMillis = f.n1.epochMillisAt(f.now) - readAgoMillis;
    f.receive(record(incarnation, LEFT).with(LEFT, null, readEpochMillis), 3_000);
    f.kill(f.n1);
    f.pass(30_000);
    assertThat(f.verdict()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"1, 1, 0, LEFT", "1, 1, 2000, DEAD", "2, 1, 0, DEAD", "0, 0, 0, DEAD"})
  void shouldNotRefuteSuchAGoodbyeWithBeatsThatItsOwnerHasHeard(
      long beating, long leaving, long readAgoMillis, Verdict expected) {
    f.everySecond(5, () -> f.n3.request(http(udp(beating))));
    long readEpochMillis = f.n1.epochMillisAt(f.now) - readAgoMillis;
    f.receive(record(leaving, LEFT).with(LEFT, null, readEpochMillis), 3_000);
    f.pass(30_000);
    assertThat(f.verdict()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"0, 0, LEFT, DEAD", "1, 1, LEFT, DEAD", "1, 2, LEFT, LEFT", "0, 0, ALIVE, ALIVE"})
  void shouldLetAFailureStandAgainstAGoodbyeOfUnknownOrder(
      long failed, long later, Verdict verdict, Verdict expected) {
    var state = new ServiceState(ID, record(later, verdict), ServiceState.version(9, verdict), 0);
    assertThat(
            state
                .withFailure(record(failed, DEAD), ServiceState.version(5, DEAD))
                .record()
                .verdict())
        .isEqualTo(expected);
  }

  @Test
  void shouldWaitAndSaySoWhileARunningNodeMayHaveLaterStates() {
    f.n3.register(udp(1));
    f.doAllAnswer = false;
    f.kill(f.n1);
    f.pass(50_000);
    assertThat(f.verdict()).isEqualTo(UNKNOWN);
    assertThat(f.n2.owner.shard().blindness(f.now))
        .extracting(ProlongedBlindness::cause)
        .contains(BlindCause.TAKEOVER);
    f.doAllAnswer = true;
    f.pass(15_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldAskNobodyToRegisterAgainWhileADiskIsOnlySlow() {
    int unlisted = f.n3.register(udp(1)) ^ 0x100000;
    f.doAllAnswer = false;
    f.kill(f.n1);
    f.everySecond(40, () -> f.n3.beat(unlisted, 1));
    assertThat(f.n3.notices).isEmpty();
    f.everySecond(10, () -> f.n3.beat(unlisted, 1));
    assertThat(f.n3.notices).contains(Status.UNKNOWN);
  }

  @Test
  void shouldSaveOnlyTheTimingOfPlainBeats() {
    f.everySecond(30, () -> f.n3.request(http(udp(0))));
    assertThat(f.n1.saves).isOne();
    assertThat(ServiceTiming.decode(f.timings.get(Slots.slotOf(ID)), null))
        .singleElement()
        .matches(it -> f.n1.epochMillisAt(f.now) - it.lastSeenEpochMillis() < 12_000);
  }

  @Test
  void shouldRemoveTheStateAfterTheRetention() {
    f.n3.request(http(udp(1)));
    f.n3.request(goodbye());
    f.pass(601_000);
    assertThat(f.records).isEmpty();
    f.receive(record(1, ALIVE), 602_000);
    assertThat(f.verdict()).isNull();
  }

  @Test
  void shouldGoOnWithTheWaitForAnExpectedClient() {
    f.expectedForNanos = 290 * SECOND;
    Runnable expect = () -> f.n1.owner.expect(Set.of(ID), Map.of(), 300 * SECOND, f.now);
    f.everySecond(9, expect);
    assertThat(f.verdict()).isNull();
    f.everySecond(3, expect);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldSayAtOnceAfterARestartThatAVerdictIsStillPostponed() {
    f.n3.register(udp(1));
    f.n1.owner.impaired(true, f.now);
    f.pass(70_000);
    f.n2.takeover.onClusterRestart(0);
    f.kill(f.n1);
    assertThat(f.n2.owner.shard().blindness(f.now))
        .extracting(ProlongedBlindness::postponed)
        .containsExactly(1);
  }

  @ParameterizedTest
  @CsvSource({"'0 3 * * *', 0", "'', 6"})
  void shouldSayUntilItsNextRunThatTheClockHasJumpedOverAJob(String cron, long hours) {
    ClientSpec job =
        udp(0).withSchedule(new Schedule(cron, "", hours * 3_600 * SECOND, 600 * SECOND, 0));
    Report run = new Report.Run(job, Caller.UNKNOWN, Report.Run.Step.SUCCESS, 0, new byte[0]);
    f.n3.request(run);
    f.stepMillis = 3_600_000;
    f.pass(2_000);
    assertThat(f.n1.owner.shard().blindness(f.now)).isEmpty();
    f.stepMillis = 24 * 3_600_000;
    f.pass(2_000);
    f.kill(f.n1);
    assertThat(f.n2.owner.shard().blindness(f.now))
        .extracting(
            ProlongedBlindness::cause, ProlongedBlindness::postponed, ProlongedBlindness::isOngoing)
        .containsExactly(tuple(BlindCause.CLOCK_JUMP, 1, false));
    f.n3.request(run);
    assertThat(f.n2.owner.shard().blindness(f.now)).isEmpty();
  }

  @Test
  void shouldGiveAnExpectedServiceTimeToComeBackAfterALongOutage() {
    var health = new HealthEvaluator(f.n1.owner.shard(), id -> null, id -> new byte[0], id -> {});
    health.expect(new ExpectedSet(Set.of(ID), Set.of(), Set.of(), 20 * SECOND));
    var longAgo = new LastVerdict(1, LEFT, Evidence.GOODBYE, "");
    f.receive(record(1, LEFT), 0);
    f.n1.owner.shard().blind().onClusterRestart(0, f.now);
    health.onRestored(record(1, LEFT).withLast(longAgo), 3_600_000, f.now);
    int row = f.n1.owner.shard().rowOf(ID);

    assertThat(health.of(row, ID, f.now + 50 * SECOND)).isEqualTo(Health.AWAY);
    assertThat(health.of(row, ID, f.now + 70 * SECOND)).isEqualTo(Health.STAYS_AWAY);
  }
}
