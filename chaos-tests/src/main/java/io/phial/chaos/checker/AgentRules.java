package io.phial.chaos.checker;

import static io.phial.chaos.checker.History.seconds;

import io.phial.chaos.checker.History.Event;
import io.phial.chaos.checker.NodeFault.Kind;
import java.util.ArrayList;
import java.util.List;

/** Compares the events about a real agent's program with the time in which it was frozen. */
public final class AgentRules {
  /** The time of a freeze or a thaw that has not happened. */
  public static final long NEVER = Integer.MAX_VALUE;

  private AgentRules() {}

  /** Returns what is wrong in a finished run, about an agent with the default settings. */
  public static List<String> check(
      History history, String id, long frozenMillis, long thawedMillis) {
    AllowedDelays delays = new AllowedDelays(history);
    long intervalMillis = Story.INTERVAL_MILLIS;
    long dueMillis = frozenMillis + (Site.FAILURES + 1) * intervalMillis;
    long deadMillis = delays.limitMillis(frozenMillis, Long.MAX_VALUE, dueMillis, intervalMillis);
    long wellMillis = delays.limitMillis(thawedMillis + intervalMillis);
    List<String> wrong = new ArrayList<>();
    boolean isDetected = false;
    for (Event event : history.events(id)) {
      long atMillis = event.atMillis();
      if (event.is("DEAD") && atMillis >= frozenMillis && atMillis <= wellMillis) {
        isDetected |= atMillis <= deadMillis;
      } else if (event.is("LEFT") || (event.is("DEAD") && !isBeyondPartition(history, event))) {
        wrong.add(id + " was running at " + seconds(atMillis) + ", but " + event);
      }
    }
    if (!isDetected && deadMillis < Math.min(thawedMillis, history.overMillis())) {
      wrong.add(
          id
              + " was frozen at "
              + seconds(frozenMillis)
              + ", but not DEAD by "
              + seconds(deadMillis));
    }
    return wrong;
  }

  private static boolean isBeyondPartition(History history, Event event) {
    return event.isPartial()
        && history.outages(event.atMillis() - Story.INTERVAL_MILLIS, event.atMillis()).stream()
            .anyMatch(it ->
                it.is(Kind.PARTITION) || (it.is(Kind.CUT) && it.extent() != History.Extent.SINGLE));
  }
}
