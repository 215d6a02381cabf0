package io.phial.node.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import io.phial.node.NodeFixture;
import io.phial.node.api.OpenApiDocument.Operation;
import io.phial.node.auth.AdminToken;
import io.phial.node.auth.AuthenticationException;
import io.phial.node.auth.Rights;
import io.phial.node.config.EffectiveSetting;
import io.phial.node.events.EventJournalTest;
import io.phial.node.events.VerdictEvent;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ApiRightsTest {
  private volatile boolean isKeyRemoved;
  private final ApiFixture api =
      new ApiFixture(
          ApiFixture.SETTINGS,
          true,
          (token, tls, host) ->
              rightsOf(token).map(found -> found.trustedWhile(() -> !isKeyRemoved)));

  /** A token reads the prefix that it names. The result comes later, as after a signature check. */
  private static Future<Rights> rightsOf(@Nullable String token) {
    if (token == null) {
      return Future.succeededFuture(Rights.NONE);
    }
    if (token.equals("bad") || token.equals("busy")) {
      return Future.failedFuture(
          new AuthenticationException(token, token.equals("bad") ? 0 : 1500));
    }
    long expiry = token.equals("brief") ? System.currentTimeMillis() + 50 : Long.MAX_VALUE;
    return Vertx.currentContext()
        .owner()
        .timer(1)
        .map(new Rights(token, List.of(), List.of(token), token.equals("admin"), expiry));
  }

  @AfterEach
  void close() {
    api.close();
  }

  @Test
  void shouldKeepOnlyProbesAndDescriptionsPublic() {
    assertThat(OpenApiDocument.operations().values())
        .filteredOn(operation -> RequiredRight.of(operation).missingFrom(Rights.NONE) == null)
        .extracting(Operation::path)
        .containsExactlyInAnyOrder("/livez", "/readyz", "/openapi.json", "/v1/whoami");
  }

  @Test
  void shouldRefuseCallersWithoutTheRight() throws Exception {
    api.queries.client("bank/1", Verdict.ALIVE);
    assertThat(api.get("/v1/clients").statusCode()).isEqualTo(401);
    assertThat(send("HEAD", "/v1/events", "bad").headers().firstValue("www-authenticate"))
        .isPresent();
    assertThat(send("GET", "/v1/nodes", "busy").headers().firstValue("retry-after")).contains("2");
    assertThat(send("GET", "/metrics", "shop").statusCode()).isEqualTo(403);
    for (String path : List.of("/v1/clients/bank/1", "/v1/traces/bank%2F1")) {
      assertThat(send("GET", path, "bank").statusCode()).isEqualTo(200);
      assertThat(send("GET", path, "shop").statusCode()).isEqualTo(404);
    }
    send("GET", "/v1/clients?search=b", "shop");
    assertThat(api.queries.asked.get(0).readable()).containsExactly("shop");
    try (Socket socket = connect()) {
      assertThat(status(socket, "host: 127.0.0.1.evil.example")).contains("403");
    }
  }

  @Test
  void shouldDrainAndShowTheConfigurationOnlyForAdministrators() throws Exception {
    api.admin.show(
        List.of(
            new EffectiveSetting(
                "auth.jwks", "/keys,https://u:secret@a/secret, http://b?secret", "flag")));
    assertThat(send("GET", "/v1/admin/config", "admin").body())
        .contains("@a/", "/keys")
        .doesNotContain("secret");
    assertThat(send("POST", "/v1/admin/test-alert", "*").statusCode()).isEqualTo(403);
    assertThat(send("POST", "/v1/admin/drain", "*").statusCode()).isEqualTo(403);
    assertThat(api.admin.drainRequested().isComplete()).isFalse();
    send("POST", "/v1/admin/drain", "admin");
    ApiFixture.await(api.admin.drainRequested());
  }

  @Test
  void shouldRefuseTestAlertsWhileTooManyWaitForAReceiver() throws Exception {
    api.testAlert = Promise.promise().future();
    HttpRequest request = request("POST", "/v1/admin/test-alert", "admin");
    var answers =
        Stream.generate(() ->
                api.client
                    .sendAsync(request, HttpResponse.BodyHandlers.ofString())
                    .thenApply(HttpResponse::body))
            .limit(9)
            .toArray(CompletableFuture<?>[]::new);
    assertThat(CompletableFuture.anyOf(answers).get()).asString().contains("too many test alerts");
  }

  @Test
  void shouldRefuseEveryAdminOperationToOtherCallersAndToPages() throws Exception {
    for (String operation :
        List.of(
            "POST drain",
            "GET config",
            "HEAD config",
            "GET log-level",
            "PUT log-level",
            "PUT format-level?level=2")) {
      String line = operation.replace(" ", " /v1/admin/");
      assertThat(status(api, line, "x: y")).contains("401");
      assertThat(status(api, line, "authorization: Bearer bad")).contains("401");
      assertThat(status(api, line, "authorization: Bearer *")).contains("403");
      assertThat(
              status(
                  api,
                  line,
                  "authorization: Bearer admin\r\nhost: localhost\r\norigin: http://localhost"))
          .contains("403");
    }
    assertThat(api.admin.drainRequested().isComplete()).isFalse();
  }

  @Test
  void shouldAdministerAnOpenNodeOnlyWithItsAdminToken() throws Exception {
    try (ApiFixture open = new ApiFixture()) {
      open.adminToken.save("");
      Path file = open.adminToken.file();
      String forOtherPort = AdminToken.readProof(file, "127.0.0.1", open.port + 1);
      for (String header : List.of("x: y", "authorization: Bearer " + forOtherPort)) {
        assertThat(status(open, "POST /v1/admin/drain", header)).contains("401");
        assertThat(status(open, "GET /v1/admin/config", header)).contains("401");
      }
      assertThat(open.admin.drainRequested().isComplete()).isFalse();

      String forThisPort = AdminToken.readProof(file, "127.0.0.1", open.port);
      for (String token : List.of(forThisPort, Files.readString(file).strip())) {
        assertThat(status(open, "GET /v1/admin/config", "authorization: Bearer " + token))
            .contains("200");
      }
    }
  }

  @Test
  void shouldEndAStreamWhenItsTokenIsNoLongerAccepted() throws Exception {
    try (Stream<String> lines = stream("", "shop")) {
      isKeyRemoved = true;

      assertThat(lines.toList()).isNotEmpty();
    }
    NodeFixture.until("no reader", () -> api.gauge("phial.http.event.readers") == 0);
  }

  @Test
  void shouldRefuseAWaitingRequestWhenItsRightsEnd() throws Exception {
    api.queries.isSilent = true;
    var request = api.request("/v1/clients").header("authorization", "Bearer shop").build();
    var waiting = api.client.sendAsync(request, HttpResponse.BodyHandlers.ofString());
    NodeFixture.until(
        "a query",
        () -> {
          synchronized (api.queries) {
            return !api.queries.asked.isEmpty();
          }
        });

    isKeyRemoved = true;

    assertThat(waiting.get().statusCode()).isEqualTo(401);
    assertThat(waiting.get().body()).contains("withdrawn");
  }

  @Test
  void shouldStreamAndCountOnlyReadableEvents() throws Exception {
    for (int i = 0; i < 200; i++) {
      String id = (i == 80 || i == 90 || i == 199 ? "shop/" : "bank/") + i;
      api.append(
          new VerdictEvent(i, VerdictEvent.Kind.CLIENT, id, "ALIVE", "DEAD", "", 0, 0)
              .withOrigin(EventJournalTest.event(i).origin()));
    }
    assertThat(untilLast("?tail=2"))
        .contains("shop/90")
        .doesNotContain("shop/80", "bank", "missed");
    assertThat(untilLast("?after=0"))
        .contains("shop/80", "{\"missed\":null}")
        .doesNotContain("bank");
  }

  @Test
  void shouldEndAStreamAtExpiryOrForAnotherSubject() throws Exception {
    try (Stream<String> oldest = stream("", "shop");
        Stream<String> second = stream("", "shop")) {
      assertThat(send("GET", "/v1/events", "shop").body()).contains("refused");
      assertThat(send("GET", "/v1/events", "brief").body()).startsWith("retry: 2000");
      assertThat(oldest.toList()).isNotEmpty();
      NodeFixture.until("one reader", () -> api.gauge("phial.http.event.readers") == 1);
      assertThat(second.anyMatch(": keep-alive"::equals)).isTrue();
    }
  }

  @Test
  void shouldKeepAnIdleCallerWhileOthersFloodThePort() throws Exception {
    List<Socket> flood = new ArrayList<>();
    try (Socket good = connect()) {
      assertThat(status(good, "authorization: Bearer bank")).contains("200");
      for (int i = 0; i < 140; i++) {
        flood.add(connect());
        status(flood.get(i), i < 70 ? "x: y" : "authorization: Bearer shop");
      }
      assertThat(status(good, "authorization: Bearer bank")).contains("200");
    } finally {
      for (Socket socket : flood) {
        socket.close();
      }
    }
  }

  @Test
  void shouldResetAConnectionThatPilesUpRequests() throws Exception {
    try (Socket socket = connect()) {
      for (int i = 0; i < 20; i++) {
        assertThat(status(socket, "x: y")).contains("401");
      }
      api.queries.isSilent = true;
      socket
          .getOutputStream()
          .write("GET /livez HTTP/1.1\r\n\r\n".repeat(17).getBytes(StandardCharsets.UTF_8));
      NodeFixture.until("a reset", () -> api.counter("phial.http.connections.refused") == 1);
    }
  }

  private Socket connect() throws IOException {
    return new Socket(InetAddress.getLoopbackAddress(), api.port);
  }

  private static String status(ApiFixture node, String line, String header) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.port)) {
      return status(socket, line, header);
    }
  }

  private static String status(Socket socket, String header) throws IOException {
    return status(socket, "HEAD /v1/view", header);
  }

  private static String status(Socket socket, String line, String header) throws IOException {
    socket.setSoTimeout(30_000);
    socket
        .getOutputStream()
        .write((line + " HTTP/1.1\r\n" + header + "\r\n\r\n").getBytes(StandardCharsets.UTF_8));
    var in =
        new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
    return in.lines().takeWhile(text -> !text.isEmpty()).toList().get(0);
  }

  private String untilLast(String query) throws Exception {
    try (Stream<String> lines = stream(query, "shop")) {
      return lines.takeWhile(line -> !line.contains("shop/199")).collect(Collectors.joining());
    }
  }

  private Stream<String> stream(String query, String token) throws Exception {
    return api.client
        .send(request("GET", "/v1/events" + query, token), HttpResponse.BodyHandlers.ofLines())
        .body();
  }

  private HttpResponse<String> send(String method, String path, String token) throws Exception {
    return api.client.send(request(method, path, token), HttpResponse.BodyHandlers.ofString());
  }

  private HttpRequest request(String method, String path, String token) {
    return api.request(path)
        .header("authorization", "Bearer " + token)
        .method(method, HttpRequest.BodyPublishers.noBody())
        .build();
  }
}
