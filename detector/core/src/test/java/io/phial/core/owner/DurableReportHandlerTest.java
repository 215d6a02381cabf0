package io.phial.core.owner;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.LEFT;
import static io.phial.Verdict.SUSPECT;
import static io.phial.common.Nanos.SECOND;
import static io.phial.core.owner.ClusterFixture.ID;
import static io.phial.core.owner.ClusterFixture.goodbye;
import static io.phial.core.owner.ClusterFixture.http;
import static io.phial.core.owner.ClusterFixture.tcp;
import static io.phial.core.owner.ClusterFixture.udp;
import static io.phial.core.report.Reply.APPLIED;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.owner.ClusterFixture.Connection;
import io.phial.core.owner.ClusterFixture.Store;
import io.phial.core.record.ServiceState;
import io.phial.core.report.Caller;
import io.phial.core.report.Message;
import io.phial.core.report.Reply;
import io.phial.core.report.Reply.Status;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.routing.Router;
import io.phial.protocol.SessionTickets;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a durable report is confirmed only once it is on disk, and that no outdated report
 * undoes it.
 */
class DurableReportHandlerTest {
  private final ClusterFixture f = new ClusterFixture();

  @Test
  void shouldConfirmOnlyWhatTheDisksHave() {
    f.n3.request(http(udp(1)));
    f.store = Store.SLOW;
    List<Reply> replies = f.n3.request(goodbye());
    f.pass(2_000);
    assertThat(f.verdict()).isEqualTo(LEFT);
    assertThat(replies).isEmpty();
    f.store = Store.UP;
    f.pass(10);
    assertThat(replies).containsExactly(APPLIED);
    assertThat(f.records.get(ID).verdict()).isEqualTo(LEFT);
  }

  /** A node out of reach may have heard a beat during the stall, and that would seem later. */
  @ParameterizedTest
  @ValueSource(strings = {"goodbye", "failure", "silence", "silence in a datagram"})
  void shouldConfirmAReportFromAStallOnlyAtItsRepeatWhileANodeIsAway(String kind) {
    int session = f.n3.register(udp(1));
    Report report =
        switch (kind) {
          case "goodbye" -> goodbye();
          case "failure" -> new Report.Failure(new Sender.Named(ID), "disk full");
          case "silence" -> http(udp(1), 60_000);
          default -> new Report.Quiet(new Sender.Datagram(session, SessionTickets.NONE, 5), 60_000);
        };
    f.pass(2_000);
    f.owner().owner.shard().nodesAway(Set.of("n4"));

    assertThat(f.n3.request(report, SECOND)).containsExactly(Status.OUTDATED);
    long stalledClock = ServiceState.clockOf(f.states.get(ID).version());
    f.pass(250);
    assertThat(f.n3.request(report)).singleElement().isInstanceOf(Reply.Applied.class);
    assertThat(ServiceState.clockOf(f.states.get(ID).version()) - stalledClock)
        .isGreaterThan(1_000_000);
  }

  @Test
  void shouldConfirmARetirementFromAStall() {
    f.n3.request(http(udp(1)));
    f.n3.request(new Report.Failure(new Sender.Named(ID), "disk full"));
    f.pass(2_000);
    f.owner().owner.shard().nodesAway(Set.of("n4"));
    var retirement = new Report.Goodbye(new Sender.Named(ID), "", /* isRetirement= */ true);

    assertThat(f.n3.request(retirement, SECOND)).containsExactly(APPLIED);
  }

  /** A node that wakes has the gossip from before its stall. */
  @Test
  void shouldNotConfirmItIfTheOwnerMissesANodeOnlyWhileItSaves() {
    f.n3.request(http(udp(1)));
    f.pass(2_000);
    f.store = Store.SLOW;
    List<Reply> replies = f.n3.request(goodbye(), SECOND);
    f.owner().owner.shard().nodesAway(Set.of("n4"));
    f.store = Store.UP;
    f.pass(10);

    assertThat(replies).containsExactly(Status.OUTDATED);
    assertThat(f.records.get(ID).verdict()).isEqualTo(LEFT);
  }

