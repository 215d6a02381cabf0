package io.phial.node.gossip;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.member.Member;
import io.phial.core.member.MemberState;
import io.phial.core.wire.GossipBandwidthLimit.Share;
import io.phial.core.wire.MalformedFrameException.Kind;
import io.phial.node.metrics.Counters;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Gossip metrics. Thread-safe. */
final class GossipMeters extends Counters {
  /** Headers of IPv4 and UDP; an estimate for IPv6, which has 20 more. */
  static final int UDP_HEADER_BYTES = 28;

  final Counter framesIn = counter("frames.in");
  final Counter tcpIn = counter("bytes.in", "transport", "tcp");
  final Counter refused = counter("connections.refused");
  private final Counter framesOut = counter("frames.out");
  private final Counter udpIn = counter("bytes.in", "transport", "udp");
  private final Counter udpOut = counter("bytes.out", "transport", "udp");
  private final Counter tcpOut = counter("bytes.out", "transport", "tcp");
  private final Map<Kind, Counter> dropped = new EnumMap<>(Kind.class);
  private final Map<Share, Counter> withheld = new EnumMap<>(Share.class);

  GossipMeters(MeterRegistry registry) {
    super(registry, "phial.gossip.");
    for (Kind kind : Kind.values()) {
      dropped.put(kind, counter("frames.dropped", "reason", tag(kind)));
    }
    for (Share share : Share.values()) {
      withheld.put(share, counter("frames.withheld", "share", tag(share)));
    }
  }

  /** Registers a gauge for the number of nodes in each state. */
  void members(Supplier<List<Member>> members) {
    for (MemberState state : MemberState.values()) {
      gauge("members", () -> count(members.get(), state), "state", tag(state));
    }
  }

  private static long count(List<Member> members, MemberState state) {
    return members.stream().filter(member -> member.state() == state).count();
  }

  void datagramIn(int bytes) {
    udpIn.increment(bytes + UDP_HEADER_BYTES);
  }

  void datagramOut(int bytes) {
    framesOut.increment();
    udpOut.increment(bytes + UDP_HEADER_BYTES);
  }

  void streamOut(int bytes) {
    framesOut.increment();
    tcpOut.increment(bytes);
  }

  void dropped(Kind kind) {
    dropped.get(kind).increment();
  }

  void withheld(Share share) {
    withheld.get(share).increment();
  }
}
