package io.phial.node.auth;

import io.phial.common.Secret;
import io.phial.core.replication.Row;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.RowJsonParser;
import io.phial.node.replication.StorageQuota;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The sessions of signed-in browsers. Each is a fact, so it holds on every node and after a
 * restart. The fact has the user's tokens, encrypted with a key that only the cookie has. So a
 * backup gives nobody a token, and each request is checked like one that shows the token itself.
 * Thread-safe.
 */
final class BrowserSessions {
  static final long LIFETIME_MILLIS_MAX = TimeUnit.DAYS.toMillis(30);

  private static final String KIND = StorageQuota.SESSION;

  /** A further sign-in replaces the user's oldest, so that nobody can fill the replicated store. */
  private static final int PER_USER_MAX = 32;

  private static final int KEY_BYTES = 16;
  private static final int NONCE_BYTES = 12;
  private static final Pattern COOKIE =
      Pattern.compile("([0-9a-f]{16}-[0-9]{1,2})\\.([0-9a-f]{32})");

  /**
   * What a sign-in holds.
   *
   * @param refreshToken empty for a token that was pasted
   * @param firstId the id of its first token, which revokes it however often that was renewed
   * @param endMillis the Unix time at which it ends at the latest
   */
  record Session(String token, String refreshToken, String firstId, long endMillis) {
    @Override
    public String toString() {
      return firstId;
    }
  }

  private final ReplicatedStore replicatedStore;
  private final SecureRandom random = new SecureRandom();

  BrowserSessions(ReplicatedStore replicatedStore) {
    this.replicatedStore = replicatedStore;
  }

  /** Stores a session, and returns the value of its cookie. Its fact's author is the tenant. */
  Future<String> open(Rights rights, Session session) {
    // A node that has missed a sign-in would give this one the same slot, and one of them would
    // end.
    return replicatedStore
        .read(ReplicatedStore.Quorum.TWO_OR_ONE)
        .compose(read -> store(rights, session));
  }

  private synchronized Future<String> store(Rights rights, Session session) {
    String user = rights.holder();
    long nowMillis = replicatedStore.epochMillis();
    replicatedStore.facts(KIND).stream()
        .filter(fact -> !fact.isRemoval() && Long.parseLong(fact.text().state()) < nowMillis)
        .forEach(this::remove);
    String name =
        IntStream.range(0, PER_USER_MAX)
            .mapToObj(slot -> HexFormat.of().formatHex(Secret.of(user).digest(), 0, 8) + "-" + slot)
            .min(Comparator.comparingLong(this::usedAt))
            .orElseThrow();
    byte[] key = randomBytes(KEY_BYTES);
    Row fact =
        replicatedStore.declare(
            replicatedStore.admitted(seal(name, key, session, rights.tenant())));
    return replicatedStore
        .awaitDurable(List.of(fact), ReplicatedStore.Quorum.TWO_OR_ONE)
        .map(name + "." + HexFormat.of().formatHex(key));
  }

  private List<Row> remove(Row fact) {
    return replicatedStore.remove(KIND, fact.text().subject(), fact.text().author());
  }

  private long usedAt(String name) {
    Row fact = replicatedStore.present(KIND, name);
    return fact == null ? 0 : fact.clock();
  }

  /** Returns the session of a cookie, or null if it has none or has ended. */
  @Nullable Session find(String cookie) {
    Matcher parts = COOKIE.matcher(cookie);
    Row fact = parts.matches() ? replicatedStore.present(KIND, parts.group(1)) : null;
    JsonObject details = fact == null ? null : RowJsonParser.read(fact, it -> it);
    if (details == null) {
      return null;
    }
    try {
      Cipher cipher =
          cipher(
              Cipher.DECRYPT_MODE,
              HexFormat.of().parseHex(parts.group(2)),
              details.getBinary("nonce"));
      JsonArray plain = Buffer.buffer(cipher.doFinal(details.getBinary("sealed"))).toJsonArray();
      var session =
          new Session(plain.getString(0), plain.getString(1), plain.getString(2), plain.getLong(3));
      return session.endMillis > replicatedStore.epochMillis() ? session : null;
    } catch (GeneralSecurityException anotherKey) {
      return null;
    }
  }

  /** Replaces the tokens of a session. That loses to a sign-out, on any node. */
  synchronized void renew(String cookie, Session session) {
    Matcher parts = COOKIE.matcher(cookie);
    Row fact = parts.matches() ? replicatedStore.present(KIND, parts.group(1)) : null;
    if (fact != null && find(cookie) != null) {
      byte[] key = HexFormat.of().parseHex(parts.group(2));
      replicatedStore.put(seal(parts.group(1), key, session, fact.text().author()));
    }
  }

  /** Ends the session of a cookie, if it has one. */
  synchronized Future<Void> close(String cookie) {
    Row fact =
        find(cookie) == null ? null : replicatedStore.present(KIND, cookie.split("\\.", 2)[0]);
    return fact == null
        ? Future.succeededFuture()
        : replicatedStore.awaitDurable(remove(fact), ReplicatedStore.Quorum.TWO_OR_ONE);
  }

  /** Returns whether other nodes may have sessions that this one lacks. */
  boolean mayBeOutdated() {
    return replicatedStore.isCatchingUp();
  }

  private Row.Text seal(String name, byte[] key, Session session, String tenant) {
    byte[] nonce = randomBytes(NONCE_BYTES);
    Buffer plain =
        JsonArray.of(session.token, session.refreshToken, session.firstId, session.endMillis)
            .toBuffer();
    try {
      byte[] sealed = cipher(Cipher.ENCRYPT_MODE, key, nonce).doFinal(plain.getBytes());
      return new Row.Text(
          KIND,
          name,
          Long.toString(session.endMillis),
          JsonObject.of("nonce", nonce, "sealed", sealed).encode(),
          tenant);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has AES-GCM", e);
    }
  }

  private static Cipher cipher(int mode, byte[] key, byte[] nonce) throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(mode, new SecretKeySpec(key, "AES"), new GCMParameterSpec(128, nonce));
    return cipher;
  }

  private byte[] randomBytes(int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return bytes;
  }
}
