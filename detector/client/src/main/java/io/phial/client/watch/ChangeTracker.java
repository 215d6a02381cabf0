package io.phial.client.watch;

import io.phial.Verdict;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns a group's events and lists into one sequence of changes per client. It remembers the last
 * verdict that it reported for each. Has no clock and is not thread-safe.
 */
/*
 * Events are the source, and lists repair what events leave out: gaps, a verdict that died with its
 * node, a recovery during a takeover. A list has no position in the stream and can be ahead of it
 * or behind it. So a list overrules the events only if it still differs after CONFIRM_NANOS, and no
 * event for that client came in between.
 */
final class ChangeTracker {
  static final long CONFIRM_NANOS = 5_000_000_000L;
  static final long CLOCK_SLACK_MILLIS = 1_000;

  /**
   * The last verdict. Its event is null if a list supplied it; a baseline was never reported.
   * {@code certainMillis} is the time of the last verdict other than SUSPECT.
   */
  private record Last(
      WatchedClient client,
      long atMillis,
      long certainMillis,
      long takenNanos,
      ResponseParser.@Nullable Event event,
      boolean isBaseline) {}

  private record Difference(Verdict listed, long sinceNanos, long sinceMillis) {}

  private final int clientsMax;
  private final GroupListener out;
  private final Map<String, Last> clients = new LinkedHashMap<>();
  private Map<String, Difference> differences = new HashMap<>();
  private boolean hasBaseline;
  private boolean hasWholeBaseline;

  ChangeTracker(int clientsMax, GroupListener out) {
    this.clientsMax = clientsMax;
    this.out = out;
  }

  /**
   * Handles an event. Returns false if a list should check the outcome.
   *
   * @param dueNanos when the event arrived or, if it is late, should have arrived
   */
  boolean onEvent(ResponseParser.Event event, long dueNanos) {
    WatchedClient client = event.subject();
    if (client.verdict() == Verdict.UNKNOWN) {
      // The cluster cannot tell for now, and may return to ALIVE without an event.
      return false;
    }
    Last last = clients.get(client.id());
    Instant at = Instant.ofEpochMilli(event.atMillis());
    Verdict from = event.from();
    boolean hasFailedAgain = from == Verdict.DEAD && client.verdict() == Verdict.DEAD;
    // The first list may already show a change whose event was still on its way.
    if (last != null
        && !(last.isBaseline && event.atMillis() <= last.atMillis + CLOCK_SLACK_MILLIS)) {
      from = last.client.verdict();
      if (isOvertaken(event, last)) {
        if (from != client.verdict() || hasFailedAgain) {
          out.onMissed(OptionalLong.of(1));
        }
        return false;
      }
      if (!hasFailedAgain && hasRestartedUnseen(event, last)) {
        out.onChange(
            new ClientChange(client.id(), from, Verdict.ALIVE, "restarted", at, false, true));
        from = Verdict.ALIVE;
      } else if (isJudgedAgain(client, last)) {
        return false;
      }
    } else if (last == null && hasStartedUnseen(event)) {
      out.onChange(
          new ClientChange(
              client.id(), Verdict.UNKNOWN, Verdict.ALIVE, "started", at, false, true));
      from = Verdict.ALIVE;
    }
    differences.remove(client.id());
    long certainMillis =
        last != null && client.verdict() == Verdict.SUSPECT ? last.certainMillis : event.atMillis();
    remember(new Last(client, event.atMillis(), certainMillis, dueNanos, event, false));
    if (from != client.verdict() || hasFailedAgain) {
      out.onChange(
          new ClientChange(
              client.id(), from, client.verdict(), client.reason(), at, event.partial(), false));
    }
    return true;
  }

  // One node's numbers stay in order even if its clock steps back. Negative ones count separately.
  private static boolean isOvertaken(ResponseParser.Event event, Last last) {
    ResponseParser.Event before = last.event;
    if (before != null
        && before.run().equals(event.run())
        && Math.min(before.number(), event.number()) > 0) {
      return event.number() < before.number();
    }
    // A client's former node may suspect it just after its new node has seen it end.
    return event.atMillis() < (event.subject().isGone() ? last.certainMillis : last.atMillis);
  }

  // The event of a start can die with its node, and the client may end before a list shows it.
  private boolean hasStartedUnseen(ResponseParser.Event event) {
    return hasWholeBaseline && (event.from() == Verdict.ALIVE || event.from() == Verdict.SUSPECT);
  }

