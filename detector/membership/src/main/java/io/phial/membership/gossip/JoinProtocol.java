package io.phial.membership.gossip;

import io.phial.Endpoint;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.random.RandomGenerator;

/** Joins the cluster through the seeds, then keeps trying to reach missing nodes. */
final class JoinProtocol {
  private static final int SEEDS_PER_ROUND_MAX = 16;

  private final GossipOptions options;
  private final Roster roster;
  private final GossipSender gossipSender;
  private final RandomGenerator random;
  private List<Endpoint> seeds = List.of();
  private long joinNanos;
  private long joinPauseNanos;
  private long reprobeNanos;

  JoinProtocol(
      GossipOptions options, Roster roster, GossipSender gossipSender, RandomGenerator random) {
    this.options = options;
    this.roster = roster;
    this.gossipSender = gossipSender;
    this.random = random;
  }

  /** Replaces the seeds, ignoring this node's own address. Returns the new ones. */
  List<Endpoint> seeds(Collection<Endpoint> now) {
    List<Endpoint> before = seeds;
    seeds = now.stream().filter(seed -> !seed.equals(gossipSender.self().gossip())).toList();
    return seeds.stream().filter(seed -> !before.contains(seed)).toList();
  }

  List<Endpoint> seeds() {
    return seeds;
  }

  void start(long nowNanos) {
    joinNanos = nowNanos;
    joinPauseNanos = options.intervalNanos();
    reprobeNanos = nowNanos + options.reprobeNanos();
    join(nowNanos);
  }

  void onTick(long nowNanos) {
    join(nowNanos);
    reprobe(nowNanos);
  }

  /** Tries all seeds, with backoff, while this node is alone. */
  private void join(long nowNanos) {
    if (roster.expected() > 1 || nowNanos - joinNanos < 0) {
      return;
    }
    joinNanos = nowNanos + joinPauseNanos;
    joinPauseNanos = Math.min(joinPauseNanos * 3 / 2, 12 * options.intervalNanos());
    for (Endpoint seed : seeds) {
      gossipSender.join(seed);
    }
  }

  /**
   * Periodically tries the absent seeds, whatever they said last, and one DEAD node, so that
   * partitions heal.
   */
  private void reprobe(long nowNanos) {
    if (nowNanos - reprobeNanos < 0) {
      return;
    }
    reprobeNanos = nowNanos + options.reprobeNanos();
    roster.forget(nowNanos);
    roster.tidy();
    List<Endpoint> missing = new ArrayList<>();
    List<Endpoint> absentSeeds = new ArrayList<>(seeds);
    for (RosterEntry peer : roster.peers()) {
      if (peer.state == PeerState.DEAD) {
        missing.add(peer.node.gossip());
      }
      if (!peer.isGone()) {
        absentSeeds.remove(peer.node.gossip());
      }
    }
    RandomSamples.of(missing, 1, random).forEach(gossipSender::join);
    RandomSamples.of(absentSeeds, SEEDS_PER_ROUND_MAX, random).forEach(gossipSender::join);
  }
}
