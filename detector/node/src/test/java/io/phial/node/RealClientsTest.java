package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.freePort;
import static io.phial.node.NodeFixture.get;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.told;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.NodeFixture.untilLast;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.grpc.Server;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.phial.node.config.NodeConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests unmodified third-party clients against a single node over real sockets. */
@Timeout(120)
class RealClientsTest {
  private static final int TARGET_PORT = freePort();
  private static final int HTTP_PORT = freePort();
  private static final int GRPC_PORT = freePort();

  private static final NodeConfig CONFIG =
      config(
          "n1",
          Map.of(
              "mqtt.port",
              "0",
              "websocket.port",
              "0",
              "http.port",
              Integer.toString(HTTP_PORT),
              "clients.grace-intervals",
              "2",
              "probe.targets",
              String.format(
                      Locale.ROOT,
                      "probed-tcp tcp://127.0.0.1:%d interval=200ms timeout=200ms,",
                      TARGET_PORT)
                  + String.format(
                      Locale.ROOT, "probed-http http://127.0.0.1:%d/livez interval=1s,", HTTP_PORT)
                  + String.format(
                      Locale.ROOT, "probed-404 http://127.0.0.1:%d/no interval=1s,", HTTP_PORT)
                  + String.format(
                      Locale.ROOT,
                      "probed-grpc grpc://127.0.0.1:%d/orders interval=200ms,"
                          + "probed-stock grpc://127.0.0.1:%<d/stock interval=200ms",
                      GRPC_PORT)));
  private static PhialNode node;

  @BeforeAll
  static void start() throws Exception {
    node = new PhialNode(CONFIG, "test");
    await(node.start());
  }

  @AfterAll
  static void stop() throws Exception {
    await(node.stop());
  }

  private static String mqttPort() {
    return Integer.toString(node.ports().mqtt());
  }

  private static Program paho(String body) throws Exception {
    Program.needModule("paho.mqtt", "python3-paho-mqtt");
    String head = "import paho.mqtt.client as m, time, sys\nport = " + mqttPort() + "\n";
    return Program.start(List.of(Program.PYTHON, "-u", "-c", head + body));
  }

  @Test
  void shouldJudgeAMosquittoClientThatSubscribes() throws Exception {
    Program.need("mosquitto_sub", "mosquitto-clients");
    try (Program client =
        Program.start(
            List.of(
                "mosquitto_sub",
                "-p",
                mqttPort(),
                "-i",
                "mosquitto",
                "-t",
                "none",
                "--will-topic",
                "lwt/mosquitto",
                "--will-payload",
                "gone"))) {
      untilLast(node, "mosquitto", "ALIVE");
      client.signal("KILL");
      untilLast(node, "mosquitto", "DEAD");
      assertThat(told(node, "mosquitto")).contains("ALIVE SUSPECT", "SUSPECT DEAD");
    }
  }

  @Test
  void shouldHearAPayloadThatMosquittoPublishes() throws Exception {
    Program.need("mosquitto_pub", "mosquitto-clients");
    try (Program once =
        Program.start(
            List.of(
                "mosquitto_pub",
                "-p",
                mqttPort(),
                "-i",
                "pub-1",
                "-q",
                "1",
                "-V",
                "mqttv5",
                "-t",
                "phial/beats/pub-1",
                "-m",
                "{\"battery\":80}"))) {
      assertThat(once.exit()).as(once.output()).isZero();
    }
    untilLast(node, "pub-1", "LEFT");
    assertThat(json(node, "/v1/clients/pub-1").path("payload").asText())
        .isEqualTo("{\"battery\":80}");
  }

  @Test
  void shouldFindAStoppedPahoClientDeadByItsKeepAlive() throws Exception {
    try (Program client =
        paho(
            """
            c = m.Client("paho-stopped", protocol=m.MQTTv5)
            c.connect("127.0.0.1", port, keepalive=1)
            c.loop_forever()
            """)) {
      untilLast(node, "paho-stopped", "ALIVE");
      client.signal("STOP");
      untilLast(node, "paho-stopped", "DEAD");
      assertThat(json(node, "/v1/clients/paho-stopped").path("reason").asText())
          .contains("1s interval");
    }
  }

