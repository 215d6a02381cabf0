package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.phial.node.config.ConfigOverride;
import java.io.File;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Presents certificates from OpenSSL to a node's TLS ports. */
@Timeout(120)
class ClientCertificatesTest {
  private static final int PORT = NodeFixture.freePort();
  private static final int TCP_PORT = NodeFixture.freePort();
  private static final int WEBSOCKET_PORT = NodeFixture.freePort();
  private static final int MQTT_PORT = NodeFixture.freePort();
  private static final String SHOP =
      "/CN=a -addext subjectAltName=URI:phial:beat:shop/,URI:phial:read:shop/";

  @TempDir static Path directory;
  private static PhialNode node;

  @BeforeAll
  static void start() throws Exception {
    Program.need("openssl", "openssl");
    certify("server", "-subj /CN=localhost");
    certify("ca", "-subj /CN=ca");
    Map<String, String> settings =
        Map.of(
            "http.tls-port",
            Integer.toString(PORT),
            "tcp.tls-port",
            Integer.toString(TCP_PORT),
            "websocket.tls-port",
            Integer.toString(WEBSOCKET_PORT),
            "mqtt.tls-port",
            Integer.toString(MQTT_PORT),
            "http.cors-origins",
            "*",
            "tls.cert",
            directory + "/server.pem",
            "tls.key",
            directory + "/server.key",
            "tls.client-ca",
            directory + "/ca.pem");
    node =
        new PhialNode(
            ConfigOverride.with(
                NodeFixture.config("n1", settings),
                "protocols.sockets.tlsReload",
                Duration.ofMillis(100)),
            "test");
    await(node.start());
  }

  @AfterAll
  static void stop() throws Exception {
    if (node != null) {
      await(node.stop());
    }
  }

  @Test
  void shouldReadRightsFromUrisOrElseTheCommonName() throws Exception {
    assertThat(
            signIn(
                "/CN=a -addext subjectAltName=URI:phial:beat:shop/,URI:phial:read:*,URI:phial:admin"))
        .contains("beat:[shop/]", "read:[*]", "admin:true");
    assertThat(signIn("/CN=pump-7")).contains("beat:[pump-7]", "read:[]", "admin:false");
    for (String useless :
        List.of(
            "/CN=*",
            "/CN=pump-",
            "/O=a,CN=b",
            "/CN=a -addext subjectAltName=URI:phial:beat:,URI:phial:beat:team-")) {
      assertThat(signIn(useless)).as(useless).contains("beat:[]");
    }
    assertThat(whoami("")).contains("open:false", "beat:[]");
  }

  @Test
  void shouldFollowAReplacedCa() throws Exception {
    assertThat(signIn("/CN=old")).contains("beat:[old]");
    certify("ca", "-subj /CN=ca");
    until(
        "the old CA is refused",
        () -> !whoami("-cert client.pem -key client.key").contains("beat:[old]"));
    assertThat(signIn("/CN=new")).contains("beat:[new]");
    assertThat(whoami("")).contains("beat:[]");
  }

  @Test
  void shouldLimitACertificateToItsPrefixOnEveryPort() throws Exception {
    signIn(SHOP);

    until(
        "the node takes beats",
        () -> http(PORT, "PUT /v1/clients/shop/0/beat", "x: y").endsWith("200"));
    assertThat(beatEverywhere("shop"))
        .containsExactly("HTTP/1.1 200", "ACK", "HTTP/1.1 101", "CONNACK 0");
    assertThat(beatEverywhere("bank"))
        .containsExactly("HTTP/1.1 403", "ERR", "HTTP/1.1 403", "CONNACK 5");
    assertThat(http(PORT, "GET /v1/clients/shop/0", "x: y")).endsWith("200");
    assertThat(http(PORT, "POST /v1/admin/drain", "x: y")).endsWith("403");
    signIn(SHOP.replace("shop", "bank"));
    assertThat(http(PORT, "GET /v1/clients/shop/0", "x: y")).endsWith("404");
  }

  @Test
  void shouldRefuseACertificateOfAnotherCaWithTheSameName() throws Exception {
    certify("fake", "-subj /CN=ca");
    certify("client", "-CA fake.pem -CAkey fake.key -subj " + SHOP);

    assertThat(beatEverywhere("shop")).containsOnly("");
  }

  @Test
  void shouldNotLendACertificateToForeignOrUnencryptedPages() throws Exception {
    signIn(SHOP);

    for (String page : List.of("http://" + node.info().http(), "https://evil.example")) {
      assertThat(http(PORT, "POST /v1/clients/shop/1/beat", "origin: " + page)).endsWith("403");
      assertThat(http(PORT, "GET /v1/clients", "origin: " + page)).endsWith("403");
      assertThat(upgrade("shop/1", "origin: " + page)).endsWith("403");
    }
    assertThat(http(PORT, "GET /v1/clients", "origin: https://127.0.0.1:" + PORT)).endsWith("200");
  }

  /** Returns the start of the replies over HTTP, TCP, WebSocket and MQTT. */
  private static List<String> beatEverywhere(String fourLetters) throws Exception {
    String connAck = exchange(MQTT_PORT, "\020\022\0\4MQTT\4\2\0\074\0\6" + fourLetters + "/m", 4);
    return List.of(
        http(PORT, "PUT /v1/clients/" + fourLetters + "/h/beat?interval=5m", "x: y"),
        exchange(TCP_PORT, "HEARTBEAT " + fourLetters + "/t\n", 3),
        upgrade(fourLetters + "/w", "x: y"),
        connAck.isEmpty() ? "" : "CONNACK " + connAck.codePointAt(3));
  }

  private static String upgrade(String id, String header) throws Exception {
    return http(
        WEBSOCKET_PORT,
        "GET /v1/beat?id=" + id,
        String.join(
            "\r\n",
            header,
            "connection: upgrade",
            "upgrade: websocket",
            "sec-websocket-version: 13",
            "sec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA=="));
  }

  private static String http(int port, String line, String headers) throws Exception {
    return exchange(port, line + " HTTP/1.1\r\nhost: localhost\r\n" + headers + "\r\n\r\n", 12);
  }

  /** Returns an empty string if the node refuses the handshake. */
  private static String exchange(int port, String request, int replyBytes) throws Exception {
    var tls =
        (JdkSslContext)
            SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(file("server.pem"))
                .keyManager(file("client.pem"), file("client.key"))
                .build();
    try (Socket socket =
        tls.context().getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(30_000);
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readNBytes(replyBytes), StandardCharsets.US_ASCII);
    } catch (SSLException | SocketException refused) {
      return "";
    }
  }

  private static File file(String name) {
    return directory.resolve(name).toFile();
  }

  private static String signIn(String subject) throws Exception {
    certify("client", "-CA ca.pem -CAkey ca.key -subj " + subject);
    return whoami("-cert client.pem -key client.key");
  }

  private static void certify(String name, String options) throws Exception {
    shell(
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "
            + "-keyout %s.key -out %s.pem %s".formatted(name, name, options));
  }

  private static String whoami(String options) throws Exception {
    String request = "printf 'GET /v1/whoami HTTP/1.0\\r\\nhost: localhost\\r\\n\\r\\n'";
    return shell(request + " | openssl s_client -quiet -connect 127.0.0.1:" + PORT + " " + options)
        .replace("\"", "");
  }

  private static String shell(String command) throws Exception {
    try (Program shell =
        Program.start(List.of("sh", "-fc", "cd \"$0\" && " + command, directory.toString()))) {
      shell.exit();
      return shell.output();
    }
  }
}
