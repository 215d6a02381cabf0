package io.phial.agent;

import io.phial.common.Nanos;
import io.phial.protocol.CheckResults;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * Holds the lease that ejects a failing program from its Service, or the one that keeps it there,
 * for as long as the nodes renew it. Without a lease, the pod's own probe decides. Thread-safe.
 */
final class EjectionLease {
  static final String SERVING = "serving";
  static final String EJECTED = "ejected";
  static final String KEPT = "not ejected: no pod of its workload is well";
  static final String REFUSED = "left to its own probe: its workload cannot spare it";
  static final String UNANSWERED = "left to its own probe: no node has answered";

  /** For how long a pod may stay out of its Service, or else in it. */
  record Grant(long ejectMillis, long keepMillis) {}

  /** Asks the nodes. Blocks. */
  interface Nodes {
    /** Takes the state dead, failing or well. */
    Grant ask(String state, boolean isEjected) throws IOException;
  }

  private static final String WELL = "well";
  private static final String DEAD = "dead";

  private final int failuresMax;
  private final Nodes nodes;
  private final Executor thread;
  private final LongSupplier clock;
  private final Log log;
  private CheckResults results = CheckResults.none(1);
  private boolean keepsFailing;
  private boolean isAsking;
  private boolean hasPassed;
  private long ejectedUntilNanos;
  private long keptUntilNanos;
  private String note = SERVING;

  /**
   * Creates it for a program that is well.
   *
   * @param failuresMax so many failed checks in a row make the program DEAD
   * @param thread runs one task for as long as the program is sick
   */
  EjectionLease(int failuresMax, Nodes nodes, Executor thread, LongSupplier clock, Log log) {
    this.failuresMax = failuresMax;
    this.nodes = nodes;
    this.thread = thread;
    this.clock = clock;
    this.log = log;
    release();
  }

  /** Takes a check. Failures before the first success are a start, not a sickness. Never blocks. */
  synchronized void onCheck(boolean isGood) {
    hasPassed |= isGood;
    results = results.after((isGood || !hasPassed) ? "" : "failed");
    keepsFailing = results.keepsFailing(keepsFailing);
    if (!state().equals(DEAD)) {
      keptUntilNanos = clock.getAsLong();
    }
    if (state().equals(WELL)) {
      release();
    } else if (!isAsking) {
      isAsking = true;
      thread.execute(this::keepAsking);
    }
  }

  /** Forgets all checks. */
  synchronized void reset() {
    results = CheckResults.none(1);
    keepsFailing = false;
    release();
  }

  private synchronized void release() {
    ejectedUntilNanos = clock.getAsLong();
    keptUntilNanos = ejectedUntilNanos;
  }

  synchronized boolean isEjected() {
    return clock.getAsLong() - ejectedUntilNanos < 0;
  }

  synchronized boolean isKept() {
    return clock.getAsLong() - keptUntilNanos < 0;
  }

  /** Says whether the program is ejected, or why not. */
  synchronized String note() {
    return note;
  }

  private synchronized String state() {
    if (results.failuresInARow() >= failuresMax) {
      return DEAD;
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
      return onGrant(state, askedNanos, nodes.ask(state, isEjected()));
    } catch (IOException | RuntimeException e) {
      return settle(state, UNANSWERED, String.valueOf(e.getMessage()));
    }
  }

  private synchronized boolean onGrant(String asked, long askedNanos, Grant grant) {
    ejectedUntilNanos = askedNanos + grant.ejectMillis * Nanos.MILLI;
    keptUntilNanos = askedNanos + (state().equals(DEAD) ? grant.keepMillis * Nanos.MILLI : 0);
    return settle(asked, REFUSED, "none");
  }

  private synchronized boolean settle(String asked, String withoutLease, String problem) {
    boolean isWell = state().equals(WELL);
    String next = isKept() ? KEPT : withoutLease;
    if (isWell) {
      release();
      next = SERVING;
    } else if (isEjected()) {
      next = EJECTED;
    }
    if (!next.equals(note)) {
      note = next;
      log.line("ejection", "state", note, "problem", problem);
    }
    isAsking = !(isWell && asked.equals(WELL));
    return isAsking;
  }
}
