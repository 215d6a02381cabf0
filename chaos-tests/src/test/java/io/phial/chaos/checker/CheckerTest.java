package io.phial.chaos.checker;

import static io.phial.chaos.checker.ClientLink.Outcome.ACKNOWLEDGED;
import static io.phial.chaos.checker.ClientLink.Outcome.SENT;
import static io.phial.chaos.checker.ClientLink.Outcome.UNANSWERED;
import static io.phial.chaos.checker.NodeFault.Kind.CUT;
import static io.phial.chaos.checker.NodeFault.Kind.FREEZE;
import static io.phial.chaos.checker.NodeFault.Kind.PAUSES;
import static io.phial.chaos.checker.Result.Rule.ACCURACY;
import static io.phial.chaos.checker.Result.Rule.AGREEMENT;
import static io.phial.chaos.checker.Result.Rule.COMPLETENESS;
import static io.phial.chaos.checker.Result.Rule.CONFIRMATIONS;
import static io.phial.chaos.checker.Result.Rule.DETECTION_TIME;
import static io.phial.chaos.checker.Result.Rule.GROUPS;
import static io.phial.chaos.checker.Result.Rule.RECOVERY;
import static io.phial.chaos.checker.Story.Action.CRASH;
import static io.phial.chaos.checker.Story.Action.EXPECT;
import static io.phial.chaos.checker.Story.Action.FAILURE;
import static io.phial.chaos.checker.Story.Action.FORGET;
import static io.phial.chaos.checker.Story.Action.GOODBYE;
import static io.phial.chaos.checker.Story.Action.GROUP;
import static io.phial.chaos.checker.Story.Action.HANG;
import static io.phial.chaos.checker.Story.Action.JOB;
import static io.phial.chaos.checker.Story.Action.QUIET;
import static io.phial.chaos.checker.Story.Action.START;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.chaos.checker.ClientLink.Outcome;
import io.phial.chaos.checker.History.Count;
import io.phial.chaos.checker.History.Event;
import io.phial.chaos.checker.Result.Finding;
import io.phial.chaos.checker.Result.Rule;
import io.phial.chaos.checker.Story.Action;
import io.phial.core.alert.Alert;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Hand-made histories of one client, in seconds. Each run ends at 100 s. */
class CheckerTest {
  private static final String ID = "c1";

  @Test
  void shouldPassACrashThatIsReportedOnceAndInTime() {
    Result result = running().does(10, CRASH).event(16, "DEAD").check("DEAD");
    assertThat(result.hasPassed()).isTrue();
    assertThat(result.summary()).contains("without a fault: 1 reported, median 6.00 s");
  }

  @Test
  void shouldFindAFalseVerdictEvenIfItIsTakenBack() {
    running().event(10, "DEAD").event(11, "ALIVE").breaks(ACCURACY);
    running().event(10, "LEFT").event(11, "ALIVE").breaks(ACCURACY);
  }

  @Test
  void shouldFindAPartialDeathOfAClientThatNoPartitionCutOff() {
    running().fault(CUT, 5, 30).partial(10, "DEAD").event(35, "ALIVE").breaks(ACCURACY);
  }

  @Test
  void shouldAllowTheDeathOfAClientThatSpendsItsFirstDeadlineOnUnreachableNodes() {
    answeredAt(25).partial(20, "DEAD").event(25, "ALIVE").breaks();
    answeredAt(25).partial(14, "DEAD").event(25, "ALIVE").breaks(ACCURACY);
    answeredAt(13).partial(20, "DEAD").event(25, "ALIVE").breaks(ACCURACY);
  }

  @Test
  void shouldAllowThatAlsoForAClientThatMovesBehindAPartition() {
    movedUntil(25).partial(20, "DEAD").event(25, "ALIVE").breaks();
    movedUntil(13).partial(20, "DEAD").event(25, "ALIVE").breaks(ACCURACY);
  }

  private static Client movedUntil(int at) {
    Client client =
        new Client(new History(false), "c7")
            .says(0, START, 0, ACKNOWLEDGED, Protocol.HTTP)
            .event(0, "ALIVE")
            .partition(0)
            .says(12, Action.MOVE, 0, ACKNOWLEDGED, Protocol.HTTP);
    client.history.finish("c7", ACKNOWLEDGED, 0, at * 1_000L);
    return client;
  }

  @Test
  void shouldLetOneFaultExplainACorrectionAndTheRepeatThatFollowsIt() {
    String correction = "silent; the previous verdict came from a node that knew less";
    deadBeforeRestart().event(40, "DEAD", false, correction).event(41, "DEAD").breaks();
    deadBeforeRestart().event(40, "DEAD").event(41, "DEAD").breaks(COMPLETENESS);
  }

