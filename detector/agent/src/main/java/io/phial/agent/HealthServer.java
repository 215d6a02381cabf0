package io.phial.agent;

import io.phial.agent.StatusHttpServer.Answer;
import io.phial.client.ConnectionStatus;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code /livez} and {@code /metrics}. It serves {@code /readyz} only with {@code --eject},
 * because otherwise the agent must never take the watched program out of service.
 */
final class HealthServer {
  private final LivenessReporter reporter;
  private final @Nullable EjectionLease ejection;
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
      @Nullable EjectionLease ejection,
      LongSupplier sinceTurnNanos,
      long stuckNanos) {
    this.ejection = ejection;
    this.reporter = reporter;
    this.sinceTurnNanos = sinceTurnNanos;
    this.stuckNanos = stuckNanos;
  }

  /** Binds the port. The caller starts and closes the server. */
  StatusHttpServer bind(String address, int port) throws IOException {
    Map<String, Supplier<Answer>> paths =
        new HashMap<>(Map.of("/livez", this::live, "/metrics", this::metrics));
    EjectionLease own = ejection;
    if (own != null) {
      paths.put("/readyz", () -> ready(own));
    }
    return new StatusHttpServer(address, port, paths);
  }

  Answer ready(EjectionLease own) {
    return (reporter.isDraining() || (reporter.hasStarted() && !own.isDelayed()))
        ? new Answer(own.isEjected() ? 503 : 200, own.note() + "\n")
        : new Answer(503, "not started\n");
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
    text.append((ejection != null && ejection.isEjected()) ? 1 : 0).append('\n');
    return new Answer(200, text.toString());
  }
}
