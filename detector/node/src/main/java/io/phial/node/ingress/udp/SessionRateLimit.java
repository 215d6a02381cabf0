package io.phial.node.ingress.udp;

/**
 * Limits the authentic datagrams of each session to {@value #PER_SECOND} per second, so that one
 * key cannot fill the queues to shards and other nodes. Allocates nothing. Not thread-safe.
 *
 * <p>Datagrams whose counter does not advance have a separate allowance of the same size. Otherwise
 * an eavesdropper could use up a client's allowance by replaying its beats.
 *
 * <p>A session needs an entry only until its allowance is full again, which takes 8 ms after one
 * beat. A small set-associative table therefore serves any number of clients. A session that finds
 * no free entry is not limited, so it never pays for another's flood.
 */
final class SessionRateLimit {
  // A client may declare an interval of 10 ms.
  private static final int PER_SECOND = 128;
  private static final long GAP_NANOS = 1_000_000_000L / PER_SECOND;
  private static final long BURST_NANOS = 256 * GAP_NANOS;
  private static final int SET_BITS = 10;
  private static final int WAYS = 4;

  // The fields of an entry. The last two are the times up to which each allowance is spent.
  private static final int KEY = 0;
  private static final int COUNTER = 1;
  private static final int ADVANCING = 2;
  private static final int REPEATED = 3;
  private static final int FIELDS = 4;

  private final long[] entries = new long[(WAYS * FIELDS) << SET_BITS];
  private final long multiplier;
  private final long startNanos;

  /** Creates the limit. A secret seed keeps clients from choosing sessions that share a set. */
  SessionRateLimit(long seed, long nowNanos) {
    this.multiplier = seed | 1;
    this.startNanos = nowNanos;
  }

  /** Counts a datagram, or returns false if it must be dropped. */
  boolean permits(int session, long ticket, int counter, long nowNanos) {
    long ageNanos = nowNanos - startNanos;
    // The ticket tells a session's client from an earlier client that still has a key for it.
    int at = entryOf(ticket * multiplier + session, counter, ageNanos);
    if (at < 0) {
      return true;
    }
    boolean advances = (short) (counter - entries[at + COUNTER]) > 0;
    int allowance = at + (advances ? ADVANCING : REPEATED);
    if (advances) {
      entries[at + COUNTER] = counter;
    }
    long spentNanos = Math.max(entries[allowance], ageNanos) + GAP_NANOS;
    if (spentNanos - ageNanos > BURST_NANOS) {
      return false;
    }
    entries[allowance] = spentNanos;
    return true;
  }

  /** Finds or claims the entry of a key. Returns -1 if its set is full. */
  private int entryOf(long key, int counter, long ageNanos) {
    int first = (int) ((key * multiplier) >>> (Long.SIZE - SET_BITS)) * WAYS * FIELDS;
    int free = -1;
    for (int at = first; at < first + WAYS * FIELDS; at += FIELDS) {
      if (entries[at + KEY] == key) {
        return at;
      }
      if (entries[at + ADVANCING] <= ageNanos && entries[at + REPEATED] <= ageNanos) {
        free = at;
      }
    }
    if (free >= 0) {
      entries[free + KEY] = key;
      entries[free + COUNTER] = counter - 1L;
    }
    return free;
  }
}
