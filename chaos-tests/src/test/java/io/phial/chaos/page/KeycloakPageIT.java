package io.phial.chaos.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.harness.ChildProcess;
import io.phial.harness.Poll;
import io.phial.harness.Tool;
import io.phial.harness.Warden;
import io.phial.node.PhialNode;
import io.phial.node.config.ConfigLoader;
import io.phial.testkit.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** Signs in to the page at a real Keycloak. {@code KeycloakGuideIT} explains the property. */
@EnabledIfSystemProperty(
    named = "phial.keycloak",
    matches = ".+",
    disabledReason = "needs -Dphial.keycloak")
class KeycloakPageIT {
  private static final Duration LIMIT = Duration.ofMinutes(8);
  private static final String REALM =
      """
      {"realm": "acme", "enabled": true, "accessTokenLifespan": 25,
       "clients": [
         {"clientId": "phial", "standardFlowEnabled": false},
         {"clientId": "phial-page", "publicClient": true, "redirectUris": ["PAGE/signed-in"]}],
       "roles": {"client": {"phial": [{"name": "read:shop/"}]}},
       "users": [
         {"username": "ada", "enabled": true, "email": "ada@example.com",
          "firstName": "Ada", "lastName": "Example",
          "credentials": [{"type": "password", "value": "for-this-test"}],
          "clientRoles": {"phial": ["read:shop/"]}}]}
      """;
  private static final String EXPIRY =
      "(await (await fetch('v1/whoami', { headers: { 'x-phial-page': '1' } })).json()).expiresAt";

  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void shouldSignInAndStaySignedInUntilKeycloakEndsTheSession(@TempDir Path dir) throws Exception {
    int httpPort = Ports.freePort();
    int keycloakPort = Ports.freePort();
    String page = "http://127.0.0.1:" + httpPort;
    String issuer = "http://127.0.0.1:" + keycloakPort + "/realms/acme";
    Map<String, String> settings = new HashMap<>(Map.of("tcp.port", "0", "udp.port", "0"));
    settings.put("node.id", "n1");
    settings.put("http.port", "" + httpPort);
    settings.put("gossip.port", "" + Ports.freePort());
    settings.put("http.public-url", page);
    settings.put("auth.issuers", issuer);
    settings.put("auth.sign-in-client", "phial-page");
    PhialNode node = new PhialNode(ConfigLoader.load(null, Map.of(), settings).config(), "test");
    try (Warden warden = Warden.start();
        Browser browser = new Browser()) {
      startKeycloak(dir, keycloakPort, page, warden);
      node.start().await();

      browser.open(page + "/#/incidents");
      browser.await("a.button", "organisation");
      browser.tabToAndType("a.button", Keys.ENTER);
      browser.await("#kc-login");
      browser.tabToAndType("#username", "ada");
      browser.tabToAndType("#password", "for-this-test", Keys.ENTER);
      browser.await("#caller", "Signed in as ada", "only shop/");
      browser.await("h1", "Incidents");
      assertThat(browser.run("return document.cookie")).isEqualTo("");

      long firstExpiry = browser.number(EXPIRY);
      browser.until("an expired first token", () -> System.currentTimeMillis() > firstExpiry);
      assertThat(browser.number(EXPIRY)).as("the renewed token").isGreaterThan(firstExpiry);

      browser.open(issuer + "/protocol/openid-connect/logout");
      browser.await("#kc-logout");
      browser.tabToAndType("#kc-logout", Keys.ENTER);
      browser.await("body", "You are logged out");
      browser.open(page);
      browser.await("h1", "Sign in");
    } finally {
      node.stop().await();
    }
  }

  private static void startKeycloak(Path dir, int port, String page, Warden warden)
      throws Exception {
    String archive = System.getProperty("phial.keycloak");
    var unpack = List.of("tar", "-oxzf", archive, "--strip-components=1", "-C", dir.toString());
    assertThat(Tool.attempt(LIMIT, unpack).exitCode()).as("unpacking " + archive).isZero();
    Path imports = Files.createDirectories(dir.resolve("data/import"));
    Files.writeString(imports.resolve("acme-realm.json"), REALM.replace("PAGE", page));
    AtomicBoolean isUp = new AtomicBoolean();
    ChildProcess.start(
        "keycloak",
        List.of(
            dir.resolve("bin/kc.sh").toString(),
            "start-dev",
            "--import-realm",
            "--http-host=127.0.0.1",
            "--http-port=" + port),
        Map.of("JAVA_OPTS_APPEND", "-XX:TieredStopAtLevel=1"),
        dir.resolve("errors.log"),
        line -> isUp.compareAndSet(false, line.contains("Listening on")),
        warden);
    assertThat(Poll.until(LIMIT, isUp::get)).as("Keycloak listens").isTrue();
  }
}
