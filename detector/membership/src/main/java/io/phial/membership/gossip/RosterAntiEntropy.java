package io.phial.membership.gossip;

import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Periodically compares roster digests with a random node and exchanges the full rosters if they
 * differ (push-pull anti-entropy, Demers et al. 1987).
 *
 * <p>This catches the few nodes that rumours miss. A node that learns something from an exchange is
 * probably still behind, so it runs a few quick rounds, paced by the roster size. As a result,
 * nodes converge within seconds after a mass start or a healed partition, while a stable cluster
 * compares only about twice a minute.
 */
final class RosterAntiEntropy {
  private static final int QUICK_ROUNDS = 3;

  /** Approximate encoded size of a roster entry. */
  static final int ROW_BYTES = 40;

  /** Bandwidth budget for quick rounds. Each round transfers at most two rosters. */
  private static final int QUICK_BYTES_PER_SECOND = 2_048;

  private final GossipOptions options;
  private final Roster roster;
  private final GossipSender gossipSender;
  private final RandomGenerator random;
  private long dueNanos;
  private long exchangedNanos;
  private int quickRounds;

  RosterAntiEntropy(
      GossipOptions options, Roster roster, GossipSender gossipSender, RandomGenerator random) {
    this.options = options;
    this.roster = roster;
    this.gossipSender = gossipSender;
    this.random = random;
  }

  void start(long nowNanos) {
    exchangedNanos = nowNanos;
    dueNanos = nowNanos + 5 * options.intervalNanos() + random.nextLong(options.syncNanos() / 8);
  }

  /** Brings the next round forward, to catch up after this node was impaired. */
  void hurry(long nowNanos) {
    dueNanos = nowNanos + random.nextLong(2 * options.intervalNanos());
  }

  /** Returns a digest to pass to {@link #onStates} after merging entries. */
  long digest() {
    return roster.digest(0);
  }

  /** Schedules quick rounds if merged entries changed the digest from {@code before}. */
  void onStates(long before, long nowNanos) {
    if (before == digest()) {
      return;
    }
    quickRounds = QUICK_ROUNDS;
    long soon = nowNanos + spread(quickNanos());
    if (soon - dueNanos < 0) {
      dueNanos = soon;
    }
  }

  void onTick(long nowNanos) {
    if (nowNanos - dueNanos < 0) {
      return;
    }
    long pause = options.syncNanos();
    if (quickRounds > 0) {
      quickRounds--;
      pause = quickNanos();
    }
    dueNanos = nowNanos + spread(pause);
    RosterEntry partner = partner();
    if (partner != null) {
      gossipSender.compareRosters(partner.node.gossip());
    }
  }

  /** Exchanges full rosters if the digests differ, at most once every two intervals. */
  void onDigest(RosterEntry peer, long digest, long nowNanos) {
    boolean due = nowNanos - exchangedNanos >= 2 * options.intervalNanos();
    if (due && digest != roster.digest(gossipSender.incarnation())) {
      exchangedNanos = nowNanos;
      gossipSender.sync(peer.node.gossip(), true);
    }
  }

  private long quickNanos() {
    double seconds = (double) roster.expected() * ROW_BYTES / QUICK_BYTES_PER_SECOND;
    long afford = (long) (seconds * 1e9);
    return Math.min(options.syncNanos(), Math.max(4 * options.intervalNanos(), afford));
  }

  /** Adds jitter of up to an eighth either way, so that nodes do not synchronise. */
  private long spread(long nanos) {
    return nanos - nanos / 8 + random.nextLong(nanos / 4);
  }

  private @Nullable RosterEntry partner() {
    List<RosterEntry> peers = roster.peers();
    int from = peers.isEmpty() ? 0 : random.nextInt(peers.size());
    for (int i = 0; i < peers.size(); i++) {
      RosterEntry peer = peers.get((from + i) % peers.size());
      if (peer.listed == PeerState.ALIVE) {
        return peer;
      }
    }
    return null;
  }
}
