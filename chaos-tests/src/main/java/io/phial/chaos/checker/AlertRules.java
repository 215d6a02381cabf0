package io.phial.chaos.checker;

import static io.phial.chaos.checker.History.seconds;

import io.phial.chaos.checker.BrokerFault.Absence;
import io.phial.chaos.checker.History.Act;
import io.phial.chaos.checker.History.Outage;
import io.phial.chaos.checker.Notification.News;
import io.phial.chaos.checker.Notification.Reader;
import io.phial.chaos.checker.Result.Finding;
import io.phial.chaos.checker.Result.Rule;
import io.phial.core.alert.Alert.Kind;
import io.phial.core.alert.HealthSurvey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Compares the notifications of one reader with the ground truth. {@link Checker} makes sure that
 * deaths become verdicts. These rules follow them from there to the person, and follow each alert
 * back to a cause.
 */
final class AlertRules {
  /** This long after a client's deadline, there is the DEAD or an alert that says why not. */
  private static final long PROMISE_MILLIS = 60_000;

  /** The next node evaluates the alerts when it has not been asked for this long. */
  private static final long FAILOVER_MILLIS = 30_000;

  /** After a restart of all nodes, they wait this long for their clients. */
  private static final long RESTART_MILLIS = 60_000;

  /** A group may be below its minimum for this long without an alert. */
  private static final long SHORTAGE_MILLIS = 3_000;

  /** A group whose count is partial, as under packet loss, gets this much longer. */
  private static final long UNCERTAIN_MILLIS = 60_000;

  private static final int MASS_FAILURE_MIN = 20;

  /** A first alert closes after this much health, unless the settings say less. */
  static final long FIRST_CLOSE_MILLIS = 30_000;

  /** A message may cross a verdict by this much. */
  private static final long CROSSING_MILLIS = 4_000;

  private final History history;
  private final Reader reader;
  private final List<Notification> notices;
  private final Map<String, ExpectedAlerts> expectedAlerts;
  private final long endMillis;

  /** The first finding of each rule about each subject. */
  private final Map<List<Object>, Finding> findings = new LinkedHashMap<>();

  private AlertRules(
      History history,
      Reader reader,
      List<Notification> notices,
      Map<String, ExpectedAlerts> expectedAlerts,
      long end) {
    this.history = history;
    this.reader = reader;
    this.notices = notices.stream().filter(notice -> notice.atMillis() <= end).toList();
    this.expectedAlerts = expectedAlerts;
    this.endMillis = end;
  }

  /** Checks the messages up to the end of a run, and each node's list of alerts then. */
  static List<Finding> check(
      History history, Map<String, ExpectedAlerts> expectedAlerts, long endMillis) {
    Map<List<Object>, Finding> findings = new LinkedHashMap<>();

    List<AlertRules> all = new ArrayList<>();
    for (Reader reader : history.readers()) {
      long untilMillis = Math.min(endMillis, history.completeUntilMillis(reader));
      all.add(
          new AlertRules(history, reader, history.notices(reader), expectedAlerts, untilMillis));
    }
    // A run without receivers does not shorten the time for which an alert is valid either.
    for (List<Notification> list :
        all.isEmpty() ? List.<List<Notification>>of() : history.alertLists()) {
      List<Notification> atEnd = list.stream().map(notice -> notice.at(endMillis)).toList();
      all.add(new AlertRules(history, Reader.LIST, atEnd, expectedAlerts, endMillis));
    }
    for (AlertRules rules : all) {
      rules.checkDeaths();
      rules.checkGroups();
      rules.checkSites();
      rules.checkPromise();
      rules.checkCauses();
      rules.findings.forEach(findings::putIfAbsent);
    }

    return List.copyOf(findings.values());
  }

