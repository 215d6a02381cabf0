package io.phial.chaos.checker;

import io.phial.chaos.checker.History.Act;
import io.phial.chaos.checker.History.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The only loss that the promises allow: a plain beat confirms nothing, so a crash can lose the
 * last two seconds of new services and of verdicts. With a failing disk, or while another node is
 * away, it can be more.
 */
final class AllowedLosses {
  static final long UNSAVED_MILLIS = 2_000;

  private static final long SAMPLE_MILLIS = 250;

  /** A refusal that follows an acknowledgement this soon answers the same beat. */
  private static final long REFUSAL_MILLIS = 100;

  private AllowedLosses() {}

  /** True if no node has an event at the end, and its judge crashed before it had to be saved. */
  static boolean isLostInCrash(History history, Event event) {
    return crashesAfter(history, event.atMillis(), event.atMillis())
            .anyMatch(crash -> event.isBy(crash.node()))
        && history.snapshots().stream()
            .flatMap(snapshot -> snapshot.log().stream())
            .noneMatch(kept -> kept.key().equals(event.key()));
  }

  /**
   * True if a crash took all that the nodes knew of a service's start, and the service ended before
   * they had recovered.
   *
   * @param untilMillis when the service next started, or the end of the run
   */
  static boolean isLostInCrash(History history, String id, Act start, Act end, long untilMillis) {
    List<Event> events =
        history.events(id).stream()
            .filter(it -> it.atMillis() >= start.beginMillis() && it.atMillis() < untilMillis)
            .dropWhile(it -> it.is("LEFT") && it.atMillis() <= start.endMillis())
            .toList();
    // A running service that a crash has taken is new again at its next beat.
    Stream<History.Crash> crashes =
        Stream.concat(
            crashesAfter(history, start.beginMillis(), start.endMillis()),
            events.stream().flatMap(it -> crashesAfter(history, it.atMillis(), it.atMillis())));
    return LongStream.concat(
                crashes.mapToLong(History.Crash::atMillis),
                wasLostOnItsWay(history, start)
                    ? LongStream.of(start.endMillis())
                    : LongStream.of())
            .filter(atMillis -> !hasKeptBeating(history, id, atMillis, end.beginMillis()))
            .mapToObj(atMillis -> history.outages(atMillis, atMillis))
            .flatMap(List::stream)
            .anyMatch(it -> end.beginMillis() <= returnedMillis(history, it))
        && events.stream().allMatch(it -> isLostInCrash(history, it));
  }

  /** Returns when clients have had the time to return after a fault, without a further one. */
  private static long returnedMillis(History history, History.Outage fault) {
    long millis = fault.endMillis() + AllowedDelays.RETURN_MILLIS;
    return history.outages(fault.endMillis(), millis).stream()
        .filter(next -> next.disruptsNodes() && next.endMillis() > fault.endMillis())
        .mapToLong(next -> returnedMillis(history, next))
        .reduce(millis, Math::max);
  }

  /** True if a node told a receiver something with a full disk, and crashed before it had room. */
  static boolean isLostWithFullDisk(History history, Notification notice) {
    return history.outages(notice.atMillis(), notice.atMillis()).stream()
            .anyMatch(it -> it.is(NodeFault.Kind.FULL_DISK))
        && crashesAfter(history, notice.atMillis(), notice.atMillis()).findAny().isPresent();
  }

  /** Returns how much of a period crashes may have taken from the history. */
  static long unsavedMillis(History history, ExpectedAlerts.Period period) {
    long millis = 0;
    for (long at = period.fromMillis();
        at < period.untilMillis() && !history.crashes().isEmpty();
        at += SAMPLE_MILLIS) {
      millis += crashesAfter(history, at, at).findAny().isPresent() ? SAMPLE_MILLIS : 0;
    }
    return millis;
  }

  /**
   * True if no majority of right clocks could outvote a wrong one at some time in a period. The
   * history has only the wall clock to go by.
   */
  static boolean isWronglyDated(History history, long fromMillis, long untilMillis) {
    return history.outages(0, untilMillis).stream()
        .filter(it -> it.fault().kind().isOfClock())
        .filter(it ->
            it.fault().isOfAllNodes()
                || history.snapshots().size() < 3
                || history.outages(it.beginMillis(), it.endMillis()).size() > 1)
        // Nodes that cannot compare their clocks keep the time that they have agreed on.
        .flatMap(it -> history.outages(it.beginMillis(), it.endMillis()).stream())
        // They try again once a second.
        .anyMatch(it -> it.overlaps(fromMillis - 1_000, untilMillis));
  }

