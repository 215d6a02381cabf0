package io.phial.membership.gossip;

import io.phial.Endpoint;
import io.phial.membership.MemberState;
import io.phial.membership.wire.Frame;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.random.RandomGenerator;

/** Joins the cluster through the seeds, then keeps trying to reach missing nodes. */
final class JoinProtocol {
  private static final int CALLS_MAX = 16;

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

  /** Replaces the seeds, ignoring this node's own address. */
  void seeds(Collection<Endpoint> now) {
    seeds = now.stream().filter(seed -> !seed.equals(gossipSender.self().gossip())).toList();
  }

  boolean hasSeeds() {
    return !seeds.isEmpty();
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

  /** Periodically tries one non-member seed and one DEAD node, so that partitions heal. */
  private void reprobe(long nowNanos) {
    if (nowNanos - reprobeNanos < 0) {
      return;
    }
    reprobeNanos = nowNanos + options.reprobeNanos();
    roster.forget(nowNanos);
    roster.tidy();
    List<Endpoint> missing = new ArrayList<>();
    List<Endpoint> absentSeeds = new ArrayList<>(seeds);
    int calls = 0;
    for (RosterEntry peer : roster.peers()) {
      boolean stuck =
          peer.state == MemberState.UNREACHABLE
              && nowNanos - peer.stateNanos > 2 * options.stabilityNanos();
      stuck &= !peer.isLossyOnly();
      if (stuck && !peer.observed && calls < CALLS_MAX) {
        calls++;
        gossipSender.send(peer.node.gossip(), new Frame.Call(gossipSender.speaker(), false));
      }
      if (peer.state == MemberState.DEAD) {
        missing.add(peer.node.gossip());
      }
      absentSeeds.remove(peer.node.gossip());
    }
    sendJoin(missing);
    sendJoin(absentSeeds);
  }

  private void sendJoin(List<Endpoint> candidates) {
    if (!candidates.isEmpty()) {
      gossipSender.join(candidates.get(random.nextInt(candidates.size())));
    }
  }
}
