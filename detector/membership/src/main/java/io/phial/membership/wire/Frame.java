package io.phial.membership.wire;

import io.phial.common.Xxh64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A message between nodes. */
public sealed interface Frame permits Frame.WithSender, Frame.ShortBeat, Frame.Hello, StreamPacket {
  /** Maximum rumours per frame. */
  int RUMOURS_MAX = 64;

  /** Maximum roster entries per frame. */
  int STATES_MAX = 1024;

  /** A membership frame that carries its sender's full identity. */
  sealed interface WithSender extends Frame {
    /** The sender. */
    SenderId from();
  }

  /** A frame that carries rumours. */
  sealed interface WithRumours extends WithSender {
    /** The piggybacked rumours, at most {@value #RUMOURS_MAX}. */
    List<Rumour> rumours();
  }

  /**
   * The identity of a frame's sender.
   *
   * @param id the node's name
   * @param birth the incarnation with which its process started
   * @param incarnation its incarnation now, at least its birth
   */
  record SenderId(String id, long birth, long incarnation) {}

  /**
   * A heartbeat from a node to one of its observers.
   *
   * @param sequence increases by one with each beat from this process; the same for all observers
   * @param intervalNanos time until the next beat, encoded in milliseconds
   * @param echoSequence the last beat heard from the receiver, -1 for none
   * @param echoHoldNanos time since that beat arrived, encoded in microseconds
   * @param health the sender's impairment code, 0 (healthy) to 15; accusations from impaired nodes
   *     are ignored
   */
  record Beat(
      SenderId from,
      long sequence,
      long intervalNanos,
      long echoSequence,
      long echoHoldNanos,
      int health,
      List<Rumour> rumours)
      implements WithRumours {}

  /**
   * A compact heartbeat for a receiver that already knows the sender's short name.
   *
   * @param shortName the sender's short name: a hash of its id, birth and incarnation
   * @param sequence the low 16 bits
   * @param echoSequence the low 8 bits of the last beat heard from the receiver, -1 for none
   * @param echoHoldNanos time since that beat arrived, encoded in units of 64 microseconds, up to 4
   *     s
   * @param health as in {@link Beat}
   * @param wanted true when the sender wants each beat echoed for now
   */
  record ShortBeat(
      int shortName,
      int sequence,
      int echoSequence,
      long echoHoldNanos,
      int health,
      boolean wanted,
      List<Rumour> rumours)
      implements Frame {
    /** Maximum encodable hold time. Longer times are clamped. */
    public static final long HOLD_NANOS_MAX = 0xFFFFL * FrameBodyCodec.HOLD_UNIT_NANOS;

    /** Returns the short name for a node's incarnation. */
    public static int shortName(SenderId senderId) {
      long seed = senderId.birth() * 31 + senderId.incarnation();
      return (int) Xxh64.hash(senderId.id(), seed);
    }
  }

  /** Acknowledges a beat when there is no beat in the other direction to carry the echo. */
  record Echo(
      SenderId from, long echoSequence, long echoHoldNanos, int health, List<Rumour> rumours)
      implements WithRumours {}

  /** Rumours that cannot wait for the next beat. */
  record Gossip(SenderId from, int health, List<Rumour> rumours) implements WithRumours {}

  /**
   * A reachability request or its answer.
   *
   * @param answer true for the answer
   */
  record Ping(SenderId from, boolean answer) implements WithSender {}

  /**
   * Asks a node to ping others for the sender, or names those that have answered it.
   *
   * @param answer true for the answer
   * @param subjects the hashes of their ids
   */
  record PingRequest(SenderId from, boolean answer, List<Long> subjects) implements WithSender {
    /** Maximum subjects per frame. */
    public static final int SUBJECTS_MAX = 100;
  }

  /**
   * A digest of the sender's roster, used to avoid exchanging identical rosters.
   *
   * @param digest covers every active node and its incarnation
   */
  record Digest(SenderId from, long digest) implements WithSender {}

  /** Discovers nodes before joining. Does not add the sender to any roster. */
  record Inquiry(SenderId from, NodeInfo node) implements WithSender {}

  /**
   * Answers an inquiry.
   *
   * @param node the node that answers
   * @param holder the live node that has the requested id at another address; null if the id is
   *     free
   */
  record InquiryReply(SenderId from, NodeInfo node, @Nullable NodeInfo holder)
      implements WithSender {}

  /** Makes the sender known, and asks for the receiver's roster. */
  record Join(SenderId from, NodeInfo node) implements WithSender {}

  /**
   * Answers a join.
   *
   * @param states the sender first, then as many entries as fit
   */
  record JoinReply(SenderId from, List<RosterSyncEntry> states) implements WithSender {}

  /**
   * The sender's whole roster, over a connection.
   *
   * @param answer true when the receiver's roster is wanted in return
   */
  record Sync(SenderId from, boolean answer, List<RosterSyncEntry> states) implements WithSender {}

  /**
   * Shows that a connection comes from a node of this cluster, and keeps it open.
   *
   * @param carriesStream true if only {@link StreamPacket}s follow
   */
  record Hello(boolean carriesStream) implements Frame {}

  /** The sender's goodbye. */
  record Leave(SenderId from) implements WithSender {}
}
