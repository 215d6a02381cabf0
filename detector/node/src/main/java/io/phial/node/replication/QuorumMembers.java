package io.phial.node.replication;

import static io.phial.common.Nanos.DAY;

import io.phial.core.replication.Row;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.net.GossipLoop;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The quorum members: the nodes whose disks count for a majority. Each is a fact. A node adds
 * itself when it starts, and removes itself when it stops while another one stays. Unlike gossip's
 * list, this one survives a restart of all nodes. Thread-safe unless a method says otherwise.
 */
public final class QuorumMembers {
  /** The kind of these facts. */
  public static final String KIND = "member";

  /** Otherwise nodes that crash and come back under new ids would use up the majority. */
  private static final long ABSENT_NANOS_MAX = DAY;

  private final String selfId;
  private final ReplicatedStore replicatedStore;
  private final boolean isShared;
  private final Set<String> compared = new HashSet<>();
  private final Map<String, Long> absentSinceNanos = new HashMap<>();

  /** A copy of the ids that needs no lock; empty while no majority is possible. */
  private volatile Set<String> voters = Set.of();

  private volatile boolean isCaughtUp;
  private volatile boolean hasComparedWithOther;

  QuorumMembers(String selfId, ReplicatedStore replicatedStore, boolean isShared) {
    this.selfId = selfId;
    this.replicatedStore = replicatedStore;
    this.isShared = isShared;
  }

  /** Returns their ids, always with that of this node. */
  public SortedSet<String> ids() {
    SortedSet<String> ids = new TreeSet<>(Set.of(selfId));
    for (Row fact : isShared ? replicatedStore.facts(KIND) : List.<Row>of()) {
      if (!fact.isRemoval()) {
        ids.add(fact.text().subject());
      }
    }
    return ids;
  }

  /** Returns whether more than half of them are among these nodes. */
  boolean isMajority(Collection<String> nodes) {
    return isMostOf(currentVoters(), nodes);
  }

  /**
   * Of the nodes that are not quorum members, only the last to leave counts itself. Otherwise each
   * half of the quorum members could make a majority with another one that returns.
   */
  private Set<String> currentVoters() {
    Set<String> ids = isSeekingCluster() ? new TreeSet<>() : ids();
    Row own = replicatedStore.fact(KIND, selfId);
    boolean counts =
        own != null
            && (!own.isRemoval()
                || replicatedStore.facts(KIND).stream()
                    .noneMatch(it -> it.isRemoval() && it.clock() > own.clock()));
    if (!counts && ids.size() > 1) {
      ids.remove(selfId);
    }
    return ids;
  }

  private static boolean isMostOf(Set<String> all, Collection<String> nodes) {
    return 2 * all.stream().filter(nodes::contains).count() > all.size();
  }

  /** A disk that knows no cluster may have replaced a lost one, so it must not found one alone. */
  private boolean isSeekingCluster() {
    return !hasComparedWithOther
        && replicatedStore.facts(KIND).isEmpty()
        && replicatedStore.isAwaitingSeeds();
  }

  /** Returns whether this node and these others are more than half. */
  boolean isMajorityWith(Collection<String> others) {
    Set<String> nodes = new HashSet<>(others);
    nodes.add(selfId);
    return isMajority(nodes);
  }

  /**
   * Returns the other nodes that are likely to answer, in order. A node that starts shares the view
   * store before gossip lists it, or the others.
   */
  public List<String> peers(GossipLoop.Snapshot gossip, Set<String> inStore) {
    Set<String> ids = new TreeSet<>(inStore);
    gossip.members().forEach(member -> ids.remove(member.node().id()));
    ids.addAll(gossip.ids(PeerState.ALIVE, PeerState.SUSPECT));
    ids.remove(selfId);
    return List.copyOf(ids);
  }

