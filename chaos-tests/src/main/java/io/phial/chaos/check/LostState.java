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

  /** In a cluster, a statement is acknowledged without waiting for the disk. */
  private static final long JOURNAL_MILLIS = 1_000;

  /** A node that stops goes on judging while it hands over its slots. */
  private static final long STOP_MILLIS = 6_000;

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
    NodeFault.Kind kind = outage.fault().kind();
    if (kind == NodeFault.Kind.PARTITION && wasLastWithMinority(outage, act, atMillis)) {
      return Optional.of("only the minority knew, until " + seconds(outage.healedMillis()));
    } else if (kind.isRestartOfAll() && hasChangedAfterSnapshot(outage, act)) {
      return Optional.of("it changed after the last snapshot before " + seconds(outage.beginMillis()));
    }
    return Optional.empty();
  }

  /** The minority drops its records and its unsent reports when the partition heals. */
  private boolean wasLastWithMinority(Outage partition, Act act, long atMillis) {
    int node = partition.fault().node();
    long fromMillis = partition.beginMillis();
    boolean isStatedThere =
        act.isAcknowledged() && act.node() == node && partition.overlaps(act.endMillis(), act.endMillis());
    boolean isLastHeardThere =
        history.beats(id).stream()
            .filter(beat -> beat.answeredMillis() <= atMillis)
            .reduce((a, b) -> b)
            .filter(beat -> beat.node() == node && beat.answeredMillis() >= fromMillis)
            .filter(beat -> beat.answeredMillis() <= partition.endMillis())
            .isPresent();
    return Story.isWithMinority(id)
        && atMillis >= partition.healedMillis()
        && (isStatedThere || isLastHeardThere);
  }

  /** A node that stops takes its last snapshot first. A statement goes to the disk at once. */
  private boolean hasChangedAfterSnapshot(Outage restart, Act act) {
    boolean isKill = restart.fault().kind() == NodeFault.Kind.KILL_ALL;
    long savedMillis = restart.beginMillis() - (isKill ? SNAPSHOT_AGE_MILLIS : 0);
    boolean isOnDisk =
        act.action().isStatement() && act.endMillis() < restart.beginMillis() - JOURNAL_MILLIS;
    long endedMillis = restart.beginMillis() + (isKill ? 0 : STOP_MILLIS);
    return !isOnDisk
        && events.stream().anyMatch(e -> e.atMillis() >= savedMillis && e.atMillis() <= endedMillis);
  }
}
