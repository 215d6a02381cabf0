package io.phial.membership.gossip;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this node is healthy enough to accuse others. Based on Lifeguard (Dadgar,
 * Phillips, Currey 2018), but stricter: accusations from impaired nodes are ignored.
 */
final class LocalHealth {
  /** The kind of impairment. Beats carry its code. */
  enum Impairment {
    /** The node is healthy. */
    NONE(0, "this node"),
    /** The node has just started and has received too few beats. */
    STARTING(1, "this node has just started and is waiting for heartbeats from other nodes"),
    /** The node stalled or was cut off, and must complete round trips with most observers. */
    RECOVERING(2, "this node stalled or was cut off and is waiting for other nodes to answer"),
    /** The node hears none of the peers it observes. */
    DEAF(3, "this node gets no heartbeats from the nodes that it monitors"),
    /** The node loses more than half of its incoming beats. */
    LOSSY(4, "this node loses more than half of the heartbeats from other nodes"),
    /** Fewer than half of the observers that the node hears echo its beats. */
    MUTE(5, "this node gets heartbeats from other nodes, but most of them get none from it");

    final int code;
    final String reason;

    Impairment(int code, String reason) {
      this.code = code;
      this.reason = reason;
    }
  }

  private static final int STARTING_BEATS = 5;
  private static final int ISOLATED_BEATS = 25;
  private static final int RECOVERING_BEATS = 6;
  private static final int HEARD_BEATS = 3;
  // Peers echo every 16th beat, or every beat once echoes are overdue.
  private static final int ECHO_LAG_MAX = GossipOptions.ECHO_BEATS + 8;
  private static final double LOSS_MAX = 0.55;

  private final GossipOptions options;
  private final ObserverAssignments assignments;
  private boolean starting = true;
  private boolean startedAlone = true;
  private boolean recovering;
  private boolean wasDeaf;
  private long startNanos;
  private long recoverNanos;
  private long recoverSequence;
  private long judgeNanos;
  private Impairment impairment = Impairment.STARTING;

  LocalHealth(GossipOptions options, ObserverAssignments assignments) {
    this.options = options;
    this.assignments = assignments;
  }

  Impairment impairment() {
    return impairment;
  }

  boolean isImpaired() {
    return impairment != Impairment.NONE;
  }

  /** True while sockets may still hold frames that arrived during a stall. */
  boolean isDraining(long nowNanos) {
    return nowNanos - judgeNanos < 0;
  }

  /** True if this node may accuse the peer of silence. */
  boolean mayAccuse(RosterEntry peer, long nowNanos) {
    return !isImpaired()
        && !isDraining(nowNanos)
        && !hasJustDefended(peer, nowNanos)
        && isPrimed(peer.watch, nowNanos);
  }

  /** True once a peer's silence counts: it has sent a few beats, or has had the time to. */
  boolean isPrimed(@Nullable PeerObservation watch, long nowNanos) {
    return watch != null
        && (watch.beats >= GossipOptions.PRIMED_BEATS
            || nowNanos - watch.observedNanos
                >= GossipOptions.TIMEOUT_BEATS * options.intervalNanos());
  }

  /** A refutation proves the peer is alive. Accusing it again immediately would cause flapping. */
  private boolean hasJustDefended(RosterEntry peer, long nowNanos) {
    PeerObservation watch = peer.watch;
    return watch != null
        && watch.defended
        && nowNanos - watch.defendedNanos < options.suspectSilenceNanosMin();
  }

  void start(boolean alone, long nowNanos) {
    startNanos = nowNanos;
    judgeNanos = nowNanos;
    startedAlone = alone;
  }

  /** Delays judging after a short pause, so that queued frames are read first. */
  void onStall(long nowNanos) {
    // Repeated pauses must not delay judging forever.
    if (nowNanos - judgeNanos >= options.intervalNanos()) {
      judgeNanos = nowNanos + 2 * options.tickNanos();
    }
  }

  /** Marks this node impaired after a stall, until most observers echo a new beat. */
  void recover(long nextSequence, long nowNanos) {
    recovering = true;
    recoverSequence = nextSequence;
    recoverNanos = nowNanos;
    impairment = starting ? Impairment.STARTING : Impairment.RECOVERING;
    onStall(nowNanos);
  }

