package io.phial.node.memory;

/** Too few disks have a change, so it may or may not take effect. The message is for the caller. */
public final class NotKeptException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** Takes a sentence for the caller. */
  public NotKeptException(String message) {
    super(message, null, false, false);
  }
}
