package io.phial.chaos.checker;

import io.phial.chaos.checker.ExpectedAlerts.Period;
import io.phial.chaos.checker.History.Act;
import io.phial.chaos.checker.History.Event;
import io.phial.chaos.checker.History.Outage;
import io.phial.chaos.checker.Story.Action;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * When a service or a group was really up, from the stories. Only what leads to DEAD is an outage,
 * so the events decide which silences count. The other rules judge whether they are right.
 */
final class GroundTruth {
  /** No deadline of a client with the usual interval is longer. */
  private static final long SILENCE_MILLIS_MAX = 30_000;

  enum State {
    UP,
    DOWN,
    /** It has not started, or has said goodbye. */
    AWAY,
    /** The stories do not decide, or a loss is allowed. */
    OPEN
  }

  /** The longest interval of its beats or checks. */
  final long intervalMillis;

  private final TreeMap<Long, State> states = new TreeMap<>();

  private GroundTruth(long intervalMillis) {
    this.intervalMillis = intervalMillis;
    states.put(Long.MIN_VALUE, State.AWAY);
  }

  /** Returns the truth about a client of a story. A job is never up, as for its group. */
  static GroundTruth ofClient(History history, String id, long endMillis) {
    List<Act> acts = history.acts(id);
    DeclaredTiming timing = acts.get(acts.size() - 1).step().timing();
    GroundTruth truth = new GroundTruth(timing.isJob() ? 0 : timing.intervalMillis());
    List<Event> events = kept(history, id);
    for (int i = 0; i < acts.size() && !timing.isJob(); i++) {
      Act act = acts.get(i);
      long fromMillis = act.beginMillis();
      long untilMillis = i + 1 < acts.size() ? acts.get(i + 1).beginMillis() : endMillis;
      truth.set(fromMillis, untilMillis, State.OPEN);
      if (act.action().isBeating() || act.action() == Action.GOODBYE) {
        State state = act.action().isBeating() ? State.UP : State.AWAY;
        truth.set(act.endMillis(), untilMillis, act.isAcknowledged() ? state : State.OPEN);
      } else if (act.action() == Action.QUIET
          ? act.isAcknowledged()
          : !act.action().isByOperator()) {
        long dueMillis = Math.min(untilMillis, fromMillis + act.step().silenceMillis());
        truth.set(act.endMillis(), dueMillis, State.UP);
        // An announced silence begins at some time before its acknowledgement.
        // So does a failure whose report has crossed a link that loses packets.
        boolean isUndated =
            act.action() == Action.QUIET
                || (act.action() == Action.FAILURE
                    && act.isAcknowledged()
                    && history.outages(fromMillis, act.endMillis()).stream()
                        .anyMatch(it -> it.is(NodeFault.Kind.LOSS) && it.fault().hits(act.node())));
        long lateMillis = isUndated ? act.dueMillis() : dueMillis;
        List<Event> before = events.stream().filter(e -> e.atMillis() < untilMillis).toList();
        Event last = before.isEmpty() ? null : before.get(before.size() - 1);
        if (last != null && last.is("DEAD") && last.atMillis() >= dueMillis) {
          truth.set(lateMillis, untilMillis, State.DOWN);
        } else if (last != null
            && !last.is("DEAD")
            && !last.is("LEFT")
            && i + 1 < acts.size()
            // Otherwise a fault may hide its return, and make this the beginning of a longer
            // silence.
            && history.outages(untilMillis, acts.get(i + 1).endMillis()).isEmpty()) {
          truth.set(dueMillis, untilMillis, State.UP);
        }
      }
    }
    // A plain beat confirms nothing, so a service may be registered late, or never.
    truth.open(0, events.isEmpty() ? endMillis : events.get(0).atMillis());
    return timing.isJob() ? truth : truth.withAllowedLosses(history, id, endMillis);
  }

  static GroundTruth ofSite(History history, Site site, long endMillis) {
    GroundTruth truth = new GroundTruth(site.intervalMillis());
    List<Event> events = kept(history, site.id());
    if (!events.isEmpty()) {
      truth.set(events.get(0).atMillis(), endMillis, State.UP);
    }
    for (Site.Phase phase : site.phases()) {
      long fromMillis = phase.fromMillis();
      long untilMillis = Math.min(phase.untilMillis(), endMillis);
      boolean isDead =
          events.stream()
              .anyMatch(
                  e -> e.is("DEAD") && e.atMillis() >= fromMillis && e.atMillis() < untilMillis);
      if (phase.isOwnFault()) {
        truth.set(fromMillis, untilMillis, phase.isOutage() && isDead ? State.DOWN : State.OPEN);
      } else if (phase.trouble() == Site.Trouble.BLOCKED) {
        // The only node that reaches the site may be away.
        for (Outage it : history.outages(fromMillis, untilMillis)) {
          truth.open(it.beginMillis() - site.intervalMillis(), it.endMillis());
        }
      }
    }
    return truth.withAllowedLosses(history, site.id(), endMillis);
  }

