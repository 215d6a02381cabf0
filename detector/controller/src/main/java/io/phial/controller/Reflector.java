package io.phial.controller;

import static io.phial.client.access.NodeApi.encoded;

import io.phial.controller.ApiServerClient.StatusException;
import io.phial.controller.Blindness.Gap;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the cache of one kind current: it lists, and then watches. After a failure, the watch goes
 * on from its last event, so nothing is lost or loaded again. Thread-safe.
 */
final class Reflector<T> implements Runnable {
  /** As in client-go. */
  private static final int PAGE = 500;

  /** A server that has lost etcd still answers pings. So no watch stays with one for long. */
  private static final int TIMEOUTS_PER_WATCH = 3;

  final String kind;
  final ObjectCache<T> cache;
  final AtomicLong lists = new AtomicLong();
  final AtomicLong silences = new AtomicLong();
  final AtomicLong refusals = new AtomicLong();
  private final ApiServerClient api;
  private final String plural;
  private final String path;

  /** From where the watch goes on; empty while a list is needed. */
  private volatile String version = "";

  private volatile long heardNanos;

  /** Null once the server has been heard again. */
  private volatile @Nullable Exception failure;

  /** Takes a prefix such as {@code /apis/apps}. */
  Reflector(ApiServerClient api, String prefix, String kind, ObjectCache<T> cache) {
    this.api = api;
    this.kind = kind;
    this.cache = cache;
    this.plural = kind.toLowerCase(Locale.ROOT) + "s";
    this.path = prefix + "/v1/" + plural;
  }

  /** Returns why the cache is not current, if it is not. */
  Optional<Gap> gap() {
    Exception last = failure;
    if (last != null) {
      return Optional.of(Gap.outage(cause(last)));
    } else if (version.isEmpty()) {
      return Optional.of(
          Gap.own("it is loading the " + plural + " from the Kubernetes API server"));
    }
    // This leaves the time to replace a silent watch.
    return System.nanoTime() - heardNanos > api.timeout().toNanos() * 3 / 2
        ? Optional.of(Gap.outage("the Kubernetes API server is silent about the " + plural))
        : Optional.empty();
  }

  private String cause(Exception e) {
    return switch (e) {
      case StatusException status -> String.valueOf(status.getMessage());
      case IOException _ -> "the Kubernetes API server does not answer";
      default -> "it cannot read the " + plural + " from the Kubernetes API server: " + e;
    };
  }

  /** Kubernetes rejects the token of a pod that it has deleted, even while that pod still runs. */
  boolean isRejected() {
    return failure instanceof StatusException status
        && status.code == HttpURLConnection.HTTP_UNAUTHORIZED;
  }

  /** Runs until its thread is interrupted. */
  @Override
  public void run() {
    Duration least = api.timeout().dividedBy(20);
    Duration pause = least;
    try {
      while (true) {
        long startNanos = System.nanoTime();
        follow();
        // What ends at once is repeated ever more slowly.
        if (System.nanoTime() - startNanos > api.timeout().toNanos()) {
          pause = least;
        } else {
          Thread.sleep(pause);
          pause = pause.compareTo(api.timeout().dividedBy(3)) < 0 ? pause.multipliedBy(2) : pause;
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void follow() throws InterruptedException {
    try {
      if (!version.isEmpty() && isAheadOfServer()) {
        version = "";
      }
      if (version.isEmpty()) {
        list();
      }
      watch();
    } catch (UncheckedIOException e) {
      onFailure(e.getCause());
    } catch (IOException | RuntimeException e) {
      onFailure(e);
    }
  }

  private void onFailure(@Nullable Exception e) {
    if (e instanceof StatusException status && status.code == HttpURLConnection.HTTP_GONE) {
      // The server no longer has the events since that version.
      version = "";
      failure = null;
    } else {
      failure = e;
    }
  }

  /**
   * Reads from etcd, and so fails if the server has lost it. After etcd was restored from a backup,
   * a watch would wait in silence for a version that may never come.
   */
  private boolean isAheadOfServer() throws IOException, InterruptedException {
    String latest = call(() -> api.list(path + "?limit=1", _ -> {})).text("/resourceVersion");
    return (version + " " + latest).matches("\\d+ \\d+")
        && new BigInteger(version).compareTo(new BigInteger(latest)) > 0;
  }

  private void list() throws IOException, InterruptedException {
    lists.incrementAndGet();
    Map<String, ObjectCache.Entry<T>> all = new HashMap<>();
    JsonView metadata;
    String next = "";
    do {
      String page = path + "?limit=" + PAGE + (next.isEmpty() ? "" : "&continue=" + encoded(next));
      metadata = call(() -> api.list(page, it -> all.put(ObjectCache.keyOf(it), cache.read(it))));
      next = metadata.text("/continue");
      onHeard();
    } while (!next.isEmpty());
    if (metadata.text("/resourceVersion").isEmpty()) {
      throw new IllegalStateException("the list has no version");
    }
    cache.replace(all);
    version = metadata.text("/resourceVersion");
  }

  private void watch() throws IOException, InterruptedException {
    var stream = new WatchStream(this::onEvent, this::onHeard);
    long seconds = api.timeout().multipliedBy(TIMEOUTS_PER_WATCH).toSeconds();
    String query =
        "?watch=true&allowWatchBookmarks=true&timeoutSeconds="
            + seconds
            + "&resourceVersion="
            + encoded(version);
    WatchStream.End end = stream.await(call(() -> api.watch(path + query, stream)), api.timeout());
    if (end != WatchStream.End.CLOSED) {
      silences.incrementAndGet();
    }
    if (end == WatchStream.End.NEVER_HEARD) {
      version = "";
    }
  }

  private <R> R call(ApiServerClient.Call<R> call) throws IOException, InterruptedException {
    return ApiServerClient.retry(
        call,
        refusal -> {
          refusals.incrementAndGet();
          failure = refusal;
        });
  }

  private void onEvent(JsonView event) {
    JsonView object = event.at("/object");
    switch (event.text("/type")) {
      case "ADDED", "MODIFIED" -> cache.put(object);
      case "DELETED" -> cache.remove(object);
      case "BOOKMARK" -> {}
      default -> {
        int code = object.number("/code", 0);
        throw new UncheckedIOException(new StatusException(code, object.text("/message"), ""));
      }
    }
    version = object.text("/metadata/resourceVersion");
  }

  private void onHeard() {
    heardNanos = System.nanoTime();
    failure = null;
  }
}
