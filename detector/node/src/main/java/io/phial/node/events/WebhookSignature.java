package io.phial.node.events;

import java.nio.charset.StandardCharsets;
import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Signs webhook requests so that receivers can verify their origin and age. The signature is {@code
 * v1=} plus the hexadecimal HMAC-SHA256 (RFC 2104) of the timestamp header, a full stop and the raw
 * body, keyed with the shared secret. Stateless and thread-safe.
 */
public final class WebhookSignature {
  /** Header with the send time in Unix seconds. */
  public static final String TIMESTAMP_HEADER = "phial-timestamp";

  /** Header of the signature. */
  public static final String SIGNATURE_HEADER = "phial-signature";

  private static final String ALGORITHM = "HmacSHA256";

  private WebhookSignature() {}

  /**
   * The signature header's value.
   *
   * @param secret 1 byte or more
   * @param timestamp the timestamp header's value
   */
  public static String of(byte[] secret, String timestamp, byte[] body) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(secret, ALGORITHM));
      mac.update(timestamp.getBytes(StandardCharsets.US_ASCII));
      mac.update((byte) '.');
      return "v1=" + HexFormat.of().formatHex(mac.doFinal(body));
    } catch (NoSuchAlgorithmException | InvalidKeyException e) {
      throw new IllegalStateException("cannot initialise " + ALGORITHM, e);
    }
  }
}
