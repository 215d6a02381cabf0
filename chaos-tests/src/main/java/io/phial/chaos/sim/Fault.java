package io.phial.chaos.sim;

/**
 * A temporary fault.
 *
 * @param text for the narration
 * @param start injects the fault
 * @param end ends it; killed nodes come back
 * @param crash true if the fault only removes nodes, which the others must detect while it lasts
 */
record Fault(String text, Runnable start, Runnable end, boolean crash) {
  Fault(String text, Runnable start, Runnable end) {
    this(text, start, end, false);
  }
}