  @Test
  void shouldTellPahoWhyAndTakeTheSessionOver() throws Exception {
    try (Program client =
        paho(
            """
            def say(*words): # in one write: two threads speak at the same time
                sys.stdout.write(" ".join(map(str, words)) + "\\n")
            def end(c, u, rc, p=None):
                say("code", int(rc.value) if hasattr(rc, "value") else rc); sys.exit()
            def on(i):
                c = m.Client("paho-twice", protocol=m.MQTTv5)
                c.on_connect = lambda *a: say("connected", i)
                c.connect("127.0.0.1", port, keepalive=60); c.loop_start(); return c
            a = on(1); a.on_disconnect = end; time.sleep(0.5)
            b = on(2); time.sleep(0.5); b.disconnect(); time.sleep(0.2)
            """)) {
      client.exit();
      assertThat(client.output()).contains("connected 1", "connected 2", "code 142");
      untilLast(node, "paho-twice", "LEFT");
      assertThat(told(node, "paho-twice")).containsExactly("UNKNOWN ALIVE", "ALIVE LEFT");
    }
  }

  @Test
  void shouldJudgePythonWebSockets() throws Exception {
    Program.needModule("websockets", "python3-websockets");
    String url = "ws://127.0.0.1:" + node.ports().webSocket() + "/v1/beat?interval=200ms&id=";
    String body =
        String.format(
            Locale.ROOT,
            """
            import asyncio, websockets
            async def main():
                async with websockets.connect("%s") as a:
                    await a.send('{"from":"python"}'); print(await a.recv())
                    await asyncio.sleep(60)
            asyncio.run(main())
            """,
            url + "python-ws");
    try (Program client = Program.start(List.of(Program.PYTHON, "-u", "-c", body))) {
      untilLast(node, "python-ws", "ALIVE");
      until("beats", () -> json(node, "/v1/clients/python-ws").path("beats").asLong() >= 4);
      assertThat(json(node, "/v1/clients/python-ws").path("protocol").asText())
          .isEqualTo("websocket");
      client.signal("KILL");
      untilLast(node, "python-ws", "DEAD");
    }
  }

  @Test
  void shouldTakeCurlsBeats() throws Exception {
    Program.need("curl", "curl");
    String url = "http://127.0.0.1:" + HTTP_PORT + "/v1/clients/cron-1/beat";
    for (int i = 0; i < 2; i++) {
      try (Program curl =
          Program.start(
              List.of("curl", "-sf", "-X", "PUT", "--data", "disk 81%", url + "?interval=500ms"))) {
        assertThat(curl.exit()).as(curl.output()).isZero();
      }
    }
    assertThat(json(node, "/v1/clients/cron-1").path("payload").asText()).isEqualTo("disk 81%");
    untilLast(node, "cron-1", "DEAD");
    try (Program curl = Program.start(List.of("curl", "-sf", "-X", "DELETE", url))) {
      assertThat(curl.exit()).as(curl.output()).isZero();
    }
    untilLast(node, "cron-1", "LEFT");
  }

