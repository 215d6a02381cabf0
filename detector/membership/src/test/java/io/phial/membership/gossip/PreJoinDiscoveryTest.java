package io.phial.membership.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.NodeInfo;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests discovery between starting nodes and members on a lossless network. */
final class PreJoinDiscoveryTest {
  private static final long SECOND = 1_000_000_000L;

  private final Map<Endpoint, PreJoinDiscovery> starting = new HashMap<>();
  private final Map<Endpoint, GossipProtocol> members = new HashMap<>();
  private final List<String> clashes = new ArrayList<>();
  private long nowNanos = Long.MAX_VALUE - SECOND;

  private static NodeInfo node(String id, int address) {
    Endpoint at = new Endpoint("10.0.0." + address, 7946);
    return new NodeInfo(id, "", at, at, at, at, 100);
  }

  private PreJoinDiscovery starts(NodeInfo node, long incarnation, NodeInfo... seeds) {
    PreJoinDiscovery discovery =
        new PreJoinDiscovery(node, incarnation, (to, frame) -> deliver(node.gossip(), to, frame));
    discovery.seeds(List.of(seeds).stream().map(NodeInfo::gossip).toList());
    starting.put(node.gossip(), discovery);
    return discovery;
  }

  private void takesPart(NodeInfo node, long incarnation) {
    GossipActions outbox =
        new IgnoredActions() {
          @Override
          public void datagram(Endpoint to, Frame frame) {
            deliver(node.gossip(), to, frame);
          }

          @Override
          public void idTaken(NodeInfo holder, NodeInfo claimant) {
            clashes.add(node.id() + ": " + holder.gossip().host() + " " + claimant.gossip().host());
          }
        };
    GossipProtocol membership =
        new GossipProtocol(GossipOptions.defaults(), node, incarnation, new Random(1), outbox);
    membership.start(List.of(), nowNanos);
    members.put(node.gossip(), membership);
    run(membership, 5);
  }

  private void run(GossipProtocol membership, int seconds) {
    long tickNanos = GossipOptions.defaults().tickNanos();
    for (long passed = 0; passed < seconds * SECOND; passed += tickNanos) {
      nowNanos += tickNanos;
      membership.onTick(nowNanos);
    }
  }

  private void deliver(Endpoint from, Endpoint to, Frame frame) {
    if (starting.containsKey(to)) {
      starting.get(to).onFrame(from, frame, nowNanos);
    } else if (members.containsKey(to)) {
      members.get(to).onFrame(from, frame, nowNanos);
    }
  }

  private void tick(PreJoinDiscovery... nodes) {
    nowNanos += PreJoinDiscovery.PAUSE_NANOS;
    for (PreJoinDiscovery node : nodes) {
      node.onTick(nowNanos);
    }
  }

  @Test
  void shouldForgetASilentNodeButNotBecauseOfItsOwnPause() {
    takesPart(node("n1", 1), 5);
    takesPart(node("n2", 2), 5);
    PreJoinDiscovery third = starts(node("n3", 3), 6, node("n1", 1), node("n2", 2));
    tick(third);
    members.remove(node("n1", 1).gossip());

    nowNanos += 60 * SECOND;
    tick(third);
    assertThat(third.found()).hasSize(2);

    for (int i = 0; i < PreJoinDiscovery.SILENT_ROUNDS_MAX; i++) {
      tick(third);
    }
    assertThat(third.found()).containsExactly(node("n2", 2).gossip());
  }

  @Test
  void shouldFindMembersWithoutBeingTakenIn() {
    takesPart(node("n1", 1), 5);
    PreJoinDiscovery second = starts(node("n2", 2), 6, node("n1", 1), node("n2", 2));
    tick(second);
    assertThat(second.found()).containsExactly(node("n1", 1).gossip());
    assertThat(second.holder(nowNanos)).isNull();
    assertThat(members.get(node("n1", 1).gossip()).members(nowNanos)).hasSize(1);
    assertThat(clashes).isEmpty();
  }

  @Test
  void shouldHearFromItsNamesakeThatTheIdIsTaken() {
    takesPart(node("n1", 1), 5);
    PreJoinDiscovery twin = starts(node("n1", 3), 6, node("n1", 1));
    tick(twin);
    assertThat(twin.holder(nowNanos)).isEqualTo(node("n1", 1));
    assertThat(clashes).containsExactly("n1: 10.0.0.1 10.0.0.3");
  }

  @Test
  void shouldHearFromAnyMemberThatTheIdIsTakenUntilItsHolderIsGone() {
    takesPart(node("n1", 1), 5);
    GossipProtocol first = members.get(node("n1", 1).gossip());
    Frame.SenderId other = new Frame.SenderId("n2", 5, 5);
    first.onFrame(node("n2", 2).gossip(), new Frame.Join(other, node("n2", 2)), nowNanos);
    PreJoinDiscovery twin = starts(node("n2", 3), 6, node("n1", 1));
    tick(twin);
    assertThat(twin.holder(nowNanos)).isEqualTo(node("n2", 2));
    first.onFrame(node("n2", 2).gossip(), new Frame.Leave(other), nowNanos);
    nowNanos += PreJoinDiscovery.TAKEN_NANOS;
    tick(twin);
    assertThat(twin.holder(nowNanos)).isNull();
  }

  @Test
  void shouldLetANodeReturnToItsAddress() {
    takesPart(node("n1", 1), 5);
    GossipProtocol first = members.get(node("n1", 1).gossip());
    Frame.SenderId before = new Frame.SenderId("n2", 5, 5);
    first.onFrame(node("n2", 2).gossip(), new Frame.Join(before, node("n2", 2)), nowNanos);
    PreJoinDiscovery again = starts(node("n2", 2), 6, node("n1", 1));
    tick(again);
    assertThat(again.found()).hasSize(1);
    assertThat(again.holder(nowNanos)).isNull();
  }

  @Test
  void shouldLetOneOfTwoNamesakesStart() {
    NodeInfo lower = node("n1", 1);
    NodeInfo higher = node("n1", 2);
    PreJoinDiscovery first = starts(lower, 7, higher);
    PreJoinDiscovery second = starts(higher, 7, lower);
    tick(first, second);
    assertThat(first.holder(nowNanos)).isNull();
    assertThat(second.holder(nowNanos)).isEqualTo(lower);
  }

  @Test
  void shouldLetANodeReturnElsewhereWhenTheLastSurvivorHearsNobody() {
    takesPart(node("n1", 1), 5);
    GossipProtocol survivor = members.get(node("n1", 1).gossip());
    for (NodeInfo lost : List.of(node("n2", 2), node("n3", 3))) {
      Frame.SenderId senderId = new Frame.SenderId(lost.id(), 5, 5);
      survivor.onFrame(lost.gossip(), new Frame.Join(senderId, lost), nowNanos);
    }
    run(survivor, 600);
    PreJoinDiscovery replacement = starts(node("n2", 4), 6, node("n1", 1));
    tick(replacement);
    assertThat(replacement.found()).hasSize(1);
    assertThat(replacement.holder(nowNanos)).isNull();
  }

  @Test
  void shouldReportANamesakeThatStartedOutOfReach() {
    takesPart(node("n1", 1), 5);
    for (NodeInfo sender : List.of(node("n1", 1), node("n1", 2))) {
      Frame join = new Frame.Join(new Frame.SenderId("n1", 5, 5), sender);
      deliver(sender.gossip(), node("n1", 1).gossip(), join);
    }
    assertThat(clashes).containsExactly("n1: 10.0.0.1 10.0.0.2");
  }
}
