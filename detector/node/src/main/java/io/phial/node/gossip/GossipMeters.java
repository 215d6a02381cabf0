package io.phial.node.gossip;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.common.MalformedFrameException.Kind;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.net.GossipCounts;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.net.MisconfigurationReport;
import io.phial.membership.net.MisconfigurationReport.Cause;
import io.phial.membership.wire.CurrentKeyRing;
import io.phial.membership.wire.GossipBandwidthLimit.TrafficClass;
import io.phial.membership.wire.SealKind;
import io.phial.node.metrics.Counters;
import java.util.function.LongSupplier;

/** Shows what the membership library counts as meters. */
final class GossipMeters extends Counters {
  GossipMeters(MeterRegistry registry) {
    super(registry, "phial.");
  }

  void show(MisconfigurationReport problems) {
    gauge("cluster.problems.active", () -> problems.present(System.nanoTime()).size());
    for (Cause cause : Cause.values()) {
      total("cluster.problems", () -> problems.count(cause), "cause", tag(cause));
    }
  }

  void show(GossipLoop loop, GossipLoop.Setup setup) {
    GossipCounts counts = loop.counts();
    total("gossip.frames.in", counts.framesIn::get);
    total("gossip.frames.out", counts.framesOut::get);
    total("gossip.bytes.in", counts.udpIn::get, "transport", "udp");
    total("gossip.bytes.in", counts.tcpIn::get, "transport", "tcp");
    total("gossip.bytes.out", counts.udpOut::get, "transport", "udp");
    total("gossip.bytes.out", counts.tcpOut::get, "transport", "tcp");
    total("gossip.connections.refused", counts.refused::get);
    for (Kind kind : Kind.values()) {
      total("gossip.frames.dropped", () -> counts.countDropped(kind), "reason", tag(kind));
    }
    for (TrafficClass share : TrafficClass.values()) {
      total("gossip.frames.withheld", () -> counts.countWithheld(share), "share", tag(share));
    }
    for (PeerState state : PeerState.values()) {
      gauge("gossip.members", () -> loop.snapshot().ids(state).size(), "state", tag(state));
    }
    gauge("gossip.connections", counts.connections::get);
    gauge("gossip.impaired", () -> loop.snapshot().impaired() ? 1 : 0);
    gauge("gossip.incarnation", () -> loop.snapshot().incarnation());
    gauge("gossip.turned.away", loop::turnedAway);
    gauge("gossip.replay.forgotten", loop::replaysForgotten);
    CurrentKeyRing keys = setup.keys();
    boolean isPlain = setup.seal() == SealKind.PLAIN;
    gauge("gossip.key.used", () -> keys == null || isPlain ? 0 : keys.ring().usedId());
    gauge("gossip.keys", () -> keys == null ? 0 : keys.ring().ids().size());
  }

  private void total(String name, LongSupplier count, String... tags) {
    // A meter holds its object only weakly, so the function keeps the count.
    FunctionCounter.builder("phial." + name, registry, _ -> (double) count.getAsLong())
        .tags(tags)
        .register(registry);
  }
}
