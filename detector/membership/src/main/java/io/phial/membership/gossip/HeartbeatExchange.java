package io.phial.membership.gossip;

import io.phial.membership.wire.Frame;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Sends this node's beats and handles their echoes. A peer that has echoed a full beat knows this
 * node's short name and gets short beats from then on.
 */
final class HeartbeatExchange {
  private static final int SENT_MAX = 64;

  /**
   * Short beats carry a 16-bit sequence number. After a gap this long, require a full beat to avoid
   * ambiguity.
   */
  private static final int UNAMBIGUOUS_BEATS = 1 << 14;

  /** Maximum number of cached short names. The cache is cleared when it is full. */
  private static final int SHORT_NAMES_MAX = 1024;

  private record PeerIncarnation(RosterEntry peer, Frame.SenderId senderId) {
    /** Whether its peer has restarted, or this node no longer keeps track of its beats. */
    boolean isOver() {
      return peer.watch == null || peer.birth != senderId.birth();
    }
  }

  private final GossipOptions options;
  private final Roster roster;
  private final ObserverAssignments assignments;
  private final GossipSender gossipSender;
  private final LocalHealth health;
  private final Pinger pinger;
  private final long[] sentNanos = new long[SENT_MAX];
  private final Map<Integer, PeerIncarnation> byShortName = new HashMap<>();
  private List<RosterEntry> lastTargets = List.of();
  private long sequence;
  private long dueNanos;

  HeartbeatExchange(
      GossipOptions options,
      Roster roster,
      ObserverAssignments assignments,
      GossipSender gossipSender,
      LocalHealth health,
      Pinger pinger) {
    this.pinger = pinger;
    this.options = options;
    this.roster = roster;
    this.assignments = assignments;
    this.gossipSender = gossipSender;
    this.health = health;
  }

  void start(long firstNanos) {
    dueNanos = firstNanos;
  }

  /** The sequence number of the next beat. */
  long nextSequence() {
    return sequence;
  }

  /** True if a punctual tick would have sent the next beat by now. */
  boolean isOverdue(long nowNanos) {
    return nowNanos - dueNanos > options.tickNanos();
  }

  /** Sends a beat to every observer if one is due. Does not catch up on missed beats. */
  void beat(long nowNanos) {
    if (nowNanos - dueNanos < 0) {
      return;
    }
    dueNanos += options.intervalNanos();
    if (nowNanos - dueNanos >= 0) {
      dueNanos = nowNanos + options.intervalNanos();
    }
    sentNanos[(int) (sequence % SENT_MAX)] = nowNanos;
    List<RosterEntry> targets = assignments.targets();
    // Rumours piggyback on beats, but a node may happen to observe almost no peers. Such a node
    // requests echoes from its observers in turn to get their rumours.
    boolean hearsFew = assignments.observed().size() <= 1;
    for (int i = 0; i < targets.size(); i++) {
      boolean asked = hearsFew && i == sequence % targets.size();
      gossipSender.send(targets.get(i).node.gossip(), beat(targets.get(i), asked, nowNanos));
    }
    sequence++;
    agreeOnObservers(targets, nowNanos);
  }

  /**
   * Each node picks observers from its own roster, and rosters differ while many nodes join. So a
   * node may wait for beats that go elsewhere. That must be cleared up before the silence counts.
   */
  private void agreeOnObservers(List<RosterEntry> targets, long nowNanos) {
    for (RosterEntry former : lastTargets) {
      if (!former.target && !former.isGone()) {
        gossipSender.nameObservers(former.node.gossip());
      }
    }
    lastTargets = targets;
    for (RosterEntry subject : assignments.observed()) {
      long beats = subject.silenceNanos(nowNanos) / options.intervalNanos();
      if (beats < 2 || health.isPrimed(subject.watch, nowNanos)) {
        continue;
      }
      // The subject learns of this node, and its answer names its observers.
      gossipSender.join(subject.node.gossip());
      if (beats >= GossipOptions.TIMEOUT_BEATS / 2) {
        // That has not helped. Perhaps it has missed that its observers are gone.
        gossipSender.compareRosters(subject.node.gossip());
      }
    }
  }

