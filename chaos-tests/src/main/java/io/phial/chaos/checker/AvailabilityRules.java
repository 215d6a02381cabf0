package io.phial.chaos.checker;

import static io.phial.chaos.checker.History.seconds;

import io.phial.chaos.checker.ExpectedAlerts.Period;
import io.phial.chaos.checker.GroundTruth.State;
import io.phial.chaos.checker.History.Act;
import io.phial.chaos.checker.History.Outage;
import io.phial.chaos.checker.ReportedAvailability.Incident;
import io.phial.chaos.checker.ReportedAvailability.Shares;
import io.phial.chaos.checker.Result.Finding;
import io.phial.chaos.checker.Result.Rule;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Compares the availability with the {@link GroundTruth}, and every other length with the
 * availability.
 */
final class AvailabilityRules {
  /** The rows about the last moments may still be on their way. */
  private static final long FRESH_MILLIS = 5_000;

  /**
   * An alert can know only the rows that its node has. This long after a fault, it has read all.
   */
  private static final long SETTLED_MILLIS = 15_000;

  /** The clocks of two nodes, or of the alerts and the history, may differ by this much. */
  private static final long NOISE_MILLIS = 250;

  private static final long EDGE_MILLIS = 2 * NOISE_MILLIS;

  /** An owner saves the last beats every 10 s. The time since then may be unknown. */
  private static final long CHECKPOINT_MILLIS = 10_000 + AllowedLosses.UNSAVED_MILLIS;

  /** A chat rounds to whole seconds. */
  private static final long ROUNDING_MILLIS = 500;

  /** The members of a fleet are alike, so this many of a run's clients are enough. */
  private static final int CLIENTS_MAX = 60;

  private final History history;
  private final AllowedDelays delays;
  private final ReportedAvailability reported;
  private final long endMillis;
  private final List<Integer> nodes;
  private final Map<List<Object>, Finding> findings = new LinkedHashMap<>();
  private int questions;

  AvailabilityRules(
      History history, AllowedDelays delays, ReportedAvailability reported, long endMillis) {
    this.history = history;
    this.delays = delays;
    this.reported = reported;
    this.endMillis = endMillis - FRESH_MILLIS;
    nodes = history.snapshots().stream().map(History.Snapshot::node).toList();
  }

  /** Returns the first finding of each rule about each subject. */
  List<Finding> check() throws IOException, InterruptedException {
    Map<String, GroundTruth> clients = new LinkedHashMap<>();
    for (String id : history.ids()) {
      if (!history.groups().contains(id) && history.site(id) == null) {
        clients.put(id, GroundTruth.ofClient(history, id, endMillis + FRESH_MILLIS));
      }
    }
    int stride = 1 + clients.size() / CLIENTS_MAX;
    int count = 0;
    for (var client : clients.entrySet()) {
      if (count++ % stride == 0) {
        check(client.getKey(), client.getValue());
      }
    }
    for (String group : history.groups()) {
      Act declared = history.acts(group).get(0);
      if (declared.isAcknowledged()
          && !AllowedLosses.isWronglyDated(history, declared.beginMillis(), declared.endMillis())) {
        List<GroundTruth> members = idsOf(group + "/").map(clients::get).toList();
        check(group + "/", GroundTruth.ofGroup(members, declared.endMillis(), endMillis));
      }
    }
    for (Site site : history.sites()) {
      check(site.id(), GroundTruth.ofSite(history, site, endMillis + FRESH_MILLIS));
      for (Site.Phase phase : site.phases()) {
        checkShare(site, phase);
      }
    }
    checkIncidents();
    return List.copyOf(findings.values());
  }

  private Stream<String> idsOf(String subject) {
    return subject.endsWith("/")
        ? history.ids().stream().filter(id -> id.startsWith(subject))
        : Stream.of(subject);
  }

  private boolean isDatedRight(String subject) {
    return idsOf(subject)
        .flatMap(id -> history.events(id).stream())
        .noneMatch(it -> AllowedLosses.isWronglyDated(history, sinceMillis(it), it.atMillis()));
  }

