package io.phial.membership.gossip;

import java.util.TreeMap;

/** Beat loss statistics for one peer, and the reports that keep it UNREACHABLE while it beats. */
final class PeerLossState {
  private static final double DECAY = 1 / 16.0;

  /** Loss rate at which an observer starts to report a node as lossy. */
  private static final double LOSS_ENTER = 0.65;

  /** Loss rate below which the node has recovered. */
  private static final double LOSS_LEAVE = 0.4;

  /** Exponentially weighted loss rate at this observer. */
  double loss;

  /** Whether this observer considers the peer lossy. */
  boolean lossy;

  boolean told;
  long toldNanos;

  /** Time of the latest loss report from each observer, including this one. */
  final TreeMap<String, Long> callers = new TreeMap<>();

  /** A quorum agreed, so the peer stays UNREACHABLE even if some beats arrive. */
  boolean agreed;

  /** The peer is UNREACHABLE only because of loss or repeated pauses, not silence. */
  boolean sole;

  /** When the verdict was last confirmed. */
  long confirmedNanos;

  long sequence = -1;

  /** The peer reports that it keeps pausing. This outlasts its death, but not its process. */
  boolean pausing;

  long pausingNanos;

  void onBeats(long lost) {
    for (long i = 0; i < lost; i++) {
      loss += DECAY * (1 - loss);
    }
    loss -= DECAY * loss;
    lossy = loss >= (lossy ? LOSS_LEAVE : LOSS_ENTER);
  }

  /** True if the peer stays UNREACHABLE although its beats arrive. */
  boolean isHeld() {
    return agreed || pausing;
  }

  /** True when there is nothing to judge. */
  boolean isQuiet() {
    return !lossy && !isHeld() && callers.isEmpty();
  }

  /** Resets the local measurement. */
  void restart() {
    loss = 0;
    lossy = false;
    told = false;
  }

  /** Resets the local measurement and discards all reports. */
  void clear() {
    restart();
    callers.clear();
    agreed = false;
    sole = false;
  }

  /** Resets for a new process, whose sequence numbers start at zero. */
  void reborn() {
    clear();
    sequence = -1;
    pausing = false;
  }
}
