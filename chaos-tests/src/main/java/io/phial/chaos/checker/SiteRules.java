package io.phial.chaos.checker;

import static io.phial.chaos.checker.History.seconds;

import io.phial.chaos.checker.ExpectedAlerts.Period;
import io.phial.chaos.checker.History.Event;
import io.phial.chaos.checker.History.Outage;
import io.phial.chaos.checker.Result.Finding;
import io.phial.chaos.checker.Result.Rule;
import io.phial.chaos.checker.Site.Call;
import io.phial.chaos.checker.Site.Phase;
import io.phial.chaos.checker.Site.Trouble;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Compares the verdicts of a probed {@link Site} with its calls, and tells {@link AlertRules} what
 * any site must and may cause. An agent reports its own failure, which {@link Checker} follows.
 */
final class SiteRules {
  /** The figures of "keeps failing", from the guide. */
  private static final int WINDOW = 64;

  private static final int WINDOW_FAILURES = 8;
  private static final int WINDOW_STRETCHES = 4;

  /** A result reaches its owner within this time. */
  private static final long RESULT_MILLIS = 400;

  /**
   * The calls of one interval.
   *
   * @param isSure false if they differ, or if two owners may have made them
   */
  record Check(long atMillis, boolean hasFailed, boolean isSure) {}

  private SiteRules() {}

  /** Returns the checks that began in a period. */
  static List<Check> checks(History history, Site site, long fromMillis, long untilMillis) {
    List<Check> checks = new ArrayList<>();
    for (Call call : history.calls(site.id())) {
      int last = checks.size() - 1;
      // Witnesses call within the timeout, and a check can be a quarter of an interval late.
      if (last < 0 || call.atMillis() - checks.get(last).atMillis > site.intervalMillis() * 2 / 3) {
        checks.add(new Check(call.atMillis(), call.hasFailed(), true));
      } else {
        Check first = checks.get(last);
        boolean isSure =
            first.isSure
                && first.hasFailed == call.hasFailed()
                && isCalm(history, call.atMillis(), call.atMillis());
        checks.set(last, new Check(first.atMillis, first.hasFailed, isSure));
      }
    }
    checks.removeIf(it -> it.atMillis < fromMillis || it.atMillis >= untilMillis);
    return checks;
  }

  private static boolean isCalm(History history, long fromMillis, long untilMillis) {
    return !history.isLossy() && history.outages(fromMillis, untilMillis).isEmpty();
  }

  static List<Finding> check(History history, AllowedDelays delays, long endMillis) {
    List<Finding> findings = new ArrayList<>();
    for (Site site : history.sites().stream().filter(Site::isProbed).toList()) {
      deaths(history, site)
          .filter(death -> !hasCause(history, site, death.atMillis()))
          .findFirst()
          .map(it -> "DEAD at " + seconds(it.atMillis()) + " without four failed checks in a row")
          .ifPresent(text -> findings.add(new Finding(Rule.ACCURACY, site.id(), text)));
      site.phases().stream()
          .filter(phase -> phase.isOutage() && isMissed(history, delays, site, phase, endMillis))
          .findFirst()
          .map(it -> "not DEAD in time after " + seconds(it.fromMillis()) + ": " + it)
          .ifPresent(text -> findings.add(new Finding(Rule.DETECTION_TIME, site.id(), text)));
    }
    return findings;
  }

  private static Stream<Event> deaths(History history, Site site) {
    return history.events(site.id()).stream().filter(it -> it.is("DEAD"));
  }

  /** A fault may lose a pass between the failures, or keep the only good witness away. */
  private static boolean hasCause(History history, Site site, long atMillis) {
    long runMillis = (Site.FAILURES + 1) * site.intervalMillis();
    List<Outage> faults = history.outages(atMillis - runMillis, atMillis);
    // The next call may begin as the last one ends.
    boolean isInARow =
        endsInDeath(checks(history, site, 0, atMillis + RESULT_MILLIS))
            || endsInDeath(checks(history, site, 0, atMillis - RESULT_MILLIS));
    if (isInARow || isCalm(history, atMillis - runMillis, atMillis)) {
      return isInARow;
    }
    long fromMillis = faults.stream().mapToLong(Outage::beginMillis).reduce(atMillis, Math::min);
    if (faults.stream().anyMatch(it -> it.is(NodeFault.Kind.FULL_DISK))) {
      // A crash may have lost the passes between two failures.
      fromMillis -= AllowedLosses.unsavedMillis(history, new ExpectedAlerts.Period(0, atMillis));
    }
    return has(site, Trouble.BLOCKED, fromMillis, atMillis)
        || failures(history, site, fromMillis - 2 * runMillis, atMillis) >= Site.FAILURES;
  }

  private static boolean endsInDeath(List<Check> checks) {
    int first = checks.size() - Site.FAILURES;
    return first >= 0 && checks.stream().skip(first).allMatch(Check::hasFailed);
  }

  private static long failures(History history, Site site, long fromMillis, long untilMillis) {
    return history.calls(site.id()).stream()
        .filter(it -> it.hasFailed() && it.atMillis() >= fromMillis && it.atMillis() <= untilMillis)
        .count();
  }