  /** A DEAD dates the silence before it, which may have lasted through a restart. */
  private long sinceMillis(History.Event event) {
    return history.acts(event.id()).stream()
        .filter(act -> event.is("DEAD") && act.beginMillis() <= event.atMillis())
        .map(Act::beginMillis)
        .reduce(event.atMillis(), (earlier, later) -> later);
  }

  /** The row of a fresh DEAD may still be on its way, and it changes the past. */
  private long settledUntilMillis(String subject) {
    return idsOf(subject)
        .flatMap(id -> history.events(id).stream())
        .filter(event -> event.is("DEAD") && event.atMillis() > endMillis)
        .mapToLong(this::sinceMillis)
        .reduce(endMillis, Math::min);
  }

  private Shares ask(String subject, Period period) throws IOException, InterruptedException {
    int node = nodes.get(questions++ % nodes.size());
    return reported.measure(node, subject, period.fromMillis(), period.untilMillis());
  }

  private void check(String subject, GroundTruth truth) throws IOException, InterruptedException {
    Period lifetime = new Period(truth.firstMillis(), settledUntilMillis(subject));
    if (lifetime.fromMillis() >= lifetime.untilMillis() || !isDatedRight(subject)) {
      return;
    }
    for (Period outage : truth.periods(lifetime, State.DOWN)) {
      Shares shown = ask(subject, outage);
      history.countMeasured();
      if (shown.up() + shown.left() > errorMillisMax(truth)) {
        find(Rule.LENGTH, subject, "down " + outage + ", but shown as " + shown);
      }
    }
    // Each trouble is measured together with half of the good time on each side.
    List<Period> troubles = truth.periods(lifetime, State.DOWN, State.OPEN);
    long fromMillis = lifetime.fromMillis();
    for (int i = 0; i < Math.max(1, troubles.size()); i++) {
      long untilMillis =
          i + 1 < troubles.size()
              ? (troubles.get(i).untilMillis() + troubles.get(i + 1).fromMillis()) / 2
              : lifetime.untilMillis();
      checkAround(subject, truth, new Period(fromMillis, untilMillis));
      fromMillis = untilMillis;
    }
    Shares first =
        reported.measure(nodes.get(0), subject, lifetime.fromMillis(), lifetime.untilMillis());
    for (int node : nodes.subList(1, nodes.size())) {
      Shares other = reported.measure(node, subject, lifetime.fromMillis(), lifetime.untilMillis());
      if (Math.abs(first.down() - other.down()) + Math.abs(first.up() - other.up())
          > NOISE_MILLIS) {
        String both = first + ", but " + Backend.name(node) + " " + other;
        find(Rule.SAME_NUMBERS, subject, Backend.name(nodes.get(0)) + " shows " + both);
      }
    }
  }

  /** Some reports are dated when they reach their owner, and steady loss delays them. */
  private long errorMillisMax(GroundTruth truth) {
    return 2 * truth.intervalMillis + (history.isLossy() ? AllowedDelays.LOSS_MILLIS : 0);
  }

  private void checkAround(String subject, GroundTruth truth, Period window)
      throws IOException, InterruptedException {
    Shares shown = ask(subject, window);
    List<Period> trouble = truth.periods(window, State.DOWN, State.OPEN);
    String text = window + " shown as " + shown;
    if (shown.down()
        > covered(trouble, window) + (trouble.isEmpty() ? NOISE_MILLIS : errorMillisMax(truth))) {
      find(Rule.LENGTH, subject, "down at most " + trouble + ", but " + text);
    }
    List<Period> unknown = new ArrayList<>(truth.periods(window, State.OPEN));
    unknown.addAll(blindPeriods(subject, truth.intervalMillis));
    long explainedMillis = covered(unknown, window);
    if (shown.unknown() > explainedMillis + NOISE_MILLIS) {
      find(
          Rule.UNKNOWN_TIME,
          subject,
          "faults explain " + seconds(explainedMillis) + ", but " + text);
    }
  }

