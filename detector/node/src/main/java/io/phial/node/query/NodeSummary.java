package io.phial.node.query;

import io.phial.Verdict;
import io.phial.core.shard.BeatStatistics;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.net.GossipLoop;
import io.phial.node.api.SummaryResponse;
import io.phial.node.gossip.MembershipSource;
import io.phial.node.owner.Shards;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** What one node contributes to the summary. Building it waits for no shard and scans nothing. */
record NodeSummary(
    Map<Verdict, Long> clients,
    double beatsPerSecond,
    BeatStatistics statistics,
    @Nullable String impaired,
    List<String> problems,
    List<SummaryResponse.Peer> peers,
    List<String> restarting,
    int slots) {
  // Rejects missing values, since a report may come from another node.
  NodeSummary {
    clients = Map.copyOf(clients);
    Objects.requireNonNull(statistics, "statistics");
    problems = List.copyOf(problems);
    peers = List.copyOf(peers);
    // A node of an earlier version sends none.
    restarting = restarting == null ? List.of() : List.copyOf(restarting);
  }

  static NodeSummary of(
      String selfId, Shards shards, MembershipSource members, List<String> problems) {
    int slotsBefore = shards.loadedSlots();
    Map<Verdict, Long> clients = new EnumMap<>(Verdict.class);
    for (Verdict verdict : Verdict.values()) {
      clients.put(verdict, shards.count(verdict));
    }
    GossipLoop.Snapshot gossip = members.all();
    String reason = "this node has not joined the cluster yet";
    List<SummaryResponse.Peer> peers = new ArrayList<>();
    for (PeerStatus member : gossip.members()) {
      if (member.node().id().equals(selfId)) {
        reason = member.reason();
      } else {
        peers.add(SummaryResponse.Peer.of(member));
      }
    }
    return new NodeSummary(
        clients,
        shards.beatsPerSecond(),
        shards.statistics(),
        gossip.impaired() ? reason + ", so it has paused judging" : null,
        problems,
        peers,
        shards.restarting(),
        Shards.steadySlots(slotsBefore, shards.loadedSlots()));
  }

  long clientsTotal() {
    return clients.values().stream().mapToLong(Long::longValue).sum();
  }
}
