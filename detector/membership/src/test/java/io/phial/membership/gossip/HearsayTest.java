package io.phial.membership.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.membership.wire.AccusationKind;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.GossipedNodeState;
import io.phial.membership.wire.NodeInfo;
import io.phial.membership.wire.RosterSyncEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests which roster entries a node passes on. */
final class HearsayTest {
  private final List<Frame> sent = new ArrayList<>();
  private final GossipProtocol membership =
      new GossipProtocol(GossipOptions.defaults(), node("n1", 1), 5, new Random(1), new Outbox());

  private static NodeInfo node(String id, int number) {
    Endpoint at = new Endpoint("10.0.0." + number, 7946);
    return new NodeInfo(id, "", at, at, at, at, 1);
  }

  private static RosterSyncEntry row(String id, int number, GossipedNodeState standing) {
    return new RosterSyncEntry(node(id, number), 5, 5, standing, AccusationKind.SILENCE);
  }

  private void receive(String id, Frame frame) {
    membership.onFrame(new Endpoint("10.0.0.2", 7946), frame, 0);
    membership.onFrame(new Endpoint("10.0.0.2", 7946), new Frame.Ping(senderId("n2"), true), 0);
    assertThat(membership.members(0)).anyMatch(member -> member.node().id().equals(id));
  }

  private List<String> told() {
    sent.clear();
    receive("n2", new Frame.Sync(senderId("n2"), true, List.of()));
    return sent.stream()
        .filter(Frame.Sync.class::isInstance)
        .flatMap(frame -> ((Frame.Sync) frame).states().stream())
        .map(state -> state.node().id())
        .toList();
  }

  private static Frame.SenderId senderId(String id) {
    return new Frame.SenderId(id, 5, 5);
  }

  /** Otherwise entries for dead nodes would circulate forever, gaining a day each time. */
  @Test
  void shouldNotPassOnWhoWasGoneBeforeItCame() {
    membership.start(List.of(), 0);
    List<RosterSyncEntry> roster =
        List.of(
            row("n2", 2, GossipedNodeState.ALIVE),
            row("n3", 3, GossipedNodeState.ALIVE),
            row("dead", 4, GossipedNodeState.DEAD),
            row("left", 5, GossipedNodeState.LEFT));
    receive("dead", new Frame.Sync(senderId("n2"), false, roster));
    assertThat(told()).containsExactlyInAnyOrder("n1", "n2", "n3");
    receive("n3", new Frame.Leave(senderId("n3")));
    assertThat(told()).as("it saw this one go").containsExactlyInAnyOrder("n1", "n2", "n3");
    receive("dead", new Frame.Sync(senderId("n2"), false, List.of(returned())));
    assertThat(told()).as("this one is back").contains("dead");
  }

  private static RosterSyncEntry returned() {
    return new RosterSyncEntry(
        node("dead", 4), 9, 9, GossipedNodeState.ALIVE, AccusationKind.SILENCE);
  }

  private final class Outbox extends IgnoredActions {
    @Override
    public void stream(Endpoint to, Frame frame) {
      sent.add(frame);
    }
  }
}
