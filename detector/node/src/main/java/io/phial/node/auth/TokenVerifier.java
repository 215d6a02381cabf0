package io.phial.node.auth;

import static io.phial.node.auth.TokenClaims.require;
import static io.phial.node.auth.TokenClaims.text;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.node.sockets.AdmissionBacklog;
import io.vertx.core.json.JsonObject;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Verifies tokens and caches the authentic ones, even if they have expired. Thread-safe and
 * non-blocking.
 */
final class TokenVerifier {
  private static final Pattern SIGNED_JWT = Pattern.compile("([\\w-]++)\\.([\\w-]++)\\.[\\w-]*+");
  private static final String MALFORMED = "the token must be a signed JWT, not opaque or encrypted";
  private static final String UNTRUSTED = "the token is not signed by a trusted key";
  private static final int THREADS_MAX = 4;
  private static final int AWAITING_KEYS_MAX = 256;
  private static final int RETRY_MILLIS = 2_000;

  /** No known key has signed a token of this issuer. */
  private static final class UnknownKey extends RuntimeException {
    final String issuer;

    UnknownKey(String issuer) {
      super(UNTRUSTED, null, false, false);
      this.issuer = issuer;
    }
  }

  /** A check that has not finished. */
  private static final class Pending {
    final CompletableFuture<Rights> result = new CompletableFuture<>();
    volatile boolean isShared;
  }

  private final List<KeySource> sources;
  private final Counter checks;
  private final Predicate<String> isRevoked;
  private final VerificationQueue queue;
  private final Semaphore awaitingKeys = new Semaphore(AWAITING_KEYS_MAX);

  // Separate from the cache, so that forged tokens evict nothing.
  private final Map<String, Pending> pending = new ConcurrentHashMap<>();
  private final Cache<String, Rights> cache =
      Caffeine.newBuilder()
          .maximumWeight(Runtime.getRuntime().maxMemory() / 32)
          .weigher(TokenVerifier::estimateBytes)
          .executor(Runnable::run)
          .build();

  /** If several sources hold a key, the first one decides the rights. */
  TokenVerifier(
      List<KeySource> sources,
      AdmissionBacklog backlog,
      Predicate<String> isRevoked,
      MeterRegistry meters) {
    this.isRevoked = isRevoked;
    queue = new VerificationQueue(Runtime.getRuntime().maxMemory() / 32, backlog);
    this.sources = sources;
    checks = meters.counter("phial.auth.token.checks");
  }

  private static int estimateBytes(String token, Rights rights) {
    int prefixes = rights.beat().size() + rights.read().size() + rights.expect().size();
    return 400 + token.length() + 100 * prefixes;
  }

  CompletableFuture<Void> start() {
    // After a node has died, the tokens of all its clients are new to this one.
    queue.start(Math.min(THREADS_MAX, Runtime.getRuntime().availableProcessors()));
    return CompletableFuture.allOf(
        sources.stream().map(KeySource::start).toArray(CompletableFuture<?>[]::new));
  }

  void stop() {
    queue.stop();
    sources.forEach(KeySource::stop);
  }

  /** Returns the rights, which may have expired, if a key that is still trusted verified them. */
  @Nullable Rights cached(String token) {
    Rights known = cache.getIfPresent(token);
    return known != null && known.isTrusted().getAsBoolean() ? known : null;
  }

  /**
   * Checks all but the expiry. Concurrent callers with the same token share one check. A check is
   * skipped if its only caller has gone.
   */
  CompletableFuture<Rights> verify(String token, String host, BooleanSupplier isAwaited) {
    Pending own = new Pending();
    Pending running = pending.putIfAbsent(token, own);
    if (running != null) {
      running.isShared = true;
      return running.result;
    }
    CompletableFuture<Rights> result = own.result;
    var _ =
        queue
            .submit(
                host,
                token.length(),
                () -> own.isShared || isAwaited.getAsBoolean(),
                () -> check(token))
            .exceptionallyCompose(failure ->
                failure instanceof UnknownKey unknown
                    ? checkWithNewKeys(token, host, unknown)
                    : CompletableFuture.failedFuture(failure))
            .whenComplete((rights, failure) -> {
              pending.remove(token);
              if (failure == null) {
                result.complete(rights);
              } else {
                result.completeExceptionally(explain(failure));
              }
            });
    return result;
  }