  /** Each lasting death and failed run is told, and stays told. */
  private void checkDeaths() {
    Map<String, Integer> groupedCounts = new HashMap<>();
    for (ExpectedAlerts expected : expectedAlerts.values()) {
      Predicate<Notification> covers = notice -> covers(notice, expected.id());
      for (ExpectedAlerts.Period death :
          expected.isLeftToItsGroup() ? List.<ExpectedAlerts.Period>of() : expected.deaths()) {
        mustKnow(expected.id(), "DEAD since " + seconds(death.fromMillis()), death, covers);
        if (death.untilMillis() == endMillis && limitMillis(death.fromMillis()) < endMillis) {
          List<Notification> open = openAt(endMillis, covers);
          if (open.size() == 1 && open.get(0).kind() == Kind.MANY) {
            groupedCounts.merge(open.get(0).key(), 1, Integer::sum);
          }
        }
      }
      for (History.Event failure : expected.failedRuns()) {
        long failedMillis = failure.atMillis();
        long limitMillis = limitMillis(expected.knownMillis(failure));
        if (reader != Reader.LIST
            && limitMillis < endMillis
            && openAt(failedMillis, covers).isEmpty()
            && between(failedMillis, limitMillis, covers).isEmpty()) {
          String text = "the run that failed at " + seconds(failedMillis);
          text = "not told of " + text + " by " + seconds(limitMillis);
          find(Rule.DELIVERY, expected.id(), text);
        }
      }
    }
    // A grouped alert could otherwise hide any number of deaths. Only the list has its present
    // count.
    for (Notification grouped : reader == Reader.LIST ? notices : List.<Notification>of()) {
      if (grouped.count() < groupedCounts.getOrDefault(grouped.key(), 0)) {
        find(Rule.DELIVERY, "", groupedCounts.get(grouped.key()) + " are DEAD in " + grouped);
      }
    }
  }

  /** Each group that stays below its minimum is told, and stays told. */
  private void checkGroups() {
    for (String group : history.groups()) {
      Act declared = history.acts(group).get(0);
      if (!declared.isAcknowledged()) {
        continue;
      }
      // A node that has missed the announcement of the group reads it from the view store.
      long knownMillis = declared.endMillis() + GroupRules.SPREAD_MILLIS;
      for (ExpectedAlerts.Period lack :
          ExpectedAlerts.shortages(members(group), knownMillis, endMillis)) {
        String text = "below its minimum since " + seconds(lack.fromMillis());
        mustKnow(group, text, lack, n -> n.kind() == Kind.GROUP && n.subject().equals(group + "/"));
      }
    }
  }

  /** A site that is down or keeps failing has one alert, and one that cannot be called has too. */
  private void checkSites() {
    for (Site site : history.sites()) {
      Predicate<Notification> covers = notice -> covers(notice, site.id());
      for (ExpectedAlerts.Period alarm : SiteRules.alarms(history, site, endMillis)) {
        mustKnow(site.id(), "failing " + alarm, alarm, covers);
      }
      if (reader != Reader.LIST) {
        for (ExpectedAlerts.Period wait : SiteRules.uncalled(history, site)) {
          mustExplain(site.id(), "not called", wait, notice -> notice.kind() == Kind.BLIND);
        }
        if (site.phases().size() == 1 && site.phases().get(0).isOutage()) {
          checkFirstClose(site, site.phases().get(0).untilMillis(), covers);
        }
      }
    }
  }

  /** The alert about a single outage closes neither sooner nor much later than it should. */
  private void checkFirstClose(Site site, long wellMillis, Predicate<Notification> covers) {
    long dueMillis = wellMillis + Math.min(FIRST_CLOSE_MILLIS, history.closeAfterMillis());
    long limitMillis = dueMillis + site.intervalMillis() + reader.boundMillis;
    // A node that takes over may see the outage once more, which is a relapse.
    if (history.isLossy()
        || !history.outages(site.phases().get(0).fromMillis(), limitMillis).isEmpty()) {
      return;
    }
    // A call that has no answer counts as passed if a witness gets one.
    long earliestMillis = dueMillis - site.intervalMillis();
    if (between(0, earliestMillis, covers).stream().anyMatch(it -> !it.isOpen())) {
      find(Rule.RESOLUTION, site.id(), "resolved before " + seconds(earliestMillis));
    } else if (limitMillis < endMillis && !openAt(limitMillis, covers).isEmpty()) {
      find(Rule.RESOLUTION, site.id(), "not resolved by " + seconds(limitMillis));
    }
  }

