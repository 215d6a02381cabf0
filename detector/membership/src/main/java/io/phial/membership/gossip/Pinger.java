package io.phial.membership.gossip;

import io.phial.membership.wire.Frame;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Makes sure that every node that is listed as live can be reached both ways. Observers notice a
 * failure sooner, but they can fail with their subject, and beats prove only one direction. This
 * class gives strong completeness (Chandra and Toueg 1996) with the pings of SWIM (Das, Gupta,
 * Motivala 2002, section 3.1), and needs no agreement between nodes.
 *
 * <ol>
 *   <li>Each node pings its next live successor on a hash ring. So whichever nodes fail, some
 *       survivor on each side of a partition pings one of them.
 *   <li>Without an answer, it asks other nodes to ping for it. If they get none either, they ask
 *       further ones, so the doubt reaches all.
 *   <li>A node that misses or regains two peers within a few seconds pings all peers. The ring has
 *       gaps while the nodes' lists differ, so it repeats that until they have been compared.
 *   <li>A peer that answers neither directly nor through others is UNREACHABLE here. That binds no
 *       other node. It is pinged less often until it answers or is gone.
 * </ol>
 */
final class Pinger {
  // Counts of pings, which go out twice per interval. With 30 % loss, one in two fails. If others
  // were asked sooner, each request would cause more than one further request.
  private static final int ASK_PINGS = 4;
  static final int OVERDUE_PINGS = 8;
  static final int LOST_PINGS = 16;

  private static final int SUCCESSOR_BEATS = 5;
  private static final int SLOW_BEATS = 4;
  private static final int SLOW_PINGS_PER_BEAT_MAX = 5;
  private static final int TOGETHER_BEATS = 20;
  private static final int REPEAT_BEATS = 8;
  private static final int PINGS_PER_TICK_MAX = 48;

  /** The full speed is back after 80 punctual ticks. */
  private static final double PACE_GROWTH = 1.05;

  private static final int HELPERS = 4;
  private static final double LARGE = 100;
  private static final int ASKERS_MAX = 16;

  private final GossipOptions options;
  private final Roster roster;
  private final GossipSender gossipSender;
  private final RandomGenerator random;
  private final long intervalNanos;

  /** The peers that owe an answer, each at most once. */
  private final ArrayDeque<RosterEntry> pinged = new ArrayDeque<>();

  private int pingsLeft = PINGS_PER_TICK_MAX;
  private double pingsPerTick = PINGS_PER_TICK_MAX;
  private long tickNanos;
  private long lateNanos;
  private long roundNanos;
  private @Nullable RosterEntry successor;
  private long scannedTransitions = -1;
  private double misses;
  private long settledNanos;
  private long missedNanos;
  private boolean wantsAll;
  private long allNanos;

  Pinger(GossipOptions options, Roster roster, GossipSender gossipSender, RandomGenerator random) {
    this.options = options;
    this.roster = roster;
    this.gossipSender = gossipSender;
    this.random = random;
    intervalNanos = options.intervalNanos();
  }

  void start(long nowNanos) {
    tickNanos = nowNanos;
    lateNanos = nowNanos - intervalNanos;
    roundNanos = nowNanos;
    allNanos = nowNanos;
    settledNanos = nowNanos;
  }

  /** Pings a peer until it answers, unless that has begun already. */
  void ping(RosterEntry peer, long nowNanos) {
    if (peer.isPinged || peer.isGone()) {
      return;
    }
    peer.isPinged = true;
    peer.pings = 0;
    peer.firstPingNanos = nowNanos;
    if (!peer.isQueued) {
      peer.isQueued = true;
      pinged.add(peer);
    }
    sendIfDue(peer, nowNanos);
  }

  /** Pings a peer that has closed its connection. The close may have overtaken its last answers. */
  void onClosed(RosterEntry peer, long nowNanos) {
    if (!peer.hasClosed) {
      // After a pause, it answers many pings at once.
      boolean mayOwe =
          peer.pings > 0
              || (peer.isConfirmed && nowNanos - peer.confirmedNanos < options.tickNanos());
      peer.staleUntilNanos = nowNanos + (mayOwe ? options.tickNanos() : 0);
    }
    ping(peer, nowNanos);
    peer.hasClosed = true;
  }

  /** Pings all peers, unless it has just done so. */
  void pingAllUnlessBusy(long nowNanos) {
    wantsAll |= nowNanos - allNanos >= 0;
  }

  /** Others may have failed during this node's stall, and the answers that wait here are old. */
  void onStall(long nowNanos) {
    wantsAll = true;
    allNanos = nowNanos + options.tickNanos();
  }

