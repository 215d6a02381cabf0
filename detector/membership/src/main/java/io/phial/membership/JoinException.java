package io.phial.membership;

/** A member could not join. The message says what to do. */
public final class JoinException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Creates an exception without a cause. */
  public JoinException(String message) {
    super(message);
  }

  /** Creates an exception with its cause. */
  public JoinException(String message, Throwable cause) {
    super(message, cause);
  }
}
