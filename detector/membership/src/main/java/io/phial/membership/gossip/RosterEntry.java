package io.phial.membership.gossip;

import io.phial.common.Xxh64;
import io.phial.membership.MemberState;
import io.phial.membership.wire.AccusationKind;
import io.phial.membership.wire.NodeInfo;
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

  // Current state. A null reason means the node has just joined.
  MemberState state = MemberState.ALIVE;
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

  /** The peer missed its last reachability check and has not been heard since. */
  boolean missedCall;

  /** Whether the peer has answered a call, the only proof that both directions work. */
  boolean answered;

  long answeredNanos;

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
    return state == MemberState.DEAD || state == MemberState.LEFT;
  }

  String reason() {
    String given = reason;
    return given == null ? NodeReasonText.joined(birth) : given;
  }

  /** UNREACHABLE because its beats get lost or it keeps pausing, not because it is silent. */
  boolean isLossyOnly() {
    return watch != null && watch.lossState.sole;
  }

  /** Clears accusations about an earlier incarnation or state. */
  void acquit() {
    if (watch != null) {
      watch.acquit();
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
        state,
        observed ? phi(nowNanos) : fusedPhi,
        heard ? nowNanos - heardNanos : -1,
        watch == null ? -1 : watch.roundTripNanos,
        observed,
        !isGone() && silenceNanos(nowNanos) < UNHEARD_BEATS * intervalNanos,
        pausing,
        pausing ? pausingReason : reason());
  }

  void shift(long stallNanos) {
    stateNanos += stallNanos;
    if (watch != null) {
      watch.shift(stallNanos, observed);
    }
  }
}
