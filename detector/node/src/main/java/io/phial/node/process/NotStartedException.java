package io.phial.node.process;

/** A command could not be started. The message has the cause, but not the command. */
public final class NotStartedException extends Exception {
  private final boolean isMissing;

  NotStartedException(String cause, boolean isMissing) {
    super(cause);
    this.isMissing = isMissing;
  }

  /** Returns the exit code that a shell would give: 127 for a missing file, or else 126. */
  public int exitCode() {
    return isMissing ? 127 : 126;
  }
}
