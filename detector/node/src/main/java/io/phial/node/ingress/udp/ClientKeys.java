package io.phial.node.ingress.udp;

import static io.phial.common.Nanos.SECOND;
import static io.phial.protocol.SessionMasterSecret.idHashOf;
import static io.phial.protocol.SessionMasterSecret.tokenHashOf;

import io.phial.common.Xxh64;
import io.phial.protocol.SessionMasterSecret;
import io.phial.protocol.SessionTickets;
import io.phial.protocol.SignedRegistration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Knows which keys of datagram clients are valid under access control. Thread-safe.
 *
 * <p>A beat without a ticket is checked only against the cached tickets. A revocation removes its
 * tickets from the cache and keeps them out, so such a beat pays nothing for it.
 */
public final class ClientKeys {
  /**
   * For this long after a revocation, plain beats still count. Their clients may have a new token,
   * and all that shared the old one now ask for keys at once.
   */
  static final long GRACE_NANOS = 30 * SECOND;

  /** What a node does with an authentic datagram. */
  enum Standing {
    VALID,
    /** It counts only if it is a beat, and its client must fetch a new key. */
    IN_GRACE,
    /** It does not count, and its client must fetch a new key. */
    REVOKED
  }

  private final Supplier<SessionMasterSecret> secrets;
  private final BooleanSupplier mayNameTokens;
  private final TicketCache tickets;

  /** A hello has an id but no ticket. A node asks for one only after it has seen the ticket. */
  private final TicketCache holdersByIdHash;

  private final Map<Integer, Long> graceEndsByTokenHash = new ConcurrentHashMap<>();

  /** Guarded by this. The revocations on the disk come before any ticket, and get no grace. */
  private boolean hasTickets;

  /**
   * Creates it without any revocation.
   *
   * @param clientsMax how many clients' tickets to remember; 0 on an open node
   * @param mayNameTokens whether every node accepts a ticket that names a token
   */
  public ClientKeys(
      Supplier<SessionMasterSecret> secrets, int clientsMax, BooleanSupplier mayNameTokens) {
    this.secrets = secrets;
    this.mayNameTokens = mayNameTokens;
    this.tickets = new TicketCache(clientsMax);
    this.holdersByIdHash = new TicketCache(clientsMax);
  }

  SessionMasterSecret secret() {
    return secrets.get();
  }

  private List<SessionMasterSecret> allSecrets() {
    SessionMasterSecret first = secret();
    return Stream.concat(Stream.of(first), first.others().stream()).toList();
  }

  /** See {@link TicketCache#get}. */
  long ticket(int session, int way) {
    return tickets.get(session, way);
  }

  /** Returns the key that a token or certificate with this id gets for a client. */
  ClientKey keyFor(String id, String credentialId) {
    SessionMasterSecret secret = secret();
    return new ClientKey(
        secret,
        mayNameTokens.getAsBoolean() ? secret.holder(id, hash(credentialId)) : secret.holder(id));
  }

  private static int hash(String credentialId) {
    return (int) Xxh64.hash(credentialId, 0);
  }

  /** Judges a ticket that this node has issued or verified, and remembers it if it is valid. */
  synchronized Standing admit(SessionMasterSecret secret, int session, long ticket, long nowNanos) {
    long holder = secret.holderOfTicket(session, ticket);
    Long graceEndNanos = graceEndsByTokenHash.get(tokenHashOf(holder));
    if (graceEndNanos != null) {
      return nowNanos - graceEndNanos < 0 ? Standing.IN_GRACE : Standing.REVOKED;
    }
    hasTickets = true;
    tickets.put(session, ticket);
    holdersByIdHash.put(idHashOf(holder), holder);
    return Standing.VALID;
  }

  /** Returns the valid key of this id that has signed a hello, or null. */
  @Nullable ClientKey signerOf(String id, byte[] data, int length) {
    int ways = mayNameTokens.getAsBoolean() ? TicketCache.WAYS : 0;
    for (SessionMasterSecret secret : allSecrets()) {
      long plain = secret.holder(id);
      for (int way = 0; way <= ways; way++) {
        long holder = way == ways ? plain : holdersByIdHash.get(idHashOf(plain), way);
        // An entry may be torn, and must not lend another id's key to this one.
        if (holder != SessionTickets.NONE
            && idHashOf(holder) == idHashOf(plain)
            && !graceEndsByTokenHash.containsKey(tokenHashOf(holder))
            && SignedRegistration.isAuthentic(data, length, secret.keyOfHolder(holder))) {
          return new ClientKey(secret, holder);
        }
      }
    }
    return null;
  }

  /** Ends the keys that a token or certificate has fetched. */
  public synchronized void revoke(String credentialId, long nowNanos) {
    int revoked = hash(credentialId);
    graceEndsByTokenHash.putIfAbsent(revoked, nowNanos + (hasTickets ? GRACE_NANOS : 0));
    if (hasTickets) {
      for (SessionMasterSecret secret : allSecrets()) {
        tickets.removeIf(
            (session, ticket) -> tokenHashOf(secret.holderOfTicket(session, ticket)) == revoked);
      }
    }
  }
}