  @Test
  void shouldNotLetOneFaultExplainCorrectionsWithoutEnd() {
    String correction = "silent; " + ExpectedAlerts.CORRECTION;
    Client client = deadBeforeRestart();
    for (int at = 40; at < 100; at += 5) {
      client.event(at, "DEAD", false, correction);
    }
    client.breaks(COMPLETENESS);
  }

  private static Client deadBeforeRestart() {
    return running().does(10, HANG).event(16, "DEAD").fault(NodeFault.Kind.KILL, 17, 30);
  }

  private static Client answeredAt(int at) {
    Client client = new Client(new History(false), "c3").partition(0).starts(12).event(13, "ALIVE");
    client.history.finish("c3", ACKNOWLEDGED, 0, at * 1_000L);
    return client;
  }

  @Test
  void shouldAllowAVerdictToCrossARestartButNotToOutlastIt() {
    running().does(10, CRASH).starts(14).event(15, "DEAD").event(16, "ALIVE").breaks();
    running().does(10, HANG).starts(14).event(25, "DEAD").event(26, "ALIVE").breaks(ACCURACY);
    running().does(10, CRASH).event(15, "DEAD").starts(20).event(50, "ALIVE").breaks(ACCURACY);
    running().does(10, CRASH).starts(14).event(15, "DEAD").event(50, "ALIVE").breaks(ACCURACY);
  }

  @Test
  void shouldAllowAFaultToDelayAnUnansweredFailureBeyondTheNextStart() {
    nearFault(FAILURE, 0, UNANSWERED).starts(11).failed(17).event(17, "ALIVE").breaks();
    nearFault(FAILURE, 0, UNANSWERED).starts(11).failed(17).event(60, "ALIVE").breaks(ACCURACY);
    nearFault(FAILURE, 0, UNANSWERED).starts(11).failed(32).event(32, "ALIVE").breaks(ACCURACY);
    nearFault(FAILURE, 0, ACKNOWLEDGED).starts(11).failed(17).event(17, "ALIVE").breaks(ACCURACY);
  }

  @Test
  void shouldAllowTheReportOfACrashToCrossARunThatFailsAtOnce() {
    failingAtOnce().event(15, "DEAD").event(16, "ALIVE").failed(17).breaks();
    failingAtOnce()
        .event(14, "ALIVE")
        .event(15, "DEAD")
        .event(16, "ALIVE")
        .failed(17)
        .breaks(CONFIRMATIONS);
  }

  private static Client failingAtOnce() {
    return running()
        .fault(FREEZE, 9, 20)
        .does(10, CRASH)
        .starts(14)
        .says(15, FAILURE, 0, ACKNOWLEDGED);
  }

  @Test
  void shouldFindAnUnreportedDeathUnlessItWasShort() {
    running().does(10, CRASH).breaks(COMPLETENESS);
    running().does(10, CRASH).starts(21).breaks(COMPLETENESS);
    running().does(10, CRASH).event(10, "SUSPECT").starts(19).event(19, "ALIVE").breaks();
  }

  @Test
  void shouldWantASteadyClientDeadWithinNineSecondsOnACalmCluster() {
    running().does(10, HANG).event(20, "DEAD").breaks();
    running().does(10, HANG).event(21, "DEAD").breaks(DETECTION_TIME);
  }

  @Test
  void shouldWantAClientDeadSoonerOnceItHasBeatenForFiveMinutes() {
    running().beats(-300, 10).does(10, HANG).event(17, "DEAD").breaks();
    running().beats(-300, 10).does(10, HANG).event(18, "DEAD").breaks(DETECTION_TIME);
  }

  @Test
  void shouldFindADeathBeforeTheFloor() {
    running().beats(0, 10).does(10, HANG).event(13, "DEAD").breaks(ACCURACY);
    running().beats(0, 10).does(10, CRASH).event(13, "DEAD").breaks();
  }

  @Test
  void shouldWaitUpToTheCeilingForAClientThatHasPaused() {
    paused().event(51, "DEAD").breaks();
    paused().event(52, "DEAD").breaks(DETECTION_TIME);
  }

  private static Client paused() {
    return running()
        .beats(0, 5)
        .does(5, HANG)
        .says(9, Action.RESUME, 0, ACKNOWLEDGED)
        .beats(9, 20)
        .does(20, HANG);
  }

  @Test
  void shouldHoldAFixedTimeoutFromBothSides() {
    withTimeout().event(22, "DEAD").breaks();
    withTimeout().event(21, "DEAD").breaks(ACCURACY);
    withTimeout().event(24, "DEAD").breaks(DETECTION_TIME);
  }

  private static Client withTimeout() {
    return new Client()
        .declares(DeclaredTiming.service(2_000, 10_000))
        .starts(0)
        .beats(10, 10)
        .does(10, CRASH);
  }

