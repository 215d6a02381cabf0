package io.phial.core.owner;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.LEFT;
import static io.phial.Verdict.SUSPECT;
import static io.phial.Verdict.UNKNOWN;
import static io.phial.common.Nanos.SECOND;
import static io.phial.core.owner.ClusterFixture.ID;
import static io.phial.core.report.Report.Run.Step.FAILURE;
import static io.phial.core.report.Report.Run.Step.LOG;
import static io.phial.core.report.Report.Run.Step.START;
import static io.phial.core.report.Report.Run.Step.SUCCESS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.phial.Verdict;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.ClientRecordCodec;
import io.phial.core.report.Caller;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The fixture's time of day starts at 08:00:01 UTC on Friday, 15 January 2027. */
class JobRunsTest {
  private static final ClientSpec HOURLY =
      ClientSpec.of(ID).withSchedule(new Schedule("@hourly", "", 0, 0, 30 * SECOND));
  private static final Schedule SOON =
      new Schedule("1 9 * * *", "Europe/Berlin", 0, 20 * SECOND, 0);

  private final ClusterFixture f = new ClusterFixture();

  private void report(ClientSpec spec, Report.Run.Step step) {
    var run = new Report.Run(spec, Caller.UNKNOWN, step, step == FAILURE ? 3 : 0, new byte[0]);
    assertThat(f.n3.request(run)).containsExactly(Reply.APPLIED);
  }

  private void expectFor(int seconds, Map<String, Schedule> schedules) {
    f.everySecond(seconds, () -> f.owner().owner.expect(schedules.keySet(), schedules, 0, f.now));
  }

  private void killOwner() throws Exception {
    f.jobs.put(ID, ClientRecordCodec.decode(ClientRecordCodec.encode(f.jobs.get(ID))));
    f.kill(f.n1);
  }

  private List<String> reasons() {
    return f.events.stream().map(event -> event.change().reason()).toList();
  }

  @Test
  void shouldReportEveryFailedRunUntilOneSucceeds() throws Exception {
    report(HOURLY, FAILURE);
    report(HOURLY, START);
    report(HOURLY, LOG);
    killOwner();
    assertThat(f.verdict()).isEqualTo(DEAD);
    f.pass(2_000);
    report(HOURLY, FAILURE);
    report(HOURLY, START);
    f.pass(990);
    report(ClientSpec.of(ID), SUCCESS);
    assertThat(f.verdicts()).containsExactly(DEAD, DEAD, ALIVE);
    assertThat(reasons())
        .containsExactly(
            "run failed: exit code 3",
            "still failing: run failed after 2.03s: exit code 3",
            "run succeeded after 1s");
    assertThat(f.n2.snapshot().reason()).startsWith("next run at 2027-01-15 09:00 UTC");
  }

  @Test
  void shouldMeasureARunBetweenTheTimesThatItsReportsWereRead() {
    reportLate(START, 20_000);
    f.pass(3_000);
    reportLate(SUCCESS, 10_000);

    assertThat(f.verdicts()).containsExactly(ALIVE, ALIVE);
    assertThat(reasons().get(1)).startsWith("run succeeded after 24");
    assertThat(f.runs.get(0).durationNanos()).isBetween(24 * SECOND, 25 * SECOND);
  }

