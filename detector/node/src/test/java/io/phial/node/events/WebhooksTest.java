package io.phial.node.events;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.placement.View;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.net.GossipLoop;
import io.phial.node.owner.ShardsFixture;
import io.phial.node.view.SlotOwners;
import java.util.List;
import org.junit.jupiter.api.Test;

class WebhooksTest {
  private final View three = ShardsFixture.view("n1", "n2", "n3");

  private SlotOwners slotOwners(String self) {
    SlotOwners slotOwners = new SlotOwners(self);
    slotOwners.adopt(three);
    return slotOwners;
  }

  private static GossipLoop.Snapshot sees(PeerState n1, boolean impaired, boolean majority) {
    List<PeerStatus> members =
        List.of(
            new PeerStatus(
                ShardsFixture.node("n1"),
                1,
                n1,
                0,
                0,
                0,
                false,
                n1 == PeerState.ALIVE,
                false,
                false,
                ""),
            new PeerStatus(
                ShardsFixture.node("n2"),
                1,
                PeerState.ALIVE,
                0,
                0,
                0,
                false,
                true,
                false,
                false,
                ""),
            new PeerStatus(
                ShardsFixture.node("n3"),
                1,
                PeerState.ALIVE,
                0,
                0,
                0,
                false,
                true,
                false,
                false,
                ""));
    return new GossipLoop.Snapshot(members, impaired, majority, 1);
  }

  @Test
  void shouldTellReceiversOnceFromTheMajority() {
    GossipLoop.Snapshot all = sees(PeerState.ALIVE, false, true);
    assertThat(Webhooks.speaks(slotOwners("n1"), all)).isTrue();
    assertThat(Webhooks.speaks(slotOwners("n2"), all)).isFalse();
    assertThat(Webhooks.speaks(slotOwners("n2"), sees(PeerState.DEAD, false, true))).isTrue();
    assertThat(Webhooks.speaks(slotOwners("n2"), sees(PeerState.DEAD, true, true))).isFalse();
  }

  /** One of two nodes loses power. Only the survivor can report that its clients are gone. */
  @Test
  void shouldTellReceiversFromASideWithoutAMajorityOnceItGoesOnAlone() {
    GossipLoop.Snapshot cut = sees(PeerState.UNREACHABLE, false, false);
    SlotOwners second = slotOwners("n2");
    SlotOwners third = slotOwners("n3");
    assertThat(Webhooks.speaks(second, cut)).as("it may pass").isFalse();
    second.adoptOwnSide(ShardsFixture.after(three, "n2", "n3"));
    third.adoptOwnSide(ShardsFixture.after(three, "n2", "n3"));
    assertThat(Webhooks.speaks(second, cut)).isTrue();
    assertThat(Webhooks.speaks(third, cut)).isFalse();
  }
}
