package io.phial.node.availability;

import io.phial.core.replication.Row;
import io.phial.node.replication.RowJsonParser;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The periods in which Phial could not tell whether clients were alive, from the rows of {@link
 * UptimeRecorder}. Times are Unix milliseconds. Immutable.
 */
public final class UnknownPeriods {
  /** Why Phial could not tell. */
  public enum Cause {
    /** No node is known to have been running. */
    DOWN,
    /** All running nodes were blind, or one was blind to clients that no other could take over. */
    BLIND,
    /** A node dropped history, because its disk did not keep up. */
    LOST,
    /** The history does not reach back this far. */
    PRUNED
  }

  /** One such period, without its end. */
  public record Gap(long from, long to, Cause cause) {}

  /** What a row says about its node. */
  private enum Claim {
    RUNNING,
    /** It judged nobody, and other nodes were free to take its clients. */
    OUT,
    /** It could not stand in for other nodes, but may have had clients of its own. */
    CATCHING_UP,
    /** It did not hear some clients. The row does not say which, so it counts for all. */
    HALF_BLIND,
    /** It did not hear the devices behind the MQTT broker. */
    NO_BROKER,
    LOST
  }

  private record Edge(long atMillis, String node, Claim claim, int change) {}

  private final List<Gap> gaps = new ArrayList<>();

  /** The length of all gaps before the one that starts at a time, and that gap. */
  private final TreeMap<Long, Map.Entry<Long, Gap>> byStart = new TreeMap<>();

  private final NavigableMap<Long, Boolean> brokerAwayFrom = new TreeMap<>();

  /** Finds the gaps between two times. Rows from before {@code keptMillis} may be missing. */
  public UnknownPeriods(List<Row> rows, long fromMillis, long toMillis, long keptMillis) {
    long atMillis = Math.max(fromMillis, Math.min(keptMillis, toMillis));
    add(fromMillis, atMillis, Cause.PRUNED);
    Map<String, Map<Claim, Integer>> nodes = new HashMap<>();
    for (Edge edge : edges(rows)) {
      long endMillis = Math.max(atMillis, Math.min(edge.atMillis, toMillis));
      add(atMillis, endMillis, cause(nodes));
      atMillis = endMillis;
      Map<Claim, Integer> claims = nodes.computeIfAbsent(edge.node, id -> new HashMap<>());
      claims.merge(edge.claim, edge.change, (one, two) -> one + two == 0 ? null : one + two);
      nodes.remove(edge.node, Map.of());
      boolean isAway =
          nodes.values().stream()
              .anyMatch(it -> it.containsKey(Claim.NO_BROKER) && !it.containsKey(Claim.OUT));
      if (isAway != isBrokerAway(atMillis)) {
        brokerAwayFrom.put(atMillis, isAway);
      }
    }
    add(atMillis, toMillis, Cause.DOWN);
    long sumMillis = 0;
    for (Gap gap : gaps) {
      byStart.put(gap.from, Map.entry(sumMillis, gap));
      sumMillis += gap.to - gap.from;
    }
  }

  private static List<Edge> edges(List<Row> rows) {
    List<Edge> edges = new ArrayList<>();
    for (Row row : rows) {
      Claim claim = claim(row);
      Long sinceMillis = UptimeRecorder.sinceMillis(row);
      if (claim != null && sinceMillis != null && sinceMillis < row.atMillis()) {
        edges.add(new Edge(sinceMillis, row.text().subject(), claim, 1));
        edges.add(new Edge(row.atMillis(), row.text().subject(), claim, -1));
      }
    }
    edges.sort(Comparator.comparingLong(Edge::atMillis));
    return edges;
  }

  private static @Nullable Claim claim(Row row) {
    String state = row.text().state();
    if (UptimeRecorder.PROOFS.contains(state)) {
      return Claim.RUNNING;
    } else if (!state.equals(UptimeRecorder.BLIND)) {
      return state.equals(UptimeRecorder.LOST) ? Claim.LOST : null;
    } else if (UptimeRecorder.STARTING.equals(
        RowJsonParser.read(row, it -> it.getString("reason")))) {
      // The other nodes may have given it slots already.
      return Claim.CATCHING_UP;
    }
    return switch (String.valueOf(RowJsonParser.<String>read(row, it -> it.getString("cause")))) {
      case "STALL", "IMPAIRED", "PARTITION" -> Claim.OUT;
      case "CATCHING_UP" -> Claim.CATCHING_UP;
      case "BROKER_AWAY" -> Claim.NO_BROKER;
      // These clients get the verdict UNKNOWN, and no other is affected.
      case "NOT_PROBED" -> null;
      default -> Claim.HALF_BLIND;
    };
  }

  private static @Nullable Cause cause(Map<String, Map<Claim, Integer>> nodes) {
    boolean isRunning = false;
    boolean isWatching = false;
    boolean isHalfBlind = false;
    for (Map<Claim, Integer> claims : nodes.values()) {
      if (claims.containsKey(Claim.LOST)) {
        return Cause.LOST;
      }
      // A node that survives to report a blind time was running, even if it has not said so yet.
      isRunning = true;
      if (!claims.containsKey(Claim.OUT)) {
        isWatching |= !claims.containsKey(Claim.CATCHING_UP);
        isHalfBlind |= claims.containsKey(Claim.HALF_BLIND);
      }
    }
    if (!isRunning) {
      return Cause.DOWN;
    }
    return isWatching && !isHalfBlind ? null : Cause.BLIND;
  }

  private void add(long fromMillis, long toMillis, @Nullable Cause cause) {
    if (cause == null || fromMillis >= toMillis) {
      return;
    }
    Gap last = gaps.isEmpty() ? null : gaps.get(gaps.size() - 1);
    if (last != null && last.to == fromMillis && last.cause == cause) {
      gaps.set(gaps.size() - 1, new Gap(last.from, toMillis, cause));
    } else {
      gaps.add(new Gap(fromMillis, toMillis, cause));
    }
  }

  /** Returns the gaps, oldest first. */
  public List<Gap> gaps() {
    return List.copyOf(gaps);
  }

  /** Returns the times at which the MQTT broker went away or came back. */
  Set<Long> brokerChanges() {
    return brokerAwayFrom.keySet();
  }

  boolean isBrokerAway(long millis) {
    var last = brokerAwayFrom.floorEntry(millis);
    return last != null && last.getValue();
  }

  /** Returns how much of the time between two others lies outside the gaps. */
  long knownMillis(long fromMillis, long toMillis) {
    return toMillis - fromMillis - (unknownBefore(toMillis) - unknownBefore(fromMillis));
  }

  /** Returns the first time from this one on that is in no gap. */
  long firstKnown(long millis) {
    var found = byStart.floorEntry(millis);
    Gap gap = found == null ? null : found.getValue().getValue();
    return gap != null && millis < gap.to ? firstKnown(gap.to) : millis;
  }

  /** Returns the end of the last time before this one that is in no gap. */
  long lastKnown(long millis) {
    var found = byStart.lowerEntry(millis);
    Gap gap = found == null ? null : found.getValue().getValue();
    return gap != null && millis <= gap.to ? lastKnown(gap.from) : millis;
  }

  private long unknownBefore(long millis) {
    var found = byStart.floorEntry(millis);
    if (found == null) {
      return 0;
    }
    Gap gap = found.getValue().getValue();
    return found.getValue().getKey() + Math.min(millis, gap.to) - gap.from;
  }
}
