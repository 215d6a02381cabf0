package io.phial.chaos.check;

import static io.phial.chaos.check.History.seconds;

import io.phial.chaos.check.History.Act;
import io.phial.chaos.check.History.Event;
import io.phial.chaos.check.History.Outage;
import java.util.List;
import java.util.Optional;

/**
 * Recognises the findings that come from a known limit of what the nodes store. Each needs evidence
 * in the history that the only copy of what a client did was dropped.
 */
final class LostState {
  /** A node's snapshot is written every 10 s, from rows that may be another 10 s old. */
  private static final long SNAPSHOT_AGE_MILLIS = 20_000;

  private final History history;
  private final String id;
  private final List<Event> events;

  LostState(History history, String id, List<Event> events) {
    this.history = history;
    this.id = id;
    this.events = events;
  }

  /** Returns why the nodes no longer knew of an act at some time, if a known limit explains it. */
  Optional<String> evidence(Act act, long atMillis) {
    return history.outages(act.beginMillis(), atMillis).stream()
        .flatMap(outage -> evidence(outage, act, atMillis).stream())
        .findFirst();
  }

  private Optional<String> evidence(Outage outage, Act act, long atMillis) {
    NodeFault fault = outage.fault();
    long beginMillis = outage.beginMillis();
    if (fault.kind() == NodeFault.Kind.PARTITION && atMillis >= outage.healedMillis()) {
      boolean isKnownThere =
          (act.isAcknowledged() && act.node() == fault.node() && act.endMillis() >= beginMillis)
              || events.stream()
                  .anyMatch(
                      e -> e.isBy(fault.node()) && outage.overlaps(e.atMillis(), e.atMillis()));
      if (isKnownThere && Story.isWithMinority(id)) {
        return Optional.of("the minority dropped its records at " + seconds(outage.healedMillis()));
      }
    } else if (fault.kind().isRestartOfAll()) {
      boolean isKill = fault.kind() == NodeFault.Kind.KILL_ALL;
      long savedMillis = beginMillis - (isKill ? SNAPSHOT_AGE_MILLIS : 0);
      // A statement goes to the disk at once, but not before it is acknowledged.
      boolean isOnDisk = act.action().isStatement() && act.endMillis() < beginMillis - 1_000;
      if (!isOnDisk
          && events.stream()
              .anyMatch(
                  e -> e.atMillis() >= savedMillis && e.atMillis() <= outage.healedMillis())) {
        return Optional.of("it changed after the last snapshot before " + seconds(beginMillis));
      }
    }
    return Optional.empty();
  }
}
