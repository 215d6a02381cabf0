package io.phial.node.ingress.udp;

import io.phial.protocol.SessionTickets;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Remembers the tickets of sessions, so that beats need not carry them. A session may have several,
 * during a rotation or when a client still uses a session that now belongs to another.
 *
 * <p>A set-associative cache with random replacement and 12 bytes per entry. Event loops share it
 * without locks: a lost or torn entry fails the MAC check, and the node asks for the ticket again.
 */
final class TicketCache {
  /** The number of entries that may hold a ticket of one session. */
  static final int WAYS = 8;

  private static final int ENTRY_BYTES = Integer.BYTES + Long.BYTES;
  private static final int HEAP_DIVISOR = 16;

  /** Selects entries without boxing them. */
  @FunctionalInterface
  interface Filter {
    boolean matches(int session, long ticket);
  }

  private final int[] sessions;
  private final long[] tickets;

  TicketCache(int clientsMax) {
    long fitting = Runtime.getRuntime().maxMemory() / HEAP_DIVISOR / ENTRY_BYTES;
    int sets = (int) (Math.min(2L * clientsMax, fitting) / WAYS) + 1;
    sessions = new int[sets * WAYS];
    tickets = new long[sets * WAYS];
  }

  /** Returns the session's ticket in this way, or {@link SessionTickets#NONE}. */
  long get(int session, int way) {
    int at = first(session) + way;
    return sessions[at] == session ? tickets[at] : SessionTickets.NONE;
  }

  /** Remembers a ticket that this node has issued or verified. */
  void put(int session, long ticket) {
    int first = first(session);
    int chosen = first + ThreadLocalRandom.current().nextInt(WAYS);
    for (int at = first; at < first + WAYS; at++) {
      if (sessions[at] == 0 || (sessions[at] == session && tickets[at] == ticket)) {
        chosen = at;
        break;
      }
    }
    tickets[chosen] = ticket;
    sessions[chosen] = session;
  }

  /** Forgets the entries that match. Visits the whole cache. */
  void removeIf(Filter filter) {
    for (int at = 0; at < sessions.length; at++) {
      if (sessions[at] != 0 && filter.matches(sessions[at], tickets[at])) {
        sessions[at] = 0;
        tickets[at] = SessionTickets.NONE;
      }
    }
  }

  private int first(int session) {
    long hash = Integer.toUnsignedLong(session * 0x9E37_79B9);
    return (int) ((hash * (sessions.length / WAYS)) >>> 32) * WAYS;
  }
}
