package io.phial.node.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.membership.MemberState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.net.GossipLoop;
import io.phial.node.owner.ShardsFixture;
import java.util.List;
import org.junit.jupiter.api.Test;

class SoleSurvivorCheckTest {
  private static final long SECOND = 1_000_000_000L;

  private final GossipLoop.Snapshot deaf =
      new GossipLoop.Snapshot(
          List.of(member("n1"), member("n2"), member("n3")), true, true, 1, true, false);
  private int members = 1;
  private long now = Long.MAX_VALUE - 4 * SECOND;
  private final SoleSurvivorCheck soleSurvivor =
      new SoleSurvivorCheck("n1", () -> members, () -> deaf);

  private static PeerStatus member(String id) {
    return new PeerStatus(
        ShardsFixture.node(id), 1, MemberState.ALIVE, 0, 0, 0, false, true, false, "");
  }

  /** Advances time without messages from any other node. */
  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      now += SECOND;
      soleSurvivor.onStep(true, now);
    }
  }

  private boolean isFit() {
    return !soleSurvivor.seen(deaf).impaired();
  }

  @Test
  void shouldGoOnAloneWhenTheStoreHasLostTheOthersToo() {
    pass(5);
    assertThat(isFit()).as("it may pass").isFalse();
    pass(1);
    assertThat(isFit()).isTrue();
    assertThat(soleSurvivor.seen(deaf).majority()).isFalse();
    assertThat(soleSurvivor.seen(deaf).members())
        .extracting(PeerStatus::state)
        .containsExactly(MemberState.ALIVE, MemberState.UNREACHABLE, MemberState.UNREACHABLE);
  }

  @Test
  void shouldJudgeNobodyWhileTheStoreReachesOthers() {
    members = 2;
    pass(100);
    assertThat(isFit()).isFalse();
    members = 0;
    pass(100);
    assertThat(isFit()).as("the store is away and knows nothing").isFalse();
  }

  @Test
  void shouldBeginAnewAfterAStall() {
    pass(4);
    now += 60 * SECOND;
    pass(5);
    assertThat(isFit()).isFalse();
  }

  @Test
  void shouldNotBeAloneOnceAnotherNodeIsHeard() {
    pass(10);
    assertThat(isFit()).isTrue();
    GossipLoop.Snapshot hears = new GossipLoop.Snapshot(deaf.members(), true, true, 1);
    assertThat(soleSurvivor.seen(hears)).isSameAs(hears);
    soleSurvivor.onStep(false, now + SECOND);
    assertThat(isFit()).isFalse();
  }
}