  @Test
  void shouldAddOnlyTheTimeThatAFaultExplains() {
    running().fault(FREEZE, 9, 20).does(10, CRASH).event(39, "DEAD").breaks();
    running().fault(FREEZE, 9, 20).does(10, CRASH).event(40, "DEAD").breaks(DETECTION_TIME);
    running().fault(FREEZE, 9, 80).does(10, CRASH).event(41, "DEAD").breaks(DETECTION_TIME);
    running().fault(FREEZE, 25, 40).does(10, CRASH).event(26, "DEAD").breaks(DETECTION_TIME);
  }

  @Test
  void shouldWaitLongerOnlyForAMassFailureOfMostServices() {
    assertThat(massFailure(50, 20)).isEmpty();
    assertThat(massFailure(50, 21)).containsOnly(DETECTION_TIME);
    assertThat(massFailure(145, 35)).isEmpty();
    assertThat(massFailure(145, 36)).containsOnly(DETECTION_TIME);
  }

  @Test
  void shouldWaitForAMassFailureThatADeviceMeetsAfterTheBrokerWasAway() {
    assertThat(deviceAfterBroker(0, 80)).containsOnly(DETECTION_TIME);
    assertThat(deviceAfterBroker(30, 80)).isEmpty();
    assertThat(deviceAfterBroker(30, 95)).containsOnly(DETECTION_TIME);
  }

  /** Checks a device that hangs just before the broker goes, and services that hang at 50 s. */
  private static List<Rule> deviceAfterBroker(int dying, int deadAt) {
    History history = new History(false);
    history.add(new BrokerFault.Absence(12_000, 50_000));
    new Client(history, "mqtt/d1").starts(0).event(0, "ALIVE").does(10, HANG).event(deadAt, "DEAD");
    for (int i = 0; i < dying; i++) {
      new Client(history, "c" + i).starts(0).event(0, "ALIVE").does(50, HANG).event(70, "DEAD");
    }
    history.over(100_000);
    return Checker.check(history).findings().stream().map(Finding::rule).toList();
  }

  /** Checks 150 clients, some of which hang at 10 s. */
  private static List<Rule> massFailure(int dying, int deadAt) {
    History history = new History(false);
    for (int i = 0; i < 150; i++) {
      Client client = new Client(history, "c" + i).starts(0).event(0, "ALIVE");
      if (i < dying) {
        client.does(10, HANG).event(deadAt, "DEAD");
      }
    }
    history.over(100_000);
    return Checker.check(history).findings().stream().map(Finding::rule).toList();
  }

  @Test
  void shouldExcuseAPartialDeathOnlyAcrossAPartition() {
    cutOff(1).partial(20, "DEAD").event(35, "ALIVE").breaks();
    cutOff(1).event(20, "DEAD").event(35, "ALIVE").breaks(ACCURACY);
    cutOff(1).partial(20, "DEAD").event(70, "ALIVE").breaks(ACCURACY);
    cutOff(1).partial(40, "DEAD").event(41, "ALIVE").breaks(ACCURACY);
    cutOff(0).partial(20, "DEAD").event(35, "ALIVE").breaks(ACCURACY);
    running().partition(0).partial(20, "DEAD").event(35, "ALIVE").breaks(ACCURACY);
    running().partition(1).partial(20, "DEAD").event(35, "ALIVE").breaks(ACCURACY);
  }

  @Test
  void shouldAskForNoPartialMarkIfTheOtherSideWasFrozenBeforeThePartition() {
    for (NodeFault.Kind kind : List.of(FREEZE, PAUSES)) {
      deadBeyondPartition(kind, 1, 2).breaks();
      deadBeyondPartition(kind, 1, 12).breaks(ACCURACY);
      deadBeyondPartition(kind, 2, 2).breaks(ACCURACY);
    }
  }

  private static Client deadBeyondPartition(NodeFault.Kind kind, int node, int from) {
    Client client = cutOff(1).event(20, "DEAD").event(35, "ALIVE");
    NodeFault fault = new NodeFault(kind, node, node, 0, 15_000);
    client.history.add(new History.Outage(fault, from * 1_000L, 30_000));
    return client;
  }

  /** A client that is cut off together with this node. Node 0 judges it. */
  private static Client cutOff(int withNode) {
    assertThat(Story.isWithMinority("c7")).isTrue();
    return new Client(new History(false), "c7").starts(0).event(0, "ALIVE").partition(withNode);
  }

  @Test
  void shouldLetACrashLoseOnlyAServiceOfTheLastTwoSeconds() {
    assertThat(forgotten(39, CRASH).check("not listed").findings()).isEmpty();
    Client beating =
        new Client().starts(39).beats(39, 55).does(55, CRASH).fault(NodeFault.Kind.KILL, 41, 60);
    beating.history.crashed(0, 41_000);
    assertThat(beating.check("not listed").findings()).isNotEmpty();
    assertThat(forgotten(38, CRASH).check("not listed").findings())
        .extracting(Finding::rule)
        .containsExactly(COMPLETENESS);
    assertThat(forgotten(39, GOODBYE).check("not listed").findings())
        .extracting(Finding::rule)
        .containsExactly(CONFIRMATIONS);
  }

