package io.phial.core.alert;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What one shard, one node or all nodes find among their clients. A client is <i>failing</i> if it
 * is DEAD or keeps restarting, and <i>watched</i> if an alert already stands for it.
 *
 * @param failing the failing clients that are not watched
 * @param watched the state of each watched client that is listed
 * @param explanations by id, for the failing clients that were asked about
 */
public record Findings(
    List<Tally.Count> failing, Map<String, State> watched, Map<String, Explanation> explanations) {

  /** The state of a watched client, worst first. */
  public enum State {
    /** It is DEAD or keeps restarting. */
    FAILING,
    /** It is SUSPECT or UNKNOWN. */
    UNSURE,
    /** It is ALIVE or has said goodbye. */
    WELL
  }

  /** Why a client is failing. The details are its last payload. */
  public record Explanation(String reason, String details, String zone, String machine) {
    Explanation(String reason) {
      this(reason, "", "", "");
    }
  }

  /** Rejects missing values, since findings may come from another node. */
  public Findings {
    failing = List.copyOf(failing);
    watched = Map.copyOf(watched);
    explanations = Map.copyOf(explanations);
  }

  /** Joins findings. Of a client that is moving between nodes, the worse state counts. */
  public static Findings sum(List<Findings> parts) {
    List<Tally.Count> failing = new ArrayList<>();
    Map<String, State> watched = new HashMap<>();
    Map<String, Explanation> explanations = new HashMap<>();
    for (Findings part : parts) {
      failing.addAll(part.failing);
      part.watched.forEach(
          (id, state) -> watched.merge(id, state, (a, b) -> a.compareTo(b) < 0 ? a : b));
      explanations.putAll(part.explanations);
    }
    return new Findings(failing, watched, explanations);
  }
}