  private Frame beat(RosterEntry observer, boolean asked, long nowNanos) {
    PeerObservation watch = roster.watch(observer);
    long echo = observer.observed ? watch.sequence : -1;
    long hold = echo < 0 ? 0 : Math.max(0, nowNanos - watch.beatNanos);
    if (watch.acquainted) {
      boolean recent = hold < Frame.ShortBeat.HOLD_NANOS_MAX;
      return new Frame.ShortBeat(
          Frame.ShortBeat.shortName(gossipSender.senderId()),
          (int) sequence & 0xFFFF,
          echo >= 0 && recent ? (int) echo & 0xFF : -1,
          hold,
          gossipSender.health(),
          asked || isEchoWanted(watch),
          gossipSender.piggyback());
    }
    if (watch.introducedSequence < 0) {
      watch.introducedSequence = sequence;
    }
    return new Frame.Beat(
        gossipSender.senderId(),
        sequence,
        options.intervalNanos(),
        echo,
        hold,
        gossipSender.health(),
        gossipSender.piggyback());
  }

  private boolean isEchoWanted(PeerObservation watch) {
    return health.isImpaired() || sequence - watch.echoedSequence > GossipOptions.ECHO_BEATS;
  }

  /**
   * Expands a short beat, or returns null if its short name or sequence number cannot be resolved.
   */
  Frame.@Nullable Beat expand(Frame.ShortBeat beat, long nowNanos) {
    PeerIncarnation sender = byShortName.get(beat.shortName());
    PeerObservation watch = sender == null ? null : sender.peer.watch;
    if (sender == null || watch == null || sender.isOver()) {
      byShortName.remove(beat.shortName());
      return null;
    }
    long last = watch.sequence;
    boolean old = nowNanos - watch.beatNanos > UNAMBIGUOUS_BEATS * options.intervalNanos();
    if (last < 0 || old) {
      return null;
    }
    long newest = last + (short) (beat.sequence() - last);
    long echo = -1;
    if (beat.echoSequence() >= 0) {
      long ours = sequence - 1;
      echo = ours - ((ours - beat.echoSequence()) & 0xFF);
    }
    return new Frame.Beat(
        sender.senderId,
        Math.max(0, newest),
        options.intervalNanos(),
        echo,
        beat.echoHoldNanos(),
        beat.health(),
        beat.rumours());
  }

  /** Caches the short name of a full beat's sender. */
  void learn(RosterEntry peer, Frame.SenderId senderId) {
    int name = Frame.ShortBeat.shortName(senderId);
    if (!byShortName.containsKey(name)) {
      byShortName.values().removeIf(PeerIncarnation::isOver);
    }
    if (byShortName.size() >= SHORT_NAMES_MAX) {
      byShortName.clear();
    }
    byShortName.put(name, new PeerIncarnation(peer, senderId));
  }

  /** Occasionally echoes a beat from a peer that gets no beats from this node. */
  void echo(RosterEntry peer, boolean wanted) {
    PeerObservation watch = roster.watch(peer);
    if (!peer.target && (wanted || watch.sequence % GossipOptions.ECHO_BEATS == 0)) {
      List<io.phial.membership.wire.Rumour> rumours = gossipSender.piggyback();
      gossipSender.send(
          peer.node.gossip(),
          new Frame.Echo(
              gossipSender.senderId(), watch.sequence, 0, gossipSender.health(), rumours));
    }
  }

  /** Handles the echo of one of this node's beats. */
  void onEcho(RosterEntry peer, long echoSequence, long holdNanos, long nowNanos) {
    if (echoSequence < 0 || echoSequence >= sequence) {
      return;
    }
    PeerObservation watch = roster.watch(peer);
    if (echoSequence < watch.echoedSequence) {
      return;
    }
    if (watch.introducedSequence >= 0 && echoSequence >= watch.introducedSequence) {
      watch.acquainted = true;
    }
    boolean newer = echoSequence > watch.echoedSequence;
    watch.echoedSequence = echoSequence;
    boolean measurable = holdNanos < Frame.ShortBeat.HOLD_NANOS_MAX;
    if (newer && measurable && sequence - echoSequence <= SENT_MAX) {
      long sent = sentNanos[(int) (echoSequence % SENT_MAX)];
      watch.roundTripNanos = Math.max(0, nowNanos - sent - holdNanos);
      peer.noteRoundTrip(watch.roundTripNanos);
      pinger.onRoundTrip(peer, sent, nowNanos);
    }
  }
}
