package io.phial.node;

import static io.phial.node.NodeFixture.until;
import static io.phial.node.RecoveryFixture.phialWith;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.codec.http.QueryStringDecoder;
import io.phial.common.Secret;
import io.phial.node.auth.Rights;
import io.phial.node.auth.SignIn;
import io.phial.node.auth.TokenIssuer;
import io.phial.node.database.Disks;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two real nodes with access control, and a provider that follows the code flow with PKCE. */
@Timeout(300)
class SignInTest {
  private static final TokenIssuer ISSUER = TokenIssuer.generate();
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final RecoveryFixture cluster = new RecoveryFixture();
  private final Vertx vertx = Vertx.vertx();
  private final AtomicInteger renewals = new AtomicInteger();
  private volatile String challenge = "";
  private volatile boolean isUserDisabled;
  private volatile boolean isProviderBroken;
  private volatile boolean hasOpaqueAccessTokens;
  private String provider = "";

  @TempDir private Path dir;

  private static String token(List<String> expect, boolean isAdmin, long millis) {
    return ISSUER.issue(
        new Rights(
            "ada",
            List.of("*"),
            List.of("*"),
            expect,
            isAdmin,
            System.currentTimeMillis() + millis));
  }

  @BeforeEach
  void startProvider() throws Exception {
    HttpServer server =
        vertx
            .createHttpServer()
            .requestHandler(
                request -> request.body().onSuccess(body -> answer(request, body.toString())));
    provider = "http://127.0.0.1:" + NodeFixture.await(server.listen(0, "127.0.0.1")).actualPort();
  }

  private void answer(HttpServerRequest request, String form) {
    JsonObject answer =
        JsonObject.of(
            "issuer",
            provider,
            "jwks_uri",
            provider + "/keys",
            "token_endpoint",
            provider + "/token",
            "authorization_endpoint",
            provider + "/login",
            "scopes_supported",
            List.of("openid", "profile", "email", "offline_access"));
    if (request.path().equals("/keys")) {
      answer = new JsonObject(ISSUER.jwks());
    } else if (request.path().equals("/token")) {
      boolean isRenewal = form.contains("refresh_token=again");
      String proof =
          Base64.getUrlEncoder()
              .withoutPadding()
              .encodeToString(Secret.of(parameter("?" + form, "code_verifier")).digest());
      renewals.addAndGet(isRenewal ? 1 : 0);
      if (isProviderBroken) {
        request.response().setStatusCode(500);
        answer = JsonObject.of("error", "invalid_request");
      } else if (isRenewal ? isUserDisabled : !proof.equals(challenge)) {
        request.response().setStatusCode(400);
        answer =
            JsonObject.of(
                "error",
                hasOpaqueAccessTokens ? "invalid_request" : "invalid_grant",
                "error_description",
                "no");
      } else if (hasOpaqueAccessTokens) {
        String id = token(List.of(), false, 8_000);
        answer = JsonObject.of("access_token", "opaque", "id_token", id, "refresh_token", "again");
      } else {
        answer =
            JsonObject.of("access_token", token(List.of(), false, 8_000), "refresh_token", "again");
      }
    }
    request.response().putHeader("content-type", "application/json").end(answer.toBuffer());
  }

  private static String parameter(String url, String name) {
    return new QueryStringDecoder(url).parameters().getOrDefault(name, List.of("")).get(0);
  }

  @AfterEach
  void stop() throws Exception {
    cluster.stopAll();
    NodeFixture.await(vertx.close());
  }

  private PhialNode start(int number) throws Exception {
    Map<String, String> settings = cluster.settings(number, dir.resolve("n" + number));
    settings.put(
        "auth.jwks", Files.writeString(dir.resolve("jwks" + number), ISSUER.jwks()).toString());
    settings.putAll(
        Map.of(
            "auth.issuers",
            provider,
            "auth.sign-in-client",
            "page",
            "http.public-url",
            "https://example.com/phial"));
    return cluster.start("n" + number, settings);
  }

