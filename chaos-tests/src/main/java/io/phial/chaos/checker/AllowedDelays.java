package io.phial.chaos.checker;

import io.phial.chaos.checker.History.Act;
import io.phial.chaos.checker.History.Outage;
import io.phial.chaos.checker.Story.Action;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The periods of a run that may postpone a verdict. They come from the injected faults and the true
 * stories, not from what the nodes call blind. Overlapping periods count once.
 */
final class AllowedDelays {
  /** The time that a verdict needs to reach a reader. */
  private static final long PUBLISH_MILLIS = 1_000;

  /** After a fault, the time that clients need to find a node, besides one interval. */
  static final long RETURN_MILLIS = 7_000;

  /** After that, the time that a job has to repeat its report. */
  private static final long RETRY_MILLIS = 3_000;

  /** After a restart of all nodes, clients have this long to come back. */
  static final long RESTART_MILLIS = 60_000;

  /** What a single fault of one node explains at most, however long it lasts. */
  private static final long TAKEOVER_MILLIS_MAX = 20_000;

  /** After a partition heals, the minority waits this long for services that it has not heard. */
  private static final long REJOIN_MILLIS = 15_000;

  /** What a steady loss of packets between the nodes explains. */
  static final long LOSS_MILLIS = 15_000;

  private static final long MASS_FAILURE_MILLIS = 15_000;
  private static final int MASS_FAILURE_MIN = 20;

  /** Up to a third of all services are not half of any node's services. */
  private static final int MASS_FAILURE_DIVISOR = 3;

  /** Deaths within this time are together. */
  private static final long TOGETHER_MILLIS = 2_000;

  /** The deadline of the clients in a mass failure. */
  private static final long MASS_FAILURE_DEADLINE_MILLIS = 9_000;

  /**
   * A period that may postpone verdicts.
   *
   * @param serviceEndMillis its end for services, which may be later than for jobs
   * @param millisMax by how much at most
   * @param isAbrupt true if an owner may lose the silence that it has seen but not saved
   */
  private record Period(
      long beginMillis, long endMillis, long serviceEndMillis, long millisMax, boolean isAbrupt) {
    Period(long beginMillis, long endMillis, long millisMax, boolean isAbrupt) {
      this(beginMillis, endMillis, endMillis, millisMax, isAbrupt);
    }
  }

  private final History history;
  private final boolean isLossy;
  private final List<Period> periods = new ArrayList<>();
  private final List<Period> massFailures = new ArrayList<>();

  AllowedDelays(History history) {
    this.history = history;
    isLossy = history.isLossy();
    // A full disk may delay no verdict.
    history.outages(0, Long.MAX_VALUE).stream()
        .filter(outage -> outage.fault().kind() != NodeFault.Kind.FULL_DISK)
        .forEach(outage -> periods.add(periodOf(outage)));
    periods.sort(Comparator.comparingLong(Period::beginMillis));
    addMassFailures(history);
    for (Outage outage : history.outages(0, Long.MAX_VALUE)) {
      if (outage.disruptsNodes() && areMostUnheard(outage.healedMillis())) {
        massFailures.add(
            new Period(
                outage.healedMillis(),
                outage.endMillis() + MASS_FAILURE_MILLIS,
                MASS_FAILURE_MILLIS,
                false));
      }
    }
  }

  /** Returns the periods in which so many services are silent that the nodes may doubt it. */
  List<ExpectedAlerts.Period> massFailures() {
    return massFailures.stream()
        .map(it -> new ExpectedAlerts.Period(it.beginMillis, it.endMillis))
        .toList();
  }

  private static Period periodOf(Outage outage) {
    long begin = outage.beginMillis();
    long end = outage.endMillis() + RETURN_MILLIS;
    long unlimited = Integer.MAX_VALUE;
    long takeover = outage.extent() == History.Extent.SINGLE ? TAKEOVER_MILLIS_MAX : unlimited;
    // Any fault may leave a minority, unless it hits one node among three or more.
    long rejoined = takeover == unlimited ? outage.endMillis() + REJOIN_MILLIS : end;
    return switch (outage.fault().kind()) {
      case STOP, JOIN, CLOCK -> new Period(begin, end, takeover, false);
      case PARTITION ->
          new Period(
              begin, end, Math.max(end, outage.healedMillis() + REJOIN_MILLIS), unlimited, true);
      case PAUSES, KILL_ALL, ONE_BY_ONE -> new Period(begin, end, unlimited, true);
      case STOP_ALL, SHRINK, WRONG_CLOCK -> new Period(begin, end, rejoined, unlimited, false);
      default -> new Period(begin, end, rejoined, takeover, true);
    };
  }

