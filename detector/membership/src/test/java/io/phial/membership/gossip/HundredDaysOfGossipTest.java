package io.phial.membership.gossip;

import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.NodeInfo;
import io.phial.testkit.TableSizes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Three nodes gossip for 100 days, and each day a fourth with a new id joins and crashes. With a
 * beat each minute, the 16 bits of a short beat wrap twice. The clock overflows on day 60.
 */
final class HundredDaysOfGossipTest {
  private static final long MINUTE = 60 * SECOND;
  private static final long HOUR = 60 * MINUTE;

  private final GossipOptions usual = GossipOptions.defaults();
  private final GossipOptions options =
      new GossipOptions(
          MINUTE / 4,
          MINUTE,
          usual.observers(),
          usual.suspectPhi(),
          usual.unreachablePhi(),
          6 * MINUTE);
  private final Map<Endpoint, Node> running = new LinkedHashMap<>();
  private final ArrayDeque<Runnable> network = new ArrayDeque<>();
  private final List<String> accused = new ArrayList<>();
  private final Map<String, Long> deadAtNanos = new HashMap<>();
  private long nowNanos = Long.MAX_VALUE - 60 * 24 * HOUR;

  private final class Node extends IgnoredActions {
    final Endpoint address;
    final GossipProtocol protocol;

    Node(String id, int number) {
      address = addressOf(number);
      var info = new NodeInfo(id, "", address, address, address, address, 1);
      protocol = new GossipProtocol(options, info, 1, new Random(number), this);
      running.put(address, this);
      protocol.start(List.of(addressOf(1)), nowNanos);
    }

    @Override
    public void datagram(Endpoint to, Frame frame) {
      Node receiver = running.get(to);
      if (receiver != null) {
        network.add(() -> receiver.protocol.onFrame(address, frame, nowNanos));
      }
    }

    @Override
    public void stream(Endpoint to, Frame frame) {
      datagram(to, frame);
    }

    @Override
    public void probe(String nodeId, Endpoint to) {
      ConnectResult result =
          running.containsKey(to) ? ConnectResult.ACCEPTED : ConnectResult.NO_ANSWER;
      network.add(() -> protocol.onProbe(nodeId, result, nowNanos));
    }

    @Override
    public void event(PeerEvent event) {
      if (event.to() != PeerState.ALIVE && running.containsKey(event.node().gossip())) {
        accused.add(event.node().id() + ": " + event.reason());
      } else if (event.to() == PeerState.DEAD) {
        deadAtNanos.put(event.node().id(), nowNanos);
      }
    }
  }

  private static Endpoint addressOf(int number) {
    return new Endpoint("10.0.0." + number, 7946);
  }

  private void pass(long nanos) {
    for (long left = nanos; left > 0; left -= options.tickNanos()) {
      nowNanos += options.tickNanos();
      running.values().forEach(node -> node.protocol.onTick(nowNanos));
      while (!network.isEmpty()) {
        network.remove().run();
      }
    }
  }

  @Test
  void shouldAccuseNoLiveNodeAndFindEachCrashInTimeWithTablesThatDoNotGrow() {
    Object[] lasting = {
      new Node("n1", 1).protocol, new Node("n2", 2).protocol, new Node("n3", 3).protocol
    };
    Map<String, Long> sizesOnDay50 = Map.of();
    for (int day = 1; day <= 100; day++) {
      Node visitor = new Node("visitor-" + day, 100 + day);
      pass(HOUR);
      running.remove(visitor.address);
      long crashNanos = nowNanos;
      pass(23 * HOUR);
      assertThat(deadAtNanos.get("visitor-" + day) - crashNanos)
          .as("day %s", day)
          .isBetween(
              options.deadSilenceNanosMin() - MINUTE, options.deadSilenceNanosMin() + MINUTE);
      sizesOnDay50 = day == 50 ? TableSizes.of(lasting) : sizesOnDay50;
    }
    assertThat(accused).isEmpty();
    assertThat(TableSizes.of(lasting))
        .containsKey("Roster.byId")
        .containsExactlyEntriesOf(sizesOnDay50);
  }
}
