package io.phial.demo;

import io.phial.harness.Event;

/**
 * A verdict change together with the node that printed it.
 *
 * @param observer the node that printed the event
 * @param event the verdict change
 * @param readMillis when that was read, in milliseconds of the host's clock
 */
public record ObservedVerdict(String observer, VerdictEvent event, long readMillis) {
  /** Creates an observed verdict with the current time. */
  public static ObservedVerdict now(String observer, VerdictEvent event) {
    return new ObservedVerdict(observer, event, System.currentTimeMillis());
  }

  /** Returns the verdict as an entry of a report's timeline. */
  Event toEvent() {
    Event.Kind kind =
        switch (event.to()) {
          case "ALIVE" -> Event.Kind.ALIVE;
          case "DEAD", "LEFT" -> Event.Kind.DEAD;
          default -> Event.Kind.SUSPECT;
        };
    String text = observer + ": " + event.id() + " is " + event.to() + ", " + event.reason();
    return new Event(event.atMillis(), kind, event.id(), text);
  }

  /** Formats the verdict for messages. */
  @Override
  public String toString() {
    String change = String.join(" ", event.kind(), event.id(), event.from(), "->", event.to());
    return observer + " at " + event.atMillis() + ": " + change + " (" + event.reason() + ")";
  }
}