  private void addMassFailures(History history) {
    List<List<Act>> clients = history.ids().stream().map(history::acts).toList();
    long[] deaths =
        clients.stream()
            .flatMap(List::stream)
            .filter(act -> act.action() == Action.CRASH || act.action() == Action.HANG)
            .mapToLong(Act::beginMillis)
            .sorted()
            .toArray();
    for (int first = 0, last = 0; first < deaths.length; first++) {
      long atMillis = deaths[first];
      while (last < deaths.length && deaths[last] - atMillis <= TOGETHER_MILLIS) {
        last++;
      }
      if (last - first < MASS_FAILURE_MIN) {
        continue;
      }
      // A fault can keep the nodes from noticing the mass failure until its deadline has passed.
      long noticedMillis =
          afterFaults(
              atMillis - Story.INTERVAL_MILLIS,
              Long.MAX_VALUE,
              atMillis + MASS_FAILURE_DEADLINE_MILLIS,
              Story.INTERVAL_MILLIS);
      // Others may have ended by then.
      long services =
          Math.min(beating(clients, atMillis), beating(clients, noticedMillis) + last - first);
      if (last - first > services / MASS_FAILURE_DIVISOR) {
        massFailures.add(
            new Period(atMillis, noticedMillis + MASS_FAILURE_MILLIS, MASS_FAILURE_MILLIS, false));
        first = last - 1;
      }
    }
  }

  /**
   * Services also count as a mass failure if a fault has blocked their beats, or has delayed their
   * verdicts.
   */
  private boolean areMostUnheard(long atMillis) {
    List<String> registered =
        history.ids().stream()
            .filter(id -> !history.acts(id).get(0).step().timing().isJob())
            .filter(id ->
                history.events(id).stream()
                    .filter(it -> it.atMillis() < atMillis)
                    .reduce((a, b) -> b)
                    .filter(it -> !it.is("DEAD") && !it.is("LEFT"))
                    .isPresent())
            .toList();
    long unheard =
        registered.stream()
            .filter(id ->
                history.beats(id).stream()
                    .map(it -> atMillis - it.answeredMillis())
                    .noneMatch(age -> age > 0 && age <= TOGETHER_MILLIS))
            .count();
    return unheard >= MASS_FAILURE_MIN && 2 * unheard > registered.size();
  }

  private static long beating(List<List<Act>> clients, long atMillis) {
    return clients.stream()
        .flatMap(acts ->
            acts.stream().filter(a -> a.beginMillis() < atMillis).reduce((a, b) -> b).stream())
        .filter(act -> act.action().isBeating())
        .count();
  }

  /**
   * Returns by when a reader must have the DEAD of a service.
   *
   * @param fromMillis its last beat, at the earliest
   * @param savedMillis from when its silence was surely in its record
   */
  long limitMillis(long fromMillis, long savedMillis, long deadlineMillis, long intervalMillis) {
    long limit = afterFaults(fromMillis, savedMillis, deadlineMillis, intervalMillis);
    long waitMillis = massFailureMillis(fromMillis, limit);
    return afterFaults(fromMillis, savedMillis, deadlineMillis + waitMillis, intervalMillis);
  }

  /** Returns by how much mass failures may delay a verdict that is awaited between two times. */
  long massFailureMillis(long fromMillis, long untilMillis) {
    return massFailures.stream()
            .anyMatch(it -> it.beginMillis <= untilMillis && it.endMillis >= fromMillis)
        ? MASS_FAILURE_MILLIS
        : 0;
  }

  private long afterFaults(
      long fromMillis, long savedMillis, long deadlineMillis, long intervalMillis) {
    long limit = deadlineMillis + PUBLISH_MILLIS + (isLossy ? LOSS_MILLIS : 0);
    long countedMillis = fromMillis;
    for (Period period : periods) {
      long endMillis = period.serviceEndMillis + intervalMillis;
      if (period.beginMillis > limit || endMillis <= countedMillis) {
        continue;
      }
      long beginMillis = Math.max(period.beginMillis, countedMillis);
      long blindMillis = Math.min(endMillis - beginMillis, period.millisMax);
      boolean isLost = period.isAbrupt && savedMillis > period.beginMillis;
      limit += blindMillis + (isLost ? beginMillis - countedMillis : 0);
      countedMillis = beginMillis + blindMillis;
    }
    return Math.max(limit, awaitedMillis(fromMillis, limit));
  }

  /**
   * Returns the end of the minute after a restart of all nodes, if an owner may not have heard the
   * client in it. Otherwise returns 0.
   */
  long awaitedMillis(long fromMillis, long limitMillis) {
    long awaited = 0;
    for (Outage outage : history.outages(fromMillis - RESTART_MILLIS, Long.MAX_VALUE)) {
      boolean mayBeUnheard =
          fromMillis <= outage.endMillis() + RETURN_MILLIS
              || !history
                  .outages(
                      Math.max(outage.endMillis() + 1, fromMillis - RETURN_MILLIS), limitMillis)
                  .isEmpty();
      // A restart during that minute begins another.
      boolean isInTime = outage.beginMillis() <= Math.max(limitMillis, awaited);
      if (outage.isRestartOfAll() && mayBeUnheard && isInTime) {
        awaited = limitMillis(outage.endMillis() + RESTART_MILLIS);
      }
    }
    return awaited;
  }

  /** Returns by when something must have happened that is due at a time, such as a job's DEAD. */
  long limitMillis(long dueMillis) {
    long lossMillis = isLossy ? LOSS_MILLIS : 0;
    long limit = dueMillis + PUBLISH_MILLIS + lossMillis;
    for (Period period : periods) {
      long endMillis = period.endMillis + RETRY_MILLIS + PUBLISH_MILLIS + lossMillis;
      if (period.beginMillis <= limit && endMillis > limit) {
        limit = Math.min(endMillis, limit + period.millisMax);
      }
    }
    return limit;
  }
}
