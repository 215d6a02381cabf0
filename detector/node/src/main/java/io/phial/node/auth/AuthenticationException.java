package io.phial.node.auth;

/** A token was not accepted. The message is one line of ASCII for the peer, without the token. */
public final class AuthenticationException extends RuntimeException {
  private static final int REASON_CHARS_MAX = 400;

  private final int retryAfterMillis;

  /** The token is invalid. */
  public AuthenticationException(String reason) {
    this(reason, 0);
  }

  /** The token could not be checked now, so the caller should try again. */
  public AuthenticationException(String reason, int retryAfterMillis) {
    super(oneLine(reason), null, false, false);
    this.retryAfterMillis = retryAfterMillis;
  }

  /** Makes text harmless that quotes a claim or a provider. */
  static String oneLine(String text) {
    return text.substring(0, Math.min(text.length(), REASON_CHARS_MAX)).replaceAll("[^ -~]", "?");
  }

  /** Returns how long to wait before trying the same token again, or 0 if it is invalid. */
  public int retryAfterMillis() {
    return retryAfterMillis;
  }
}
