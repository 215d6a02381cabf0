package io.phial.chaos.checker;

import static io.phial.chaos.checker.History.seconds;

import io.phial.chaos.checker.History.Act;
import io.phial.chaos.checker.History.Snapshot;
import io.phial.chaos.checker.Operator.Attempt;
import io.phial.chaos.checker.OperatorApi.DurableState;
import io.phial.chaos.checker.OperatorApi.Status;
import io.phial.chaos.checker.OperatorApi.Verb;
import io.phial.chaos.checker.Result.Finding;
import io.phial.chaos.checker.Result.Rule;
import io.phial.chaos.checker.Story.Action;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Checks that every node still has what was acknowledged about one id, and that nothing removed has
 * come back.
 *
 * <p>A job's schedule, its verdict and a mute are each a register. At the end it must hold the
 * value of a call that no acknowledged call has replaced. A call that was not confirmed may take
 * effect at any time, so nothing replaces it.
 */
final class DurabilityRules {
  private static final String ABSENT = "absent";
  private static final String LEFT = "LEFT";

  /** Real disks are filled one after the other. */
  private static final long FILL_MILLIS = 2_000;

  private final History history;
  private final String id;
  private final List<Attempt> attempts;

  /** The first finding of each rule. */
  private final Map<Rule, Finding> findings = new EnumMap<>(Rule.class);

  private DurabilityRules(History history, String id) {
    this.history = history;
    this.id = id;
    this.attempts = history.attempts(id);
  }

  /** Checks a finished run. */
  static List<Finding> check(History history) {
    List<Finding> findings = new ArrayList<>();
    for (String id : history.operatedIds()) {
      DurabilityRules rules = new DurabilityRules(history, id);
      rules.checkAnswers();
      history.kept().forEach(Operator.isMute(id) ? rules::checkMute : rules::checkJob);
      if (!Operator.isMute(id)) {
        history.snapshots().forEach(rules::checkVerdict);
      }
      findings.addAll(rules.findings.values());
    }
    for (String id : history.ids()) {
      DurabilityRules rules = new DurabilityRules(history, id);
      List<Integer> runs =
          history.acts(id).stream()
              .filter(act -> act.isAcknowledged() && act.step().timing().isJob())
              .map(Act::action)
              .filter(action -> action == Action.JOB || action == Action.FAILURE)
              .map(action -> action == Action.JOB ? 0 : DurableState.NO_CODE)
              .toList();
      history.kept().forEach(kept -> rules.checkRuns(kept, runs));
      findings.addAll(rules.findings.values());
    }
    return findings;
  }

  private void checkAnswers() {
    for (Attempt one : attempts) {
      long fromMillis = one.beginMillis() - Checker.NEAR_MILLIS;
      boolean isCalm = !history.isLossy() && history.outages(fromMillis, one.endMillis()).isEmpty();
      if (isCalm && one.isUnsure() && (one.verb() != Verb.PING || hasValidUrl(one))) {
        find(Rule.RECOVERY, "without any fault at " + seconds(one.beginMillis()) + ": " + one);
      } else if (one.is(Status.DONE) && isWithoutAnyDisk(one)) {
        find(
            Rule.DURABILITY,
            "all disks were full at " + seconds(one.beginMillis()) + ", but: " + one);
      } else if (one.verb() == Verb.PING && one.is(Status.NOT_FOUND) && hasValidUrl(one)) {
        find(
            Rule.DURABILITY,
            "its ping URL was unknown at " + seconds(one.endMillis()) + ": " + one);
      }
    }
  }

  /** False if a call without an answer may have replaced the URL, for example. */
  private boolean hasValidUrl(Attempt ping) {
    return urls().stream()
        .filter(url -> url.answer().secret().equals(ping.call().secret()))
        .anyMatch(url -> mustWork(url, ping.endMillis()));
  }

  /** A call that removes something may find it removed already, and then needs no disk. */
  private boolean isWithoutAnyDisk(Attempt call) {
    return call.verb() != Verb.FORGET
        && call.verb() != Verb.UNMUTE
        && history.outages(call.beginMillis(), call.endMillis()).stream()
            .filter(it -> it.fault().kind() == NodeFault.Kind.FULL_DISK)
            .anyMatch(it ->
                it.fault().isOfAllNodes()
                    && !hasNewProcess(it.beginMillis(), call.endMillis())
                    && !mayBeStored(call, it.beginMillis() + FILL_MILLIS)
                    && call.beginMillis() > it.beginMillis() + FILL_MILLIS
                    && call.endMillis() < it.beginMillis() + it.fault().lastsMillis());
  }

  /** A declaration needs no disk either if its unanswered first copy has reached one. */
  private boolean mayBeStored(Attempt call, long fullMillis) {
    return call.verb() == Verb.DECLARE
        && attempts.stream()
            .filter(Attempt::isUnsure)
            .anyMatch(it -> it.call().equals(call.call()) && it.beginMillis() < fullMillis);
  }

  /** A new process has room again, and so has the spare node. */
  private boolean hasNewProcess(long fromMillis, long untilMillis) {
    return history.outages(fromMillis, untilMillis).stream()
        .anyMatch(it -> it.fault().kind().isRestart() || it.is(NodeFault.Kind.JOIN));
  }

