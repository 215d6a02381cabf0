package io.phial.chaos.page;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.phial.harness.Poll;
import io.phial.node.PhialNode;
import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import io.phial.node.config.ConfigLoader;
import io.phial.testkit.Ports;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Lets Chromium beat: from the page of docs/guides/apps.md, and from the one that nodes serve. */
class BeatingPageIT {
  /** Counts the beats since a fast timer last ran, so the count grows only under throttling. */
  private static final String COUNT_THROTTLED_BEATS =
      """
      window.beats = 0;
      setInterval(() => beats = 0, 10);
      const send = WebSocket.prototype.send;
      WebSocket.prototype.send = function (text) { beats++; send.call(this, text); };
      """;

  /** Blocks the page's thread until the site answers. A loop would keep a processor busy. */
  private static final String HANG =
      """
      const request = new XMLHttpRequest();
      request.open("GET", "/hang", false);
      request.send();
      """;

  @AutoClose private static Browser browser;

  private final Map<String, String> settings = new HashMap<>();
  private final CompletableFuture<Void> hangEnds = new CompletableFuture<>();
  private final int websocketPort = Ports.freePort();
  private HttpServer site;
  private String origin;
  private String token;
  private PhialNode node;

  @BeforeAll
  static void startBrowser() {
    browser = new Browser();
  }

  @BeforeEach
  void start(@TempDir Path dir) throws Exception {
    startSite();
    TokenIssuer issuer = TokenIssuer.generate();
    long expiry = System.currentTimeMillis() + Duration.ofHours(1).toMillis();
    token = issuer.issue(new Rights("ada", List.of("chat/ada/"), List.of("*"), false, expiry));
    List.of("tcp.port", "udp.port", "http.port").forEach(port -> settings.put(port, "0"));
    settings.put("node.id", "n1");
    settings.put("gossip.port", Integer.toString(Ports.freePort()));
    settings.put("websocket.port", Integer.toString(websocketPort));
    settings.put("clients.grace-min", "10s"); // Tolerates a slow machine.
    settings.put("http.cors-origins", origin);
    settings.put("auth.jwks", Files.writeString(dir.resolve("jwks"), issuer.jwks()).toString());
    // Without a disk, a restarted node lists only the clients that have really returned.
    settings.put("node.data-dir", "none");
    startNode();
  }

  @AfterEach
  void stop() {
    hangEnds.complete(null);
    site.stop(0);
    node.stop().await();
    browser.closeTab();
  }

  @Test
  void shouldFollowTheGuidesPageUntilItsTabCloses() throws Exception {
    browser.open(origin);
    browser.await("output", "reconnecting");
    browser.run("sessionStorage.setItem('phial-token', arguments[0])", token);
    await("ALIVE");

    CompletableFuture<Void> hang = CompletableFuture.runAsync(() -> browser.run(HANG));
    await("DEAD");
    hangEnds.complete(null);
    hang.join();
    await("ALIVE");

    assertNotDeadWhileHidden();

    node.stop().await();
    browser.await("output", "reconnecting");
    startNode();
    await("ALIVE");

    browser.closeTab();
    await("LEFT");
  }

  @Test
  void shouldKeepTheNodesOwnPageBeatingWhenHidden() throws Exception {
    browser.open(
        "http://127.0.0.1:" + websocketPort + "/?id=chat/ada/1&interval=500ms&count=messages");
    browser.run("document.getElementById('token').value = arguments[0]", token);
    await("ALIVE");

    assertNotDeadWhileHidden();
  }

  private void assertNotDeadWhileHidden() throws InterruptedException {
    browser.run(COUNT_THROTTLED_BEATS);
    browser.hide();
    browser.until(
        "beats while timers are throttled",
        () -> {
          assertThat(verdicts()).singleElement().isIn("ALIVE", "SUSPECT");
          // Chromium spares the first few runs of any timer.
          return browser.number("beats") >= 12;
        });
  }

  private void startSite() throws IOException {
    byte[] page =
        Files.readString(Path.of("../docs/examples/presence.html"))
            .replace("localhost:7071", "127.0.0.1:" + websocketPort)
            .replace("INTERVAL_MILLIS = 5000", "INTERVAL_MILLIS = 500")
            .getBytes(UTF_8);
    site = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    site.createContext(
        "/",
        exchange -> {
          if (exchange.getRequestURI().getPath().equals("/hang")) {
            hangEnds.join();
          }
          exchange.sendResponseHeaders(200, page.length);
          exchange.getResponseBody().write(page);
          exchange.close();
        });
    site.start();
    origin = "http://127.0.0.1:" + site.getAddress().getPort();
  }

  private void startNode() throws Exception {
    node = new PhialNode(ConfigLoader.load(null, Map.of(), settings).config(), "test");
    node.start().await();
  }

  private void await(String verdict) throws InterruptedException {
    assertThat(Poll.until(Browser.LIMIT, () -> verdicts().equals(List.of(verdict))))
        .withFailMessage(() -> "expected " + verdict + ", was " + verdicts())
        .isTrue();
  }

  private List<String> verdicts() {
    URI clients = URI.create("http://127.0.0.1:" + node.info().http().port() + "/v1/clients");
    try {
      URLConnection request = clients.toURL().openConnection();
      request.setRequestProperty("Authorization", "Bearer " + token);
      try (InputStream answer = request.getInputStream()) {
        return new JsonObject(new String(answer.readAllBytes(), UTF_8))
            .getJsonArray("clients").stream()
                .map(client -> ((JsonObject) client).getString("verdict"))
                .toList();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
