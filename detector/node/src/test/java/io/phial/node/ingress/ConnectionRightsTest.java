package io.phial.node.ingress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.node.auth.AuthenticationException;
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

/** Access control over TCP, MQTT and WebSocket. The token "shop" may beat for {@code shop/}. */
@Timeout(60)
class ConnectionRightsTest {
  private static final String HOST = "127.0.0.1";
  private static final int OFF = ClientProtocolSettings.OFF;
  // Leaves room for 8 untrusted connections and 8 anonymous clients.
  private static final int CONNECTIONS_MAX = 32;

  private final Vertx vertx =
      BudgetedTransport.open(new VertxOptions().setPreferNativeTransport(true));
  private final RecordingSink sink = new RecordingSink();
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final List<Socket> sockets = new ArrayList<>();
  private Authenticator authenticator =
      (token, tls, host) ->
          token == null
              ? Future.succeededFuture(Rights.NONE)
              : vertx.timer(5).map(done -> rightsOf(token));
  private int port;

  private static Rights rightsOf(String token) {
    return switch (token) {
      case "shop" -> new Rights("till", List.of("shop/"), List.of(), false, Long.MAX_VALUE);
      // The same subject must not make two tenants share a quota.
      case "bank" -> new Rights("till", List.of("bank/"), List.of(), false, Long.MAX_VALUE);
      case "pod" -> rightsOf("shop").onlyForPod("web-0");
      case "old" -> new Rights("till", List.of("shop/"), List.of(), false, 1);
      default ->
          throw token.equals("busy")
              ? new AuthenticationException("busy", 1_500)
              : new AuthenticationException("forged");
    };
  }

  @AfterEach
  void stop() throws Exception {
    for (Socket socket : sockets) {
      socket.close();
    }
    Await.completed(vertx.close());
    assertThat(meters.get("phial_ingress_errors").counter().count()).isZero();
  }

  private void startTcp() throws Exception {
    var options = new TcpIngressOptions(HOST, 0, CONNECTIONS_MAX, 90_000, 90_000, 8, 0, true);
    var ingress =
        new TcpIngress(
            vertx,
            options,
            ServerSocketSetup.plain(),
            OFF,
            authenticator,
            sink,
            sink.profiles,
            meters);
    Await.completed(ingress.start());
    port = ingress.port();
  }