  /**
   * Takes the majority from gossip's snapshot unless most quorum members are in reach. Gossip alone
   * leaves out DEAD nodes, and knows none after a restart. So this also adds the quorum members
   * that a majority has not met since its start: they may have clients behind a partition. Takes no
   * lock.
   */
  public GossipLoop.Snapshot withMajority(GossipLoop.Snapshot gossip, Set<String> inStore) {
    Set<String> reached = new HashSet<>(peers(gossip, inStore));
    reached.add(selfId);
    if (!isShared) {
      return gossip;
    }
    Set<String> unmet = new HashSet<>(voters);
    unmet.removeAll(reached);
    gossip.members().forEach(member -> unmet.remove(member.node().id()));
    return isMostOf(voters, reached) ? gossip.withUnmet(unmet) : gossip.inMinority();
  }

  /** Call on the loop with the rows that have changed. */
  void onRows(List<Row> rows) {
    if (rows.stream().anyMatch(row -> row.text().kind().equals(KIND))) {
      voters = currentVoters();
    }
  }

  /** Returns whether this node has compared its facts with a majority since it started. */
  public boolean isCaughtUp() {
    return isCaughtUp;
  }

  /** Returns whether this node knows of no other, not even of one that has left. */
  boolean hasMetNobody() {
    return replicatedStore.facts(KIND).size() <= 1;
  }

  /** Returns the operator who has declared a node gone, or null. */
  public @Nullable String whoDeclaredGone(String id) {
    Row fact = replicatedStore.fact(KIND, id);
    return fact != null && fact.isRemoval() && !fact.text().author().isEmpty()
        ? fact.text().author()
        : null;
  }

  /**
   * Writes the last day's removals of nodes again, if they would be dropped with all that were
   * written before a running time. Gossip lists a node that is gone for so long.
   */
  void keepRemovals(long bornBeforeMillis) {
    for (Row fact : replicatedStore.facts(KIND)) {
      if (fact.isRemoval()
          && fact.bornMillis() < bornBeforeMillis
          && replicatedStore.clock() - fact.clock() < DAY / 1_000) {
        replicatedStore.write(fact.text(), fact.generation(), fact.clock() + 1);
      }
    }
  }

  /** Adds this node. A disk counts once, so the node that had it before no longer does. */
  void join(String previousId) {
    boolean hasCounted = replicatedStore.present(KIND, previousId) != null;
    if (!previousId.equals(selfId)) {
      replicatedStore.remove(KIND, previousId, "");
    }
    if (hasCounted) {
      add();
    }
    onCompared(selfId);
    addOnceCaughtUp();
  }

  /**
   * Adds this node if it is new, has left or was declared gone. Nodes that return together could
   * otherwise outvote the one that stayed, although only that one has the latest facts.
   */
  void addOnceCaughtUp() {
    if (isCaughtUp && replicatedStore.present(KIND, selfId) == null) {
      add();
    }
  }

  private void add() {
    replicatedStore.declare(new Row.Text(KIND, selfId, "", "{}"));
  }

  /** Notes that this node has all facts of another one. Use it only on the loop. */
  void onCompared(String id) {
    if (!isCaughtUp) {
      compared.add(id);
      if (!id.equals(selfId)) {
        hasComparedWithOther = true;
      }
      isCaughtUp = isMajority(compared);
    }
  }

  /** Call once a second on the loop, while this node stays. */
  void onTick(List<String> peers, long nowNanos) {
    onCompared(selfId);
    addOnceCaughtUp();
    Set<String> absent = ids();
    absent.remove(selfId);
    peers.forEach(absent::remove);
    // The time counts only while a majority can tell that the node is away.
    absentSinceNanos.keySet().retainAll(isMajorityWith(peers) ? absent : Set.of());
    for (String id : absent) {
      if (nowNanos - absentSinceNanos.computeIfAbsent(id, first -> nowNanos) > ABSENT_NANOS_MAX) {
        replicatedStore.remove(KIND, id, "");
      }
    }
  }

  /** Says which nodes are missing, given those that answer. */
  String describeMissing(Collection<String> answering) {
    if (isSeekingCluster()) {
      return "this node has a new disk, and no node of 'join' has answered; it waits five minutes for one";
    }
    Set<String> missing = currentVoters();
    int all = missing.size();
    missing.remove(selfId);
    missing.removeAll(answering);
    return "this node reaches only %s of %s nodes; if %s will not return, run 'phial forget NODE'"
        .formatted(all - missing.size(), all, String.join(" or ", missing));
  }
}
