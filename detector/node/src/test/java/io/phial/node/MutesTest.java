package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.NodeFixture.untilLast;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
class MutesTest {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final String ALL = "/v1/mutes";

  private final List<PhialNode> running = new ArrayList<>();
  @TempDir private Path directory;
  private List<String> header = List.of("x", "y");

  @AfterEach
  void stop() throws Exception {
    for (PhialNode node : running) {
      await(node.stop());
    }
    running.clear();
  }

  private PhialNode start(Map<String, String> settings) throws Exception {
    PhialNode node = new PhialNode(NodeFixture.config("n1", settings), "test");
    running.add(node);
    await(node.start());
    until("ready", () -> NodeFixture.get(node, "/readyz").statusCode() == 200);
    return node;
  }

  /** Repeats the request while the node asks for that. */
  private HttpResponse<String> call(PhialNode node, String method, String path) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://" + node.info().http() + path))
            .header(header.get(0), header.get(1))
            .method(method, HttpRequest.BodyPublishers.noBody())
            .build();
    var last = new AtomicReference<HttpResponse<String>>();
    until(
        path,
        () -> {
          last.set(HTTP.send(request, HttpResponse.BodyHandlers.ofString()));
          return last.get().statusCode() != 503;
        });
    return last.get();
  }

  private int put(PhialNode node, String prefix) throws Exception {
    return call(node, "PUT", ALL + "/" + prefix).statusCode();
  }

  private static void untilMuted(PhialNode node, String... ids) throws Exception {
    until(
        "mutes " + List.of(ids), () -> json(node, ALL).findValuesAsText("id").equals(List.of(ids)));
  }

  @Test
  void shouldSendWhatIsStillWrongWhenTheMuteEnds() throws Exception {
    List<String> posted = new CopyOnWriteArrayList<>();
    HttpServer receiver =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          posted.add(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    receiver.start();
    try {
      String url = "http://127.0.0.1:" + receiver.getAddress().getPort();
      PhialNode node = start(Map.of("alerts.receivers", url + " format=alertmanager"));
      assertThat(put(node, "shop/?for=2h&reason=upgrade")).isEqualTo(200);
      call(node, "PUT", "/v1/clients/shop/db/beat?interval=100ms");
      untilLast(node, "shop/db", "DEAD");
      until("a muted alert", () -> json(node, "/v1/alerts").at("/alerts/0/mutedUntil").isNumber());
      call(node, "PUT", "/v1/clients/shopping/beat?interval=100ms");
      until("the later alert", () -> posted.toString().contains("shopping"));
      assertThat(posted.toString()).doesNotContain("shop/db");

      put(node, "shop/?for=1s");

      until("the earlier alert", () -> posted.toString().contains("shop/db"));
      untilMuted(node);
    } finally {
      receiver.stop(0);
    }
  }

  @Test
  void shouldSurviveARestart() throws Exception {
    Map<String, String> settings = Map.of("node.data-dir", directory.toString());
    PhialNode node = start(settings);
    put(node, "kept?reason=new%20disk");
    put(node, "ended");
    assertThat(call(node, "DELETE", ALL + "/ended").body()).contains("true");
    assertThat(call(node, "DELETE", ALL + "/typo").body()).contains("false");
    stop();

    node = start(settings);

    untilMuted(node, "kept");
    assertThat(json(node, ALL).at("/mutes/0/reason").asText()).isEqualTo("new disk");
  }

  @Test
  void shouldEndAtOneNodeWhatAnotherStarted() throws Exception {
    running.addAll(NodeFixture.two(Map.of()));
    put(running.get(0), "a/");
    put(running.get(0), "b/");
    assertThat(call(running.get(1), "DELETE", ALL + "/b/").body()).contains("true");
    untilMuted(running.get(0), "a/");
    untilMuted(running.get(1), "a/");
  }

  @Test
  void shouldRefuseBadValuesAndForeignPages() throws Exception {
    PhialNode node = start(Map.of("http.cors-origins", "http://dash.example"));
    for (String query :
        List.of("for=8d", "for=0s", "for=soon", "reason=a%0Ab", "reason=" + "x".repeat(129))) {
      assertThat(put(node, "a?" + query)).as(query).isEqualTo(400);
    }
    header = List.of("origin", "http://evil.example");
    assertThat(put(node, "a")).isEqualTo(403);
    // A page that may read still gets no permission to send PUT or DELETE.
    header = List.of("origin", "http://dash.example");
    assertThat(
            call(node, "OPTIONS", ALL + "/a").headers().allValues("access-control-allow-methods"))
        .containsExactly("GET, HEAD");
    untilMuted(node);
  }

  @Test
  void shouldKeepTenantsApartAndFreeTheRoomOfAnEndedMute() throws Exception {
    TokenIssuer issuer = TokenIssuer.generate();
    Path keys = Files.writeString(directory.resolve("jwks.json"), issuer.jwks());
    PhialNode node = start(Map.of("auth.jwks", keys.toString()));
    List<String> all = List.of("*");
    List<String> shop = List.of("shop/", "web");
    long expiry = System.currentTimeMillis() + 3_600_000;

    signIn(issuer.issue(new Rights("program", all, all, true, expiry)));
    assertThat(put(node, "shop/")).isEqualTo(403);

    signIn(issuer.issue(new Rights("operator", List.of(), all, all, false, expiry)));
    assertThat(put(node, "bank/")).isEqualTo(200);
    assertThat(put(node, "*")).isEqualTo(200);

    signIn(issuer.issue(new Rights("tenant", List.of(), shop, shop, false, expiry)));
    for (String wider : List.of("*", "bank/", "shop", "shop*", "web*", "web-")) {
      assertThat(put(node, wider)).as(wider).isEqualTo(403);
      assertThat(call(node, "DELETE", ALL + "/" + wider).statusCode()).as(wider).isEqualTo(403);
    }
    assertThat(put(node, "shop/39*")).isEqualTo(200);
    assertThat(call(node, "GET", ALL).body()).contains("shop/39*").doesNotContain("bank", "\"*\"");

    put(node, "shop/0*?for=10ms");
    until(
        "the room of an ended mute",
        () ->
            put(node, "shop/40") == 200
                && node.replicatedStore().present("mute", "shop/0*") == null);
  }

  private void signIn(String token) {
    header = List.of("authorization", "Bearer " + token);
  }
}
