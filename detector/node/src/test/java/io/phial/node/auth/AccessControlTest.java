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
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jose4j.jwk.JsonWebKey;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AccessControlTest {
  private static final TokenIssuer ISSUER = TokenIssuer.generate();
  private static final TokenIssuer OTHER = TokenIssuer.generate();
  private static final Rights SHOP =
      new Rights("shop", List.of("shop/"), List.of("*"), true, 4_000_000_000_000L);
  private static final String TOKEN = ISSUER.issue(SHOP);
  private static final List<String> RIGHTS_CLAIMS =
      List.of("scope", "resource_access.phial.roles", "https://a.example/roles", "apps.a.b.roles");
  private static final Vertx VERTX = Vertx.vertx();

  private final MeterRegistry meters = new SimpleMeterRegistry();
  @TempDir Path directory;
  private List<String> audience = List.of("phial");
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
    VERTX.runOnContext(_ -> {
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
    TokenVerifier notStarted =
        new TokenVerifier(List.of(), new AdmissionBacklog(), id -> false, meters);
    assertThat(notStarted.verify(TOKEN, "10.0.0.1", () -> true))
        .isSameAs(notStarted.verify(TOKEN, "10.0.0.2", () -> true));
  }

  @Test
  void shouldSkipACheckOnlyWhenItsOnlyCallerHasGone() {
    TokenVerifier verifier =
        new TokenVerifier(List.of(), new AdmissionBacklog(), id -> false, meters);
    var abandoned = verifier.verify("abandoned", "10.0.0.1", () -> false);
    var _ = verifier.verify("shared", "10.0.0.1", () -> false);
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
            "x".repeat(20_000))) {
      assertThat(refusal(forged).retryAfterMillis()).as(forged).isZero();
    }
    assertThat(await(ask(TOKEN))).isEqualTo(SHOP);
  }

  @Test
  void shouldCheckTheClaims() throws Exception {
    start(List.of(), List.of("us=" + write(ISSUER.jwks())), "");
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
    assertThat(await(ask(with("nbf", now + 50))).beat()).isEmpty();
    assertThat(await(ask(with("aud", JsonArray.of("a", "phial")))).subject()).isEqualTo("token");
    String named = ISSUER.sign(claims().put("sub", "65b6").put("preferred_username", "ada"));
    assertThat(await(ask(named)).subject()).isEqualTo("ada (65b6)");
    trust(ISSUER.jwks());
    assertThat(refusal(with("beat", JsonArray.of("")))).hasMessageContaining("prefixes");
    for (String wide : List.of("team-", "shop*", "/", "/*")) {
      assertThat(refusal(with("beat", wide))).hasMessageContaining("one tenant");
      assertThat(refusal(with("expect", wide))).hasMessageContaining("one tenant");
      assertThat(await(ask(with("read", wide))).read()).containsExactly(wide);
    }
    JsonArray narrow = JsonArray.of("shop", "shop/web-", "shop/*", "/srv/", "*");
    assertThat(await(ask(with("beat", narrow))).beat()).hasSize(5);
    assertThat(await(ask(with("admin", "true"))).admin()).isFalse();
    assertThat(await(ask(with("read", "a/"))).read()).containsExactly("a/");
  }

  @Test
  void shouldTakeAProvidersRightsOnlyFromTheConfiguredClaims() throws Exception {
    start(List.of(), List.of("us=" + write(ISSUER.jwks())), "");

    assertThat(await(ask(with("admin", true))).admin()).isFalse();
    assertThat(await(ask(with("beat", "*"))).beat()).isEmpty();
    assertThat(await(ask(with("read", true))).read()).isEmpty();
  }

  @Test
  void shouldRefuseAProvidersTokenThatGivesNoRights() throws Exception {
    start(List.of(), List.of("us=" + write(ISSUER.jwks())), "");

    assertThat(refusal(with("scope", "openid admin")))
        .hasMessageContainingAll("no rights", "auth.rights-claims", "resource_access.phial.roles");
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
  void shouldLetAPodSpeakOnlyForItself() throws Exception {
    start(List.of(), List.of(), write(ISSUER.jwks()));
    Rights pod = ofPod("shop:cart", "a-1");
    assertThat(List.of("shop/a/a-1", "shop/b/a-1")).allMatch(pod::mayBeat);
    assertThat(
            List.of(
                "shop/a/a-10",
                "shop/a/xa-1",
                "shop/a-1",
                "shop//a-1",
                "shop/a/a-1/x",
                "shop/a/b/a-1",
                "bank/a/a-1"))
        .noneMatch(pod::mayBeat);
    assertThat(pod.mayRead("shop/b/b-1")).isTrue();
    assertThat(pod.holder()).isEqualTo(ofPod("shop:cart", "a-2").holder());
    assertThat(ofPod("shop:cart", "").beat()).isEmpty();
    assertThat(ofPod("bank:web", "a-1").mayBeat("bank/x")).isFalse();
    assertThat(ofPod("lab:any", "a-1").mayBeat("lab/x")).isTrue();
  }

  private Rights ofPod(String account, String pod) throws Exception {
    var bound = pod.isEmpty() ? JsonObject.of() : JsonObject.of("pod", JsonObject.of("name", pod));
    var claims =
        claims().put("sub", "system:serviceaccount:" + account).put("kubernetes.io", bound);
    return await(ask(ISSUER.sign(claims)));
  }

  @Test
  void shouldConfineADelegateToItsNamespace() throws Exception {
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
  void shouldLetOnlyTheMachinesAccountSpeakForItsOwnMachine() {
    var settings =
        new AuthSettings(
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            "k",
            List.of(),
            false,
            "phial/machine",
            "phial/controller");
    var bound =
        JsonObject.of("node", JsonObject.of("name", "m1"), "pod", JsonObject.of("name", "p"));
    var claims = JsonObject.of("aud", "phial", "exp", Integer.MAX_VALUE, "kubernetes.io", bound);
    for (String account : List.of("shop:machine", "phial:other", "phial:machine")) {
      claims.put("sub", "system:serviceaccount:" + account);
      assertThat(List.of("_machines/m1", "_machines/m10"))
          .filteredOn(TokenClaims.ofKubernetes(claims, settings)::mayBeat)
          .isEqualTo(account.equals("phial:machine") ? List.of("_machines/m1") : List.of());
    }
    for (String account : List.of("shop:controller", "phial:other", "phial:controller")) {
      JsonObject own = claims.copy().put("sub", "system:serviceaccount:" + account);
      assertThat(TokenClaims.ofKubernetes(own, settings).mayExpect("shop/web"))
          .isEqualTo(account.equals("phial:controller"));
    }
    bound.remove("node");
    assertThatThrownBy(() -> TokenClaims.ofKubernetes(claims, settings))
        .hasMessageContaining("bound to its pod");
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
  void shouldRefuseAPrivateKeyFile() {
    assertThatThrownBy(() -> trust(ISSUER.privateKeyPem())).hasMessageContaining("auth.jwks");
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

  @Test
  void shouldTakeRightsFromTheNamedClaims() throws Exception {
    trust(ISSUER.jwks());
    Rights scoped = await(ask(with("scope", "openid beat:a/ phial:read:* expect:b/ beat: admin")));
    assertThat(List.of(scoped.beat(), scoped.read(), scoped.expect()))
        .containsExactly(List.of("a/"), List.of("*"), List.of("b/"));
    assertThat(scoped.admin()).isFalse();
    assertThat(await(ask(with("scope", "phial:admin"))).admin()).isTrue();

    JsonArray entries = JsonArray.of("beat:a b/", 7);
    JsonObject roles = JsonObject.of("roles", entries);
    for (String token :
        List.of(
            with("resource_access", JsonObject.of("phial", roles)),
            with("https://a.example/roles", entries),
            with("apps", JsonObject.of("a.b", roles)))) {
      assertThat(await(ask(token)).beat()).containsExactly("a b/");
    }
    assertThat(await(ask(with("roles", entries))).beat()).isEmpty();
    assertThat(await(ask(with("resource_access", JsonObject.of("other", roles)))).beat()).isEmpty();
  }

  @Test
  void shouldRequireTheConfiguredAudienceExceptInItsOwnTokens() throws Exception {
    audience = List.of("api://phial", "b");
    trust(ISSUER.jwks());
    assertThat(isAccepted(with("aud", "api://phial"))).isTrue();
    assertThat(isAccepted(TOKEN)).isTrue();
    assertThat(refusal(with("aud", "phial")))
        .hasMessage("the token's audience must be api://phial or b, was [phial]");
  }

  /** Signs with the JDK, so that the library does not check its own work. */
  @ParameterizedTest
  @CsvSource({
    "RS256,RSA,2048,SHA256withRSA",
    "RS384,RSA,2048,SHA384withRSA",
    "RS512,RSA,2048,SHA512withRSA",
    "PS256,RSA,2048,RSASSA-PSS",
    "PS384,RSA,2048,RSASSA-PSS",
    "PS512,RSA,2048,RSASSA-PSS",
    "ES256,EC,256,SHA256withECDSAinP1363Format",
    "ES384,EC,384,SHA384withECDSAinP1363Format",
    "ES512,EC,521,SHA512withECDSAinP1363Format",
    "EdDSA,EdDSA,255,EdDSA",
    "EdDSA,EdDSA,448,EdDSA",
    "Ed25519,EdDSA,255,EdDSA",
    "Ed448,EdDSA,448,EdDSA"
  })
  void shouldVerifyEveryAlgorithm(String algorithm, String type, int bits, String jdkName)
      throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance(type);
    generator.initialize(bits);
    KeyPair pair = generator.generateKeyPair();
    Signature signer = Signature.getInstance(jdkName);
    if (algorithm.startsWith("PS")) {
      int hashBits = Integer.parseInt(algorithm.substring(2));
      String hash = "SHA-" + hashBits;
      signer.setParameter(
          new PSSParameterSpec(hash, "MGF1", new MGF1ParameterSpec(hash), hashBits / 8, 1));
    }
    signer.initSign(pair.getPrivate());
    signer.update(unsigned(algorithm).getBytes(UTF_8));
    byte[] signature = signer.sign();
    JsonObject jwk = new JsonObject(JsonWebKey.Factory.newJwk(pair.getPublic()).toJson());

    for (String keys :
        List.of(
            PemBlock.of("PUBLIC KEY", pair.getPublic().getEncoded()).text(),
            keySet(jwk),
            keySet(jwk.put("alg", algorithm)))) {
      trust(keys);
      assertThat(refusal(unsigned(algorithm) + "." + base64(signature))).isNull();
      assertThat(isAccepted(unsigned(algorithm) + "." + base64(new byte[signature.length])))
          .isFalse();
    }
  }

  @Test
  void shouldNameTheCauseOfARefusal() throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(1024);
    var weak = JsonWebKey.Factory.newJwk(generator.generateKeyPair().getPublic());
    trust(keySet(jwk(ISSUER), new JsonObject(weak.toJson()).put("kid", OTHER.keyId())));

    assertThat(refusal(unsigned("RS256") + ".AA")).hasMessageContaining("signature is invalid");
    assertThat(refusal(unsigned("PS256") + ".AA")).hasMessageContaining("[RS256], not for PS256");
    assertThat(refusal(unsigned("HS256") + ".AA")).hasMessageContainingAll("algorithm", "HS256");
    assertThat(refusal(unsigned("a\nb") + ".")).hasMessageEndingWith("was a?b");
    assertThat(refusal(OTHER.issue(SHOP))).hasMessageContaining("fewer than 2048 bits");
    assertThat(refusal("2YotnFZFEjr1zCsicMWpAA")).hasMessageContaining("opaque");
  }

  @Test
  void shouldBindEachIssuerToItsOwnKeys() throws Exception {
    TokenIssuer own = TokenIssuer.generate();
    try (FakeProvider one = new FakeProvider(ISSUER);
        FakeProvider two = new FakeProvider(OTHER)) {
      start(List.of(write(own.jwks())), List.of(one.issuer(), two.issuer()), "");
      until("the first is trusted", () -> isAccepted(one.token(JsonObject.of())));
      until("the second is trusted", () -> isAccepted(two.token(JsonObject.of())));
      assertThat(isAccepted(own.issue(SHOP))).isTrue();

      assertThat(isAccepted(one.token(JsonObject.of("iss", two.issuer())))).isFalse();
      assertThat(isAccepted(one.token(JsonObject.of("iss", "phial")))).isFalse();
      assertThat(isAccepted(own.sign(claims().put("iss", one.issuer())))).isFalse();
      assertThat(refusal(own.sign(claims()))).hasMessageContaining("'us' is not in auth.issuers");
      assertThat(auth.problems()).isEmpty();
    }
  }

  @Test
  void shouldFollowTheRotationOfAProviderAndKeepItsKeysWhileItIsDown() throws Exception {
    String old;
    String next;
    try (FakeProvider provider = new FakeProvider(ISSUER)) {
      start(List.of(), List.of(provider.issuer()), "");
      old = provider.token(JsonObject.of());
      until("the first key", () -> isAccepted(old));
      provider.rotateTo(OTHER);
      next = provider.token(JsonObject.of());
      until("the second key", () -> isAccepted(next));
      assertThat(isAccepted(old)).isFalse();
    }
    until("the outage is named", () -> refusal(old).getMessage().contains("connection refused"));
    assertThat(isAccepted(next)).isTrue();
  }

  @Test
  void shouldSayWhatIsWrongWithAProvider() throws Exception {
    try (FakeProvider provider = new FakeProvider(ISSUER)) {
      provider.documents.put(FakeProvider.DISCOVERY, "<html>");
      expectProblem(provider, "openid-configuration: it must be a JSON object");
      provider.describe("https://other", provider.url(FakeProvider.KEYS));
      expectProblem(provider, "but names 'https://other'");
      for (String unsafe : List.of(write(ISSUER.jwks()), "http://example.org/keys", "")) {
        provider.describe(provider.issuer(), unsafe);
        expectProblem(provider, "jwks_uri must be an https URL");
      }
      provider.describe(provider.issuer(), provider.url("/gone?secret"));
      expectProblem(provider, "jwks_uri at " + provider.url("") + ": HTTP status must be 200");
      provider.describe(provider.issuer(), provider.url(FakeProvider.KEYS));
      provider.documents.put(FakeProvider.KEYS, keySet());
      expectProblem(provider, "no public key");
      provider.rotateTo(ISSUER);
      until("the problem ends", () -> auth.problems().isEmpty());
    }
  }

  private void expectProblem(FakeProvider provider, String cause) throws Exception {
    start(List.of(), List.of(provider.issuer()), "");
    until("a problem", () -> !auth.problems().isEmpty());
    assertThat(auth.problems().get(0)).contains(provider.issuer(), cause);
  }

  private static String keySet(JsonObject... keys) {
    return JsonObject.of("keys", List.of(keys)).encode();
  }

  private String write(String keys) throws IOException {
    return Files.writeString(directory.resolve("keys"), keys).toString();
  }

  private void trust(String keys) throws Exception {
    start(List.of(write(keys)), List.of(), "");
  }

  private void start(List<String> jwks, List<String> issuers, String kubernetes) throws Exception {
    auth.stop();
    auth =
        new AccessControl(
            VERTX,
            new AuthSettings(
                jwks,
                issuers,
                audience,
                RIGHTS_CLAIMS,
                kubernetes,
                List.of("shop/web", "lab/*"),
                false,
                "phial/machine",
                ""),
            meters);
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
    return JsonObject.of("aud", "phial", "iss", "us", "exp", 4_000_000_000L, "scope", "expect:a");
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
