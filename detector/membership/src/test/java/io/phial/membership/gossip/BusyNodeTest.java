package io.phial.membership.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.NodeInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests a node that reads frames for so long that its tick must wait. */
final class BusyNodeTest {
  private static final long MILLI = 1_000_000;

  private final GossipOptions options = GossipOptions.defaults();
  private final GossipProtocol membership =
      new GossipProtocol(options, node(1), 5, new Random(1), new Outbox());
  private final List<Long> beatNanos = new ArrayList<>();
  private long nowNanos;
  private int pings;

  private static NodeInfo node(int number) {
    Endpoint at = new Endpoint("10.0.0." + number, 7946);
    return new NodeInfo("n" + number, "", at, at, at, at, 1);
  }

  @Test
  void shouldBeatOncePerIntervalWithoutATick() {
    Frame join = new Frame.Join(new Frame.SenderId("n2", 5, 5), node(2));
    membership.start(List.of(), 0);
    for (; nowNanos <= 5_100 * MILLI; nowNanos += 10 * MILLI) {
      membership.onFrame(node(2).gossip(), join, nowNanos);
    }
    assertThat(beatNanos).hasSizeGreaterThanOrEqualTo(10);
    for (int i = 1; i < beatNanos.size(); i++) {
      assertThat(beatNanos.get(i) - beatNanos.get(i - 1)).isEqualTo(options.intervalNanos());
    }
  }

  @Test
  void shouldPingSlowlyWhileItsTicksKeepComingLate() {
    membership.start(List.of(), 0);
    for (int i = 2; i <= 100; i++) {
      membership.onFrame(
          node(i).gossip(), new Frame.Join(new Frame.SenderId("n" + i, 5, 5), node(i)), 0);
    }

    assertThat(mostPingsPerTick(200, options.tickNanos())).isGreaterThan(20);
    mostPingsPerTick(2, 3 * options.tickNanos());
    assertThat(mostPingsPerTick(200, 3 * options.tickNanos())).isOne();
  }

  private int mostPingsPerTick(int ticks, long gapNanos) {
    int most = 0;
    for (int i = 0; i < ticks; i++) {
      pings = 0;
      nowNanos += gapNanos;
      membership.onTick(nowNanos);
      most = Math.max(most, pings);
    }
    return most;
  }

  private final class Outbox extends IgnoredActions {
    @Override
    public void datagram(Endpoint to, Frame frame) {
      pings += frame instanceof Frame.Ping ? 1 : 0;
      if (frame instanceof Frame.Beat) {
        beatNanos.add(nowNanos);
      }
    }
  }
}
