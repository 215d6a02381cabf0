package io.phial.node.store;

import io.netty.util.NetUtil;
import io.phial.common.FairShares;
import io.phial.common.MalformedFrameException;
import io.phial.membership.net.SourceAddress;
import io.phial.membership.wire.ReplayGuard;
import io.phial.membership.wire.ValueSeal;
import io.phial.node.logging.RateLimitedLog;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Objects;
import org.slf4j.LoggerFactory;

/**
 * Admits only holders of a gossip key to the ports of Hazelcast and the bus. Both libraries trust
 * their input: they parse it before any join and accept any frame length.
 *
 * <p>A connection starts with a proof: an empty sealed message that is valid once, for the address
 * it was sent to. The rest of the connection is not authenticated. Thread-safe.
 */
final class PeerGate {
  static final int PROOF_BYTES = ValueSeal.OVERHEAD_BYTES;
  static final int PROOF_MILLIS_MAX = 10_000;

  private final RateLimitedLog log = new RateLimitedLog(LoggerFactory.getLogger(PeerGate.class));
  private final ReplayGuard used = new ReplayGuard();
  private final ValueSeal seal;
  private final ClusterMeters meters;

  PeerGate(ValueSeal seal, ClusterMeters meters) {
    this.seal = seal;
    this.meters = meters;
  }

  byte[] proof(SocketAddress to) {
    return seal.seal(place(to), 0, new byte[0]);
  }

  /** Checks a proof. Counts and logs a wrong one. */
  boolean admits(byte[] proof, InetAddress from, SocketAddress to) {
    try {
      seal.openOnce(place(to), proof, used);
      return true;
    } catch (MalformedFrameException e) {
      meters.connectionsRefused.increment();
      String host = NetUtil.toAddressString(from);
      log.warn(
          host,
          "refused a "
              + place(to)
              + " from "
              + host
              + ": it did not prove that it has one of gossip.keys",
          System.nanoTime());
      return false;
    }
  }

  private static String place(SocketAddress to) {
    var address = (InetSocketAddress) to;
    return "connection to "
        + NetUtil.toAddressString(address.getAddress())
        + " port "
        + address.getPort();
  }

  /** The connections of one port whose proof has not arrived yet. */
  final class Waiting {
    private final FairShares<Runnable> connections = new FairShares<>();
    private final int connectionsMax;

    Waiting(int connectionsMax) {
      this.connectionsMax = connectionsMax;
    }

    /** Adds a connection. Over the limit, closes the oldest of the address that has the most. */
    synchronized void add(Runnable close, InetAddress from) {
      connections.add(close, SourceAddress.of(from));
      if (connections.size() > connectionsMax) {
        Runnable evicted = Objects.requireNonNull(connections.oldestOfLargest(0));
        connections.remove(evicted);
        meters.connectionsRefused.increment();
        evicted.run();
      }
    }

    synchronized void remove(Runnable close) {
      connections.remove(close);
    }
  }
}
