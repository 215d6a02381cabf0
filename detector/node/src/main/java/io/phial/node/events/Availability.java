package io.phial.node.events;

import io.phial.node.disk.SavedHistory.Step;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * For how long some clients were up between two times, each alone and as a group. The four lengths
 * of a {@link Shares} add up to the whole time.
 *
 * @param group up while enough clients were up, and unknown while that cannot be told
 * @param clients by id
 * @param parts oldest first
 */
public record Availability(
    Availability.Shares group,
    Map<String, Availability.Shares> clients,
    List<Availability.Part> parts) {
  /** The group's lengths in one of several equal parts of the time. The rest is unknown. */
  public record Part(long upMs, long downMs, long leftMs) {}

  /**
   * Lengths of time in milliseconds.
   *
   * @param leftMs after a goodbye, which is neither up nor down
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

  private enum State {
    UP,
    DOWN,
    LEFT,
    UNKNOWN
  }

  /** A client is in a state from this time on. It had no state before its first verdict. */
  private record Change(long atMillis, @Nullable State from, State to) {}

  /**
   * Adds up the verdicts.
   *
   * @param verdicts of each client, in order
   * @param upMin how many clients the group needs
   * @param partCount into how many parts to divide the time; may be 0
   */
  public static Availability of(
      Map<String, List<Step>> verdicts,
      UnknownTimes unknown,
      long fromMillis,
      long toMillis,
      int upMin,
      int partCount) {
    Map<String, Shares> clients = new TreeMap<>();
    List<Change> all = new ArrayList<>();
    verdicts.forEach(
        (id, steps) -> {
          List<Change> changes = changes(steps, fromMillis);
          clients.put(id, add(changes, unknown, fromMillis, toMillis, 1, List.of()));
          all.addAll(changes);
        });
    all.sort(Comparator.comparingLong(Change::atMillis));
    List<Counts> parts = Stream.generate(Counts::new).limit(partCount).toList();
    Shares group = add(all, unknown, fromMillis, toMillis, upMin, parts);
    return new Availability(
        group,
        clients,
        parts.stream()
            .map(part -> new Part(part.of(State.UP), part.of(State.DOWN), part.of(State.LEFT)))
            .toList());
  }

  private static List<Change> changes(List<Step> steps, long fromMillis) {
    List<Change> changes = new ArrayList<>();
    long atMillis = fromMillis;
    State before = null;
    for (int i = 0; i < steps.size(); i++) {
      // A node whose wall clock is behind must not turn time back.
      atMillis = Math.max(atMillis, steps.get(i).atMillis());
      // A suspicion counts as what came of it.
      boolean isSuspect = steps.get(i).verdict().equals("SUSPECT") && i + 1 < steps.size();
      State state =
          switch (steps.get(isSuspect ? i + 1 : i).verdict()) {
            case "ALIVE" -> State.UP;
            case "DEAD" -> State.DOWN;
            case "LEFT" -> isSuspect ? State.UP : State.LEFT;
            default -> State.UNKNOWN;
          };
      changes.add(new Change(atMillis, before, state));
      before = state;
    }
    return changes;
  }

  private static Shares add(
      List<Change> changes,
      UnknownTimes unknown,
      long fromMillis,
      long toMillis,
      int upMin,
      List<Counts> parts) {
    Counts clients = new Counts();
    Counts millis = new Counts();
    int outages = 0;
    boolean isDown = false;
    long atMillis = fromMillis;
    for (int i = 0; i <= changes.size(); i++) {
      long endMillis = i == changes.size() ? toMillis : changes.get(i).atMillis;
      long knownMillis = unknown.knownMillis(atMillis, endMillis);
      State state = stateOf(clients, upMin);
      if (knownMillis > 0 && state != State.UNKNOWN) {
        millis.add(state, knownMillis);
        outages += state == State.DOWN && !isDown ? 1 : 0;
        isDown = state == State.DOWN;
        long lengthMillis = toMillis - fromMillis;
        for (int part = (int) ((atMillis - fromMillis) * parts.size() / lengthMillis);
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
                  state,
                  unknown.knownMillis(
                      Math.max(atMillis, partFromMillis), Math.min(endMillis, partToMillis)));
        }
      }
      if (i < changes.size()) {
        clients.add(changes.get(i).from, -1);
        clients.add(changes.get(i).to, 1);
      }
      atMillis = endMillis;
    }
    long up = millis.of(State.UP);
    long down = millis.of(State.DOWN);
    long left = millis.of(State.LEFT);
    Double share = up + down == 0 ? null : (Double) ((double) up / (up + down));
    return new Shares(up, down, left, toMillis - fromMillis - up - down - left, outages, share);
  }

  private static State stateOf(Counts clients, int upMin) {
    long up = clients.of(State.UP);
    if (up >= upMin) {
      return State.UP;
    } else if (up + clients.of(State.UNKNOWN) >= upMin) {
      return State.UNKNOWN;
    } else if (up + clients.of(State.DOWN) > 0) {
      return State.DOWN;
    }
    return clients.of(State.LEFT) > 0 ? State.LEFT : State.UNKNOWN;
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
