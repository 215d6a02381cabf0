package io.phial.agent;

import io.phial.agent.StatusHttpServer.Answer;
import io.phial.agent.StatusHttpServer.Handler;
import io.phial.client.ConnectionStatus;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code /livez} and {@code /metrics}. It serves the paths of readiness only with {@code
 * --eject}, because otherwise the agent must never take the watched program out of service.
 */
final class HealthServer {
  private final LivenessReporter reporter;
  private final @Nullable ReadinessEndpoints readiness;
  private final LongSupplier sinceTurnNanos;
  private final long stuckNanos;

  /**
   * Creates the server; {@link #bind} opens the port.
   *
   * @param sinceTurnNanos the time since the watch loop last ran
   * @param stuckNanos the time after which the loop counts as stuck
   */
  HealthServer(
      LivenessReporter reporter,
      @Nullable ReadinessEndpoints readiness,
      LongSupplier sinceTurnNanos,
      long stuckNanos) {
    this.readiness = readiness;
    this.reporter = reporter;
    this.sinceTurnNanos = sinceTurnNanos;
    this.stuckNanos = stuckNanos;
  }

  /** Binds the port. The caller starts and closes the server. */
  StatusHttpServer bind(String address, int port) throws IOException {
    Map<String, Handler> paths = new HashMap<>(readiness == null ? Map.of() : readiness.paths());
    paths.put("/livez", Handler.of(this::live));
    paths.put("/metrics", Handler.of(this::metrics));
    return new StatusHttpServer(address, port, paths);
  }

  private Answer live() {
    boolean turns = sinceTurnNanos.getAsLong() < stuckNanos;
    return turns ? new Answer(200, "ok\n") : new Answer(503, "the check loop is stuck\n");
  }

  private Answer metrics() {
    LivenessReporter.Status now = reporter.now();
    HeartbeatSender sender = now.sender();
    ConnectionStatus status = sender == null ? null : sender.status();
    StringBuilder text = new StringBuilder();
    for (LivenessReporter.Phase phase : LivenessReporter.Phase.values()) {
      text.append("phial_agent_app{phase=\"").append(phase).append("\"} ");
      text.append(now.phase() == phase ? 1 : 0).append('\n');
    }
    text.append("phial_agent_app_lives_total ").append(now.incarnations()).append('\n');
    text.append("phial_agent_registered ");
    text.append(status != null && status.registered() ? 1 : 0).append('\n');
    text.append("phial_agent_beats ").append(status == null ? 0 : status.beats()).append('\n');
    text.append("phial_agent_acknowledged ");
    text.append(status == null ? 0 : status.acknowledged()).append('\n');
    text.append("phial_agent_ejected ");
    text.append((readiness != null && readiness.isEjected()) ? 1 : 0).append('\n');
    return new Answer(200, text.toString());
  }
}
