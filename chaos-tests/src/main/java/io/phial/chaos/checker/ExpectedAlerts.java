package io.phial.chaos.checker;

import io.phial.chaos.checker.History.Act;
import io.phial.chaos.checker.History.Event;
import io.phial.chaos.checker.History.Outage;
import io.phial.chaos.checker.Story.Action;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** The alerts that one client must cause, and those that it may cause. */
final class ExpectedAlerts {
  /** A steady client at 1 s is DEAD after this silence at the latest, unless Phial is blind. */
  static final long DEADLINE_MILLIS = 9_000;

  /** From its third crash on, a client keeps restarting, for longer than any run lasts. */
  private static final int CRASHES_OF_A_LOOP = 3;

  /** Without an incarnation, the nodes cannot tell a new connection from a restart. */
  private static final Set<Action> ENDS_OF_RUNS =
      Set.of(Action.CRASH, Action.FAILURE, Action.HANG, Action.MOVE);

  static final String CORRECTION = "the previous verdict came from a node that knew less";
  private static final long CORRECTION_MILLIS = 10_000;
  private static final long SAMPLE_MILLIS = 1_000;
  private static final String DEAD = "DEAD";
  private static final String LEFT = "LEFT";

  /** A stretch of the run. */
  record Period(long fromMillis, long untilMillis) {
    @Override
    public String toString() {
      return "from " + History.seconds(fromMillis) + " to " + History.seconds(untilMillis);
    }
  }

  private final History history;
  private final String id;
  private final Checker truth;
  private final List<Act> acts;
  private final List<Event> events;
  private final long endMillis;

  ExpectedAlerts(History history, String id, Checker truth, long endMillis) {
    this.history = history;
    this.id = id;
    this.truth = truth;
    this.acts = history.acts(id);
    this.events =
        history.events(id).stream()
            .filter(e -> e.atMillis() <= endMillis && !AllowedLosses.isLostInCrash(history, e))
            .toList();
    this.endMillis = endMillis;
  }

  String id() {
    return id;
  }

  /** An expected client may turn out to be one. */
  boolean mayBeDevice() {
    return MqttDevices.isDevice(id) || acts.get(0).action() == Action.EXPECT;
  }

  /** True for a service in a group with a minimum. Only the group raises an alert for it. */
  boolean isLeftToItsGroup() {
    return history.groups().contains(Story.groupOf(id)) && !isJob();
  }

  /** Returns the periods in which the client was rightly DEAD, and did nothing. */
  List<Period> deaths() {
    List<Period> deaths = new ArrayList<>();
    for (int i = 0; i < events.size(); i++) {
      long fromMillis = events.get(i).atMillis();
      boolean isNew = events.get(i).is(DEAD) && (i == 0 || !events.get(i - 1).is(DEAD));
      if (isNew && !actAt(fromMillis).action().isBeating() && truth.isTrue(DEAD, fromMillis)) {
        long untilMillis =
            events.stream()
                .skip(i)
                .filter(event -> !event.is(DEAD))
                .mapToLong(event -> listedMillis(event, fromMillis))
                .reduce(nextActMillis(fromMillis), Math::min);
        deaths.add(new Period(knownMillis(events.get(i)), untilMillis));
      }
    }
    return deaths;
  }

  /**
   * Returns when a DEAD may have left the list. An owner lists a later state of another node at
   * once, and corrects the events when the cluster is whole. The client may be SUSPECT again before
   * that.
   */
  private static long listedMillis(Event event, long deadMillis) {
    if (event.is("SUSPECT")) {
      return deadMillis;
    }
    return event.atMillis() - (event.reason().endsWith(CORRECTION) ? CORRECTION_MILLIS : 0);
  }

  /** Returns from when a node that reaches the receivers can know of an event. */
  long knownMillis(Event event) {
    return history.outages(event.atMillis(), event.atMillis()).stream()
        .filter(it -> it.cutsOffJudgeOf(event))
        .mapToLong(Outage::endMillis)
        .reduce(event.atMillis(), Math::max);
  }

