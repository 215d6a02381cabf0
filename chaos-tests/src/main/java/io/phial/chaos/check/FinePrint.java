package io.phial.chaos.check;

import io.phial.chaos.check.History.Act;
import io.phial.chaos.check.History.Event;
import java.util.stream.Stream;

/**
 * The only loss that the promises allow: a plain beat confirms nothing, so a crash can lose the
 * last two seconds of new services and of verdicts. With a failing disk it can be more.
 */
final class FinePrint {
  private static final long UNSAVED_MILLIS = 2_000;

  private FinePrint() {}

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
    return crashesAfter(history, start.beginMillis(), start.endMillis())
            .filter(crash -> !hasKeptBeating(history, id, crash.atMillis(), end.beginMillis()))
            .flatMap(crash -> history.outages(crash.atMillis(), crash.atMillis()).stream())
            .anyMatch(it -> end.beginMillis() <= it.endMillis() + Delays.RETURN_MILLIS)
        && history.events(id).stream()
            .filter(it -> it.atMillis() >= start.beginMillis() && it.atMillis() < untilMillis)
            .allMatch(it -> isLostInCrash(history, it));
  }

  /**
   * Returns the restarts of all nodes, after an act, across which a wall clock has stepped. Only
   * that clock measures the time in which no node runs, so the step looks like a longer or shorter
   * outage.
   */
  static Stream<History.Outage> restartsByWrongClock(History history, Act act) {
    return history.outages(act.beginMillis(), Long.MAX_VALUE).stream()
        .filter(History.Outage::isRestartOfAll)
        .filter(
            restart ->
                history
                    .outages(restart.beginMillis() - UNSAVED_MILLIS, restart.endMillis())
                    .stream()
                    .anyMatch(it -> it.fault().kind().isOfClock()));
  }

  /** Beats get lost during a takeover. Those that a node answers for longer must count. */
  private static boolean hasKeptBeating(
      History history, String id, long fromMillis, long untilMillis) {
    long[] answered =
        history.beats(id).stream()
            .mapToLong(History.Beat::answeredMillis)
            .filter(at -> at > fromMillis + UNSAVED_MILLIS && at <= untilMillis)
            .toArray();
    return answered.length > 0
        && answered[answered.length - 1] - answered[0] > Delays.RETURN_MILLIS;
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
      if (outage.is(NodeFault.Kind.FULL_DISK)
          && outage.fault().hits(node)
          && outage.beginMillis() <= savedMillis) {
        savedMillis = Math.max(savedMillis, outage.healedMillis() + UNSAVED_MILLIS);
      }
    }
    return savedMillis;
  }
}
