package io.phial.node.probe;

import io.netty.util.NetUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.phial.common.LruMap;
import io.phial.node.config.DerivedLimits;
import io.phial.node.limits.FairQueue;
import io.phial.protocol.ProbeResult.Outcome;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Looks names up as curl does: with the system's resolver, and each on a thread of its own, so that
 * a name that hangs delays no other. It never falls back on an earlier answer. Thread-safe.
 */
final class UncachedResolver {
  static final String NO_ANSWER = "no answer from the name server";

  private static final String NO_SUCH_HOST = "no such host";

  /** A lookup outlasts the call that gave up on it, so there are more of them than calls. */
  private static final int THREADS_MAX = DerivedLimits.byHeap(1_200);

  private static final int NAMES_MAX = 16_384;

  /** Blocks, as {@link InetAddress#getAllByName} does. */
  @FunctionalInterface
  interface Resolver {
    InetAddress[] lookUp(String name) throws UnknownHostException;
  }

  /** At most one lookup of a name runs at a time. */
  private static final class Name {
    @Nullable CompletableFuture<List<InetAddress>> lookup;
    volatile String cause = NO_SUCH_HOST;

    /** Never called. A local name server still answers when the routes to these are gone. */
    volatile List<InetAddress> earlier = List.of();
  }

  private final Resolver resolver;
  private final Map<String, Name> names = new LruMap<>(NAMES_MAX);
  private final FairQueue lookups = new FairQueue("lookups of names", THREADS_MAX, 0);
  private final Executor threads =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          10,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          new DefaultThreadFactory("phial-probe-names", true));

  UncachedResolver(Resolver resolver) {
    this.resolver = resolver;
  }

  /** Returns the addresses of a host, on any thread. Fails with {@link ProbeFailure}. */
  synchronized CompletableFuture<List<InetAddress>> resolve(String host, String tenant) {
    InetAddress numeric = NetUtil.createInetAddressFromIpAddressString(host);
    if (numeric != null) {
      return CompletableFuture.completedFuture(List.of(numeric));
    }
    Name name = names.computeIfAbsent(host, first -> new Name());
    if (name.lookup == null || name.lookup.isDone()) {
      var next = new CompletableFuture<List<InetAddress>>();
      name.lookup = next;
      lookups
          .run(tenant, () -> onThread(host, name))
          .onComplete(
              next::complete,
              cause ->
                  next.completeExceptionally(
                      cause instanceof ProbeFailure
                          ? cause
                          : new ProbeFailure(
                              Outcome.NOT_MADE, "this node waits for too many names")));
    }
    return name.lookup;
  }

  private Future<List<InetAddress>> onThread(String host, Name name) {
    Promise<List<InetAddress>> found = Promise.promise();
    threads.execute(
        () -> Future.succeededFuture().map(start -> lookUp(host, name)).onComplete(found));
    return found.future();
  }

  private List<InetAddress> lookUp(String host, Name name) {
    try {
      name.earlier = List.of(resolver.lookUp(host));
      return name.earlier;
    } catch (UnknownHostException e) {
      // Only its words tell EAI_AGAIN from EAI_NONAME. A failure from Java's cache has none.
      String why = String.valueOf(e.getMessage());
      if (!why.equals(host)) {
        name.cause = why.matches(".*(Temporary failure|Try again).*") ? NO_ANSWER : NO_SUCH_HOST;
      }
      boolean isCutOff =
          LocalRouteCheck.isCutOffFrom(name.earlier) || LocalRouteCheck.isCutOffFrom(nameServers());
      throw isCutOff ? LocalRouteCheck.noRoute() : ProbeFailure.noAnswer(name.cause);
    }
  }

  private static List<InetAddress> nameServers() {
    try {
      return Files.readAllLines(Path.of("/etc/resolv.conf"), StandardCharsets.ISO_8859_1).stream()
          .filter(line -> line.matches("nameserver\\s+\\S.*"))
          .map(line -> NetUtil.createInetAddressFromIpAddressString(line.split("\\s+", -1)[1]))
          .filter(Objects::nonNull)
          .toList();
    } catch (IOException e) {
      // Without a file descriptor, this throws. Other systems have no such file.
      LocalRouteCheck.leadTo(InetAddress.getLoopbackAddress());
      return List.of();
    }
  }
}