  /**
   * Returns the failed runs. Each must cause a notification even if the next run succeeds at once.
   */
  List<Event> failedRuns() {
    return events.stream()
        .filter(event ->
            isJob() && event.is(DEAD) && event.reason().contains(ClientLink.FAILURE_REASON))
        .toList();
  }

  boolean isCutOff(long fromMillis, long untilMillis) {
    return truth.isCutOff(fromMillis, untilMillis);
  }

  /** Returns the periods from a deadline to the DEAD, or to the client's next act. */
  List<Period> waitsForDead() {
    List<Period> waits = new ArrayList<>();
    for (int i = 0; i < acts.size(); i++) {
      Act act = acts.get(i);
      if (!act.action().isBeating() && !act.action().isLeaving() && truth.isKnownAfter(i)) {
        long untilMillis =
            events.stream()
                .filter(event -> event.is(DEAD) && event.atMillis() >= act.beginMillis())
                .mapToLong(Event::seenMillis)
                .reduce(nextActMillis(act.beginMillis()), Math::min);
        if (!isOver(act.beginMillis(), untilMillis)) {
          waits.add(new Period(truth.deadlineMillis(act), untilMillis));
        }
      }
    }
    return waits;
  }

  /** True if an alert may rightly stand for the client at some time in a period. */
  boolean mayHaveFailed(long fromMillis, long untilMillis) {
    long crashes =
        acts.stream()
            .filter(act -> act.beginMillis() <= untilMillis)
            .filter(act -> ENDS_OF_RUNS.contains(act.action()) || isSlowRoam(act) || isLostEnd(act))
            .count();
    // A client also ends its connection when it gives up on a slow node, and in a partition.
    crashes += failovers(untilMillis);
    crashes += isCutOff(0, untilMillis) ? 1 : 0;
    boolean isExpected = acts.get(0).action() == Action.EXPECT;
    return (crashes >= CRASHES_OF_A_LOOP && !isJob())
        || isCutOff(fromMillis, untilMillis)
        || truth.wasHidden(fromMillis, untilMillis)
        || hasNotSucceededSinceDeath(fromMillis, untilMillis)
        || LongStream.iterate(untilMillis, at -> at >= fromMillis, at -> at - SAMPLE_MILLIS)
            .anyMatch(at -> truth.isTrue(DEAD, at) || (isExpected && truth.isTrue(LEFT, at)));
  }

  /** If no node gets a goodbye or an announced silence, the next start looks like a restart. */
  private static boolean isLostEnd(Act act) {
    return (act.action() == Action.GOODBYE || act.action() == Action.QUIET)
        && !act.isAcknowledged();
  }

  /** The keep-alive of its old connection runs out while the client looks for a node. */
  private static boolean isSlowRoam(Act act) {
    return act.action() == Action.ROAM
        && act.endMillis() - act.beginMillis() > act.step().timing().intervalMillis();
  }

  /** Counts how often a client without an incarnation has gone on at another node. */
  private long failovers(long untilMillis) {
    if (acts.stream().noneMatch(act -> act.step().protocol() == Protocol.MQTT)) {
      return 0;
    }
    List<History.Beat> beats = history.beats(id);
    return IntStream.range(1, beats.size())
        .filter(i -> beats.get(i - 1).sentMillis() <= untilMillis)
        .filter(i -> beats.get(i - 1).node() != beats.get(i).node())
        .count();
  }

  /** The start of another run does not make a job well. */
  private boolean hasNotSucceededSinceDeath(long fromMillis, long untilMillis) {
    return isJob()
        && events.stream()
            .filter(
                e -> e.is(DEAD) && e.atMillis() <= untilMillis && truth.isTrue(DEAD, e.atMillis()))
            .anyMatch(death ->
                acts.stream()
                    .filter(act -> act.action() == Action.JOB && act.isAcknowledged())
                    .noneMatch(
                        it -> it.endMillis() >= death.atMillis() && it.endMillis() < fromMillis));
  }

  /** True if the client must count for its group throughout a period. */
  boolean isSurelyLive(long fromMillis, long untilMillis) {
    return truth.isSurelyLive(fromMillis, untilMillis);
  }

