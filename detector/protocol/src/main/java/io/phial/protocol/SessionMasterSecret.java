package io.phial.protocol;

import static io.phial.common.Bounds.check;

import io.phial.common.ByteArrayNumbers;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The cluster-wide secret from which session keys and cookies are derived. It lets any node verify
 * any client datagram without per-client state. Immutable and thread-safe.
 *
 * <p>An open node derives a key from the session. Under access control that would let one client
 * collect the keys of sessions that others get later, so the key comes from a <i>holder</i>: 64
 * bits, of which the upper half is a secret hash of the id. The lower half names the token that
 * fetched the key, so that a node can refuse a revoked one. A ticket is the holder, masked with a
 * secret hash of the session. It leads to the client's key only together with the session that it
 * was issued for.
 */
public final class SessionMasterSecret {
  /** Length in bytes: {@value}. */
  public static final int BYTES = 16;

  /**
   * Length of a cookie time bucket in milliseconds: {@value}. A cookie is valid for one to two
   * buckets.
   */
  public static final long COOKIE_BUCKET_MILLIS = 30_000;

  // Domain separation: each use of the secret hashes a different first byte or length.
  private static final int DOMAIN_KEY_LOW = 0x21;
  private static final int DOMAIN_KEY_HIGH = 0x22;
  private static final int DOMAIN_TICKET = 0x23;
  private static final int DOMAIN_ID_LOW = 0x24;
  private static final int DOMAIN_ID_HIGH = 0x25;
  private static final byte DOMAIN_COOKIE = 0x31;

  private final long k0;
  private final long k1;
  private final long idK0;
  private final long idK1;
  private final List<SessionMasterSecret> others;

  private SessionMasterSecret(long k0, long k1, List<SessionMasterSecret> others) {
    this.k0 = k0;
    this.k1 = k1;
    this.idK0 = SipHash.hashShort(k0, k1, DOMAIN_ID_LOW, 1);
    this.idK1 = SipHash.hashShort(k0, k1, DOMAIN_ID_HIGH, 1);
    this.others = List.copyOf(others);
  }

  /**
   * Creates a secret from its bytes.
   *
   * @throws IllegalArgumentException when there are not exactly {@value #BYTES}
   */
  public static SessionMasterSecret of(byte[] secret) {
    check(secret.length == BYTES, "client secret", BYTES + " bytes", secret.length);
    return new SessionMasterSecret(
        SipHash.littleEndian(secret, 0, 8), SipHash.littleEndian(secret, 8, 8), List.of());
  }

  /**
   * Returns a copy that also accepts keys derived from other secrets, to allow rotation without
   * interrupting clients.
   */
  public SessionMasterSecret beside(List<SessionMasterSecret> accepted) {
    return new SessionMasterSecret(k0, k1, accepted);
  }

  /** The other accepted secrets; usually empty. */
  public List<SessionMasterSecret> others() {
    return others;
  }

  /** The key of a session without access control: the same on every node. */
  public SessionKey keyOf(int session) {
    long bytes = (Integer.reverseBytes(session) & 0xffffffffL) << 8;
    return new SessionKey(
        SipHash.hashShort(k0, k1, bytes | DOMAIN_KEY_LOW, 5),
        SipHash.hashShort(k0, k1, bytes | DOMAIN_KEY_HIGH, 5));
  }

  /** The key of the {@linkplain #holder(String) holder that names no token}. */
  public SessionKey keyOfId(String id) {
    return keyOfHolder(holder(id));
  }

  /** The key of the client that got this session and ticket. For others, a key that nobody has. */
  public SessionKey keyOfTicket(int session, long ticket) {
    return keyOfHolder(holderOfTicket(session, ticket));
  }

  /** The ticket that binds a session to the {@linkplain #holder(String) holder without a token}. */
  public long ticket(String id, int session) {
    return ticket(holder(id), session);
  }

  /** The ticket that binds a session to a holder. */
  public long ticket(long holder, int session) {
    return holder ^ mask(session);
  }

  /** The reverse of {@link #ticket(long, int)}. */
  public long holderOfTicket(int session, long ticket) {
    return ticket ^ mask(session);
  }

  /** True if any accepted secret gives this ticket to the id in the array. Does not allocate. */
  public boolean isTicket(long ticket, int session, byte[] id, int from, int length) {
    long hash = SipHash.hash(idK0, idK1, id, from, length);
    boolean valid = idHashOf(holderOfTicket(session, ticket)) == idHashOf(hash);
    for (int i = 0; !valid && i < others.size(); i++) {
      valid = others.get(i).isTicket(ticket, session, id, from, length);
    }
    return valid;
  }

  /** A holder that names no token: all its bits are the hash. Version 0.3.0 accepts no other. */
  public long holder(String id) {
    byte[] bytes = id.getBytes(StandardCharsets.UTF_8);
    return SipHash.hash(idK0, idK1, bytes, 0, bytes.length);
  }

  /** The holder of an id's key that a token has fetched. */
  public long holder(String id, int tokenHash) {
    return ((long) idHashOf(holder(id)) << Integer.SIZE) | Integer.toUnsignedLong(tokenHash);
  }

  /** The half of a holder that depends on the id. */
  public static int idHashOf(long holder) {
    return (int) (holder >>> Integer.SIZE);
  }

  /** The half of a holder that depends on the token. */
  public static int tokenHashOf(long holder) {
    return (int) holder;
  }

  private long mask(int session) {
    long bytes = (Integer.reverseBytes(session) & 0xffffffffL) << 8;
    return SipHash.hashShort(k0, k1, bytes | DOMAIN_TICKET, 5);
  }

  /** The key of a client under access control. */
  public SessionKey keyOfHolder(long holder) {
    return new SessionKey(
        SipHash.hashLong(k0, k1, holder, DOMAIN_KEY_LOW),
        SipHash.hashLong(k0, k1, holder, DOMAIN_KEY_HIGH));
  }

  /**
   * Returns a cookie that a client echoes to prove it receives traffic at its address.
   *
   * @param address the client's address and port as the node sees them
   * @return never 0, which stands for no cookie
   */
  public long cookie(String address, String id, long nowEpochMillis) {
    return cookieOfBucket(address, id, Math.floorDiv(nowEpochMillis, COOKIE_BUCKET_MILLIS));
  }

  /** True if the cookie is from the current or previous time bucket. */
  public boolean isCookie(long cookie, String address, String id, long nowEpochMillis) {
    long bucket = Math.floorDiv(nowEpochMillis, COOKIE_BUCKET_MILLIS);
    return cookie == cookieOfBucket(address, id, bucket)
        || cookie == cookieOfBucket(address, id, bucket - 1);
  }

  private long cookieOfBucket(String address, String id, long bucket) {
    byte[] where = address.getBytes(StandardCharsets.UTF_8);
    byte[] who = id.getBytes(StandardCharsets.UTF_8);
    byte[] input = new byte[11 + where.length + who.length];
    input[0] = DOMAIN_COOKIE;
    ByteArrayNumbers.put(input, 1, bucket, 8);
    ByteArrayNumbers.put(input, 9, where.length, 2);
    System.arraycopy(where, 0, input, 11, where.length);
    System.arraycopy(who, 0, input, 11 + where.length, who.length);
    long cookie = SipHash.hash(k0, k1, input, 0, input.length);
    return cookie == 0 ? 1 : cookie;
  }

  /** Hides the secret to keep it out of logs. */
  @Override
  public String toString() {
    return "SessionMasterSecret[hidden]";
  }
}