  @Test
  void shouldLetACrashLoseOnlyTheLastTwoSecondsOfAReturnFromSilence() {
    for (int returnsAt : List.of(38, 39)) {
      Client client =
          running().says(10, QUIET, 1_000, ACKNOWLEDGED).starts(returnsAt).does(40, CRASH);
      client.fault(NodeFault.Kind.KILL, 41, 50).history.crashed(0, 41_000);
      assertThat(client.check("UNKNOWN").hasPassed()).isEqualTo(returnsAt == 39);
    }
  }

  @Test
  void shouldLetACrashLoseAReturnFromSilenceThatTookSeveralSteps() {
    for (int returnsAt : List.of(38, 39)) {
      Client client = running().says(10, QUIET, 1_000, ACKNOWLEDGED).starts(returnsAt).starts(40);
      client.does(41, CRASH).fault(NodeFault.Kind.KILL, 41, 50).history.crashed(0, 41_000);
      assertThat(client.check("UNKNOWN").hasPassed()).isEqualTo(returnsAt == 39);
    }
  }

  @Test
  void shouldWantALostServiceRegisteredAgainUnlessItsBeatsWereRefused() {
    for (boolean isRefused : List.of(false, true)) {
      Client client = running().fault(NodeFault.Kind.KILL_ALL, 1, 15).beats(4, 13).does(14, HANG);
      client.history.crashed(0, 1_000);
      for (long at = 4_001; isRefused && at < 14_000; at += 1_000) {
        client.history.sentAway(ID, at);
      }
      client.history.add(new History.Snapshot(0, 100_000, Map.of(), List.of()));
      assertThat(Checker.check(client.history).hasPassed()).isEqualTo(isRefused);
    }
  }

  @Test
  void shouldLetALateGoodbyeStandOnlyIfEachBeatOfTheNextStartWasRefused() {
    startAfterGoodbye(20, 21, 22).event(30, "LEFT").event(50, "LEFT").breaks();
    startAfterGoodbye(20, 22).event(30, "LEFT").event(50, "LEFT").breaks(ACCURACY, COMPLETENESS);
    startAfterGoodbye(20, 21, 22)
        .event(29, "ALIVE")
        .event(50, "LEFT")
        .breaks(ACCURACY, COMPLETENESS);
    startAfterGoodbye(20, 21, 22).breaks(COMPLETENESS);
  }

  /** A service whose goodbye gets no answer. It starts again, beats three times and crashes. */
  private static Client startAfterGoodbye(int... refusedAt) {
    Client client = running().fault(FREEZE, 9, 30).does(10, GOODBYE);
    for (int at : refusedAt) {
      client.history.sentAway(ID, at * 1_000L);
    }
    return client.starts(20).beats(20, 22).does(23, CRASH);
  }

  @Test
  void shouldLetANodeThatCannotKnowOfAGoodbyeSuspectTheService() {
    for (String verdict : List.of("SUSPECT", "DEAD")) {
      goodbyeBehindPartition(true).event(20, verdict).event(31, "LEFT").breaks();
      goodbyeBehindPartition(false).event(20, verdict).event(31, "LEFT").breaks(CONFIRMATIONS);
    }
    goodbyeBehindPartition(true)
        .event(1, 20, "SUSPECT", false, "silent")
        .event(31, "LEFT")
        .breaks(CONFIRMATIONS);
    goodbyeBehindPartition(true).event(20, "ALIVE").event(31, "LEFT").breaks(CONFIRMATIONS);
  }

  /** The first node is cut off, and the second confirms a goodbye. */
  private static Client goodbyeBehindPartition(boolean hadOthersLeft) {
    Client client = running().fault(hadOthersLeft ? NodeFault.Kind.SHRINK : CUT, 5, 12);
    NodeFault partition = new NodeFault(NodeFault.Kind.PARTITION, 0, 0, 0, 20_000);
    client.history.add(
        new History.Outage(partition, 10_000, 30_000, 30_000, History.Extent.SEVERAL));
    return client.says(15, GOODBYE, 0, ACKNOWLEDGED).partialBy(1, 15, "LEFT");
  }

  @Test
  void shouldWantAServiceRegisteredIfItsStartIsDurable() {
    assertThat(forgotten(39, CRASH).event(39, "ALIVE").check("not listed").findings())
        .extracting(Finding::rule)
        .containsExactly(COMPLETENESS, AGREEMENT);
  }

  /** A service that ends at 40 s, a second before its owner crashes. */
  private static Client forgotten(int startsAt, Action ending) {
    Client client =
        new Client()
            .starts(startsAt)
            .says(40, ending, 0, ending == CRASH ? UNANSWERED : ACKNOWLEDGED);
    client.history.crashed(0, 41_000);
    return client.fault(NodeFault.Kind.KILL, 41, 50);
  }

