package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.freePort;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.NodeFixture.untilLast;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.client.Phial;
import io.phial.client.watch.PhialWatcher;
import io.phial.node.auth.Authenticator;
import io.phial.node.auth.FakeProvider;
import io.phial.node.auth.TokenIssuer;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that knows only the URLs of two providers, one of which is down. */
class ProviderTokensTest {
  private static final int TLS_PORT = freePort();
  private static final int HTTPS_PORT = freePort();
  private static final int WEBSOCKET_PORT = freePort();
  private static final int MQTT_PORT = freePort();

  @TempDir static Path directory;
  private static FakeProvider provider;
  private static PhialNode node;

  /** Has 90 groups, and is nearly as long as a token may be. */
  private static String longest;

  @BeforeAll
  static void start() throws Exception {
    Program.need("openssl", "openssl");
    TlsTest.certify(directory, "test");
    provider = new FakeProvider(TokenIssuer.generate());
    List<String> groups = IntStream.range(10, 100).mapToObj(i -> "g".repeat(126) + i).toList();
    longest = provider.token(JsonObject.of("roles", "beat:shop/ read:shop/", "groups", groups));
    assertThat(longest.length()).isBetween(16_200, Authenticator.TOKEN_CHARS_MAX);
    Path secret = Files.writeString(directory.resolve("secret"), "0123456789abcdef".repeat(2));
    Map<String, String> settings =
        Map.of(
            "tcp.tls-port", Integer.toString(TLS_PORT),
            "http.tls-port", Integer.toString(HTTPS_PORT),
            "websocket.port", Integer.toString(WEBSOCKET_PORT),
            "mqtt.port", Integer.toString(MQTT_PORT),
            "tls.cert", directory.resolve("cert.pem").toString(),
            "tls.key", directory.resolve("key.pem").toString(),
            "clients.secret-file", secret.toString(),
            "auth.issuers", provider.issuer() + "," + provider.url("/gone"));
    node = new PhialNode(NodeFixture.config("n1", settings), "test");
    await(node.start());
  }

  @AfterAll
  static void stop() throws Exception {
    if (node != null) {
      await(node.stop());
      provider.close();
    }
  }

  @Test
  void shouldTakeTheLongestTokenFromTheSdk() throws Exception {
    List<String> api = List.of("https://localhost:" + HTTPS_PORT);
    Path ca = directory.resolve("cert.pem");
    for (Phial.Builder client :
        List.of(
            Phial.builder().id("shop/tcp").nodes(node.info().tcp().toString()),
            Phial.builder().id("shop/tls").nodes("tls://localhost:" + TLS_PORT),
            Phial.builder().id("shop/udp").nodes(node.info().udp().toString()).sessionUrls(api))) {
      try (Phial phial =
          client.interval(Duration.ofMillis(50)).caFile(ca).token(longest).connect()) {
        until("acks for " + phial.id(), () -> phial.status().acknowledged() >= 3);
      }
    }
    try (PhialWatcher watcher = PhialWatcher.builder().token(longest).caFile(ca).connect(api)) {
      watcher.onChange("shop/", change -> {});
      until("a stream", () -> watcher.status().connected());
    }
  }

  @Test
  void shouldTakeTheLongestTokenOverHttpWebSocketAndMqtt() throws Exception {
    until("a beat", () -> http("PUT /v1/clients/shop%2Fhttp/beat", longest).contains(" 200 "));
    assertThat(firstLine(WEBSOCKET_PORT, upgrade(longest))).contains(" 101 ");
    assertThat(answer(WEBSOCKET_PORT, upgrade(longest + "x".repeat(4_300))))
        .contains("headers must be at most");

    String body = field("MQTT") + "\4\302\0\77" + field("shop/mqtt") + field("u") + field(longest);
    StringBuilder length = new StringBuilder();
    for (int rest = body.length(); rest > 0; rest /= 128) {
      length.append((char) (rest % 128 + (rest > 127 ? 128 : 0)));
    }
    try (Socket mqtt = send(MQTT_PORT, "\20" + length + body)) {
      assertThat(mqtt.getInputStream().readNBytes(4)).containsExactly(0x20, 2, 0, 0);
      untilLast(node, "shop/mqtt", "ALIVE");
    }
  }

  @Test
  void shouldTakeNoRightsFromScopesThatACallerAskedFor() throws Exception {
    String token = provider.token(JsonObject.of("scope", "openid phial:admin"));

    until("its check", () -> !http("GET /v1/admin/config", token).contains(" 503 "));

    assertThat(http("GET /v1/admin/config", token)).contains(" 401 ", "auth.rights-claims");
  }

  @Test
  void shouldSayWhyTheKeysOfAProviderAreMissing() throws Exception {
    String cause = "/gone: /.well-known/openid-configuration: HTTP status must be 200, was 404";
    until("a problem", () -> http("GET /v1/summary", longest).contains(cause));

    String token = provider.token(JsonObject.of("iss", provider.url("/gone")));
    assertThat(http("GET /v1/whoami", token)).contains(" 503 ", cause);
    assertThat(firstLine(node.info().tcp().port(), "AUTH " + token + "\nHEARTBEAT shop/a\n"))
        .contains(cause, "retry after");
  }

  private static String field(String text) {
    return "" + (char) (text.length() >> 8) + (char) (text.length() & 255) + text;
  }

  private static String upgrade(String token) {
    return String.join(
        "\r\n",
        "GET /v1/beat?id=shop/browser HTTP/1.1",
        "host: localhost",
        "connection: upgrade",
        "upgrade: websocket",
        "sec-websocket-version: 13",
        "sec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==",
        "sec-websocket-protocol: phial, bearer." + token + "\r\n\r\n");
  }

  private static String http(String request, String token) throws IOException {
    String headers = "host: localhost\r\nconnection: close\r\nauthorization: Bearer " + token;
    return answer(node.info().http().port(), request + " HTTP/1.1\r\n" + headers + "\r\n\r\n");
  }

  private static String answer(int port, String request) throws IOException {
    try (Socket socket = send(port, request)) {
      return reader(socket).lines().collect(Collectors.joining("\n"));
    }
  }

  private static String firstLine(int port, String request) throws IOException {
    try (Socket socket = send(port, request)) {
      return reader(socket).readLine();
    }
  }

  private static BufferedReader reader(Socket socket) throws IOException {
    return new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
  }

  private static Socket send(int port, String request) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(60_000);
    socket.getOutputStream().write(request.getBytes(ISO_8859_1));
    return socket;
  }
}
