package io.phial.node.auth;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.until;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.node.config.AuthSettings;
import io.phial.node.sockets.AdmissionBacklog;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AccessControlTest {
  private static final TokenIssuer ISSUER = TokenIssuer.generate();
  private static final TokenIssuer OTHER = TokenIssuer.generate();
  private static final Rights SHOP =
      new Rights("shop", List.of("shop/"), List.of("*"), true, 4_000_000_000_000L);
  private static final String TOKEN = ISSUER.issue(SHOP);
  private static final Vertx VERTX = Vertx.vertx();

  private final MeterRegistry meters = new SimpleMeterRegistry();
  @TempDir Path directory;
  private Authenticator auth = Authenticator.OPEN;

  @AfterEach
  void stop() {
    auth.stop();
  }

  @AfterAll
  static void close() throws Exception {
    await(VERTX.close());
  }

  @Test
  void shouldCheckATokenOnceAndAnswerOnTheCallersThread() throws Exception {
    trust(ISSUER.jwks());
    Promise<Boolean> sameThread = Promise.promise();
    VERTX.runOnContext(
        unused -> {
          Thread caller = Thread.currentThread();
          ask(TOKEN).map(rights -> caller.equals(Thread.currentThread())).onComplete(sameThread);
        });
    assertThat(await(sameThread.future())).isTrue();
    assertThat(ask(TOKEN).result()).isEqualTo(SHOP);
    assertThat(ask(null).result()).isEqualTo(Rights.NONE);
    assertThat(meters.counter("phial.auth.token.checks").count()).isOne();
  }

  @Test
  void shouldShareOneCheckBetweenConcurrentCallers() {
    TokenVerifier notStarted = new TokenVerifier(List.of(), new AdmissionBacklog(), meters);
    assertThat(notStarted.verify(TOKEN, "10.0.0.1", () -> true))
        .isSameAs(notStarted.verify(TOKEN, "10.0.0.2", () -> true));
  }

  @Test
  void shouldSkipACheckOnlyWhenItsOnlyCallerHasGone() {
    TokenVerifier verifier = new TokenVerifier(List.of(), new AdmissionBacklog(), meters);
    var abandoned = verifier.verify("abandoned", "10.0.0.1", () -> false);
    var unused = verifier.verify("shared", "10.0.0.1", () -> false);
    var shared = verifier.verify("shared", "10.0.0.1", () -> true);
    verifier.start().join();
    try {
      assertThat(abandoned.handle((none, failure) -> failure).join())
          .hasMessageContaining("waiting");
      assertThat(shared.handle((none, failure) -> failure).join()).hasMessageContaining("JWT");
      assertThat(meters.counter("phial.auth.token.checks").count()).isOne();
    } finally {
      verifier.stop();
    }
  }

  @Test
  void shouldRefuseForgeries() throws Exception {
    trust(ISSUER.jwks());
    String confused = unsigned("HS256");
    Mac mac = Mac.getInstance("HmacSHA256");
    mac.init(
        new SecretKeySpec(Base64.getUrlDecoder().decode(jwk(ISSUER).getString("n")), "HmacSHA256"));
    for (String forged :
        List.of(
            unsigned("none"),
            unsigned("none") + ".",
            unsigned("none") + ".AA",
            unsigned("RS256"),
            unsigned("RS256") + TOKEN.substring(TOKEN.lastIndexOf('.')),
            confused + "." + base64(mac.doFinal(confused.getBytes(UTF_8))),
            base64(("{\"a\":" + "[".repeat(2900)).getBytes(UTF_8)) + ".e30.AA",
            OTHER.issue(SHOP),
            TOKEN + ".",
            "",
            "a.b.c",
            "x".repeat(5000))) {
      assertThat(refusal(forged).retryAfterMillis()).as(forged).isZero();
    }
    assertThat(await(ask(TOKEN))).isEqualTo(SHOP);
  }

  @Test
  void shouldCheckTheClaims() throws Exception {
    start(List.of(write(ISSUER.jwks())), List.of("us"), "");
    long now = System.currentTimeMillis() / 1000;
    for (String required : List.of("aud", "exp", "iss")) {
      JsonObject claims = claims();
      claims.remove(required);
      assertThat(refusal(ISSUER.sign(claims))).hasMessageContaining(required);
    }
    assertThat(refusal(with("aud", "phial2"))).hasMessageContaining("audience");
    assertThat(refusal(with("iss", "them"))).hasMessageContaining("auth.issuers");
    assertThat(refusal(with("exp", now))).hasMessageContaining("expired");
    assertThat(refusal(with("exp", 0))).hasMessageContaining("expired");
    assertThat(refusal(with("nbf", now + 3600))).hasMessageContaining("not valid yet");
    assertThat(refusal(with("beat", JsonArray.of("")))).hasMessageContaining("prefixes");
    assertThat(await(ask(with("nbf", now + 50))).beat()).isEmpty();
    assertThat(await(ask(with("aud", JsonArray.of("a", "phial")))).subject()).isEqualTo("token");
    assertThat(await(ask(with("admin", "true"))).admin()).isFalse();
    assertThat(await(ask(with("read", "a/"))).read()).containsExactly("a/");
  }

  @Test
  void shouldLetACachedTokenExpire() throws Exception {
    trust(ISSUER.jwks());
    String token = with("exp", System.currentTimeMillis() / 1000.0 + 0.3);
    until("it expires", () -> !isAccepted(token));
  }

  @Test
  void shouldCheckAnExpiredTokenOnlyOnce() throws Exception {
    trust(ISSUER.jwks());
    String token = with("exp", 1);

    assertThat(refusal(token)).hasMessageContaining("expired");
    assertThat(refusal(token)).hasMessageContaining("expired");

    assertThat(meters.counter("phial.auth.token.checks").count()).isOne();
    assertThat(meters.counter("phial.auth.failures", "reason", "invalid").count()).isEqualTo(2);
  }

  @Test
  void shouldConfineAServiceAccountToItsNamespace() throws Exception {
    String file = write(ISSUER.jwks());
    start(List.of(file), List.of(), file);
    String name = "system:serviceaccount:shop:web";
    Rights claimed = new Rights(name, List.of("*"), List.of("*"), true, SHOP.expiresAtMillis());
    assertThat(await(ask(ISSUER.issue(claimed))))
        .isEqualTo(
            new Rights(name, List.of("shop/"), List.of("shop/"), false, SHOP.expiresAtMillis()));
    assertThat(refusal(TOKEN)).hasMessageContaining("service account");
    assertThat(KeyLocation.inKubernetes("https://kubernetes.default.svc/k").serviceAccount())
        .isNotNull();
    assertThat(
            KeyLocation.inKubernetes("https://kubernetes.default.svc.example.org/k")
                .serviceAccount())
        .isNull();
  }

  @Test
  void shouldSkipUnusableKeys() throws Exception {
    JsonArray keys =
        JsonArray.of(
            jwk(OTHER).put("use", "enc"),
            jwk(OTHER).put("alg", "RSA-OAEP"),
            jwk(OTHER).put("alg", "RS1"),
            jwk(OTHER).put("e", "!"),
            jwk(OTHER).put("n", "AQAB"),
            JsonObject.of("kty", "oct", "k", "AAAA"),
            JsonObject.of("kty", "new"));
    assertThatThrownBy(() -> trust(JsonObject.of("keys", keys).encode()))
        .hasMessageContaining("no public key");
    trust(JsonObject.of("keys", keys.add(jwk(ISSUER))).encode());
    assertThat(isAccepted(TOKEN)).isTrue();
    assertThat(isAccepted(OTHER.issue(SHOP))).isFalse();
  }

  @Test
  void shouldReadPublicKeysInPem() throws Exception {
    assertThatThrownBy(() -> trust(ISSUER.privateKeyPem())).hasMessageContaining("auth.jwks");
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(256);
    KeyPair pair = generator.generateKeyPair();
    trust(PemBlock.of("PUBLIC KEY", pair.getPublic().getEncoded()).text());
    Signature signer = Signature.getInstance("SHA256withECDSAinP1363Format");
    signer.initSign(pair.getPrivate());
    signer.update(unsigned("ES256").getBytes(UTF_8));
    assertThat(isAccepted(unsigned("ES256") + "." + base64(signer.sign()))).isTrue();
    assertThat(isAccepted(unsigned("ES256") + "." + base64(new byte[64]))).isFalse();
  }

  @Test
  void shouldKeepKeysOfABrokenFileAndForgetTokensOfARemovedKey() throws Exception {
    trust(ISSUER.jwks());
    String next = OTHER.issue(SHOP);
    write(OTHER.jwks() + " ".repeat(300_000));
    until(
        "a reload fails",
        () ->
            !isAccepted(next)
                && meters.counter("phial.auth.key.reloads", "result", "failed").count() > 0);
    assertThat(isAccepted(TOKEN)).isTrue();
    write(OTHER.jwks());
    until("the new key is used", () -> isAccepted(next));
    assertThat(isAccepted(TOKEN)).isFalse();
  }

  @Test
  void shouldAskForRetriesUntilTheProviderIsUpWithoutFloodingIt() throws Exception {
    AtomicInteger status = new AtomicInteger(503);
    AtomicInteger requests = new AtomicInteger();
    HttpServer provider =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    provider.createContext(
        "/",
        exchange -> {
          requests.incrementAndGet();
          exchange.sendResponseHeaders(status.get(), 0);
          exchange.getResponseBody().write(ISSUER.jwks().getBytes(UTF_8));
          exchange.close();
        });
    provider.start();
    try {
      long startNanos = System.nanoTime();
      start(List.of("http://localhost:" + provider.getAddress().getPort()), List.of(), "");
      for (int i = 0; i < 10; i++) {
        assertThat(refusal(TOKEN).retryAfterMillis()).isPositive();
      }
      status.set(200);
      until("the keys arrive", () -> isAccepted(TOKEN));
      assertThat(requests.longValue())
          .isLessThanOrEqualTo(3 + (System.nanoTime() - startNanos) / 1_000_000_000);
    } finally {
      provider.stop(0);
    }
  }

  private String write(String keys) throws IOException {
    return Files.writeString(directory.resolve("keys"), keys).toString();
  }

  private void trust(String keys) throws Exception {
    start(List.of(write(keys)), List.of(), "");
  }

  private void start(List<String> jwks, List<String> issuers, String kubernetes) throws Exception {
    auth.stop();
    auth = new AccessControl(VERTX, new AuthSettings(jwks, issuers, kubernetes, false), meters);
    await(auth.start());
  }

  private Future<Rights> ask(String token) {
    return auth.authenticate(token, null, "10.0.0.1");
  }

  private boolean isAccepted(String token) throws Exception {
    return refusal(token) == null;
  }

  private AuthenticationException refusal(String token) throws Exception {
    return (AuthenticationException)
        await(ask(token).transform(done -> Future.succeededFuture(done.cause())));
  }

  private static JsonObject claims() {
    return JsonObject.of("aud", "phial", "iss", "us", "exp", 4_000_000_000L);
  }

  private static String with(String claim, Object value) {
    return ISSUER.sign(claims().put(claim, value));
  }

  private static JsonObject jwk(TokenIssuer issuer) {
    return new JsonObject(issuer.jwks()).getJsonArray("keys").getJsonObject(0);
  }

  private static String unsigned(String algorithm) {
    JsonObject header = JsonObject.of("alg", algorithm, "kid", ISSUER.keyId());
    return base64(header.toBuffer().getBytes()) + "." + base64(claims().toBuffer().getBytes());
  }

  private static String base64(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
