package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.Transport;
import io.phial.client.Phial;
import io.phial.client.access.Credentials;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.config.ConfigOverride;
import io.vertx.core.json.JsonObject;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Plain ports can be off, and a port or file that cannot be used is blamed on its own setting. */
class PortsAndFilesTest {
  @TempDir static Path directory;
  @TempDir static Path other;

  @BeforeAll
  static void certify() throws Exception {
    Program.need("openssl", "openssl");
    TlsTest.certify(directory, "own");
    TlsTest.certify(other, "other");
  }

  @Test
  void shouldFormAClusterInWhichOneNodeHasOnlyTls() throws Exception {
    List<PhialNode> nodes =
        NodeFixture.two(tls(), Map.of("tcp.port", "off", "udp.port", "off", "http.port", "off"));
    NodeInfo closed = nodes.get(1).info();
    Path ca = directory.resolve("cert.pem");
    try (Phial phial =
        Phial.builder()
            .id("a")
            .caFile(ca)
            .nodes("tls://localhost:" + nodes.get(1).ports().tcpTls())
            .connect()) {
      until("an ack", () -> phial.status().registered());
      assertThat(closed.url()).isEqualTo("https://127.0.0.1:" + closed.httpsPort());
      assertThat(
              new JsonObject(NodeFixture.get(nodes.get(0), "/v1/nodes").body())
                  .getJsonArray("nodes")
                  .getJsonObject(1)
                  .getJsonObject("endpoints")
                  .getMap())
          .containsEntry("tcp", null)
          .containsEntry("udp", null)
          .containsEntry("http", null)
          .containsEntry("url", closed.url());

      HttpClient https =
          HttpClient.newBuilder().sslContext(Credentials.NONE.withCaFile(ca).tlsContext()).build();
      URI api = URI.create("https://localhost:" + closed.httpsPort());
      var summary = HttpRequest.newBuilder(api.resolve("/v1/summary"));
      assertThat(https.send(summary.build(), BodyHandlers.ofString()).body())
          .contains(closed.url(), "https://127.0.0.1:" + nodes.get(0).info().httpsPort());
      var session =
          HttpRequest.newBuilder(api.resolve("/v1/sessions?id=b"))
              .POST(HttpRequest.BodyPublishers.noBody());
      assertThat(https.send(session.build(), BodyHandlers.ofString()).body())
          .contains("udp.port is off");

      // Some of these belong to the node without a plain port, and must not be sent there.
      for (int i = 0; i < 12; i++) {
        try (Phial plain =
            Phial.builder()
                .id("plain-" + i)
                .transport(Transport.TCP)
                .nodes(nodes.get(0).info().tcp().toString())
                .connect()) {
          until("an ack", () -> plain.status().registered());
        }
      }
    } finally {
      for (PhialNode node : nodes) {
        await(node.stop());
      }
    }
  }

  @Test
  void shouldNeedOnePortForTheApi() {
    assertThatThrownBy(() -> NodeFixture.config("n1", Map.of("http.port", "off")))
        .hasMessageContaining("http.port must be a port unless http.tls-port is set");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "tcp.port",
        "tcp.tls-port",
        "http.port",
        "http.tls-port",
        "mqtt.tls-port",
        "websocket.tls-port"
      })
  void shouldNameThePortThatIsTaken(String setting) throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertBlamed(setting, Integer.toString(taken.getLocalPort()));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "tls.cert",
        "tls.key",
        "tls.client-ca",
        "mqtt.broker.ca-file",
        "auth.jwks",
        "auth.kubernetes-jwks",
        "clients.secret-file",
        "webhooks.secret-file",
        "alerts.receivers-file"
      })
  void shouldNameTheFileThatIsMissingOrWrong(String setting) throws Exception {
    assertBlamed(setting, directory.resolve("missing").toString());
    assertBlamed(setting, Files.writeString(directory.resolve("wrong"), "hunter2").toString());
  }

  @Test
  void shouldNameADataDirectoryThatIsAFile() {
    assertBlamed("node.data-dir", other.resolve("cert.pem").toString());
  }

  @Test
  void shouldRefuseTheKeyOfAnotherCertificate() {
    assertBlamed("tls.key", other.resolve("key.pem").toString());
  }

  @Test
  void shouldKeepItsCertificateWhileARenewalIsHalfDone(@TempDir Path live) throws Exception {
    Map<String, String> settings = tls();
    Path cert = Files.copy(directory.resolve("cert.pem"), live.resolve("cert.pem"));
    settings.put("tls.cert", cert.toString());
    PhialNode node =
        new PhialNode(
            ConfigOverride.with(
                NodeFixture.config("n1", settings),
                "protocols.sockets.tlsReload",
                Duration.ofMillis(100)),
            "test");
    try {
      await(node.start());
      Files.write(cert, Files.readAllBytes(other.resolve("cert.pem")));
      until(
          "a problem",
          () -> NodeFixture.get(node, "/v1/summary").body().contains("tls.key cannot be reloaded"));
      try (Phial phial =
          Phial.builder()
              .id("a")
              .caFile(directory.resolve("cert.pem"))
              .nodes("tls://localhost:" + node.ports().tcpTls())
              .connect()) {
        until("an ack", () -> phial.status().registered());
      }
    } finally {
      await(node.stop());
    }
  }

  private static void assertBlamed(String setting, String value) {
    Map<String, String> settings = tls();
    settings.put(setting, value);
    if (setting.startsWith("mqtt.broker")) {
      settings.put("mqtt.broker.url", "mqtts://localhost:1");
    }
    assertThatThrownBy(
            () -> {
              PhialNode node = new PhialNode(NodeFixture.config("n1", settings), "test");
              try {
                await(node.start());
              } finally {
                await(node.stop());
              }
            })
        .hasMessageFindingMatch(setting + ":? ")
        .hasMessageContaining(value)
        .hasMessageNotContaining("hunter2");
  }

  private static Map<String, String> tls() {
    return new HashMap<>(
        Map.of(
            "tcp.tls-port",
            "0",
            "http.tls-port",
            "0",
            "tls.cert",
            directory.resolve("cert.pem").toString(),
            "tls.key",
            directory.resolve("key.pem").toString()));
  }
}
