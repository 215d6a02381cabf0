package io.phial.node.availability;

import io.phial.common.Nanos;
import io.phial.core.blind.BlindPeriods;
import io.phial.node.database.HistoryReader.Step;
import io.phial.node.database.HistoryReader.Timeline;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * For how long some clients were up between two times, each alone and as a group. This is the only
 * place that measures an outage; alerts and incidents read it too.
 *
 * <p>An outage lasts from the first missed beat or failed check to the recovery, and only what
 * leads to DEAD is one. Any other failed check is down for one interval, and a missed beat is not
 * down.
 *
 * @param group up while enough clients were up, and unknown while that cannot be told
 * @param clients by id
 * @param parts oldest first
 * @param downtimes when the group was down, oldest first
 * @param unknowns from when until when the group was unknown. Gaps within one state are left out.
 */
public record Availability(
    Availability.Shares group,
    Map<String, Availability.Shares> clients,
    List<Availability.Part> parts,
    List<Availability.Downtime> downtimes,
    NavigableMap<Long, Long> unknowns) {

  /** The group's lengths in one of several equal parts of the time. The rest is unknown. */
  public record Part(long upMs, long downMs, long leftMs) {}

  /**
   * Lengths of time in milliseconds. The four add up to the whole time.
   *
   * @param leftMs after a goodbye, which is neither up nor down unless a minimum applies
   * @param outages how often it went down, or was down at the start
   * @param availability the share of up in up and down; null if there was neither
   */
  public record Shares(
      long upMs,
      long downMs,
      long leftMs,
      long unknownMs,
      int outages,
      @Nullable Double availability) {}

  /**
   * A time that begins and ends down. Whatever of it was not down is unknown.
   *
   * @param isOutage false if it has only failed checks
   * @param unknownBeforeMillis all the unknown time of the question before it
   */
  public record Downtime(
      long fromMillis,
      long toMillis,
      long downMillis,
      boolean isOutage,
      long unknownBeforeMillis) {}

  /** Both sides of a partition may use the same clock, and all nodes must add up alike. */
  private static final Comparator<Step> ORDER =
      Comparator.comparingLong(Step::clock)
          .thenComparingLong(Step::atMillis)
          .thenComparing(Step::verdict)
          .thenComparingLong(Step::sinceMillis)
          .thenComparingLong(Step::knownUntilMillis);

  private enum State {
    UP,
    DOWN,
    /** Down for a failed check. */
    FAILED,
    LEFT,
    UNKNOWN
  }

  /** A client goes from one state to another. It had no state before its first verdict. */
  private record Change(long atMillis, @Nullable State from, @Nullable State to) {}

  /**
   * Adds up the verdicts and the failed checks.
   *
   * @param minimums how many clients the group needs from each time on, or 0 while it has no
   *     minimum. It is then up while any client is.
   * @param partCount into how many parts to divide the time; may be 0
   */
  public static Availability of(
      Map<String, Timeline> timelines,
      UnknownPeriods unknown,
      long fromMillis,
      long toMillis,
      NavigableMap<Long, Integer> minimums,
      int partCount) {
    Map<String, Shares> clients = new TreeMap<>();
    List<Change> all = new ArrayList<>();
    timelines.forEach((id, timeline) -> {
      List<Change> changes = changes(timeline, unknown, fromMillis, toMillis);
      if (!changes.isEmpty()) {
        clients.put(id, new Sum(unknown, fromMillis, toMillis, 0).of(changes, new TreeMap<>()));
        all.addAll(changes);
      }
    });
    minimums
        .subMap(fromMillis, toMillis)
        .keySet()
        .forEach(atMillis -> all.add(new Change(atMillis, null, null)));
    all.sort(Comparator.comparingLong(Change::atMillis));
    Sum group = new Sum(unknown, fromMillis, toMillis, partCount);
    return new Availability(
        group.of(all, minimums),
        clients,
        group.parts.stream()
            .map(part -> new Part(part.of(State.UP), part.of(State.DOWN), part.of(State.LEFT)))
            .toList(),
        group.downtimes,
        group.unknowns);
  }

  private static List<Change> changes(
      Timeline timeline, UnknownPeriods unknown, long fromMillis, long toMillis) {
    NavigableMap<Long, State> states = states(timeline.steps().stream().sorted(ORDER).toList());
    NavigableMap<Long, Long> failed = FailedCheckRows.stretches(timeline);
    boolean isViaBroker = timeline.steps().stream().anyMatch(Step::isViaBroker);
    Set<Long> broker = isViaBroker ? unknown.brokerChanges() : Set.of();
    List<Change> changes = new ArrayList<>();
    State before = null;
    for (long atMillis :
        Stream.of(List.of(fromMillis), states.keySet(), failed.keySet(), failed.values(), broker)
            .flatMap(times -> times.stream().filter(at -> at >= fromMillis && at < toMillis))
            .sorted()
            .toList()) {
      var judged = states.floorEntry(atMillis);
      var stretch = failed.floorEntry(atMillis);
      State state = judged == null ? null : judged.getValue();
      if (stretch != null
          && atMillis < stretch.getValue()
          && state != State.DOWN
          && state != State.LEFT) {
        state = State.FAILED;
      } else if (state == State.DOWN && isViaBroker && unknown.isBrokerAway(atMillis)) {
        // A live device gets the verdict UNKNOWN then. A DEAD one may have run unheard.
        state = State.UNKNOWN;
      }
      if (state != before) {
        changes.add(new Change(atMillis, before, state));
        before = state;
      }
    }
    return changes;
  }

  /** Returns the state of a client from each time on, as its verdicts have it. */
  private static NavigableMap<Long, State> states(List<Step> steps) {
    NavigableMap<Long, State> states = new TreeMap<>();
    int next = 0;
    long downSinceMillis = Long.MIN_VALUE;
    for (int i = 0; i < steps.size(); i++) {
      Step step = steps.get(i);
      next = Math.max(next, i);
      while (next + 1 < steps.size() && isDatedByNext(steps.get(next), steps.get(next + 1))) {
        next++;
      }
      Step outcome = steps.get(next);
      boolean isSuspect = next > i;
      State state =
          switch (outcome.verdict()) {
            case "ALIVE" -> State.UP;
            case "DEAD" -> State.DOWN;
            case "LEFT" -> isSuspect ? State.UP : State.LEFT;
            default -> State.UNKNOWN;
          };
      var last = states.lastEntry();
      boolean isDatedLater = isSuspect && outcome.sinceMillis() != 0;
      long sinceMillis = beginningOf(isDatedLater ? outcome : step);
      if (last == null && isDatedLater && step.atMillis() < sinceMillis) {
        // The verdict before this suspicion has not been read, but holds until the outcome begins.
        states.put(step.atMillis(), step.before().equals("ALIVE") ? State.UP : State.UNKNOWN);
      } else if (last != null && contradicts(step, last.getValue())) {
        // Two nodes knew different things, and neither row says for how long.
        long toldMillis = Math.max(last.getKey(), steps.get(i - 1).atMillis());
        if (toldMillis < sinceMillis) {
          states.put(toldMillis, State.UNKNOWN);
          last = states.lastEntry();
        }
      }
      // A new owner may register a connection whose last beat is old, and then date its DEAD from
      // that.
      boolean isProof = state == State.UP && !outcome.before().equals("UNKNOWN");
      boolean isRepeat =
          last != null
              && last.getValue() == state
              && !isProof
              && (state != State.UP || step.knownUntilMillis() == 0);
      if (!isDatedLater && !isRepeat) {
        // No verdict reaches back beyond the one before, even if a wall clock is behind.
        long earliestMillis = last == null ? Long.MIN_VALUE : last.getKey();
        boolean wasUp = last != null && last.getValue() == State.UP;
        long knownMillis = knownUntilMillis(step, wasUp, steps.subList(i + 1, steps.size()));
        if (knownMillis == 0 && !outcome.verdict().equals("ALIVE")) {
          // A suspicion does not shield the verdict before it from the doubt of its outcome.
          knownMillis = outcome.knownUntilMillis();
        }
        if (knownMillis != 0) {
          states.put(Math.max(earliestMillis, Math.min(knownMillis, sinceMillis)), State.UNKNOWN);
        }
        states.put(Math.max(earliestMillis, sinceMillis), state);
        if (step.atMillis() < earliestMillis) {
          keepOutage(states, downSinceMillis, step);
        }
        downSinceMillis = state == State.DOWN ? sinceMillis : Long.MIN_VALUE;
      } else if (state == State.UP
          && isRepeat
          && steps.get(0).knownUntilMillis() != 0
          && sinceMillis < states.firstKey()) {
        // The node that the logical clock puts first had started without the history.
        long firstMillis = states.firstKey();
        List<Step> earlier =
            steps.stream().skip(i).takeWhile(it -> beginningOf(it) < firstMillis).toList();
        states.put(sinceMillis, state);
        states.putAll(states(earlier).headMap(firstMillis));
      }
    }
    return states;
  }

  /**
   * A suspicion counts as what came of it, and both sides of a partition may have had it. So does
   * the DEAD of a side that never heard the client, if the other side knows when it fell silent.
   */
  private static boolean isDatedByNext(Step step, Step next) {
    return step.verdict().equals("SUSPECT")
        || (step.verdict().equals("DEAD")
            && step.sinceMillis() == 0
            && next.verdict().equals("DEAD")
            && next.sinceMillis() != 0
            && next.sinceMillis() < step.atMillis());
  }

  /**
   * Returns until when the verdict before a step is known to have held, or 0. A node that never
   * heard the client cannot say, but one that repeats its DEAD can. Otherwise the client may have
   * been down for as long as its last owner could have kept that to itself.
   */
  private static long knownUntilMillis(Step step, boolean wasUp, List<Step> later) {
    if (!step.verdict().equals("DEAD")
        || !step.before().equals("UNKNOWN")
        || step.sinceMillis() != 0) {
      return step.knownUntilMillis();
    }
    return later.stream()
        .filter(it -> !it.verdict().equals("SUSPECT"))
        .findFirst()
        .filter(it -> it.verdict().equals("DEAD"))
        .map(it -> it.knownUntilMillis() == 0 ? it.sinceMillis() : it.knownUntilMillis())
        .orElse(wasUp ? step.atMillis() - BlindPeriods.ALERT_PROMISE_NANOS / Nanos.MILLI : 0);
  }

  /**
   * Puts an outage at its own dates, which are before the verdict that the logical clock puts
   * first. That one may come from a node that had started without the history.
   */
  private static void keepOutage(NavigableMap<Long, State> states, long fromMillis, Step end) {
    long toMillis = beginningOf(end);
    if (fromMillis >= states.firstKey() && fromMillis < toMillis) {
      states.put(toMillis, Objects.requireNonNull(states.floorEntry(toMillis)).getValue());
      states.subMap(fromMillis, toMillis).clear();
      states.put(fromMillis, State.DOWN);
      if (end.knownUntilMillis() != 0 && end.knownUntilMillis() < toMillis) {
        states.put(Math.max(fromMillis, end.knownUntilMillis()), State.UNKNOWN);
      }
    }
  }

  private static long beginningOf(Step step) {
    return step.sinceMillis() == 0 ? step.atMillis() : step.sinceMillis();
  }

  /** Returns whether a verdict comes from a node that has missed a death, or a return. */
  private static boolean contradicts(Step step, State before) {
    return switch (step.before()) {
      case "ALIVE" -> before == State.DOWN || before == State.LEFT;
      case "DEAD" -> before == State.UP;
      default -> false;
    };
  }

  /** Adds up the time of one client or group. */
  private static final class Sum {
    final List<Counts> parts;
    final List<Downtime> downtimes = new ArrayList<>();
    final NavigableMap<Long, Long> unknowns = new TreeMap<>();
    private final Counts millis = new Counts();
    private final UnknownPeriods unknown;
    private final long fromMillis;
    private final long toMillis;
    private boolean isDown;
    private long knownUntilMillis;

    Sum(UnknownPeriods unknown, long fromMillis, long toMillis, int partCount) {
      this.unknown = unknown;
      this.fromMillis = fromMillis;
      this.toMillis = toMillis;
      knownUntilMillis = fromMillis;
      parts = Stream.generate(Counts::new).limit(partCount).toList();
    }

    Shares of(List<Change> changes, NavigableMap<Long, Integer> minimums) {
      Counts clients = new Counts();
      long atMillis = fromMillis;
      for (int i = 0; i <= changes.size(); i++) {
        long endMillis = i == changes.size() ? toMillis : changes.get(i).atMillis;
        var minimum = minimums.floorEntry(atMillis);
        add(stateOf(clients, minimum == null ? 0 : minimum.getValue()), atMillis, endMillis);
        if (i < changes.size()) {
          clients.add(changes.get(i).from, -1);
          clients.add(changes.get(i).to, 1);
        }
        atMillis = endMillis;
      }
      addKnown(toMillis, toMillis);
      long up = millis.of(State.UP);
      long down = millis.of(State.DOWN);
      return new Shares(
          up,
          down,
          millis.of(State.LEFT),
          unknownBefore(toMillis),
          (int) downtimes.stream().filter(Downtime::isOutage).count(),
          up + down == 0 ? null : (Double) ((double) up / (up + down)));
    }

    private long unknownBefore(long atMillis) {
      return atMillis
          - fromMillis
          - millis.of(State.UP)
          - millis.of(State.DOWN)
          - millis.of(State.LEFT);
    }

    private void addKnown(long firstMillis, long lastMillis) {
      if (knownUntilMillis < firstMillis) {
        unknowns.put(knownUntilMillis, firstMillis);
      }
      knownUntilMillis = lastMillis;
    }

    private void add(State state, long beginMillis, long endMillis) {
      long knownMillis = unknown.knownMillis(beginMillis, endMillis);
      if (knownMillis == 0 || state == State.UNKNOWN) {
        return;
      }
      State counted = state == State.FAILED ? State.DOWN : state;
      long firstMillis = unknown.firstKnown(beginMillis);
      addKnown(firstMillis, unknown.lastKnown(endMillis));
      if (counted == State.DOWN) {
        Downtime before =
            isDown
                ? downtimes.remove(downtimes.size() - 1)
                : new Downtime(firstMillis, 0, 0, false, unknownBefore(firstMillis));
        downtimes.add(
            new Downtime(
                before.fromMillis,
                knownUntilMillis,
                before.downMillis + knownMillis,
                before.isOutage || state == State.DOWN,
                before.unknownBeforeMillis));
      }
      isDown = counted == State.DOWN;
      millis.add(counted, knownMillis);
      long lengthMillis = toMillis - fromMillis;
      for (int part = (int) ((beginMillis - fromMillis) * parts.size() / lengthMillis);
          part < parts.size();
          part++) {
        long partFromMillis = fromMillis + lengthMillis * part / parts.size();
        long partToMillis = fromMillis + lengthMillis * (part + 1) / parts.size();
        if (partFromMillis >= endMillis) {
          break;
        }
        parts
            .get(part)
            .add(
                counted,
                unknown.knownMillis(
                    Math.max(beginMillis, partFromMillis), Math.min(endMillis, partToMillis)));
      }
    }
  }

  /** A group below its minimum is down, however its members went. */
  private static State stateOf(Counts clients, int minimum) {
    long needed = Math.max(1, minimum);
    long up = clients.of(State.UP);
    long perhapsUp = up + clients.of(State.UNKNOWN);
    if (up >= needed) {
      return State.UP;
    } else if (perhapsUp >= needed) {
      return State.UNKNOWN;
    } else if (perhapsUp + clients.of(State.FAILED) >= needed) {
      return State.FAILED;
    } else if (perhapsUp + clients.of(State.FAILED) + clients.of(State.DOWN) > 0) {
      return State.DOWN;
    } else if (clients.of(State.LEFT) > 0) {
      return minimum > 0 ? State.DOWN : State.LEFT;
    }
    return State.UNKNOWN;
  }

  @SuppressWarnings("EnumOrdinal") // Each of 200,000 verdicts passes here twice.
  private static final class Counts {
    private final long[] counts = new long[State.values().length];

    void add(@Nullable State state, long count) {
      if (state != null) {
        counts[state.ordinal()] += count;
      }
    }

    long of(State state) {
      return counts[state.ordinal()];
    }
  }
}
