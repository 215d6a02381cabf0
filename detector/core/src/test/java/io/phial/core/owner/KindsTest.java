package io.phial.core.owner;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.LEFT;
import static io.phial.Verdict.SUSPECT;
import static io.phial.Verdict.UNKNOWN;
import static io.phial.common.Nanos.SECOND;
import static io.phial.core.owner.ClusterFixture.ID;
import static io.phial.core.owner.ClusterFixture.goodbye;
import static io.phial.core.owner.ClusterFixture.http;
import static io.phial.core.owner.ClusterFixture.job;
import static io.phial.core.owner.ClusterFixture.success;
import static io.phial.core.owner.ClusterFixture.tcp;
import static io.phial.core.owner.ClusterFixture.udp;
import static io.phial.core.report.Reply.APPLIED;
import static io.phial.core.report.Reply.Refused.IS_EXPECTED_JOB;
import static io.phial.core.report.Reply.Refused.IS_JOB;
import static io.phial.core.report.Reply.Refused.IS_SERVICE;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.placement.Slots;
import io.phial.core.record.ClientRecord;
import io.phial.core.report.Caller;
import io.phial.core.report.Reply;
import io.phial.core.report.Reply.Status;
import io.phial.core.report.Report;
import io.phial.core.report.Report.Run.Step;
import io.phial.core.report.Sender;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import io.phial.protocol.FailedCheck;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** No message changes what a client is. A job here is DEAD 30 s after its last run. */
class KindsTest {
  private static final byte[] NOTHING = {};
  private static final Schedule SCHEDULE = new Schedule("", "", 20 * SECOND, 10 * SECOND, 0);
  private static final ClientSpec UNSCHEDULED =
      ClientSpec.of(ID).withSchedule(new Schedule("", "", 0, 0, 0));

  private final ClusterFixture f = new ClusterFixture();

  private static Report run(ClientSpec spec, Step step) {
    return new Report.Run(spec, Caller.UNKNOWN, step, step == Step.FAILURE ? 3 : 0, NOTHING);
  }

  private static Report check(long incarnation, FailedCheck.State state) {
    return new Report.ProbeFailed(
        tcp(incarnation), Caller.UNKNOWN, new FailedCheck(state, 0, "404"));
  }

  private void expectTheJob() {
    Map<String, Schedule> schedules = Map.of(ID, SCHEDULE);
    f.everySecond(2, () -> f.n1.owner.expect(schedules.keySet(), schedules, 0, f.now));
  }

  private boolean isJob() {
    return f.owner().snapshot().spec().isJob();
  }

