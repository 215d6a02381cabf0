package io.phial.membership;

import io.phial.Endpoint;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The quorum of members whose options name none. A member's list cannot be that quorum, because a
 * side that restarts in a partition has a list of its own. The seeds are the same on both sides,
 * and only one can reach more than half of them. Confined to the gossip loop.
 *
 * <p>That alone would stop a cluster whenever its only seed is down. So a member alone is never a
 * majority, and in return those who miss just one member know that no other majority exists.
 */
final class SeedQuorum {
  private final Supplier<Set<Endpoint>> seeds;

  /** Until then, the members that it knows may be only one side of a partition. */
  private boolean hasReachedSeeds;

  /** Takes the seeds under the addresses that they advertise. The supplier must not block. */
  SeedQuorum(Supplier<Set<Endpoint>> seeds) {
    this.seeds = seeds;
  }

  /** Returns why these members, this one included, are no quorum, or null if they are. */
  @Nullable String shortfall(List<PeerStatus> members) {
    Set<Endpoint> reached = new HashSet<>();
    Set<Endpoint> missing = new HashSet<>();
    for (PeerStatus member : members) {
      if (member.state() == PeerState.ALIVE || member.state() == PeerState.SUSPECT) {
        reached.add(member.node().gossip());
      } else if (member.state() != PeerState.LEFT) {
        missing.add(member.node().gossip());
      }
    }
    Set<Endpoint> all = seeds.get();
    List<Endpoint> missingSeeds = all.stream().filter(seed -> !reached.contains(seed)).toList();
    missing.addAll(missingSeeds);
    missing.removeAll(reached);
    boolean reachesSeeds = 2 * missingSeeds.size() < all.size();
    hasReachedSeeds |= reachesSeeds;
    if (reached.size() < 2) {
      return "this member is alone, which is no majority; to run a single member, set the quorum to 1";
    }
    return reachesSeeds || (hasReachedSeeds && missing.size() <= 1)
        ? null
        : "this member needs more than half of the seeds for a majority, but no live member advertises "
            + missingSeeds
            + "; correct the seeds, or set a quorum";
  }
}