  /** An issuer may sign with a key that it has only just published. */
  private CompletableFuture<Rights> checkWithNewKeys(
      String token, String host, UnknownKey unknown) {
    var reloads =
        sourcesOf(unknown.issuer).stream()
            .flatMap(source -> source.reloadEarly().stream())
            .toArray(CompletableFuture<?>[]::new);
    if (reloads.length == 0) {
      return CompletableFuture.failedFuture(unknown);
    }
    if (!awaitingKeys.tryAcquire()) {
      return CompletableFuture.failedFuture(VerificationQueue.busy());
    }
    return CompletableFuture.allOf(reloads)
        .completeOnTimeout(null, KeyLocation.TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
        .whenComplete((done, failure) -> awaitingKeys.release())
        .thenCompose(done -> queue.submit(host, token.length(), () -> true, () -> check(token)));
  }

  private AuthenticationException explain(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (cause instanceof UnknownKey unknown) {
      return explain(unknown.issuer);
    }
    // A parser's message would quote the token.
    return cause instanceof AuthenticationException refusal
        ? refusal
        : new AuthenticationException(MALFORMED);
  }

  private AuthenticationException explain(String issuer) {
    List<KeySource> candidates = sourcesOf(issuer);
    String problem =
        candidates.stream()
            .flatMap(source -> source.problem().stream())
            .map(text -> "; the node " + text)
            .findFirst()
            .orElse("");
    if (!candidates.stream().allMatch(KeySource::isLoaded)) {
      return new AuthenticationException("the signing keys are not loaded" + problem, RETRY_MILLIS);
    }
    // Keys for any issuer are no sign that this one was meant to be trusted.
    boolean isListed = issuer.equals(TokenClaims.PHIAL) || candidates.size() > sourcesOf("").size();
    return new AuthenticationException(
        UNTRUSTED
            + (isListed ? "" : ", and its issuer '" + issuer + "' is not in auth.issuers")
            + problem);
  }

  private List<KeySource> sourcesOf(String issuer) {
    return sources.stream().filter(source -> source.signsFor(issuer)).toList();
  }

  private Rights check(String token) {
    checks.increment();
    Matcher parts = SIGNED_JWT.matcher(token);
    require(parts.matches(), MALFORMED);
    JsonObject header = decode(parts.group(1));
    JsonObject claims = decode(parts.group(2));
    String algorithm = text(header, "alg");
    String keyId = text(header, "kid");
    require(!header.containsKey("crit"), "the token must have no critical extensions");
    require(
        VerificationKey.supports(algorithm),
        "the token's algorithm must be RS*, PS*, ES256, ES384, ES512 or EdDSA, was " + algorithm);
    String refusal = null;
    for (KeySource source : sourcesOf(text(claims, "iss"))) {
      String flaw = keyId.isEmpty() ? null : source.flawOf(keyId);
      if (flaw != null && refusal == null) {
        refusal = "the token's key " + flaw;
      }
      for (VerificationKey key : source.keys()) {
        boolean isNamed = !keyId.isEmpty() && keyId.equals(key.id());
        if ((isNamed || keyId.isEmpty() || key.id().isEmpty()) && key.hasSigned(token, algorithm)) {
          Rights rights =
              source
                  .rightsOf(claims)
                  .trustedWhile(() -> source.keys().contains(key))
                  .from(new Rights.Credential(Rights.Credential.idOf(token), isRevoked));
          cache.put(token, rights);
          return rights;
        } else if (isNamed) {
          refusal =
              key.algorithms().contains(algorithm)
                  ? "the token's signature is invalid"
                  : "the token's key is for " + key.algorithms() + ", not for " + algorithm;
        }
      }
    }
    throw refusal == null
        ? new UnknownKey(text(claims, "iss"))
        : new AuthenticationException(refusal);
  }

  private static JsonObject decode(String part) {
    return new JsonObject(new String(Base64.getUrlDecoder().decode(part), UTF_8));
  }
}
