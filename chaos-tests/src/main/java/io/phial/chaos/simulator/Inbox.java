package io.phial.chaos.simulator;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The input and the timers of one process. While it is frozen, they wait. Afterwards each source is
 * read in its own order, and the sources in any order. While its processor is busy, they take
 * turns.
 */
final class Inbox {
  /** The time that a task takes to reach another thread. */
  private static final long HOP_NANOS = 20_000;

  /** A socket, a timer or the queue of a thread. */
  final class Source {
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>(1);

    /** Runs a task now, unless the process is frozen or earlier tasks wait. */
    void arrive(Runnable task) {
      if (hasEnded) {
        return;
      }
      if (!isFrozen && !isBusy() && tasks.isEmpty()) {
        task.run();
        return;
      }
      if (tasks.isEmpty()) {
        (isFrozen ? unread : ready).add(this);
      }
      tasks.add(task);
      planTurn();
    }

    /** Runs a task after the present call has returned. */
    void post(Runnable task) {
      later(HOP_NANOS, task);
    }

    void later(long nanos, Runnable task) {
      time.later(nanos, () -> arrive(task));
    }

    /** Runs the tasks that have waited. */
    void drain() {
      while (isRunning() && !tasks.isEmpty()) {
        tasks.remove().run();
      }
      if (isFrozen && !tasks.isEmpty()) {
        unread.add(this);
      }
    }
  }

  private final Scheduler time;
  private final List<Source> unread = new ArrayList<>();
  private final ArrayDeque<Source> ready = new ArrayDeque<>();
  private long busyUntilNanos;
  private boolean isTurnPlanned;
  private boolean isFrozen;
  private boolean hasEnded;

  Inbox(Scheduler time) {
    this.time = time;
  }

  Source source() {
    return new Source();
  }

  /** Returns the time inside the present task, which includes what that has spent. */
  long now() {
    return Math.max(time.now(), busyUntilNanos);
  }

  /** Keeps the processor busy for a time. */
  void spend(long nanos) {
    busyUntilNanos = now() + nanos;
  }

  private boolean isBusy() {
    return busyUntilNanos > time.now() || isTurnPlanned;
  }

  private void planTurn() {
    if (!isTurnPlanned && !ready.isEmpty()) {
      isTurnPlanned = true;
      time.later(now() - time.now(), this::takeTurn);
    }
  }

  private void takeTurn() {
    Source next = ready.remove();
    if (isFrozen) {
      unread.add(next);
    } else if (!hasEnded) {
      Runnable task = next.tasks.remove();
      if (!next.tasks.isEmpty()) {
        ready.add(next);
      }
      task.run();
    }
    isTurnPlanned = false;
    planTurn();
  }

  /** Starts a timer. */
  void later(long nanos, Runnable task) {
    source().later(nanos, task);
  }

  /** Repeats a task with a fixed delay. */
  void every(long nanos, Runnable task) {
    repeat(source(), nanos, task);
  }

  private static void repeat(Source timer, long nanos, Runnable task) {
    timer.later(
        nanos,
        () -> {
          repeat(timer, nanos, task);
          task.run();
        });
  }

  void freeze() {
    isFrozen = true;
  }

  /** Continues, and reads all sources within the given time. */
  void thaw(RandomGenerator random, long withinNanos) {
    isFrozen = false;
    unread.forEach(source -> time.later(random.nextLong(withinNanos), source::drain));
    unread.clear();
  }

  void end() {
    hasEnded = true;
  }

  boolean hasEnded() {
    return hasEnded;
  }

  boolean isRunning() {
    return !isFrozen && !hasEnded;
  }
}
