package io.phial.node.cluster;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which member founds the cluster when several start together. Otherwise each would found
 * its own, and Hazelcast takes many seconds to merge them.
 *
 * <p>A member joins as soon as a peer listens. Failing that, the first configured member founds the
 * cluster immediately, and each later one waits one {@link ClusterOptions#FOUNDER_TURN} longer.
 * Addresses of one DNS name rank in ascending order. A name that resolves to no other member is
 * retried for one turn, since DNS may lag. A listener that gossip does not know is awaited but not
 * joined: it may be misconfigured, or be this node.
 *
 * <p>Blocking, single-use and not thread-safe.
 */
final class FounderElection {
  /** How long to wait for gossip to discover a listening member. */
  static final Duration UNKNOWN_MAX = Duration.ofSeconds(10);

  private static final int TURNS_MAX = 3;
  private static final int CONNECT_MILLIS_MAX = 300;
  private static final int PAUSE_MILLIS = 100;
  private static final Logger LOG = LoggerFactory.getLogger(FounderElection.class);

  private final ClusterOptions options;
  private final Predicate<InetSocketAddress> isPeer;
  private final BooleanSupplier stopped;
  private final HazelcastSeedResolver names;

  FounderElection(
      ClusterOptions options, Predicate<InetSocketAddress> isPeer, BooleanSupplier stopped) {
    this.options = options;
    this.isPeer = isPeer;
    this.stopped = stopped;
    this.names = new HazelcastSeedResolver(options.members(), isPeer);
  }

  /**
   * Returns when another member listens, or when it is this one's turn to found the cluster.
   *
   * @return true if no other member listens
   */
  boolean await() {
    boolean isFirst = false;
    long begun = System.nanoTime();
    boolean waited = false;
    while (!stopped.getAsBoolean()) {
      List<InetSocketAddress> members = names.addresses();
      List<InetSocketAddress> present =
          members.stream().filter(member -> !isOwn(member) && listens(member)).toList();
      isFirst = present.isEmpty();
      long own = ClusterOptions.FOUNDER_TURN.multipliedBy(turn(members)).toNanos();
      long wait = present.isEmpty() ? own : Math.max(own, UNKNOWN_MAX.toNanos());
      long most = Math.min(wait, options.startTimeout().toNanos() / 2);
      if (present.stream().anyMatch(isPeer) || System.nanoTime() - begun >= most) {
        break;
      }
      waited = true;
      if (!pause()) {
        break;
      }
    }
    if (waited) {
      long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun);
      LOG.info(
          "waited for another node to start the cluster node={} waitedMs={}",
          options.nodeId(),
          millis);
    }
    return isFirst;
  }

  /** Returns how many turns this member waits; 0 to found the cluster immediately. */
  private int turn(List<InetSocketAddress> members) {
    int before = 0;
    for (InetSocketAddress member : members) {
      if (isOwn(member)) {
        break;
      }
      before++;
    }
    boolean mayBeUnpublished = members.stream().allMatch(this::isOwn) && names.holdsNames();
    return Math.min(TURNS_MAX, mayBeUnpublished ? 1 : before);
  }

  private boolean isOwn(InetSocketAddress member) {
    try {
      return member.getPort() == options.hazelcastPort()
          && member.getAddress().equals(InetAddress.getByName(options.advertisedAddress()));
    } catch (UnknownHostException e) {
      return false; // cannot happen for an IP literal
    }
  }

  private static boolean listens(InetSocketAddress member) {
    try (Socket socket = new Socket()) {
      socket.connect(member, CONNECT_MILLIS_MAX);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean pause() {
    try {
      Thread.sleep(PAUSE_MILLIS);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
