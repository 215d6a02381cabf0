package io.phial.node.events;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.member.Member;
import io.phial.core.member.MemberState;
import io.phial.core.placement.View;
import io.phial.node.clients.Parts;
import io.phial.node.gossip.GossipLoop;
import io.phial.node.view.SlotRouter;
import java.util.List;
import org.junit.jupiter.api.Test;

class EventDeskTest {
  private final View three = Parts.view("n1", "n2", "n3");

  private SlotRouter router(String self) {
    SlotRouter router = new SlotRouter(self);
    router.adopt(three);
    return router;
  }

  private static GossipLoop.Snapshot sees(MemberState n1, boolean impaired, boolean majority) {
    List<Member> members =
        List.of(
            new Member(Parts.node("n1"), 1, n1, 0, 0, 0, false, ""),
            new Member(Parts.node("n2"), 1, MemberState.ALIVE, 0, 0, 0, false, ""),
            new Member(Parts.node("n3"), 1, MemberState.ALIVE, 0, 0, 0, false, ""));
    return new GossipLoop.Snapshot(members, impaired, majority, 1);
  }

  @Test
  void shouldTellReceiversOnceFromTheMajority() {
    GossipLoop.Snapshot all = sees(MemberState.ALIVE, false, true);
    assertThat(EventDesk.speaks(router("n1"), all)).isTrue();
    assertThat(EventDesk.speaks(router("n2"), all)).isFalse();
    assertThat(EventDesk.speaks(router("n2"), sees(MemberState.DEAD, false, true))).isTrue();
    assertThat(EventDesk.speaks(router("n2"), sees(MemberState.DEAD, true, true))).isFalse();
  }

  /** The host of one of two nodes loses power: nobody else could tell that its clients are gone. */
  @Test
  void shouldTellReceiversFromASideWithoutAMajorityOnceItGoesOnAlone() {
    GossipLoop.Snapshot cut = sees(MemberState.UNREACHABLE, false, false);
    SlotRouter second = router("n2");
    SlotRouter third = router("n3");
    assertThat(EventDesk.speaks(second, cut)).as("it may pass").isFalse();
    second.adoptOwnSide(Parts.after(three, "n2", "n3"));
    third.adoptOwnSide(Parts.after(three, "n2", "n3"));
    assertThat(EventDesk.speaks(second, cut)).isTrue();
    assertThat(EventDesk.speaks(third, cut)).isFalse();
  }
}
