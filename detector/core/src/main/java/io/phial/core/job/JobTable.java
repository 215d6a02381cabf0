package io.phial.core.job;

import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The jobs of a shard, stored beside the rows so that services need no room for them. Tracks which
 * jobs have a change that is not saved yet. Use it only on the shard's thread.
 */
public final class JobTable {
  // Answers for other clients without boxing their row.
  private final BitSet rows = new BitSet();
  private final Map<Integer, Job> jobs = new HashMap<>();
  private final Set<Integer> unsaved = new LinkedHashSet<>();

  private Map<String, Schedule> expected = Map.of();

  /** Creates an empty table. */
  public JobTable() {}

  /** Sets the schedules that operators expect, by id. */
  public void expect(Map<String, Schedule> schedules) {
    expected = schedules;
  }

  /** Returns whether an operator has given any id a schedule. */
  public boolean isAnyExpected() {
    return !expected.isEmpty();
  }

  /** Returns the schedule that an operator has given an id, or null. */
  public @Nullable Schedule expectedSchedule(String id) {
    return expected.get(id);
  }

  /** An operator's schedule replaces the one that a job declares. */
  public ClientSpec scheduled(ClientSpec spec) {
    Schedule schedule = expected.get(spec.id());
    return schedule == null || schedule.isOf(spec) ? spec : spec.withSchedule(schedule);
  }

  /** Returns the number of jobs. */
  public int size() {
    return jobs.size();
  }

  /** Returns the rows of the jobs that pass a test, which gets each job and its row. */
  public int[] rows(BiPredicate<Job, Integer> isWanted) {
    return jobs.entrySet().stream()
        .filter(it -> isWanted.test(it.getValue(), it.getKey()))
        .mapToInt(Map.Entry::getKey)
        .toArray();
  }

  /** Visits the row of every job. */
  public void forEachRow(IntConsumer visitor) {
    rows.stream().forEach(visitor);
  }

  /** Adds the ids of the jobs that have changed since the last call, oldest first. */
  public void takeUnsaved(Collection<String> ids, IntFunction<String> idOfRow) {
    if (!unsaved.isEmpty()) {
      unsaved.forEach(row -> ids.add(idOfRow.apply(row)));
      unsaved.clear();
    }
  }

  /** Returns whether the row belongs to a job. */
  public boolean contains(int row) {
    return rows.get(row);
  }

  /** Returns the job in a row, or null if the row has none. */
  public @Nullable Job of(int row) {
    return contains(row) ? jobs.get(row) : null;
  }

  /** A job keeps its schedule when it registers again without an interval. */
  public ClientSpec completed(int row, ClientSpec spec) {
    Job job = of(row);
    if (spec.intervalNanos() > 0 || job == null || job.intervalNanos == 0) {
      return spec;
    }
    return spec.withProfile(spec.profile(), job.intervalNanos)
        .withGrace(spec.graceNanos() > 0 ? spec.graceNanos() : job.graceNanos)
        .withRuns(job.cron, spec.runNanosMax() > 0 ? spec.runNanosMax() : job.runNanosMax);
  }

  /** Adds or updates a row's job, or removes it if the spec is a service's. */
  public void declare(int row, ClientSpec spec) {
    if (!spec.isJob()) {
      remove(row);
      return;
    }
    rows.set(row);
    jobs.computeIfAbsent(row, absent -> new Job()).declare(spec);
  }

  /** Counts a job's schedule from this instant. */
  public void restart(int row, long atNanos) {
    Objects.requireNonNull(of(row)).restart(atNanos);
    unsaved.add(row);
  }

  /** An operator has changed a job's schedule. The next owner must not take that for news. */
  public void onReschedule(int row) {
    unsaved.add(row);
  }

  /** The wall clock has stepped, so a job's next run and the times in its record are wrong. */
  public void onClockStep(int row) {
    Objects.requireNonNull(of(row)).forgetNextRun();
    unsaved.add(row);
  }

  /** Follows a client that has moved to another row. */
  public void moved(int from, int to) {
    if (contains(from)) {
      rows.clear(from);
      rows.set(to);
      jobs.put(to, jobs.remove(from));
      if (unsaved.remove(from)) {
        unsaved.add(to);
      }
    }
  }

  /** Removes a row's job, if it has one. */
  public void remove(int row) {
    if (contains(row)) {
      rows.clear(row);
      jobs.remove(row);
      unsaved.remove(row);
    }
  }
}