  /**
   * Returns the times in which a client was DEAD while a partition lasted, and may have reached the
   * other side. An earlier DEAD or LEFT counts if that side could not keep the client's return, or
   * was away and took that return for no news.
   */
  static List<ExpectedAlerts.Period> deadBeyondPartition(
      History history, String id, long endMillis) {
    List<Event> events = history.events(id);
    List<ExpectedAlerts.Period> periods = new ArrayList<>();
    for (Event dead : events.stream().filter(it -> it.is("DEAD") || it.is("LEFT")).toList()) {
      long untilMillis =
          events.stream()
              .filter(it -> it.atMillis() > dead.atMillis() && !it.is("DEAD") && !it.is("SUSPECT"))
              .mapToLong(Event::atMillis)
              .reduce(endMillis, Math::min);
      history.outages(dead.atMillis(), untilMillis).stream()
          .filter(it -> it.fault().kind() == NodeFault.Kind.PARTITION)
          .filter(it ->
              (dead.is("DEAD") && it.beginMillis() <= dead.atMillis())
                  ? dead.isPartial() || Story.isWithMinority(id) || hasLeftBefore(history, id, it)
                  : Story.isWithMinority(id)
                      ? restartsBehind(history, it)
                      : hasLeftBefore(history, id, it))
          .map(it ->
              new ExpectedAlerts.Period(it.beginMillis(), Math.min(untilMillis, it.endMillis())))
          .forEach(periods::add);
    }
    return periods;
  }

  /** A node that restarts while it is cut off may hear no client, or lose what it has heard. */
  private static boolean restartsBehind(History history, History.Outage partition) {
    return history.outages(partition.beginMillis(), partition.healedMillis()).stream()
        .map(History.Outage::fault)
        .filter(it -> it.kind().isRestart())
        .anyMatch(it -> it.hits(partition.fault().node()) || it.hits(partition.fault().peer()));
  }

  /** The others cannot know that a node which was down or frozen is back behind a partition. */
  static boolean hasLeftBefore(History history, String id, History.Outage partition) {
    return history.outages(partition.beginMillis(), partition.beginMillis()).stream()
        .map(History.Outage::fault)
        .anyMatch(it ->
            Story.isWithMinority(id)
                ? (it.kind().isRestart()
                        || it.kind() == NodeFault.Kind.FREEZE
                        || it.kind() == NodeFault.Kind.PAUSES)
                    && it.hits(partition.fault().node())
                : it.kind() == NodeFault.Kind.SHRINK
                    ? partition.fault().hits(it.node())
                    : it.kind().isStop() && !it.hits(partition.fault().node()));
  }

  /** True if the owner may have been away at a start, and the node that saved it went down too. */
  private static boolean wasLostOnItsWay(History history, Act start) {
    return history.outages(start.beginMillis(), start.endMillis()).stream()
        .filter(away -> away.fault().kind().disruptsNodes() && !away.fault().hits(start.node()))
        .filter(away -> away.healedMillis() > start.beginMillis())
        .flatMap(away ->
            history
                .outages(start.endMillis(), away.healedMillis() + AllowedDelays.RETURN_MILLIS)
                .stream())
        .filter(down -> down.fault().kind().isRestart() && down.fault().hits(start.node()))
        .anyMatch(down -> down.healedMillis() > start.endMillis());
  }

  /**
   * Returns the restarts of all nodes, after an act, across which the wall clock has stepped. Only
   * that clock measures the time in which no node runs, so the step looks like a longer or shorter
   * outage.
   *
   * @param direction 1 for a step forward, over half of the act's silence, from which a job may be
   *     SUSPECT; -1 for a step back
   */
  static Stream<History.Outage> restartsByWrongClock(History history, Act act, int direction) {
    return history.outages(act.beginMillis(), Long.MAX_VALUE).stream()
        // A job may be overdue after any jump of the clock over its time.
        .filter(it ->
            it.isRestartOfAll()
                || (direction > 0 && act.step().timing().isJob() && it.disruptsNodes()))
        .filter(restart -> {
          long fromMillis = restart.beginMillis() - UNSAVED_MILLIS;
          // The errors of several restarts add up.
          long stepsMillis =
              clockFaults(history, act.beginMillis(), restart)
                  .mapToLong(it -> Math.abs(it.fault().stepMillis()))
                  .sum();
          return clockFaults(history, fromMillis, restart)
                  .anyMatch(it -> mayStep(it, direction, fromMillis, restart.endMillis()))
              && (direction < 0
                  || history.overMillis() + stepsMillis >= act.step().silenceMillis() / 2);
        });
  }

