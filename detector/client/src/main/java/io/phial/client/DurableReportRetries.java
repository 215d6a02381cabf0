package io.phial.client;

import io.phial.client.DurableReport.Kind;
import io.phial.protocol.ProtocolTimes;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides which durable report a client repeats, and for how long. The transport sends it and
 * reports the answer. A new durable report replaces the pending one. Not thread-safe.
 */
final class DurableReportRetries {
  // A cluster that is down must not hold up every shutdown.
  private static final long UNREACHABLE_NANOS = 1_000_000_000L;

  private final ConnectionStatusTracker tracker;
  private final LongConsumer send;

  private @Nullable DurableReport pending;
  private long begunNanos;
  private boolean unreachable;
  // The confirmed silence, and a goodbye that is needed only if the pending silence fails.
  private @Nullable DurableReport silence;
  private @Nullable DurableReport goodbye;
  private boolean done;
  private HealthCheckState health = HealthCheckState.UNCHECKED;
  // The cluster has confirmed a failure, and the health check has not passed since.
  private boolean isReportedDead;

  // A failure was already confirmed when the pending durable report began. A pass does not make a
  // repeat a new failure.
  private boolean isRepeat;

  /** {@code send} gets the time, and sends the pending durable report or else a plain beat. */
  DurableReportRetries(ConnectionStatusTracker tracker, LongConsumer send) {

    this.tracker = tracker;
    this.send = send;
  }

  void add(DurableReport next, long nowNanos) {
    if (done || isLast() || goodbye != null) {
      next.confirmed().complete(false);
    } else if (next.kind() == Kind.GOODBYE && isSilent()) {
      next.confirmed().complete(true);
      done = true;
    } else if (next.kind() == Kind.GOODBYE && is(Kind.QUIET)) {
      goodbye = next;
    } else if (next.isLast() && isReportedDead) {
      next.confirmed().complete(true);
      done = true;
    } else if (next.kind() == Kind.GOODBYE && !health.isUp()) {
      add(new DurableReport(Kind.FAILURE, health.why(), () -> 0, next.confirmed(), ""), nowNanos);
    } else if (!health.isPassing() && next.kind() == Kind.QUIET) {
      // It counts as a beat.
      tracker.unconfirmed(next.name(), health.why());
      next.confirmed().complete(false);
    } else {
      settle(false);
      begin(next, nowNanos);
      if (is(Kind.QUIET) && next.silenceMillis() == 0) {
        settle(true);
      }
      send.accept(nowNanos);
    }
  }

  /** Takes each result of the health check. */
  void onHealth(HealthCheckState next, long nowNanos) {
    boolean recovers = next.isUp() && !health.isUp();
    health = next;
    isReportedDead &= next.isFailed();
    if (isFailureOwed() && !isReportedDead) {
      add(DurableReport.of(Kind.UNHEALTHY, next.why()), nowNanos);
    } else if (recovers && isFree()) {
      send.accept(nowNanos);
    }
  }

  private boolean isFree() {
    return !done && !isSilent() && !isPending();
  }

  /** Even a confirmed failure is repeated, because that shows that the program is still there. */
  private boolean isFailureOwed() {
    return health.isFailed() && isFree();
  }

  private void begin(DurableReport next, long nowNanos) {
    pending = next;
    isRepeat = isReportedDead;
    begunNanos = nowNanos;
    unreachable = false;
    silence = null;
  }

  private void settle(boolean confirmed) {
    if (pending != null) {
      done = pending.isLast();
      pending.confirmed().complete(confirmed);
      pending = null;
    }
  }

  void confirm() {
    silence = is(Kind.QUIET) ? pending : null;
    isReportedDead = isRepeat ? isReportedDead : is(Kind.UNHEALTHY) && health.isFailed();
    settle(true);
    if (goodbye != null) {
      goodbye.confirmed().complete(true);
      done = true;
    }
  }

  /** Gives up the pending durable report and warns. After a silence has failed, beats resume. */
  void fail(String why, long nowNanos) {
    if (pending == null) {
      return;
    }
    Kind kind = pending.kind();
    if (!isFailedCheck()) { // Its sender repeats it, and would flood the log.
      tracker.unconfirmed(pending.name(), why);
    }
    settle(false);
    if (kind == Kind.QUIET) {
      // Keep the deadline, so that close() does not wait twice.
      pending = goodbye;
      goodbye = null;
      send.accept(nowNanos);
    }
  }

  /** Records whether all nodes seem to be down, which shortens a goodbye or a handover. */
  void unreachable(boolean value) {
    unreachable = value && isLast() && !is(Kind.FAILURE) && !isRun();
  }

  void onWake(long nowNanos) {
    boolean isOver = is(Kind.QUIET) && silenceMillis() == 0;
    if (pending != null && (isOver || nowNanos - wakeAtNanos(nowNanos + 1) >= 0)) {
      fail(tracker.problem(), nowNanos);
    }
    if (isFailureOwed() && nowNanos - begunNanos >= ProtocolTimes.DURABLE_REPORT_NANOS) {
      add(DurableReport.of(Kind.UNHEALTHY, health.why()), nowNanos);
    }
  }

  /** Returns the earlier of the given time and that of the next deadline or repetition. */
  long wakeAtNanos(long otherNanos) {
    long dueNanos =
        begunNanos + (unreachable ? UNREACHABLE_NANOS : ProtocolTimes.DURABLE_REPORT_NANOS);
    return (pending != null || isFailureOwed()) && dueNanos - otherNanos < 0
        ? dueNanos
        : otherNanos;
  }

  HealthCheckState health() {
    return health;
  }

  @Nullable DurableReport pending() {
    return pending;
  }

  boolean isPending() {
    return pending != null;
  }

  boolean is(Kind kind) {
    return pending != null && pending.kind() == kind;
  }

  boolean isLast() {
    return pending != null && pending.isLast();
  }

  /** True for an agent's failed check, and for the repetition of a confirmed failure. */
  boolean isFailedCheck() {
    return is(Kind.FAILED_CHECK) || (is(Kind.UNHEALTHY) && isRepeat);
  }

  boolean isRun() {
    return is(Kind.RUN_START) || is(Kind.RUN_END);
  }

  boolean isFailure() {
    return is(Kind.FAILURE) || is(Kind.UNHEALTHY);
  }

  /** True if a beat would undo the pending durable report, or hide a failed health check. */
  boolean forbidsBeats() {
    return !health.isUp() || pending != null;
  }

  /** True if the client must send nothing, because of a silence or its health check. */
  boolean isIdle() {
    return pending == null && (isSilent() || !health.isUp());
  }

  boolean permitsResults() {
    return health.isUp() && isFree();
  }

  String how() {
    return pending == null ? "" : pending.how();
  }

  int silenceMillis() {
    return pending == null ? 0 : pending.silenceMillis();
  }

  /** True while a confirmed silence lasts. */
  boolean isSilent() {
    return silence != null && silence.silenceMillis() > 0;
  }

  /** True when the last durable report was confirmed or given up. */
  boolean isDone() {
    return done;
  }
}