  private void mustKnow(
      String id, String what, ExpectedAlerts.Period period, Predicate<Notification> covers) {
    boolean isUncertain = history.isLossy() && history.groups().contains(id);
    long limitMillis = limitMillis(period.fromMillis()) + (isUncertain ? UNCERTAIN_MILLIS : 0);
    long askedMillis = reader == Reader.LIST ? endMillis : limitMillis;
    // The alert of something that has just ended may be gone before its message is sent.
    if (Math.max(limitMillis, askedMillis) > period.untilMillis()) {
      askedMillis = Long.MAX_VALUE;
    }
    long toldMillis = Long.MAX_VALUE;
    for (Notification notice : between(period.fromMillis(), period.untilMillis(), covers)) {
      long atMillis = notice.atMillis();
      if (notice.isOpen() && atMillis > period.fromMillis() + CROSSING_MILLIS) {
        toldMillis = Math.min(toldMillis, atMillis);
      } else if (!notice.isOpen()
          && (atMillis > Math.min(toldMillis, limitMillis) || isPlain(period, notice))
          && openAt(atMillis, covers).isEmpty()
          && !(notice.kind() == Kind.GROUP
              && members(id).stream().anyMatch(it -> it.isJudgedAgainAt(atMillis)))) {
        String text = what + ", but resolved at " + seconds(atMillis);
        find(Rule.RESOLUTION, id, text);
      }
    }
    if (askedMillis <= endMillis
        && openAt(askedMillis, covers).isEmpty()
        && !isUncounted(id, askedMillis)
        && between(Long.MIN_VALUE, askedMillis, covers).stream()
            .noneMatch(it -> !it.isOpen() && AllowedLosses.isLostWithFullDisk(history, it))) {
      String text = what + ", and no alert at " + seconds(askedMillis);
      find(Rule.DELIVERY, id, text);
    }
  }

  /** True for a group that no majority may lately have counted, while an alert says so. */
  private boolean isUncounted(String id, long atMillis) {
    return history.groups().contains(id)
        && history.outages(atMillis - reader.boundMillis, atMillis).stream()
            .anyMatch(it -> it.extent() != History.Extent.SINGLE)
        && !openAt(atMillis, notice -> notice.kind() == Kind.BLIND && !isAboutBroker(notice))
            .isEmpty();
  }

  /** True if the sender of a notice about one subject must have known of its failure. */
  private boolean isPlain(ExpectedAlerts.Period period, Notification notice) {
    long knownMillis = period.fromMillis() + CROSSING_MILLIS;
    return notice.kind() != Kind.MANY
        && notice.atMillis() > knownMillis + (notice.kind() == Kind.GROUP ? SHORTAGE_MILLIS : 0)
        && !history.isLossy()
        && history.outages(period.fromMillis(), notice.atMillis()).isEmpty();
  }

  /** A minute after a deadline, there is the DEAD or an alert that says why Phial cannot tell. */
  private void checkPromise() {
    if (reader == Reader.LIST) {
      return;
    }
    for (ExpectedAlerts expected : expectedAlerts.values()) {
      for (ExpectedAlerts.Period wait : expected.waitsForDead()) {
        // The broker explains nothing about a client that does not use it.
        Predicate<Notification> fits =
            notice ->
                (notice.kind() == Kind.BLIND && (expected.mayBeDevice() || !isAboutBroker(notice)))
                    || (notice.reason().contains(HealthSurvey.UNCOPIED)
                        && expected.wasLastJudgedBy(notice.subject(), wait.fromMillis()));
        // The node that hears a client in a minority reaches no receiver. The others miss the node.
        boolean isCutOff =
            expected.isCutOff(wait.fromMillis(), wait.fromMillis() + PROMISE_MILLIS)
                || expected.isKnownOnlyBehindPartition(wait.fromMillis());
        mustExplain(
            expected.id(), "not DEAD", wait, isCutOff ? n -> n.kind().isAboutPhial() : fits);
      }
    }
    for (Absence absence : history.absences()) {
      var wait =
          new ExpectedAlerts.Period(
              absence.beginMillis() + ExpectedAlerts.DEADLINE_MILLIS, absence.endMillis());
      mustExplain("", "the broker's devices are unheard", wait, AlertRules::isAboutBroker);
    }
  }

