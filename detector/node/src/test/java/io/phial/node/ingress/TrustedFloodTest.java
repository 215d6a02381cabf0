package io.phial.node.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.api.ApiFixture;
import io.phial.node.auth.Authenticator;
import io.phial.node.auth.OriginPolicy;
import io.phial.node.auth.Rights;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.ingress.mqtt.MqttIngress;
import io.phial.node.ingress.mqtt.MqttIngressOptions;
import io.phial.node.ingress.tcp.TcpIngress;
import io.phial.node.ingress.tcp.TcpIngressOptions;
import io.phial.node.ingress.websocket.WebSocketIngress;
import io.phial.node.ingress.websocket.WebSocketIngressOptions;
import io.phial.node.metrics.Metrics;
import io.phial.node.sockets.BudgetedTransport;
import io.phial.node.sockets.ServerSocketSetup;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Floods with a valid token. The bounds on time are lower bounds, which a slow machine also meets.
 */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TrustedFloodTest {
  private static final String HOST = "127.0.0.1";
  private static final int OFF = ClientProtocolSettings.OFF;
  private static final String LINE = "HEARTBEAT payload=x\n";

  private final Vertx vertx =
      BudgetedTransport.open(new VertxOptions().setPreferNativeTransport(true));
  private final RecordingSink sink = new RecordingSink();
  private final Metrics metrics = new Metrics("test", "n1");
  private final List<Socket> sockets = new ArrayList<>();
  // The token is the subject.
  private Authenticator authenticator =
      (token, tls, host) ->
          Future.succeededFuture(
              new Rights(token, List.of("*"), List.of("*"), false, Long.MAX_VALUE));
  private int port;

  @AfterEach
  void stop() throws Exception {
    for (Socket socket : sockets) {
      socket.close();
    }
    Await.completed(vertx.close());
    metrics.close();
  }

  private void startTcp() throws Exception {
    var options = new TcpIngressOptions(HOST, 0, 1_000, 90_000, 90_000, 8, 0, true);
    var ingress =
        new TcpIngress(
            vertx,
            options,
            ServerSocketSetup.plain(),
            OFF,
            authenticator,
            sink,
            sink.profiles,
            metrics.registry());
    Await.completed(ingress.start());
    port = ingress.port();
  }

  private Socket open(String text) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    sockets.add(socket);
    socket.setSoTimeout(60_000);
    return send(socket, text);
  }

  private Socket register(String subject) throws IOException {
    Socket socket =
        open("AUTH " + subject + "\nHEARTBEAT " + subject + "/" + sockets.size() + "\n");
    read(socket, 4);
    return socket;
  }

  private static Socket send(Socket socket, String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
    return socket;
  }

  private static void read(Socket socket, int bytes) throws IOException {
    assertThat(socket.getInputStream().readNBytes(bytes)).hasSize(bytes);
  }

  private static String head(Socket socket) throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      int next = socket.getInputStream().read();
      assertThat(next).isNotNegative();
      head.append((char) next);
    }
    return head.toString();
  }

  private double throttled(String transport) {
    return IngressCounters.throttled(metrics.registry(), transport).count();
  }

  /** Sends 2,700 messages, of which at most 1,500 are a burst. The rest take over a second. */
  private static void assertSlowedWithoutLoss(Socket socket, String message, int replyBytes)
      throws IOException {
    long beganNanos = System.nanoTime();
    read(send(socket, message.repeat(2_700)), 2_700 * replyBytes);
    assertThat(System.nanoTime() - beganNanos).isGreaterThan(1_000_000_000L);
  }

  @Test
  void shouldSlowAFloodOverTcp() throws Exception {
    startTcp();
    assertSlowedWithoutLoss(register("shop"), LINE, 4);
  }

  @Test
  void shouldSlowAFloodOverMqtt() throws Exception {
    var options = new MqttIngressOptions(HOST, 0, 32, 300, 8_192, 256, 0);
    var ingress =
        new MqttIngress(
            vertx,
            options,
            ServerSocketSetup.plain(),
            OFF,
            authenticator,
            sink,
            sink.profiles,
            metrics.registry());
    Await.completed(ingress.start());
    port = ingress.port();
    Socket socket = open("\20\26\0\4MQTT\4\302\0\77\0\1a\0\1u\0\4shop");
    read(socket, 4);
    assertSlowedWithoutLoss(socket, "\62\21\0\14phial/beat/a\0\1x", 4);
  }

  @Test
  void shouldSlowAFloodOverWebSocket() throws Exception {
    var options = new WebSocketIngressOptions(HOST, 0, 32, 90_000_000_000L, 256, 0);
    var origins = new OriginPolicy("0.0.0.0", List.of(), List::of);
    var ingress =
        new WebSocketIngress(
            vertx,
            options,
            ServerSocketSetup.plain(),
            OFF,
            authenticator,
            origins,
            sink,
            sink.profiles,
            metrics.registry());
    Await.completed(ingress.start());
    port = ingress.port();
    Socket socket =
        open(
            String.join(
                "\r\n",
                "GET /v1/beat?id=a HTTP/1.1",
                "host: node",
                "authorization: Bearer shop",
                "connection: upgrade",
                "upgrade: websocket",
                "sec-websocket-version: 13",
                "sec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==",
                "",
                ""));
    assertThat(head(socket)).contains(" 101 ");
    assertSlowedWithoutLoss(socket, "\201\207\0\0\0\0payload", 5);
  }

  @Test
  void shouldPauseAFloodOverHttp() throws Exception {
    port = ApiFixture.serveReads(vertx, authenticator, metrics);
    String start = "HEAD /v1/whoami HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer shop\r\n";
    Socket socket = open(start + "\r\n");
    socket.setTcpNoDelay(true);
    assertThat(head(socket)).contains(" 200 ");
    // With long requests, even a slow machine exceeds the rate.
    String request = start + "content-length: 120000\r\n\r\n" + "x".repeat(120_000);
    while (throttled("http") < 2) {
      assertThat(head(send(socket, request))).contains(" 200 ");
    }
  }

  @Test
  void shouldNotSlowAFleetThatSharesAToken() throws Exception {
    startTcp();
    for (int i = 0; i < 100; i++) {
      send(register("shop"), LINE.repeat(100));
    }
    for (Socket socket : sockets) {
      read(socket, 400);
    }
    assertThat(throttled("tcp")).isZero();
  }

  @Test
  void shouldKeepAnAllowanceForEachSubject() throws Exception {
    startTcp();
    for (String subject : List.of("shop", "bank", "post")) {
      read(send(register(subject), LINE.repeat(1_100)), 4_400);
    }
    assertThat(throttled("tcp")).isZero();
  }

  @Test
  void shouldNotLetAFloodThroughWhenItsSenderCloses() throws Exception {
    startTcp();
    long beganNanos = System.nanoTime();
    send(register("shop"), LINE.repeat(3_000)).shutdownOutput();
    Await.isTrue(() -> sink.calls.contains("lost shop/0"));
    double seconds = (System.nanoTime() - beganNanos) / 1e9;
    assertThat((double) sink.calls.size()).isLessThan(1_800 + 1_128 * seconds);
  }

  @Test
  void shouldNotSlowAnOpenNode() throws Exception {
    authenticator = Authenticator.OPEN;
    startTcp();
    read(send(register("shop"), LINE.repeat(3_000)), 12_000);
    assertThat(throttled("tcp")).isZero();
  }
}
