package io.phial.node.replication;

import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.assertj.core.api.Assertions.within;

import io.phial.Verdict;
import io.phial.core.owner.JobReport;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.Evidence;
import io.phial.core.record.LastVerdict;
import io.phial.core.replication.Row;
import io.phial.core.report.Report.Run.Step;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class JobStoreTest {
  private final ReplicatedStoresFixture stores = new ReplicatedStoresFixture();
  private List<ReplicatedStoresFixture.Node> nodes = List.of();

  private static ClientRecord job(Verdict verdict) {
    ClientSpec spec = ClientSpec.of("backup").withSchedule(new Schedule("@daily", "", 0, 0, 0));
    return new ClientRecord(spec, "n1", verdict, 1_000_000_000_000L, new byte[0]);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void shouldKeepADeadOverASuspectThatAnotherNodeDrewFromTheSameRun(int judgeOfDeath) {
    var nodes = List.of(stores.node("n1"), stores.node("n2"));
    var facts =
        nodes.stream().map(it -> new JobStore(it.replicatedStore, SECOND, ids -> {})).toList();
    nodes.forEach(ReplicatedStoresFixture.Node::start);
    var run = new JobReport(Step.SUCCESS, 0, SECOND, 0, "", "", new byte[0]);
    facts.get(0).save(job(Verdict.ALIVE), List.of(run));
    stores.pass(5_000);
    facts.forEach(it -> it.take("backup", null));

    nodes.get(0).isCutOff = true;
    facts.get(judgeOfDeath).save(job(Verdict.DEAD), List.of());
    facts.get(1 - judgeOfDeath).save(job(Verdict.SUSPECT), List.of());
    stores.pass(5_000);
    nodes.get(0).isCutOff = false;
    stores.pass(30_000);

    assertThat(facts)
        .extracting(it -> it.take("backup", null).verdict())
        .containsOnly(Verdict.DEAD);
  }

  private List<JobStore> threeNodes() {
    nodes = List.of(stores.node("n1"), stores.node("n2"), stores.node("n3"));
    var facts =
        nodes.stream().map(it -> new JobStore(it.replicatedStore, 60 * SECOND, ids -> {})).toList();
    nodes.forEach(ReplicatedStoresFixture.Node::start);
    stores.pass(5_000);
    return facts;
  }

  private List<JobStore> threeNodesWithAJob() {
    List<JobStore> facts = threeNodes();
    facts.get(0).save(job(Verdict.ALIVE), run(Step.SUCCESS));
    stores.pass(5_000);
    facts.forEach(it -> it.take("backup", null));
    return facts;
  }

  private static List<JobReport> run(Step step) {
    return List.of(new JobReport(step, 0, SECOND, 0, "", "", new byte[0]));
  }

  /** Returns a job that is due every 100 s with a grace of 10 s. A run may take 50 s. */
  private static ClientRecord timed(Verdict verdict, long decided, long seen, long started) {
    return timed(100, verdict, decided, seen, started);
  }

  private static ClientRecord timed(
      long seconds, Verdict verdict, long decided, long seen, long started) {
    var schedule = new Schedule("", "", seconds * SECOND, 10 * SECOND, 50 * SECOND);
    ClientSpec spec = ClientSpec.of("backup").withSchedule(schedule);
    var last = new LastVerdict(decided, verdict, Evidence.SILENCE, "");
    byte[] none = {};
    return new ClientRecord(
        spec, "n1", verdict, seen, none, 0, 0, last, 0, 0, false, false, started, 0, 0, none, null,
        0);
  }

  /** Times are seconds after the success. The last column is the side of a start at 5 s. */
  @ParameterizedTest
  @CsvSource({
    "DEAD, -30, 20, 20, ALIVE, 20,", // the success has ended that failure
    "DEAD, 10, 20, 20, ALIVE, 20,", // it was the run that seemed to be missed
    "ALIVE, -20, -20, 20, ALIVE, 20,", // it has ended the run that seemed to go on
    "DEAD, 30, -20, 20, ALIVE, 20,", // or that seemed to hang
    "DEAD, -30, 115, 115, DEAD, 115,", // the next run was missed too
    "ALIVE, -20, -20, 115, DEAD, 115,",
    "DEAD, 55, 60, 60, ALIVE, 60,", // the missed run is the only reason for that DEAD
    "DEAD, 75, 20, 20, DEAD, 20,", // the run that it knew of has hung
    "DEAD, -30, 60, 60, DEAD, 60, 0",
    "ALIVE, -30, 60, 60, DEAD, 5, 0",
    "DEAD, -30, 20, 20, ALIVE, 5, 0", // or may yet hang
    "DEAD, -30, 20, 20, ALIVE, 5, 2"
  })
  void shouldNotLetAStartUndoASuccessThatItsNodeHasMissed(
      Verdict stale,
      long decided,
      long seen,
      long started,
      Verdict right,
      long since,
      Integer side) {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.get(2).isCutOff = true;
    stores.pass(3_000);
    long success = nodes.get(0).replicatedStore.epochMillis();
    facts.get(0).save(timed(Verdict.ALIVE, success, success, 0), run(Step.SUCCESS));
    stores.pass(5_000);
    if (side != null) {
      long early = success + 5_000;
      facts.get(side).save(timed(Verdict.ALIVE, success, early, early), run(Step.START));
    }
    stores.pass(1_000 * (started - 5));
    ClientRecord running =
        timed(stale, success + 1_000 * decided, success + 1_000 * seen, success + 1_000 * started);
    facts.get(2).save(running, run(Step.START));
    nodes.get(2).isCutOff = false;
    stores.pass(30_000);

    assertThat(facts)
        .extracting(it -> it.take("backup", null))
        .extracting(ClientRecord::verdict, ClientRecord::lastSeenEpochMillis)
        .containsOnly(tuple(right, success + 1_000 * since));

    // This owner knows of the success, so its verdict stands.
    facts.get(0).save(running.with(Verdict.DEAD, running.last(), 0), run(Step.START));
    stores.pass(1_000);
    assertThat(facts)
        .extracting(it -> it.take("backup", null).verdict())
        .containsOnly(Verdict.DEAD);
  }

  /** One side takes a start at 10 s, the other at 30 s, and a success at the given second. */
  @ParameterizedTest
  @CsvSource({"0, 2, 0, 10", "2, 0, 0, 10", "2, 0, 5, 10", "2, 0, 20, 30", "0, 2, 20, 30"})
  void shouldCountARunFromTheFirstStartThatEitherSideOfAPartitionTook(
      int firstSide, int secondSide, int successSecond, long since) {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.get(2).isCutOff = true;
    long origin = nodes.get(0).replicatedStore.epochMillis();
    for (int second = 1; second <= 30; second++) {
      stores.pass(1_000);
      long now = origin + 1_000L * second;
      if (second == successSecond) {
        facts.get(secondSide).save(timed(Verdict.ALIVE, now, now, 0), run(Step.SUCCESS));
      } else if (second == 10 || second == 30) {
        JobStore side = facts.get(second == 10 ? firstSide : secondSide);
        side.save(timed(Verdict.ALIVE, origin, now, now), run(Step.START));
      }
    }
    nodes.get(2).isCutOff = false;
    stores.pass(30_000);

    assertThat(facts)
        .extracting(it -> it.take("backup", null).lastSeenEpochMillis() - origin)
        .allSatisfy(millis -> assertThat(millis).isCloseTo(1_000 * since, within(100L)));
  }

  /** Saves a start at this instant, of a job that has been running since the given one. */
  private long start(JobStore at, long sinceMillis) {
    long now = nodes.get(0).replicatedStore.epochMillis();
    at.save(timed(Verdict.ALIVE, now, sinceMillis == 0 ? now : sinceMillis, now), run(Step.START));
    return now;
  }

  private void assertAfterMerge(List<JobStore> facts, Verdict verdict, long sinceMillis) {
    nodes.get(2).isCutOff = false;
    stores.pass(30_000);
    for (JobStore store : facts) {
      assertThat(store.take("backup", null).verdict()).isEqualTo(verdict);
      assertThat(store.take("backup", null).lastSeenEpochMillis())
          .isCloseTo(sinceMillis, within(100L));
    }
  }

  @Test
  void shouldNotDateTheFirstStartEarlyBecauseTheNodeOfTheSecondWasDown() {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.get(2).isCutOff = true;
    long first = start(facts.get(0), 0);
    stores.pass(5_000);
    start(facts.get(2), 0);
    stores.pass(3_000);
    nodes.get(2).kill();
    stores.pass(60_000);
    stores.node("n3").start();

    assertAfterMerge(facts.subList(0, 2), Verdict.ALIVE, first);
  }

  @ParameterizedTest
  @CsvSource({"1000, 0", "60000, 0", "60000, 600000"})
  void shouldKeepTheFirstStartThroughARestartOfItsNode(long downMillis, long aheadMillis) {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.get(2).isCutOff = true;
    long first = start(facts.get(2), 0);
    stores.pass(10_000);
    start(facts.get(2), first);
    stores.pass(10_000);
    start(facts.get(0), 0);
    nodes.get(2).kill();
    stores.pass(downMillis);
    JobStore returned = restart("n3", aheadMillis);

    assertAfterMerge(List.of(facts.get(0), facts.get(1), returned), Verdict.ALIVE, first);
  }

  @Test
  void shouldKeepTheFirstStartIfItsNodeNeverReturns() {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.get(2).isCutOff = true;
    long first = start(facts.get(0), 0);
    stores.pass(10_000);
    stores.destroy("n1");
    long second = nodes.get(1).replicatedStore.epochMillis();
    facts.get(2).save(timed(Verdict.ALIVE, second, second, second), run(Step.START));

    assertAfterMerge(facts.subList(1, 3), Verdict.ALIVE, first);
  }

  @Test
  void shouldNotCountFromAnEndedStartThatAReturningDiskStillHas() {
    List<JobStore> facts = threeNodesWithAJob();
    start(facts.get(2), 0);
    stores.pass(3_000);
    nodes.get(2).kill();
    facts.get(0).take("backup", null);
    long success = nodes.get(0).replicatedStore.epochMillis();
    facts.get(0).save(timed(Verdict.ALIVE, success, success, 0), run(Step.SUCCESS));
    stores.pass(60_000);
    long next = start(facts.get(0), 0);
    JobStore returned = restart("n3", 0);

    assertAfterMerge(List.of(facts.get(0), facts.get(1), returned), Verdict.ALIVE, next);
  }

  private JobStore restart(String id, long aheadMillis) {
    var node = stores.node(id, aheadMillis);
    var store = new JobStore(node.replicatedStore, 60 * SECOND, ids -> {});
    node.start();
    stores.pass(3_000);
    return store;
  }

  @Test
  void shouldNotMoveAStartBecauseTheClocksSteppedBetweenTwoRestarts() {
    List<JobStore> facts = threeNodesWithAJob();
    long first = start(facts.get(0), 0) + 600_000;
    stores.pass(3_000);
    var node = stores.node("n3");
    var owner = new JobStore(node.replicatedStore, 60 * SECOND, ids -> {});
    node.start();
    List.of(nodes.get(0), nodes.get(1), node).forEach(it -> it.aheadMillis = 600_000);
    stores.pass(10_000);
    owner.take("backup", null);
    owner.save(timed(Verdict.ALIVE, first, first, first), List.of());
    restart("n2", 600_000);
    start(owner, first);

    assertAfterMerge(List.of(facts.get(0)), Verdict.ALIVE, first);
  }

  @ParameterizedTest
  @ValueSource(strings = {"n2", "n3"})
  void shouldMeasureAStepAlthoughANodeRestartedBeforeTheMerge(String restarted) {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.get(2).isCutOff = true;
    long first = start(facts.get(2), 0);
    stores.pass(3_000);
    nodes.forEach(node -> node.aheadMillis = 600_000);
    stores.pass(15_000);
    restart(restarted, 600_000);

    assertAfterMerge(facts.subList(0, 1), Verdict.ALIVE, first);
    assertThat(facts.get(0).clockStepMillis("backup")).isCloseTo(600_000, within(100L));
  }

  @Test
  void shouldKeepALaterStartAlthoughANodeOfTheOtherSideRestartedAfterAStep() {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.get(2).isCutOff = true;
    nodes.forEach(node -> node.aheadMillis = 600_000);
    stores.pass(15_000);
    restart("n2", 600_000);
    long success = nodes.get(0).replicatedStore.epochMillis();
    facts.get(0).save(timed(Verdict.ALIVE, success, success, 0), run(Step.SUCCESS));
    stores.pass(5_000);
    start(facts.get(2), 0);
    nodes.get(2).isCutOff = false;
    stores.pass(30_000);

    assertThat(facts.get(0).take("backup", null).startedEpochMillis()).isNotZero();
  }

  /** After its clock is corrected, an owner saves the job again, with all its times moved. */
  @ParameterizedTest
  @CsvSource({
    "START, false, ALIVE",
    "START, true, ALIVE",
    "SUCCESS, false, ALIVE",
    "SUCCESS, true, ALIVE",
    "FAILURE, false, DEAD"
  })
  void shouldUndoTheVerdictOfACutOffNodeThatStartedWithItsClockAhead(
      Step step, boolean isCorrected, Verdict verdict) {
    List<JobStore> facts = threeNodesWithAJob();
    long seen = nodes.get(0).replicatedStore.epochMillis();
    long started = step == Step.START ? seen : 0;
    facts.get(0).save(timed(verdict, seen, seen, started), run(step));
    stores.pass(3_000);
    JobStore owner = restartAlone(600_000);
    owner.take("backup", null);
    owner.save(timed(Verdict.DEAD, seen + 603_000, seen, started), List.of());
    stores.pass(3_000);
    if (isCorrected) {
      nodes.get(2).aheadMillis = 0;
      long moved = seen - 600_000;
      owner.save(timed(Verdict.DEAD, seen, moved, started == 0 ? 0 : moved), List.of());
    }

    List<JobStore> all = List.of(facts.get(0), facts.get(1), owner);
    assertAfterMerge(all, verdict, seen);
    assertThat(all).extracting(it -> it.clockStepMillis("backup")).containsOnly(0L);
  }

  /** If each side has declared the job by itself, the earlier declaration is no wrong time. */
  @ParameterizedTest
  @CsvSource({"true, UNKNOWN", "false, DEAD"})
  void shouldUndoSuchAVerdictAboutAJobThatHasNeverRun(boolean isAhead, Verdict verdict) {
    List<JobStore> facts = threeNodes();
    nodes.get(2).isCutOff = !isAhead;
    long since = nodes.get(2).epochMillis();
    JobStore owner = facts.get(2);
    owner.save(timed(Verdict.UNKNOWN, since, since, 0), List.of());
    stores.pass(20_000);
    if (isAhead) {
      owner = restartAlone(600_000);
    } else {
      facts.get(0).save(timed(Verdict.UNKNOWN, since + 20_000, since + 20_000, 0), List.of());
      stores.pass(90_000);
    }
    owner.take("backup", null);
    owner.save(timed(Verdict.DEAD, since + 110_000, since, 0), List.of());

    assertAfterMerge(List.of(facts.get(0), facts.get(1), owner), verdict, since);
  }

  private JobStore restartAlone(long aheadMillis) {
    var node = stores.node("n3", aheadMillis);
    node.isCutOff = true;
    var store = new JobStore(node.replicatedStore, 60 * SECOND, ids -> {});
    nodes = List.of(nodes.get(0), nodes.get(1), node.start());
    return store;
  }

  /** A node that has restarted alone calls no job late, so it takes a late start as any other. */
  @ParameterizedTest
  @CsvSource({
    "105000, 110000, ALIVE",
    "120000, 110000, DEAD",
    "120000, 0, ALIVE",
    "105000, 50000, ALIVE", // The DEAD is by an older schedule.
    "120000, 125000, ALIVE" // The schedule counts from a change after the success.
  })
  void shouldKeepTheDeadOfAMissedRunOnlyIfTheStartOnTheOtherSideWasLate(
      long startMillis, long deadMillis, Verdict verdict) {
    List<JobStore> facts = threeNodesWithAJob();
    long success = nodes.get(0).replicatedStore.epochMillis();
    facts.get(0).save(timed(Verdict.ALIVE, success, success, 0), run(Step.SUCCESS));
    stores.pass(3_000);
    facts.get(2).take("backup", null);
    nodes.get(2).isCutOff = true;
    stores.pass(startMillis - 3_000);
    long start = start(facts.get(2), 0);
    stores.pass(10_000);
    if (deadMillis != 0) {
      facts.get(0).save(timed(Verdict.DEAD, success + deadMillis, success, 0), List.of());
    }

    assertAfterMerge(facts, verdict, start);
  }

  @ParameterizedTest
  @CsvSource({"before the partition, DEAD", "in the partition, ALIVE", "after the verdict, DEAD"})
  void shouldUndoADeadOnlyIfItsWriterHadMissedAnEarlierEdit(String when, Verdict verdict) {
    List<JobStore> facts = threeNodesWithAJob();
    long success = nodes.get(0).replicatedStore.epochMillis();
    facts.get(0).save(timed(Verdict.ALIVE, success, success, 0), run(Step.SUCCESS));
    editIf(when.startsWith("before"));
    facts.get(2).take("backup", null);
    nodes.get(2).isCutOff = true;
    editIf(when.startsWith("in"));
    stores.pass(104_000);
    facts.get(2).save(timed(Verdict.DEAD, success + 110_000, success, 0), List.of());
    editIf(when.startsWith("after"));

    assertAfterMerge(facts, verdict, success);
  }

  /** The cut-off node calls the job DEAD by its old schedule, and takes a start 10 s later. */
  @ParameterizedTest
  @CsvSource({
    "SUCCESS, 110, 600, true, ALIVE, 120",
    "SUCCESS, 110, 105, true, DEAD, 120", // The start is late by the new interval too.
    "SUCCESS, 110, 600, false, DEAD, 120", // The edit follows the verdict.
    "START, 50, 600, true, ALIVE, 0",
    "START, 50, 55, true, DEAD, 60", // The first run had hung by the second start.
    "START, 50, 600, false, DEAD, 60",
    ", 110, 600, true, ALIVE, 120", // The job has never run.
    ", 110, 105, true, DEAD, 120"
  })
  void shouldJudgeByTheEditThatANodeHadMissedAlthoughItHasTakenAStartSince(
      Step last, long deadSecond, long seconds, boolean isEarly, Verdict verdict, long since) {
    List<JobStore> facts = threeNodes();
    long origin = nodes.get(0).replicatedStore.epochMillis();
    long started = last == Step.START ? origin : 0;
    Verdict first = last == null ? Verdict.UNKNOWN : Verdict.ALIVE;
    facts.get(0).save(timed(first, origin, origin, started), last == null ? List.of() : run(last));
    stores.pass(3_000);
    facts.get(2).take("backup", null);
    nodes.get(2).isCutOff = true;
    editIf(isEarly);
    stores.pass(1_000 * deadSecond - 6_000);
    long death = origin + 1_000 * deadSecond;
    facts.get(2).save(timed(Verdict.DEAD, death, origin, started), List.of());
    stores.pass(7_000);
    editIf(!isEarly);
    facts.get(2).save(timed(Verdict.DEAD, death, death + 10_000, death + 10_000), run(Step.START));
    nodes.get(2).isCutOff = false;
    stores.pass(30_000);

    var edited = new Schedule("", "", seconds * SECOND, 10 * SECOND, seconds * SECOND);
    for (JobStore store : facts) {
      ClientRecord job = store.take("backup", edited);
      assertThat(job.verdict()).isEqualTo(verdict);
      assertThat(job.lastSeenEpochMillis()).isCloseTo(origin + 1_000 * since, within(100L));
    }
  }

  /** The run starts 80 s after any success, and is DEAD by the old longest run time of 50 s. */
  @ParameterizedTest
  @CsvSource({
    "false, 100, 600, ALIVE",
    "false, 100, 40, DEAD",
    "true, 100, 600, ALIVE",
    "true, 60, 600, DEAD" // By the new interval, that run was missed.
  })
  void shouldJudgeALongRunByTheEditThatItsNodeHadMissed(
      boolean hasRun, long seconds, long runSeconds, Verdict verdict) {
    List<JobStore> facts = threeNodes();
    if (hasRun) {
      long success = nodes.get(0).replicatedStore.epochMillis();
      facts.get(2).save(timed(Verdict.ALIVE, success, success, 0), run(Step.SUCCESS));
    }
    stores.pass(3_000);
    nodes.get(2).isCutOff = true;
    editIf(true);
    stores.pass(74_000);
    long first = nodes.get(0).replicatedStore.epochMillis();
    stores.pass(10); // A start is saved a little after it was read.
    facts.get(2).save(timed(Verdict.ALIVE, first, first, first), run(Step.START));
    stores.pass(50_000);
    facts.get(2).save(timed(Verdict.DEAD, first + 50_000, first, first), List.of());
    nodes.get(2).isCutOff = false;
    stores.pass(30_000);

    var edited = new Schedule("", "", seconds * SECOND, 10 * SECOND, runSeconds * SECOND);
    assertThat(facts).extracting(it -> it.take("backup", edited).verdict()).containsOnly(verdict);
  }

  /** An edit that makes a run due at once restarts the schedule, which no record shows. */
  @ParameterizedTest
  @CsvSource({"100, true", "60, false"})
  void shouldNotCallAStartLateIfTheScheduleHasChanged(long seconds, boolean isEditKnown) {
    List<JobStore> facts = threeNodesWithAJob();
    long success = nodes.get(0).replicatedStore.epochMillis();
    facts.get(0).save(timed(Verdict.ALIVE, success, success, 0), run(Step.SUCCESS));
    stores.pass(90_000);
    editIf(isEditKnown);
    facts.get(2).take("backup", null);
    nodes.get(2).isCutOff = true;
    stores.pass(17_000);
    facts.get(2).save(timed(Verdict.DEAD, success + 110_000, success, 0), List.of());
    stores.pass(10_000);
    long start = success + 120_000;
    facts.get(0).save(timed(seconds, Verdict.ALIVE, start, start, start), run(Step.START));

    assertAfterMerge(facts, Verdict.ALIVE, start);
  }

  private void editIf(boolean isDue) {
    if (isDue) {
      nodes.get(0).replicatedStore.put(new Row.Text(StorageQuota.EXPECTATION, "backup", "", "{}"));
    }
    stores.pass(3_000);
  }

  /** The node that returns was stopped, so nobody has waited for it. */
  @Test
  void shouldNotCountFromAStartOfAForgottenJobAfterAnotherPrefixWasPurged() {
    List<JobStore> facts = threeNodesWithAJob();
    start(facts.get(0), 0);
    stores.pass(3_000);
    stores.await(nodes.get(2).replicatedStore.leave());
    nodes.get(2).kill();
    facts.get(0).remove("backup");
    purge("other");
    JobStore owner = restart("n1", 0);
    stores.pass(30_000);
    long next = start(owner, 0);
    JobStore returned = restart("n3", 0);

    assertAfterMerge(List.of(owner, facts.get(1), returned), Verdict.ALIVE, next);
  }

  private void purge(String prefix) {
    ReplicatedStore store = nodes.get(0).replicatedStore;
    store.declare(new Row.Text(JobStore.PURGE, prefix, "", "{}"));
    stores.pass(5_000);
    store.dropRemovals();
    stores.pass(5_000);
  }

  @ParameterizedTest
  @ValueSource(strings = {"backup", "other"})
  void shouldNotLetACutOffNodeBringBackAForgottenJobAfterAPurge(String prefix) {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.get(2).isCutOff = true;
    facts.get(0).remove("backup");
    purge(prefix);
    facts.get(2).save(job(Verdict.ALIVE), run(Step.SUCCESS));
    facts.get(2).save(job(Verdict.DEAD), List.of());
    nodes.get(2).isCutOff = false;
    stores.pass(30_000);

    assertThat(facts).noneMatch(it -> it.contains("backup"));
    assertThat(nodes).allMatch(it -> it.replicatedStore.present(JobStore.RESULT, "backup") == null);
  }

  @Test
  void shouldNotListARetiredJobAfterAPurge() {
    List<JobStore> facts = threeNodesWithAJob();
    facts.get(0).save(job(Verdict.LEFT), List.of());
    purge("other");
    assertThat(facts).allMatch(it -> it.take("backup", null) != null);

    purge("backup");
    assertThat(facts).allMatch(it -> it.take("backup", null) == null);
  }

  /** The job had no result to remove when it was forgotten. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldNotJudgeAJobByASuccessThatACutOffNodeTookForItsPredecessor(boolean dropsRemoval) {
    List<JobStore> facts = threeNodesWithAnExpectedJob();
    nodes.get(2).isCutOff = true;
    saveNow(facts.get(0), Verdict.LEFT, List.of());
    stores.pass(3_000);
    saveNow(facts.get(2), Verdict.ALIVE, run(Step.SUCCESS));
    nodes.get(2).isCutOff = false;
    stores.pass(600_000);
    if (dropsRemoval) {
      ReplicatedStore store = nodes.get(0).replicatedStore;
      store.expire(store.runningMillis());
      stores.pass(30_000);
      assertThat(nodes).allMatch(it -> it.replicatedStore.fact(JobStore.JOB, "backup") == null);
    }

    assertAfterMerge(facts, Verdict.ALIVE, start(facts.get(0), 0));
  }

  @ParameterizedTest
  @CsvSource({"true, UNKNOWN", "false, DEAD"})
  void shouldCountAFailureAtACutOffNodeOnlyIfItFollowsTheRemovalOfItsJob(
      boolean isEarlier, Verdict verdict) {
    List<JobStore> facts = threeNodesWithAnExpectedJob();
    nodes.get(2).isCutOff = true;
    if (isEarlier) {
      saveNow(facts.get(2), Verdict.DEAD, run(Step.FAILURE));
    }
    stores.pass(3_000);
    saveNow(facts.get(0), Verdict.LEFT, List.of());
    stores.pass(3_000);
    if (!isEarlier) {
      saveNow(facts.get(2), Verdict.DEAD, run(Step.FAILURE));
    }
    stores.pass(3_000);
    saveNow(facts.get(0), Verdict.UNKNOWN, List.of());
    nodes.get(2).isCutOff = false;
    stores.pass(30_000);

    assertThat(facts).allMatch(it -> it.take("backup", null).verdict() == verdict);
  }

  @Test
  void shouldKeepASuccessIfBothSidesRegisterAJobWhosePredecessorLeftAResult() {
    List<JobStore> facts = threeNodesWithAnExpectedJob();
    nodes.get(2).isCutOff = true;
    saveNow(facts.get(0), Verdict.LEFT, List.of());
    stores.pass(3_000);
    saveNow(facts.get(2), Verdict.ALIVE, run(Step.SUCCESS));
    nodes.get(2).isCutOff = false;
    stores.pass(30_000);

    nodes.get(2).isCutOff = true;
    long first = start(facts.get(0), 0);
    stores.pass(10_000);
    saveNow(facts.get(2), Verdict.ALIVE, run(Step.SUCCESS));
    stores.pass(40_000);
    facts.get(0).save(timed(Verdict.DEAD, first + 50_000, first, first), List.of());
    stores.pass(20_000);
    long second = nodes.get(0).replicatedStore.epochMillis();
    facts.get(0).save(timed(Verdict.DEAD, first + 50_000, second, second), run(Step.START));

    assertAfterMerge(facts, Verdict.ALIVE, second);
  }

  @Test
  void shouldNotJudgeAJobThatStartsInAPartitionByTheSuccessOfItsPredecessor() {
    List<JobStore> facts = threeNodesWithAnExpectedJob();
    nodes.get(2).isCutOff = true;
    saveNow(facts.get(2), Verdict.ALIVE, run(Step.SUCCESS));
    stores.pass(30_000);
    saveNow(facts.get(0), Verdict.LEFT, List.of());
    stores.pass(200_000);

    assertAfterMerge(facts, Verdict.ALIVE, start(facts.get(0), 0));
  }

  /** So the time of a removal's write cannot tell which job a run belongs to. */
  @Test
  void shouldKeepAHangThatBeganBeforeACutOffNodeSavedTheGoodbyeOfItsPredecessor() {
    List<JobStore> facts = threeNodesWithAnExpectedJob();
    nodes.get(2).isCutOff = true;
    saveNow(facts.get(0), Verdict.LEFT, List.of());
    stores.pass(2_000);
    long first = start(facts.get(0), 0);
    stores.pass(5_000);
    saveNow(facts.get(2), Verdict.LEFT, List.of());
    stores.pass(45_000);
    facts.get(0).save(timed(Verdict.DEAD, first + 50_000, first, first), List.of());
    stores.pass(50_000);
    start(facts.get(2), 0);

    assertAfterMerge(facts, Verdict.DEAD, first);
  }

  @Test
  void shouldNotTakeAJobThatAFullNodeHadDroppedForTheSuccessorOfAForgottenOne() {
    JobStore owner = threeNodesWithAnExpectedJob().get(0);
    ReplicatedStore store = nodes.get(0).replicatedStore;
    owner.remove("backup");
    saveNow(owner, Verdict.UNKNOWN, List.of());
    assertThat(JobStore.isNewSuccessor(store, "backup")).isFalse();

    saveNow(owner, Verdict.LEFT, List.of());
    saveNow(owner, Verdict.UNKNOWN, List.of());
    assertThat(JobStore.isNewSuccessor(store, "backup")).isTrue();
  }

  @Test
  void shouldTellARunAfterAPurgeFromOneBeforeIt() {
    List<JobStore> facts = threeNodes();
    ReplicatedStore store = nodes.get(2).replicatedStore;
    saveNow(facts.get(0), Verdict.ALIVE, run(Step.SUCCESS));
    stores.pass(1_000);
    Row order = nodes.get(1).replicatedStore.declare(new Row.Text(JobStore.PURGE, "b*", "", "{}"));
    stores.pass(1_000);
    assertThat(JobStore.hasRunSince(store, "backup", order)).isFalse();

    saveNow(facts.get(0), Verdict.DEAD, run(Step.FAILURE));
    stores.pass(1_000);
    assertThat(JobStore.hasRunSince(store, "backup", order)).isTrue();
  }

  @Test
  void shouldListAJobThatWasRetiredAfterAPurge() {
    List<JobStore> facts = threeNodes();
    purge("backup");
    saveNow(facts.get(0), Verdict.UNKNOWN, List.of());
    saveNow(facts.get(0), Verdict.LEFT, List.of());
    stores.pass(3_000);

    assertThat(facts).allMatch(it -> it.take("backup", null) != null);
  }

  @Test
  void shouldKeepAHangAtANodeThatMissedTheRemovalAndTheNewRegistrationOfItsJob() {
    List<JobStore> facts = threeNodesWithAnExpectedJob();
    nodes.get(2).isCutOff = true;
    saveNow(facts.get(0), Verdict.LEFT, List.of());
    saveNow(facts.get(0), Verdict.UNKNOWN, List.of());
    stores.pass(10_000);
    saveNow(facts.get(2), Verdict.ALIVE, run(Step.SUCCESS));
    stores.pass(5_000);
    long first = start(facts.get(2), 0);
    stores.pass(50_000);
    facts.get(2).save(timed(Verdict.DEAD, first + 50_000, first, first), List.of());
    stores.pass(10_000);
    start(facts.get(0), 0);

    assertAfterMerge(facts, Verdict.DEAD, first);
  }

  @Test
  void shouldDropAFailureAtACutOffNodeBetweenTheRemovalOfItsJobAndAPurge() {
    List<JobStore> facts = threeNodesWithAnExpectedJob();
    nodes.get(2).isCutOff = true;
    saveNow(facts.get(0), Verdict.LEFT, List.of());
    stores.pass(3_000);
    saveNow(facts.get(2), Verdict.DEAD, run(Step.FAILURE));
    stores.pass(3_000);
    nodes.get(0).replicatedStore.declare(new Row.Text(JobStore.PURGE, "backup", "", "{}"));
    stores.pass(3_000);
    saveNow(facts.get(0), Verdict.UNKNOWN, List.of());
    nodes.get(2).isCutOff = false;
    stores.pass(30_000);

    assertThat(facts).allMatch(it -> it.take("backup", null).verdict() == Verdict.UNKNOWN);
  }

  private List<JobStore> threeNodesWithAnExpectedJob() {
    List<JobStore> facts = threeNodes();
    saveNow(facts.get(0), Verdict.UNKNOWN, List.of());
    stores.pass(3_000);
    return facts;
  }

  private void saveNow(JobStore at, Verdict verdict, List<JobReport> reports) {
    long now = nodes.get(0).replicatedStore.epochMillis();
    at.save(timed(verdict, now, now, 0), reports);
  }

  /** A node that lacks the removal would write a generation that loses to it on the others. */
  @Test
  void shouldRegisterAForgottenJobAgainOnAllNodesAfterTwoPurges() {
    List<JobStore> facts = threeNodesWithAJob();
    facts.get(0).remove("backup");
    purge("other");
    purge("backup");
    long next = start(facts.get(0), 0);

    assertAfterMerge(facts, Verdict.ALIVE, next);
  }

  @Test
  void shouldDropTheRemovalsWithAPurgeIfTheyFillATenthOfTheRoom() {
    stores.bytesMax = 100_000;
    threeNodesWithAJob().get(0).remove("backup");
    ReplicatedStore store = nodes.get(0).replicatedStore;
    for (int i = 0; i < 30; i++) {
      store.write(new Row.Text(JobStore.JOB, "other/" + i, Row.REMOVED, "{}"), 0, 0);
    }
    purge("other");

    assertThat(nodes).allMatch(it -> it.replicatedStore.facts(JobStore.JOB).isEmpty());
  }

  /** A purge of any prefix can drop all removals, and old ones go by themselves. */
  @ParameterizedTest
  @CsvSource({"backup, 0", "other, 0", "other, 1", ", 7"})
  void shouldNotCountFromAStartOfAJobWhoseRemovalWasDropped(String prefix, long days) {
    List<JobStore> facts = threeNodesWithAJob();
    start(facts.get(0), 0);
    stores.pass(3_000);
    nodes.get(2).isCutOff = true;
    ReplicatedStore store = nodes.get(0).replicatedStore;
    facts.get(0).remove("backup");
    if (prefix != null) {
      store.declare(new Row.Text(JobStore.PURGE, prefix, "", "{}"));
    }
    stores.pass(5_000);
    store.expire(store.runningMillis());
    stores.skip(days * 86_400_000);
    stores.pass(60_000);
    long next = start(facts.get(0), 0);

    assertAfterMerge(facts, Verdict.ALIVE, next);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldCountFromTheFirstStartOfAJobThatBothSidesHaveRegistered(boolean isAfterPurge) {
    List<JobStore> facts = threeNodes();
    nodes.get(2).isCutOff = true;
    long first = start(facts.get(0), 0);
    stores.pass(5_000);
    if (isAfterPurge) {
      nodes.get(2).replicatedStore.declare(new Row.Text(JobStore.PURGE, "other", "", "{}"));
    }
    stores.pass(15_000);
    start(facts.get(2), 0);

    assertAfterMerge(facts, Verdict.ALIVE, first);
  }

  @ParameterizedTest
  @CsvSource({"600000, false", "600000, true", "-600000, false", "-600000, true"})
  void shouldCompareAMissedSuccessWithAStartAcrossAStep(long stepMillis, boolean startsBetween) {
    List<JobStore> facts = threeNodesWithAJob();
    long old = start(facts.get(0), 0) + stepMillis;
    stores.pass(3_000);
    nodes.get(2).isCutOff = true;
    long success = nodes.get(2).replicatedStore.epochMillis();
    facts.get(2).save(timed(Verdict.ALIVE, success, success, 0), run(Step.SUCCESS));
    stores.pass(10_000);
    if (startsBetween) {
      start(facts.get(2), 0);
    }
    nodes.forEach(node -> node.aheadMillis = stepMillis);
    stores.pass(10_000);
    long next = start(facts.get(0), old);

    assertAfterMerge(facts, Verdict.ALIVE, startsBetween ? next - 10_000 : next);
  }

  @Test
  void shouldNotDateAStartLateBecauseItsNodeWasDownBeforeTheMerge() {
    List<JobStore> facts = threeNodesWithAJob();
    long old = start(facts.get(2), 0);
    stores.pass(3_000);
    nodes.get(2).isCutOff = true;
    long success = nodes.get(0).replicatedStore.epochMillis();
    facts.get(0).save(timed(Verdict.ALIVE, success, success, 0), run(Step.SUCCESS));
    stores.pass(5_000);
    long first = start(facts.get(2), old);
    stores.pass(20_000);
    start(facts.get(0), 0);
    stores.pass(5_000);
    start(facts.get(2), old);
    stores.pass(3_000);
    nodes.get(2).kill();
    stores.pass(40_000);
    restart("n3", 0);

    assertAfterMerge(facts.subList(0, 2), Verdict.ALIVE, first);
  }

  @Test
  void shouldNotDateAStartLateThatANodeFetchedAfterItsWriterWasDown() {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.get(1).isCutOff = true;
    nodes.get(2).isCutOff = true;
    stores.pass(3_000);
    long first = start(facts.get(1), 0);
    stores.pass(4_000);
    nodes.get(1).kill();
    stores.pass(7_000);
    start(facts.get(2), 0);
    stores.pass(10_000);
    restart("n2", 0);
    stores.destroy("n2");

    assertAfterMerge(List.of(facts.get(0), facts.get(2)), Verdict.ALIVE, first);
  }

  /** The job is due 100 s after its success or its declaration, and DEAD 10 s later. */
  @ParameterizedTest
  @CsvSource({
    "true, 100, ALIVE, 100",
    "true, 112, DEAD, 120",
    "false, 100, ALIVE, 100",
    "false, 112, DEAD, 120"
  })
  void shouldEndADeadForAMissedRunThatTheOtherSideSawStartInTime(
      boolean hasRun, long firstSecond, Verdict verdict, long sinceSecond) {
    List<JobStore> facts = threeNodes();
    long success = nodes.get(0).replicatedStore.epochMillis();
    facts
        .get(0)
        .save(
            timed(hasRun ? Verdict.ALIVE : Verdict.UNKNOWN, success, success, 0),
            hasRun ? run(Step.SUCCESS) : List.of());
    stores.pass(3_000);
    nodes.get(2).isCutOff = true;
    stores.pass(1_000 * (firstSecond - 3));
    facts.get(2).take("backup", null);
    start(facts.get(2), 0);
    stores.pass(1_000 * (119 - firstSecond));
    facts.get(0).save(timed(Verdict.DEAD, success + 110_000, success, 0), List.of());
    stores.pass(1_000);
    long second = success + 120_000;
    facts.get(0).save(timed(Verdict.DEAD, success + 110_000, second, second), run(Step.START));

    assertAfterMerge(facts, verdict, success + 1_000 * sinceSecond);
  }

  @Test
  void shouldKeepAJobDeadWhoseFirstRunHadHungBeforeTheOtherSideTookAStart() {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.get(2).isCutOff = true;
    long first = start(facts.get(0), 0);
    stores.pass(55_000);
    start(facts.get(2), 0);

    assertAfterMerge(facts, Verdict.DEAD, first);
  }

  /** By the schedule of the cut-off node, a run has hung, or one was missed after a success. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldNotCallAJobDeadByAScheduleThatAnOperatorHasRelaxed(boolean succeedsFirst) {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.get(2).isCutOff = true;
    long first = nodes.get(0).replicatedStore.epochMillis();
    if (succeedsFirst) {
      facts.get(0).save(timed(Verdict.ALIVE, first, first, 0), run(Step.SUCCESS));
    } else {
      start(facts.get(0), 0);
    }
    stores.pass(120_000);
    long second = start(facts.get(2), 0);
    nodes.get(2).isCutOff = false;
    stores.pass(30_000);

    var relaxed = new Schedule("", "", 600 * SECOND, 10 * SECOND, 600 * SECOND);
    for (JobStore store : facts) {
      assertThat(store.take("backup", null).verdict()).isEqualTo(Verdict.DEAD);
      ClientRecord job = store.take("backup", relaxed);
      assertThat(job.verdict()).isEqualTo(Verdict.ALIVE);
      assertThat(job.lastSeenEpochMillis()).isCloseTo(succeedsFirst ? second : first, within(100L));
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {-600_000, 600_000})
  void shouldStillMeasureAStepOfTheClockAfterPuttingTheFirstStartBack(long stepMillis) {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.get(2).isCutOff = true;
    long first = start(facts.get(0), 0);
    stores.pass(6_000);
    start(facts.get(2), 0);
    stores.pass(6_000);
    nodes.forEach(node -> node.aheadMillis = stepMillis);
    stores.pass(10_000);

    assertAfterMerge(facts, Verdict.ALIVE, first);
    assertThat(facts.get(1).clockStepMillis("backup")).isCloseTo(stepMillis, within(100L));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 20})
  void shouldCountFromTheFirstOfManyStartsAfterASuccessThatTheirNodeHasMissed(int startsBefore) {
    List<JobStore> facts = threeNodesWithAJob();
    long old = start(facts.get(2), 0);
    stores.pass(1_000);
    nodes.get(2).isCutOff = true;
    for (int i = 0; i < startsBefore; i++) {
      stores.pass(500);
      start(facts.get(2), old);
    }
    stores.pass(2_000);
    long success = nodes.get(0).replicatedStore.epochMillis();
    facts.get(0).save(timed(Verdict.ALIVE, success, success, 0), run(Step.SUCCESS));
    for (int i = 0; i < 4; i++) {
      stores.pass(5_000);
      start(facts.get(2), old);
    }

    assertAfterMerge(facts, Verdict.ALIVE, success + 5_000);
  }

  /** The row cannot list that start any more, so the run counts from the success before it. */
  @Test
  void shouldNotReportAHangLateIfMoreStartsFollowTheSuccessThanARowLists() {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.get(2).isCutOff = true;
    long old = start(facts.get(2), 0);
    long success = 0;
    for (int second = 1; second <= 40; second++) {
      stores.pass(500);
      if (second == 5) {
        success = nodes.get(0).replicatedStore.epochMillis();
        facts.get(0).save(timed(Verdict.ALIVE, success, success, 0), run(Step.SUCCESS));
      }
      stores.pass(500);
      start(facts.get(2), old);
    }

    assertAfterMerge(facts, Verdict.ALIVE, success);
    start(facts.get(0), success);
    assertAfterMerge(facts, Verdict.ALIVE, success);
  }

  @Test
  void shouldNotLetAStartUndoASuccessThatWasWaitingForItsOwner() {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.get(2).isCutOff = true;
    stores.pass(3_000);
    long read = nodes.get(0).replicatedStore.epochMillis();
    stores.pass(2_000);
    facts.get(2).save(timed(Verdict.DEAD, read - 1, read + 2_000, read + 2_000), run(Step.START));
    stores.pass(2_000);
    ClientRecord late = timed(Verdict.ALIVE, read + 4_000, read + 4_000, 0);
    facts.get(0).save(late.with(Verdict.ALIVE, late.last(), read), run(Step.SUCCESS));

    assertAfterMerge(facts, Verdict.ALIVE, read + 2_000);
  }

  @Test
  void shouldNotTakeARunForEndedIfOnlyItsResultHasArrived() {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.get(2).isCutOff = true;
    var end = new JobReport(Step.FAILURE, 7, SECOND, 0, "", "", new byte[0]);
    facts.get(0).save(job(Verdict.DEAD), List.of(end));
    Row result = nodes.get(0).replicatedStore.fact(JobStore.RESULT, "backup");
    nodes.get(2).replicatedStore.write(result.text(), result.generation(), result.clock());

    assertThat(facts.get(0).endedRuns("backup")).containsOnlyKeys(7L);
    assertThat(facts.get(2).endedRuns("backup")).isEmpty();
  }

  @Test
  void shouldTellTheNextOwnerWhichRunsHaveEndedInTheLastMinute() {
    List<JobStore> facts = threeNodesWithAJob();
    for (long run = 1; run <= 4; run++) {
      var end = new JobReport(Step.SUCCESS, run, SECOND, 0, "", "", new byte[0]);
      facts.get((int) run % 2).save(job(Verdict.ALIVE), List.of(end));
      stores.pass(25_000);
    }

    Map<Long, Long> ages = facts.get(2).endedRuns("backup");
    assertThat(ages).containsOnlyKeys(3L, 4L);
    assertThat(ages.get(3L)).isCloseTo(50 * SECOND, within(SECOND));
  }

  @Test
  void shouldNotReviveAJobWhoseOwnerHasYetToTakeItsRetirement() {
    List<JobStore> facts = threeNodesWithAJob();
    facts.get(0).save(job(Verdict.LEFT), List.of());
    stores.pass(1_000);

    facts.get(1).save(job(Verdict.DEAD), List.of());
    stores.pass(1_000);

    assertThat(facts).noneMatch(it -> it.contains("backup"));
  }

  private ClientRecord reported(Verdict verdict, long agoMillis) {
    return job(verdict).with(verdict, null, nodes.get(0).replicatedStore.epochMillis() - agoMillis);
  }

  @Test
  void shouldEndTheLateCopyOfAFailureWithItsRepeat() {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.get(1).isCutOff = true;
    stores.pass(3_000);
    facts.get(0).save(reported(Verdict.DEAD, 0), run(Step.FAILURE));
    stores.pass(3_000);
    facts.get(1).save(reported(Verdict.DEAD, 5_000), run(Step.FAILURE));
    facts.get(0).save(reported(Verdict.ALIVE, 0), run(Step.SUCCESS));
    nodes.get(1).isCutOff = false;
    stores.pass(30_000);

    assertThat(facts)
        .extracting(it -> it.take("backup", null).verdict())
        .containsOnly(Verdict.ALIVE);
  }

  @ParameterizedTest
  @CsvSource({"5, 10000, ALIVE", "2000, 10000, DEAD", "300, 500, DEAD"})
  void shouldEndACopyOfAFailureThatAnotherNodeDatedALittleLater(
      long copyMillis, long successMillis, Verdict end) {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.get(1).isCutOff = true;
    stores.pass(15_000);
    facts.get(0).save(reported(Verdict.DEAD, successMillis), run(Step.FAILURE));
    facts.get(1).save(reported(Verdict.DEAD, successMillis - copyMillis), run(Step.FAILURE));
    facts.get(0).save(reported(Verdict.ALIVE, 0), run(Step.SUCCESS));
    nodes.get(1).isCutOff = false;
    stores.pass(30_000);

    assertThat(facts).extracting(it -> it.take("backup", null).verdict()).containsOnly(end);
  }

  @ParameterizedTest
  @CsvSource({"10000, true, ALIVE", "10000, false, ALIVE", "500, false, DEAD"})
  void shouldLetASuccessEndAnUnknownFailureThatIsClearlyOlder(
      long ageMillis, boolean haveMet, Verdict end) {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.get(2).isCutOff = true;
    stores.pass(3_000);
    facts.get(2).save(reported(Verdict.DEAD, 0), run(Step.FAILURE));
    stores.pass(ageMillis);
    nodes.get(2).isCutOff = !haveMet;
    facts.get(0).save(reported(Verdict.ALIVE, 0), run(Step.SUCCESS));
    nodes.get(2).isCutOff = false;
    stores.pass(30_000);

    assertThat(facts).extracting(it -> it.take("backup", null).verdict()).containsOnly(end);
  }

  /** Hazelcast has dropped a node that gossip still reaches. */
  @ParameterizedTest
  @CsvSource({"true, ALIVE", "false, DEAD"})
  void shouldOrderTheRunsOfANodeWhoseRowsDidNotArrive(boolean failsFirst, Verdict end) {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.get(2).isOnBus = false;
    stores.pass(30_000);
    if (failsFirst) {
      facts.get(2).save(reported(Verdict.DEAD, 0), run(Step.FAILURE));
    }
    stores.pass(30_000);
    facts.get(0).save(reported(Verdict.ALIVE, 0), run(Step.SUCCESS));
    stores.pass(30_000);
    if (!failsFirst) {
      facts.get(2).save(reported(Verdict.DEAD, 0), run(Step.FAILURE));
    }
    nodes.get(2).isOnBus = true;
    stores.pass(30_000);

    assertThat(facts).extracting(it -> it.take("backup", null).verdict()).containsOnly(end);
  }

  @ParameterizedTest
  @CsvSource({"true, 0, 0, ALIVE", "true, 0, 20000, DEAD", "false, 60000, 0, DEAD"})
  void shouldLetASuccessEndAnUnknownFailureFromBeforeItsNodeStarted(
      boolean failsFirst, long aheadMillis, long waitedMillis, Verdict end) {
    JobStore other = threeNodesWithAJob().get(0);
    stores.destroy("n2");
    stores.pass(30_000);
    if (failsFirst) {
      other.save(reported(Verdict.DEAD, 0), run(Step.FAILURE));
    }
    stores.pass(10_000);
    var empty = stores.node("n2", aheadMillis);
    var started = new JobStore(empty.replicatedStore, 60 * SECOND, ids -> {});
    empty.hasSeeds = true;
    empty.isCutOff = true;
    empty.start();
    started.save(reported(Verdict.ALIVE, waitedMillis - aheadMillis), run(Step.SUCCESS));
    stores.pass(5_000);
    if (!failsFirst) {
      other.save(reported(Verdict.DEAD, 0), run(Step.FAILURE));
    }
    empty.isCutOff = false;
    stores.pass(30_000);

    assertThat(List.of(other, started))
        .extracting(it -> it.take("backup", null).verdict())
        .containsOnly(end);
  }

  @Test
  void shouldLetASuccessEndAnUnknownFailureThatIsYoungerThanItsNode() {
    JobStore other = threeNodesWithAJob().get(0);
    stores.destroy("n2");
    stores.pass(30_000);
    var empty = stores.node("n2", 0);
    var started = new JobStore(empty.replicatedStore, 60 * SECOND, ids -> {});
    empty.hasSeeds = true;
    empty.isCutOff = true;
    empty.start();
    stores.pass(5_000);
    other.save(reported(Verdict.DEAD, 0), run(Step.FAILURE));
    stores.pass(5_000);
    started.save(reported(Verdict.ALIVE, 0), run(Step.SUCCESS));
    empty.isCutOff = false;
    stores.pass(30_000);

    assertThat(List.of(other, started))
        .extracting(it -> it.take("backup", null).verdict())
        .containsOnly(Verdict.ALIVE);
  }

  /** The node has restarted alone after ten minutes, with the time of its crash. */
  @ParameterizedTest
  @CsvSource({"nothing, DEAD", "START, DEAD", "SUCCESS, ALIVE"})
  void shouldKeepAFailureThatAClockWhichIsBehindHasDatedBeforeAnEarlierSuccess(
      String afterwards, Verdict end) {
    JobStore other = threeNodesWithAJob().get(0);
    nodes.get(2).kill();
    stores.pass(600_000);
    other.save(reported(Verdict.DEAD, 0), run(Step.FAILURE));
    stores.pass(5_000);
    other.save(reported(Verdict.ALIVE, 0), run(Step.SUCCESS));
    JobStore behind = restartAlone(-600_000);
    stores.pass(5_000);
    behind.take("backup", null);
    behind.save(reported(Verdict.DEAD, 600_000), run(Step.FAILURE));
    stores.pass(5_000);
    if (afterwards.equals("START")) {
      start(other, 0);
    } else if (afterwards.equals("SUCCESS")) {
      other.save(reported(Verdict.ALIVE, 0), run(Step.SUCCESS));
    }
    nodes.get(2).isCutOff = false;
    stores.pass(30_000);

    List<JobStore> both = List.of(other, behind);
    assertThat(both).extracting(it -> it.take("backup", null).verdict()).containsOnly(end);
    other.save(reported(Verdict.ALIVE, 0), run(Step.SUCCESS));
    stores.pass(5_000);
    assertThat(both)
        .extracting(it -> it.take("backup", null).verdict())
        .containsOnly(Verdict.ALIVE);
  }

  @Test
  void shouldNotLetASuccessThatHasWaitedEndALaterFailure() {
    List<JobStore> facts = threeNodesWithAJob();
    facts.get(0).save(job(Verdict.DEAD), run(Step.FAILURE));
    stores.pass(1_000);

    ClientRecord late = job(Verdict.ALIVE);
    facts
        .get(1)
        .save(
            late.with(Verdict.ALIVE, null, late.lastSeenEpochMillis() + 2_000), run(Step.SUCCESS));
    stores.pass(1_000);

    assertThat(facts)
        .extracting(it -> it.take("backup", null).verdict())
        .containsOnly(Verdict.DEAD);
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "-3000, 0", "-86400000, -86400000", "86400000, 86400000"})
  void shouldMeasureAStepOfTheClockSinceAJobWasSaved(long aheadMillis, long stepMillis) {
    List<JobStore> facts = threeNodesWithAJob();
    nodes.forEach(node -> node.aheadMillis = aheadMillis);
    stores.pass(60_000);

    assertThat(facts.get(1).clockStepMillis("backup")).isCloseTo(stepMillis, within(100L));
  }

  @ParameterizedTest
  @ValueSource(longs = {30_000, 3_600_000})
  void shouldMeasureAStepSinceANodeWhoseClockWasBehindSavedAJobAgain(long behindMillis) {
    List<JobStore> facts = threeNodesWithAJob();
    stores.pass(120_000);
    nodes.forEach(node -> node.aheadMillis = -behindMillis);
    stores.pass(10_000);
    ClientRecord job = facts.get(0).take("backup", null);
    long ranMillis = job.lastSeenEpochMillis() + facts.get(0).clockStepMillis("backup");
    facts
        .get(0)
        .save(new ClientRecord(job.spec(), "n1", job.verdict(), ranMillis, new byte[0]), List.of());
    nodes.forEach(node -> node.aheadMillis = 0);
    stores.pass(10_000);

    JobStore next = facts.get(1);
    assertThat(next.take("backup", null).lastSeenEpochMillis() + next.clockStepMillis("backup"))
        .isCloseTo(job.lastSeenEpochMillis(), within(100L));
  }

  @Test
  void shouldSeeNoStepInAVerdictThatWasSavedLongAfterTheLastReport() {
    List<JobStore> facts = threeNodesWithAJob();
    stores.pass(60_000);
    facts.get(0).save(job(Verdict.SUSPECT), List.of());
    stores.pass(1_000);

    assertThat(facts.get(1).take("backup", null).verdict()).isEqualTo(Verdict.SUSPECT);
    assertThat(facts.get(1).clockStepMillis("backup")).isZero();
  }
}