  /** Returns the periods in which the nodes knew that too few members of a group are live. */
  static List<Period> shortages(List<ExpectedAlerts> members, long fromMillis, long untilMillis) {
    TreeSet<Long> changes = new TreeSet<>(List.of(fromMillis));
    for (ExpectedAlerts member : members) {
      member.acts.forEach(act -> changes.add(act.beginMillis()));
      member.events.forEach(
          event -> changes.addAll(List.of(event.atMillis(), member.knownMillis(event))));
    }
    List<Period> periods = new ArrayList<>();
    long sinceMillis = -1;
    for (long atMillis : changes.tailSet(fromMillis)) {
      boolean isShort = members.stream().filter(m -> !m.isGone(atMillis)).count() < Story.GROUP_MIN;
      if (isShort && sinceMillis < 0) {
        sinceMillis = atMillis;
      } else if (!isShort && sinceMillis >= 0) {
        periods.add(new Period(sinceMillis, atMillis));
        sinceMillis = -1;
      }
    }
    if (sinceMillis >= 0) {
      periods.add(new Period(sinceMillis, untilMillis));
    }
    return periods;
  }

  /** True if Hazelcast was away at the last verdict, and a partition came before it was copied. */
  boolean isKnownOnlyBehindPartition(long atMillis) {
    Event last = lastEventAt(atMillis);
    return last != null
        && AllowedLosses.hidesOnlyCopy(
                history, last.atMillis(), atMillis, NodeFault.Kind.PARTITION::equals)
            .filter(partition -> partition.cutsOffJudgeOf(last))
            .isPresent();
  }

  boolean wasLastJudgedBy(String node, long atMillis) {
    Event last = lastEventAt(atMillis);
    return last != null && last.key().startsWith(node + "/");
  }

  /**
   * True if the client is a job, has not started, or is DEAD or LEFT and has done nothing since.
   */
  private boolean isGone(long atMillis) {
    if (acts.get(0).beginMillis() > atMillis || isJob()) {
      return true;
    }
    Event last = lastEventAt(atMillis);
    Act act = actAt(atMillis);
    // The other side of a partition may have its announcement, which undoes the DEAD.
    boolean mayBeQuiet =
        act.action() == Action.QUIET && atMillis < act.beginMillis() + act.step().silenceMillis();
    return last != null
        && !mayBeQuiet
        && (last.is(DEAD) || last.is(LEFT))
        && last.atMillis() >= act.beginMillis()
        && knownMillis(last) <= atMillis
        && !act.action().isBeating();
  }

  /** True if a verdict from before a period holds throughout it. */
  private boolean isOver(long fromMillis, long untilMillis) {
    Event last = lastEventAt(untilMillis);
    return last != null && (last.is(DEAD) || last.is(LEFT)) && last.atMillis() < fromMillis;
  }

  private boolean isJob() {
    return acts.stream().anyMatch(act -> act.step().timing().isJob());
  }

  /** True if its DEAD lacked a report that only one disk had, and it is now being judged again. */
  boolean isJudgedAgainAt(long atMillis) {
    Event last = lastEventAt(atMillis);
    return last != null
        && last.is(DEAD)
        && history.outages(last.atMillis(), last.atMillis()).stream()
            .anyMatch(it -> it.is(NodeFault.Kind.STORE_AWAY))
        && events.stream()
            .filter(next -> next.atMillis() > atMillis)
            .limit(1)
            .anyMatch(next -> next.is(DEAD) || next.is("SUSPECT"));
  }

  private @Nullable Event lastEventAt(long atMillis) {
    return events.stream().filter(e -> e.atMillis() <= atMillis).reduce((a, b) -> b).orElse(null);
  }

  private Act actAt(long atMillis) {
    return acts.stream().filter(a -> a.beginMillis() <= atMillis).reduce(acts.get(0), (a, b) -> b);
  }

  private long nextActMillis(long afterMillis) {
    return acts.stream()
        .mapToLong(Act::beginMillis)
        .filter(beginMillis -> beginMillis > afterMillis)
        .findFirst()
        .orElse(endMillis);
  }
}
