package io.phial.demo;

import io.phial.harness.Event;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Records injected faults so that verdicts can be checked. A subject is healthy unless recorded
 * here. Thread-safe.
 */
public final class HealthBook {
  private record Subject(String kind, String id) {}

  private record Illness(long fromMillis, long untilMillis) {
    boolean covers(long atMillis) {
      return fromMillis <= atMillis && atMillis < untilMillis;
    }
  }

  private final Map<Subject, List<Illness>> illnesses = new HashMap<>();

  /** Marks the subject as faulty. Call before injecting the fault. */
  public synchronized void ill(String kind, String id, long fromMillis) {
    illnesses
        .computeIfAbsent(new Subject(kind, id), s -> new ArrayList<>())
        .add(new Illness(fromMillis, Long.MAX_VALUE));
  }

  /** Marks the subject as healthy from this time on. */
  public synchronized void well(String kind, String id, long atMillis) {
    illnesses
        .getOrDefault(new Subject(kind, id), new ArrayList<>())
        .replaceAll(
            i -> i.untilMillis() == Long.MAX_VALUE ? new Illness(i.fromMillis(), atMillis) : i);
  }

  /** True if the subject was faulty at that time. */
  public synchronized boolean wasIll(String kind, String id, long atMillis) {
    return illnesses.getOrDefault(new Subject(kind, id), List.of()).stream()
        .anyMatch(i -> i.covers(atMillis));
  }

  /** Returns the start and the end of each fault. */
  synchronized List<Event> events() {
    List<Event> events = new ArrayList<>();
    illnesses.forEach(
        (subject, all) -> {
          String id = subject.id();
          for (Illness one : all) {
            events.add(new Event(one.fromMillis(), Event.Kind.FAULT, id, "fault at " + id));
            if (one.untilMillis() != Long.MAX_VALUE) {
              events.add(new Event(one.untilMillis(), Event.Kind.HEALED, id, id + " has healed"));
            }
          }
        });
    return events;
  }

  /** Matches DEAD verdicts about subjects that were healthy at the time. */
  public Predicate<Sighting> isFalseDead() {
    return s ->
        s.event().to().equals("DEAD")
            && !wasIll(s.event().kind(), s.event().id(), s.event().atMillis());
  }
}
