package io.phial.demo;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * The verdicts from all nodes, in the order they were read. Thread-safe.
 *
 * <p>At {@value #VERDICTS_MAX} verdicts the log discards the older half, so a demo can run for
 * weeks.
 */
public final class VerdictLog {
  /** How many verdicts are kept at most. */
  public static final int VERDICTS_MAX = 100_000;

  private final List<ObservedVerdict> kept = new ArrayList<>();
  private Predicate<ObservedVerdict> filter = observed -> true;
  private long forgotten;

  /** Filters future verdicts, so a large fleet cannot evict the relevant ones. */
  public synchronized void keepOnly(Predicate<ObservedVerdict> wanted) {
    filter = wanted;
  }

  /** Adds a verdict and wakes waiting threads. */
  public synchronized void add(ObservedVerdict observed) {
    if (!filter.test(observed)) {
      return;
    }
    if (kept.size() == VERDICTS_MAX) {
      kept.subList(0, VERDICTS_MAX / 2).clear();
      forgotten += VERDICTS_MAX / 2;
    }
    kept.add(observed);
    notifyAll();
  }

  /** Returns the total number added, for use with {@link #since(long)}. */
  public synchronized long position() {
    return forgotten + kept.size();
  }

  /** Returns a copy of the retained verdicts from this position on. */
  public synchronized List<ObservedVerdict> since(long position) {
    int from = (int) Math.min(kept.size(), Math.max(0, position - forgotten));
    return List.copyOf(kept.subList(from, kept.size()));
  }

  /** Returns the retained verdicts that match. */
  public List<ObservedVerdict> find(Predicate<ObservedVerdict> wanted) {
    return since(0).stream().filter(wanted).toList();
  }

  /** Waits for a matching verdict, past or future. Returns empty on timeout. */
  public synchronized Optional<ObservedVerdict> await(
      Predicate<ObservedVerdict> wanted, Duration limit) throws InterruptedException {
    long startNanos = System.nanoTime();
    for (long next = 0; ; next++) {
      while (next == position()) {
        long leftNanos = limit.toNanos() - (System.nanoTime() - startNanos);
        if (leftNanos <= 0) {
          return Optional.empty();
        }
        TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
      }
      next = Math.max(next, forgotten);
      ObservedVerdict observed = kept.get((int) (next - forgotten));
      if (wanted.test(observed)) {
        return Optional.of(observed);
      }
    }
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
    Set<String> all = Set.copyOf(observers);
    Predicate<ObservedVerdict> completes =
        observed -> {
          if (all.contains(observed.observer()) && wanted.test(observed.event())) {
            found.putIfAbsent(observed.observer(), observed.event());
          }
          return found.size() == all.size();
        };
    await(completes, all.isEmpty() ? Duration.ZERO : limit);
    return found;
  }
}
