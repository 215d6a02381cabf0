package io.phial.agent;

import io.phial.agent.StatusHttpServer.Answer;
import io.phial.client.access.DaemonThreads;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Runs the pod's own readiness probe: when the kubelet asks for it, or by the clock if the kubelet
 * has none to ask for. It has its own thread, so it never waits for the nodes. Thread-safe.
 */
final class ProbeRunner implements AutoCloseable {
  private static final Duration UNREADY_PERIOD = Duration.ofSeconds(1);

  private final Readiness readiness;
  private final List<ProgramWatch> watches;
  private final boolean isRouted;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("phial-agent-probe"));
  private CompletableFuture<Answer> latest = CompletableFuture.completedFuture(new Answer(503, ""));
  private long ranNanos;

  ProbeRunner(AgentConfig config, Path proc, List<ProgramWatch> checks, Readiness readiness) {
    this.readiness = readiness;
    PodProbe.Call call = config.readiness().call();
    this.isRouted = call != null;
    this.watches =
        call == null
            ? Agent.watches(config, proc, null)
            : List.of(
                new PortWatch(
                    call.port(), call.path(), call.timeout(), config.refusedIsGone(), call.way()));
    for (ProgramWatch own : watches) {
      for (ProgramWatch check : checks) {
        if (own instanceof PortWatch port && check instanceof PortWatch other) {
          port.shareCallsWith(other);
        }
      }
    }
  }

  void start() {
    if (!isRouted) {
      var _ =
          thread.scheduleAtFixedRate(
              this::runIfDue, 0, UNREADY_PERIOD.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  /** Runs the probe. Callers that come meanwhile share the result, so no queue can grow. */
  synchronized CompletableFuture<Answer> run() {
    if (latest.isDone()) {
      latest =
          CompletableFuture.supplyAsync(
              () -> readiness.onProbe(ProgramWatch.lookAtAll(watches)), thread);
    }
    return latest;
  }

  private void runIfDue() {
    long nowNanos = System.nanoTime();
    long dueNanos = PodReadiness.PERIOD.minus(UNREADY_PERIOD.dividedBy(2)).toNanos();
    if (!readiness.isPassing() || nowNanos - ranNanos >= dueNanos) {
      ranNanos = nowNanos;
      var _ = run();
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
