package io.phial.membership.gossip;

import java.util.ArrayList;
import java.util.List;

/**
 * Chooses a node's observers by rendezvous hashing (Thaler and Ravishankar 1998). Every zone
 * supplies one observer before any supplies a second. All nodes get the same result from the same
 * roster, and a join or departure changes only the assignments involving that node. Stateless;
 * takes one pass over the roster.
 */
final class ObserverSelection {
  private ObserverSelection() {}

  /** A candidate's score for a subject. Lower is better. */
  static long draw(long candidate, long subject) {
    // The finaliser of SplitMix64 (Steele, Lea, Flood 2014): every bit depends on every bit.
    long mixed = candidate ^ Long.rotateLeft(subject * 0x9E3779B97F4A7C15L, 31);
    mixed = (mixed ^ (mixed >>> 30)) * 0xBF58476D1CE4E5B9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94D049BB133111EBL;
    return mixed ^ (mixed >>> 31);
  }

  /** The observers of a subject among the candidates that are not gone, best first. */
  static List<RosterEntry> of(RosterEntry subject, List<RosterEntry> candidates, int max) {
    List<Best> zones = new ArrayList<>(4);
    int count = 0;
    for (int i = 0; i < candidates.size(); i++) {
      RosterEntry candidate = candidates.get(i);
      if (candidate != subject && !candidate.isGone()) {
        count++;
        zone(zones, candidate.node.zone(), max)
            .offer(candidate, draw(candidate.hash, subject.hash));
      }
    }
    List<RosterEntry> chosen = new ArrayList<>(Math.min(count, max));
    for (int round = 0; chosen.size() < Math.min(count, max); round++) {
      addRound(zones, round, chosen, max);
    }
    return chosen;
  }

  /**
   * Scans the candidates until {@code max} nodes in the same zone outrank {@code one}, which rules
   * it out as an observer. The expected scan length is logarithmic in the roster size.
   *
   * @return the number of candidates scanned, negated if {@code one} was ruled out
   */
  static int outdrawnAfter(
      RosterEntry one, RosterEntry subject, List<RosterEntry> candidates, int max) {
    long own = draw(one.hash, subject.hash);
    int better = 0;
    for (int i = 0; i < candidates.size(); i++) {
      RosterEntry candidate = candidates.get(i);
      boolean outdraws = draw(candidate.hash, subject.hash) < own;
      if (outdraws
          && candidate != subject
          && !candidate.isGone()
          && candidate.node.zone().equals(one.node.zone())
          && ++better == max) {
        return -1 - i;
      }
    }
    return candidates.size();
  }

  private static Best zone(List<Best> zones, String name, int max) {
    for (int i = 0; i < zones.size(); i++) {
      if (zones.get(i).name.equals(name)) {
        return zones.get(i);
      }
    }
    Best added = new Best(name, max);
    zones.add(added);
    return added;
  }

  /** Adds each zone's candidate of rank {@code round}, best first. */
  private static void addRound(List<Best> zones, int round, List<RosterEntry> chosen, int max) {
    List<Best> giving = new ArrayList<>(zones.size());
    for (Best zone : zones) {
      if (zone.size > round) {
        giving.add(zone);
      }
    }
    giving.sort((a, b) -> a.compare(b, round));
    for (int i = 0; i < giving.size() && chosen.size() < max; i++) {
      chosen.add(giving.get(i).peer(round));
    }
  }

  /** The best candidates in one zone. */
  private static final class Best {
    private final String name;
    private final RosterEntry[] peers;
    private final long[] draws;
    private int size;

    Best(String name, int max) {
      this.name = name;
      peers = new RosterEntry[max];
      draws = new long[max];
    }

    RosterEntry peer(int rank) {
      return peers[rank];
    }

    void offer(RosterEntry peer, long draw) {
      if (size == peers.length && !isBefore(draw, peer, size - 1)) {
        return;
      }
      int at = size < peers.length ? size++ : size - 1;
      while (at > 0 && isBefore(draw, peer, at - 1)) {
        peers[at] = peers[at - 1];
        draws[at] = draws[at - 1];
        at--;
      }
      peers[at] = peer;
      draws[at] = draw;
    }

    private boolean isBefore(long draw, RosterEntry peer, int rank) {
      return draw < draws[rank]
          || (draw == draws[rank] && peer.id().compareTo(peers[rank].id()) < 0);
    }

    int compare(Best other, int rank) {
      int byDraw = Long.compare(draws[rank], other.draws[rank]);
      return byDraw != 0 ? byDraw : peers[rank].id().compareTo(other.peers[rank].id());
    }
  }
}