  /**
   * Notes that a peer has failed or returned. In a large cluster, a few such changes are normal.
   */
  void onVerdict(long nowNanos) {
    countMiss(Math.min(1, LARGE / roster.expected()), nowNanos);
  }

  /** Keeps pinging all peers until the next comparison of rosters is over. */
  private void unsettle(long nowNanos) {
    settledNanos = nowNanos + options.syncNanos() * 5 / 4;
  }

  private void countMiss(double weight, long nowNanos) {
    boolean isTogether = misses > 0 && nowNanos - missedNanos < TOGETHER_BEATS * intervalNanos;
    misses = (isTogether ? misses : 0) + weight;
    missedNanos = nowNanos;
    if (misses >= 2) {
      wantsAll = true;
      misses = 1;
      unsettle(nowNanos);
    }
  }

  /** A frame from an UNREACHABLE peer may mean that the network is back. */
  void onHeard(RosterEntry peer, long nowNanos) {
    if (peer.isPinged && nowNanos - peer.pingNanos > intervalNanos && pingsLeft > 0) {
      send(peer, nowNanos);
    }
  }

  /** Takes an answer or an echo, which proves that both directions worked at some time. */
  void onRoundTrip(RosterEntry peer, long atNanos, long nowNanos) {
    if (!peer.answered || atNanos - peer.answeredNanos > 0) {
      peer.answered = true;
      peer.answeredNanos = atNanos;
      peer.relay = null;
    }
    boolean isStale = peer.hasClosed && atNanos - peer.staleUntilNanos < 0;
    if (peer.isPinged && atNanos - peer.firstPingNanos >= 0 && !isStale) {
      peer.noteRoundTrip(nowNanos - peer.firstPingNanos);
      peer.askers.forEach(asker -> tellReached(asker, List.of(peer.hash)));
      confirm(peer, nowNanos);
    }
  }

  private void confirm(RosterEntry peer, long nowNanos) {
    wantsAll |= peer.isLost;
    if (peer.pings > ASK_PINGS || peer.isHeldSilent()) {
      scannedTransitions = -1;
    }
    peer.endPings();
    peer.isConfirmed = true;
    peer.confirmedNanos = nowNanos;
    roster.publish(peer, nowNanos);
  }

  /** Handles a request to ping some nodes, or the list of those that have answered. */
  void onRequest(RosterEntry from, Frame.PingRequest request, long nowNanos) {
    List<Long> reached = new ArrayList<>();
    for (RosterEntry subject : roster.withHashes(request.subjects())) {
      if (request.answer()) {
        if (subject.pings > ASK_PINGS) {
          subject.relay = from;
          // Behind a broken link, this node may miss the verdicts about peers that it does not
          // observe.
          if (roster.expected() > options.observers() + 1) {
            unsettle(nowNanos);
          }
          confirm(subject, nowNanos);
        }
      } else if (subject.hasAnsweredSince(nowNanos - intervalNanos)) {
        reached.add(subject.hash);
      } else if (subject.isListedLive()) {
        ping(subject, nowNanos);
        if (subject.askers.size() < ASKERS_MAX && !subject.askers.contains(from)) {
          subject.askers = new ArrayList<>(subject.askers);
          subject.askers.add(from);
        }
      }
    }
    if (!reached.isEmpty()) {
      tellReached(from, reached);
    }
  }

  private void tellReached(RosterEntry asker, List<Long> subjects) {
    gossipSender.send(
        asker.node.gossip(), new Frame.PingRequest(gossipSender.senderId(), true, subjects));
  }

  /**
   * A node whose ticks keep coming late lacks processor time, and so may its neighbours. Pinging
   * all at full speed would starve them further. So it starts slowly again, as TCP does after a
   * timeout.
   */
  private void pace(long nowNanos) {
    if (nowNanos - tickNanos <= 2 * options.tickNanos()) {
      pingsPerTick = Math.min(PINGS_PER_TICK_MAX, pingsPerTick * PACE_GROWTH);
    } else {
      pingsPerTick = tickNanos - lateNanos < intervalNanos ? 1 : pingsPerTick;
      lateNanos = nowNanos;
    }
    tickNanos = nowNanos;
    pingsLeft = (int) pingsPerTick;
  }

  void onTick(long nowNanos) {
    pace(nowNanos);
    if (settledNanos - nowNanos > 0) {
      wantsAll |=
          nowNanos - allNanos
              > REPEAT_BEATS * intervalNanos * Math.max(1, (long) (roster.expected() / LARGE));
    }
    if (wantsAll && nowNanos - allNanos >= 0) {
      wantsAll = false;
      allNanos = nowNanos + SLOW_BEATS * intervalNanos;
      for (RosterEntry peer : roster.peers()) {
        ping(peer, nowNanos);
        onHeard(peer, nowNanos);
      }
    }
    for (int left = pinged.size(); left > 0 && pingsLeft > 0; left--) {
      RosterEntry peer = pinged.remove();
      peer.isQueued = peer.isPinged;
      if (peer.isQueued) {
        pinged.add(peer);
        sendIfDue(peer, nowNanos);
        roster.publish(peer, nowNanos);
      }
    }
    if (nowNanos - roundNanos >= 0) {
      roundNanos = nowNanos + intervalNanos - options.tickNanos() / 2;
      pingSuccessor(nowNanos);
      askHelpers(nowNanos);
    }
  }