  /** Returns the truth about a group whose minimum applies from a time on. */
  static GroundTruth ofGroup(List<GroundTruth> members, long fromMillis, long endMillis) {
    GroundTruth truth =
        new GroundTruth(members.stream().mapToLong(it -> it.intervalMillis).max().orElse(0));
    // Until its first member is registered, a group is unknown.
    long firstMillis =
        members.stream()
            .flatMap(it -> it.periods(new Period(0, endMillis), State.UP).stream())
            .mapToLong(Period::fromMillis)
            .reduce(endMillis, Math::min);
    TreeSet<Long> changes = new TreeSet<>(List.of(Math.max(fromMillis, firstMillis)));
    long beginMillis = changes.first();
    members.forEach(it -> changes.addAll(it.states.tailMap(beginMillis).keySet()));
    for (long atMillis : changes.headSet(endMillis)) {
      long up = members.stream().filter(it -> it.at(atMillis) == State.UP).count();
      long open = members.stream().filter(it -> it.at(atMillis) == State.OPEN).count();
      State lack = up + open < Story.GROUP_MIN ? State.DOWN : State.OPEN;
      truth.set(atMillis, endMillis, up >= Story.GROUP_MIN ? State.UP : lack);
    }
    return truth;
  }

  private static List<Event> kept(History history, String id) {
    return history.events(id).stream()
        .filter(e -> !AllowedLosses.isLostInCrash(history, e))
        .toList();
  }

  /** A live client may be DEAD, and a crash may lose a verdict. */
  private GroundTruth withAllowedLosses(History history, String id, long endMillis) {
    List<Event> events = history.events(id);
    for (Event event : events) {
      long atMillis = event.atMillis();
      boolean isLost = AllowedLosses.isLostInCrash(history, event);
      if (isLost || (event.is("DEAD") && at(atMillis) != State.DOWN && !isOpenBefore(atMillis))) {
        long fromMillis =
            history.outages(atMillis - SILENCE_MILLIS_MAX, atMillis).stream()
                .mapToLong(it -> it.beginMillis() - SILENCE_MILLIS_MAX)
                .reduce(atMillis - SILENCE_MILLIS_MAX, Math::min);
        long untilMillis =
            kept(history, id).stream()
                .filter(next -> next.atMillis() > atMillis && next.is("ALIVE"))
                .mapToLong(Event::atMillis)
                .reduce(endMillis, Math::min);
        open(fromMillis, untilMillis);
      }
    }
    for (Period beyond : AllowedLosses.deadBeyondPartition(history, id, endMillis)) {
      periods(beyond, State.UP).forEach(it -> open(it.fromMillis(), it.untilMillis()));
    }
    for (Outage it : history.outages(0, endMillis)) {
      if (it.isRestartOfAll()
          && AllowedLosses.isWronglyDated(history, it.beginMillis(), it.endMillis())) {
        open(it.beginMillis(), it.endMillis());
      }
    }
    return this;
  }

  /** A site that fails some of its checks may be DEAD a moment after the last of them. */
  private boolean isOpenBefore(long atMillis) {
    return at(atMillis - Site.FAILURES * intervalMillis) == State.OPEN
        && at(atMillis) == State.OPEN;
  }

  private void open(long fromMillis, long untilMillis) {
    set(Math.max(fromMillis, firstMillis()), untilMillis, State.OPEN);
  }

  private void set(long fromMillis, long untilMillis, State state) {
    if (fromMillis < untilMillis) {
      State after = at(untilMillis);
      states.subMap(fromMillis, true, untilMillis, true).clear();
      if (at(fromMillis) != state) {
        states.put(fromMillis, state);
      }
      if (after != state) {
        states.put(untilMillis, after);
      }
    }
  }

  private State at(long millis) {
    return Objects.requireNonNull(states.floorEntry(millis)).getValue();
  }

  /** Returns when its story begins. */
  long firstMillis() {
    return Objects.requireNonNullElse(states.higherKey(Long.MIN_VALUE), Long.MAX_VALUE);
  }

  /** Returns the longest periods within another one that have only these states. */
  List<Period> periods(Period within, State... wanted) {
    List<Period> periods = new ArrayList<>();
    for (long from = within.fromMillis(), until; from < within.untilMillis(); from = until) {
      until = Objects.requireNonNullElse(states.higherKey(from), Long.MAX_VALUE);
      if (List.of(wanted).contains(at(from))) {
        int last = periods.size() - 1;
        boolean goesOn = last >= 0 && periods.get(last).untilMillis() == from;
        long beginMillis = goesOn ? periods.remove(last).fromMillis() : from;
        periods.add(new Period(beginMillis, Math.min(until, within.untilMillis())));
      }
    }
    return periods;
  }
}
