package io.phial.membership.wire;

import io.phial.common.MalformedFrameException.Kind;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Tells a node why its frames are rejected. A misconfigured node cannot decode a sealed reply, so
 * this one is unencrypted: {@value #MAGIC}, then one byte for the reason. It can be forged, so a
 * node that has already found peers only reports it.
 */
public final class GossipRefusalReply {
  private static final String MAGIC = "PHIAL-NO";
  private static final byte[] PREFIX = MAGIC.getBytes(StandardCharsets.US_ASCII);
  private static final Kind[] REASONS = {Kind.FOREIGN, Kind.WRONG_KEY, Kind.UNSEALED};

  /** Length of the reply. */
  public static final int BYTES = 9;

  private GossipRefusalReply() {}

  /** Encodes a reply, or returns null if the reason is not a configuration mismatch. */
  public static byte @Nullable [] encode(Kind reason) {
    int code = Arrays.asList(REASONS).indexOf(reason);
    if (code < 0) {
      return null;
    }
    byte[] bytes = Arrays.copyOf(PREFIX, BYTES);
    bytes[BYTES - 1] = (byte) code;
    return bytes;
  }

  /** Decodes the reason, or returns null if the bytes are not a refusal. */
  public static @Nullable Kind decode(byte[] bytes) {
    boolean refusal =
        bytes.length == BYTES && Arrays.equals(bytes, 0, BYTES - 1, PREFIX, 0, PREFIX.length);
    int code = refusal ? bytes[BYTES - 1] : -1;
    return code >= 0 && code < REASONS.length ? REASONS[code] : null;
  }
}
