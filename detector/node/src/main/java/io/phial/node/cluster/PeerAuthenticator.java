package io.phial.node.cluster;

import io.netty.util.NetUtil;
import io.phial.common.FairShares;
import io.phial.common.MalformedFrameException;
import io.phial.membership.net.SourceAddress;
import io.phial.membership.wire.ValueSeal;
import io.phial.node.logging.RateLimitedLog;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Objects;
import org.slf4j.LoggerFactory;

/**
 * Admits only holders of a gossip key to the ports of Hazelcast and the bus. Both libraries trust
 * their input: they parse it before any join and accept any frame length.
 *
 * <p>A connection starts with three proofs, each an empty sealed message with a new nonce:
 *
 * <ol>
 *   <li>The caller greets. The greeting holds only for the advertised address that it calls, so an
 *       impostor at that address cannot pass it on to another node.
 *   <li>The called node answers the greeting's nonce. Until then the caller sends nothing else.
 *   <li>The caller answers that answer, so a recorded greeting gets nobody in.
 * </ol>
 *
 * <p>The rest of the connection is not authenticated. Thread-safe.
 */
final class PeerAuthenticator {
  static final int PROOF_BYTES = ValueSeal.OVERHEAD_BYTES;
  static final int PROOF_MILLIS_MAX = 10_000;

  private final RateLimitedLog log =
      new RateLimitedLog(LoggerFactory.getLogger(PeerAuthenticator.class));
  private final ValueSeal seal;
  private final InetAddress advertised;
  private final ClusterMeters meters;

  PeerAuthenticator(ValueSeal seal, String advertisedAddress, ClusterMeters meters) {
    this.seal = seal;
    this.advertised = NetUtil.createInetAddressFromIpAddressString(advertisedAddress);
    this.meters = meters;
  }

  byte[] greeting(InetSocketAddress to) {
    return seal.seal(place(to.getAddress(), to.getPort()), 0, new byte[0]);
  }

  /** Returns the answer to a proof that was checked. */
  byte[] answer(byte[] proof) {
    return seal.seal(answerTo(proof), 0, new byte[0]);
  }

  /** Checks the greeting that has arrived at a port. Counts and logs a wrong one. */
  boolean isGreeting(byte[] proof, InetAddress from, int port) {
    return holds(proof, place(advertised, port), from);
  }

  /** Checks the answer to a proof of this node. Counts and logs a wrong one. */
  boolean isAnswer(byte[] proof, byte[] own, InetAddress from) {
    return holds(proof, answerTo(own), from);
  }

  private boolean holds(byte[] proof, String place, InetAddress from) {
    try {
      seal.open(place, proof);
      return true;
    } catch (MalformedFrameException e) {
      meters.connectionsRefused.increment();
      String host = NetUtil.toAddressString(from);
      log.warn(
          host,
          "closed a connection with " + host + ": it did not prove that it has one of gossip.keys",
          System.nanoTime());
      return false;
    }
  }

  private static String place(InetAddress address, int port) {
    return "connection to " + NetUtil.toAddressString(address) + " port " + port;
  }

  private static String answerTo(byte[] proof) {
    return "answer to proof " + ValueSeal.idOf(proof);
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