  private static boolean hasRestartedUnseen(ResponseParser.Event event, Last last) {
    return last.client.isGone()
        && event.subject().verdict() != Verdict.ALIVE
        && last.event != null
        && last.event.incarnation() > 0
        && event.incarnation() > last.event.incarnation();
  }

  // If a node dies before it saves a death, the next owner goes through SUSPECT and DEAD again.
  private static boolean isJudgedAgain(WatchedClient client, Last last) {
    return last.client.isGone() && client.verdict() == Verdict.SUSPECT;
  }

  /**
   * Compares a list with the reported verdicts.
   *
   * @param askedNanos when the list was requested
   * @param nodeMillis the node's clock when the list arrived
   * @return false if another list should follow soon
   */
  boolean onList(ResponseParser.Listing list, long askedNanos, long nodeMillis) {
    boolean isWhole = !list.partial() && !list.isTruncated();
    boolean isFirst = !hasBaseline || list.isTruncated();
    boolean knewAll = hasWholeBaseline;
    hasBaseline = true;
    hasWholeBaseline = !list.isTruncated() && (knewAll || isWhole);
    Map<String, Difference> earlier = differences;
    differences = new HashMap<>();
    Set<String> unlisted = new HashSet<>(isWhole ? clients.keySet() : Set.of());
    boolean isSettled = !list.partial();
    for (WatchedClient client : list.clients()) {
      unlisted.remove(client.id());
      isSettled &= client.verdict() != Verdict.UNKNOWN;
      if (!clients.containsKey(client.id()) && (isFirst || (!knewAll && client.isGone()))) {
        remember(new Last(client, nodeMillis, 0, askedNanos, null, true));
      } else if (client.verdict() == Verdict.ALIVE
          || (client.verdict() != Verdict.UNKNOWN && !list.partial())) {
        // A partial list proves only ALIVE, because the missing node may hear the client.
        compare(client, earlier.get(client.id()), askedNanos, nodeMillis);
      }
    }
    for (String id : unlisted) {
      var forgotten =
          new WatchedClient(id, Verdict.UNKNOWN, 0, "the cluster has no record of it", -1, null);
      compare(forgotten, earlier.get(id), askedNanos, nodeMillis);
    }
    return isSettled && differences.isEmpty();
  }

  private void compare(
      WatchedClient listed, @Nullable Difference earlier, long askedNanos, long nodeMillis) {
    Last last = clients.get(listed.id());
    Verdict from = last == null ? Verdict.UNKNOWN : last.client.verdict();
    Verdict to = listed.verdict();
    if ((from == to && to != Verdict.UNKNOWN)
        || (last != null && (last.takenNanos - askedNanos > 0 || isJudgedAgain(listed, last)))) {
      return;
    }
    Difference difference =
        earlier != null && earlier.listed == to
            ? earlier
            : new Difference(to, askedNanos, nodeMillis);
    if (askedNanos - difference.sinceNanos < CONFIRM_NANOS) {
      differences.put(listed.id(), difference);
      return;
    }
    if (to == Verdict.UNKNOWN) {
      clients.remove(listed.id());
      if (last == null || last.client.isGone() || from == to) {
        return;
      }
    } else {
      remember(
          new Last(
              listed, difference.sinceMillis, difference.sinceMillis, askedNanos, null, false));
    }
    Instant at = Instant.ofEpochMilli(difference.sinceMillis);
    out.onChange(new ClientChange(listed.id(), from, to, listed.reason(), at, false, true));
  }

  private void remember(Last last) {
    clients.remove(last.client.id());
    clients.put(last.client.id(), last);
    if (clients.size() > clientsMax) {
      clients.remove(clients.keySet().iterator().next());
      // The next list must not report the evicted client as new.
      hasBaseline = false;
      hasWholeBaseline = false;
    }
  }

  /** Gives the events time to explain the differences, because the stream is catching up. */
  void postponeRepairs() {
    differences.clear();
  }

  /** The clients as last reported. */
  Stream<WatchedClient> all() {
    return clients.values().stream().map(Last::client);
  }

  /** The clients whose last event was due after this time. */
  Stream<WatchedClient> changedAfter(long nanos) {
    return clients.values().stream().filter(last -> last.takenNanos - nanos > 0).map(Last::client);
  }
}
