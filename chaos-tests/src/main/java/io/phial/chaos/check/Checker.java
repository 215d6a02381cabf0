package io.phial.chaos.check;

import static io.phial.chaos.check.History.seconds;

import io.phial.chaos.check.History.Act;
import io.phial.chaos.check.History.Event;
import io.phial.chaos.check.History.Outage;
import io.phial.chaos.check.History.Snapshot;
import io.phial.chaos.check.Link.Outcome;
import io.phial.chaos.check.Result.Detection;
import io.phial.chaos.check.Result.Finding;
import io.phial.chaos.check.Result.Rule;
import io.phial.chaos.check.Story.Action;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Compares what the nodes said about each client with what that client really did. */
public final class Checker {
  /** How long a death or a return may go unreported, at an interval of 1 s. */
  public static final long BOUND_MILLIS = 20_000;

  /** A plain beat is acknowledged before its owner has it, so a verdict may still cross it. */
  private static final long CROSSING_MILLIS = 5_000;

  /** A statement this close to a fault may be lost, unless it was acknowledged. */
  private static final long NEAR_MILLIS = 3_000;

  /** A verdict that changed this shortly before the snapshots may differ between them. */
  private static final long FRESH_MILLIS = 2_000;

  private static final String ALIVE = "ALIVE";
  private static final String DEAD = "DEAD";
  private static final String LEFT = "LEFT";
  private static final String UNLISTED = "not listed";
  private static final long NEVER = Long.MAX_VALUE;

  private final History history;
  private final String id;
  private final List<Act> acts;
  private final List<Event> events;
  private final long endMillis;

  /** The first finding of each rule. */
  private final Map<Rule, String> findings = new EnumMap<>(Rule.class);

  private final List<Detection> detections = new ArrayList<>();

  private Checker(History history, String id, long endMillis) {
    this.history = history;
    this.id = id;
    this.acts = history.acts(id);
    this.events = history.events(id).stream().filter(e -> e.atMillis() <= endMillis).toList();
    this.endMillis = endMillis;
  }

  /** Checks a finished run, which ends with its first snapshot. */
  public static Result check(History history) {
    List<Finding> findings = new ArrayList<>();
    List<Detection> detections = new ArrayList<>();
    List<String> gaps = new ArrayList<>(history.gaps());
    history.clusterFailures().forEach(what -> findings.add(new Finding(Rule.RECOVERY, "", what)));
    List<Snapshot> snapshots = history.snapshots();
    if (snapshots.isEmpty()) {
      gaps.add("no node answered at the end");
    }
    long endMillis =
        snapshots.stream().mapToLong(Snapshot::atMillis).min().orElse(history.overMillis());
    List<Map<String, Event>> lastEvents = snapshots.stream().map(Checker::lastEvents).toList();
    for (String id : history.ids()) {
      Checker client = new Checker(history, id, endMillis);
      client.checkEvents();
      for (int i = 0; i < snapshots.size(); i++) {
        client.checkSnapshot(snapshots.get(i), lastEvents.get(i).get(id));
      }
      client.findings.forEach((rule, text) -> findings.add(new Finding(rule, id, text)));
      detections.addAll(client.detections);
    }
    if (detections.isEmpty()) {
      gaps.add("no crash was reported, so there is no detection time");
    }
    return new Result(history, findings, detections, gaps);
  }

  private static Map<String, Event> lastEvents(Snapshot snapshot) {
    Map<String, Event> last = new HashMap<>();
    snapshot.log().stream().sorted(Event.AS_DECIDED).forEach(event -> last.put(event.id(), event));
    return last;
  }

  private void checkEvents() {
    for (Event event : events) {
      if ((event.is(DEAD) || event.is(LEFT)) && !isTrue(event.verdict(), event.atMillis())) {
        checkFalseVerdict(event);
      }
    }
    for (int i = 0; i < acts.size(); i++) {
      Act act = acts.get(i);
      long untilMillis = i + 1 < acts.size() ? acts.get(i + 1).beginMillis() : endMillis;
      if (act.action().isBeating()) {
        checkReturn(act, untilMillis);
        continue;
      }
      if (act.action().isStatement()) {
        checkStatement(act, untilMillis);
      }
      if (isKnownAfter(i)) {
        checkDeath(act, untilMillis);
      }
    }
  }

  /** True if DEAD or LEFT is a right verdict at this time, because of any act so far. */
  private boolean isTrue(String verdict, long atMillis) {
    for (int i = 0; i < acts.size(); i++) {
      long fromMillis = verdict.equals(DEAD) ? deadFrom(acts.get(i)) : leftFrom(acts.get(i));
      Act next = acts.stream().skip(i + 1L).filter(Act::isAcknowledged).findFirst().orElse(null);
      if (atMillis >= fromMillis && (next == null || stillHolds(fromMillis, next, atMillis))) {
        return true;
      }
    }
    return false;
  }

