package io.phial.node;

import static io.phial.client.access.NodeApi.encoded;
import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.until;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.Transport;
import io.phial.client.FailedChecks;
import io.phial.client.Phial;
import io.phial.common.PrintableText;
import io.phial.node.cli.CommandLineFixture;
import io.phial.protocol.ClientIds;
import io.phial.protocol.FailedCheck;
import io.phial.testkit.Mqtt;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Sends generated ids and reasons to a real node by every route, and reads them back. */
@Timeout(120)
class AnyTextTest {
  private static final int TRIES = 5;
  private static final List<String> PIECES =
      List.of(
          " ",
          "  ",
          "%",
          "%20",
          "+",
          "&",
          "#",
          "?",
          "=",
          " = ",
          "/",
          "/../",
          ";",
          "\"",
          "\\",
          "<",
          "{",
          "*",
          "a",
          "été",
          "диск",
          "窓",
          "😀",
          "\u00a0",
          " state=failed reason=",
          "&exit=0");

  private static PhialNode node;

  enum Route {
    SDK_UDP,
    SDK_UDP_WITH_SESSION_REQUEST,
    SDK_TCP,
    SDK_HTTP,
    GOODBYE_TCP,
    FAILED_CHECK_TCP,
    FAILED_CHECK_HTTP,
    RUN_TCP,
    RUN_HTTP,
    BEAT_COMMAND,
    WEB_SOCKET,
    MQTT
  }

  @BeforeAll
  static void start() throws Exception {
    node =
        new PhialNode(
            NodeFixture.config("n1", Map.of("mqtt.port", "0", "websocket.port", "0")), "test");
    await(node.start());
    until("ready", () -> NodeFixture.get(node, "/readyz").statusCode() == 200);
  }

  @AfterAll
  static void stop() throws Exception {
    await(node.stop());
  }

  @ParameterizedTest
  @EnumSource
  void shouldKeepIdsAndReasons(Route route) throws Exception {
    SplittableRandom random = new SplittableRandom(route.name().hashCode());
    for (int i = 0; i < TRIES; i++) {
      String name = route + "" + i;
      // The first id has as many escapes as can be.
      String around = i == 0 ? " ".repeat(128) : text(random, 1 + random.nextInt(60));
      String id = PrintableText.startInBytes(text(random, 2) + name + around, ClientIds.LENGTH_MAX);
      String reason = PrintableText.startInBytes("1" + text(random, 12), 70) + "я";

      report(route, id, reason);

      untilReason(id, reason);
      assertThat(client(id).path("id").asText()).isEqualTo(id);
      assertThat(explain(id)).contains(id, reason);
    }
  }

  private static void report(Route route, String id, String reason) throws Exception {
    String tcp = node.info().tcp().toString();
    var check = new FailedCheck(FailedCheck.State.FAILED, 0, reason);
    Phial.Builder client = Phial.builder().id(id).interval(Duration.ofMinutes(1)).nodes(tcp);
    boolean isConfirmed =
        switch (route) {
          case SDK_UDP -> overUdp(client).gone(reason);
          case SDK_UDP_WITH_SESSION_REQUEST ->
              overUdp(client.sessionUrls(List.of(url()))).gone(reason);
          case SDK_TCP -> client.transport(Transport.TCP).connect().gone(reason);
          case SDK_HTTP -> client.nodes(url()).connect().gone(reason);
          case GOODBYE_TCP -> registered(client.transport(Transport.TCP)).left(reason);
          case FAILED_CHECK_TCP -> FailedChecks.report(client.manual().connect(), check);
          case FAILED_CHECK_HTTP ->
              FailedChecks.report(client.nodes(url()).manual().connect(), check);
          case RUN_TCP -> client.startRun().fail(reason);
          case RUN_HTTP -> client.nodes(url()).startRun().fail(reason);
          case BEAT_COMMAND ->
              new CommandLineFixture().run("beat", "--node", url(), "--id", id, "--fail", reason)
                  == 0;
          case WEB_SOCKET -> overWebSocket(id, reason);
          case MQTT -> overMqtt(id, reason);
        };
    assertThat(isConfirmed).as(id).isTrue();
  }

