package io.phial.membership.wire;

import io.phial.common.TokenBucket;

/**
 * Limits a node's outgoing membership traffic with a token bucket that holds one second's budget.
 * Not thread-safe.
 *
 * <p>When the budget runs low, roster exchanges are dropped first, then rumours. Beats count
 * against the budget but are never dropped, because the node would look dead. The observer count
 * and interval already limit them.
 */
public final class GossipBandwidthLimit {
  /** A frame's traffic class. Membership classes are listed from highest to lowest priority. */
  public enum TrafficClass {
    /** Beats, echoes and goodbyes. Always sent. */
    BEATS,
    /** Rumours and joins. Sent if the budget covers them. */
    RUMOURS,
    /** Rosters. Sent if half of the budget would remain. */
    EXCHANGE
  }

  private final double bytesPerSecond;
  private final TokenBucket budget;

  /**
   * Creates a full bucket.
   *
   * @param bytesPerSecond the sustained rate and burst size, 1 or more
   */
  public GossipBandwidthLimit(long bytesPerSecond) {
    if (bytesPerSecond < 1) {
      throw new IllegalArgumentException("bytesPerSecond must be 1 or more, was " + bytesPerSecond);
    }
    this.bytesPerSecond = bytesPerSecond;
    this.budget = new TokenBucket(this.bytesPerSecond, this.bytesPerSecond);
  }

  /** Returns a frame's traffic class. */
  public static TrafficClass shareOf(Frame frame) {
    if (frame instanceof Frame.Gossip || frame instanceof Frame.Join) {
      return TrafficClass.RUMOURS;
    }
    if (frame instanceof Frame.JoinReply || frame instanceof Frame.Sync) {
      return TrafficClass.EXCHANGE;
    }
    return TrafficClass.BEATS;
  }

  /**
   * Charges a frame to the budget.
   *
   * @param bytes its length, headers of IP and UDP included
   * @param nowNanos the monotonic time
   * @return false if the frame must be dropped, in which case nothing is charged
   */
  public boolean take(TrafficClass share, int bytes, long nowNanos) {
    double left = budget.left(nowNanos);
    boolean goes =
        switch (share) {
          case BEATS -> true;
          case RUMOURS -> left >= bytes;
          // A full bucket admits any roster, so that large ones are not starved.
          case EXCHANGE -> left - bytes >= bytesPerSecond / 2 || left >= bytesPerSecond;
        };
    if (goes) {
      budget.spend(bytes);
    }
    return goes;
  }
}