  @Test
  void shouldFindAPartialVerdictThatNoFaultExplains() {
    running().does(10, CRASH).partial(16, "DEAD").breaks(Rule.CANNOT_TELL);
    running().fault(FREEZE, 9, 12).does(10, CRASH).partial(16, "DEAD").breaks();
    running()
        .fault(FREEZE, 9, 12)
        .beats(0, 60)
        .does(60, CRASH)
        .partial(66, "DEAD")
        .breaks(Rule.CANNOT_TELL);
  }

  @Test
  void shouldFindPartialAnswersThatLastWithoutAFault() {
    assertThat(group(count(40, true, true), count(44, true, true)))
        .containsExactly(Rule.CANNOT_TELL);
    assertThat(group(count(40, true, true), count(42, false, true), count(44, true, true)))
        .isEmpty();
  }

  @Test
  void shouldWantARunThatHangsOrFailsDead() {
    started().event(14, "DEAD").breaks();
    started().event(13, "DEAD").breaks(CONFIRMATIONS);
    started().event(16, "DEAD").breaks(DETECTION_TIME);
    started().says(11, FAILURE, 0, ACKNOWLEDGED).failed(11).breaks();
    started().says(11, FAILURE, 0, ACKNOWLEDGED).event(12, "DEAD").breaks(CONFIRMATIONS);
    started().event(14, "DEAD").says(20, JOB, 12, ACKNOWLEDGED).breaks(CONFIRMATIONS);
  }

  @Test
  void shouldWantNoEventForASuccessWhileTheOnlyNodeThatKnowsOfTheDeathHangs() {
    for (NodeFault.Kind hang : List.of(FREEZE, NodeFault.Kind.PAUSES)) {
      succeedsAfterDeath(0, 15).fault(hang, 16, 30).breaks();
      // The DEAD was copied, another node has it, or its node is back.
      succeedsAfterDeath(0, 2).fault(hang, 16, 30).breaks(CONFIRMATIONS);
      succeedsAfterDeath(1, 15).fault(hang, 16, 30).breaks(CONFIRMATIONS);
      succeedsAfterDeath(0, 15).fault(hang, 16, 19).breaks(CONFIRMATIONS);
    }
  }

  private static Client succeedsAfterDeath(int judge, int storeAwayUntil) {
    return started()
        .fault(NodeFault.Kind.STORE_AWAY, 1, storeAwayUntil)
        .event(judge, 14, "DEAD", false, "silent")
        .says(20, JOB, 12, ACKNOWLEDGED)
        .event(32, "SUSPECT")
        .event(33, "DEAD");
  }

  private static Client started() {
    return new Client()
        .declares(DeclaredTiming.job(8_000))
        .says(10, Action.RUN, 4, ACKNOWLEDGED)
        .event(10, "ALIVE");
  }

  @Test
  void shouldAllowASecondReportOnlyAroundAFault() {
    running().fault(FREEZE, 9, 30).does(10, CRASH).event(16, "DEAD").event(25, "DEAD").breaks();
    running().does(10, CRASH).event(16, "DEAD").event(25, "DEAD").breaks(COMPLETENESS);
  }

  @Test
  void shouldHoldAnAcknowledgedGoodbye() {
    nearFault(GOODBYE, 0, ACKNOWLEDGED).event(10, "LEFT").breaks();
    nearFault(GOODBYE, 0, ACKNOWLEDGED).breaks(CONFIRMATIONS);
    nearFault(GOODBYE, 0, ACKNOWLEDGED).event(16, "DEAD").breaks(CONFIRMATIONS);
    nearFault(GOODBYE, 0, ACKNOWLEDGED)
        .event(10, "LEFT")
        .event(20, "ALIVE")
        .event(21, "LEFT")
        .breaks(CONFIRMATIONS);
  }

  @Test
  void shouldAllowAPartialDeathWhileTheOnlyCopyOfAGoodbyeIsBehindAPartition() {
    leftWhileStoreAway(20).partition(0).partialBy(1, 25, "DEAD").event(31, "LEFT").breaks();
    // The goodbye was copied, was on the judge's side, or never wins.
    for (Client client :
        List.of(
            leftWhileStoreAway(2).partition(0).partialBy(1, 25, "DEAD").event(31, "LEFT"),
            leftWhileStoreAway(20).partition(2).partialBy(1, 25, "DEAD").event(31, "LEFT"),
            leftWhileStoreAway(20).partition(0).partialBy(0, 25, "DEAD").event(31, "LEFT"),
            leftWhileStoreAway(20).partition(0).partialBy(1, 25, "DEAD"))) {
      client.breaks(CONFIRMATIONS);
    }
  }

  @Test
  void shouldAllowAPartialDeathUntilTheSidesOfAHealedPartitionHaveMerged() {
    leftAfterHealing().partialBy(1, 35, "DEAD").event(39, "LEFT").breaks();
    leftAfterHealing().event(1, 35, "DEAD", false, "").event(39, "LEFT").breaks(CONFIRMATIONS);
    leftAfterHealing().partialBy(1, 45, "DEAD").event(49, "LEFT").breaks(CONFIRMATIONS);
  }

