package io.phial.core.wire;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The owner's reply to {@link ForwardedBeats}, with intervals to include in the clients' next
 * acknowledgements. Do not modify the arrays.
 *
 * @param sender the node that owns their slots
 * @param sessions the sessions
 * @param sequences the counter of each answered beat; the interval is for the following beat
 * @param codes each interval as an {@link IntervalCode}
 */
public record NewIntervals(String sender, int[] sessions, char[] sequences, char[] codes)
    implements ClientFrame {
  /** Maximum sessions per frame. */
  public static final int SESSIONS_MAX = 150;

  /** Checks the lengths. */
  public NewIntervals {
    if (sessions.length > SESSIONS_MAX
        || sessions.length != sequences.length
        || sessions.length != codes.length) {
      throw new IllegalArgumentException(
          "sessions must be at most 150, as many as sequences and codes, was "
              + List.of(sessions.length, sequences.length, codes.length));
    }
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof NewIntervals told
        && sender.equals(told.sender)
        && Arrays.equals(sessions, told.sessions)
        && Arrays.equals(sequences, told.sequences)
        && Arrays.equals(codes, told.codes);
  }

  @Override
  public int hashCode() {
    return 31 * sender.hashCode() + Arrays.hashCode(sessions);
  }

  @Override
  public String toString() {
    return "NewIntervals[sender=" + sender + ", count=" + sessions.length + "]";
  }
}
