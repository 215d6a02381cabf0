package io.phial.protocol;

import java.util.Locale;

/**
 * Says that a program does not pass the check of its agent. It is never a beat, so it can register
 * a client but cannot make one ALIVE. Immutable.
 *
 * @param state what the checker concludes
 * @param waitMillis how much longer a STARTING program may take, 0 to 24 h
 * @param cause why the check fails
 */
public record FailedCheck(State state, int waitMillis, String cause) {
  /** What the checker concludes. The order gives the codes between nodes, so only append. */
  public enum State {

    /** The program has not answered yet, and still has time. */
    STARTING,
    /** The program has stopped answering. Its silence decides. */
    SILENT,
    /** The program has exited, or never came up. */
    FAILED,
    /** The program was stopped on purpose while it was starting. */
    CANCELLED
  }

  /** Returns the end of a {@code DOWN} line. The cause comes last, because it has spaces. */
  public String encode() {
    return "state="
        + state.name().toLowerCase(Locale.ROOT)
        + (waitMillis > 0 ? " wait=" + waitMillis + "ms" : "")
        + " reason="
        + LineParser.reason(cause);
  }
}
