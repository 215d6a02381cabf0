package io.phial.demo;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;

/**
 * The verdicts from all nodes, in the order they were read. Thread-safe.
 *
 * <p>At {@value #SIGHTINGS_MAX} sightings the log discards the older half, so a demo can run for
 * weeks.
 */
public final class VerdictLog {
  /** How many sightings are kept at most. */
  public static final int SIGHTINGS_MAX = 100_000;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition grown = lock.newCondition();
  private final List<Sighting> kept = new ArrayList<>();
  private Predicate<Sighting> filter = sighting -> true;
  private long forgotten;

  /** Filters future sightings, so a large fleet cannot evict the relevant ones. */
  public void keepOnly(Predicate<Sighting> wanted) {
    lock.lock();
    try {
      filter = wanted;
    } finally {
      lock.unlock();
    }
  }

  /** Adds a sighting and wakes waiting threads. */
  public void add(Sighting sighting) {
    lock.lock();
    try {
      if (!filter.test(sighting)) {
        return;
      }
      if (kept.size() == SIGHTINGS_MAX) {
        kept.subList(0, SIGHTINGS_MAX / 2).clear();
        forgotten += SIGHTINGS_MAX / 2;
      }
      kept.add(sighting);
      grown.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Returns the total number added, for use with {@link #since(long)}. */
  public long position() {
    lock.lock();
    try {
      return forgotten + kept.size();
    } finally {
      lock.unlock();
    }
  }

  /** Returns the number of sightings discarded because the log was full. */
  public long forgotten() {
    lock.lock();
    try {
      return forgotten;
    } finally {
      lock.unlock();
    }
  }

  /** Returns a copy of the retained sightings from this position on. */
  public List<Sighting> since(long position) {
    lock.lock();
    try {
      int from = (int) Math.min(kept.size(), Math.max(0, position - forgotten));
      return List.copyOf(kept.subList(from, kept.size()));
    } finally {
      lock.unlock();
    }
  }

  /** Returns the retained sightings that match. */
  public List<Sighting> find(Predicate<Sighting> wanted) {
    return since(0).stream().filter(wanted).toList();
  }

  /** Waits for a matching sighting, past or future. Returns empty on timeout. */
  public Optional<Sighting> await(Predicate<Sighting> wanted, Duration limit)
      throws InterruptedException {
    List<Sighting> found = new ArrayList<>();
    boolean all =
        scan(
            sighting -> {
              if (found.isEmpty() && wanted.test(sighting)) {
                found.add(sighting);
              }
              return !found.isEmpty();
            },
            limit);
    return all ? Optional.of(found.get(0)) : Optional.empty();
  }

  /**
   * Waits until each observer has reported a matching event.
   *
   * @return each observer's first match, omitting observers that timed out
   */
  public Map<String, VerdictEvent> awaitOnEach(
      Collection<String> observers, Predicate<VerdictEvent> wanted, Duration limit)
      throws InterruptedException {
    Map<String, VerdictEvent> found = new LinkedHashMap<>();
    Set<String> missing = new HashSet<>(observers);
    if (!missing.isEmpty()) {
      boolean complete =
          scan(
              sighting -> {
                if (missing.contains(sighting.observer()) && wanted.test(sighting.event())) {
                  missing.remove(sighting.observer());
                  found.put(sighting.observer(), sighting.event());
                }
                return missing.isEmpty();
              },
              limit);
      assert complete == missing.isEmpty();
    }
    return found;
  }

  /** Tests past and future sightings until the predicate matches or the timeout expires. */
  private boolean scan(Predicate<Sighting> stop, Duration limit) throws InterruptedException {
    long leftNanos = limit.toNanos();
    long next = 0;
    lock.lock();
    try {
      while (true) {
        for (next = Math.max(next, forgotten); next < forgotten + kept.size(); next++) {
          if (stop.test(kept.get((int) (next - forgotten)))) {
            return true;
          }
        }
        if (leftNanos <= 0) {
          return false;
        }
        leftNanos = grown.awaitNanos(leftNanos);
      }
    } finally {
      lock.unlock();
    }
  }
}