  private static Phial overUdp(Phial.Builder client) {
    return client.nodes(List.of(node.info().udp())).transport(Transport.UDP).connect();
  }

  private static Phial registered(Phial.Builder builder) throws InterruptedException {
    Phial client = builder.connect();
    assertThat(client.awaitRegistered(Duration.ofSeconds(NodeFixture.LIMIT_SECONDS))).isTrue();
    return client;
  }

  private static boolean overWebSocket(String id, String reason) throws Exception {
    URI uri =
        URI.create("ws://127.0.0.1:" + node.ports().webSocket() + "/v1/beat?id=" + encoded(id));
    HttpClient http = HttpClient.newHttpClient();
    try {
      WebSocket socket =
          http.newWebSocketBuilder().buildAsync(uri, new WebSocket.Listener() {}).join();
      socket.sendText("GONE " + reason, true).join();
      untilReason(id, reason);
      return true;
    } finally {
      http.shutdownNow();
    }
  }

  private static boolean overMqtt(String id, String reason) throws Exception {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.ports().mqtt())) {
      String bytesOfId = new String(id.getBytes(UTF_8), ISO_8859_1);
      socket.getOutputStream().write(Mqtt.connect("MQTT", Mqtt.V311, Mqtt.CLEAN, bytesOfId));
      byte[] topic = Mqtt.string("phial/gone/" + encoded(id));
      socket.getOutputStream().write(Mqtt.packet(0x30, topic, reason.getBytes(UTF_8)));
      untilReason(id, reason);
      return true;
    }
  }

  @Test
  void shouldCutTheReasonOfARunBetweenCharacters() throws Exception {
    // Each id is a byte longer, so the line ends at each place in an emoji's twelve bytes.
    for (int length = 1; length <= 12; length++) {
      String id = "c".repeat(length);
      report(Route.RUN_TCP, id, "😀".repeat(100));
      untilReason(id, "😀".repeat(40));
      assertThat(client(id).path("reason").asText()).doesNotContain("?");
    }
  }

  @Test
  void shouldMaskWhatControlsATerminal() throws Exception {
    send("DELETE", "masked/beat?exit=1&failure=a%1B%E2%80%AEb%0Ac", "");
    untilReason("masked", "a??b c");
  }

  @Test
  void shouldShowALogAsTextAndABinaryPayloadAsBase64() throws Exception {
    send("PUT", "log/beat?exit=1", "\033[1;31m\u00c4\u00d6\u00dc\033(B\033[m full");
    send("PUT", "device/beat?service=true", "\u00ff\0");

    assertThat(explain("log")).contains("ago: \ufffd\ufffd\ufffd full");
    assertThat(client("device").path("payload").asText()).isEqualTo("base64:/wA=");
  }

  private static void send(String method, String target, String latin1) throws Exception {
    String request =
        "%s /v1/clients/%s HTTP/1.1\r\nhost: localhost\r\ncontent-length: %s\r\n\r\n%s"
            .formatted(method, target, latin1.length(), latin1);
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.info().http().port())) {
      socket.getOutputStream().write(request.getBytes(ISO_8859_1));
      assertThat(new String(socket.getInputStream().readNBytes(12), UTF_8)).endsWith("200");
    }
  }

  private static String text(SplittableRandom random, int pieces) {
    return String.join("", random.ints(pieces, 0, PIECES.size()).mapToObj(PIECES::get).toList());
  }

  private static void untilReason(String id, String reason) throws Exception {
    until(id + " to say " + reason, () -> client(id).path("reason").asText().contains(reason));
  }

  private static JsonNode client(String id) throws Exception {
    return json(node, "/v1/clients/" + encoded(id));
  }

  private static String explain(String id) {
    CommandLineFixture command = new CommandLineFixture();
    assertThat(command.run("explain", "--node", url(), "--", id)).as(command.errors()).isZero();
    return command.output();
  }

  private static String url() {
    return "http://" + node.info().http();
  }
}