  private void checkMute(DurableState kept) {
    Set<String> right =
        possible(
            any -> true,
            call -> call.verb() == Verb.MUTE ? "" + call.call().value() : ABSENT,
            any -> true);
    compare("the mute", Objects.toString(kept.mutes().get(id), ABSENT), right, kept.node());
  }

  private void checkJob(DurableState kept) {
    compare("the job", Objects.toString(kept.jobs().get(id), ABSENT), schedules(), kept.node());
    for (Attempt url : urls()) {
      String text = "the ping URL from " + seconds(url.endMillis());
      boolean works = kept.secrets().contains(url.answer().secret());
      if (!works && mustWork(url, Long.MAX_VALUE)) {
        find(Rule.DURABILITY, text + " is unknown" + atEnd(kept.node()));
      } else if (works && after(url).stream().anyMatch(it -> revokes(it) && it.is(Status.DONE))) {
        find(Rule.REMOVALS, text + " still works" + atEnd(kept.node()));
      }
    }
    checkRuns(
        kept,
        attempts.stream()
            .filter(it -> it.verb() == Verb.PING && it.is(Status.DONE))
            .map(it -> it.call().value())
            .toList());
  }

  /** A majority orders these calls, so each acknowledged one replaces those before it. */
  private Set<String> schedules() {
    return possible(
        call -> call.verb() != Verb.PING,
        call -> call.verb() == Verb.FORGET ? ABSENT : "" + call.call().value(),
        any -> false);
  }

  private void checkRuns(DurableState kept, List<Integer> acknowledged) {
    List<Integer> lacking = new ArrayList<>(acknowledged);
    kept.runs().getOrDefault(id, List.of()).forEach(lacking::remove);
    if (!lacking.isEmpty()) {
      find(
          Rule.DURABILITY,
          "runs with the exit codes " + lacking + " are lost" + atEnd(kept.node()));
    }
  }

  /** If the order of two runs is unknown, the failure wins. A success never does. */
  private void checkVerdict(Snapshot snapshot) {
    Set<String> right =
        possible(
            call -> call.verb() == Verb.PING || call.verb() == Verb.FORGET,
            call -> call.verb() == Verb.FORGET ? LEFT : call.call().value() == 0 ? "ALIVE" : "DEAD",
            call -> call.verb() == Verb.FORGET || call.call().value() != 0);
    if (right.removeAll(Set.of(LEFT, ABSENT))) {
      Set<String> schedules = schedules();
      right.addAll(schedules.contains(ABSENT) ? List.of(LEFT, ABSENT) : List.of());
      // It has not run since it was declared.
      right.addAll(schedules.equals(Set.of(ABSENT)) ? List.of() : List.of("UNKNOWN"));
    }
    compare("the verdict", snapshot.verdicts().getOrDefault(id, ABSENT), right, snapshot.node());
  }

  /**
   * Returns the values that a register may have at the end.
   *
   * @param mayWin whether a call may beat a later one during the same fault, which may not see it
   */
  private Set<String> possible(
      Predicate<Attempt> writes, Function<Attempt, String> value, Predicate<Attempt> mayWin) {
    Predicate<Attempt> isDone = writes.and(call -> call.is(Status.DONE));
    Set<String> values =
        new TreeSet<>(attempts.stream().anyMatch(isDone) ? Set.of() : Set.of(ABSENT));
    for (Attempt call : attempts) {
      boolean stands =
          isDone.test(call)
              && after(call).stream()
                  .filter(isDone)
                  .allMatch(later -> mayWin.test(call) && areConcurrent(call, later));
      if (stands || (writes.test(call) && call.isUnsure())) {
        values.add(value.apply(call));
      }
    }
    return values;
  }

  private boolean areConcurrent(Attempt first, Attempt later) {
    return history.isLossy()
        || history.outages(first.beginMillis(), first.endMillis()).stream()
            .anyMatch(outage -> outage.overlaps(later.beginMillis(), later.endMillis()));
  }

  private void compare(String what, String found, Set<String> right, int node) {
    if (!right.contains(found)) {
      boolean wasRemoved = Set.of(ABSENT, LEFT).containsAll(right);
      String text = what + " is " + found + atEnd(node) + ", not " + String.join(" or ", right);
      find(wasRemoved ? Rule.REMOVALS : Rule.DURABILITY, text);
    }
  }

  /** Returns the calls that were answered with a new ping URL. */
  private List<Attempt> urls() {
    return attempts.stream().filter(call -> !call.answer().secret().isEmpty()).toList();
  }

  /** Returns whether no call can have revoked a ping URL by some time. */
  private boolean mustWork(Attempt url, long atMillis) {
    return after(url).stream()
            .filter(call -> revokes(call) && call.beginMillis() < atMillis)
            .allMatch(call -> call.is(Status.NOT_SENT))
        && attempts.stream()
            .filter(call -> revokes(call) && call.beginMillis() < url.beginMillis())
            .noneMatch(
                call -> call.verb() == Verb.FORGET ? call.isUnsure() : call.is(Status.UNANSWERED));
  }

  private static boolean revokes(Attempt call) {
    return call.verb() == Verb.NEW_URL || call.verb() == Verb.FORGET;
  }

  private List<Attempt> after(Attempt call) {
    return attempts.subList(attempts.indexOf(call) + 1, attempts.size());
  }

  private static String atEnd(int node) {
    return " at the end on " + Backend.name(node);
  }

  private void find(Rule rule, String text) {
    findings.putIfAbsent(rule, new Finding(rule, id, text));
  }
}