  /** True if the answer decides a verdict. Otherwise the peer is known to be away. */
  private static boolean isUrgent(RosterEntry peer) {
    boolean isAway =
        peer.listed == PeerState.UNREACHABLE
            && (peer.isLost || peer.state == PeerState.UNREACHABLE);
    return !isAway || peer.isOnTrial || peer.hasClosed;
  }

  private void sendIfDue(RosterEntry peer, long nowNanos) {
    long pauseNanos =
        isUrgent(peer)
            ? (intervalNanos - options.tickNanos()) / 2
            : intervalNanos * Math.max(SLOW_BEATS, pinged.size() / SLOW_PINGS_PER_BEAT_MAX);
    if (pingsLeft == 0 || (peer.pings > 0 && nowNanos - peer.pingNanos < pauseNanos)) {
      return;
    } else if (peer.pings == 0) {
      peer.firstPingNanos = nowNanos;
    } else if (peer.pings == OVERDUE_PINGS && peer.isListedLive()) {
      countMiss(1, nowNanos);
    }
    peer.pings = Math.min(peer.pings, LOST_PINGS) + 1;
    peer.isLost |= peer.hasMissed(LOST_PINGS, options, nowNanos);
    send(peer, nowNanos);
  }

  private void send(RosterEntry peer, long nowNanos) {
    pingsLeft--;
    peer.pingNanos = nowNanos;
    gossipSender.send(peer.node.gossip(), new Frame.Ping(gossipSender.senderId(), false));
  }

  private void pingSuccessor(long nowNanos) {
    if (scannedTransitions != roster.transitions()
        || (successor != null && successor.pings > ASK_PINGS)) {
      scan(nowNanos);
    }
    long oldNanos = nowNanos - SUCCESSOR_BEATS * intervalNanos;
    if (successor != null
        && !successor.hasAnsweredSince(oldNanos)
        && successor.confirmedNanos - oldNanos < 0) {
      ping(successor, nowNanos);
    }
  }

  private void scan(long nowNanos) {
    scannedTransitions = roster.transitions();
    successor = null;
    for (RosterEntry peer : roster.peers()) {
      if (peer.isListedLive() && peer.pings <= ASK_PINGS && isBeforeSuccessor(peer)) {
        successor = peer;
      }
      // A verdict that an answer has contradicted still waits for the peer's refutation.
      if (peer.isHeldSilent()) {
        ping(peer, nowNanos);
      }
    }
  }

  /** Returns whether no live node lies between this one and a peer on the ring. */
  boolean isBeforeSuccessor(RosterEntry peer) {
    long self = roster.self().hash;
    return successor == null || Long.compareUnsigned(peer.hash - self, successor.hash - self) < 0;
  }

  /** Returns the peers that may owe an answer. */
  List<RosterEntry> pinged() {
    return List.copyOf(pinged);
  }

  private void askHelpers(long nowNanos) {
    List<Long> subjects = new ArrayList<>();
    Set<RosterEntry> asked = new LinkedHashSet<>();
    int helpers = 1;
    for (RosterEntry peer : pinged) {
      if (peer.pings > ASK_PINGS && nowNanos - peer.pingNanos <= intervalNanos) {
        subjects.add(peer.hash);
        if (peer.relay != null && asked.size() < HELPERS) {
          asked.add(peer.relay);
        }
        helpers = isUrgent(peer) ? HELPERS : helpers;
      }
    }
    if (!subjects.isEmpty()) {
      var request =
          new Frame.PingRequest(
              gossipSender.senderId(),
              false,
              RandomSamples.of(subjects, Frame.PingRequest.SUBJECTS_MAX, random));
      List<RosterEntry> near = roster.peers().stream().filter(Pinger::isNear).toList();
      asked.addAll(RandomSamples.of(near, helpers, random));
      asked.forEach(helper -> gossipSender.send(helper.node.gossip(), request));
    }
  }

  /** A peer that was last reached through another one would not get a request. */
  private static boolean isNear(RosterEntry peer) {
    return peer.isListedLive()
        && peer.pings <= 1
        && (peer.isPinged || peer.hasAnsweredSince(peer.firstPingNanos));
  }
}
