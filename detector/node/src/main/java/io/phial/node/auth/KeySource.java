package io.phial.node.auth;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.phial.common.Nanos;
import io.phial.node.config.AuthSettings;
import io.phial.node.config.StartException;
import io.phial.node.outbound.OutboundHttp;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The current keys of one file, URL or issuer. It reloads them on its own thread, so a slow
 * provider delays no other source. A failed reload keeps the last keys. Thread-safe.
 */
final class KeySource {
  private static final Logger LOG = LoggerFactory.getLogger(KeySource.class);

  private static final long FILE_SECONDS = 5;

  /** A URL is reloaded within a minute, although that waits for the next turn of the timer. */
  private static final long URL_NANOS = Nanos.MINUTE - FILE_SECONDS * Nanos.SECOND;

  private final String name;
  private final KeyLocation location;
  private final String issuer;
  private final Function<JsonObject, Rights> rights;
  private final OutboundHttp http;
  private final Counter changed;
  private final Counter failed;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("phial-keys", true));
  private volatile Set<VerificationKey> keys = Set.of();
  private volatile Map<String, String> skipped = Map.of();
  private volatile @Nullable String content;
  private volatile String problem = "";
  private CompletableFuture<?> requested = CompletableFuture.completedFuture(null);
  private long dueNanos = System.nanoTime();
  private long nextRequestNanos = System.nanoTime();

  /**
   * Creates a source without reading it.
   *
   * @param issuer the only issuer that these keys may sign for, or empty for any. If it is also the
   *     location, the keys are discovered
   * @param rights interprets the claims of the tokens that these keys signed
   */
  private KeySource(
      String name,
      KeyLocation location,
      String issuer,
      Function<JsonObject, Rights> rights,
      OutboundHttp http,
      MeterRegistry meters) {
    this.name = name;
    this.location = location;
    this.issuer = issuer;
    this.rights = rights;
    this.http = http;
    changed = meters.counter("phial.auth.key.reloads", "result", "changed");
    failed = meters.counter("phial.auth.key.reloads", "result", "failed");
  }

  /** Returns the configured sources. Service accounts come first, as they get the fewest rights. */
  static List<KeySource> all(Vertx vertx, AuthSettings settings, MeterRegistry meters) {
    var http =
        new OutboundHttp(
            vertx, new HttpClientOptions().setConnectTimeout(KeyLocation.TIMEOUT_MILLIS));
    List<KeySource> all = new ArrayList<>();
    if (!settings.kubernetesJwks().isEmpty()) {
      KeyLocation keys = KeyLocation.inKubernetes(settings.kubernetesJwks());
      String name = "auth.kubernetes-jwks " + keys;
      all.add(
          new KeySource(
              name, keys, "", claims -> TokenClaims.ofKubernetes(claims, settings), http, meters));
    }
    Function<JsonObject, Rights> declared = claims -> TokenClaims.declared(claims, settings);
    for (String item : settings.issuers()) {
      String[] parts = item.split("=", 2);
      KeyLocation keys = new KeyLocation(parts[parts.length - 1], null);
      all.add(new KeySource("auth.issuers " + parts[0], keys, parts[0], declared, http, meters));
    }
    String issuer = settings.issuers().isEmpty() ? "" : TokenClaims.PHIAL;
    for (String item : settings.jwks()) {
      KeyLocation keys = new KeyLocation(item, null);
      all.add(new KeySource("auth.jwks " + keys, keys, issuer, declared, http, meters));
    }
    return all;
  }

  /** A file must be usable now. A provider may be down, so nothing waits for a URL. */
  CompletableFuture<?> start() {
    var _ = thread.scheduleWithFixedDelay(this::reloadIfDue, 0, FILE_SECONDS, TimeUnit.SECONDS);
    return location.isUrl()
        ? CompletableFuture.completedFuture(null)
        : CompletableFuture.runAsync(this::requireKeys, thread);
  }

  private void requireKeys() {
    if (keys.isEmpty()) {
      throw new StartException(name + " cannot be used: " + problem);
    }
  }

  void stop() {
    thread.shutdownNow();
  }

  Set<VerificationKey> keys() {
    return keys;
  }

  boolean signsFor(String claimedIssuer) {
    return issuer.isEmpty() || issuer.equals(claimedIssuer);
  }

  /** Returns why the key with this id was skipped, or null. */
  @Nullable String flawOf(String keyId) {
    return skipped.get(keyId);
  }

  /** Says why the last reload failed or found no key, and what that means for tokens. */
  Optional<String> problem() {
    String effect = keys.isEmpty() ? "refuses its tokens" : "keeps what it loaded last";
    return Optional.of(problem)
        .filter(cause -> !cause.isEmpty())
        .map(cause -> "cannot load the keys of " + name + ": " + cause + "; this node " + effect);
  }

  boolean isLoaded() {
    return content != null;
  }

  Rights rightsOf(JsonObject claims) {
    return rights.apply(claims);
  }

  /** Reloads ahead of schedule. Returns empty if that was done a moment ago. */
  synchronized Optional<CompletableFuture<?>> reloadEarly() {
    if (requested.isDone()) {
      long nowNanos = System.nanoTime();
      if (nowNanos - nextRequestNanos < 0) {
        return Optional.empty();
      }
      long gapMillis = !location.isUrl() ? 100 : isLoaded() ? 5_000 : 1_000;
      nextRequestNanos = nowNanos + gapMillis * 1_000_000;
      requested = CompletableFuture.runAsync(this::reload, thread);
    }
    return Optional.of(requested);
  }

  /** A URL is read once a minute while it works, and otherwise as often as a file. */
  private void reloadIfDue() {
    if (System.nanoTime() - dueNanos >= 0) {
      reload();
    }
  }

  private void reload() {
    String step = "";
    try {
      KeyLocation source = location;
      if (location.isUrl() && location.name().equals(issuer)) {
        step = AuthSettings.DISCOVERY_PATH + ": ";
        source = location.discover(http);
        step = "jwks_uri at " + source + ": ";
      }
      // Emptying or deleting a file withdraws its keys.
      String next = isLoaded() && location.isGone() ? "{\"keys\":[]}" : source.read(http);
      if (!next.equals(content)) {
        Map<String, String> flaws = new HashMap<>();
        keys = Set.copyOf(VerificationKey.parse(next, flaws));
        skipped = flaws;
        content = next;
        changed.increment();
        LOG.info("loaded {} keys={}", name, keys.size());
      }
      problem = keys.isEmpty() ? "it has no public key for signatures" : "";
    } catch (IOException | RuntimeException e) {
      failed.increment();
      boolean isOurs = e instanceof IllegalArgumentException || e.getClass() == IOException.class;
      String now = AuthenticationException.oneLine(step + (isOurs ? e.getMessage() : e.toString()));
      if (!now.equals(problem) && !thread.isShutdown() && (isLoaded() || location.isUrl())) {
        LOG.warn("cannot load {}, keeping {} keys: {}", name, keys.size(), now);
      }
      problem = now;
    }
    dueNanos = System.nanoTime() + (location.isUrl() && problem.isEmpty() ? URL_NANOS : 0);
  }
}
