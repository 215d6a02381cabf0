package io.phial.node.auth;

import io.phial.core.wire.ClientIds;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Turns the claims of a token with a valid signature into rights, or refuses the token. The rights
 * may have expired: a client that is late to renew must not get its address throttled like a
 * forger.
 */
final class TokenClaims {
  static final String AUDIENCE = "phial";

  /** How far an issuer's clock may be ahead. Expiry has no leeway. */
  private static final long LEEWAY_MILLIS = 60_000;

  private static final Pattern SERVICE_ACCOUNT =
      Pattern.compile("system:serviceaccount:([a-z0-9-]{1,63}):[a-z0-9.-]{1,253}");

  private TokenClaims() {}

  /** Reads the rights from the claims. An empty list of issuers accepts any. */
  static Rights declared(JsonObject claims, List<String> issuers) {
    long expiresAtMillis = validUntilMillis(claims);
    require(
        issuers.isEmpty() || issuers.contains(text(claims, "iss")),
        "the token's issuer is not in auth.issuers");
    String subject = text(claims, "sub");
    return new Rights(
        subject.isEmpty() ? "token" : ClientIds.printable(subject),
        prefixes(claims, "beat"),
        prefixes(claims, "read"),
        prefixes(claims, "expect"),
        Boolean.TRUE.equals(claims.getValue("admin")),
        expiresAtMillis);
  }

  /** Gives a Kubernetes service account its namespace, whatever else the token claims. */
  static Rights ofServiceAccount(JsonObject claims) {
    long expiresAtMillis = validUntilMillis(claims);
    Matcher subject = SERVICE_ACCOUNT.matcher(text(claims, "sub"));
    require(subject.matches(), "the token's subject must be a Kubernetes service account");
    List<String> namespace = List.of(subject.group(1) + "/");
    return new Rights(subject.group(), namespace, namespace, false, expiresAtMillis);
  }

  private static long validUntilMillis(JsonObject claims) {
    long nowMillis = System.currentTimeMillis();
    require(values(claims, "aud").contains(AUDIENCE), "the token's audience must be " + AUDIENCE);
    require(
        !claims.containsKey("nbf") || millis(claims, "nbf") <= nowMillis + LEEWAY_MILLIS,
        "the token is not valid yet");
    return millis(claims, "exp");
  }

  private static long millis(JsonObject claims, String name) {
    require(claims.getValue(name) instanceof Number, "the token must have a time in " + name);
    // The cast saturates, so a huge value cannot wrap around.
    return (long) (claims.getDouble(name) * 1000);
  }

  // An empty prefix would match every id, and an unset variable easily produces one.
  private static List<String> prefixes(JsonObject claims, String name) {
    List<?> all = values(claims, name);
    require(
        all.stream()
            .allMatch(one -> one instanceof String prefix && ClientIds.textProblem(prefix) == null),
        "the token's claim " + name + " must list id prefixes of 1 to 128 bytes");
    return all.stream().map(String.class::cast).toList();
  }

  private static List<?> values(JsonObject claims, String name) {
    Object value = claims.getValue(name);
    return (value instanceof JsonArray many ? many.stream() : Stream.ofNullable(value)).toList();
  }

  private static String text(JsonObject claims, String name) {
    return claims.getValue(name) instanceof String value ? value : "";
  }

  private static void require(boolean holds, String reason) {
    if (!holds) {
      throw new AuthenticationException(reason);
    }
  }
}
