package io.phial.core.registry;

import io.phial.core.placement.Slots;
import java.util.random.RandomGenerator;

/**
 * Gives datagram clients their sessions, so that no counter is ever used twice in one: what was
 * recorded of a client means nothing later. Stateless but for its random numbers.
 *
 * <p>A client that registers again gets the session behind its own. Both count until it beats in
 * the new one, for the answer that tells it may get lost. No node has to remember that: a beat of a
 * session that nobody has belongs to the client with the session before it, since only who was
 * given a session has its key. So it also holds after a takeover.
 */
public final class SessionAllocator {
  private static final int TRIES_MAX = 64;

  // Half of the counters are left for who hears this late, or not at all.
  private static final int COUNTER_TO_RENEW = 1 << 15;
  private static final int RENEW_AGAIN_MASK = (1 << 10) - 1;

  private final RandomGenerator random;

  /**
   * Creates the sessions of a node.
   *
   * @param random chooses those of newcomers
   */
  public SessionAllocator(RandomGenerator random) {
    this.random = random;
  }

  /**
   * What a client gets when it registers.
   *
   * @param session to be told to the client; 0 when there is none left
   * @param current under which it is registered until it uses the other one
   */
  public record Given(int session, int current) {}

  /** Chooses the session of a client that registers. */
  public Given give(Shard shard, ClientSpec spec) {
    int row = shard.rowOf(spec.id());
    if (row != Shard.NONE) {
      ClientSpec known = shard.spec(row);
      int session = known.session();
      // A hello that is repeated gets the same answer.
      int next = shard.isSessionUsed(row) ? Slots.sessionAfter(session) : session;
      boolean isFree = next == session || shard.rowOfSession(next) == Shard.NONE;
      if (session != 0 && isFree && isSameLife(shard.verdict(row), known, spec.incarnation())) {
        return new Given(next, session);
      }
    }
    int fresh = unused(shard, Slots.slotOf(spec.id()));
    return new Given(fresh, fresh);
  }

  /**
   * True when the client goes on from its last session. In a new life nothing of the last one may
   * count, the goodbye above all. A lower incarnation is a new life too, of a device whose clock
   * went back: only who lives answers the challenge.
   *
   * <p>But the answer may be older than the goodbye. So who left is given the next session, like
   * one that lives, and is back as soon as it beats there, which the dead never do.
   */
  private static boolean isSameLife(Verdict verdict, ClientSpec known, long incarnation) {
    return verdict == Verdict.LEFT
        ? incarnation != 0 && incarnation <= known.incarnation()
        : incarnation == 0 || incarnation == known.incarnation();
  }

  private int unused(Shard shard, int slot) {
    for (int i = 0; i < TRIES_MAX; i++) {
      int session = (random.nextInt() << 12) | slot;
      // The one behind a session in use may have been given to its client.
      if (session != 0
          && shard.rowOfSession(session) == Shard.NONE
          && shard.rowOfSession(Slots.sessionBefore(session)) == Shard.NONE) {
        return session;
      }
    }
    return 0;
  }

  /** The row of the client that beats in a session, which it may do for the first time. */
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

  /** True for beats whose client has to be told that it needs another session; not all at once. */
  public static boolean isToRenew(int session, int sequence) {
    return sequence >= COUNTER_TO_RENEW && (sequence - (session >>> 12) & RENEW_AGAIN_MASK) == 0;
  }
}