  @ParameterizedTest
  @EnumSource(names = {"SUCCESS", "FAILURE"})
  void shouldTakeAnEndThatWasReadBeforeItsStartArrived(Report.Run.Step end) {
    f.n1.isQueueFull = true;
    send(START);
    f.pass(3_000);
    List<Reply> replies = send(end);
    f.pass(2_000);
    f.n1.isQueueFull = false;
    f.pass(40_000);

    assertThat(replies).containsExactly(Reply.APPLIED);
    assertThat(f.verdicts()).containsExactly(ALIVE, end == SUCCESS ? ALIVE : DEAD);
    assertThat(reasons().get(1)).contains(" after 3");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldTakeAnEndThatWaitedInAnotherNodeThanItsLateStart(boolean isTakenOver)
      throws Exception {
    f.n1.isQueueFull = true;
    send(START);
    f.pass(3_000);
    long sentNanos = f.now;
    f.pass(2_000);
    f.n1.isQueueFull = false;
    f.pass(1_000);
    if (isTakenOver) {
      killOwner();
      f.pass(1_000);
    } else {
      f.pass(35_000);
      assertThat(f.verdict()).isEqualTo(DEAD);
    }

    assertThat(f.n2.request(run(FAILURE), f.now - sentNanos)).containsExactly(Reply.APPLIED);
    assertThat(f.lastEvent().change().reason()).contains("run failed");
  }

  @Test
  void shouldTakeARunThatWasReadBeforeItsExpectedJobWasListed() {
    f.n1.isQueueFull = true;
    List<Reply> replies = send(FAILURE);
    f.pass(1_000);
    expectFor(2, Map.of(ID, SOON));
    f.n1.isQueueFull = false;
    f.pass(1_000);

    assertThat(replies).containsExactly(Reply.APPLIED);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldNotEndAFailureWithASuccessThatWasSentBeforeIt() {
    long sentNanos = f.now;
    f.pass(1_000);
    reportLate(FAILURE, 5_000);

    assertThat(f.n2.request(run(SUCCESS), f.now - sentNanos))
        .containsExactly(Reply.Status.OUTDATED);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @ParameterizedTest
  @CsvSource({
    "START SUCCESS, ALIVE, run succeeded",
    "START FAILURE, DEAD, run failed",
    "START LOG SUCCESS, ALIVE, run succeeded",
    "LOG FAILURE, DEAD, run failed",
    "SUCCESS START, ALIVE, run succeeded",
    "SUCCESS FAILURE, DEAD, run failed",
    "FAILURE SUCCESS, DEAD, run failed"
  })
  void shouldLetTheGravestReportOfOneStallCount(String steps, Verdict verdict, String reason) {
    send(FAILURE);
    f.pass(1_000);
    long stallNanos = f.now;
    f.pass(3_000);
    for (String step : steps.split(" ", -1)) {
      f.n3.request(run(Report.Run.Step.valueOf(step)), f.now - stallNanos);
    }
    f.pass(40_000);

    assertThat(f.verdict()).isEqualTo(verdict);
    assertThat(reasons()).hasSize(steps.equals("SUCCESS FAILURE") ? 3 : 2);
    assertThat(f.lastEvent().change().reason()).contains(reason);
  }

  @Test
  void shouldEndARunWithABeatOrAFailureFromTheSameStall() {
    Report failure = new Report.Failure(new Sender.Named(ID), "disk full");
    for (Report end : List.of(ClusterFixture.http(ClientSpec.of(ID)), failure)) {
      long stallNanos = f.now;
      f.pass(3_000);
      f.n3.request(run(START), f.now - stallNanos);
      assertThat(f.n3.request(end, f.now - stallNanos)).containsExactly(Reply.APPLIED);
    }
    assertThat(f.lastEvent().change().reason()).endsWith("disk full");
  }

  /** That date orders the job's facts, so another node's result from the stall wins. */
  @ParameterizedTest
  @CsvSource({"START, 3000", "SUCCESS, 0"})
  void shouldDateOnlyAStartByTheBeginningOfItsStall(Report.Run.Step step, long ageMillis) {
    send(SUCCESS);
    f.pass(10_000);
    long nowMillis = f.n1.epochMillisAt(f.now);
    f.n1.request(run(step), 3_000_000_000L);

    assertThat(nowMillis - f.jobs.get(ID).statedEpochMillis()).isCloseTo(ageMillis, within(50L));
  }

  @Test
  void shouldNotEndARunWithAResultThatMayBeOlderThanItsTimelyStart() {
    long stallNanos = f.now;
    f.pass(3_000);
    send(START);

    assertThat(f.n2.request(run(SUCCESS), f.now - stallNanos))
        .containsExactly(Reply.Status.OUTDATED);
  }

  @ParameterizedTest
  @CsvSource({"FAILURE, SUCCESS", "SUCCESS, START"})
  void shouldKeepAConfirmedReportThatCameJustAsAnotherNodeStalled(
      Report.Run.Step old, Report.Run.Step confirmed) {
    long stallNanos = f.now;
    f.pass(50);
    assertThat(send(confirmed)).containsExactly(Reply.APPLIED);
    f.pass(3_000);

    assertThat(f.n2.request(run(old), f.now - stallNanos)).containsExactly(Reply.Status.OUTDATED);
  }

  private List<Reply> send(Report.Run.Step step) {
    return f.n3.request(run(step));
  }

  private static Report run(Report.Run.Step step) {
    return new Report.Run(HOURLY, Caller.UNKNOWN, step, 0, new byte[0]);
  }

  /** The access node keeps the report while the owner takes none. One more second passes. */
  private void reportLate(Report.Run.Step step, long millis) {
    f.n1.isQueueFull = true;
    send(step);
    f.pass(millis);
    f.n1.isQueueFull = false;
    f.pass(1_000);
  }

  @Test
  void shouldEndARunThatHangsDespiteMoreStartsAndATakeover() throws Exception {
    report(HOURLY, START);
    f.pass(20_000);
    report(HOURLY, START);
    killOwner();
    f.pass(9_000);
    assertThat(f.verdicts()).containsExactly(ALIVE);
    f.pass(1_100);
    assertThat(f.verdict()).isEqualTo(DEAD);
    assertThat(f.lastEvent().change().reason())
        .endsWith("has not ended; its longest run time is 30s");
    f.n3.request(ClusterFixture.http(ClientSpec.of(ID)));
    assertThat(f.lastEvent().change().reason()).startsWith("run succeeded after 10.");
  }

  @Test
  void shouldCountTheRunsThatADeadJobMisses() throws Exception {
    ClientSpec job =
        ClientSpec.of(ID).withSchedule(new Schedule("", "", 10 * SECOND, 2 * SECOND, 20 * SECOND));
    report(job, FAILURE);
    f.pass(11_000);
    assertThat(f.n1.snapshot().runsMissedWhileDead()).isZero();
    killOwner();
    f.pass(22_000);
    assertThat(f.n2.snapshot().runsMissedWhileDead()).isEqualTo(3);
    report(job, START);
    f.pass(19_000);
    assertThat(f.n2.snapshot().runsMissedWhileDead()).as("while it may still run").isEqualTo(3);
    f.pass(4_000);
    assertThat(f.n2.snapshot().runsMissedWhileDead()).isEqualTo(2);
    assertThat(f.lastEvent().change().reason()).endsWith("; runs missed before it: 3");
  }

  @Test
  void shouldReportARunThatHangsWhileTheJobIsDead() throws Exception {
    report(HOURLY, FAILURE);
    report(HOURLY, START);
    f.pass(20_000);
    report(HOURLY, START);
    killOwner();
    f.pass(9_000);
    assertThat(f.verdicts()).containsExactly(DEAD);
    f.pass(1_100);
    assertThat(f.verdicts()).containsExactly(DEAD, DEAD);
    assertThat(f.lastEvent().change().reason())
        .matches(
            "still failing: run started .* ago and has not ended; its longest run time is 30s");
    report(HOURLY, START);
    f.pass(100_000);
    assertThat(f.verdicts()).containsExactly(DEAD, DEAD, DEAD);
  }

  @Test
  void shouldNotReportAHangingRunAgainAfterATakeover() throws Exception {
    report(HOURLY, FAILURE);
    report(HOURLY, START);
    f.pass(31_000);
    killOwner();
    f.pass(100_000);
    report(HOURLY, START);
    report(HOURLY, SUCCESS);
    f.pass(100_000);
    assertThat(f.verdicts()).containsExactly(DEAD, DEAD, ALIVE);
  }

  @Test
  void shouldCountARepeatedStepOfOneRunOnce() {
    ClientSpec run = ClusterFixture.job(ClusterFixture.udp(7));
    report(run, FAILURE);
    report(run, FAILURE);
    report(run, START);
    report(ClusterFixture.job(ClusterFixture.udp(8)), FAILURE);
    assertThat(reasons())
        .containsExactly("run failed: exit code 3", "still failing: run failed: exit code 3");
  }

  @ParameterizedTest
  @CsvSource({"false, 5, DEAD", "true, 5, DEAD", "true, 65, ALIVE"})
  void shouldNotLetTheRepeatedSuccessOfAnEarlierRunEndAFailure(
      boolean hasMoved, int seconds, Verdict end) throws Exception {
    ClientSpec earlier = HOURLY.withIncarnation(7);
    report(earlier, SUCCESS);
    report(HOURLY.withIncarnation(8), FAILURE);
    f.pass(500L * seconds);
    if (hasMoved) {
      killOwner();
    }
    f.pass(500L * seconds);
    report(earlier, SUCCESS);
    assertThat(f.verdict()).isEqualTo(end);
  }

  @ParameterizedTest
  @CsvSource({"START, SUCCESS, ALIVE", "START, FAILURE, DEAD", "FAILURE, FAILURE, UNKNOWN"})
  void shouldCountTheFirstEndOfARunWhoseJobWasForgottenAndIsExpectedAgain(
      Report.Run.Step before, Report.Run.Step after, Verdict verdict) {
    ClientSpec run = ClientSpec.of(ID).withIncarnation(7);
    expectFor(1, Map.of(ID, SOON));
    report(run, before);
    f.n3.request(Report.Goodbye.retire(ID));
    assertThat(f.verdict()).isEqualTo(LEFT);
    expectFor(1, Map.of(ID, SOON));
    report(run, after);
    assertThat(f.verdict()).isEqualTo(verdict);
  }

  @Test
  void shouldNotLetARepeatedStartReopenARunThatHasFailedUnderItsOtherNumber() {
    report(HOURLY.withIncarnation(7), START);
    report(HOURLY.withIncarnation(7 + Report.Run.FAILURE_OFFSET), FAILURE);
    report(HOURLY.withIncarnation(7), START);
    assertThat(f.jobs.get(ID).startedEpochMillis()).isZero();
  }

  @Test
  void shouldNotTakeARunForARepeatIfItsFirstCopyWasLostWithItsSlot() {
    report(ClusterFixture.job(ClusterFixture.udp(7)), SUCCESS);
    ClientSpec run = ClusterFixture.job(ClusterFixture.udp(8));
    f.n1.isFrozen = true;
    f.pass(3_000);
    f.n1.isFrozen = false;
    f.pass(10);
    f.n1.send(new Report.Run(run, Caller.UNKNOWN, FAILURE, 3, new byte[0]));
    f.pass(100);
    f.adopt(f.next("n2", "n3"));
    f.adopt(f.next("n1"));
    f.pass(5_000);
    assertThat(f.runs).hasSize(1);

    report(run, FAILURE);

    assertThat(f.runs).hasSize(2);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldNotTakeAChangeOfTheScheduleForARun() {
    expectFor(18, Map.of(ID, new Schedule("", "", 20 * SECOND, 4 * SECOND, 0)));
    expectFor(4, Map.of(ID, new Schedule("", "", 20 * SECOND, 5 * SECOND, 0)));
    expectFor(6, Map.of(ID, new Schedule("", "", 20 * SECOND, 6 * SECOND, 0)));
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldNotMissARunThatOnlyTheNewScheduleAsksFor() {
    expectFor(60, Map.of(ID, new Schedule("", "", 3_600 * SECOND, SECOND, 0)));
    expectFor(19, Map.of(ID, new Schedule("", "", 20 * SECOND, SECOND, 0)));
    assertThat(f.verdicts()).isEmpty();
  }

  @Test
  void shouldMissARunOfAShortenedScheduleAfterATakeover() throws Exception {
    var shortened = Map.of(ID, new Schedule("", "", 20 * SECOND, 5 * SECOND, 0));
    expectFor(10, Map.of(ID, new Schedule("", "", 3_600 * SECOND, 5 * SECOND, 0)));
    expectFor(11, shortened);
    killOwner();
    expectFor(12, shortened);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldKeepTheScheduleInTheRecordOfADeadJob() {
    expectFor(30, Map.of(ID, new Schedule("", "", 20 * SECOND, SECOND, 0)));
    expectFor(3, Map.of(ID, new Schedule("", "", 3_600 * SECOND, SECOND, 0)));
    assertThat(f.jobs.get(ID).verdict()).isEqualTo(DEAD);
    assertThat(f.jobs.get(ID).spec().intervalNanos()).isEqualTo(20 * SECOND);
  }

  @Test
  void shouldNotTakeARepeatedStartForAnotherRun() {
    Schedule brief = new Schedule("", "", 3_600 * SECOND, 0, 4 * SECOND);
    ClientSpec run = ClusterFixture.udp(7).withSchedule(brief);
    report(run, START);
    f.pass(5_000);
    report(run, START);
    f.pass(10_000);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldNotReviveAJobWithALateCopyOfItsLastSuccess() {
    Schedule frequent = new Schedule("", "", 8 * SECOND, 4 * SECOND, 0);
    ClientSpec run = ClusterFixture.udp(7).withSchedule(frequent);
    report(run, SUCCESS);
    f.pass(15_000);
    report(run, SUCCESS);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldKeepTheStartOfAFirstRunThatCameAfterTheJobWasMissed() throws Exception {
    f.everySecond(2, () -> f.owner().owner.expect(Set.of(ID), Map.of(), 0, f.now));
    report(HOURLY, START);
    killOwner();
    f.pass(20_000);
    assertThat(f.verdicts()).containsExactly(DEAD);
  }

  @Test
  void shouldTellAPlainFailureOfTheNextRunFromARepeat() {
    Report failure = new Report.Failure(new Sender.Named(ID), "disk full");
    report(HOURLY, FAILURE);
    f.n3.request(failure);
    f.pass(90_000);
    f.n3.request(failure);
    assertThat(f.verdicts()).containsExactly(DEAD, DEAD);
  }

  @Test
  void shouldKeepAJobWithoutAScheduleAliveUntilARunFails() {
    report(ClientSpec.of(ID), SUCCESS);
    f.pass(100_000);
    assertThat(f.n1.snapshot().deadInNanos()).isEqualTo(Long.MAX_VALUE);
    report(ClientSpec.of(ID), FAILURE);
    assertThat(f.verdicts()).containsExactly(ALIVE, DEAD);
  }

  @Test
  void shouldMissTheFirstRunOfAnExpectedJobThatMovesAfterItsTime() throws Exception {
    expectFor(65, Map.of(ID, SOON));
    assertThat(f.verdict()).isEqualTo(UNKNOWN);
    assertThat(f.n1.snapshot().reason())
        .startsWith("has not run yet; next run at 2027-01-15 09:01");
    killOwner();
    expectFor(14, Map.of(ID, SOON));
    assertThat(f.verdicts()).containsExactly(SUSPECT);
    expectFor(2, Map.of(ID, SOON));
    assertThat(f.verdict()).isEqualTo(DEAD);
    assertThat(f.lastEvent().change().reason())
        .isEqualTo("missed its run at 2027-01-15 09:01 Europe/Berlin, with a grace of 20s");
  }

  @Test
  void shouldTakeTheGoodbyeOfAnExpectedJobsConnectionForASuccess() {
    expectFor(1, Map.of(ID, SOON));
    assertThat(f.n3.connect(ClusterFixture.tcp(1)).goodbye()).containsExactly(Reply.APPLIED);
    assertThat(f.n1.snapshot().reason()).startsWith("next run at");
  }

  @Test
  void shouldAwaitTheRunOfAJobThatIsExpectedAgain() throws Exception {
    expectFor(1, Map.of(ID, SOON));
    expectFor(1, Map.of());
    expectFor(2, Map.of(ID, SOON));
    killOwner();
    assertThat(f.verdict()).isEqualTo(UNKNOWN);
    expectFor(85, Map.of(ID, SOON));
    assertThat(f.verdicts()).containsExactly(LEFT, UNKNOWN, SUSPECT, DEAD);
  }

  @Test
  void shouldTakeTheConnectionOfAnExpectedJobForOneRun() throws Exception {
    expectFor(1, Map.of(ID, SOON));
    f.n2.owner.expect(Set.of(ID), Map.of(ID, SOON), 0, f.now);
    report(ClientSpec.of(ID), FAILURE);
    var second = f.n3.connect(ClusterFixture.tcp(2));
    f.everySecond(2, second::beat);
    killOwner();
    expectFor(1, Map.of(ID, SOON));
    f.everySecond(2, second::beat);
    second.fail();
    f.n2.connect(ClusterFixture.tcp(2)).fail();
    var third = f.n2.connect(ClusterFixture.tcp(3));
    f.everySecond(2, third::beat);
    third.goodbye();
    assertThat(f.verdicts()).containsExactly(DEAD, DEAD, ALIVE);
    assertThat(reasons().get(1)).startsWith("still failing: run failed after 5");
    assertThat(reasons().get(2)).startsWith("run succeeded after 2");
  }

  @Test
  void shouldEndAnExpectedRunThatHangsAlthoughItBeats() {
    expectFor(1, Map.of(ID, new Schedule("", "", 3_600 * SECOND, 0, 5 * SECOND)));
    f.everySecond(7, f.n1.connect(ClusterFixture.tcp(1))::beat);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldPreferAnyRecordToAJobThatHasNotRunYet() {
    expectFor(1, Map.of(ID, SOON));
    long beforeMillis = f.n1.epochMillisAt(f.now) - 9_000;
    f.receive(new ClientRecord(HOURLY, "n3", DEAD, beforeMillis, new byte[0]));
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldWithdrawADeathWhenTheFactsHaveALaterRun() {
    f.n3.request(ClusterFixture.success());
    f.pass(60_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
    ClientSpec job = f.jobs.get(ID).spec();
    f.receive(new ClientRecord(job, "n3", ALIVE, f.n1.epochMillisAt(f.now) - 5_000, new byte[0]));
    f.pass(24_000);
    assertThat(f.verdict()).isNotEqualTo(DEAD);
    f.pass(2_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldReadARecordByTheClockThatWroteIt() {
    f.n3.request(ClusterFixture.success());
    f.jobsStepMillis = 86_400_000;
    long ranMillis = f.n1.epochMillisAt(f.now) - 5_000;
    ClientSpec job = f.jobs.get(ID).spec();
    f.receive(new ClientRecord(job, "n3", ALIVE, ranMillis - f.jobsStepMillis, new byte[0]));
    f.jobsStepMillis = 0;

    assertThat(f.jobs.get(ID).lastSeenEpochMillis()).isCloseTo(ranMillis, within(50L));
    // If the nodes have slept instead, an alert must say that a run was not watched.
    assertThat(f.jobs.get(ID).unwatchedEpochMillis()).isPositive().isLessThan(ranMillis);
    f.pass(24_000);
    assertThat(f.verdict()).isNotEqualTo(DEAD);
    f.pass(2_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldNotAskAgainForARunWhenTheClockIsSetBack(boolean isTakenOver) {
    ClientSpec job = ClientSpec.of(ID).withSchedule(new Schedule("*/5 * * * *", "", 0, SECOND, 0));
    report(job, SUCCESS);
    f.pass(100_000);
    f.stepMillis = -20_000;
    if (isTakenOver) {
      f.jobsStepMillis = f.stepMillis;
      f.kill(f.n1);
      f.jobsStepMillis = 0;
    }
    f.pass(215_000);
    assertThat(f.verdicts()).containsExactly(ALIVE);
    assertThat(f.owner().owner.shard().blindness(f.now)).isEmpty();
    f.pass(10_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldNotAskAgainForARunWithinTheGraceOfTheNext() {
    var schedule = new Schedule("*/5 * * * *", "", 0, 60 * SECOND, 0);
    report(ClientSpec.of(ID).withSchedule(schedule), SUCCESS);
    f.pass(305_000);
    f.stepMillis = -20_000;
    f.pass(5_000);
    assertThat(f.verdicts()).containsExactly(ALIVE);
    f.stepMillis = 0;
    f.pass(120_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldMissAFirstRunThatWasDueBeforeTheSavedRecordCameBack() {
    f.pass(90_000);
    expectFor(1, Map.of(ID, SOON));
    long beforeMillis = f.n1.epochMillisAt(f.now) - 80_000;
    ClientSpec job = ClientSpec.of(ID).withSchedule(SOON);
    f.receive(new ClientRecord(job, "n3", UNKNOWN, beforeMillis, new byte[0]));
    expectFor(10, Map.of(ID, SOON));
    assertThat(f.verdicts()).containsExactly(SUSPECT, DEAD);
  }

  @Test
  void shouldFollowTheOperatorsScheduleUntilItIsRemoved() {
    report(HOURLY, SUCCESS);
    expectFor(1, Map.of(ID, new Schedule("", "", 365 * 86_400 * SECOND, SECOND, 0)));
    f.n3.request(ClusterFixture.success());
    assertThat(f.n1.snapshot().deadInNanos() / SECOND / 86_400).isEqualTo(365);
    expectFor(1, Map.of());
    assertThat(f.verdicts()).containsExactly(ALIVE, ALIVE, LEFT);
  }
}