  /** Returns the periods in which Phial may not know about a subject. They may overlap. */
  private List<Period> blindPeriods(String subject, long intervalMillis) {
    List<Period> periods = new ArrayList<>(delays.massFailures());
    for (Outage it : history.outages(0, Long.MAX_VALUE)) {
      long backMillis = it.isRestartOfAll() ? AllowedDelays.RESTART_MILLIS : 0;
      periods.add(
          new Period(
              it.beginMillis() - CHECKPOINT_MILLIS - intervalMillis,
              it.endMillis() + backMillis + Checker.BOUND_MILLIS));
    }
    if (history.isLossy()) {
      periods.add(new Period(0, endMillis));
    }
    if (MqttDevices.isDevice(subject)) {
      for (BrokerFault.Absence it : history.absences()) {
        periods.add(
            new Period(it.beginMillis() - intervalMillis, it.endMillis() + Checker.BOUND_MILLIS));
      }
    }
    Stream.ofNullable(history.site(subject))
        .flatMap(site -> site.phases().stream())
        .filter(phase -> phase.trouble() == Site.Trouble.NO_ROUTE)
        .forEach(it -> periods.add(new Period(it.fromMillis(), it.untilMillis() + intervalMillis)));
    return periods;
  }

  /** Returns how much of a window lies in any of some periods. */
  private static long covered(List<Period> periods, Period window) {
    long millis = 0;
    long countedMillis = window.fromMillis();
    for (Period it :
        periods.stream().sorted(Comparator.comparingLong(Period::fromMillis)).toList()) {
      long untilMillis = Math.min(it.untilMillis(), window.untilMillis());
      millis += Math.max(0, untilMillis - Math.max(countedMillis, it.fromMillis()));
      countedMillis = Math.max(countedMillis, untilMillis);
    }
    return millis;
  }

  /**
   * Each check stands for one interval. So without faults, the two bounds meet within one point and
   * half a check. A time without checks may count either way.
   */
  private void checkShare(Site site, Site.Phase phase) throws IOException, InterruptedException {
    List<SiteRules.Check> checks =
        SiteRules.checks(
            history, site, phase.fromMillis(), Math.min(phase.untilMillis(), endMillis));
    if (checks.isEmpty()
        || !phase.isOwnFault()
        || !isDatedRight(site.id())
        || AllowedLosses.isWronglyDated(
            history, phase.fromMillis(), Math.min(phase.untilMillis(), endMillis))
        || history.isLossy()
        || wasListedAnew(site, phase)
        || AllowedLosses.deadBeyondPartition(history, site.id(), endMillis).stream()
            .anyMatch(it ->
                it.fromMillis() < phase.untilMillis() && it.untilMillis() > phase.fromMillis())) {
      return;
    }
    long interval = site.intervalMillis();
    var period =
        new Period(checks.get(0).atMillis(), checks.get(checks.size() - 1).atMillis() + interval);
    long failed = checks.stream().filter(it -> it.isSure() && it.hasFailed()).count();
    long passed = checks.stream().filter(it -> it.isSure() && !it.hasFailed()).count();
    Shares shown = ask(site.id(), period);
    // A fault may delay a result, which moves its check across the edge of the period.
    boolean isCalm = history.outages(period.fromMillis(), period.untilMillis()).isEmpty();
    long slackMillis =
        (period.untilMillis() - period.fromMillis()) / 100
            + (isCalm ? interval / 2 : 2 * interval)
            + shown.unknown()
            + AllowedLosses.unsavedMillis(history, period);
    if (shown.down() < failed * interval - slackMillis
        || shown.up() < passed * interval - slackMillis) {
      String text = failed + " checks failed and " + passed + " passed " + period;
      find(Rule.SHARE, site.id(), text + ", but shown as " + shown);
    }
  }

  /** The newest failed checks are in the site's state, which a node that lacks it replaces. */
  private boolean wasListedAnew(Site site, Site.Phase phase) {
    return history.events(site.id()).stream()
        .anyMatch(it ->
            it.isPartial()
                && it.atMillis() > phase.fromMillis()
                && it.reason().matches("registered .*|passed its first check"));
  }

