package io.phial.node.auth;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.phial.node.config.StartException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.security.GeneralSecurityException;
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
 * The current keys of one file or URL. It reloads them on its own thread, so a slow provider delays
 * no other source. A failed reload keeps the last keys. Thread-safe.
 */
final class KeySource {
  private static final Logger LOG = LoggerFactory.getLogger(KeySource.class);

  private final String name;
  private final KeyLocation location;
  private final Function<JsonObject, Rights> rights;
  private final Counter changed;
  private final Counter failed;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("phial-keys", true));
  private volatile Set<VerificationKey> keys = Set.of();
  private volatile @Nullable String content;
  private volatile String problem = "";
  private CompletableFuture<?> requested = CompletableFuture.completedFuture(null);
  private long nextRequestNanos = System.nanoTime();

  /** The function {@code rights} interprets the claims of the tokens that these keys signed. */
  KeySource(
      String setting,
      KeyLocation location,
      Function<JsonObject, Rights> rights,
      MeterRegistry meters) {
    this.name = setting + " " + location.name();
    this.location = location;
    this.rights = rights;
    changed = meters.counter("phial.auth.key.reloads", "result", "changed");
    failed = meters.counter("phial.auth.key.reloads", "result", "failed");
  }

  /** A file must be usable now. A provider may be down, so nothing waits for a URL. */
  CompletableFuture<?> start() {
    var unused =
        thread.scheduleWithFixedDelay(this::reload, 0, location.isUrl() ? 60 : 5, TimeUnit.SECONDS);
    return location.isUrl()
        ? CompletableFuture.completedFuture(null)
        : CompletableFuture.runAsync(this::requireKeys, thread);
  }

  private void requireKeys() {
    if (keys.isEmpty()) {
      throw new StartException(
          name
              + " cannot be used: "
              + (isLoaded() ? "it has no public key for signatures" : problem));
    }
  }

  void stop() {
    thread.shutdownNow();
  }

  Set<VerificationKey> keys() {
    return keys;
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

  private void reload() {
    try {
      // Emptying or deleting a file withdraws its keys.
      String next = isLoaded() && location.isGone() ? "{\"keys\":[]}" : location.read();
      if (!next.equals(content)) {
        keys = Set.copyOf(VerificationKey.parse(next));
        content = next;
        changed.increment();
        LOG.info("loaded {} keys={}", name, keys.size());
      }
      problem = "";
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      failed.increment();
      String now =
          e instanceof IllegalArgumentException ? String.valueOf(e.getMessage()) : e.toString();
      if (!now.equals(problem) && !thread.isShutdown() && (isLoaded() || location.isUrl())) {
        LOG.warn("cannot load {}, keeping {} keys: {}", name, keys.size(), now);
      }
      problem = now;
    }
  }
}
