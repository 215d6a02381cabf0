package io.phial.membership.gossip;

import io.phial.Endpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tracks which nodes this node observes and which observe it.
 *
 * <p>A roster change triggers a recheck of every entry. Most are ruled out after a few dozen hash
 * comparisons; the rest each need a full pass over the roster. Large clusters spread this work over
 * several calls. A peer that sends a beat here is checked first.
 */
final class ObserverAssignments {
  /** Hash computations per update. */
  private static final int DRAWS_MAX = 16_384;

  /** Up to this size, all nodes are connected, so any survivor can prove any crash. */
  private static final int CONNECTED_MAX = 16;

  private final GossipOptions options;
  private final Roster roster;
  private final GossipActions outbox;
  private final List<RosterEntry> observed = new ArrayList<>();
  private List<RosterEntry> targets = List.of();
  private long targetsVersion = -1;
  private long seenVersion = -1;
  private int cursor;
  private int left;
  private boolean changed;
  private Map<String, Endpoint> published = Map.of();

  ObserverAssignments(GossipOptions options, Roster roster, GossipActions outbox) {
    this.options = options;
    this.roster = roster;
    this.outbox = outbox;
  }

  /** The nodes that this node observes. */
  List<RosterEntry> observed() {
    return observed;
  }

  /** This node's observers, which receive its beats. */
  List<RosterEntry> targets() {
    if (targetsVersion != roster.version()) {
      targetsVersion = roster.version();
      targets.forEach(peer -> peer.target = false);
      targets = List.copyOf(roster.observersOf(roster.self()));
      targets.forEach(peer -> {
        peer.target = true;
        roster.watch(peer);
      });
    }
    return targets;
  }

  /** Starts and stops observations to match the roster, and publishes any change. */
  void update(long nowNanos) {
    if (seenVersion != roster.version()) {
      seenVersion = roster.version();
      left = roster.peers().size();
      // An address may have changed too.
      changed = true;
      observed.removeIf(peer -> {
        boolean ends = peer.isGone();
        if (ends) {
          end(peer);
        }
        return ends;
      });
    }
    int draws = 0;
    List<RosterEntry> peers = roster.peers();
    while (left > 0 && draws < DRAWS_MAX) {
      left--;
      cursor = cursor + 1 < peers.size() ? cursor + 1 : 0;
      draws += look(peers.get(cursor), nowNanos);
    }
    publish();
  }

  /** Checks a peer out of turn, because its beat shows that it considers this node an observer. */
  void lookAtOnce(RosterEntry peer, long nowNanos) {
    if (left > 0 && !peer.observed) {
      look(peer, nowNanos);
      publish();
    }
  }

  /** Rechecks whether to observe a peer, and returns the number of hashes computed. */
  private int look(RosterEntry peer, long nowNanos) {
    List<RosterEntry> all = roster.all();
    int max = options.observers();
    int draws = peer.isGone() ? -1 : ObserverSelection.outdrawnAfter(roster.self(), peer, all, max);
    boolean mine = draws > 0 && isAmongObservers(peer);
    if (mine && !peer.observed) {
      peer.observed = true;
      roster.watch(peer).observe(options, nowNanos);
      observed.add(peer);
      changed = true;
    } else if (!mine && peer.observed) {
      observed.remove(peer);
      end(peer);
    }
    return draws < 0 ? -draws : draws + all.size();
  }

  private boolean isAmongObservers(RosterEntry peer) {
    List<RosterEntry> observers =
        peer.watch == null
            ? ObserverSelection.of(peer, roster.all(), options.observers())
            : roster.observersOf(peer);
    return observers.contains(roster.self());
  }

  private void end(RosterEntry peer) {
    peer.observed = false;
    changed = true;
    PeerObservation watch = peer.watch;
    if (watch != null) {
      watch.unobserve();
    }
  }

  private void publish() {
    if (!changed) {
      return;
    }
    changed = false;
    Map<String, Endpoint> subjects = new TreeMap<>();
    for (RosterEntry peer : roster.expected() <= CONNECTED_MAX ? roster.peers() : observed) {
      if (!peer.isGone()) {
        subjects.put(peer.id(), peer.node.gossip());
      }
    }
    if (!subjects.equals(published)) {
      published = subjects;
      outbox.observe(new TreeMap<>(subjects));
    }
  }
}