  private static boolean stillHolds(long fromMillis, Act next, long atMillis) {
    long crossingMillis = next.action().isBeating() ? CROSSING_MILLIS : 0;
    return fromMillis <= next.endMillis() && atMillis <= next.endMillis() + crossingMillis;
  }

  private long deadFrom(Act act) {
    long silenceEndMillis = act.beginMillis() + act.step().silenceMillis();
    return switch (act.action()) {
      case START, RESUME, MOVE, ROAM -> NEVER;
      case CRASH, HANG, FAILURE -> act.beginMillis();
      case GOODBYE -> mustHold(act) ? NEVER : act.beginMillis();
      case QUIET -> mustHold(act) ? silenceEndMillis : act.beginMillis();
      // If this beat was lost, the deadline of the job's previous beat still applies.
      case JOB -> silenceEndMillis;
    };
  }

  private static long leftFrom(Act act) {
    return act.action() == Action.GOODBYE ? act.beginMillis() : NEVER;
  }

  /** True for a statement that was acknowledged, or that was sent with no fault nearby. */
  private boolean mustHold(Act act) {
    return act.action().isStatement()
        && (act.isAcknowledged() || (act.outcome() == Outcome.SENT && !isNearFault(act)));
  }

  private boolean isNearFault(Act act) {
    return !history
        .outages(act.beginMillis() - NEAR_MILLIS, act.endMillis() + NEAR_MILLIS)
        .isEmpty();
  }

  private boolean isKnownAfter(int index) {
    return acts.stream().limit(index + 1L).anyMatch(Act::isAcknowledged);
  }

  private void checkFalseVerdict(Event event) {
    long atMillis = event.atMillis();
    Act act =
        acts.stream().filter(a -> a.beginMillis() <= atMillis).reduce(acts.get(0), (a, b) -> b);
    Rule rule = mustHold(act) && act.endMillis() <= atMillis ? Rule.STATEMENTS : Rule.ACCURACY;
    String text = event.verdict() + " at " + seconds(atMillis) + ", after: " + act;
    if (!event.isPartial()) {
      find(rule, text);
      return;
    }
    long healedMillis =
        history.outages(atMillis, atMillis).stream()
            .mapToLong(Outage::endMillis)
            .max()
            .orElse(atMillis);
    long limitMillis = Math.min(healedMillis + BOUND_MILLIS, endMillis);
    if (between(atMillis, limitMillis, e -> !e.is(event.verdict())).isEmpty()
        && !isTrue(event.verdict(), limitMillis)) {
      find(rule, "not taken back: partial " + text);
    }
  }

  /** Checks that a verdict which was true ends when the client beats again. */
  private void checkReturn(Act act, long untilMillis) {
    long limitMillis = act.endMillis() + BOUND_MILLIS;
    if (untilMillis < limitMillis) {
      return;
    }
    Event last = lastBefore(limitMillis);
    if (!act.isAcknowledged()) {
      find(Rule.RECOVERY, "no node has answered since " + seconds(act.beginMillis()));
    } else if (last != null
        && (last.is(DEAD) || last.is(LEFT))
        && isTrue(last.verdict(), last.atMillis())) {
      find(Rule.ACCURACY, "still " + last.verdict() + " at " + seconds(limitMillis));
    }
  }

  /** Checks what a statement promises besides the absence of a false verdict. */
  private void checkStatement(Act act, long untilMillis) {
    if (act.outcome() == Outcome.UNANSWERED && !isNearFault(act) && !history.isLossy()) {
      find(Rule.STATEMENTS, "without any fault: " + act);
    }
    if (!mustHold(act)) {
      return;
    }
    List<Event> since = between(act.beginMillis(), untilMillis, e -> true);
    if (act.action() == Action.GOODBYE) {
      since.stream()
          .dropWhile(e -> !e.is(LEFT))
          .filter(e -> !e.is(LEFT) && !e.isPartial())
          .forEach(e -> find(Rule.STATEMENTS, e.verdict() + " again after: " + act));
    } else if (act.action() == Action.FAILURE) {
      // The closed connection alone would also lead to DEAD, but with another reason.
      since.stream()
          .filter(e -> e.is(DEAD) && !e.reason().contains(Link.FAILURE_REASON))
          .forEach(e -> find(Rule.STATEMENTS, "DEAD without the client's reason after: " + act));
    }
  }