  /** Re-evaluates this node's health. */
  void update(long nextSequence, long nowNanos) {
    boolean deaf = isDeaf(nowNanos);
    if (wasDeaf && !deaf) {
      recover(nextSequence, nowNanos);
    }
    wasDeaf = deaf;
    starting = starting && !hasStarted(nowNanos);
    recovering = recovering && !hasRecovered(nowNanos);
    if (starting) {
      impairment = Impairment.STARTING;
    } else if (deaf) {
      impairment = Impairment.DEAF;
    } else if (recovering) {
      impairment = Impairment.RECOVERING;
    } else if (isLossy()) {
      impairment = Impairment.LOSSY;
    } else {
      impairment = isMute(nextSequence, nowNanos) ? Impairment.MUTE : Impairment.NONE;
    }
  }

  private boolean hasStarted(long nowNanos) {
    long beats = (nowNanos - startNanos) / options.intervalNanos();
    int observed = assignments.observed().size();
    int primed = 0;
    for (RosterEntry peer : assignments.observed()) {
      PeerObservation watch = peer.watch;
      primed += watch != null && watch.beats >= GossipOptions.PRIMED_BEATS ? 1 : 0;
    }
    if (observed == 0) {
      return beats >= (startedAlone ? STARTING_BEATS : ISOLATED_BEATS);
    }
    // The remaining peers may never return. A node that hears none moves on from STARTING to DEAF.
    boolean most = 2 * (primed + 1) > observed + 1 || beats >= ISOLATED_BEATS;
    return beats >= STARTING_BEATS && most;
  }

  private boolean hasRecovered(long nowNanos) {
    List<RosterEntry> targets = assignments.targets();
    int echoed = 0;
    for (RosterEntry peer : targets) {
      PeerObservation watch = peer.watch;
      echoed += watch != null && watch.echoedSequence >= recoverSequence ? 1 : 0;
    }
    if (2 * (echoed + 1) > targets.size() + 1) {
      return true;
    }
    // Most peers may be down permanently. After a few beats, one round trip is enough to show that
    // this node works. If the only peer is down, no echo will come, but its silence must still be
    // reported. Declaring a silent node DEAD also requires a reachability check.
    boolean waited = nowNanos - recoverNanos >= RECOVERING_BEATS * options.intervalNanos();
    return waited
        && (echoed > 0
            || targets.size() == 1
            || targets.stream().noneMatch(RosterEntry::isListedLive));
  }

  /**
   * Needs two or more observed peers. With only one, either side could be at fault. It ends when
   * pings have shown that they are all out of reach: a lone survivor sees the same, and must go on.
   */
  private boolean isDeaf(long nowNanos) {
    boolean isAnyLive = false;
    for (RosterEntry peer : assignments.observed()) {
      if (peer.silenceNanos(nowNanos) < options.suspectSilenceNanosMin()) {
        return false;
      }
      isAnyLive |= peer.isListedLive();
    }
    return isAnyLive && assignments.observed().size() >= 2;
  }

  private boolean isLossy() {
    double loss = 0;
    int observed = 0;
    for (RosterEntry peer : assignments.observed()) {
      PeerObservation watch = peer.watch;
      if (watch != null && watch.beats > 0) {
        loss += watch.loss;
        observed++;
      }
    }
    return observed >= 2 && loss > LOSS_MAX * observed;
  }

  private boolean isMute(long nextSequence, long nowNanos) {
    long interval = options.intervalNanos();
    int hearing = 0;
    int unheard = 0;
    for (RosterEntry peer : assignments.targets()) {
      PeerObservation watch = peer.watch;
      boolean heard =
          peer.isListedLive() && peer.heard && nowNanos - peer.heardNanos < HEARD_BEATS * interval;
      boolean settled = nowNanos - peer.stateNanos > (ECHO_LAG_MAX + 2) * interval;
      if (watch != null && heard && settled) {
        hearing++;
        unheard += nextSequence - watch.echoedSequence > ECHO_LAG_MAX ? 1 : 0;
      }
    }
    return hearing >= 2 && 2 * unheard > hearing;
  }
}
