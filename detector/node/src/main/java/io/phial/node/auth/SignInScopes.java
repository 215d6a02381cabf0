package io.phial.node.auth;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.stream.Stream;

/** Chooses the scopes that a sign-in asks its provider for. */
final class SignInScopes {
  private static final String KEYCLOAK_TOKEN_PATH = "/protocol/openid-connect/token";

  private SignInScopes() {}

  /** Takes the configured scopes, which may be empty, and the provider's discovery document. */
  static List<String> of(List<String> configured, List<String> rightsClaims, JsonObject provider) {
    Stream<String> more =
        configured.isEmpty() ? offered(rightsClaims, provider) : configured.stream();
    return Stream.concat(Stream.of("openid"), more).distinct().toList();
  }

  private static Stream<String> offered(List<String> rightsClaims, JsonObject provider) {
    // Keycloak lists the scopes of its whole realm, and refuses those that a client or user lacks.
    // It adds the client's default scopes and a refresh token unasked.
    if (TokenClaims.text(provider, "token_endpoint").endsWith(KEYCLOAK_TOKEN_PATH)
        || !(provider.getValue("scopes_supported") instanceof JsonArray supported)) {
      return Stream.of();
    }
    return Stream.concat(
            Stream.of("profile", "offline_access"),
            Stream.of("groups").filter(rightsClaims::contains))
        .filter(supported::contains);
  }
}
