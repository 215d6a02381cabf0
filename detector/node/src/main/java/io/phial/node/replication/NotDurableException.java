package io.phial.node.replication;

/**
 * A change is not durable: too few disks have it, so it may or may not take effect. The message is
 * for the caller.
 */
public final class NotDurableException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** Takes a sentence for the caller. */
  public NotDurableException(String message) {
    super(message, null, false, false);
  }
}
