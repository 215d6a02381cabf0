package io.phial.node.process;

/**
 * How a command ended.
 *
 * @param code as a shell shows it, so 128 plus the number of a signal
 * @param signal the one that killed the command, or 0
 */
public record ExitStatus(int code, int signal) {
  private static final int SIGNALLED = 128;

  /** Returns the status of a command that exited by itself. */
  public static ExitStatus exited(int code) {
    return new ExitStatus(code, 0);
  }

  static ExitStatus killed(int signal) {
    return new ExitStatus(SIGNALLED + signal, signal);
  }
}
