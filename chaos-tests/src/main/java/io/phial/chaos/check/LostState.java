package io.phial.chaos.check;

import static io.phial.chaos.check.History.seconds;

import io.phial.chaos.check.History.Act;
import io.phial.chaos.check.History.Event;
import io.phial.chaos.check.History.Outage;
import io.phial.chaos.check.Story.Action;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Recognises the findings that come from a known limit of how the nodes store services. Each needs
 * evidence in the history that the only copy of what a service did was dropped. Nothing excuses the
 * loss of a job's state or of an expectation.
 */
final class LostState {
  /** A node's snapshot is written every 10 s, from rows that may be another 10 s old. */
  private static final long SNAPSHOT_AGE_MILLIS = 20_000;

  /** In a cluster, a statement is acknowledged without waiting for the disk. */
  private static final long JOURNAL_MILLIS = 1_000;

  /** The time that a record may need to reach the store, without and with a loss of packets. */
  private static final long WRITE_MILLIS = 1_000;

  private static final long LOSSY_WRITE_MILLIS = 10_000;

  private static final Set<NodeFault.Kind> OWNER_FAULTS =
      Set.of(
          NodeFault.Kind.KILL,
          NodeFault.Kind.EMPTY_DISK,
          NodeFault.Kind.OLD_DISK,
          NodeFault.Kind.FREEZE,
          NodeFault.Kind.PAUSES,
          NodeFault.Kind.PARTITION);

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
    if (act.step().timing().isJob() || act.action() == Action.EXPECT) {
      return Optional.empty();
    }
    for (Outage outage : history.outages(0, atMillis)) {
      NodeFault.Kind kind = outage.fault().kind();
      boolean isSince = heardMillis(outage) >= act.beginMillis();
      if (kind == NodeFault.Kind.PARTITION
          && ((isSince && wasLastWithMinority(outage, act, atMillis))
              || wasLastDecidedByMinority(outage, act, atMillis))) {
        return Optional.of("only the minority knew, until " + seconds(outage.healedMillis()));
      } else if (kind.isRestartOfAll()
          && isSince
          && !isRepaired(outage, act, atMillis)
          && hasChangedAfterSnapshot(outage, act)) {
        return Optional.of(
            "it changed after the last snapshot before " + seconds(outage.beginMillis()));
      } else if (kind.isKillOfAll()
          && isSince
          && !isRepaired(outage, act, atMillis)
          && haveSlotsMoved(outage)) {
        return Optional.of(
            "slots moved after the last snapshot before " + seconds(outage.beginMillis()));
      }
      for (long onsetMillis : outage.onsetsMillis()) {
        if (onsetMillis <= atMillis && wasUnsaved(outage.fault(), onsetMillis, act)) {
          return Optional.of(
              "its owner failed at " + seconds(onsetMillis) + ", before it had saved it");
        }
      }
    }
    return evidenceOfClock(atMillis);
  }

  /** A verdict is published before any disk has it. */
  Optional<String> evidenceOfUnsaved(Event event) {
    return history.outages(event.atMillis(), event.atMillis() + JOURNAL_MILLIS).stream()
        .filter(it -> it.fault().kind().isKillOfAll() && it.beginMillis() >= event.atMillis())
        .findFirst()
        .map(it -> "all nodes were killed just after its verdict, at " + seconds(it.beginMillis()));
  }

  /** Returns the only known limit that can explain a false verdict about a client that beats. */
  Optional<String> evidenceOfClock(long atMillis) {
    return history.outages(0, atMillis).stream()
        .filter(it -> it.fault().kind().isOfClock() && it.fault().isOfAllNodes())
        .filter(it -> isMisordered(it, atMillis))
        .findFirst()
        .map(it -> "its next owner ordered its verdicts by a clock that had stepped");
  }

  /** A node that stops goes on judging while it hands over its slots, until this time at most. */
  private static long stoppedMillis(Outage stop) {
    return stop.endMillis() - stop.fault().lastsMillis();
  }

  /** Returns from when the client's beats reach the nodes again after a fault. */
  private long heardMillis(Outage outage) {
    return Devices.isDevice(id)
        ? Devices.heardMillis(history, outage.endMillis())
        : outage.endMillis();
  }

  /** A takeover merges the stored verdicts with the history by their times of day. */
  private boolean isMisordered(Outage step, long atMillis) {
    return !history.outages(step.endMillis() + 1, atMillis).isEmpty()
        && events.stream().anyMatch(e -> step.overlaps(e.atMillis(), e.atMillis()));
  }

  /** The minority drops its records and its unsent reports when the partition heals. */
  private boolean wasLastWithMinority(Outage partition, Act act, long atMillis) {
    if (atMillis < partition.healedMillis()) {
      return false;
    }
    int node = partition.fault().node();
    long fromMillis = partition.beginMillis();
    boolean isStatedThere =
        act.action().isStatement()
            && act.isAcknowledged()
            && act.node() == node
            && partition.overlaps(act.endMillis(), act.endMillis());
    boolean isLastHeardThere =
        Story.isWithMinority(id)
            && history.beats(id).stream()
                .filter(beat -> beat.answeredMillis() <= atMillis)
                .reduce((a, b) -> b)
                .filter(beat -> beat.node() == node && beat.answeredMillis() >= fromMillis)
                .filter(beat -> beat.answeredMillis() <= partition.endMillis())
                .isPresent();
    return isStatedThere || isLastHeardThere;
  }

  /**
   * The majority goes on from its own record. A suspicion changes nothing, unless it undoes one.
   */
  private boolean wasLastDecidedByMinority(Outage partition, Act act, long atMillis) {
    List<Event> before = events.stream().filter(e -> e.atMillis() < atMillis).toList();
    if (before.isEmpty() || atMillis < partition.healedMillis() || act.action().isBeating()) {
      return false;
    }
    Event last = before.get(before.size() - 1);
    return last.isBy(partition.fault().node())
        && partition.overlaps(last.atMillis(), last.atMillis() + WRITE_MILLIS)
        && (!last.is("SUSPECT") || (before.size() > 1 && before.get(before.size() - 2).is("DEAD")));
  }

  /** Returns why nobody was told of a long wait for an expected client. */
  Optional<String> evidenceOfWait(Act act, long atMillis) {
    return history.outages(act.endMillis(), atMillis).stream()
        .filter(it -> act.action() == Action.EXPECT && it.fault().kind().isRestart())
        .findFirst()
        .map(it -> "a node that restarts does not know for how long the client has been expected");
  }

  /**
   * An event does not wait for the store, but the acknowledgement of a statement does. The event
   * must be the client's last before the act, or a later one.
   */
  private boolean wasUnsaved(NodeFault fault, long onsetMillis, Act act) {
    if (!OWNER_FAULTS.contains(fault.kind())
        || (act.action().isStatement()
            && act.isAcknowledged()
            && act.endMillis() < onsetMillis
            && !act.action().isByOperator()
            && lastEvent(onsetMillis) <= act.endMillis())) {
      return false;
    }
    long writeMillis = history.isLossy() ? LOSSY_WRITE_MILLIS : WRITE_MILLIS;
    long fromMillis = Math.max(onsetMillis - writeMillis, lastEvent(act.beginMillis()));
    return events.stream()
        .anyMatch(
            e ->
                e.isBy(fault.node())
                    && e.seenMillis() >= fromMillis
                    && e.atMillis() <= onsetMillis);
  }

  private long lastEvent(long untilMillis) {
    return events.stream()
        .mapToLong(Event::atMillis)
        .filter(at -> at <= untilMillis)
        .max()
        .orElse(0);
  }

  /** A client that goes on beating needs no record, once it has found a node again. */
  private boolean isRepaired(Outage restart, Act act, long atMillis) {
    long backMillis = Delays.RETURN_MILLIS + act.step().timing().intervalMillis();
    return act.action().isBeating()
        && atMillis > heardMillis(restart) + backMillis
        && history.acts(id).stream()
            .noneMatch(
                later ->
                    later.beginMillis() > act.beginMillis()
                        && later.beginMillis() <= heardMillis(restart));
  }

  /** The old owner drops a record from its disk, and the new one may not have saved it yet. */
  private boolean haveSlotsMoved(Outage kill) {
    return history
        .outages(kill.beginMillis() - SNAPSHOT_AGE_MILLIS, kill.beginMillis() - 1)
        .stream()
        .anyMatch(it -> it.fault().kind() != NodeFault.Kind.CLOCK);
  }

  /** A node that stops takes its last snapshot first. A statement goes to the disk at once. */
  private boolean hasChangedAfterSnapshot(Outage restart, Act act) {
    boolean isKill = restart.fault().kind().isKillOfAll();
    long savedMillis = restart.beginMillis() - (isKill ? SNAPSHOT_AGE_MILLIS : 0);
    long endedMillis = isKill ? restart.beginMillis() : stoppedMillis(restart);
    boolean isOnDisk =
        act.action().isStatement()
            && !act.action().isByOperator()
            && act.endMillis() < restart.beginMillis() - JOURNAL_MILLIS;
    long fromMillis = isOnDisk ? Math.max(savedMillis, act.endMillis() + 1) : savedMillis;
    boolean isStatedMeanwhile =
        act.action().isStatement()
            && act.beginMillis() <= endedMillis
            && act.endMillis() >= restart.beginMillis() - JOURNAL_MILLIS;
    return isStatedMeanwhile
        || events.stream().anyMatch(e -> e.atMillis() >= fromMillis && e.atMillis() <= endedMillis);
  }
}
