package io.phial.node.ingress;

import io.phial.node.auth.AuthenticationException;

/**
 * Why a caller may not go on.
 *
 * @param kind selects the protocol's error code
 * @param reason one line for the caller, without its token
 * @param retryAfterMillis above 0 only if the node is busy
 */
public record Denial(Kind kind, String reason, int retryAfterMillis) {
  /** The caller sent neither a token nor a certificate. */
  public static final Denial NO_CREDENTIALS =
      new Denial(Kind.MISSING, "a token or client certificate is required", 0);

  /** What was wrong with the credentials. */
  public enum Kind {
    /** There were none. */
    MISSING,
    /** They are forged, malformed or expired. */
    INVALID,
    /** They are valid, but lack the right. */
    FORBIDDEN,
    /** The node cannot check them now. */
    BUSY
  }

  /** Translates a failure of the authenticator. */
  public static Denial of(Throwable failure) {
    if (!(failure instanceof AuthenticationException known)) {
      return new Denial(Kind.BUSY, "busy", 1_000);
    }
    int millis = known.retryAfterMillis();
    return new Denial(
        millis > 0 ? Kind.BUSY : Kind.INVALID, String.valueOf(known.getMessage()), millis);
  }

  /** Returns the kind and the reason as one line. */
  public String text() {
    return switch (kind) {
      case MISSING, INVALID -> "unauthorized: " + reason;
      case FORBIDDEN -> "forbidden: " + reason;
      case BUSY -> reason + ", retry after " + retryAfterMillis + " ms";
    };
  }
}
