package io.phial.core.wire;

/**
 * An announcement of silence that arrived at one node and belongs to another.
 *
 * @param sender the node that forwards
 * @param session the client's session
 * @param sequence the low 16 bits of its counter
 * @param silenceMillis how long nothing will be heard of it, 0 to {@value
 *     BeatCodec#SILENCE_MILLIS_MAX}
 */
public record ForwardedSilenceAnnouncement(
    String sender, int session, char sequence, int silenceMillis) implements Frame {
  /** Checks the silence. */
  public ForwardedSilenceAnnouncement {
    if (silenceMillis < 0 || silenceMillis > BeatCodec.SILENCE_MILLIS_MAX) {
      throw new IllegalArgumentException(
          "silenceMillis must be 0 to " + BeatCodec.SILENCE_MILLIS_MAX + ", was " + silenceMillis);
    }
  }
}
