package io.phial.core.member;

import java.util.TreeMap;

/** Beat loss statistics and reports for one peer. */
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

  /** The peer is UNREACHABLE only because of loss, not silence. */
  boolean sole;

  /** When the verdict was last confirmed. */
  long confirmedNanos;

  long sequence = -1;

  void onBeats(long lost) {
    for (long i = 0; i < lost; i++) {
      loss += DECAY * (1 - loss);
    }
    loss -= DECAY * loss;
    lossy = loss >= (lossy ? LOSS_LEAVE : LOSS_ENTER);
  }

  /** True when there is nothing to judge. */
  boolean isQuiet() {
    return !lossy && !agreed && callers.isEmpty();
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
  }
}