  private static HttpResponse<String> send(PhialNode node, String call, String... headers)
      throws Exception {
    String[] words = call.split(" ", 2);
    var request =
        HttpRequest.newBuilder(URI.create("http://" + node.info().http() + words[1]))
            .method(words[0], HttpRequest.BodyPublishers.noBody())
            .headers(headers);
    return HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private static int asPage(PhialNode node, String call, String cookie) throws Exception {
    return send(node, call, "cookie", cookie, SignIn.PAGE_HEADER, "1").statusCode();
  }

  private static String cookieOf(HttpResponse<String> answer, String start) {
    String header =
        answer.headers().allValues("set-cookie").stream()
            .filter(one -> one.startsWith(start))
            .findAny()
            .orElseThrow(() -> new AssertionError(answer.body()));
    assertThat(header).containsIgnoringCase("HttpOnly").contains("SameSite=");
    return header.substring(0, header.indexOf(';'));
  }

  private static String signIn(PhialNode node, String token) throws Exception {
    return cookieOf(send(node, "POST /sign-in", "authorization", "Bearer " + token), "phial-t");
  }

  @Test
  void shouldHoldOnEveryNodeAndAfterARestartUntilSignOutOrRevocation() throws Exception {
    PhialNode n1 = start(1);
    PhialNode n2 = start(2);
    String admin = token(List.of("*"), true, 3_600_000);
    String reader = token(List.of(), false, 3_600_000);
    String ofAdmin = signIn(n1, admin);
    String ofReader = signIn(n1, reader);

    until("the other node", () -> asPage(n2, "PUT /v1/mutes/shop", ofAdmin) == 200);
    assertThat(send(n2, "PUT /v1/mutes/shop", "cookie", ofAdmin).statusCode())
        .as("a form of another page")
        .isEqualTo(401);
    assertThat(
            send(n2, "OPTIONS /v1/clients", "origin", "http://" + n1.info().http())
                .headers()
                .map()
                .toString())
        .doesNotContain(SignIn.PAGE_HEADER, "credentials");
    assertThat(asPage(n2, "GET /v1/admin/backup", ofAdmin)).isEqualTo(403);
    assertThat(asPage(n2, "GET /v1/clients", ofAdmin.replaceFirst("\\..{8}", ".00000000")))
        .isIn(401, 503);
    until("the reader", () -> asPage(n2, "GET /v1/clients", ofReader) == 200);
    for (String change :
        List.of(
            "PUT /v1/mutes/a",
            "DELETE /v1/mutes/shop",
            "PUT /v1/expectations/a",
            "DELETE /v1/expectations/a",
            "POST /v1/admin/test-alert",
            "PUT /v1/clients/a/beat")) {
      assertThat(asPage(n2, change, ofReader)).as(change).isEqualTo(403);
    }
    assertThat(n1.replicatedStore().facts("session").toString())
        .contains("sealed")
        .doesNotContain(admin.split("\\."))
        .doesNotContain(reader.split("\\."));

    assertThat(asPage(n1, "DELETE /sign-in", ofAdmin)).isEqualTo(200);
    until("the sign-out", () -> asPage(n2, "GET /v1/clients", ofAdmin) == 401);

    cluster.stopAll();
    PhialNode again = start(2);
    until("the reader", () -> asPage(again, "GET /v1/clients", ofReader) == 200);
    assertThat(phialWith(admin, again, "revoke", Rights.Credential.idOf(reader))).startsWith("0 ");
    assertThat(asPage(again, "GET /v1/clients", ofReader)).isEqualTo(401);
  }

  @Test
  void shouldAnswer503IfNoDiskStoresASignInAtTheProvider() throws Exception {
    PhialNode node = start(1);
    var begun = send(node, "GET /sign-in", "accept", "text/html");
    String location = begun.headers().firstValue("location").orElseThrow();
    String flow = cookieOf(begun, "phial-flow");
    String callback = "GET /signed-in?code=c&state=" + parameter(location, "state");
    assertThat(send(node, callback, "cookie", flow).statusCode()).as("a bad code").isEqualTo(400);
    challenge = parameter(location, "code_challenge");
    until("a sign-in", () -> send(node, callback, "cookie", flow).statusCode() == 302);

    Disks.fail(node.database(), true);
    var refused = send(node, callback, "cookie", flow);
    Disks.fail(node.database(), false);

    assertThat(refused.body()).contains("disk");
    assertThat(refused.statusCode()).isEqualTo(503);
    until("a sign-in", () -> send(node, callback, "cookie", flow).statusCode() == 302);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldSignInAtTheProviderAcrossNodesAndLastUntilThatEndsIt(boolean isOpaque)
      throws Exception {
    hasOpaqueAccessTokens = isOpaque;
    PhialNode n1 = start(1);
    PhialNode n2 = start(2);
    var begun = send(n1, "GET /sign-in", "accept", "text/html");
    String location = begun.headers().firstValue("location").orElseThrow();
    String flow = cookieOf(begun, "phial-flow");
    assertThat(parameter(location, "scope")).isEqualTo("openid profile offline_access");
    assertThat(parameter(location, "redirect_uri"))
        .isEqualTo("https://example.com/phial/signed-in");
    String callback = "GET /signed-in?code=c&state=" + parameter(location, "state");

    assertThat(send(n2, callback, "cookie", flow).body())
        .as("the code of another browser")
        .contains("has failed");
    challenge = parameter(location, "code_challenge");
    assertThat(send(n2, callback, "accept", "text/html").body())
        .as("a link from an attacker")
        .contains("has failed");
    assertThat(send(n2, callback + "x", "cookie", flow).body()).contains("has failed");
    var back = send(n2, callback, "cookie", flow);
    String cookie = cookieOf(back, "phial-t");

    assertThat(back.headers().firstValue("location")).contains("https://example.com/phial/");
    assertThat(back.headers().allValues("set-cookie")).allMatch(one -> one.contains("Secure"));
    until("the other node", () -> asPage(n1, "GET /v1/clients", cookie) == 200);
    long endMillis = System.currentTimeMillis() + 8_000;
    until("the first token to expire", () -> System.currentTimeMillis() > endMillis);
    assertThat(asPage(n1, "GET /v1/clients", cookie)).isEqualTo(200);
    assertThat(renewals).hasPositiveValue();
    isProviderBroken = true;
    until("an outage, which ends nothing", () -> asPage(n1, "GET /v1/clients", cookie) == 503);
    isProviderBroken = false;
    isUserDisabled = true;
    until("the end", () -> asPage(n2, "GET /v1/clients", cookie) == 401);
  }
}
