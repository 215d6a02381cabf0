package io.phial.agent;

import static io.phial.testkit.Ports.freePort;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Calls an agent that reaches no node, as the kubelet does. */
@Timeout(60)
class ReadinessEndpointsTest {
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  private final int port = freePort();
  private final int health = freePort();
  private final Semaphore probed = new Semaphore(0);
  private volatile CompletableFuture<Integer> ready = CompletableFuture.completedFuture(200);

  ReadinessEndpointsTest() throws IOException {}

  @Test
  void shouldPassOnTheAnswerOfThePodsOwnProbeAndBlockNoOtherPath() throws Exception {
    HttpServer program = program();
    try (Agent _ = agent("3 1 HTTP localhost " + port + " 50 /ready")) {
      assertThat(status("/probe").get()).isEqualTo(200);
      ready = new CompletableFuture<>();
      CompletableFuture<Integer> waiting = status("/probe");
      probed.acquire(2);
      assertThat(status("/readyz").get()).isEqualTo(200);
      assertThat(waiting).isNotDone();
      ready.complete(500);
      assertThat(waiting.get()).isEqualTo(503);
    } finally {
      program.stop(0);
    }
  }

  @Test
  void shouldBeReadyWhileItsProgramRunsIfTheKubeletHasNoProbe() throws Exception {
    try (Agent _ = agent("")) {
      for (int start = 0; start < 2; start++) {
        awaitReadiness(503);
        HttpServer program = program();
        awaitReadiness(200);
        program.stop(0);
      }
    }
  }

  @Test
  void shouldLetTheProgramStartOnceThePortIsOpenOrInTheEnd() throws Exception {
    assertThat(StartupProbe.await("127.0.0.1", port, Duration.ofMillis(100))).isFalse();
    HttpServer open = program();
    assertThat(StartupProbe.await("127.0.0.1", port, Duration.ofMinutes(1))).isTrue();
    open.stop(0);
  }

  @Test
  void shouldMakeOneCallForACheckAndAProbeAtTheSameTime() throws Exception {
    HttpServer program = program();
    ready = new CompletableFuture<>();
    var check = new PortWatch(port, "/ready", Duration.ofMinutes(1), true, PodProbe.NONE);
    var probe = new PortWatch(port, "/ready", Duration.ofMinutes(1), true, PodProbe.NONE);
    probe.shareCallsWith(check);
    Thread.startVirtualThread(check::look);
    probed.acquire();
    var result = new FutureTask<>(probe::look);
    Thread prober = Thread.ofPlatform().start(result);
    while (prober.getState() != Thread.State.WAITING && probed.availablePermits() == 0) {
      Thread.onSpinWait();
    }
    ready.complete(200);
    assertThat(result.get().is(WatchResult.State.ALIVE)).isTrue();
    assertThat(probed.availablePermits()).isZero();
    program.stop(0);
  }

  private Agent agent(String probe) throws Exception {
    var config =
        AgentConfig.load(
            List.of(
                "--node=127.0.0.1:1",
                "--name=shop/web/a",
                "--http=" + port + "/check",
                "--eject=true",
                "--port=0",
                "--health-port=" + health),
            Map.of("POD_READINESS", probe));
    var log = new Log(new PrintStream(OutputStream.nullOutputStream()));
    var agent = new Agent(config, Path.of("/proc"), log);
    agent.start();
    return agent;
  }

  private HttpServer program() throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext("/check", exchange -> EmbeddedHttpServer.respond(exchange, 200, "-"));
    server.createContext(
        "/ready",
        exchange -> {
          probed.release();
          EmbeddedHttpServer.respond(exchange, ready.join(), "-");
        });
    server.start();
    return server;
  }

  private void awaitReadiness(int status) throws Exception {
    while (status("/readyz").get() != status) {
      LockSupport.parkNanos(20_000_000);
    }
  }

  private CompletableFuture<Integer> status(String path) {
    var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + health + path)).build();
    return HTTP.sendAsync(request, HttpResponse.BodyHandlers.discarding())
        .thenApply(HttpResponse::statusCode);
  }
}
