package io.phial.node.auth;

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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Verifies tokens and caches the authentic ones, even if they have expired. Thread-safe and
 * non-blocking.
 */
final class TokenVerifier {
  private static final Pattern SIGNED_JWT = Pattern.compile("([\\w-]++)\\.([\\w-]++)\\.[\\w-]++");
  private static final String MALFORMED = "the token must be a signed JWT";
  private static final String UNTRUSTED = "the token is not signed by a trusted key";
  private static final int THREADS_MAX = 4;
  private static final int AWAITING_KEYS_MAX = 256;
  private static final int RETRY_MILLIS = 2_000;

  /** A check that has not finished. */
  private static final class Pending {
    final CompletableFuture<Rights> result = new CompletableFuture<>();
    volatile boolean isShared;
  }

  private final List<KeySource> sources;
  private final Counter checks;
  private final SignatureQueue queue;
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
  TokenVerifier(List<KeySource> sources, AdmissionBacklog backlog, MeterRegistry meters) {
    queue = new SignatureQueue(Runtime.getRuntime().maxMemory() / 32, backlog);
    this.sources = sources;
    checks = meters.counter("phial.auth.token.checks");
  }

  private static int estimateBytes(String token, Rights rights) {
    int prefixes = rights.beat().size() + rights.read().size();
    return 300 + token.length() + 100 * prefixes;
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
    var unused =
        queue
            .submit(
                host,
                token.length(),
                () -> own.isShared || isAwaited.getAsBoolean(),
                () -> check(token))
            .exceptionallyCompose(
                failure ->
                    UNTRUSTED.equals(failure.getMessage())
                        ? checkWithNewKeys(token, host)
                        : CompletableFuture.failedFuture(failure))
            .whenComplete(
                (rights, failure) -> {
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
  private CompletableFuture<Rights> checkWithNewKeys(String token, String host) {
    var reloads =
        sources.stream()
            .flatMap(source -> source.reloadEarly().stream())
            .toArray(CompletableFuture<?>[]::new);
    if (reloads.length == 0) {
      return CompletableFuture.failedFuture(new AuthenticationException(UNTRUSTED));
    }
    if (!awaitingKeys.tryAcquire()) {
      return CompletableFuture.failedFuture(SignatureQueue.busy());
    }
    return CompletableFuture.allOf(reloads)
        .completeOnTimeout(null, KeyLocation.TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
        .whenComplete((done, failure) -> awaitingKeys.release())
        .thenCompose(done -> queue.submit(host, token.length(), () -> true, () -> check(token)));
  }

  private AuthenticationException explain(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (!(cause instanceof AuthenticationException refusal)) {
      // A parser's message would quote the token.
      return new AuthenticationException(MALFORMED);
    }
    return UNTRUSTED.equals(refusal.getMessage()) && !sources.stream().allMatch(KeySource::isLoaded)
        ? new AuthenticationException("the node has not loaded all signing keys yet", RETRY_MILLIS)
        : refusal;
  }

  private Rights check(String token) {
    checks.increment();
    Matcher parts = SIGNED_JWT.matcher(token);
    if (!parts.matches()) {
      throw new AuthenticationException(MALFORMED);
    }
    JsonObject header = decode(parts.group(1));
    if (header.containsKey("crit")) {
      throw new AuthenticationException("the token must have no critical extensions");
    }
    boolean isKeyKnown = false;
    for (KeySource source : sources) {
      for (VerificationKey key : source.keys()) {
        isKeyKnown |= key.isNamedBy(header);
        if (key.matches(header) && key.hasSigned(token)) {
          Rights rights =
              source
                  .rightsOf(decode(parts.group(2)))
                  .trustedWhile(() -> source.keys().contains(key));
          cache.put(token, rights);
          return rights;
        }
      }
    }
    throw new AuthenticationException(isKeyKnown ? "the token's signature is invalid" : UNTRUSTED);
  }

  private static JsonObject decode(String part) {
    return new JsonObject(new String(Base64.getUrlDecoder().decode(part), UTF_8));
  }
}
