package io.phial.core.check;

import static io.phial.common.Nanos.MILLI;

import io.phial.common.Nanos;
import io.phial.protocol.CheckResults;

/** The last 64 checks of one service, and what they say. Not thread-safe. */
public final class CheckWindow {
  /** A service is unsteady while its last 16 checks have failed in two stretches. */
  private static final long RECENT = 0xFFFF;

  private CheckResults results;
  private long atNanos;
  private long failingSinceNanos;

  /** Negative until it is known for the present failures in a row. */
  private long gapNanos = -1;

  private boolean keepsFailing;
  private String summary = "";
  private long summaryCount;

  CheckWindow(CheckResults results, long atNanos, long failingSinceNanos, boolean keepsFailing) {
    this.results = results;
    this.atNanos = atNanos;
    this.failingSinceNanos = failingSinceNanos;
    this.keepsFailing = keepsFailing;
  }

  /** Takes later results, of which the latest began at this instant. */
  void update(CheckResults next, long latestNanos) {
    int inARow = next.failuresInARow();
    long added = next.count() - results.count();
    long sinceNanos = latestNanos - (inARow - 1L) * next.periodMillis() * MILLI;
    boolean goesOn = isFailing() && added > 0 && inARow >= Math.min(added + 1, Long.SIZE);
    failingSinceNanos = goesOn ? failingSinceNanos : sinceNanos;
    gapNanos = goesOn ? gapNanos : -1;
    results = next;
    atNanos = latestNanos;
    keepsFailing = next.keepsFailing(keepsFailing);
  }

  /** Notes that the checks keep their period. Their results can be read late, but never early. */
  void onRegularResults(long waitedNanos) {
    long sinceNanos = atNanos - (results.failuresInARow() - 1L) * results.periodMillis() * MILLI;
    long earliestNanos = sinceNanos - waitedNanos;
    if (gapNanos >= 0) {
      earliestNanos = Nanos.later(earliestNanos, failingSinceNanos - gapNanos);
    }
    failingSinceNanos = Nanos.earlier(failingSinceNanos, sinceNanos);
    gapNanos = Math.max(0, failingSinceNanos - earliestNanos);
  }

  /** Notes that calls were missing amid the present failures. The service may have been well. */
  void onMissingCalls() {
    gapNanos = gapNanos() + atNanos - failingSinceNanos;
    failingSinceNanos = atNanos;
  }

  /** Notes for how long there was no check before the latest, if that one began the failures. */
  void onGap(long nanos) {
    gapNanos = gapNanos < 0 ? nanos : gapNanos;
  }

  /** Returns how long before {@link #failingSinceNanos} the service may have begun to fail. */
  public long gapNanos() {
    return Math.max(0, gapNanos);
  }

  /**
   * Counts the checks up to a beat as passed. Every failure is reported and saved, but a healthy
   * service sends only beats. The result of the last check may still be on its way.
   */
  void onBeat(long beatNanos) {
    long periodNanos = results.periodMillis() * MILLI;
    long passed = (beatNanos - atNanos) / periodNanos - 1;
    if (passed > 0) {
      long failed = passed < Long.SIZE ? results.failed() << passed : 0;
      update(
          new CheckResults(
              results.count() + passed, failed, results.periodMillis(), results.cause()),
          atNanos + passed * periodNanos);
    }
  }

  /** Returns the results of the last 64 checks. */
  public CheckResults results() {
    return results;
  }

  long atNanos() {
    return atNanos;
  }

  /** Returns whether the latest check has failed. */
  public boolean isFailing() {
    return results.failuresInARow() > 0;
  }

  /** Returns since when the service has failed every check, without a call that is missing. */
  public long failingSinceNanos() {
    return failingSinceNanos;
  }

  /** Returns when the trouble began that the window shows. */
  public long troubleSinceNanos() {
    return keepsFailing
        ? atNanos - (checksSinceFirstFailure() - 1L) * results.periodMillis() * MILLI
        : isFailing() ? failingSinceNanos : atNanos;
  }

  /** Returns whether the service fails again and again between successes. */
  public boolean keepsFailing() {
    return keepsFailing;
  }

  /** Returns whether the service has failed too recently to count as well. */
  public boolean isUnsteady() {
    return isFailing() || CheckResults.stretches(results.failed() & RECENT) > 1;
  }

  private int checksSinceFirstFailure() {
    return Long.SIZE - Long.numberOfLeadingZeros(results.failed());
  }

  /** Says what has happened to a service that is unsteady or keeps failing. */
  public String describe() {
    if (isFailing() && !keepsFailing) {
      return results.describe();
    }
    return (keepsFailing ? "keeps failing: " : "")
        + (Long.bitCount(results.failed()) + " of its last " + checksSinceFirstFailure())
        + (" checks failed; last failure: " + results.cause());
  }

  /** As {@link #describe}, in words that change only every 64 checks. Alerts are saved. */
  public String summary() {
    if (summary.isEmpty() || Math.abs(results.count() - summaryCount) >= Long.SIZE) {
      summary = describe();
      summaryCount = results.count();
    }
    return summary;
  }
}
