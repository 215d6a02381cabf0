package io.phial.client;

import io.phial.core.wire.Endpoint;
import org.jspecify.annotations.Nullable;

/** Which hints to go to another node a client with a connection follows. Not thread-safe. */
final class RedirectPolicy {
  private static final String MOVED = "MOVED ";
  // Nodes whose views differ must not send a client to and fro.
  private static final long FOLLOW_AGAIN_NANOS = 10_000_000_000L;

  private boolean followed;
  private long followedNanos;

  /** True for a line that is a hint. */
  static boolean isHint(String line) {
    return line.startsWith(MOVED);
  }

  /** Where to go by a hint, or null to stay with the node in use. */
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
