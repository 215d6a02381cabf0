package io.phial.membership.net;

import io.phial.common.MalformedFrameException.Kind;
import io.phial.membership.wire.GossipBandwidthLimit.TrafficClass;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** What gossip has sent, received and refused since its start. Thread-safe. */
public final class GossipCounts {
  /** Headers of IPv4 and UDP; an estimate for IPv6, which has 20 more. */
  static final int UDP_HEADER_BYTES = 28;

  /** Frames that were accepted. */
  public final AtomicLong framesIn = new AtomicLong();

  /** Frames that were sent. */
  public final AtomicLong framesOut = new AtomicLong();

  /** Bytes of received datagrams, with their headers. */
  public final AtomicLong udpIn = new AtomicLong();

  /** Bytes of sent datagrams, with their headers. */
  public final AtomicLong udpOut = new AtomicLong();

  /** Bytes received over connections. */
  public final AtomicLong tcpIn = new AtomicLong();

  /** Bytes sent over connections. */
  public final AtomicLong tcpOut = new AtomicLong();

  /** Connections that were closed at a limit. */
  public final AtomicLong refused = new AtomicLong();

  /** Connections from other nodes that are open now. */
  public final AtomicLong connections = new AtomicLong();

  private final Map<Kind, Long> dropped = new ConcurrentHashMap<>();
  private final Map<TrafficClass, Long> withheld = new ConcurrentHashMap<>();

  GossipCounts() {}

  void datagramIn(int bytes) {
    udpIn.addAndGet(bytes + UDP_HEADER_BYTES);
  }

  void datagramOut(int bytes) {
    framesOut.incrementAndGet();
    udpOut.addAndGet(bytes + UDP_HEADER_BYTES);
  }

  void streamOut(int bytes) {
    framesOut.incrementAndGet();
    tcpOut.addAndGet(bytes);
  }

  void dropped(Kind kind) {
    dropped.merge(kind, 1L, Long::sum);
  }

  void withheld(TrafficClass share) {
    withheld.merge(share, 1L, Long::sum);
  }

  /** Returns how many frames were rejected for a reason. */
  public long countDropped(Kind kind) {
    return dropped.getOrDefault(kind, 0L);
  }

  /** Returns how many frames of a share were not sent. */
  public long countWithheld(TrafficClass share) {
    return withheld.getOrDefault(share, 0L);
  }

  /** Returns the sums by name. */
  public Map<String, Long> totals() {
    return Map.of(
        "frames.sent",
        framesOut.get(),
        "frames.received",
        framesIn.get(),
        "frames.rejected",
        dropped.values().stream().reduce(0L, Long::sum),
        "frames.withheld",
        withheld.values().stream().reduce(0L, Long::sum),
        "bytes.sent",
        udpOut.get() + tcpOut.get(),
        "bytes.received",
        udpIn.get() + tcpIn.get(),
        "connections.refused",
        refused.get());
  }
}
