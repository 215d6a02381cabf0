package io.phial.harness;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The faults of a cluster and what its members said about each other. It measures the quality of
 * service in the terms of Chen, Toueg and Aguilera (2002, section 2). Thread-safe.
 */
public final class Timeline {
  /** A suspicion that begins this soon after a fault has healed is still the fault's effect. */
  public static final Duration RECOVERY = Duration.ofSeconds(5);

  private static final int CHANGES_MAX = 100_000;
  private static final int LINES_MAX = 100;

  /**
   * A suspicion of a member that was up and in reach.
   *
   * @param duration until the observer corrected it, or so far
   */
  public record Mistake(Member observer, Member subject, Duration duration) {}

  private enum Opinion {
    ALIVE,
    SUSPECTED,
    UNKNOWN
  }

  private record Pair(Member observer, Member subject) {}

  private record Change(Opinion opinion, long atNanos) {}

  private final long startNanos = System.nanoTime();
  private final Map<Pair, List<Change>> changes = new LinkedHashMap<>();
  private final List<Fault> faults = new ArrayList<>();
  private int changeCount;

  Timeline() {}

  synchronized void add(Fault fault) {
    faults.add(fault);
  }

  synchronized List<Fault> faults() {
    return List.copyOf(faults);
  }

  /** Records a verdict. A member that the observer has not yet seen alive is no suspect. */
  synchronized void add(Member observer, Member subject, boolean isAlive) {
    Pair pair = new Pair(observer, subject);
    if (!observer.equals(subject) && (isAlive || opinion(pair) != Opinion.UNKNOWN)) {
      change(pair, isAlive ? Opinion.ALIVE : Opinion.SUSPECTED);
    }
  }

  /** Forgets what an observer believed, because its process has ended. */
  synchronized void forget(Member observer) {
    for (Pair pair : List.copyOf(changes.keySet())) {
      if (pair.observer().equals(observer)) {
        change(pair, Opinion.UNKNOWN);
      }
    }
  }

  private void change(Pair pair, Opinion opinion) {
    if (opinion != opinion(pair) && changeCount++ < CHANGES_MAX) {
      changes
          .computeIfAbsent(pair, key -> new ArrayList<>())
          .add(new Change(opinion, System.nanoTime()));
    }
  }

  private Opinion opinion(Pair pair) {
    List<Change> all = changes.get(pair);
    return all == null ? Opinion.UNKNOWN : all.get(all.size() - 1).opinion();
  }

  private void checkComplete() {
    if (changeCount > CHANGES_MAX) {
      throw new IllegalStateException("verdicts must change at most " + CHANGES_MAX + " times");
    }
  }

  /** True if the observer's latest verdict says that the subject is alive. */
  public synchronized boolean isAlive(Member observer, Member subject) {
    checkComplete();
    return opinion(new Pair(observer, subject)) == Opinion.ALIVE;
  }

  /**
   * Returns the time from a fault's start until the observer suspected the subject. Empty if no
   * suspicion began during the fault or its {@link #RECOVERY}.
   */
  public synchronized Optional<Duration> detectionTime(
      Fault fault, Member observer, Member subject) {
    checkComplete();
    return changes.getOrDefault(new Pair(observer, subject), List.of()).stream()
        .filter(change -> change.opinion() == Opinion.SUSPECTED && covers(fault, change.atNanos()))
        .map(change -> Duration.ofNanos(change.atNanos() - fault.startNanos()))
        .findFirst();
  }

  private static boolean covers(Fault fault, long atNanos) {
    return atNanos - fault.startNanos() >= 0 && atNanos - fault.endNanos() <= RECOVERY.toNanos();
  }

  /**
   * Returns the suspicions that no fault explains. Packet loss explains none.
   *
   * @throws IllegalStateException if no member has reported another as alive
   */
  public synchronized List<Mistake> mistakes() {
    checkComplete();
    if (changes.isEmpty()) {
      throw new IllegalStateException("no member has reported another as alive");
    }
    List<Mistake> mistakes = new ArrayList<>();
    changes.forEach((pair, all) -> {
      List<Fault> hiding =
          faults.stream().filter(f -> f.hides(pair.observer(), pair.subject())).toList();
      for (int i = 0; i < all.size(); i++) {
        long fromNanos = all.get(i).atNanos();
        if (all.get(i).opinion() == Opinion.SUSPECTED
            && hiding.stream().noneMatch(fault -> covers(fault, fromNanos))) {
          long untilNanos = i + 1 < all.size() ? all.get(i + 1).atNanos() : System.nanoTime();
          Duration duration = untilFault(hiding, fromNanos, untilNanos);
          mistakes.add(new Mistake(pair.observer(), pair.subject(), duration));
        }
      }
    });
    return mistakes;
  }

  /** A mistake also ends when a fault makes the suspicion true. */
  private static Duration untilFault(List<Fault> hiding, long fromNanos, long untilNanos) {
    return Duration.ofNanos(
        hiding.stream()
            .mapToLong(fault -> fault.startNanos() - fromNanos)
            .filter(nanos -> nanos > 0)
            .reduce(untilNanos - fromNanos, Math::min));
  }

  /**
   * Returns the mistakes per hour of one observer about one subject, averaged over all such pairs.
   *
   * @throws IllegalStateException if no member has reported another as alive
   */
  public synchronized double mistakesPerHour() {
    long nowNanos = System.nanoTime();
    double nanos =
        changes.values().stream()
            .mapToDouble(all -> (double) (nowNanos - all.get(0).atNanos()))
            .sum();
    return mistakes().size() / nanos * Duration.ofHours(1).toNanos();
  }

  /** Returns the time since the cluster opened, which is the clock of {@link #events}. */
  public Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  /** Returns the faults and verdicts so far, oldest first. */
  public synchronized List<Event> events() {
    List<Event> events = new ArrayList<>();
    for (Fault fault : faults) {
      events.add(event(fault.startNanos(), Event.Kind.FAULT, fault, "fault: " + fault));
      if (!fault.isActive()) {
        events.add(event(fault.endNanos(), Event.Kind.HEALED, fault, "healed: " + fault));
      }
    }
    changes.forEach((pair, all) ->
        all.stream()
            .filter(one -> one.opinion() != Opinion.UNKNOWN)
            .forEach(one -> events.add(event(pair, one))));
    events.sort(Comparator.comparingLong(Event::atMillis));
    return events;
  }

  private Event event(Pair pair, Change change) {
    boolean isAlive = change.opinion() == Opinion.ALIVE;
    String text = pair.observer() + (isAlive ? " trusts " : " suspects ") + pair.subject();
    return event(
        change.atNanos(), isAlive ? Event.Kind.ALIVE : Event.Kind.SUSPECT, pair.subject(), text);
  }

  private Event event(long atNanos, Event.Kind kind, Object subject, String text) {
    return new Event((atNanos - startNanos) / 1_000_000, kind, subject.toString(), text);
  }

  /** Lists the latest faults and verdicts, one per line. */
  @Override
  public String toString() {
    List<Event> events = events();
    return events.stream()
        .skip(Math.max(0, events.size() - LINES_MAX))
        .map(e -> String.format(Locale.ROOT, "%8.3f s  %s", e.atMillis() / 1e3, e.text()))
        .collect(Collectors.joining("\n"));
  }
}
