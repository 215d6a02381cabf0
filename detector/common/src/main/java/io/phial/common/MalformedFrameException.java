package io.phial.common;

/**
 * Signals invalid network input. This is routine and changes no state: count it and drop the input.
 * Has no stack trace, so that floods of garbage stay cheap.
 */
public final class MalformedFrameException extends Exception {
  /** Why the input was rejected. */
  public enum Kind {
    /** Broken or hostile: no node of any version sends this. */
    MALFORMED,
    /** Over the size limit, so not parsed. */
    TOO_BIG,
    /** Sent by another cluster. */
    FOREIGN,
    /** Encrypted with an unknown key, or modified in transit. */
    WRONG_KEY,
    /** Seen before, or too old to tell. */
    REPLAYED,
    /** Uses a seal that this node is not configured to accept, such as plain text. */
    UNSEALED,
    /** A newer version or an unknown type: ignore it, its sender is not at fault. */
    UNKNOWN
  }

  private final Kind kind;

  /** Creates an exception of the given kind. */
  public MalformedFrameException(Kind kind, String message) {
    super(message, null, false, false);
    this.kind = kind;
  }

  /** Creates one of kind {@link Kind#MALFORMED}. */
  public MalformedFrameException(String message) {
    this(Kind.MALFORMED, message);
  }

  /** Why the input was rejected. */
  public Kind kind() {
    return kind;
  }
}
