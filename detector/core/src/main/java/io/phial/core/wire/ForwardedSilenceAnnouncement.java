package io.phial.core.wire;

/**
 * A silence announcement forwarded to the client's owner.
 *
 * @param sender the node that forwards
 * @param session the client's session
 * @param sequence the low 16 bits of its counter
 * @param silenceMillis the announced silence, 0 to {@value BeatCodec#SILENCE_MILLIS_MAX}
 */
public record ForwardedSilenceAnnouncement(
    String sender, int session, char sequence, int silenceMillis) implements ClientFrame {
  /** Validates the duration. */
  public ForwardedSilenceAnnouncement {
    if (silenceMillis < 0 || silenceMillis > BeatCodec.SILENCE_MILLIS_MAX) {
      throw new IllegalArgumentException(
          "silenceMillis must be 0 to " + BeatCodec.SILENCE_MILLIS_MAX + ", was " + silenceMillis);
    }
  }
}
