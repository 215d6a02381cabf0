package io.phial.core.shard;

import io.phial.Verdict;
import io.phial.core.placement.Slots;
import io.phial.core.spec.ClientSpec;
import io.phial.protocol.SessionMasterSecret;
import io.phial.protocol.SessionTickets;
import java.util.random.RandomGenerator;

/**
 * Assigns sessions to datagram clients so that no sequence number repeats within a session, which
 * prevents replay. The random generator is the only state.
 *
 * <p>A client that registers again gets the session after its current one. Both stay valid until it
 * beats in the new one, because the reply may get lost. Nodes need not store the pending session.
 * Only the client that received a session has its key, so a beat for an unknown session belongs to
 * the client with the preceding one. This also works after a takeover.
 */
public final class SessionAllocator {
  private static final int TRIES_MAX = 64;

  // Leaves half of the sequence numbers for clients that miss the first renewal requests.
  private static final int COUNTER_TO_RENEW = 1 << 15;
  private static final int RENEW_AGAIN_MASK = (1 << 10) - 1;

  private final RandomGenerator random;

  /**
   * Creates a node's allocator.
   *
   * @param random generates the sessions of new clients
   */
  public SessionAllocator(RandomGenerator random) {
    this.random = random;
  }

  /**
   * The sessions of a client that registers.
   *
   * @param session the session to send to the client; 0 if none is free
   * @param current the session it stays registered under until it uses the new one
   */
  public record Allocation(int session, int current) {}

  /** Chooses the session of a client that registers. */
  public Allocation give(Shard shard, ClientSpec spec) {
    int row = shard.rowOf(spec.id());
    if (row != Shard.NONE) {
      ClientSpec known = shard.spec(row);
      int session = known.session();
      // A retransmitted hello gets the same reply.
      int next = shard.isSessionUsed(row) ? Slots.sessionAfter(session) : session;
      boolean isFree = next == session || shard.rowOfSession(next) == Shard.NONE;

      if (session != 0
          && isFree
          && isSameIncarnation(shard.verdict(row), known, spec.incarnation())) {
        return new Allocation(next, session);
      }
    }
    int fresh = unused(shard, spec);
    return new Allocation(fresh, fresh);
  }

  /**
   * True if the client continues from its last session. Messages from a previous incarnation,
   * especially its goodbye, must not affect a new one. A lower incarnation also counts as new: only
   * a live client can answer the challenge, so its clock must have gone backwards.
   *
   * <p>However, that answer may predate a goodbye. A LEFT client therefore gets the next session
   * and only becomes ALIVE when it beats in that session.
   */
  private static boolean isSameIncarnation(Verdict verdict, ClientSpec known, long incarnation) {
    return verdict == Verdict.LEFT
        ? incarnation != 0 && incarnation <= known.incarnation()
        : incarnation == 0 || incarnation == known.incarnation();
  }

  private int unused(Shard shard, ClientSpec spec) {
    for (int i = 0; i < TRIES_MAX; i++) {
      int session = Slots.session(Slots.slotOf(spec.id()), random.nextInt());
      // The successor of a session in use may already be assigned to the same client.
      if (session != 0
          && shard.rowOfSession(session) == Shard.NONE
          && shard.rowOfSession(Slots.sessionBefore(session)) == Shard.NONE) {
        return session;
      }
    }
    return 0;
  }

  /** Returns the row for a beat's session. Switches the client to a new session on first use. */
  public static int rowOf(Shard shard, int session) {
    int row = shard.rowOfSession(session);
    if (row == Shard.NONE) {
      row = shard.rowOfSession(Slots.sessionBefore(session));
      if (row != Shard.NONE) {
        shard.session(row, session);
      }
    }
    return row;
  }

  /**
   * True if {@link #rowOf} would return another client than the one that got this ticket. Sessions
   * are reused, so an authentic datagram may come from an earlier holder. Changes and allocates
   * nothing.
   *
   * @param ticket {@link SessionTickets#NONE} if an open node received the datagram
   */
  public static boolean isForeign(
      Shard shard, int session, long ticket, SessionMasterSecret secret) {
    if (ticket == SessionTickets.NONE) {
      return false;
    }
    int row = shard.rowOfSession(session);
    row = row == Shard.NONE ? shard.rowOfSession(Slots.sessionBefore(session)) : row;
    return row != Shard.NONE && !shard.table().hasTicket(row, session, ticket, secret);
  }

  /**
   * True for a DEAD client whose last sequence number this node has not seen, as after a takeover.
   */
  public static boolean isDeadWithoutCounter(Shard shard, int row) {
    return shard.verdict(row) == Verdict.DEAD && !shard.table().hasSeenSequence(row);
  }

  /** Returns whether this beat should trigger a session renewal. Staggered across clients. */
  public static boolean isToRenew(int session, int sequence) {
    return sequence >= COUNTER_TO_RENEW && (sequence - (session >>> 12) & RENEW_AGAIN_MASK) == 0;
  }
}
