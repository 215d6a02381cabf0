package io.phial.node.outbound;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.phial.common.LruMap;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Looks names up as other programs on this machine do, so it follows each change of the resolver.
 * While the name server is slow or away, the last answer stays in use (RFC 8767). Thread-safe.
 */
final class CachingResolver {
  private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final int THREADS_MAX = 32;

  /** More than a node can have receivers. */
  private static final int NAMES_MAX = 16_384;

  /** Blocks, as {@link InetAddress#getAllByName} does. */
  @FunctionalInterface
  interface Resolver {
    InetAddress[] lookUp(String name) throws UnknownHostException;
  }

  /** The name server did not say whether a name exists. */
  static final class NoAnswerException extends UnknownHostException {
    private static final long serialVersionUID = 1;
  }

  private static final class Name {
    /** The latest lookup. At most one runs at a time. */
    @Nullable CompletableFuture<List<InetAddress>> lookup;

    long begunNanos;
    volatile List<InetAddress> known = List.of();
  }

  private final Resolver resolver;
  private final Map<String, Name> names = new LruMap<>(NAMES_MAX);
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          THREADS_MAX,
          THREADS_MAX,
          10,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(NAMES_MAX),
          new DefaultThreadFactory("phial-names", true));

  CachingResolver(Resolver resolver) {
    this.resolver = resolver;
    threads.allowCoreThreadTimeOut(true);
  }

  /**
   * Returns the addresses of a name, on any thread. Fails with {@link UnknownHostException}.
   *
   * @param timeoutMillis that of the whole call. A known name waits for a quarter of it at most.
   */
  synchronized CompletableFuture<List<InetAddress>> resolve(String host, long timeoutMillis) {
    Name name = names.computeIfAbsent(host, first -> new Name());
    long nowNanos = System.nanoTime();
    if (name.lookup == null || (name.lookup.isDone() && nowNanos - name.begunNanos > FRESH_NANOS)) {
      var next = new CompletableFuture<List<InetAddress>>();
      try {
        threads.execute(() -> lookUp(host, name, next));
      } catch (RejectedExecutionException e) {
        next.complete(name.known);
      }
      name.lookup = next;
      name.begunNanos = nowNanos;
    }
    List<InetAddress> known = name.known;
    long runMillis = TimeUnit.NANOSECONDS.toMillis(nowNanos - name.begunNanos);
    long waitMillis = known.isEmpty() ? timeoutMillis * 3 / 4 : timeoutMillis / 4 - runMillis;
    return name.lookup
        .copy()
        .completeOnTimeout(known, waitMillis, TimeUnit.MILLISECONDS)
        .thenCompose(found ->
            found.isEmpty()
                ? CompletableFuture.failedFuture(new NoAnswerException())
                : CompletableFuture.completedFuture(found));
  }

  private void lookUp(String host, Name name, CompletableFuture<List<InetAddress>> lookup) {
    try {
      name.known = List.of(resolver.lookUp(host));
    } catch (UnknownHostException | RuntimeException e) {
      // Only its words tell EAI_AGAIN from EAI_NONAME. A failure from Java's cache has none.
      String why = String.valueOf(e.getMessage());
      boolean isCached = why.equals(host) && !name.known.isEmpty();
      if (!isCached && !why.matches(".*(Temporary failure|Try again).*")) {
        name.known = List.of();
        lookup.completeExceptionally(new UnknownHostException());
      }
    }
    lookup.complete(name.known);
  }
}
