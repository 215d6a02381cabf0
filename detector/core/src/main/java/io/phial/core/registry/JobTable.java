package io.phial.core.registry;

import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The jobs of a shard, stored beside the rows so that other clients need no room for them. Tracks
 * which jobs have a beat that is not saved yet. Use it only on the shard's thread.
 *
 * <p>A job's row never has the flag {@code DECLARED}. That keeps it off the fast path of beats and
 * away from the {@link IntervalAdjuster}.
 */
public final class JobTable {
  // Answers for other clients without boxing their row.
  private final BitSet rows = new BitSet();
  private final Map<Integer, Job> jobs = new HashMap<>();
  private final Set<Integer> unsaved = new LinkedHashSet<>();

  JobTable() {}

  /** Returns the number of jobs. */
  public int size() {
    return jobs.size();
  }

  /** Visits the row of every job. */
  public void forEachRow(IntConsumer visitor) {
    rows.stream().forEach(visitor);
  }

  /** Visits jobs that beat since their last visit, oldest first. */
  public void takeUnsaved(IntConsumer visitor) {
    if (!unsaved.isEmpty()) {
      unsaved.forEach(visitor::accept);
      unsaved.clear();
    }
  }

  /** Returns whether the row belongs to a job. */
  public boolean contains(int row) {
    return rows.get(row);
  }

  @Nullable Job of(int row) {
    return contains(row) ? jobs.get(row) : null;
  }

  /** Returns a job's declared interval; 0 if it is learned or the client is not a job. */
  long intervalNanos(int row) {
    Job job = of(row);
    return job == null ? 0 : job.intervalNanos;
  }

  long graceNanos(int row) {
    Job job = of(row);
    return job == null ? 0 : job.graceNanos;
  }

  /** A job keeps its schedule when it registers again without an interval. */
  ClientSpec completed(int row, ClientSpec spec) {
    Job job = of(row);
    if (spec.intervalNanos() > 0 || job == null || job.intervalNanos == 0) {
      return spec;
    }
    return spec.withProfile(spec.profile(), job.intervalNanos)
        .withGrace(spec.graceNanos() > 0 ? spec.graceNanos() : job.graceNanos)
        .withRuns(job.cron, spec.runNanosMax() > 0 ? spec.runNanosMax() : job.runNanosMax);
  }

  void declare(int row, ClientSpec spec) {
    if (!spec.isJob()) {
      remove(row);
      return;
    }
    rows.set(row);
    jobs.computeIfAbsent(row, absent -> new Job()).declare(spec);
  }

  void beat(int row, long atNanos) {
    Job job = of(row);
    if (job != null) {
      job.beat(atNanos);
      unsaved.add(row);
    }
  }

  void moved(int from, int to) {
    if (contains(from)) {
      rows.clear(from);
      rows.set(to);
      jobs.put(to, jobs.remove(from));
      if (unsaved.remove(from)) {
        unsaved.add(to);
      }
    }
  }

  void remove(int row) {
    if (contains(row)) {
      rows.clear(row);
      jobs.remove(row);
      unsaved.remove(row);
    }
  }
}