  @Test
  void shouldDateAReportFromAStallByARepeatThatAnotherNodeHasReadMeanwhile() {
    f.n3.request(http(udp(1)));
    f.pass(5_000);
    f.n3.request(goodbye(), 4 * SECOND);
    long stalledClock = ServiceState.clockOf(f.states.get(ID).version());

    assertThat(f.n2.request(goodbye(), SECOND / 2)).containsExactly(APPLIED);
    assertThat(ServiceState.clockOf(f.states.get(ID).version()) - stalledClock)
        .isGreaterThan(3_000_000);
  }

  /** A refusal would close the connection, and many clients then reconnect by themselves. */
  @ParameterizedTest
  @CsvSource({"5000, true", "0, false"})
  void shouldConfirmAReportFromAStallIfItsClientHasStayedConnected(
      int connectedMillis, boolean isConfirmed) {
    Connection connection = f.n3.connect(tcp(1));
    f.pass(connectedMillis / 2);
    connection.beat();
    f.pass(connectedMillis / 2);
    f.owner().owner.shard().nodesAway(Set.of("n4"));

    assertThat(f.n3.request(new Report.Failure(connection.routed.sender(), ""), SECOND))
        .containsExactly(isConfirmed ? APPLIED : Status.OUTDATED);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldAnswerAPlainBeatWithoutTheStore() {
    f.store = Store.SLOW;
    assertThat(f.n3.request(http(udp(1)))).containsExactly(APPLIED);
  }

  @Test
  void shouldNeverConfirmAGoodbyeWithoutADisk() {
    f.n3.request(http(udp(1)));
    f.store = Store.AWAY;
    List<Reply> replies = f.n3.request(goodbye());
    f.pass(20_000);
    assertThat(replies).containsExactly(Router.NOT_REACHED);
  }

  @Test
  void shouldConfirmARunOnlyWhenTheDisksHaveItAndWithoutTheStore() {
    f.store = Store.AWAY;
    f.disks = Store.SLOW;
    List<Reply> replies = f.n3.request(ClusterFixture.success());
    f.pass(6_000);
    assertThat(replies).isEmpty();
    f.disks = Store.UP;
    f.pass(10);
    assertThat(replies).containsExactly(APPLIED);
    assertThat(f.runs).extracting(JobReport::step).containsExactly(Report.Run.Step.SUCCESS);
    assertThat(f.records).isEmpty();
  }

  @Test
  void shouldRefuseARunThatNoDiskHasStored() {
    f.disks = Store.AWAY;
    assertThat(f.n3.request(ClusterFixture.success()))
        .singleElement()
        .isInstanceOfSatisfying(
            Reply.Refused.class,
            refused -> assertThat(refused.cause()).isEqualTo(Reply.Refused.Cause.UNDELIVERED));
  }

  @Test
  void shouldHearANodeThatRestartedWithItsClockSetBack() {
    assertThat(f.n3.request(http(udp(1)))).containsExactly(APPLIED);
    f.clockErrorMillis = -3_600_000;
    ClusterFixture.Node restarted = f.start("n3");
    f.gossip();
    f.adopt(f.view);
    List<Reply> replies = restarted.request(goodbye());
    f.pass(7_000);
    assertThat(replies).containsExactly(APPLIED);
  }

  @Test
  void shouldTakeAGoodbyeToTheNextOwner() {
    int session = f.n3.register(udp(1));
    f.n1.isFrozen = true;
    f.pass(2_000);
    List<Reply> replies = f.n3.goodbye(session, 1);
    f.pass(3_000);
    assertThat(replies).isEmpty();
    f.kill(f.n1);
    assertThat(replies).containsExactly(APPLIED);
    f.pass(30_000);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT);
  }

  @Test
  void shouldApplyAGoodbyeAtANextOwnerThatHasHeardOnlyOfAnOlderConnection() {
    connectUntoldOfItsReplacement();
    ClusterFixture.Connection younger = f.n3.connect(tcp(1));
    f.pass(100);
    f.n1.isFrozen = true;
    List<Reply> replies = younger.goodbye();
    f.kill(f.n1, f.n3);
    f.pass(200);
    f.adopt(f.view);
    f.pass(30_000);

    assertThat(replies).containsExactly(APPLIED);
    assertThat(f.verdict()).isEqualTo(LEFT);
  }