  private Socket open(String text) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    sockets.add(socket);
    socket.setSoTimeout(20_000);
    return send(socket, text);
  }

  private static Socket send(Socket socket, String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
    return socket;
  }

  private static String read(Socket socket, int bytes) throws IOException {
    return new String(socket.getInputStream().readNBytes(bytes), StandardCharsets.ISO_8859_1);
  }

  /** Sends everything at once, closes the output, and returns the whole reply. */
  private String exchange(String text) throws IOException {
    Socket socket = open(text);
    socket.shutdownOutput();
    return read(socket, 10_000);
  }

  private double expelled() {
    return meters.get("phial_ingress_connections_expelled").counter().count();
  }

  @Test
  void shouldRunPipelinedLinesOnlyWithTheRight() throws Exception {
    startTcp();
    String lines = "HEARTBEAT shop/1\nHEARTBEAT\nGONE oom\n";

    assertThat(exchange(lines)).startsWith("ERR unauthorized: ").hasLineCount(1);
    assertThat(exchange("AUTH x\n" + lines)).isEqualTo("ERR unauthorized: forged\n");
    assertThat(exchange("AUTH old\n" + lines)).contains("has expired");
    assertThat(exchange("AUTH busy\n" + lines)).isEqualTo("ERR busy, retry after 1500 ms\n");
    assertThat(exchange("AUTH " + "x".repeat(16_386))).contains("at most 16384");
    assertThat(exchange("AUTH shop\nHEARTBEAT bank/1\n" + lines))
        .isEqualTo("ERR forbidden: no beat right for bank/1; the caller is till\n");
    assertThat(exchange("AUTH pod\nHEARTBEAT shop/web/web-1\n")).contains("a pod's token");
    assertThat(sink.calls).isEmpty();

    assertThat(exchange("AUTH shop\r\n" + lines)).isEqualTo("ACK\nACK\nOK\n");
    assertThat(sink.calls).containsExactly("connect shop/1", "gone shop/1 oom");
  }

  @Test
  void shouldIgnoreTokensButRefuseWebPagesWhenOpen() throws Exception {
    authenticator = Authenticator.OPEN;
    startTcp();

    assertThat(exchange("POST / HTTP/1.1\r\nHost: localhost\r\n\r\nHEARTBEAT a\nGONE\n"))
        .endsWith("does not serve HTTP\n");
    assertThat(sink.calls).isEmpty();
    assertThat(exchange("AUTH " + "x".repeat(16_384) + "\nHEARTBEAT a\n")).isEqualTo("ACK\n");
  }

  @Test
  void shouldLeaveConnectionsForOtherTokens() throws Exception {
    startTcp();
    for (int i = 0; i < 26; i++) {
      assertThat(read(open("AUTH shop\nHEARTBEAT shop/" + i + "\n"), 4)).isEqualTo("ACK\n");
    }

    assertThat(exchange("AUTH shop\nHEARTBEAT shop/more\n"))
        .isEqualTo("ERR connection quota of this subject is used up, retry after 5000 ms\n");
    assertThat(exchange("AUTH bank\nHEARTBEAT bank/1\n")).isEqualTo("ACK\n");
    sockets.get(0).shutdownOutput();
    assertThat(read(sockets.get(0), 1)).isEmpty();
    assertThat(exchange("AUTH shop\nHEARTBEAT shop/more\n")).isEqualTo("ACK\n");
  }

  @Test
  void shouldRefuseAnAnonymousClientWithoutAToken() throws Exception {
    startTcp();

    for (String beat : List.of("HEARTBEAT", "HEARTBEAT\n", "HEARTBEAT interval=1s\n")) {
      assertThat(read(open(beat), 200)).startsWith("ERR unauthorized");
    }
    assertThat(sink.calls).isEmpty();
  }

  @Test
  void shouldLimitAnonymousClients() throws Exception {
    startTcp();
    Socket flapping = open("AUTH shop\nHEARTBEAT quiet=1h\n");
    assertThat(read(flapping, 4)).isEqualTo("ACK\n");
    assertThat(sink.calls).containsExactly("connect anonymous");
    assertThat(read(open("AUTH bank\nHEARTBEAT shop/1\n"), 200)).contains("ERR forbidden");
    for (int i = 0; i < 7; i++) {
      assertThat(read(open("AUTH shop\nHEARTBEAT"), 3)).isEqualTo("ACK");
    }

    assertThat(read(open("AUTH shop\nHEARTBEAT"), 200)).contains("anonymous quota");
    sink.listeners.get(0).recovered();
    assertThat(read(flapping, 200)).contains("anonymous quota");
    assertThat(exchange("AUTH shop\nHEARTBEAT shop/1\n")).isEqualTo("ACK\n");
  }

  @Test
  void shouldEvictOnlyUntrustedConnections() throws Exception {
    startTcp();
    List<Socket> kept =
        List.of(open("AUTH shop\nHEARTBEAT shop/1\n"), open("AUTH shop\nHEARTBEAT\n"));
    for (Socket socket : kept) {
      assertThat(read(socket, 4)).isEqualTo("ACK\n");
    }
    for (int i = 0; i < 48; i++) {
      open("");
    }
    Await.until(this::expelled, 40.0);

    assertThat(exchange("AUTH shop\nHEARTBEAT shop/2\n")).isEqualTo("ACK\n");
    for (Socket socket : kept) {
      assertThat(read(send(socket, "."), 1)).isEqualTo(".");
    }
  }

  @Test
  void shouldCutOffFloodsOnlyWithoutAToken() throws Exception {
    startTcp();
    String pings = "PING\n".repeat(8_000);

    assertThat(read(open("AUTH shop\nHEARTBEAT shop/1\n" + pings), 40_004)).hasSize(40_004);
    Socket flooding = open("");
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 100; i++) {
                read(send(flooding, pings), pings.length());
              }
            })
        .isInstanceOf(IOException.class);
    assertThat(expelled()).isPositive();
  }

  private static String connect(int level, String id, String token) {
    String login = token.isEmpty() ? "" : "\0\1u\0" + (char) token.length() + token;
    String header = "\0\4MQTT" + (char) level + (char) (token.isEmpty() ? 2 : 0xC2) + "\0\77";
    String rest = header + (level == 5 ? "\0\0" : "\0") + (char) id.length() + id + login;
    return "\20" + (char) rest.length() + rest;
  }

  /** Returns the CONNACK codes of MQTT 3.1.1 and 5. A DISCONNECT follows each CONNECT at once. */
  private List<Integer> codes(String id, String token) throws IOException {
    return List.of(
        (int) exchange(connect(4, id, token) + "\340\0").charAt(3),
        (int) exchange(connect(5, id, token) + "\340\0").charAt(3));
  }

  @Test
  void shouldTakeTheMqttPasswordAsToken() throws Exception {
    var options = new MqttIngressOptions(HOST, 0, CONNECTIONS_MAX, 300, 8_192, 256, 0);
    var ingress =
        new MqttIngress(
            vertx,
            options,
            ServerSocketSetup.plain(),
            OFF,
            authenticator,
            sink,
            sink.profiles,
            meters);
    Await.completed(ingress.start());
    port = ingress.port();

    assertThat(codes("shop/1", "")).containsExactly(5, 0x87);
    assertThat(codes("shop/1", "x")).containsExactly(4, 0x86);
    assertThat(codes("shop/1", "busy")).containsExactly(3, 0x89);
    assertThat(codes("bank/1", "shop")).containsExactly(5, 0x87);
    assertThat(codes("", "")).containsExactly(5, 0x87);
    assertThat(codes("", "shop")).containsExactly(0, 0);
    assertThat(exchange("POST / HTTP/1.1\r\n\r\n" + connect(4, "shop/1", "shop"))).isEmpty();
    assertThat(sink.calls).isEmpty();

    exchange(connect(4, "shop/1", "shop") + "\60\21\0\15phial/quiet/b1h" + "\340\0");
    assertThat(sink.calls).containsExactly("connect shop/1", "goodbye shop/1");
  }

  private String upgrade(String id, String... headers) throws IOException {
    String head =
        String.join(
            "\r\n",
            "GET /v1/beat?id=" + id + " HTTP/1.1",
            "host: node",
            "connection: upgrade",
            "upgrade: websocket",
            "sec-websocket-version: 13",
            "sec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==");
    return exchange(head + "\r\n" + String.join("\r\n", headers) + "\r\n\r\n");
  }

  @Test
  void shouldCheckTokenAndOriginOfAWebSocket() throws Exception {
    var options = new WebSocketIngressOptions(HOST, 0, CONNECTIONS_MAX, 15_000_000_000L, 256, 0);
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
            meters);
    Await.completed(ingress.start());
    port = ingress.port();
    String foreign = "origin: https://other.example";

    assertThat(upgrade("shop/1")).contains(" 401 ", "www-authenticate: Bearer");
    assertThat(upgrade("shop/1", "authorization: Bearer busy")).contains(" 503 ", "retry-after: 2");
    assertThat(upgrade("bank/1", "authorization: Bearer shop")).contains(" 403 ");
    assertThat(upgrade("shop/1", foreign, "sec-websocket-protocol: phial, bearer."))
        .contains(" 403 ", "Origin");
    assertThat(exchange("GET /?id=a HTTP/1.1\r\nsec-fetch-site: cross-site\r\n\r\n"))
        .contains(" 403 ");
    assertThat(sink.calls).isEmpty();

    assertThat(upgrade("shop/1", foreign, "sec-websocket-protocol: bearer.shop, phial"))
        .contains(" 101 ", "sec-websocket-protocol: phial\r");
  }
}
