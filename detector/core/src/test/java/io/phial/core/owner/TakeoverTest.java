package io.phial.core.owner;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.LEFT;
import static io.phial.Verdict.SUSPECT;
import static io.phial.Verdict.UNKNOWN;
import static io.phial.common.Nanos.SECOND;
import static io.phial.core.owner.ClusterFixture.ID;
import static io.phial.core.owner.ClusterFixture.http;
import static io.phial.core.owner.ClusterFixture.tcp;
import static io.phial.core.owner.ClusterFixture.udp;
import static io.phial.core.report.Reply.APPLIED;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.owner.ClusterFixture.Connection;
import io.phial.core.owner.ClusterFixture.Store;
import io.phial.core.placement.Placement;
import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.report.Reply.Status;
import io.phial.membership.gossip.PeerState;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests slots that move, as planned or after a failure. */
class TakeoverTest {
  private final ClusterFixture f = new ClusterFixture();

  @Test
  void shouldTakeOverAHealthyClientWithoutAnEventOrAWrite() {
    int session = f.n3.register(udp(1));
    f.kill(f.n1);
    assertThat(f.verdict()).isEqualTo(UNKNOWN);
    f.n3.beat(session, 7);
    assertThat(f.verdict()).isEqualTo(ALIVE);
    assertThat(f.verdicts()).containsExactly(ALIVE);
    assertThat(f.n2.saves).isZero();
    f.pass(20_000);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
    assertThat(f.events).noneMatch(ClusterFixture.Event::isPartial);
    assertThat(f.records.get(ID).verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldGiveAFullGraceAndCallTheUnheardPartial() {
    f.n3.register(udp(1));
    f.kill(f.n1);
    f.pass(3_900);
    assertThat(f.verdicts()).containsExactly(ALIVE);
    f.pass(20_000);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
    assertThat(f.lastEvent().isPartial()).isTrue();
  }

  @Test
  void shouldPublishTheEndOfASuspicion() {
    f.n3.connect(tcp(1)).close();
    f.kill(f.n1);
    f.n3.connect(tcp(1));
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, ALIVE);
  }

  @Test
  void shouldKeepTheDeadAndTheLeftThroughTwoTakeovers() {
    String dead = ClusterFixture.id(1);
    f.n3.register(udp(dead, 1));
    f.n3.connect(tcp(1)).goodbye();
    f.pass(20_000);
    f.events.clear();
    f.kill(f.n1);
    f.kill(f.n2);
    f.pass(20_000);
    assertThat(f.verdict()).isEqualTo(LEFT);
    assertThat(f.n3.verdict(dead)).isEqualTo(DEAD);
    assertThat(f.events).isEmpty();
  }

  @Test
  void shouldApplyEarlyReportsInOrderAfterTheRecords() {
    int session = f.n3.register(udp(1));
    f.store = Store.SLOW;
    f.kill(f.n1);
    f.n3.beat(session, 1);
    f.n3.quiet(session, 2, 60_000);
    f.n3.beat(session, 3);
    f.n2.beat(session ^ 0x100000, 1);
    f.pass(700);
    assertThat(f.verdict()).isNull();
    assertThat(f.n2.owner.isLoading()).isTrue();
    assertThat(f.n2.notices).isEmpty();
    f.store = Store.UP;
    f.pass(10);
    assertThat(f.verdict()).isEqualTo(ALIVE);
    assertThat(f.n3.notices).isEmpty();
    assertThat(f.n2.notices).containsExactly(Status.UNKNOWN);
    f.everySecond(20, () -> f.n3.beat(session, 3));
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldReadOnlyAfterTheOldOwnerHasSaved() {
    f.n3.register(udp(1));
    f.adopt(f.drained(), f.n1);
    f.pass(1_000);
    assertThat(f.n2.verdict(ID)).isNull();
    assertThat(f.n1.request(http(udp(ClusterFixture.id(1), 1)))).containsExactly(APPLIED);
    f.adopt(f.view);
    f.pass(100);
    assertThat(f.n2.verdict(ClusterFixture.id(1))).isEqualTo(UNKNOWN);
    assertThat(f.n1.verdict(ID)).isNull();
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldAwaitAHandoverFromNodesThatGossipHasNotListedYet() {
    ClusterFixture.Node n4 = f.start("n4");
    View joined = f.next("n1", "n2", "n3", "n4");
    String id =
        IntStream.range(0, 99)
            .mapToObj(ClusterFixture::id)
            .filter(any -> joined.owner(Slots.slotOf(any)).id().equals("n4"))
            .findFirst()
            .orElseThrow();
    f.n3.register(udp(id, 1));
    n4.takeover.onView(joined, f.now);
    f.pass(500);
    assertThat(n4.verdict(id)).isNull();
    f.gossip();
    f.adopt(joined, n4);
    f.pass(500);
    assertThat(n4.verdict(id)).isEqualTo(UNKNOWN);
  }

  @Test
  void shouldGoOnCountingASuspicionWhenTheViewOvertakesTheNewsOfTheDeath() {
    f.n3.connect(tcp(1)).close();
    f.n1.isFrozen = true;
    f.pass(5_000);
    f.stateOfDead = PeerState.UNREACHABLE;
    f.kill(f.n1);
    f.pass(6_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldNotWaitLongForAnOldOwnerThatHangs() {
    f.n3.register(udp(1));
    f.n1.isFrozen = true;
    f.adopt(f.drained());
    f.pass(3_100);
    assertThat(f.verdict()).isEqualTo(UNKNOWN);
  }

  @Test
  void shouldReadAgainWhenTheOldOwnerHandsOverLate() {
    f.adopt(f.drained(), f.n1);
    f.pass(3_500);
    assertThat(f.n1.request(http(udp(1)))).containsExactly(APPLIED);
    f.adopt(f.view);
    f.pass(500);
    assertThat(f.n2.verdict(ID)).isEqualTo(UNKNOWN);
  }

  @Test
  void shouldNotAccuseAClientWhoseBeatsGoToTheNextOwner() {
    Connection client = f.n3.connect(tcp(1));
    f.everySecond(5, client::beat);
    f.adopt(f.drained(), f.n1);
    f.everySecond(10, client::beat);
    f.adopt(f.view);
    f.everySecond(10, client::beat);
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldKnowThatANodeWithAnOldViewMayKeepBeatsToItself() {
    f.pass(11_000); // The streams fall idle.
    f.adopt(f.drained(), f.n1);
    f.pass(3_000);
    assertThat(f.n2.router.lagNanos(f.now)).isGreaterThan(SECOND);
    f.adopt(f.view);
    f.pass(1_000);
    assertThat(f.n2.router.lagNanos(f.now)).isLessThan(SECOND);
  }

  @Test
  void shouldTellANodeThatItStillForwardsBeatsToADeadOwner() {
    Connection client = f.n3.connect(tcp(1));
    f.everySecond(30, client::beat); // The streams that carry no beats fall idle.
    f.kill(f.n1, f.n3);
    for (int i = 0; i < 30 && client.calls.isEmpty(); i++) {
      f.everySecond(1, client::beat);
    }
    assertThat(f.verdicts()).containsExactly(ALIVE);
    assertThat(client.calls).containsExactly("starting");
  }

  @Test
  void shouldStopAPausingNodeFromJudgingBeforeItHasTheView() {
    Connection client = f.n3.connect(tcp(1));
    f.everySecond(5, client::beat);
    f.pausing.add("n1");
    f.gossip();
    f.adopt(f.next("n2", "n3"), f.n1);
    f.everySecond(10, client::beat);
    f.adopt(f.view);
    f.everySecond(10, client::beat);
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldJudgeAClientThatBeatsThroughAPausingNode() {
    Connection client = f.n1.connect(tcp(1));
    f.pausing.add("n1");
    f.gossip();
    f.adopt(f.next("n2", "n3"));
    f.everySecond(20, client::beat);
    assertThat(f.n2.verdict(ID)).isEqualTo(ALIVE);
    f.pass(20_000);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldNotAccuseAClientWhoseBeatsGoToTheOldOwner() {

    Connection client = f.n3.connect(tcp(1));
    f.everySecond(5, client::beat);
    f.adopt(f.drained(), f.n3);
    f.everySecond(3, client::beat);
    f.adopt(f.view);
    f.everySecond(10, client::beat);
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldReportADeathThoughItsSlotKeepsMoving() {
    f.n3.register(udp(1));
    for (int i = 0; i < 4; i++) {
      f.pass(2_500);
      f.adopt(f.drained());
      f.pass(2_500);
      f.adopt(Placement.giveUp(f.view, "n2", 0, Set.of("n1")));
    }
    assertThat(f.verdicts()).containsOnlyOnce(DEAD);
  }

  @Test
  void shouldJudgeNewReportsWhileTheStoreIsAway() {
    Connection client = f.n3.connect(tcp(1));
    f.store = Store.AWAY;
    f.n1.isFrozen = true;
    f.adopt(f.next("n2", "n3").withEpoch(f.view.epoch()));
    f.everySecond(10, client::beat);
    assertThat(f.verdict()).isEqualTo(ALIVE);
    assertThat(f.n2.owner.isLoading()).isTrue();
    client.close();
    f.pass(20_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
    f.store = Store.UP;
    f.pass(20_000);
    assertThat(f.n2.owner.isLoading()).isFalse();
    assertThat(f.verdicts()).containsOnlyOnce(DEAD).endsWith(DEAD);
  }

  @Test
  void shouldReadAgainUntilTheStoreAnswers() {
    f.n3.register(udp(1));
    f.store = Store.AWAY;
    f.kill(f.n1);
    f.pass(10_000);
    assertThat(f.verdict()).isNull();
    f.store = Store.UP;
    f.pass(600);
    assertThat(f.verdict()).isEqualTo(UNKNOWN);
  }

  @Test
  void shouldNotRestoreWhatANewerViewTookAway() {
    f.n3.register(udp(1));
    f.store = Store.SLOW;
    f.kill(f.n1);
    f.adopt(Placement.giveUp(f.view, "n2", 0, Set.of("n3")));
    f.store = Store.UP;
    f.pass(100);
    assertThat(f.n2.verdict(ID)).isNull();
    assertThat(f.n3.verdict(ID)).isEqualTo(UNKNOWN);
  }

  @Test
  void shouldStopLoadingAfterItsOwnDeath() {
    f.n3.register(udp(1));
    f.store = Store.SLOW;
    f.kill(f.n1);
    f.n2.takeover.releaseAll();
    f.store = Store.UP;
    f.pass(100);
    assertThat(f.n2.verdict(ID)).isNull();
    assertThat(f.n2.owner.isLoading()).isFalse();
    assertThat(f.n2.takeover.isIdle()).isTrue();
  }

  @Test
  void shouldLoadItsSlotsAgainThoughItMissedTheViewWithoutIt() {
    f.n1.connect(tcp(1));
    f.n1.takeover.releaseAll();
    f.pass(3_000);
    assertThat(f.verdict()).isNull();
    f.adopt(f.view.withEpoch(f.view.epoch() + 2));
    f.pass(100);
    assertThat(f.verdict()).isEqualTo(UNKNOWN);
    f.pass(20_000);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldWriteNothingWhenAViewLeavesItOut() {
    f.n1.connect(tcp(1)).close();
    int saves = f.n1.saves;
    f.adopt(f.next("n2", "n3"));
    assertThat(f.n1.verdict(ID)).isNull();
    assertThat(f.n1.saves).isEqualTo(saves);
  }
}
