package io.phial.agent;

import io.phial.agent.StatusHttpServer.Handler;
import io.phial.client.access.DaemonThreads;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Connects {@link Readiness} to the checks, the nodes and the kubelet. */
final class ReadinessEndpoints implements AutoCloseable {
  private final AgentConfig config;
  private final EjectionRequests requests;
  private final Readiness readiness;
  private final ProbeRunner probe;
  private final DueChecks checks;

  /**
   * Until it gets {@linkplain #onCheck checks}, it asks no node and follows the pod's probe.
   *
   * @param watches those of the agent's checks
   */
  ReadinessEndpoints(AgentConfig config, Path proc, List<ProgramWatch> watches, Log log) {
    this.config = config;
    this.requests = new EjectionRequests(config);
    var lease =
        new EjectionLease(
            config.failures(),
            this::ask,
            task -> DaemonThreads.start("phial-agent-ejection", task),
            System::nanoTime,
            log);
    this.readiness = new Readiness(config.readiness(), lease, System::nanoTime);
    this.probe = new ProbeRunner(config, proc, watches, readiness);
    this.checks = new DueChecks(config);
  }

  private EjectionLease.Grant ask(String state, boolean isEjected) throws IOException {
    return requests.ask(state, isEjected, readiness.probeStatus());
  }

  /** Returns the paths that the kubelet calls. */
  Map<String, Handler> paths() {
    return Map.of("/readyz", Handler.of(readiness::sidecar), "/probe", probe::run);
  }

  void start() {
    probe.start();
  }

  /** Call it from one thread. */
  void onCheck(WatchResult result) {
    if (PreStopHook.hasBegun(config.endingFile())) {
      readiness.endLease();
    } else {
      checks.forEach(() -> readiness.onCheck(result));
    }
  }

  boolean isEjected() {
    return readiness.isEjected();
  }

  @Override
  public void close() {
    probe.close();
    readiness.endLease();
  }
}
