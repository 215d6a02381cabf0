package io.phial.node.auth;

import io.phial.node.config.AuthSettings;
import io.phial.protocol.ClientIds;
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
  /** The issuer and audience of {@code phial token}, and the audience of service accounts. */
  static final String PHIAL = "phial";

  /** How far an issuer's clock may be ahead. Expiry has no leeway. */
  private static final long LEEWAY_MILLIS = 60_000;

  private static final Pattern SERVICE_ACCOUNT =
      Pattern.compile("system:serviceaccount:([a-z0-9-]{1,63}):([a-z0-9.-]{1,253})");

  private TokenClaims() {}

  /**
   * Adds up the entries of the configured claims. Claims that are named after a right count only
   * for the keys of {@code auth.jwks}, because a provider may set {@code admin} for other programs.
   */
  static Rights declared(JsonObject claims, AuthSettings settings) {
    boolean isOwn = text(claims, "iss").equals(PHIAL);
    long expiresAtMillis = validUntilMillis(claims, isOwn ? List.of(PHIAL) : settings.audience());
    JsonObject named = isOwn || settings.issuers().isEmpty() ? claims : JsonObject.of();
    List<String> entries =
        settings.rightsClaims().stream().flatMap(name -> entries(claims, name)).toList();
    List<String> beat = prefixes(named, entries, "beat");
    List<String> read = prefixes(named, entries, "read");
    List<String> expect = prefixes(named, entries, "expect");
    // A plain "admin" is too common a role to be meant for us.
    boolean admin = Boolean.TRUE.equals(named.getValue("admin")) || entries.contains("phial:admin");
    boolean probe = Boolean.TRUE.equals(named.getValue("probe")) || entries.contains("phial:probe");
    // Anybody may get such a token, and it would lift the limits for unauthenticated callers.
    require(
        isOwn || admin || beat.size() + read.size() + expect.size() > 0,
        "the token gives no rights: it has no entry such as beat:shop/ in auth.rights-claims "
            + settings.rightsClaims());
    String subject = text(claims, "sub");
    // A provider's subject is often a random id. The user name is readable, but need not be unique.
    String name = text(claims, "preferred_username");
    subject = subject.isEmpty() ? "token" : ClientIds.printable(subject);
    subject = name.isEmpty() ? subject : ClientIds.printable(name) + " (" + subject + ")";
    return new Rights(subject, beat, read, expect, admin, expiresAtMillis).withProbe(probe);
  }

  /**
   * The agent of a machine gets only the machine that the API server has written into its token.
   */
  static Rights ofKubernetes(JsonObject claims, AuthSettings settings) {
    Rights account = ofServiceAccount(claims, settings.kubernetesDelegates());
    if (isAccount(claims, settings.controllerAccount())) {
      List<String> all = List.of("*");
      return new Rights(account.subject(), all, all, all, false, account.expiresAtMillis());
    } else if (!isAccount(claims, settings.machineAccount())) {
      return account;
    }
    List<String> own =
        entries(claims, "kubernetes.io.node.name").map(name -> ClientIds.MACHINES + name).toList();
    require(own.size() == 1, "the token of a machine's agent must be bound to its pod");
    return new Rights(account.subject(), own, own, false, account.expiresAtMillis());
  }

  private static boolean isAccount(JsonObject claims, String account) {
    return text(claims, "sub").equals("system:serviceaccount:" + account.replace('/', ':'));
  }

  /** Reads a list, or a text with spaces. A dot leads into a nested claim, or is part of a name. */
  private static Stream<String> entries(JsonObject claims, String path) {
    for (int dot = path.indexOf('.'); dot >= 0; dot = path.indexOf('.', dot + 1)) {
      if (claims.getValue(path.substring(0, dot)) instanceof JsonObject nested) {
        return entries(nested, path.substring(dot + 1));
      }
    }
    return claims.getValue(path) instanceof String words
        ? Stream.of(words.split(" ", -1))
        : values(claims, path).stream().filter(String.class::isInstance).map(String.class::cast);
  }

  /**
   * Lets a Kubernetes service account read its namespace, and beat for the pod that its token is
   * bound to, if any. A delegate beats for its whole namespace.
   */
  static Rights ofServiceAccount(JsonObject claims, List<String> delegates) {
    long expiresAtMillis = validUntilMillis(claims, List.of(PHIAL));
    Matcher subject = SERVICE_ACCOUNT.matcher(text(claims, "sub"));
    require(subject.matches(), "the token's subject must be a Kubernetes service account");
    List<String> namespace = List.of(subject.group(1) + "/");
    var whole = new Rights(subject.group(), namespace, namespace, false, expiresAtMillis);
    if (Stream.of(subject.group(2), "*")
        .anyMatch(name -> delegates.contains(namespace.get(0) + name))) {
      return whole;
    }
    String pod = entries(claims, "kubernetes.io.pod.name").findFirst().orElse("");
    return pod.isEmpty()
        ? new Rights(subject.group(), List.of(), namespace, false, expiresAtMillis)
        : whole.onlyForPod(pod);
  }

  private static long validUntilMillis(JsonObject claims, List<String> audiences) {
    long nowMillis = System.currentTimeMillis();
    List<?> named = values(claims, "aud");
    require(
        audiences.stream().anyMatch(named::contains),
        "the token's audience must be " + String.join(" or ", audiences) + ", was " + named);
    require(
        !claims.containsKey("nbf") || millis(claims, "nbf") <= nowMillis + LEEWAY_MILLIS,
        "the token is not valid yet; compare the clocks of its issuer and this node");
    return millis(claims, "exp");
  }

  private static long millis(JsonObject claims, String name) {
    require(claims.getValue(name) instanceof Number, "the token must have a time in " + name);
    // The cast saturates, so a huge value cannot wrap around.
    return (long) (claims.getDouble(name) * 1000);
  }

  // An empty prefix would match every id, and an unset variable easily produces one.
  private static List<String> prefixes(JsonObject claims, List<String> entries, String name) {
    List<?> all = values(claims, name);
    require(
        all.stream()
            .allMatch(one -> one instanceof String prefix && ClientIds.textProblem(prefix) == null),
        "the token's claim " + name + " must list id prefixes of 1 to 128 bytes");
    List<String> prefixes =
        Stream.of(
                all.stream().map(String.class::cast).toList(),
                CertificateRights.prefixes(entries, name + ":"),
                CertificateRights.prefixes(entries, "phial:" + name + ":"))
            .flatMap(List::stream)
            .toList();
    for (String prefix : prefixes) {
      require(
          name.equals("read") || !ClientIds.spansTenants(prefix),
          "the token's " + name + " right " + ClientIds.ONE_TENANT_RULE + ", was " + prefix);
    }
    return prefixes;
  }

  private static List<?> values(JsonObject claims, String name) {
    Object value = claims.getValue(name);
    return (value instanceof JsonArray many ? many.stream() : Stream.ofNullable(value)).toList();
  }

  static String text(JsonObject claims, String name) {
    return claims.getValue(name) instanceof String value ? value : "";
  }

  static void require(boolean holds, String reason) {
    if (!holds) {
      throw new AuthenticationException(reason);
    }
  }
}
