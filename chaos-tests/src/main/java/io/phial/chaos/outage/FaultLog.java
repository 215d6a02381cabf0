package io.phial.chaos.outage;

import io.phial.demo.Sighting;
import io.phial.harness.Event;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** Records faults for the timeline of the report. Thread-safe. */
final class FaultLog {
  private final List<Event> faults = new CopyOnWriteArrayList<>();

  /** Records that a fault begins now. */
  void begin(String subject, String text) {
    faults.add(new Event(System.currentTimeMillis(), Event.Kind.FAULT, subject, text));
  }

  /** Records that the latest fault ends now, unless it has ended. */
  void end() {
    Event last = faults.isEmpty() ? null : faults.get(faults.size() - 1);
    if (last != null && last.kind() == Event.Kind.FAULT) {
      String text = "healed: " + last.text();
      faults.add(new Event(System.currentTimeMillis(), Event.Kind.HEALED, last.subject(), text));
    }
  }

  /** Returns the faults together with these verdicts, except first sightings. */
  List<Event> with(List<Sighting> verdicts) {
    Stream<Sighting> changes = verdicts.stream().filter(s -> !s.event().from().equals("UNKNOWN"));
    return Stream.concat(faults.stream(), changes.map(FaultLog::event)).toList();
  }

  private static Event event(Sighting seen) {
    Event.Kind kind =
        switch (seen.event().to()) {
          case "ALIVE" -> Event.Kind.ALIVE;
          case "DEAD", "LEFT" -> Event.Kind.DEAD;
          default -> Event.Kind.SUSPECT;
        };
    return new Event(seen.event().atMillis(), kind, seen.event().id(), seen.toString());
  }
}