  @Test
  void shouldProbeAGrpcJavaServer() throws Exception {
    HealthStatusManager health = new HealthStatusManager();
    Server server =
        NettyServerBuilder.forAddress(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), GRPC_PORT))
            .addService(health.getHealthService())
            .build()
            .start();
    try {
      health.setStatus("orders", ServingStatus.SERVING);
      untilLast(node, "probed-grpc", "ALIVE");
      health.setStatus("orders", ServingStatus.NOT_SERVING);
      untilLast(node, "probed-grpc", "DEAD");
      health.setStatus("orders", ServingStatus.SERVING);
      untilLast(node, "probed-grpc", "ALIVE");
      // Another target, because the outage has made the deadline of the first as long as the test.
      health.setStatus("stock", ServingStatus.SERVING);
      untilLast(node, "probed-stock", "ALIVE");
      // The server as a whole is still SERVING, but answers NOT_FOUND for this service.
      health.clearStatus("stock");
      untilLast(node, "probed-stock", "DEAD");
    } finally {
      server.shutdownNow().awaitTermination();
    }
  }

  @Test
  void shouldProbeWhatDoesNotBeat() throws Exception {
    untilLast(node, "probed-http", "ALIVE");
    untilLast(node, "probed-tcp", "DEAD");
    try (ServerSocket target = new ServerSocket(TARGET_PORT)) {
      assertThat(target.isBound()).isTrue();
      untilLast(node, "probed-tcp", "ALIVE");
      assertThat(json(node, "/v1/clients/probed-tcp").path("protocol").asText()).isEqualTo("probe");
    }
    untilLast(node, "probed-tcp", "DEAD");
    until(
        "the status in the reason",
        () -> get(node, "/v1/clients/probed-404").body().contains("answered 404"));
    assertThat(told(node, "probed-404")).noneMatch(change -> change.contains("ALIVE"));
  }

  @Test
  void shouldJudgeAPageInChromium(@TempDir Path profile) throws Exception {
    Program.need("chromium", "chromium");
    int debugPort = freePort();
    String url =
        "http://127.0.0.1:"
            + node.ports().webSocket()
            + "/?id=chromium&interval=500ms&count=messages";
    try (Program browser = chromium(profile, debugPort, url)) {
      untilLast(node, "chromium", "ALIVE");
      until("beats", () -> json(node, "/v1/clients/chromium").path("beats").asLong() >= 3);
      DevTools.freeze(debugPort);
      // The browser still answers pings, but the page sends nothing.
      untilLast(node, "chromium", "DEAD");
      assertThat(json(node, "/v1/clients/chromium").path("reason").asText()).contains("silent");
      browser.signal("TERM");
    }
  }

  @Test
  void shouldHearThatAPageWasClosed(@TempDir Path profile) throws Exception {
    Program.need("chromium", "chromium");
    int debugPort = freePort();
    String url = "http://127.0.0.1:" + node.ports().webSocket() + "/?id=tab&interval=500ms";
    try (Program browser = chromium(profile, debugPort, url)) {
      untilLast(node, "tab", "ALIVE");
      DevTools.close(debugPort);
      untilLast(node, "tab", "LEFT");
      browser.signal("TERM");
    }
  }

  private static Program chromium(Path profile, int debugPort, String url) throws IOException {
    Files.createDirectories(profile);
    return Program.start(
        List.of(
            "chromium",
            "--headless=new",
            "--no-sandbox",
            "--disable-gpu",
            "--disable-dev-shm-usage",
            "--no-first-run",
            "--remote-allow-origins=*",
            "--remote-debugging-port=" + debugPort,
            "--user-data-dir=" + profile,
            url));
  }

  /** Simulates user actions on a browser page. */
  private static final class DevTools {
    private static final HttpClient HTTP =
        HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(10)).build();

    static void freeze(int port) throws Exception {
      java.net.http.WebSocket socket =
          HTTP.newWebSocketBuilder()
              .buildAsync(
                  URI.create(page(port).path("webSocketDebuggerUrl").asText()),
                  new java.net.http.WebSocket.Listener() {})
              .get(20, TimeUnit.SECONDS);
      String freeze =
          "{\"id\":1,\"method\":\"Page.setWebLifecycleState\",\"params\":{\"state\":\"frozen\"}}";
      socket.sendText(freeze, true).get(20, TimeUnit.SECONDS);
    }

    static void close(int port) throws Exception {
      get(port, "/json/close/" + page(port).path("id").asText());
    }

    // The browser also lists its internal pages.
    private static JsonNode page(int port) throws Exception {
      for (JsonNode page : new ObjectMapper().readTree(get(port, "/json"))) {
        if (page.path("url").asText().contains("?id=")) {
          return page;
        }
      }
      throw new AssertionError("the browser has no page of ours");
    }

    private static String get(int port, String path) throws Exception {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path)).build();
      return HTTP.send(request, HttpResponse.BodyHandlers.ofString()).body();
    }
  }
}