  private static Stream<History.Outage> clockFaults(
      History history, long fromMillis, History.Outage restart) {
    return history.outages(fromMillis, restart.endMillis()).stream()
        .filter(it -> it.fault().kind().isOfClock());
  }

  /** If the clocks of the nodes differ, a node can read another's times with either error. */
  private static boolean mayStep(
      History.Outage clock, int direction, long fromMillis, long untilMillis) {
    boolean isFirstStep = Long.signum(clock.fault().stepMillis()) == direction;
    return !clock.fault().isOfAllNodes()
        || (isFirstStep
            ? clock.beginMillis() >= fromMillis
            : clock.healedMillis() - UNSAVED_MILLIS <= untilMillis);
  }

  /**
   * Returns the fault that has taken a node away while only that node may have had something. While
   * Hazelcast is away, one disk confirms. The others cannot know what is on it until it is back.
   */
  static Optional<History.Outage> hidesOnlyCopy(
      History history, long writtenMillis, long neededMillis) {
    return hidesOnlyCopy(history, writtenMillis, neededMillis, NodeFault.Kind::isRestart);
  }

  /** As above, for the kinds of faults that count as taking a node away. */
  static Optional<History.Outage> hidesOnlyCopy(
      History history, long writtenMillis, long neededMillis, Predicate<NodeFault.Kind> isAway) {
    List<History.Outage> faults = history.outages(writtenMillis, neededMillis);
    long copiedMillis =
        faults.stream()
            .filter(it ->
                it.is(NodeFault.Kind.STORE_AWAY)
                    && it.beginMillis() <= writtenMillis + UNSAVED_MILLIS)
            .mapToLong(it -> it.healedMillis() + AllowedDelays.RETURN_MILLIS)
            .max()
            .orElse(Long.MIN_VALUE);
    return faults.stream()
        .filter(it -> isAway.test(it.fault().kind()) && it.endMillis() >= neededMillis)
        .filter(it -> it.beginMillis() >= writtenMillis && it.beginMillis() <= copiedMillis)
        .findFirst();
  }

  /**
   * Beats get lost during a takeover. Those that a node answers for longer must count, unless it
   * refuses the client right after each answer, as it does while it starts.
   */
  private static boolean hasKeptBeating(
      History history, String id, long fromMillis, long untilMillis) {
    long[] answered =
        history.beats(id).stream()
            .mapToLong(History.Beat::answeredMillis)
            .filter(at -> at > fromMillis + UNSAVED_MILLIS && at <= untilMillis)
            .filter(at -> !isRefused(history, id, at))
            .toArray();
    return answered.length > 0
        && answered[answered.length - 1] - answered[0] > AllowedDelays.RETURN_MILLIS;
  }

  /** True if a node has refused the client right after it answered a beat. */
  static boolean isRefused(History history, String id, long answeredMillis) {
    return history.sentAwayMillis(id).stream()
        .anyMatch(at -> at >= answeredMillis && at <= answeredMillis + REFUSAL_MILLIS);
  }

  /** Returns the crashes that came before something that happened in a period had to be saved. */
  private static Stream<History.Crash> crashesAfter(
      History history, long fromMillis, long untilMillis) {
    return history.crashes().stream()
        .filter(it -> it.atMillis() >= fromMillis)
        .filter(it -> it.atMillis() <= savedMillis(history, it.node(), untilMillis));
  }

  private static long savedMillis(History history, int node, long atMillis) {
    long savedMillis = atMillis + UNSAVED_MILLIS;
    for (History.Outage outage : history.outages(atMillis, Long.MAX_VALUE)) {
      boolean isStill = outage.is(NodeFault.Kind.FREEZE) || outage.is(NodeFault.Kind.PAUSES);
      if ((isStill || outage.is(NodeFault.Kind.FULL_DISK))
          && outage.fault().hits(node)
          && outage.beginMillis() <= savedMillis) {
        savedMillis = Math.max(savedMillis, outage.healedMillis() + UNSAVED_MILLIS);
      }
    }
    return savedMillis;
  }
}