  private void assertThatTheJobMissesItsRun() {
    assertThat(isJob()).isTrue();
    f.pass(31_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @ParameterizedTest
  @ValueSource(longs = {59, 60, 7 * 86_400})
  void shouldListAServiceWhateverItsIntervalOrGrace(long seconds) {
    ClientSpec spec = udp(0).withSession(0, seconds * SECOND);
    f.n3.request(http(spec));
    assertThat(isJob()).isFalse();
    assertThat(f.n1.snapshot().deadInNanos() / SECOND).isGreaterThanOrEqualTo(2 * seconds - 1);

    f.n3.request(http(spec.withGrace(5 * SECOND)));
    assertThat(isJob()).isFalse();
    assertThat(f.n1.snapshot().deadInNanos() / SECOND).isBetween(seconds + 4, seconds + 5);
  }

  @Test
  void shouldKeepTheScheduleWhenAFailedRunIsRepeatedByHand() {
    f.n3.request(run(job(udp(0)), Step.FAILURE));
    f.n3.request(run(UNSCHEDULED, Step.START));
    f.n3.request(run(UNSCHEDULED, Step.SUCCESS));
    assertThat(f.verdicts()).containsExactly(DEAD, ALIVE);
    assertThatTheJobMissesItsRun();
  }

  @Test
  void shouldTakeAPlainBeatOfAJobForASuccessThatDeclaresNothing() {
    f.n3.request(run(job(udp(0)), Step.FAILURE));
    ClientSpec before = f.n1.snapshot().spec();
    ClientSpec slow = udp(9).withSession(0, 86_400 * SECOND).withGrace(86_400 * SECOND);

    assertThat(f.n3.request(http(slow.withZone("z")))).containsExactly(APPLIED);
    assertThat(f.verdict()).isEqualTo(ALIVE);
    assertThat(f.n1.snapshot().spec()).isEqualTo(before);
    assertThatTheJobMissesItsRun();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldRefuseWhatOnlyAServiceSends(boolean isExpected) {
    if (isExpected) {
      expectTheJob();
    }
    f.n3.request(run(job(udp(0)), Step.FAILURE));
    List<Report> reports =
        List.of(
            http(udp(0), 86_400_000),
            new Report.Register(udp(1), Caller.UNKNOWN),
            ClusterFixture.probed(""),
            ClusterFixture.probed("timeout"));
    reports.forEach(report -> assertThat(f.n3.request(report)).containsExactly(IS_JOB));
    assertThat(f.n3.connect(tcp(isExpected ? 0 : 1)).calls).containsExactly(IS_JOB.reason());
    assertThat(f.verdicts()).containsExactly(DEAD);
    assertThat(isJob()).isTrue();
  }

  @Test
  void shouldIgnoreTheGoodbyeThatFollowsARefusedConnection() {
    f.n3.request(success());
    f.n1.isFrozen = true;
    var connection = f.n3.connect(tcp(1));
    connection.goodbye();
    f.n1.isFrozen = false;
    f.pass(500);
    assertThat(f.verdicts()).containsExactly(ALIVE);
    assertThatTheJobMissesItsRun();
  }

  @ParameterizedTest
  @EnumSource(names = {"START", "SUCCESS", "LOG"})
  void shouldRefuseTheRunsOfAServiceButNotTheirFailure(Step step) {
    f.n3.request(http(udp(1)));
    assertThat(f.n3.request(run(job(udp(0)), step))).containsExactly(IS_SERVICE);
    assertThat(f.n3.request(run(job(udp(0)), Step.FAILURE))).containsExactly(APPLIED);
    assertThat(f.lastEvent().change().reason()).isEqualTo("reported a failure: exit code 3");
    assertThat(f.n3.request(run(job(udp(0)), step))).containsExactly(IS_SERVICE);
    assertThat(f.verdicts()).containsExactly(ALIVE, DEAD);
    assertThat(isJob()).isFalse();
  }

  @Test
  void shouldLetAnIdThatHasLeftChangeItsKind() {
    f.n3.request(http(udp(1)));
    f.n3.request(goodbye());
    assertThat(f.n3.request(success())).containsExactly(APPLIED);
    assertThat(isJob()).isTrue();
    f.n3.request(goodbye());
    assertThat(f.n3.connect(tcp(1)).calls).isEmpty();
    assertThat(f.verdict()).isEqualTo(ALIVE);
    assertThat(isJob()).isFalse();
  }

  @Test
  void shouldLetAnExpectedClientThatNeverCameBeAJob() {
    f.everySecond(8, () -> f.n1.owner.expect(Map.of(ID, 0).keySet(), Map.of(), SECOND, f.now));
    assertThat(f.verdict()).isEqualTo(DEAD);
    assertThat(f.n3.request(success())).containsExactly(APPLIED);
    assertThatTheJobMissesItsRun();
  }

  @Test
  void shouldHoldTheStartOfAClientThatNeverCameWhileItsRecordMayBeMissing() {
    f.everySecond(8, () -> f.n1.owner.expect(Set.of(ID), Map.of(), SECOND, f.now));
    BitSet slot = new BitSet();
    slot.set(Slots.slotOf(ID));
    f.n1.owner.setSlots(slot, Owner.SlotState.INCOMPLETE, true, f.now);
    List<Reply> replies = f.n3.request(run(job(udp(1)), Step.START));
    assertThat(replies).isEmpty();
    assertThat(f.jobs).isEmpty();

    f.receive(new ClientRecord(job(udp(0)), "n2", ALIVE, f.n1.epochMillisAt(f.now), NOTHING));
    f.pass(2_000);
    assertThat(replies).containsExactly(APPLIED);
    assertThat(f.verdict()).isEqualTo(ALIVE);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 26, 31})
  void shouldRetireAJobWhateverItsVerdict(int seconds) {
    f.n3.request(success());
    f.pass(seconds * 1_000L);
    assertThat(f.n3.request(Report.Goodbye.retire(ID))).containsExactly(APPLIED);
    assertThat(f.verdict()).isEqualTo(LEFT);
  }

  @Test
  void shouldRetireAnExpectedJobOnlyForAnOperator() {
    expectTheJob();
    assertThat(f.n3.request(goodbye())).containsExactly(IS_EXPECTED_JOB);
    String words = Report.Goodbye.retire(ID).reason();
    assertThat(f.n3.request(new Report.Goodbye(new Sender.Named(ID), words)))
        .containsExactly(IS_EXPECTED_JOB);
    assertThat(f.verdicts()).isEmpty();
    assertThatTheJobMissesItsRun();
  }

  /** The owner learns of the job's removal at once, and of its expectation's within a second. */
  @Test
  void shouldRetireADeadJobWhoseRecordGoesBeforeItsExpectation() {
    var schedule = new Schedule("", "", 20 * SECOND, 10 * SECOND, 0);
    f.n1.owner.expect(Set.of(ID), Map.of(ID, schedule), SECOND, f.now);
    f.pass(40_000);
    f.jobs.remove(ID);
    f.n1.takeover.onJobsChanged(List.of(ID));
    f.pass(100);
    assertThat(f.verdict()).isEqualTo(DEAD);

    f.n1.owner.expect(Set.of(), Map.of(), SECOND, f.now);
    f.pass(100);

    assertThat(f.verdict()).isEqualTo(LEFT);
  }

  @Test
  void shouldRetireAJobThatTheLastOwnerRevivedFromOldFacts() {
    expectTheJob();
    f.n3.request(Report.Goodbye.retire(ID));
    expectTheJob();
    f.kill(f.n1);

    f.everySecond(3, () -> f.n2.owner.retireForgottenJobs(id -> false, f.now));
    assertThat(f.verdicts()).containsExactly(LEFT, UNKNOWN);
    f.everySecond(3, () -> f.n2.owner.retireForgottenJobs(ID::equals, f.now));
    assertThat(f.verdicts()).containsExactly(LEFT, UNKNOWN, LEFT);
    assertThat(f.jobs.get(ID).verdict()).isEqualTo(LEFT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldKeepAForgottenJobThatRunsOrIsExpectedAgain(boolean isExpected) {
    if (isExpected) {
      expectTheJob();
    } else {
      f.n3.request(success());
    }
    f.n1.owner.retireForgottenJobs(ID::equals, f.now);
    assertThatTheJobMissesItsRun();
  }

  @Test
  void shouldNotRetireALiveService() {
    f.n3.request(http(udp(1)));
    assertThat(f.n3.request(Report.Goodbye.retire(ID))).containsExactly(Status.OUTDATED);
  }

  @Test
  void shouldCountNoDatagramsAfterAnOperatorHasMadeAServiceAJob() {
    int session = f.n1.register(udp(1));
    expectTheJob();
    int[] sequence = {0};
    f.everySecond(30, () -> f.n1.beat(session, ++sequence[0]));
    assertThat(f.n1.notices).contains(Status.UNKNOWN);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldRefuseAConnectedServiceThatAnOperatorHasMadeAJob() {
    var connection = f.n1.connect(tcp(0));
    expectTheJob();
    connection.beat();
    assertThat(connection.calls).containsExactly(IS_JOB.reason());
    assertThatTheJobMissesItsRun();
  }

  @Test
  void shouldTakeAConnectionForARunOnceItsJobIsExpected() {
    var connection = f.n3.connect(tcp(1));
    expectTheJob();
    f.everySecond(2, connection::beat);
    assertThat(connection.goodbye()).containsExactly(APPLIED);
    assertThat(f.lastEvent().change().reason()).startsWith("run succeeded");
    assertThatTheJobMissesItsRun();
  }

  @Test
  void shouldRefuseTheSilenceOfARun() {
    expectTheJob();
    assertThat(f.n3.connect(tcp(1)).quiet(86_400_000)).containsExactly(IS_JOB);
    assertThatTheJobMissesItsRun();
  }

  @Test
  void shouldEndTheRunOfAnAgentWhoseProgramNeverCameUp() {
    expectTheJob();
    assertThat(f.n3.request(check(1, FailedCheck.State.STARTING))).containsExactly(APPLIED);
    f.n3.request(check(1, FailedCheck.State.FAILED));
    f.n3.request(check(1, FailedCheck.State.FAILED));
    assertThat(f.verdicts()).containsExactly(DEAD);
    assertThat(f.lastEvent().change().reason()).isEqualTo("run failed: 404");
    assertThat(f.n1.snapshot().spec().intervalNanos()).isEqualTo(SCHEDULE.intervalNanos());
  }

  @Test
  void shouldFollowAClientThatBeatsFromAnotherPlace() {
    ClientSpec first =
        ClusterFixture.udp(0).withMachine("m1").withZone("a").withAddress("10.0.0.1:80");
    for (ClientSpec next :
        List.of(
            first,
            first.withMachine("m2"),
            first.withMachine("m2").withZone("b"),
            first.withMachine("m2").withZone("b").withAddress("10.0.0.2:80"))) {
      f.everySecond(
          2, () -> f.n2.request(new Report.DeclaredBeat(next, Caller.UNKNOWN, "http", NOTHING, 0)));
      assertThat(f.owner().snapshot().spec())
          .extracting(ClientSpec::machine, ClientSpec::zone, ClientSpec::address)
          .containsExactly(next.machine(), next.zone(), next.address());
    }
  }
}
