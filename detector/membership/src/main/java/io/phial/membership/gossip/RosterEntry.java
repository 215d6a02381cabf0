package io.phial.membership.gossip;

import io.phial.common.Xxh64;
import io.phial.membership.wire.AccusationKind;
import io.phial.membership.wire.NodeInfo;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A node's identity and state in the roster. There can be thousands of entries, so state needed
 * only for observation is in {@link PeerObservation}.
 */
final class RosterEntry {
  /** After this many silent intervals, a link is reported as broken rather than lossy. */
  private static final int UNHEARD_BEATS = 5;

  // A higher birth means a new process with the same id.
  NodeInfo node;
  long birth;
  long incarnation;

  /** Hash of the id, used for observer selection. */
  final long hash;

  // The state that gossip has decided. A null reason means the node has just joined.
  PeerState state = PeerState.ALIVE;
  long stateNanos;
  @Nullable String reason;
  AccusationKind evidence = AccusationKind.SILENCE;
  float fusedPhi;

  /** The peer was already DEAD or LEFT when this node learned of it. */
  boolean hearsay;

  /** The number of the latest report in which the peer's process said whether it keeps pausing. */
  long pauseReports;

  // The last direct contact.
  boolean heard;
  byte health;
  long heardNanos;

  // The state that this node publishes; see Roster.publish. Null until the peer is listed.
  @Nullable PeerState listed;
  long listedNanos;
  @Nullable String listedReason;
  boolean isListedAsRefusing;

  // The last direct round trip.
  boolean answered;
  long answeredNanos;

  // Whether a ping was answered, directly or not, since the peer joined or returned; and when last.
  boolean isConfirmed;
  long confirmedNanos;

  /** The node through which the last answer came, or null if it came directly. */
  @Nullable RosterEntry relay;

  /** The shortest round trip so far, up to half a second. */
  private int roundTripNanosMin = 500_000_000;

  // The pings that wait for an answer, and the nodes that want to hear of it.
  boolean isPinged;
  boolean isQueued;
  int pings;
  long firstPingNanos;
  long pingNanos;
  List<RosterEntry> askers = List.of();

  /** So many pings went unanswered that the peer is UNREACHABLE here. */
  boolean isLost;

  /** This node declares the peer DEAD unless it answers soon. */
  boolean isOnTrial;

  /** The peer has closed its connection, as an exiting process does, and not answered since. */
  boolean hasClosed;

  /** An answer that arrives before this time may be older than the close, so it does not count. */
  long staleUntilNanos;

  /** Its port has refused a connection since then. */
  boolean isRefused;

  /** This node observes the peer. */
  boolean observed;

  /** The peer observes this node. */
  boolean target;

  @Nullable PeerObservation watch;

  RosterEntry(NodeInfo node, long birth, long incarnation, long nowNanos) {
    this.node = node;
    this.birth = birth;
    this.incarnation = incarnation;
    this.stateNanos = nowNanos;
    this.hash = Xxh64.hash(node.id(), 2);
  }

  String id() {
    return node.id();
  }

  boolean isGone() {
    return state == PeerState.DEAD || state == PeerState.LEFT;
  }

  boolean isListedLive() {
    return listed == PeerState.ALIVE || listed == PeerState.SUSPECT;
  }

  /** UNREACHABLE by a verdict of silence. */
  boolean isHeldSilent() {
    return state == PeerState.UNREACHABLE && !isLossyOnly();
  }

  boolean hasAnsweredSince(long nanos) {
    return answered && answeredNanos - nanos >= 0;
  }

  /** True if this many pings in a row went unanswered, for longer than a tolerated pause. */
  boolean hasMissed(int count, GossipOptions options, long nowNanos) {
    return pings > count
        && nowNanos - firstPingNanos > options.toleratedPauseNanos() + options.intervalNanos();
  }

  void noteRoundTrip(long nanos) {
    roundTripNanosMin = (int) Math.min(roundTripNanosMin, nanos);
  }

  /** True if the answer to a ping should have come by now, the way that the last one did. */
  boolean isLate(GossipOptions options, long nowNanos) {
    return pings > (relay == null ? 0 : Pinger.OVERDUE_PINGS)
        && nowNanos - firstPingNanos >= options.latenessNanosMax() + roundTripNanosMin;
  }

  void endPings() {
    isPinged = false;
    pings = 0;
    askers = List.of();
    isLost = false;
    isOnTrial = false;
    hasClosed = false;
    isRefused = false;
  }

  /** Explains the listed state. */
  String reason() {
    String given = listedReason;
    return given == null ? NodeReasonText.joined(birth) : given;
  }

  /** UNREACHABLE because its beats get lost or it keeps pausing, not because it is silent. */
  boolean isLossyOnly() {
    return watch != null && watch.lossState.sole;
  }

  /** Clears accusations about an earlier incarnation or state. */
  void clearAccusations() {
    if (watch != null) {
      watch.clearAccusations();
      watch.lossState.clear();
    }
  }

  /** The peer's silence, excluding local stalls; -1 if not observed. */
  long silenceNanos(long nowNanos) {
    return observed && watch != null ? watch.silenceNanos(nowNanos) : -1;
  }

  /** The local phi for the peer; 0 if not observed. */
  double phi(long nowNanos) {
    return observed && watch != null ? watch.phi(nowNanos) : 0;
  }

  PeerStatus toMember(long intervalNanos, String pausingReason, long nowNanos) {
    boolean pausing = !isGone() && watch != null && watch.lossState.pausing;
    return new PeerStatus(
        node,
        incarnation,
        Objects.requireNonNull(listed),
        observed ? phi(nowNanos) : fusedPhi,
        heard ? nowNanos - heardNanos : -1,
        watch == null ? -1 : watch.roundTripNanos,
        observed,
        !isGone() && !isLost && silenceNanos(nowNanos) < UNHEARD_BEATS * intervalNanos,
        pausing,
        !pausing && isListedAsRefusing,
        pausing ? pausingReason : reason());
  }

  void shift(long stallNanos) {
    stateNanos += stallNanos;
    listedNanos += stallNanos;
    firstPingNanos += isPinged ? stallNanos : 0;
    if (watch != null) {
      watch.shift(stallNanos, observed);
    }
  }
}