  /** The first node is cut off until 30 s, confirms a goodbye, and has rejoined at 40 s. */
  private static Client leftAfterHealing() {
    Client client = running();
    NodeFault partition = new NodeFault(NodeFault.Kind.PARTITION, 0, 0, 0, 20_000);
    client.history.add(
        new History.Outage(partition, 10_000, 30_000, 40_000, History.Extent.SINGLE));
    return client.says(31, GOODBYE, 0, ACKNOWLEDGED).event(31, "LEFT");
  }

  private static Client leftWhileStoreAway(int until) {
    return running()
        .fault(NodeFault.Kind.STORE_AWAY, 1, until)
        .says(8, GOODBYE, 0, ACKNOWLEDGED)
        .event(8, "LEFT");
  }

  @Test
  void shouldAllowBothOutcomesOfAnUnacknowledgedGoodbyeNearAFault() {
    for (Outcome outcome : List.of(SENT, UNANSWERED)) {
      nearFault(GOODBYE, 0, outcome).event(10, "LEFT").breaks();
      nearFault(GOODBYE, 0, outcome).event(16, "DEAD").breaks();
      nearFault(GOODBYE, 0, outcome).breaks(COMPLETENESS);
    }
  }

  @Test
  void shouldHoldEveryDurableReportWithoutAFault() {
    running().says(10, GOODBYE, 0, SENT).event(16, "DEAD").breaks(CONFIRMATIONS);
    running().says(10, GOODBYE, 0, UNANSWERED).event(16, "DEAD").breaks(CONFIRMATIONS);
    running().says(10, FAILURE, 0, SENT).event(13, "DEAD").breaks(CONFIRMATIONS);
    running()
        .says(10, FAILURE, 0, SENT)
        .event(10, "DEAD", false, ClientLink.FAILURE_REASON)
        .breaks();
  }

  @Test
  void shouldHoldAnAcknowledgedSilenceUntilItEnds() {
    nearFault(QUIET, 1_000, ACKNOWLEDGED).breaks();
    nearFault(QUIET, 1_000, ACKNOWLEDGED).event(16, "DEAD").breaks(CONFIRMATIONS);
    assertThat(nearFault(QUIET, 1_000, ACKNOWLEDGED).check("UNKNOWN").findings()).isEmpty();
    nearFault(QUIET, 1_000, UNANSWERED).event(16, "DEAD").breaks();
    nearFault(QUIET, 30, ACKNOWLEDGED).event(46, "DEAD").breaks();
    nearFault(QUIET, 30, ACKNOWLEDGED).breaks(COMPLETENESS);
  }

  @Test
  void shouldMoveAJobsDeadlineOnlyForAnAcknowledgedBeat() {
    job(ACKNOWLEDGED).event(20, "DEAD").breaks();
    job(ACKNOWLEDGED).event(12, "DEAD").breaks(CONFIRMATIONS);
    job(UNANSWERED).event(12, "DEAD").breaks();
    job(UNANSWERED).event(10, "DEAD").breaks(ACCURACY);
  }

  @Test
  void shouldFindALastEventThatDisagreesWithTheList() {
    Client client = running().does(10, CRASH).event(16, "DEAD");
    client.log.remove(1);
    assertThat(client.check("DEAD").findings()).extracting(Finding::rule).containsOnly(AGREEMENT);
  }

  @Test
  void shouldFindAClusterThatDoesNotRecover() {
    Client client = running();
    client.history.clusterFailed("not whole again");
    client.breaks(RECOVERY);
    new Client().says(0, START, 0, UNANSWERED).event(0, "ALIVE").breaks(RECOVERY);
  }

  @Test
  void shouldNotPassWhatWasNotChecked() {
    assertThat(Checker.check(running().history).hasPassed()).as("no snapshot").isFalse();
    assertThat(new Client().check("ALIVE").hasPassed()).as("no client").isFalse();
    Client client = running().does(10, CRASH).event(16, "DEAD");
    client.history.couldNotCheck("the clients stood still");
    assertThat(client.check("DEAD").summary()).endsWith("the clients stood still\nINCOMPLETE");
  }

  @Test
  void shouldPrintStoryFaultsAndEventsWithAFinding() {
    Result result = nearFault(GOODBYE, 0, ACKNOWLEDGED).event(16, "DEAD").check("DEAD");
    assertThat(result.details())
        .containsSubsequence(
            "c1, confirmations: DEAD at 16.00 s",
            "0.00 s  client  start over tcp at n1",
            "9.00 s  fault   freeze n1",
            "10.00 s  client  goodbye over tcp at n1, acknowledged",
            "16.00 s  event   DEAD");
  }

