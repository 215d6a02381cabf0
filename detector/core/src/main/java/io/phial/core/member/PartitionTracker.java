package io.phial.core.member;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Uses gossip to track when partitions start and end, and whether this node's client verdicts are
 * final. Not thread-safe.
 *
 * <p>A node is <i>away</i> once it is SUSPECT, and <i>lost</i> once it is UNREACHABLE. A silent
 * DEAD node looks the same as a partitioned one, so a lost node stays away until it is ALIVE, has
 * LEFT or drops off the roster. A client verdict is final only if:
 *
 * <ol>
 *   <li>a majority of the roster is reachable, so no larger side exists;
 *   <li>the current view comes from the shared store, so no other node judges the client;
 *   <li>every node in that view is reachable;
 *   <li>this node has heard the client since the latest partition began.
 * </ol>
 *
 * Otherwise the verdict is marked partial. It is still published, because this may be the only node
 * able to judge the client.
 */
public final class PartitionTracker {
  private final Set<String> away = new HashSet<>();
  private final Set<String> lost = new HashSet<>();

  /**
   * The changes caused by one update.
   *
   * @param cut a node went away: clients may be cut off with it from now on
   * @param back a lost node is ALIVE again
   * @param cleared a node is no longer away
   * @param whole no node is away
   */
  public record Step(boolean cut, boolean back, boolean cleared, boolean whole) {
    /** True if the shards need to be notified. */
    public boolean isChange() {
      return cut || cleared;
    }
  }

  /**
   * The cluster conditions under which a node gives a verdict.
   *
   * @param majority a majority of the roster is reachable
   * @param confirmed the current view comes from the shared store
   * @param complete every node in that view is reachable
   */
  public record Footing(boolean majority, boolean confirmed, boolean complete) {
    /** True if another node may have better information about the client. */
    public boolean isPartial(boolean outOfSight) {
      return outOfSight || !majority || !confirmed || !complete;
    }
  }

  /**
   * Updates the states of all other nodes.
   *
   * @param states states by node id; nodes missing from the map are forgotten
   */
  public Step onStates(Map<String, MemberState> states) {
    boolean cut = false;
    boolean back = false;
    for (Map.Entry<String, MemberState> entry : states.entrySet()) {
      String id = entry.getKey();
      switch (entry.getValue()) {
        case SUSPECT -> cut |= away.add(id);
        case UNREACHABLE, DEAD -> {
          cut |= away.add(id);
          lost.add(id);
        }
        case ALIVE -> back |= lost.remove(id);
        case LEFT -> lost.remove(id);
      }
    }
    int before = away.size();
    away.removeIf(id -> !isAway(states.get(id)));
    lost.retainAll(away);
    return new Step(cut, back, away.size() < before, away.isEmpty());
  }

  private static boolean isAway(@Nullable MemberState state) {
    return state == MemberState.SUSPECT
        || state == MemberState.UNREACHABLE
        || state == MemberState.DEAD;
  }

  /** True while no node is away. */
  public boolean isWhole() {
    return away.isEmpty();
  }
}