  @Test
  void shouldApplyASilenceAtANextOwnerThatHasHeardOnlyOfAnOlderConnection() {
    connectUntoldOfItsReplacement();
    Connection younger = f.n3.connect(tcp(1));
    f.pass(100);
    f.n1.isFrozen = true;
    List<Reply> replies = younger.quiet(60_000);
    f.kill(f.n1, f.n3);
    f.pass(200);
    f.adopt(f.view);
    f.pass(50_000);

    assertThat(replies).containsExactly(APPLIED);
    assertThat(younger.calls).doesNotContain("replaced");
    assertThat(f.verdicts()).containsExactly(ALIVE);
    f.pass(30_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldApplyTheGoodbyeOfAQuietClientAtANextOwnerThatHasHeardOnlyOfAnOlderConnection() {
    connectUntoldOfItsReplacement();
    Connection younger = f.n3.connect(tcp(1));
    f.pass(100);
    younger.quiet(60_000);
    f.pass(100);
    f.kill(f.n1);
    f.pass(5_000);
    List<Reply> replies = younger.goodbye();
    f.pass(90_000);

    assertThat(replies).containsExactly(APPLIED);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT);
  }

  @Test
  void shouldApplyACloseAtANextOwnerThatHasHeardOnlyOfAnOlderConnection() {
    connectUntoldOfItsReplacement();
    Connection younger = f.n3.connect(tcp(1));
    f.pass(100);
    f.n1.isFrozen = true;
    younger.close();
    f.kill(f.n1, f.n3);
    f.pass(200);
    f.adopt(f.view);
    f.pass(30_000);

    assertThat(f.events.getLast().change().reason()).startsWith("connection closed");
  }

  @Test
  void shouldIgnoreTheSilenceOfAnOlderConnectionThatItsNodeDescribesAgain() {
    Connection older = connectUntoldOfItsReplacement();
    f.n3.connect(tcp(1));
    f.pass(100);
    List<Reply> replies = older.quiet(60_000);
    f.heal();
    f.pass(30_000);

    assertThat(replies).containsExactly(Status.REPLACED);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldEndASilenceThatIsSentAgainAfterTheNextBeat() {
    connectUntoldOfItsReplacement();
    Connection younger = f.n3.connect(tcp(1));
    younger.quiet(600_000);
    f.pass(100);
    f.kill(f.n1);
    f.pass(3_000);
    f.n2.isFrozen = true;
    younger.quiet(600_000);
    f.pass(150);
    younger.beat();
    f.pass(300);
    f.n2.isFrozen = false;
    f.pass(30_000);

    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldEndASilenceIfANewOwnerGetsTheNextBeatTogetherWithTheClose() {
    Connection client = f.n3.connect(tcp(1));
    client.quiet(600_000);
    f.pass(100);
    f.kill(f.n1);
    f.pass(5_000);
    f.n2.isFrozen = true;
    client.beat();
    client.close();
    f.pass(300);
    f.n2.isFrozen = false;
    f.pass(30_000);

    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldKeepASilenceWhenAnOlderConnectionCloses() {
    Connection older = connectUntoldOfItsReplacement();
    Connection younger = f.n3.connect(tcp(1));
    f.pass(100);
    younger.quiet(600_000);
    younger.close();
    older.close();
    f.heal();
    f.pass(60_000);

    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldIgnoreTheGoodbyeOfAnOlderConnectionThatItsNodeDescribesAgain() {
    ClusterFixture.Connection older = connectUntoldOfItsReplacement();
    f.n3.connect(tcp(1));
    f.pass(100);
    List<Reply> replies = older.goodbye();
    f.heal();
    f.pass(30_000);

    assertThat(replies).containsExactly(Status.REPLACED);
    assertThat(f.verdicts()).doesNotContain(LEFT).endsWith(DEAD);
  }

  @Test
  void shouldKeepTheLiveOneOfTwoConnectionsThatAStallHasGivenTheSameAge() {
    f.n3.connect(tcp(1)).close();
    f.kill(f.n1, f.n3);
    f.n3.isFrozen = true;
    f.pass(1_000);
    f.n3.isFrozen = false;
    Connection first = f.new Connection(f.n3, tcp(1), f.now - SECOND);
    Connection live = f.new Connection(f.n3, tcp(1), f.now - SECOND);
    f.n3.router.open(first.routed, tcp(1), SECOND, reply -> {}, f.now);
    var close = new Report.Closed(first.routed.sender(), Report.Closed.Cause.LOST);
    f.n3.router.request(close, SECOND, reply -> {}, f.now);
    f.n3.router.open(live.routed, tcp(1), SECOND, reply -> {}, f.now);
    f.adopt(f.view);
    f.pass(500);

    assertThat(live.calls).isEmpty();
  }

  private ClusterFixture.Connection connectUntoldOfItsReplacement() {
    ClusterFixture.Connection connection = f.n2.connect(tcp(1));
    f.pass(2_000);
    connection.beat();
    f.pass(100);
    f.cut(f.n1, f.n2);
    return connection;
  }

  @Test
  void shouldNotConfirmASilenceWithAnOldNumberThatComesLongAfterTheLastBeat() {
    int session = f.n3.register(udp(1));
    f.n3.beat(session, 10);
    assertThat(f.n3.quiet(session, 7, 30_000)).containsExactly(APPLIED);
    f.pass(2_000);

    assertThat(f.n3.quiet(session, 7, 30_000)).containsExactly(Status.UNKNOWN);
  }

  @Test
  void shouldTakeAnAnnouncedSilenceToTheNextOwnerWithItsEnd() {
    int session = f.n3.register(udp(1));
    f.n1.isFrozen = true;
    List<Reply> replies = f.n3.quiet(session, 1, 30_000);
    f.pass(5_000);
    f.store = Store.SLOW;
    f.kill(f.n1);
    f.pass(1_000);
    f.store = Store.UP;
    f.pass(24_000);
    assertThat(replies).containsExactly(APPLIED);
    assertThat(f.verdicts()).containsExactly(ALIVE);
    f.pass(12_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldRetryADurableReportAfterItsSenderHasStoppedWaiting() {
    Connection client = f.n3.connect(tcp(1));
    f.n1.isFrozen = true;
    List<Reply> replies = client.goodbye();
    f.pass(20_000);
    f.kill(f.n1);
    assertThat(replies).containsExactly(Router.NOT_REACHED);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT);
  }

  @Test
  void shouldGiveUpAndCountAfterAMinute() {
    f.n1.isFrozen = true;
    List<Reply> beat = f.n3.request(http(udp(1)));
    f.n3.request(goodbye());
    f.pass(2_300);
    assertThat(beat).containsExactly(Router.NOT_REACHED);
    assertThat(f.n3.router.requestsWaiting()).isOne();
    f.pass(58_000);
    assertThat(f.n3.router.requestsWaiting()).isZero();
    assertThat(f.n3.outcomes).containsOnlyOnce(Router.Outcome.ABANDONED);
  }

  @Test
  void shouldNotCountAnUnansweredOpeningAsALostDurableReport() {
    f.n1.isFrozen = true;
    f.n3.connect(tcp(1));
    f.pass(125_000);
    assertThat(f.n3.outcomes)
        .contains(Router.Outcome.DROPPED)
        .doesNotContain(Router.Outcome.ABANDONED);
  }

  @Test
  void shouldBoundTheRequestsThatWait() {
    f.n1.isFrozen = true;
    IntStream.range(0, 100).forEach(i -> f.n3.request(goodbye()));
    assertThat(f.n3.request(goodbye()))
        .containsExactly(new Reply.Refused(Reply.Refused.Cause.UNDELIVERED, "busy", 1_000));
    assertThat(f.n3.connect(tcp(1)).calls).containsExactly("busy");
    assertThat(f.n3.router.requestsWaiting()).isEqualTo(100);
  }

  @Test
  void shouldKeepRoomForAGoodbyeWhileBeatsPileUp() {
    f.n3.request(http(udp(1)));
    f.n1.isFrozen = true;
    for (int i = 0; i < 100; i++) {
      f.n3.request(new Report.BrokerMessage(udp(ClusterFixture.id(1), 0), true));
      f.n3.request(http(udp(ClusterFixture.id(2), 0)));
      f.n3.connect(tcp(1));
    }
    assertThat(f.n3.request(goodbye())).isEmpty();
  }

  @Test
  void shouldReportTheFailureOfAClientWhoseOwnerDiedBeforeItSavedIt() {
    Connection client = f.n3.connect(tcp(1));
    f.records.clear();
    f.n1.isFrozen = true;
    List<Reply> replies = client.fail();
    f.kill(f.n1);
    f.pass(1_000);
    assertThat(replies).containsExactly(APPLIED);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldRepeatAGoodbyeWhenTheOwnerDiesBeforeItConfirms() {
    int session = f.n3.register(udp(1));
    f.store = Store.SLOW;
    List<Reply> replies = f.n3.goodbye(session, 1);
    f.kill(f.n1);
    f.store = Store.UP;
    f.pass(30_000);
    assertThat(replies).containsExactly(APPLIED);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT);
  }

  @Test
  void shouldNotCallAClientUnknownBeforeItsRecordIsRead() {
    f.n3.request(http(udp(1)));
    f.store = Store.AWAY;
    f.kill(f.n1);
    List<Reply> replies = f.n3.request(goodbye());
    f.pass(6_000);
    assertThat(replies).isEmpty();
    f.store = Store.UP;
    f.pass(30_000);
    assertThat(replies).containsExactly(APPLIED);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT);
  }

  @Test
  void shouldCallAClientUnknownThatNobodyHas() {
    assertThat(f.n3.request(goodbye())).containsExactly(Status.UNKNOWN);
  }

  @Test
  void shouldRepeatADurableReportThatFoundTheOwnersQueueFull() {
    Connection client = f.n3.connect(tcp(1));
    f.n1.isQueueFull = true;
    List<Reply> replies = client.goodbye();
    f.pass(500);
    f.n1.isQueueFull = false;
    f.pass(300);
    assertThat(replies).containsExactly(APPLIED);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldNotLetAGoodbyeOvertakeTheOpeningOfItsConnection(boolean isKnown) {
    if (isKnown) {
      f.n3.connect(tcp(1));
    }
    f.n1.isQueueFull = true;
    Connection client = f.n3.connect(tcp(2));
    f.n1.isQueueFull = false;
    List<Reply> replies = client.goodbye();
    f.pass(30_000);
    assertThat(replies).containsExactly(APPLIED);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT);
  }

  @Test
  void shouldConfirmNothingRightAfterAStall() {
    f.n3.request(http(udp(1)));
    f.n1.isFrozen = true;
    List<Reply> replies = f.n3.request(goodbye());
    f.pass(3_000);
    f.n1.isFrozen = false;
    f.pass(1_500);
    assertThat(replies).as("it may have been declared dead").isEmpty();
    f.pass(1_000);
    assertThat(replies).containsExactly(APPLIED);
  }

  @Test
  void shouldKeepAGoodbyeThatCameAfterTheNextOwnerHadRead() {
    f.n1.request(http(udp(1)));
    f.adopt(f.drained(), f.n1);
    f.pass(3_500);
    List<Reply> replies = f.n1.request(goodbye());
    f.adopt(f.view);
    f.pass(30_000);
    assertThat(replies).containsExactly(APPLIED);
    assertThat(f.verdict()).isEqualTo(LEFT);
  }

  @Test
  void shouldNotLoseAJobsRunInAPlannedMove() {
    f.n3.request(ClusterFixture.success());
    f.pass(20_000);
    f.store = Store.SLOW;
    // The incarnation makes the next owner count the run once.
    List<Reply> replies =
        f.n3.request(
            new Report.Run(
                ClusterFixture.job(udp(7)),
                Caller.UNKNOWN,
                Report.Run.Step.SUCCESS,
                0,
                new byte[0]));
    f.adopt(f.drained());
    f.pass(1_000);
    f.store = Store.UP;
    f.pass(18_000);
    assertThat(replies).containsExactly(APPLIED);
    assertThat(f.verdicts()).containsExactly(ALIVE, ALIVE);
    f.pass(11_100);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldNotUndoAGoodbyeWithInputFromAStall() {
    f.n3.request(http(udp(1)));
    f.pass(500);
    f.n3.request(goodbye());
    f.pass(5_000);
    assertThat(f.n2.request(http(udp(1)), 10 * SECOND)).containsExactly(Status.OUTDATED);
    assertThat(f.n2.request(new Report.Register(udp(0), Caller.UNKNOWN), 10 * SECOND))
        .singleElement()
        .isInstanceOf(Reply.Refused.class);
    f.n2.connect(tcp(0), 10 * SECOND);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT);
    f.n2.request(http(udp(1)), 4 * SECOND);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT, ALIVE);
  }

  @Test
  void shouldNotEndASilenceWithAnOldBeatAtTheNextOwner() {
    f.n3.request(http(udp(1), 60_000));
    f.kill(f.n1);
    f.pass(5_000);
    assertThat(f.n3.request(http(udp(1)), 10 * SECOND)).containsExactly(Status.OUTDATED);
    f.pass(50_000);
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldNotReviveTheDeadWithAnOldBeat() {
    f.n3.request(http(udp(1)));
    f.pass(15_000);
    f.n2.request(http(udp(1)), 14 * SECOND);
    f.kill(f.n1);
    f.n3.request(http(udp(1)), 14 * SECOND);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldNotReviveTheDeadWithACopyOfASilenceThatIsOver() {
    f.n3.request(http(udp(1), 3_000));
    f.pass(15_000);
    f.kill(f.n1);
    var copy = new Message.Delivery("n3", 0, http(udp(1), 3_000), f.now - 15 * SECOND, 0);
    f.n2.owner.onDelivery(copy, f.now);
    f.pass(10);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldRetireAJobEvenIfTheRequestMayBeOlderThanItsLastRun() {
    f.n3.request(ClusterFixture.success());
    f.pass(1_000);
    f.n2.request(Report.Goodbye.retire(ClusterFixture.ID), 10 * SECOND);
    assertThat(f.verdict()).isEqualTo(LEFT);
  }

  @Test
  void shouldNotEndANewIncarnationWithAnOldGoodbye() {
    f.n3.request(http(udp(2)));
    assertThat(f.n2.request(goodbye(), 10 * SECOND)).containsExactly(Status.OUTDATED);
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldReportACrashDespiteTheLateGoodbyeOfAnEarlierIncarnation() {
    Connection old = f.n3.connect(tcp(900));
    f.cut(f.n3, f.n1);
    f.cut(f.n3, f.n2);
    old.goodbye();
    f.pass(500);
    f.n2.connect(tcp(5)).close();
    f.heal();
    f.pass(20_000);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldRetireAJobWithAGoodbye() {
    f.n3.request(ClusterFixture.success());
    f.pass(10_000);
    assertThat(f.n2.request(goodbye())).containsExactly(APPLIED);
    f.pass(40_000);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT);
  }

  @Test
  void shouldTakeAJobsFirstRunToTheNextOwner() {
    f.n1.isFrozen = true;
    f.n3.request(ClusterFixture.success());
    f.pass(5_000);
    f.kill(f.n1);
    assertThat(f.verdict()).isEqualTo(ALIVE);
    f.pass(31_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldApplyAGoodbyeThatWaitedForItsOwnerThroughTwoStalls() {
    f.n3.request(http(udp(1)));
    f.n1.isFrozen = true;
    f.pass(1_000);
    f.n3.request(http(udp(1)));
    f.cut(f.n3, f.n1);
    List<Reply> replies = f.n3.request(goodbye());
    f.n1.isFrozen = false;
    f.pass(50);
    f.n1.isFrozen = true;
    f.pass(1_500);
    f.heal();
    f.n1.isFrozen = false;
    f.pass(20_000);
    assertThat(replies).containsExactly(APPLIED);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT);
  }
}
