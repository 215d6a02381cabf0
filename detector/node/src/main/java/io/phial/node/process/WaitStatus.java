package io.phial.node.process;

/**
 * How a command ended.
 *
 * @param code as a shell shows it, so 128 plus the number of a signal
 * @param signal the one that killed the command, or 0
 */
public record WaitStatus(int code, int signal) {
  private static final int SIGNALLED = 128;

  /** Returns the status of a command that exited by itself. */
  public static WaitStatus exited(int code) {
    return new WaitStatus(code, 0);
  }

  static WaitStatus killed(int signal) {
    return new WaitStatus(SIGNALLED + signal, signal);
  }
}