  private void mustExplain(
      String id, String what, ExpectedAlerts.Period wait, Predicate<Notification> fits) {
    long limitMillis = limitMillis(wait.fromMillis(), PROMISE_MILLIS);
    if (limitMillis < Math.min(wait.untilMillis(), endMillis)
        && openAt(limitMillis, fits).isEmpty()) {
      String when = " at " + seconds(limitMillis) + ", after a deadline at ";
      String text = what + when + seconds(wait.fromMillis()) + ", and no alert says why";
      find(Rule.PROMISE, id, text);
    }
  }

  /** Each new alert has a cause, and each that is open at the end still has one. */
  private void checkCauses() {
    Map<String, Notification> open = new LinkedHashMap<>();
    Map<String, Long> openedMillis = new HashMap<>();
    Set<String> toldAgain = new HashSet<>();
    for (Notification notice : notices) {
      Notification before =
          notice.isOpen() ? open.put(notice.key(), notice) : open.remove(notice.key());
      if (before == null) {
        openedMillis.put(notice.key(), notice.atMillis());
      }
      boolean isNew = before == null || notice.key().isEmpty() || notice.count() > before.count();
      if (!notice.isOpen() && AllowedLosses.isLostWithFullDisk(history, notice)) {
        toldAgain.add(notice.key());
      }
      boolean isRepeat = notice.isOpen() && toldAgain.remove(notice.key());
      if (isNew && !isRepeat && notice.news() != News.CLOSED && reader != Reader.LIST) {
        lackOfCause(notice, sinceMillis(notice.atMillis(), reader.boundMillis), notice.atMillis())
            .ifPresent(why -> findFalse(Rule.FALSE_ALARMS, notice, why + ", but " + told(notice)));
      }
    }
    open.remove("");
    open.values().removeIf(notice -> AllowedLosses.isLostWithFullDisk(history, notice));
    long fromMillis = sinceMillis(endMillis, history.closeAfterMillis() + reader.closeMillis());
    for (Notification notice : open.values()) {
      // The examples and the count are as old as the last message.
      lackOfCause(
              notice.withoutNumbers().at(openedMillis.getOrDefault(notice.key(), endMillis)),
              fromMillis,
              endMillis)
          .ifPresent(
              why -> findFalse(Rule.RESOLUTION, notice, why + ", but still " + told(notice)));
    }
  }

  /** Says why nothing in a period can have caused an alert. */
  private Optional<String> lackOfCause(Notification notice, long fromMillis, long untilMillis) {
    Predicate<ExpectedAlerts> mayHaveFailed =
        expected -> expected.mayHaveFailed(fromMillis, untilMillis);
    String subject = notice.subject();
    String lack =
        switch (notice.kind()) {
          case CLIENT -> {
            Site site = history.site(subject);
            boolean hasFailedChecks =
                site != null && SiteRules.mayHaveFailed(history, site, fromMillis, untilMillis);
            yield hasFailedChecks || isAny(subject, mayHaveFailed) ? "" : "it was well";
          }
          case MANY -> {
            long failed =
                expectedAlerts.values().stream()
                    .filter(expected -> expected.id().startsWith(subject))
                    .filter(mayHaveFailed)
                    .count();
            yield failed < Math.max(1, notice.count())
                ? "only " + failed + " have failed"
                : notice.examples().stream()
                    .filter(id -> !isAny(id, mayHaveFailed))
                    .map(id -> id + " was well")
                    .findFirst()
                    .orElse("");
          }
          case GROUP -> {
            long live =
                members(idOf(notice)).stream()
                    .filter(expected -> expected.isSurelyLive(fromMillis, untilMillis))
                    .count();
            yield live < Story.GROUP_MIN ? "" : live + " members were live";
          }
          case MACHINE, CERTIFICATE -> "there is no machine and no certificate";
          case PHIAL, BLIND ->
              hasFault(notice, fromMillis, untilMillis) ? "" : "there was no such fault";
        };
    return lack.isEmpty() ? Optional.empty() : Optional.of(lack + " since " + seconds(fromMillis));
  }

