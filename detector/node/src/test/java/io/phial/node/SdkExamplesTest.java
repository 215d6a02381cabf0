package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.NodeFixture.untilLast;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.client.JobRun;
import io.phial.client.Phial;
import io.phial.client.watch.PhialWatcher;
import io.phial.client.watch.WatchedClient;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.internal.VertxInternal;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ForkJoinPool;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Runs the examples of docs/reference/sdk.md. PagesTest checks that the page has this text. */
class SdkExamplesTest {
  private static PhialNode node;

  private String[] nodes = {node.info().udp().toString()};

  @BeforeAll
  static void start() throws Exception {
    node = new PhialNode(config("n1", Map.of("clients.grace-min", "25s")), "test");
    await(node.start());
  }

  @AfterAll
  static void stop() throws Exception {
    await(node.stop());
  }

  @Test
  void shouldBeatWhileItWorks() throws Exception {
    Phial.connect("worker-7", nodes).run(() -> work());

    untilLast(node, "worker-7", "LEFT");
  }

  private static void work() throws Exception {
    untilLast(node, "worker-7", "ALIVE");
  }

  @Test
  void shouldWatchACheckedService() throws Exception {
    ExecutorService requestPool = ForkJoinPool.commonPool();
    List<String> failed = new CopyOnWriteArrayList<>();
    String[] apis = {node.info().http().toString()};
    Phial phial =
        Phial.builder()
            .id("shop/web/7")
            .nodes(nodes)
            .healthyWhen(() -> requestPool.submit(() -> true).get())
            .payload("10.0.0.7:9000")
            .connect();
    untilLast(node, "shop/web/7", "ALIVE");

    PhialWatcher watcher = PhialWatcher.connect(apis);
    watcher.onDead("shop/web/", change -> failed.add(change.id()));
    List<WatchedClient> healthiest = watcher.pick("shop/web/", 2).join();

    try (watcher) {
      assertThat(healthiest).extracting(WatchedClient::id).containsExactly("shop/web/7");
      until("the stream", () -> watcher.status().connected());
      boolean maySleep = phial.quietUntil(Instant.now().plusSeconds(600));
      assertThat(maySleep).isTrue();
      phial.gone("disk full");
      until("the listener", () -> failed.contains("shop/web/7"));
    }
  }

  @Test
  void shouldReportAJob() throws Exception {
    nodes = new String[] {node.info().tcp().toString()};
    int exitCode = 2;

    JobRun run =
        Phial.builder()
            .id("backup")
            .nodes(nodes)
            .cron("0 3 * * *", ZoneId.of("Europe/Berlin"))
            .grace(Duration.ofMinutes(30))
            .startRun();
    // ... do the work ...
    run.end(exitCode);

    untilLast(node, "backup", "DEAD");
  }

  @Test
  void shouldNoticeOneBlockedEventLoopOfMany() throws Exception {
    Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(4));
    Callable<Boolean> loopsRun =
        () -> {
          for (var loop : ((VertxInternal) vertx).nettyEventLoopGroup()) {
            loop.submit(() -> {}).get();
          }
          return true;
        };
    Phial phial = Phial.builder().id("shop/api/1").nodes(nodes).healthyWhen(loopsRun).connect();

    var released = new CompletableFuture<Boolean>();
    try (phial) {
      untilLast(node, "shop/api/1", "ALIVE");
      vertx.runOnContext(ignored -> released.join());
      untilLast(node, "shop/api/1", "DEAD");
      released.complete(true);
      untilLast(node, "shop/api/1", "ALIVE");
    } finally {
      released.complete(true);
      await(vertx.close());
    }
  }

  /** Only compiled. ProtectedClientsTest runs these options. */
  static Phial connectProtected() {
    Phial client =
        Phial.builder()
            .id("shop/web/7")
            .nodes("tls://phial.example.com:7443")
            .tokenFile(Path.of("/run/secrets/phial-token"))
            .caFile(Path.of("/etc/phial/ca.crt"))
            .connect();
    return client;
  }
}
