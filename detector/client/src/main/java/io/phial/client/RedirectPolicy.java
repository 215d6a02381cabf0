package io.phial.client;

import io.phial.Endpoint;
import org.jspecify.annotations.Nullable;

/** Decides which redirects a TCP client follows. Not thread-safe. */
final class RedirectPolicy {
  private static final String MOVED = "MOVED ";
  // Keeps nodes with different views from bouncing a client back and forth.
  private static final long FOLLOW_AGAIN_NANOS = 10_000_000_000L;

  private boolean followed;
  private long followedNanos;

  /** True if the line is a redirect. */
  static boolean isHint(String line) {
    return line.startsWith(MOVED);
  }

  /** Returns the redirect target, or null to stay on the current node. */
  @Nullable Endpoint follow(String hint, Endpoint inUse, long nowNanos) {
    Endpoint named;
    try {
      named = Endpoint.parse(hint.substring(MOVED.length()));
    } catch (IllegalArgumentException e) {
      return null;
    }
    boolean lately = followed && nowNanos - followedNanos < FOLLOW_AGAIN_NANOS;
    if (lately || named.equals(inUse) || !NodeAddresses.isLiteral(named.host())) {
      return null;
    }
    followed = true;
    followedNanos = nowNanos;
    return named;
  }
}
