package io.phial.core.wire;

import io.phial.core.wire.MalformedFrameException.Kind;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Tells a node why its frames are not taken. Whoever is set up wrongly cannot open any other
 * answer, so this one is in plain text: {@value #MAGIC}, then one byte for the reason. Anybody can
 * forge it, so a node that has met others only reports it.
 */
public final class GossipRefusalReply {
  private static final String MAGIC = "PHIAL-NO";
  private static final byte[] PREFIX = MAGIC.getBytes(StandardCharsets.US_ASCII);
  private static final Kind[] REASONS = {Kind.FOREIGN, Kind.WRONG_KEY, Kind.UNSEALED};

  /** Its length. */
  public static final int BYTES = 9;

  private GossipRefusalReply() {}

  /** The bytes for a reason; null when it is not one that the sender's settings can cause. */
  public static byte @Nullable [] encode(Kind reason) {
    int code = Arrays.asList(REASONS).indexOf(reason);
    if (code < 0) {
      return null;
    }
    byte[] bytes = Arrays.copyOf(PREFIX, BYTES);
    bytes[BYTES - 1] = (byte) code;
    return bytes;
  }

  /** The reason, or null when the bytes are no refusal. */
  public static @Nullable Kind decode(byte[] bytes) {
    boolean refusal =
        bytes.length == BYTES && Arrays.equals(bytes, 0, BYTES - 1, PREFIX, 0, PREFIX.length);
    int code = refusal ? bytes[BYTES - 1] : -1;
    return code >= 0 && code < REASONS.length ? REASONS[code] : null;
  }
}
