package io.phial.node.outbound;

import static io.phial.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.Program;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.OutboundSettings;
import io.phial.node.config.Url;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.PemKeyCertOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class OutboundTest {
  private static final String OK = "HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n";

  private final Vertx vertx = Vertx.vertx();
  private final NetClient tunnels = vertx.createNetClient();
  private final List<String> atProxy = new CopyOnWriteArrayList<>();
  private String certificate = "";
  private int chatPort;
  private int proxyPort;

  @BeforeEach
  void start(@TempDir Path dir) throws Exception {
    Program.need("openssl", "openssl");
    String key = dir.resolve("key.pem").toString();
    certificate = dir.resolve("cert.pem").toString();
    String openssl =
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=chat.invalid -keyout key.pem -out cert.pem";
    assertThat(new ProcessBuilder(openssl.split(" ", -1)).directory(dir.toFile()).start().waitFor())
        .isZero();
    var tls =
        new HttpServerOptions()
            .setSsl(true)
            .setKeyCertOptions(new PemKeyCertOptions().setCertPath(certificate).setKeyPath(key));
    HttpServer chat =
        vertx.createHttpServer(tls).requestHandler(request -> request.response().end());
    chatPort = await(chat.exceptionHandler(refused -> {}).listen(0, "127.0.0.1")).actualPort();
    proxyPort =
        await(
                vertx
                    .createNetServer()
                    .connectHandler(
                        caller -> caller.handler(head -> proxy(caller, head.toString())))
                    .listen(0, "127.0.0.1"))
            .actualPort();
  }

  @AfterEach
  void stop() throws Exception {
    await(vertx.close());
  }

  /** Takes plain requests itself, and leads all tunnels to the chat. */
  private void proxy(NetSocket caller, String head) {
    atProxy.add(head.substring(0, head.indexOf(" HTTP/")));
    caller.handler(body -> {});
    if (!head.contains("Basic dTpwOnE=")) {
      caller.write("HTTP/1.1 407 No\r\ncontent-length: 0\r\n\r\n");
    } else if (head.startsWith("CONNECT")) {
      tunnels
          .connect(chatPort, "127.0.0.1")
          .onSuccess(chat -> {
            caller.handler(chat::write);
            chat.handler(caller::write);
            caller.write(OK);
          });
    } else {
      caller.write(OK);
    }
  }

  private static OutboundSettings settings(Map<String, String> environment) throws Exception {
    return OutboundSettings.of(
        ConfigLoader.load(null, environment, Map.of("node.data-dir", "none")).config());
  }

  private String post(String url, String proxy, String caFile) throws Exception {
    Outbound.of(vertx)
        .configure(
            settings(
                Map.of(
                    "HTTPS_PROXY", proxy, "http_proxy", proxy, "PHIAL_OUTBOUND_CA_FILE", caFile)));
    var receiver =
        new ReceiverClient(vertx, Url.parseWithUser(url), Duration.ofSeconds(20), List.of());
    return await(receiver.post(Map.of(), Buffer.buffer("hello"))).text();
  }

  @Test
  void shouldReachThroughAProxyWhatOnlyTheProxyCanResolve() throws Exception {
    String proxy = "u:p%3Aq@localhost:" + proxyPort;

    assertThat(post("http://chat.invalid/a?b", proxy, "")).isEqualTo("HTTP status 200");
    assertThat(post("https://chat.invalid/c", proxy, certificate)).isEqualTo("HTTP status 200");
    assertThat(atProxy).containsExactly("POST http://chat.invalid/a?b", "CONNECT chat.invalid:443");
  }

  @Test
  void shouldSayWhichStepHasFailed() throws Exception {
    String proxy = "http://u:p%3Aq@127.0.0.1:" + proxyPort;

    assertThat(post("https://chat.invalid", "127.0.0.1:1", ""))
        .isEqualTo("cannot reach the proxy: connection refused");
    assertThat(post("https://chat.invalid", "127.0.0.1:" + proxyPort, ""))
        .isEqualTo("the proxy answered 407");
    assertThat(post("https://chat.invalid", proxy, "")).contains("not trusted", "outbound.ca-file");
    assertThat(post("https://other.invalid", proxy, certificate))
        .isEqualTo("the certificate is for another name");
    assertThat(post("https://localhost:" + chatPort, proxy, certificate))
        .isEqualTo("the certificate is for another name");
  }

  @ParameterizedTest
  @CsvSource({
    "corp.example,a.corp.example,true",
    ".corp.example,CORP.example,true",
    "corp.example,othercorp.example,false",
    "'x, corp.example:8443',corp.example:8443,true",
    "corp.example:8443,corp.example,false",
    "10.0.0.0/8,10.9.8.7,true",
    "10.0.0.0/9,10.128.0.0,false",
    "fd00::/8,[fd12::1],true",
    "0.0.1,10.0.0.1,false",
    "*,example.com,true",
    "x,localhost,true",
    "x,127.0.0.2,true"
  })
  void shouldReadNoProxy(String list, String host, boolean isDirect) throws Exception {
    OutboundSettings settings = settings(Map.of("HTTPS_PROXY", "proxy:3128", "NO_PROXY", list));

    assertThat(settings.proxyFor(Url.parse("https://" + host)) == null).isEqualTo(isDirect);
  }
}
