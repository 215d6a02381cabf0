package io.phial.demo;

import io.phial.harness.Event;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Records injected faults so that verdicts can be checked. A subject is healthy unless recorded
 * here. Thread-safe.
 */
public final class FaultLog {
  private static final long NEVER = Long.MAX_VALUE;

  private record Subject(String kind, String id) {}

  private record Illness(long fromMillis, long untilMillis) {}

  private final Map<Subject, List<Illness>> illnesses = new HashMap<>();

  /** Marks the subject as faulty. Call before injecting the fault. */
  public synchronized void ill(String kind, String id, long fromMillis) {
    illnesses
        .computeIfAbsent(new Subject(kind, id), subject -> new ArrayList<>())
        .add(new Illness(fromMillis, NEVER));
  }

  /** Marks the subject as healthy from this time on. */
  synchronized void well(String kind, String id, long atMillis) {
    illnesses
        .getOrDefault(new Subject(kind, id), new ArrayList<>())
        .replaceAll(one -> new Illness(one.fromMillis(), Math.min(one.untilMillis(), atMillis)));
  }

  /** True if the subject was faulty at that time. */
  public synchronized boolean wasIll(String kind, String id, long atMillis) {
    return illnesses.getOrDefault(new Subject(kind, id), List.of()).stream()
        .anyMatch(one -> one.fromMillis() <= atMillis && atMillis < one.untilMillis());
  }

  /** True for a DEAD verdict about a subject that was healthy at the time. */
  boolean isFalseDead(ObservedVerdict seen) {
    VerdictEvent event = seen.event();
    return event.to().equals("DEAD") && !wasIll(event.kind(), event.id(), event.atMillis());
  }

  /** Returns the start and the end of each fault. */
  synchronized Stream<Event> events() {
    List<Event> events = new ArrayList<>();
    for (var entry : illnesses.entrySet()) {
      String id = entry.getKey().id();
      for (Illness one : entry.getValue()) {
        events.add(new Event(one.fromMillis(), Event.Kind.FAULT, id, "fault at " + id));
        events.add(new Event(one.untilMillis(), Event.Kind.HEALED, id, id + " has healed"));
      }
    }
    return events.stream().filter(event -> event.atMillis() != NEVER);
  }
}
