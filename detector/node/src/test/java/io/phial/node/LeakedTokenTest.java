package io.phial.node;

import static io.phial.node.NodeFixture.until;
import static io.phial.node.RecoveryFixture.phialWith;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.client.Phial;
import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two nodes with access control, and two tokens with the same subject, of which one has leaked. */
@Timeout(180)
class LeakedTokenTest {
  private static final TokenIssuer ISSUER = TokenIssuer.generate();

  private final RecoveryFixture cluster = new RecoveryFixture();
  private final String admin = token("root", "*", true, 1);
  private final String leaked = token("shop", "shop/", false, 2);
  private final String other = token("shop", "shop/", false, 3);
  @TempDir private Path dir;

  private static String token(String subject, String prefix, boolean isAdmin, int hours) {
    List<String> ids = List.of(prefix);
    return ISSUER.issue(
        new Rights(
            subject, ids, ids, ids, isAdmin, System.currentTimeMillis() + hours * 3_600_000L));
  }

  @AfterEach
  void stop() throws Exception {
    cluster.stopAll();
  }

  private PhialNode start(int number) throws Exception {
    Map<String, String> settings = cluster.settings(number, dir.resolve("n" + number));
    settings.put(
        "auth.jwks", Files.writeString(dir.resolve("jwks" + number), ISSUER.jwks()).toString());
    settings.put(
        "clients.secret-file",
        Files.writeString(dir.resolve("secret"), "0123456789abcdef".repeat(2)).toString());
    return cluster.start("n" + number, settings);
  }

  private static Socket open(Endpoint address, String text) throws IOException {
    Socket socket = new Socket(address.host(), address.port());
    socket.setSoTimeout(60_000);
    socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
    assertThat(socket.getInputStream().read()).isPositive();
    return socket;
  }

  @Test
  void shouldEndOneTokenOnAllNodesWithItsConnectionsAndNameWhatItChanged() throws Exception {
    PhialNode n1 = start(1);
    PhialNode n2 = start(2);
    until("a mute", () -> phialWith(leaked, n2, "mute", "shop/db").startsWith("0 "));
    until("a second mute", () -> phialWith(other, n2, "mute", "shop/web").startsWith("0 "));
    until(
        "a run",
        () ->
            phialWith(leaked, n2, "beat", "--id", "shop/job", "--once", "--fail", "full")
                .startsWith("0 "));
    String id = Rights.Credential.idOf(leaked);
    String head =
        " HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer "
            + leaked
            + "\r\nConnection: close\r\n\r\n";
    open(n2.info().http(), "DELETE /v1/clients/shop/job/beat" + head).close();
    assertThat(phialWith(admin, n1, "explain", "shop/job")).contains("shop (token " + id + ")");

    try (Socket beats =
            open(n2.info().tcp(), "AUTH " + leaked + "\nHEARTBEAT shop/a interval=1h\n");
        Socket events = open(n2.info().http(), "GET /v1/events" + head);
        Phial spared =
            Phial.builder().id("shop/b").nodes(n2.info().tcp().toString()).token(other).connect()) {
      assertThat(spared.awaitRegistered(Duration.ofSeconds(60))).isTrue();
      until("shop/a", () -> phialWith(admin, n1, "explain", "shop/a").contains("ALIVE"));

      assertThat(phialWith(other, n1, "revoke", id)).contains("needs the admin right");
      assertThat(phialWith(admin, n1, "revoke", id)).startsWith("0 Revoked");

      beats.getInputStream().readAllBytes();
      events.getInputStream().readAllBytes();
      assertThat(spared.status().registered()).isTrue();
    }
    assertThat(phialWith(leaked, n2, "clients")).contains("the token was revoked");
    assertThat(phialWith(other, n2, "mute")).startsWith("0 ").contains(id);
    assertThat(phialWith(admin, n1, "history", "--author", id))
        .contains("mutes shop/db")
        .doesNotContain("shop/web");
    assertThat(phialWith(admin, n1, "history", "--author", "shop"))
        .contains("mutes shop/db", "mutes shop/web")
        .doesNotContain("revokes");

    cluster.stopAll();
    assertThat(phialWith(leaked, start(2), "clients")).contains("the token was revoked");
  }

  @Test
  void shouldGiveAllSpellingsOfASignatureTheSameId() {
    assertThat(Rights.Credential.idOf(leaked + "A"))
        .isEqualTo(Rights.Credential.idOf(leaked))
        .isNotEqualTo(Rights.Credential.idOf(other));
  }
}
