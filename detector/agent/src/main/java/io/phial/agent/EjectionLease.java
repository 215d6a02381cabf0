package io.phial.agent;

import io.phial.common.Nanos;
import io.phial.protocol.CheckResults;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * Holds the lease that ejects a failing program from its Service, for as long as the nodes renew
 * it. Without an answer from them, the program serves. Thread-safe.
 */
final class EjectionLease {
  static final String SERVING = "serving";
  static final String EJECTED = "ejected";
  static final String REFUSED = "not ejected: its group cannot spare it";
  static final String UNANSWERED = "not ejected: no node has answered";

  /** Asks the nodes. Blocks. */
  interface Nodes {
    /** Returns for how many milliseconds the pod may stay out, given dead, failing or well. */
    long ask(String state, boolean isEjected) throws IOException;
  }

  private static final String WELL = "well";

  private final int failuresMax;
  private final long delayNanos;
  private final Nodes nodes;
  private final Executor thread;
  private final LongSupplier clock;
  private final Log log;
  private CheckResults results = CheckResults.none(1);
  private boolean keepsFailing;
  private boolean isAsking;
  private long startNanos;
  private long untilNanos;
  private String note = SERVING;

  /**
   * Creates it for a program that is well.
   *
   * @param failuresMax so many failed checks in a row make the program DEAD
   * @param delay how long after each start its pod stays unready in any case
   * @param thread runs one task for as long as the program is sick
   */
  EjectionLease(
      int failuresMax, Duration delay, Nodes nodes, Executor thread, LongSupplier clock, Log log) {
    this.failuresMax = failuresMax;
    this.delayNanos = delay.toNanos();
    this.nodes = nodes;
    this.thread = thread;
    this.clock = clock;
    this.log = log;
    untilNanos = clock.getAsLong();
    startNanos = untilNanos;
  }

  /** Takes a check, which has passed if the problem is empty. Never blocks. */
  synchronized void onCheck(String problem) {
    results = results.after(problem);
    keepsFailing = results.keepsFailing(keepsFailing);
    if (state().equals(WELL)) {
      untilNanos = clock.getAsLong();
    } else if (!isAsking) {
      isAsking = true;
      thread.execute(this::keepAsking);
    }
  }

  /** Forgets the checks of a program that has ended. */
  synchronized void onEnd() {
    results = CheckResults.none(1);
    keepsFailing = false;
    untilNanos = clock.getAsLong();
    startNanos = untilNanos;
  }

  synchronized boolean isDelayed() {
    return clock.getAsLong() - startNanos < delayNanos;
  }

  synchronized boolean isEjected() {
    return clock.getAsLong() - untilNanos < 0;
  }

  /** Says whether the program is ejected, or why not. */
  synchronized String note() {
    return note;
  }

  private synchronized String state() {
    if (results.failuresInARow() >= failuresMax) {
      return "dead";
    }
    return keepsFailing ? "failing" : WELL;
  }

  private void keepAsking() {
    long askedNanos = clock.getAsLong();
    while (ask() && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(askedNanos + Nanos.SECOND - clock.getAsLong());
      askedNanos = clock.getAsLong();
    }
  }

  /** Asks once, and returns whether to go on. The last request returns the grant. */
  boolean ask() {
    String state = state();
    long askedNanos = clock.getAsLong();
    try {
      return onAnswer(state, askedNanos + nodes.ask(state, isEjected()) * Nanos.MILLI, REFUSED, "");
    } catch (IOException | RuntimeException e) {
      return onAnswer(state, until(), UNANSWERED, String.valueOf(e.getMessage()));
    }
  }

  private synchronized long until() {
    return untilNanos;
  }

  private synchronized boolean onAnswer(String asked, long endNanos, String ifNot, String problem) {
    boolean isWell = state().equals(WELL);
    untilNanos = isWell ? clock.getAsLong() : endNanos;
    isAsking = !(isWell && asked.equals(WELL));
    String next = isEjected() ? EJECTED : ifNot;
    next = isWell ? SERVING : next;
    if (!next.equals(note)) {
      note = next;
      log.line("ejection", "state", note, "problem", problem.isEmpty() ? "none" : problem);
    }
    return isAsking;
  }
}