  @Test
  void shouldWantAnExpectedClientDeadOnceAndRetired() {
    expected().event(14, "DEAD").breaks();
    expected().event(11, "DEAD").breaks(CONFIRMATIONS);
    expected().event(40, "DEAD").breaks(DETECTION_TIME);
    expected().event(14, "DEAD").event(50, "DEAD").breaks(COMPLETENESS);
    assertThat(expected().event(14, "DEAD").check("not listed").findings()).isNotEmpty();
    expected().event(14, "DEAD").says(50, FORGET, 0, ACKNOWLEDGED).event(50, "LEFT").breaks();
    expected().event(14, "DEAD").says(50, FORGET, 0, ACKNOWLEDGED).breaks(CONFIRMATIONS);
    expected().event(14, "DEAD").says(50, FORGET, 0, UNANSWERED).event(50, "LEFT").breaks();
    expected().event(14, "DEAD").says(50, FORGET, 0, UNANSWERED).breaks(CONFIRMATIONS);
  }

  @Test
  void shouldWantEachRunOfACrashLoopToShow() {
    running().does(10, CRASH).event(10, "SUSPECT").starts(12).event(12, "ALIVE").breaks();
    running().does(10, CRASH).starts(12).breaks(COMPLETENESS);
    running().says(10, FAILURE, 0, ACKNOWLEDGED).starts(11).breaks(CONFIRMATIONS);
  }

  @Test
  void shouldAllowTwoReportsForTwoRunsThatFailedDuringOneFault() {
    nearFault(FAILURE, 0, UNANSWERED)
        .starts(12)
        .does(13, CRASH)
        .event(19, "DEAD")
        .event(19, "ALIVE")
        .event(20, "DEAD")
        .breaks();
  }

  @Test
  void shouldWaitWhileANodeKeepsPausing() {
    running().fault(PAUSES, 9, 49).does(10, CRASH).event(60, "DEAD").breaks();
    running().fault(PAUSES, 9, 49).does(10, CRASH).event(75, "DEAD").breaks(DETECTION_TIME);
  }

  @Test
  void shouldCallAGroupAProblemExactlyIfItHasTooFewMembers() {
    assertThat(group(count(40, false, true), count(60, false, false))).isEmpty();
    assertThat(group(count(40, false, false))).containsExactly(GROUPS);
    assertThat(group(count(60, false, true))).containsExactly(GROUPS);
    assertThat(group(new Count(0, 40_000, 40_000, false, Map.of()))).containsExactly(GROUPS);
    assertThat(group(count(40, true, false))).as("nothing to remember").isEmpty();
    assertThat(group(count(35, false, true), count(40, true, false))).containsExactly(GROUPS);
  }

  private static Count count(int at, boolean isPartial, boolean isMet) {
    return new Count(0, at * 1_000L, at * 1_000L, isPartial, Map.of("g", isMet));
  }

  /** Checks the counts of a group of two, one of which says goodbye at 50 s. */
  private static List<Rule> group(Count... counts) {
    History history = new History(false);
    new Client(history, "g").says(0, GROUP, 0, ACKNOWLEDGED);
    new Client(history, "g/a").starts(0).event(0, "ALIVE");
    Client leaving = new Client(history, "g/b").starts(0).event(0, "ALIVE");
    leaving.says(50, GOODBYE, 0, ACKNOWLEDGED).event(50, "LEFT");
    List.of(counts).forEach(history::add);
    history.over(100_000);
    return Checker.check(history).findings().stream().map(Finding::rule).toList();
  }

  private static Client expected() {
    return new Client().says(10, EXPECT, 3, ACKNOWLEDGED);
  }

  @Test
  void shouldMeasureAnOutageOnlyOnceItsRowHasHadTimeToArrive() {
    assertThat(brokenIfAlwaysShownUp(running().does(92, HANG).event(99, "DEAD"))).isEmpty();
    assertThat(brokenIfAlwaysShownUp(running().does(87, HANG).event(94, "DEAD")))
        .containsExactly(Rule.LENGTH);
  }

  @Test
  void shouldCompareAListedLengthUnlessTheListHasWithdrawnIt() {
    var length = ReportedAvailability.Incident.listed(ID, 10_000, 20_000, 10_000, 40_000);
    Client kept = running();
    kept.history.addListed("1", length);
    Client relapsed = running();
    relapsed.history.addListed("1", length);
    relapsed.history.withdrawListed("1");

    assertThat(brokenIfAlwaysShownUp(kept)).contains(Rule.SAME_NUMBERS);
    assertThat(brokenIfAlwaysShownUp(relapsed)).doesNotContain(Rule.SAME_NUMBERS);
  }

