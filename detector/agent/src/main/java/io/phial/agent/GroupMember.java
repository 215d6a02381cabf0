package io.phial.agent;

import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A group member as last reported by a node.
 *
 * @param id its id
 * @param verdict the cluster's verdict
 * @param phi suspicion
 * @param silenceMs since its last beat, when the node answered
 * @param payload its latest payload, or null
 */
record GroupMember(
    String id, String verdict, double phi, long silenceMs, @Nullable String payload) {
  private static final List<String> ORDER = List.of("ALIVE", "SUSPECT", "UNKNOWN", "DEAD", "LEFT");

  /** Sorts ALIVE members first, and by ascending phi within each verdict. */
  static final Comparator<GroupMember> ALIVE_FIRST =
      Comparator.<GroupMember>comparingInt(peer -> rank(peer.verdict))
          .thenComparingDouble(GroupMember::phi)
          .thenComparing(GroupMember::id);

  private static int rank(String verdict) {
    int rank = ORDER.indexOf(verdict);
    return rank < 0 ? ORDER.size() : rank;
  }
}
