package io.phial.chaos.limits;

import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/** What the nodes call: an OpenID provider, two receivers, a healthy site and one that hangs. */
final class Outside implements AutoCloseable {
  static final String PAGER = "/pager/api/v2/alerts";
  static final String CHAT = "/chat";
  static final String GOOD_CODE = "good";

  private static final Pattern JOB = Pattern.compile("bank/job-\\d+");
  private static final long PROVIDER_MILLIS = 200;

  final TokenIssuer issuer = TokenIssuer.generate();
  final String url;

  /** When a receiver first heard of one of the bystander's jobs, by its path and the job's id. */
  final Map<String, Long> toldNanos = new ConcurrentHashMap<>();

  private final Vertx vertx = Vertx.vertx();
  private final AtomicLong gapNanosMax = new AtomicLong();
  private volatile long probedNanos;

  Outside() {
    var server =
        vertx
            .createHttpServer()
            .requestHandler(it -> it.body().onSuccess(body -> answer(it, body.toString())));
    url = "http://127.0.0.1:" + server.listen(0, "127.0.0.1").await().actualPort();
  }

  /** Returns a token with one right, or with all if that is {@code admin}. */
  String token(String subject, String prefix, String... rights) {
    List<String> names = List.of(rights);
    boolean isAdmin = names.contains("admin");
    return issuer.issue(
        new Rights(
                subject,
                names.contains("beat") ? List.of(prefix) : List.of(),
                names.contains("read") ? List.of(prefix) : List.of(),
                names.contains("expect") ? List.of(prefix) : List.of(),
                isAdmin,
                System.currentTimeMillis() + 7_200_000)
            .withProbe(names.contains("expect")));
  }

  /** Returns, once, the longest time in which the healthy site was not called. */
  long takeProbeGapNanos() {
    return Math.max(
        gapNanosMax.getAndSet(0), probedNanos == 0 ? 0 : System.nanoTime() - probedNanos);
  }

  private void answer(HttpServerRequest request, String body) {
    var response = request.response().putHeader("content-type", "application/json");
    String path = request.path();
    if (path.equals("/.well-known/openid-configuration")) {
      response.end(
          JsonObject.of("issuer", url, "jwks_uri", url + "/keys", "token_endpoint", url + "/token")
              .put("authorization_endpoint", url + "/login")
              .encode());
    } else if (path.equals("/keys")) {
      response.end(issuer.jwks());
    } else if (path.equals("/token")) {
      boolean isGood = body.contains("code=" + GOOD_CODE);
      JsonObject answer =
          isGood
              ? JsonObject.of("access_token", token("ada", "bank/", "read"))
              : JsonObject.of("error", "invalid_grant", "error_description", "no");
      vertx.setTimer(
          PROVIDER_MILLIS, done -> response.setStatusCode(isGood ? 200 : 400).end(answer.encode()));
    } else if (path.equals("/healthy")) {
      long nowNanos = System.nanoTime();
      gapNanosMax.accumulateAndGet(probedNanos == 0 ? 0 : nowNanos - probedNanos, Math::max);
      probedNanos = nowNanos;
      response.end();
    } else if (!path.startsWith("/hangs")) {
      JOB.matcher(body)
          .results()
          .forEach(job -> toldNanos.putIfAbsent(path + job.group(), System.nanoTime()));
      response.end();
    }
  }

  @Override
  public void close() {
    vertx.close().await();
  }
}