  @Test
  void shouldCompareTheLengthOfAnAlertOnlyIfItReallyClosedLongAfterAFault() {
    for (long closedMillis : List.of(21_000L, 40_000L)) {
      Client client = running().fault(FREEZE, 2, 7);
      client.history.listen(Notification.Reader.PAGER);
      client.history.add(
          new Notification(
              Notification.Reader.PAGER,
              closedMillis,
              Notification.News.CLOSED,
              "",
              Alert.Kind.CLIENT,
              ID,
              1,
              List.of(),
              ""));
      var row = new ReportedAvailability.Incident("", ID, true, 10_000, 20_000, 10_000, 20_000);
      assertThat(brokenIfAlwaysShownUp(client, row).contains(Rule.SAME_NUMBERS))
          .isEqualTo(closedMillis == 40_000);
    }
  }

  private static List<Rule> brokenIfAlwaysShownUp(
      Client client, ReportedAvailability.Incident... closed) {
    var numbers =
        new ReportedAvailability() {
          @Override
          public Shares measure(int node, String subject, long fromMillis, long untilMillis) {
            return new Shares(untilMillis - fromMillis, 0, 0, 0, 0);
          }

          @Override
          public List<Incident> closedAlerts(int node) {
            return List.of(closed);
          }
        };
    client.history.add(new History.Snapshot(0, 100_000, Map.of(ID, "DEAD"), client.log));
    return Checker.check(client.history, numbers).findings().stream().map(Finding::rule).toList();
  }

  private static Client running() {
    return new Client().starts(0).event(0, "ALIVE");
  }

  private static Client nearFault(Action durableReport, int silence, Outcome outcome) {
    return running().fault(FREEZE, 9, 20).says(10, durableReport, silence, outcome);
  }

  private static Client job(Outcome ofSecondBeat) {
    return new Client()
        .declares(DeclaredTiming.job(8_000))
        .fault(FREEZE, 7, 20)
        .says(0, JOB, 12, ACKNOWLEDGED)
        .event(0, "ALIVE")
        .says(8, JOB, 12, ofSecondBeat);
  }

  private static final class Client {
    final History history;
    final String id;
    final List<Event> log = new ArrayList<>();
    private DeclaredTiming timing = DeclaredTiming.USUAL;

    Client() {
      this(new History(false), ID);
    }

    Client(History history, String id) {
      this.history = history;
      this.id = id;
    }

    Client declares(DeclaredTiming declared) {
      timing = declared;
      return this;
    }

    Client beats(int from, int until) {
      for (long at = from; at <= until; at++) {
        history.add(id, new History.Beat(0, at * 1_000, at * 1_000));
      }
      return this;
    }

    /** Cuts a node off from 10 to 30 s. */
    Client partition(int node) {
      NodeFault fault = new NodeFault(NodeFault.Kind.PARTITION, node, node, 0, 20_000);
      history.add(new History.Outage(fault, 10_000, 30_000));
      return this;
    }

    Client starts(int at) {
      return says(at, START, 0, ACKNOWLEDGED);
    }

    Client does(int at, Action action) {
      return says(at, action, 0, UNANSWERED);
    }

    Client says(int at, Action action, int silence, Outcome outcome) {
      return says(at, action, silence, outcome, Protocol.TCP);
    }

    Client says(int at, Action action, int silence, Outcome outcome, Protocol protocol) {
      Story.Step step = new Story.Step(action, protocol, 0, silence * 1_000L, 0, timing);
      history.begin(id, History.Act.begun(step, 0, at * 1_000L));
      history.finish(id, outcome, 0, at * 1_000L);
      return this;
    }

    Client fault(NodeFault.Kind kind, int from, int until) {
      NodeFault fault = new NodeFault(kind, 0, 1, 0, (until - from) * 1_000L);
      history.add(new History.Outage(fault, from * 1_000L, until * 1_000L));
      return this;
    }

    Client event(int at, String verdict) {
      return event(at, verdict, false, "silent");
    }

    Client event(int at, String verdict, boolean isPartial, String reason) {
      return event(0, at, verdict, isPartial, reason);
    }

    Client event(int node, int at, String verdict, boolean isPartial, String reason) {
      long millis = at * 1_000L;
      String key = Backend.name(node) + "/" + log.size();
      Event event = new Event(key, id, verdict, isPartial, reason, millis, millis);
      log.add(event);
      history.add(event);
      return this;
    }

    Client failed(int at) {
      return event(at, "DEAD", false, ClientLink.FAILURE_REASON);
    }

    Client partial(int at, String verdict) {
      return event(at, verdict, true, "silent");
    }

    Client partialBy(int node, int at, String verdict) {
      return event(node, at, verdict, true, "silent");
    }

    Result check(String listed) {
      history.add(new History.Snapshot(0, 100_000, Map.of(id, listed), log));
      return Checker.check(history);
    }

    /** Asserts which rules are broken, if the list agrees with the last event. */
    void breaks(Rule... rules) {
      Result result = check(log.get(log.size() - 1).verdict());
      assertThat(result.findings())
          .as(result.details())
          .extracting(Finding::rule)
          .containsExactly(rules);
    }
  }
}
