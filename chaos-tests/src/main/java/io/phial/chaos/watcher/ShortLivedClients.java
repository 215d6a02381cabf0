package io.phial.chaos.watcher;

import io.phial.client.Phial;
import io.phial.core.registry.Transport;
import io.phial.core.wire.Endpoint;
import io.phial.demo.DemoException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Starts ten clients per second, each with a new id. Each reports its own death a few seconds after
 * a node has accepted it. So the truth is known without asking a node: one start, then one death.
 */
final class ShortLivedClients implements AutoCloseable {
  static final String PREFIX = "shop/web/";
  private static final int BEATS = 3;
  private static final Duration LIMIT = Duration.ofMinutes(1);

  private final List<Endpoint> nodes;
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Future<String>> lives = new CopyOnWriteArrayList<>();
  private Future<?> starts = CompletableFuture.completedFuture(null);

  ShortLivedClients(List<Endpoint> nodes) {
    this.nodes = nodes;
  }

  void start() {
    starts = timer.scheduleAtFixedRate(this::startOne, 0, 100, TimeUnit.MILLISECONDS);
  }

  private void startOne() {
    String id = PREFIX + lives.size();
    lives.add(threads.submit(() -> live(id)));
  }

  private String live(String id) throws InterruptedException {
    try (Phial client =
        Phial.builder()
            .id(id)
            .nodes(nodes)
            .transport(Transport.TCP)
            .interval(Duration.ofSeconds(1))
            .manual()
            .connect()) {
      long beganNanos = System.nanoTime();
      while (client.status().acknowledged() < BEATS || !client.status().registered()) {
        if (System.nanoTime() - beganNanos > LIMIT.toNanos()) {
          throw new DemoException("no node accepted " + id);
        }
        client.beat();
        Thread.sleep(1_000);
      }
      client.gone("ended by the test");
    }
    return id;
  }

  /** Starts no more clients, waits for the last death and returns all ids. */
  List<String> finish() throws InterruptedException, ExecutionException {
    starts.cancel(false);
    timer.submit(() -> {}).get();
    List<String> ids = new ArrayList<>();
    for (Future<String> life : lives) {
      ids.add(life.get());
    }
    return ids;
  }

  @Override
  public void close() {
    timer.shutdownNow();
    threads.shutdownNow();
  }
}
