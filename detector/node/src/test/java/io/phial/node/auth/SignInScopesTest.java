package io.phial.node.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import org.junit.jupiter.api.Test;

class SignInScopesTest {
  private static final List<String> GROUPS = List.of("groups");
  private static final JsonObject DEX =
      JsonObject.of(
          "scopes_supported",
          JsonArray.of("openid", "email", "groups", "profile", "offline_access"));

  @Test
  void shouldAskOnlyForWhatIsOfferedAndNeeded() {
    assertThat(SignInScopes.of(List.of(), GROUPS, DEX))
        .containsExactly("openid", "profile", "offline_access", "groups");
    assertThat(SignInScopes.of(List.of(), List.of("roles"), DEX)).doesNotContain("groups");
    assertThat(SignInScopes.of(List.of(), GROUPS, JsonObject.of())).containsExactly("openid");
  }

  @Test
  void shouldLeaveKeycloakItsDefaultScopes() {
    JsonObject keycloak =
        DEX.copy().put("token_endpoint", "https://id/realms/a/protocol/openid-connect/token");

    assertThat(SignInScopes.of(List.of(), GROUPS, keycloak)).containsExactly("openid");
  }

  @Test
  void shouldPreferTheSetting() {
    assertThat(SignInScopes.of(List.of("api://phial/use", "openid"), GROUPS, DEX))
        .containsExactly("openid", "api://phial/use");
  }
}