  private boolean hasFault(Notification notice, long fromMillis, long untilMillis) {
    if (notice.kind() == Kind.BLIND && notice.subject().equals("clock-jump")) {
      return history.outages(0, untilMillis).stream().anyMatch(it -> it.fault().kind().isOfClock());
    } else if (notice.kind() == Kind.BLIND
        && notice.subject().equals("not-probed")
        && SiteRules.hasAny(history, Site.Trouble.NO_ROUTE, fromMillis, untilMillis)) {
      return true;
    } else if (notice.kind() == Kind.BLIND) {
      // Its cause may be as old as a postponed verdict, but something must still postpone that.
      return mayBeBlind(fromMillis, untilMillis) && hasHappened(notice.subject(), untilMillis);
    }
    boolean isLostNode = notice.key().startsWith("node:");
    boolean isPast = notice.isAboutThePast();
    return history.isLossy()
        || history.outages(isPast ? fromMillis - 600_000 : fromMillis, untilMillis).stream()
            .anyMatch(outage -> !isLostNode || maySeemLost(notice, outage));
  }

  private boolean mayBeBlind(long fromMillis, long untilMillis) {
    long sinceMillis = fromMillis - MqttDevices.RETURN_MILLIS - Checker.BOUND_MILLIS;
    return history.isLossy()
        || history.outages(sinceMillis, untilMillis).stream().anyMatch(Outage::disruptsNodes)
        || hasRestarted(sinceMillis - RESTART_MILLIS, untilMillis)
        || history.absences().stream().anyMatch(away -> away.overlaps(sinceMillis, untilMillis));
  }

  private boolean hasHappened(String cause, long untilMillis) {
    boolean hasNodeFailed = history.isLossy() || !history.outages(0, untilMillis).isEmpty();
    return switch (cause) {
      case "restart" -> hasRestarted(0, untilMillis);
      // Every node that fails may have had the connection to the broker.
      case "broker-away" ->
          hasNodeFailed || history.absences().stream().anyMatch(it -> it.overlaps(0, untilMillis));
      case "crowd" ->
          expectedAlerts.values().stream()
                  .filter(expected -> expected.mayHaveFailed(0, untilMillis))
                  .count()
              >= MASS_FAILURE_MIN;
      default -> hasNodeFailed;
    };
  }

  private boolean hasRestarted(long fromMillis, long untilMillis) {
    return history.outages(fromMillis, untilMillis).stream()
        .anyMatch(outage -> outage.isRestartOfAll());
  }

  private static boolean maySeemLost(Notification notice, Outage outage) {
    String node = notice.subject();
    NodeFault fault = outage.fault();
    return node.equals(Backend.name(fault.node())) != (fault.kind() == NodeFault.Kind.SHRINK)
        || fault.kind().isRestartOfAll()
        // The node that is cut off misses the others, and may reach the receivers. A notice of the
        // list has the time of the end, whenever its alert opened.
        || (fault.kind() == NodeFault.Kind.PARTITION
            && (notice.reader() == Reader.LIST
                || notice.atMillis() < outage.healedMillis() + CROSSING_MILLIS))
        || ((outage.is(NodeFault.Kind.CUT) || outage.is(NodeFault.Kind.PARTITION))
            && node.equals(Backend.name(fault.peer())));
  }