  private void checkIncidents() throws IOException, InterruptedException {
    List<Incident> closed = reported.closedAlerts(nodes.get(0));
    long waitMillis = Math.min(AlertRules.FIRST_CLOSE_MILLIS, history.closeAfterMillis());
    for (Incident it :
        Stream.concat(closed.stream(), history.listedIncidents().stream()).toList()) {
      long saidMillis = closed.contains(it) ? closedMillis(it, waitMillis) : it.saidMillis();
      boolean isJudged =
          it.isMeasured()
              && history.outages(saidMillis - SETTLED_MILLIS, saidMillis + FRESH_MILLIS).isEmpty()
              && !history.isLossy()
              && it.sinceMillis() > 0
              && it.sinceMillis() < it.recoveredMillis()
              && it.recoveredMillis() < endMillis
              && !it.subject().startsWith(Operator.PREFIX)
              && !AllowedLosses.isWronglyDated(history, it.sinceMillis(), endMillis)
              && isDatedRight(it.subject());
      if (isJudged) {
        Shares shown = ask(it.subject(), new Period(it.sinceMillis(), it.recoveredMillis()));
        // An alert that closed before it was measured gives only its beginning and its end.
        long downMillis =
            it.downMillis() >= 0 || shown.down() == 0
                ? Math.max(0, it.downMillis())
                : it.recoveredMillis() - it.sinceMillis();
        if (Math.abs(shown.down() - downMillis) > NOISE_MILLIS) {
          find(Rule.SAME_NUMBERS, it.subject(), it + ", but the availability is " + shown);
        } else if (goesOn(it.subject(), it.sinceMillis() - EDGE_MILLIS)
            // After a shorter wait, a later DEAD may still date a member's outage back.
            || (closed.contains(it)
                && waitMillis == AlertRules.FIRST_CLOSE_MILLIS
                && goesOn(it.subject(), it.recoveredMillis()))) {
          find(Rule.SAME_NUMBERS, it.subject(), it + ", but the availability has a longer outage");
        }
      }
    }
    for (ReportedAvailability.Length told : history.lengths()) {
      List<Incident> own =
          closed.stream().filter(it -> it.subject().equals(told.subject())).toList();
      if (own.stream().noneMatch(it -> isSame(it, told.millis())) && !mayLackRow(told)) {
        String text = told.source() + " says " + seconds(told.millis());
        find(
            Rule.SAME_NUMBERS,
            told.subject(),
            text + " at " + seconds(told.atMillis()) + ", but " + own);
      }
    }
  }

  /** Single failed checks lengthen an incident, but do not keep its alert open for longer. */
  private long closedMillis(Incident incident, long waitMillis) {
    return history.notices(Notification.Reader.PAGER).stream()
        .filter(it -> it.news() == Notification.News.CLOSED)
        .filter(it -> it.subject().equals(incident.subject()))
        .mapToLong(Notification::atMillis)
        .filter(atMillis -> atMillis >= incident.recoveredMillis())
        .reduce(incident.recoveredMillis() + waitMillis, Math::min);
  }

  private boolean goesOn(String subject, long fromMillis) throws IOException, InterruptedException {
    return ask(subject, new Period(fromMillis, fromMillis + EDGE_MILLIS)).down() == EDGE_MILLIS;
  }

  /** No message says less than a second. */
  private static boolean isSame(Incident incident, long toldMillis) {
    long millis = Math.max(1_000, incident.recoveredMillis() - incident.sinceMillis());
    return Math.abs(millis - Math.max(1_000, toldMillis)) <= ROUNDING_MILLIS + NOISE_MILLIS;
  }

  /** True if the closing row may be too new to be everywhere, wrongly dated, or lost in a crash. */
  private boolean mayLackRow(ReportedAvailability.Length told) {
    var closing =
        new Period(told.atMillis() - Notification.Reader.CHAT.boundMillis, told.atMillis());
    return told.atMillis() > endMillis
        || AllowedLosses.isWronglyDated(history, 0, endMillis)
        || AllowedLosses.unsavedMillis(history, closing) > 0;
  }

  private void find(Rule rule, String subject, String text) {
    String id = subject.replaceFirst("/$", "");
    boolean isKnown = !history.acts(id).isEmpty() || history.site(id) != null;
    findings.putIfAbsent(
        List.of(rule, id), new Finding(rule, isKnown ? id : "", isKnown ? text : id + ": " + text));
  }
}
