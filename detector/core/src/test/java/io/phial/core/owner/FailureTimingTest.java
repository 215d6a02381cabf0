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
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.owner.ClusterFixture.Store;
import io.phial.core.placement.Placement;
import io.phial.core.placement.Slots;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import io.phial.core.report.Reply.Status;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests nodes that fail or return at the worst moment. The simulator has found each case. */
class FailureTimingTest {
  private final ClusterFixture f = new ClusterFixture();

  @Test
  void shouldPublishNothingFromAnOwnerThatWasReplacedWhileItStalled() {
    f.n1.isFrozen = true;
    f.n3.connect(tcp(1)).goodbye();
    f.pass(5_000);
    f.kill(f.n1);
    f.pass(5_000);
    int saves = f.n1.saves;
    f.n1.isFrozen = false;
    f.pass(100);
    assertThat(f.n1.saves).isEqualTo(saves);
    f.n1.takeover.releaseAll();
    f.n1.router.onOwnDeath(f.now);
    f.pass(5_000);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT);
    assertThat(f.events).allMatch(event -> event.judge().equals("n2"));
  }

  @Test
  void shouldPublishAfterAStallThatCostNoSlots() {
    f.n1.isFrozen = true;
    f.n3.connect(tcp(1));
    f.pass(3_000);
    f.n1.isFrozen = false;
    f.pass(2_500);
    assertThat(f.verdicts()).startsWith(ALIVE);
  }

  private void pauseOwner() {
    f.n1.isFrozen = true;
    f.pass(3_000);
    f.n1.isFrozen = false;
    f.pass(100);
  }

  @Test
  void shouldNotAcknowledgeANewClientThatTheNextPauseWouldLose() {
    pauseOwner();
    List<Reply> replies = f.n3.request(http(udp(1)));
    f.kill(f.n1);
    f.pass(15_000);
    assertThat(replies).containsExactly(Reply.APPLIED);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldNotAcknowledgeARestartThatTheNextPauseWouldLose() {
    f.n3.connect(tcp(1)).fail();
    pauseOwner();
    f.n3.request(http(udp(2)));
    f.kill(f.n1);
    f.pass(15_000);
    assertThat(f.verdicts()).containsExactly(ALIVE, DEAD, ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldLeaveAWithheldVerdictToTheOwnerThatRelievesAPausingNode() {
    var client = f.n3.connect(tcp(1));
    pauseOwner();
    client.fail();
    f.pausing.add("n1");
    f.gossip();
    f.adopt(f.next("n2", "n3"));
    f.pass(3_000);
    assertThat(f.verdicts()).containsExactly(ALIVE, DEAD);
    assertThat(f.lastEvent().judge()).isEqualTo("n2");
  }

  @Test
  void shouldCountTheGraceFromThePauseOfANodeThatCannotHandOver() {
    f.n3.register(udp(1));
    f.n1.isFrozen = true;
    f.pass(6_000);
    f.pausing.add("n1");
    f.gossip();
    f.adopt(f.next("n2", "n3"));
    f.n1.takeover.releaseAll();
    f.n1.router.onOwnDeath(f.now);
    f.n1.isFrozen = false;
    f.pass(3_000);
    f.assertDeadAfterBlind(1_000);
  }

  @Test
  void shouldReportTheFailureOfARunOnceThoughItsStartWasNotSaved() {
    f.n3.connect(tcp(1)).close();
    f.store = Store.SLOW;
    var client = f.n3.connect(tcp(2));
    f.n1.isFrozen = true;
    f.pass(1_000);
    client.fail();
    f.pass(4_000);
    f.kill(f.n1);
    f.store = Store.UP;
    f.pass(500);
    f.n2.connect(tcp(2)).fail();
    assertThat(f.verdicts()).containsOnlyOnce(DEAD).endsWith(DEAD);
  }

  @Test
  void shouldReportAFailureOnceThoughTheMoveToTcpWasNotSaved() {
    f.n3.register(udp(1));
    f.n1.isFrozen = true;
    f.pass(4_000);
    f.n3.request(new Report.Failure(new Sender.Named(ClusterFixture.ID), ""));
    f.kill(f.n1);
    f.pass(500);
    f.n2.connect(tcp(1)).fail();
    assertThat(f.verdicts()).containsOnlyOnce(DEAD).endsWith(DEAD);
  }

  @Test
  void shouldSayThatAMovingSlotHasNoOwner() {
    f.adopt(f.drained(), f.n2);
    assertThat(f.n2.owner.isLoading()).isFalse();
    assertThat(loadedSlots()).isLessThan(Slots.COUNT);
    f.adopt(f.view);
    f.pass(100);
    assertThat(loadedSlots()).isEqualTo(Slots.COUNT);
  }

  private int loadedSlots() {
    return Stream.of(f.n1, f.n2, f.n3).mapToInt(node -> node.owner.loadedSlots()).sum();
  }

  @Test
  void shouldNotExcuseAClientThatHasEndedItsSilence() {
    int session = f.n3.register(udp(1));
    f.n3.quiet(session, 1, 3_600_000);
    f.n1.beat(session, 2);
    f.kill(f.n1);
    f.assertDeadAfterBlind(3_000);
  }

  @Test
  void shouldStayLeftWhenAClientRepeatsAGoodbyeThatOnlyTheLogHas() {
    var first = f.n3.connect(tcp(1));
    f.store = Store.SLOW;
    first.goodbye();
    f.kill(f.n1);
    f.store = Store.UP;
    f.pass(100);
    f.n2.connect(tcp(1)).goodbye();
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT);
  }

  @Test
  void shouldIgnoreTheCopyOfAGoodbyeAfterARestartAndATakeover() {
    f.n3.request(http(udp(1)));
    Delivery copy = new Delivery("n3", 0, goodbye(), f.now + SECOND / 10, 0);
    f.n3.request(goodbye());
    f.pass(2_000);
    f.n3.request(http(udp(2)));
    f.kill(f.n1);
    f.n2.owner.onDelivery(copy, f.now);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT, ALIVE);
  }

  @Test
  void shouldIgnoreAJobsBeatThatMayPredateItsLastOne() {
    f.n3.request(ClusterFixture.success());
    f.pass(31_000);
    assertThat(f.n2.request(ClusterFixture.success(), 33 * SECOND))
        .containsExactly(Status.OUTDATED);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldReportASilentConnectionWhoseRecordWasLost() {
    f.store = Store.SLOW;
    f.n3.connect(tcp(1));
    f.n1.isFrozen = true;
    f.pass(5_000);
    f.kill(f.n1);
    f.store = Store.UP;
    f.pass(15_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldCountTheGraceFromTheFailureOfTheOwner() {
    f.n3.register(udp(1));
    f.n1.isFrozen = true;
    f.pass(8_000);
    f.silenceOfDeadNanos = 8 * SECOND;
    f.kill(f.n1);
    f.assertDeadAfterBlind(1_000);
  }

  @Test
  void shouldCountItsOwnOutageWhenANodeGetsItsSlotsBack() {
    f.n3.register(udp(1));
    f.n1.takeover.releaseAll();
    f.n1.router.onOwnDeath(f.now);
    f.pass(9_000);
    f.n1.takeover.onView(f.view, f.now);
    f.pass(50);
    f.assertDeadAfterBlind(1_000);
  }

  @Test
  void shouldNotWaitForAnOwnerThatIsBackBeforeTheViewWithoutIt() {
    f.n3.register(udp(1));
    f.n1.takeover.releaseAll();
    f.n1.router.onOwnDeath(f.now);
    f.pass(9_000);
    f.adopt(f.next("n2", "n3"), f.n1);
    f.assertDeadAfterBlind(1_000);
  }

  @Test
  void shouldNotRestartTheGraceOfASuspectWhenItsNextOwnerDies() {
    f.n3.register(udp(1));
    f.kill(f.n1);
    while (f.verdict() != SUSPECT) {
      f.pass(10);
    }
    long leftMillis = f.n2.snapshot().deadInNanos() / 1_000_000;
    f.kill(f.n2);
    assertThat(f.verdict()).isEqualTo(SUSPECT);
    f.pass(leftMillis + 3_100);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldNotWaitAnotherIntervalForAJobThatWasLateBeforeTheFailure() {
    f.n3.request(ClusterFixture.success());
    f.pass(29_000);
    f.n1.isFrozen = true;
    f.pass(5_000);
    f.kill(f.n1);
    // Three seconds to find another node, and three to repeat the report.
    f.pass(5_900);
    assertThat(f.verdict()).isEqualTo(SUSPECT);
    f.pass(200);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldNotRestartATimeoutWhenItsSlotMovesAgain() {
    f.n3.request(http(udp(1).withSession(0, 8 * SECOND).withGrace(4 * SECOND)));
    f.pass(9_000);
    f.kill(f.n1);
    f.pass(8_000);
    long leftMillis = f.n2.snapshot().deadInNanos() / 1_000_000;
    f.adopt(Placement.giveUp(f.view, "n2", 0, Set.of("n3")));
    f.pass(leftMillis + 800);
    assertThat(f.verdicts()).doesNotContain(DEAD);
    f.pass(400);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldNotRestartATimeoutWhenTheAnswerToAHandoverIsLate() {
    f.n3.request(http(udp(1).withSession(0, 8 * SECOND).withGrace(4 * SECOND)));
    f.pass(9_000);
    f.kill(f.n1);
    f.pass(6_000);
    f.cut(f.n2, f.n3);
    f.adopt(Placement.giveUp(f.view, "n2", 0, Set.of("n3")));
    f.pass(3_100);
    f.heal();
    // Three seconds were observed after the first takeover, and nine are left.
    f.pass(1_000 + 9_100);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldReportAFailureOnceThoughOnlyTheLogHasTheRestart() {
    f.n3.request(http(udp(1)));
    f.n3.request(goodbye());
    f.pass(1_000);
    f.store = Store.SLOW;
    var client = f.n3.connect(tcp(2));
    f.n1.isFrozen = true;
    f.pass(1_000);
    client.fail();
    f.pass(4_000);
    f.kill(f.n1);
    f.store = Store.UP;
    f.pass(500);
    f.n2.connect(tcp(2)).fail();
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT, ALIVE, DEAD);
  }

  @Test
  void shouldNotRepeatADeathFromAnOwnerThatNeverSavedTheClient() {
    f.n3.register(udp(1));
    f.kill(f.n1);
    f.store = Store.SLOW;
    f.pass(20_000);
    f.kill(f.n2);
    f.store = Store.UP;
    f.pass(20_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldSendClientsAwayWhileTheirOwnerHasNeverHeardFromThisNode() {
    f.cut(f.n3, f.n1);
    f.cut(f.n3, f.n2);
    ClusterFixture.Node n3 = f.start("n3");
    f.gossip();
    n3.takeover.onView(f.view, f.now);
    var client = n3.connect(tcp(1));
    f.everySecond(3, client::beat);
    assertThat(client.calls).contains("owner not reached");

    f.heal();
    f.pass(2_000);
    assertThat(n3.connect(tcp(1)).calls).isEmpty();
  }

  @Test
  void shouldNotRestartTheGraceOfASuspectWhenItsOwnerRestartsAtOnce() {
    f.n3.connect(tcp(1)).close();
    f.n1.isFrozen = true;
    f.pass(8_000);
    ClusterFixture.Node restarted = f.start("n1");
    f.gossip();
    restarted.takeover.onView(f.view, f.now);
    f.pass(6_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldPublishTheGoodbyeOfAConnectionWhoseRecordWasLost() {
    f.store = Store.SLOW;
    var client = f.n3.connect(tcp(1));
    f.n1.isFrozen = true;
    client.goodbye();
    f.kill(f.n1);
    f.store = Store.UP;
    f.pass(500);
    assertThat(f.verdicts()).endsWith(LEFT);
  }

  @Test
  void shouldNotLetMovingSlotsRestartTheWaitForAnExpectedClient() {
    Runnable expect =
        () ->
            Stream.of(f.n1, f.n2)
                .forEach(node -> node.owner.expect(Set.of(ID), Map.of(), 20 * SECOND, f.now));
    for (int move = 0; move < 4; move++) {
      f.everySecond(15, expect);
      assertThat(f.owner().owner.shard().blindness(f.now)).isEmpty();
      f.adopt(move % 2 == 0 ? f.drained() : Placement.giveUp(f.view, "n2", 0, Set.of("n1")));
    }
    assertThat(f.verdicts()).containsExactly(DEAD);
  }

  @Test
  void shouldNotMissAnExpectedClientWhileItsReportsMayBeUnderWay() {
    f.n3.request(http(udp(ClusterFixture.id(1), 1)));
    f.cut(f.n3, f.n1);
    f.cut(f.n3, f.n2);
    f.n3.connect(tcp(1));
    f.everySecond(
        6, () -> f.n1.owner.expect(Set.of(ClusterFixture.ID), Map.of(), 3 * SECOND, f.now));
    f.heal();
    f.pass(1_500);
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldNotExcuseASecondBeatWhenItsNextOwnerDies() {
    f.n3.request(http(udp(1).withSession(0, 8 * SECOND).withGrace(4 * SECOND)));
    f.pass(9_900);
    f.timings.clear();
    f.silenceOfDeadNanos = SECOND / 10;
    f.kill(f.n1);
    f.pass(13_500);
    assertThat(f.verdict()).isEqualTo(SUSPECT);
    f.kill(f.n2);
    f.pass(3_000 + 2_100);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldLearnNoLossFromTheFaultOfANode() {
    int session = f.n3.register(udp(1));
    for (int sequence = 1; sequence <= 20; sequence++) {
      f.pass(990);
      f.n3.beat(session, sequence);
    }
    f.pass(1_000);
    f.n1.owner.shard().blind().onNodeLost(f.now);
    f.pass(990);
    f.n3.beat(session, 22);
    assertThat(f.n1.snapshot().lossRate()).isZero();
  }

  @Test
  void shouldHoldNoVerdictForANodeWithoutAView() {
    f.n3.register(udp(ClusterFixture.id(1), 1));
    int session = f.n2.register(udp(ID, 1));
    f.n2.beat(session, 1);
    f.n3.router.onOwnDeath(f.now);
    f.pass(9_500);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldNotCountAClientAsUpWhileItsLastBeatAndItsCloseHaveWaited() {
    var client = f.n3.connect(tcp(1));
    f.everySecond(10, client::beat);
    long sentNanos = f.now;
    f.pass(2_000);
    client.beat();
    f.n3.request(new Report.Closed(client.routed.sender(), Report.Closed.Cause.LOST), 2 * SECOND);
    f.pass(15_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
    assertThat(f.lastEvent().change().onset().knownUntilNanos() - sentNanos)
        .isBetween(0L, SECOND / 10);
  }

  @Test
  void shouldNotCountAClientAsUpWhileItsFailureHasWaited() {
    var client = f.n3.connect(tcp(1));
    f.everySecond(10, client::beat);
    long sentNanos = f.now - 5 * SECOND;
    f.n3.request(new Report.Failure(client.routed.sender(), ""), 5 * SECOND);
    assertThat(f.verdict()).isEqualTo(DEAD);
    assertThat(f.lastEvent().change().onset().knownUntilNanos() - sentNanos)
        .isBetween(-SECOND / 10, SECOND / 10);
  }

  @Test
  void shouldNotDateAClosedConnectionFromBeforeTheBeatsThatACrashHasLost() {
    var client = f.n3.connect(tcp(1));
    f.pass(1_200);
    f.n1.checkpoint();
    var saved = Map.copyOf(f.timings);
    f.everySecond(20, client::beat);
    long beatNanos = f.now;
    f.timings.putAll(saved);
    f.kill(f.n1);
    client.close();
    f.pass(15_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
    assertThat(f.lastEvent().change().onset().sinceNanos() - beatNanos).isBetween(-SECOND, SECOND);
  }
}
