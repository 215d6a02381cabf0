package io.phial.node.auth;

/** A token was not accepted. The message is one line of ASCII for the peer, without the token. */
public final class AuthenticationException extends RuntimeException {
  private final int retryAfterMillis;

  /** The token is invalid. */
  public AuthenticationException(String reason) {
    this(reason, 0);
  }

  /** The token could not be checked now, so the caller should try again. */
  public AuthenticationException(String reason, int retryAfterMillis) {
    super(reason, null, false, false);
    this.retryAfterMillis = retryAfterMillis;
  }

  /** Returns how long to wait before trying the same token again, or 0 if it is invalid. */
  public int retryAfterMillis() {
    return retryAfterMillis;
  }
}
