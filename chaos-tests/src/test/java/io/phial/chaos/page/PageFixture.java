package io.phial.chaos.page;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.harness.Poll;
import io.phial.node.PhialNode;
import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import io.phial.node.config.ConfigLoader;
import io.phial.testkit.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;

/** One node in this JVM and a browser on a small laptop, for all tests of a class. */
final class PageFixture implements AutoCloseable {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final TokenIssuer ISSUER = TokenIssuer.generate();
  private static final List<String> ALL = List.of("*");

  final Browser browser = new Browser();
  final String url = "http://127.0.0.1:" + Ports.freePort();
  private final Map<String, String> settings;
  private PhialNode node;

  PageFixture(Path dir, Map<String, String> more) throws Exception {
    settings =
        new HashMap<>(
            Map.of(
                "node.id",
                "n1",
                "tcp.port",
                "0",
                "udp.port",
                "0",
                "http.port",
                url.replaceFirst(".*:", ""),
                "gossip.port",
                Integer.toString(Ports.freePort()),
                "node.data-dir",
                dir.resolve("data").toString()));
    settings.putAll(more);
    start();
  }

  /** Returns the value of {@code auth.jwks} for a node that takes this class's tokens. */
  static String keys(Path dir) throws IOException {
    return Files.writeString(dir.resolve("jwks.json"), ISSUER.jwks()).toString();
  }

  private static String token(List<String> read, List<String> expect) {
    long expiry = System.currentTimeMillis() + 7_200_000;
    return ISSUER.issue(
        new Rights("ada", ALL, read, expect, false, expiry).withProbe(expect.equals(ALL)));
  }

  void start() throws Exception {
    node = new PhialNode(ConfigLoader.load(null, Map.of(), settings).config(), "test");
    node.start().await();
    get("/readyz");
  }

  void stop() {
    node.stop().await();
  }

  void signIn(String read, String expect) throws InterruptedException {
    browser.deleteCookies();
    browser.open(url);
    browser.await("#token");
    browser.run(
        "document.getElementById('token').value = arguments[0]",
        token(List.of(read), List.of(expect)));
    browser.click("button", "Sign in");
    browser.await("#caller", "Signed in");
  }

  void open(String route) throws InterruptedException {
    open(route, Browser.LAPTOP_PIXELS);
  }

  void open(String route, int widthPixels) throws InterruptedException {
    browser.emulate(widthPixels, Browser.LOW_PIXELS, "light");
    browser.open(url + "/#" + route);
    browser.await("#connection[data-state=live]");
  }

  /** Opens a form, and fills in pairs of a name and a text. */
  void fill(String route, String... fields) throws InterruptedException {
    open(route);
    for (int i = 0; i < fields.length; i += 2) {
      browser.fill(fields[i], fields[i + 1]);
    }
  }

  /** Takes screenshots of the view, and fails if anything is wrong in them. */
  void look(String name) throws IOException {
    assertThat(browser.inspectLow(name)).isEmpty();
  }

  JsonNode get(String path) throws InterruptedException {
    return call("GET", path, "");
  }

  JsonNode put(String path) throws InterruptedException {
    return call("PUT", path, "");
  }

  /** Returns the expectation with this id, or a missing node. */
  JsonNode expectation(String id) throws InterruptedException {
    return get("/v1/expectations?limit=1&prefix=" + id).path("expectations").path(0);
  }

  JsonNode call(String method, String path, String body) throws InterruptedException {
    HttpResponse<String> response = send(method, path, body);
    assertThat(response.statusCode()).as("%s %s: %s", method, path, response.body()).isEqualTo(200);
    try {
      return new ObjectMapper().readTree(response.body());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends a request with all rights, and repeats it while the node asks for that. */
  HttpResponse<String> send(String method, String path, String body) throws InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create(url + path))
            .method(method, BodyPublishers.ofString(body));
    if (settings.containsKey("auth.jwks")) {
      request.header("authorization", "Bearer " + token(ALL, ALL));
    }
    var last = new AtomicReference<HttpResponse<String>>();
    Poll.until(
        Browser.LIMIT,
        () -> {
          last.set(HTTP.sendAsync(request.build(), BodyHandlers.ofString()).join());
          return last.get().statusCode() != 503;
        });
    return last.get();
  }

  /** Fails if a script has thrown. The browser also logs each refusal, which is no fault. */
  void expectNoScriptErrors() {
    assertThat(browser.takeErrors())
        .allMatch(line -> line.matches(".*(status of \\d+|net::ERR_).*"));
  }

  @Override
  public void close() {
    try {
      browser.close();
    } finally {
      stop();
    }
  }
}