  private static boolean isMissed(
      History history, AllowedDelays delays, Site site, Phase phase, long endMillis) {
    long fromMillis = phase.fromMillis();
    long waitMillis = phase.trouble() == Trouble.NO_ANSWERS ? site.timeoutMillis() : 0;
    long dueMillis =
        fromMillis + Site.FAILURES * site.intervalMillis() + waitMillis + RESULT_MILLIS;
    long limitMillis =
        isCalm(history, fromMillis - Checker.BOUND_MILLIS, dueMillis)
            ? dueMillis
            : delays.limitMillis(fromMillis, Long.MAX_VALUE, dueMillis, site.intervalMillis());
    List<Event> events =
        history.events(site.id()).stream()
            .filter(it -> it.atMillis() <= limitMillis)
            .filter(it -> it.is("DEAD") || !AllowedLosses.isLostInCrash(history, it))
            .toList();
    return limitMillis < Math.min(phase.untilMillis(), endMillis)
        && events.stream().noneMatch(it -> it.is("DEAD") && it.atMillis() >= fromMillis)
        && (events.isEmpty() || !events.get(events.size() - 1).is("DEAD"));
  }

  private static boolean has(Site site, Trouble trouble, long fromMillis, long untilMillis) {
    return site.phases().stream()
        .anyMatch(it ->
            it.trouble() == trouble
                && it.fromMillis() <= untilMillis
                && it.untilMillis() >= fromMillis);
  }

  /** True if some nodes could not reach a site at some time in a period. */
  static boolean hasAny(History history, Trouble trouble, long fromMillis, long untilMillis) {
    return history.sites().stream().anyMatch(site -> has(site, trouble, fromMillis, untilMillis));
  }

  /** True if an alert may rightly stand for a site at some time in a period. */
  static boolean mayHaveFailed(History history, Site site, long fromMillis, long untilMillis) {
    List<Check> before = checks(history, site, 0, fromMillis);
    // While two owners call a site, each has only some of its checks.
    int count = isCalm(history, 0, untilMillis) ? WINDOW : 2 * WINDOW;
    long sinceMillis = before.size() > count ? before.get(before.size() - count).atMillis : 0;
    List<Check> checks = checks(history, site, sinceMillis, untilMillis);
    return failures(history, site, sinceMillis, untilMillis) >= WINDOW_FAILURES
        // An owner that loses the site just after a stall never publishes its DEAD.
        || (site.isProbed()
            && IntStream.rangeClosed(0, checks.size())
                .anyMatch(end -> endsInDeath(checks.subList(0, end))))
        || (site.isProbed()
            && deaths(history, site)
                .anyMatch(it -> it.atMillis() >= sinceMillis && it.atMillis() <= untilMillis));
  }

  /** Returns the periods in which an alert about a site must open, and must stay open. */
  static List<Period> alarms(History history, Site site, long endMillis) {
    List<Period> periods = new ArrayList<>();
    for (Phase phase : site.phases().stream().filter(Phase::isOwnFault).toList()) {
      long untilMillis = Math.min(phase.untilMillis(), endMillis);
      // At 10 %, the window is now and then left with a single stretch.
      Optional<Long> since =
          phase.isOutage()
              ? deaths(history, site)
                  .filter(it -> site.isProbed() && it.atMillis() >= phase.fromMillis())
                  .filter(it -> !it.isPartial() && !AllowedLosses.isLostInCrash(history, it))
                  .map(Event::atMillis)
                  .findFirst()
              : keepsFailingSince(history, site, phase).filter(it -> phase.percent() > 10);
      since
          .filter(it -> it < untilMillis)
          .ifPresent(it -> periods.add(new Period(it, untilMillis)));
    }
    return periods;
  }

  /** Counts only the checks that no fault can have lost. */
  private static Optional<Long> keepsFailingSince(History history, Site site, Phase phase) {
    List<Check> checks = checks(history, site, phase.fromMillis(), phase.untilMillis());
    for (int last = 0; last < checks.size(); last++) {
      int failures = 0;
      int stretches = 0;
      boolean hasPassed = true;
      for (Check it : checks.subList(Math.max(0, last - WINDOW / 2), last + 1)) {
        if (it.isSure && isCalm(history, it.atMillis, it.atMillis + AllowedLosses.UNSAVED_MILLIS)) {
          failures += it.hasFailed ? 1 : 0;
          stretches += it.hasFailed && hasPassed ? 1 : 0;
          hasPassed = !it.hasFailed;
        }
      }
      if (failures >= WINDOW_FAILURES && stretches >= WINDOW_STRETCHES) {
        return Optional.of(checks.get(last).atMillis + site.intervalMillis());
      }
    }
    return Optional.empty();
  }

  /** Returns the periods in which no node, not even the spare one, has a route to a site. */
  static List<Period> uncalled(History history, Site site) {
    return site.phases().stream()
        .filter(it -> it.trouble() == Trouble.NO_ROUTE)
        .filter(it -> it.nodes().size() > history.snapshots().size())
        .map(it -> new Period(it.fromMillis() + site.intervalMillis(), it.untilMillis()))
        .toList();
  }
}
