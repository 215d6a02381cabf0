package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.until;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.node.config.ConfigLoader;
import io.phial.testkit.Frozen;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts a node with the settings, keys and data of 0.2.0, and talks to it as its clients do. */
class FrozenNodeTest {
  private static final Path FILES = Path.of("src/test/resources/frozen/node-0.2.0");

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  @TempDir private Path data;
  private PhialNode node;
  private String token;
  private final int mqttPort = NodeFixture.freePort();
  private final int websocketPort = NodeFixture.freePort();

  @BeforeEach
  void start() throws Exception {
    copy(FILES.resolve("data"), data);
    token = Files.readString(FILES.resolve("token")).strip();
    Map<String, String> flags =
        Map.of(
            "node.data-dir",
            data.toString(),
            "gossip.port",
            Integer.toString(NodeFixture.freePort()),
            "mqtt.port",
            Integer.toString(mqttPort),
            "websocket.port",
            Integer.toString(websocketPort),
            "tcp.port",
            "0",
            "udp.port",
            "0",
            "http.port",
            "0");
    node =
        new PhialNode(
            ConfigLoader.load(FILES.resolve("phial.yaml"), Map.of(), flags).config(), "test");
    await(node.start());
    until("ready", () -> NodeFixture.get(node, "/readyz").statusCode() == 200);
  }

  private static void copy(Path from, Path to) throws IOException {
    try (var files = Files.newDirectoryStream(from)) {
      for (Path file : files) {
        Files.copy(file, to.resolve(file.getFileName()));
      }
    }
  }

  @AfterEach
  void stop() throws Exception {
    await(node.stop());
  }

  @Test
  void shouldRestoreEveryTableAndAcceptThePingUrl() throws Exception {
    awaitAnswer("/v1/clients/backup", "disk full");
    awaitAnswer("/v1/clients/report", "\"intervalMs\":86400000");
    awaitAnswer("/v1/expectations", "\"min\":2");
    awaitAnswer("/v1/expectations", "Europe/Berlin");
    awaitAnswer("/v1/mutes", "upgrade");
    awaitAnswer("/v1/alerts", "\"openedAt\":1712004628894");
    assertThat(data).as("copies of damaged files").isDirectoryNotContaining("glob:**.damaged-*");

    awaitAnswer(Files.readString(FILES.resolve("ping-path")).strip(), "OK");
    awaitAnswer("/v1/clients/backup", "\"verdict\":\"ALIVE\"");
  }

  @Test
  void shouldRefuseTheDirectoryOfTheFirstVersionAndLeaveItUntouched(@TempDir Path old)
      throws Exception {
    Path original = FILES.resolveSibling("node-0.1.0/data");
    copy(original, old);
    // A node that crashed early has only a journal.
    for (String deleted : List.of("nothing", "*.snapshot")) {
      try (var files = Files.newDirectoryStream(old, deleted)) {
        for (Path file : files) {
          Files.delete(file);
        }
      }
      String[] names = old.toFile().list();
      PhialNode refusing =
          new PhialNode(NodeFixture.config("n2", Map.of("node.data-dir", old.toString())), "test");
      assertThatThrownBy(() -> await(refusing.start()))
          .hasMessageContaining("was written by Phial 0.1");
      await(refusing.stop());

      assertThat(old.toFile().list()).containsExactlyInAnyOrder(names);
      for (String name : names) {
        assertThat(old.resolve(name)).hasSameBinaryContentAs(original.resolve(name));
      }
    }
  }

  @Test
  void shouldUnderstandTheLines() throws Exception {
    for (Map.Entry<String, String> example : Frozen.read("lines-0.2.0.txt").examples().entrySet()) {
      String[] parts = example.getValue().replace(';', '\n').split(" > ", 3);
      try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.info().tcp().port())) {
        socket.setSoTimeout(NodeFixture.LIMIT_SECONDS * 1_000);
        socket.getOutputStream().write(("AUTH " + token + "\n" + parts[0]).getBytes(US_ASCII));
        byte[] reply = socket.getInputStream().readNBytes(parts[1].length());
        assertThat(reply).asString(US_ASCII).as(example.getKey()).isEqualTo(parts[1]);
        awaitAnswer("/v1/clients/" + example.getKey(), parts[2]);
      }
    }
  }

  @Test
  void shouldUnderstandMqttAndWebSocket() throws Exception {
    HexFormat hex = HexFormat.of();
    for (var example : Frozen.read("packets-0.2.0.txt").examples().entrySet()) {
      String[] parts =
          example
              .getValue()
              .replace("TOKEN", hex.formatHex(token.getBytes(US_ASCII)))
              .split(" > ", 3);
      int port = example.getKey().startsWith("mqtt") ? mqttPort : websocketPort;
      try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
        socket.setSoTimeout(NodeFixture.LIMIT_SECONDS * 1_000);
        socket.getOutputStream().write(hex.parseHex(parts[0]));
        assertThat(socket.getInputStream().read()).as("the start of an answer").isPositive();
        socket.getOutputStream().write(hex.parseHex(parts[1]));
        awaitAnswer("/v1/clients/" + example.getKey(), parts[2]);
      }
    }
  }

  private void awaitAnswer(String path, String text) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + node.info().http() + path))
            .header("authorization", "Bearer " + token)
            .build();
    until(
        text + " in " + path,
        () -> http.send(request, HttpResponse.BodyHandlers.ofString()).body().contains(text));
  }
}