  private static boolean isAboutBroker(Notification notice) {
    return notice.kind() == Kind.BLIND && notice.subject().equals("broker-away");
  }

  /** Returns by when this reader must know of something. */
  private long limitMillis(long fromMillis) {
    return limitMillis(
        fromMillis, reader.boundMillis + (history.isLossy() ? AllowedDelays.LOSS_MILLIS : 0));
  }

  private long limitMillis(long fromMillis, long boundMillis) {
    List<Outage> outages = history.outages(fromMillis, fromMillis + boundMillis);
    long limitMillis = fromMillis + boundMillis + (outages.isEmpty() ? 0 : FAILOVER_MILLIS);
    // While no node runs, only the watchdog can tell.
    for (Outage outage : history.outages(fromMillis, Long.MAX_VALUE)) {
      if (outage.beginMillis() <= limitMillis
          && (outage.isRestartOfAll() || outage.extent() == History.Extent.ALL)) {
        limitMillis = Math.max(limitMillis, outage.endMillis() + boundMillis);
      }
    }
    return limitMillis;
  }

  /** Returns how old the cause of a message may be. No alert closes during a fault. */
  private long sinceMillis(long atMillis, long boundMillis) {
    return history.outages(atMillis - boundMillis, atMillis).stream()
            .mapToLong(Outage::beginMillis)
            .reduce(atMillis, Math::min)
        - boundMillis;
  }

  private static boolean covers(Notification notice, String id) {
    String group = Story.groupOf(id);
    return notice.kind() == Kind.CLIENT
        ? notice.subject().equals(id)
        : notice.kind() == Kind.MANY && notice.subject().equals(group.isEmpty() ? "" : group + "/");
  }

  /** Returns the last notice of each alert that the reader takes for open. */
  private List<Notification> openAt(long atMillis, Predicate<Notification> wanted) {
    Map<String, Notification> last = new LinkedHashMap<>();
    for (Notification notice : between(Long.MIN_VALUE, atMillis, any -> true)) {
      if (!notice.isOpen()) {
        last.remove(notice.key());
      } else if (wanted.test(notice)) {
        last.put(notice.key().isEmpty() ? notice.toString() : notice.key(), notice);
      }
    }
    return List.copyOf(last.values());
  }

  private List<Notification> between(
      long fromMillis, long untilMillis, Predicate<Notification> wanted) {
    return notices.stream()
        .filter(notice -> notice.atMillis() >= fromMillis && notice.atMillis() <= untilMillis)
        .filter(wanted)
        .toList();
  }

  private List<ExpectedAlerts> members(String group) {
    return expectedAlerts.values().stream()
        .filter(expected -> Story.groupOf(expected.id()).equals(group))
        .toList();
  }

  private boolean isAny(String id, Predicate<ExpectedAlerts> holds) {
    return expectedAlerts.containsKey(id) && holds.test(expectedAlerts.get(id));
  }

  /** Returns the client or group whose trace explains a notice, or an empty text. */
  private String idOf(Notification notice) {
    String id = notice.kind() == Kind.GROUP ? Story.groupOf(notice.subject()) : notice.subject();
    return expectedAlerts.containsKey(id)
            || history.groups().contains(id)
            || history.site(id) != null
        ? id
        : "";
  }

  private static String told(Notification notice) {
    return "at " + seconds(notice.atMillis()) + " " + notice;
  }

  /** Records an alert without a cause. */
  private void findFalse(Rule rule, Notification notice, String text) {
    find(notice.kind() == Kind.BLIND ? Rule.CANNOT_TELL : rule, idOf(notice), text);
  }

  private void find(Rule rule, String id, String text) {
    findings.putIfAbsent(List.of(rule, id), new Finding(rule, id, reader + ": " + text));
  }
}
