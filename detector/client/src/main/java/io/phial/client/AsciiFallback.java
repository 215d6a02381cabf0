package io.phial.client;

import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/**
 * A node of 0.3.0 refuses every TCP line that is not ASCII. A reason with question marks is better
 * than a failure that is never reported, so after such a refusal the client sends only ASCII. Not
 * thread-safe.
 */
final class AsciiFallback {
  /** Newer nodes give none of these replies to a line of ours. */
  private static final Pattern REFUSAL =
      Pattern.compile(
          "ERR (id must be one word of|a key must not|payload must be printable ASCII"
              + "|(GONE|BYE) must be followed|expected (CHECKS|DOWN))");

  private final boolean isPossible;
  private boolean isActive;

  AsciiFallback(String id) {
    // Question marks in the id would name another client.
    isPossible = StandardCharsets.US_ASCII.newEncoder().canEncode(id);
  }

  /** Returns true if the node has refused our text, so that the connection must start over. */
  boolean onError(String reply) {
    boolean isRefusal = REFUSAL.matcher(reply).lookingAt();
    isActive |= isRefusal && isPossible;
    return isRefusal;
  }

  byte[] apply(byte[] lines) {
    return isActive
        ? new String(lines, StandardCharsets.UTF_8).getBytes(StandardCharsets.US_ASCII)
        : lines;
  }
}