  /** Checks that a client which fell silent is reported in time, and once. */
  private void checkDeath(Act act, long untilMillis) {
    boolean isGoodbye = act.action() == Action.GOODBYE;
    Predicate<Event> isReport = e -> e.is(DEAD) || (isGoodbye && e.is(LEFT));
    List<Event> reports = between(act.beginMillis(), untilMillis, isReport);
    if (reports.isEmpty()) {
      Event before = lastBefore(act.beginMillis());
      boolean isStillReported =
          before != null
              && isReport.test(before)
              && between(act.beginMillis(), untilMillis, e -> true).isEmpty();
      if (untilMillis > act.dueMillis() + BOUND_MILLIS && !isStillReported) {
        Rule rule = isGoodbye && mustHold(act) ? Rule.STATEMENTS : Rule.COMPLETENESS;
        find(rule, "not reported by " + seconds(untilMillis) + ": " + act);
      }
      return;
    }
    long seenMillis = reports.stream().mapToLong(Event::seenMillis).min().orElseThrow();
    long tookMillis = seenMillis - act.dueMillis();
    if (tookMillis > BOUND_MILLIS) {
      find(Rule.DETECTION_TIME, "reported after " + seconds(tookMillis) + ": " + act);
    }
    List<Outage> faults = history.outages(act.beginMillis(), seenMillis);
    if (act.action() == Action.CRASH || act.action() == Action.HANG) {
      detections.add(new Detection(tookMillis, !faults.isEmpty()));
    }
    List<Event> deaths =
        reports.stream().filter(e -> e.is(DEAD) && e.atMillis() >= deadFrom(act)).toList();
    if (deaths.size() > 1 && !wasPartitioned(deaths)) {
      find(Rule.COMPLETENESS, "reported " + deaths.size() + " times: " + act);
    }
  }

  private boolean wasPartitioned(List<Event> deaths) {
    long fromMillis = deaths.get(0).atMillis() - NEAR_MILLIS;
    return history.outages(fromMillis, deaths.get(deaths.size() - 1).atMillis()).stream()
        .anyMatch(outage -> outage.fault().kind() == NodeFault.Kind.CUT);
  }

  private void checkSnapshot(Snapshot snapshot, @Nullable Event last) {
    if (history.events(id).stream().anyMatch(e -> e.atMillis() > endMillis - FRESH_MILLIS)) {
      return;
    }
    String listed = snapshot.verdicts().getOrDefault(id, UNLISTED);
    String text = "at the end " + listed + " on " + Backend.name(snapshot.node());
    Act act = acts.get(acts.size() - 1);
    if (listed.equals("UNKNOWN") && act.action() == Action.QUIET && act.dueMillis() > endMillis) {
      listed = ALIVE; // a takeover makes it UNKNOWN without an event, and it has not beaten since
    }
    if (!listed.equals(last == null ? UNLISTED : last.verdict())) {
      String logged = last == null ? "no event" : last.verdict() + " as the last event";
      find(Rule.AGREEMENT, text + ", whose log has " + logged);
    }
    Set<String> expected = isKnownAfter(acts.size() - 1) ? finalVerdicts(act) : Set.of();
    if (!expected.isEmpty() && !expected.contains(listed)) {
      Rule otherwise = expected.contains(DEAD) ? Rule.COMPLETENESS : Rule.ACCURACY;
      boolean isBroken = mustHold(act) && !expected.contains(DEAD);
      find(isBroken ? Rule.STATEMENTS : otherwise, text + ", after: " + act);
    }
  }

  /** Returns the right verdicts at the end of the run, or none if the truth does not decide. */
  private Set<String> finalVerdicts(Act last) {
    if (last.action().isBeating()) {
      return Set.of(ALIVE);
    }
    if (last.action() == Action.GOODBYE && mustHold(last)) {
      return Set.of(LEFT);
    }
    if (last.dueMillis() + BOUND_MILLIS < endMillis) {
      return last.action() == Action.GOODBYE ? Set.of(LEFT, DEAD) : Set.of(DEAD);
    }
    // A job is SUSPECT well before its deadline.
    boolean isExcused = last.beginMillis() + last.step().silenceMillis() / 2 > endMillis;
    return mustHold(last) && isExcused ? Set.of(ALIVE) : Set.of();
  }

  private List<Event> between(long fromMillis, long untilMillis, Predicate<Event> wanted) {
    return events.stream()
        .filter(e -> e.atMillis() >= fromMillis && e.atMillis() < untilMillis)
        .filter(wanted)
        .toList();
  }

  private @Nullable Event lastBefore(long atMillis) {
    return events.stream().filter(e -> e.atMillis() < atMillis).reduce((a, b) -> b).orElse(null);
  }

  private void find(Rule rule, String text) {
    findings.putIfAbsent(rule, text);
  }
}
