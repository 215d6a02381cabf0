package io.phial.membership.gossip;

import io.phial.membership.wire.Rumour;
import io.phial.phi.model.PeerPhi;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Detailed state for a peer: beats, echoes, the phi estimate and votes. Kept only for peers that
 * this node observes, that observe this node, or that are accused.
 */
final class PeerObservation {
  private static final double LOSS_DECAY = 1 / 32.0;
  private static final int LOST_MAX = 8;

  /** How many times to notify a returning node that it was declared dead. */
  static final int DEATH_NOTICES = 5;

  final RosterEntry peer;

  final PeerLossState lossState = new PeerLossState();

  // Beats received from the peer.
  long sequence = -1;
  long beatNanos;
  int beats;
  double loss;

  // Echoes of our beats, and whether the peer knows our short name.
  long echoedSequence = -1;
  long roundTripNanos = -1;
  boolean acquainted;
  long introducedSequence = -1;

  // The estimate is created when this node first observes the peer.
  long observedNanos;
  private @Nullable PeerPhi estimate;
  final TreeMap<String, ObserverVote> votes = new TreeMap<>();
  List<RosterEntry> observers = List.of();
  long observersVersion = -1;

  // The peer's latest refutation, which proves it was alive.
  boolean defended;
  long defendedNanos;

  // Rate limiting for messages to or about the peer.
  boolean accused;
  long accusedNanos;
  double accusedPhi;
  int accusations;
  @Nullable Rumour deathNotice;
  int deathNoticesLeft;
  boolean told;
  long toldNanos;
  boolean probed;
  long probedNanos;
  int refusals;
  boolean accepted;
  long acceptedNanos;

  // The peer closed its connection cleanly while still sending beats, as an exiting process does.
  boolean closed;
  long closedNanos;

  // Whether a majority had answered without the peer at the last count, and since when.
  boolean hasMajority;
  long countedNanos;
  long majorityNanos;

  PeerObservation(RosterEntry peer) {
    this.peer = peer;
  }

  /** True if this state can be discarded. */
  boolean isIdle() {
    boolean quiet =
        !peer.observed
            && !peer.target
            && !peer.isOnTrial
            && votes.isEmpty()
            && deathNoticesLeft == 0
            && lossState.isQuiet();
    return quiet && (peer.state == PeerState.ALIVE || peer.isGone());
  }

  void observe(GossipOptions options, long nowNanos) {
    observedNanos = nowNanos;
    beats = 0;
    lossState.restart();
    PeerPhi current = estimate;
    if (current != null) {
      current.restart(options.intervalNanos(), nowNanos);
      return;
    }
    estimate = new PeerPhi(options.intervalNanos(), nowNanos);
  }

  void unobserve() {
    accused = false;
    refusals = 0;
    closed = false;
    lossState.restart();
  }

  /** Discards the history because a new process has taken this id. */
  void reborn() {
    votes.clear();
    lossState.reborn();
    sequence = -1;
    echoedSequence = -1;
    roundTripNanos = -1;
    acquainted = false;
  }

  void clearAccusations() {
    votes.values().removeIf(vote -> !vote.isVouch());
    accused = false;
    accusations = 0;
    refusals = 0;
    closed = false;
  }

  /** Records a vote. At the limit, drops votes from new observers. */
  void vote(String observer, ObserverVote vote, int votesMax) {
    if (votes.size() < votesMax || votes.containsKey(observer)) {
      votes.put(observer, vote);
    }
  }

  boolean isVouchedFor() {
    for (ObserverVote vote : votes.values()) {
      if (vote.isVouch()) {
        return true;
      }
    }
    return false;
  }

  long silenceNanos(long nowNanos) {
    PeerPhi current = estimate;
    return current == null ? -1 : nowNanos - current.lastArrivalNanos();
  }

  double phi(long nowNanos) {
    PeerPhi current = estimate;
    return current == null ? 0 : current.phi(nowNanos);
  }

  /** Takes a newer beat into account. */
  void onBeat(long newSequence, long nowNanos, boolean queued) {
    if (sequence >= 0) {
      long lost = Math.min(newSequence - sequence - 1, LOST_MAX);
      for (long i = 0; i < lost; i++) {
        loss += LOSS_DECAY * (1 - loss);
      }
      loss -= LOSS_DECAY * loss;
      lossState.onBeats(lost);
    }
    sequence = newSequence;
    beats++;
    beatNanos = nowNanos;
    PeerPhi current = estimate;
    if (peer.observed && current != null) {
      if (queued) {
        current.onQueuedBeat(newSequence, nowNanos);
      } else {
        current.onBeat(newSequence, nowNanos);
      }
    }
  }

  void shift(long stallNanos, boolean observed) {
    observedNanos += stallNanos;
    lossState.confirmedNanos += stallNanos;
    lossState.pausingNanos += stallNanos;
    PeerPhi current = estimate;
    if (observed && current != null) {
      current.shift(stallNanos);
    }
  }
}
