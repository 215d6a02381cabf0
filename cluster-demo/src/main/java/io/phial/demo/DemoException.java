package io.phial.demo;

/** Thrown when the demo cannot reach a required state. */
public final class DemoException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Creates an exception with a message for the user. */
  public DemoException(String message) {
    super(message);
  }
}
