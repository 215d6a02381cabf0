package io.phial.agent;

import com.sun.net.httpserver.HttpExchange;
import io.phial.client.ConnectionStatus;
import java.io.IOException;
import java.net.InetAddress;
import java.util.function.LongSupplier;

/**
 * Serves {@code /livez} and {@code /metrics}. There is no readiness endpoint, because the agent
 * must never take the watched program out of service.
 */
final class HealthServer {
  private static final String TEXT = "text/plain; version=0.0.4; charset=utf-8";

  private final LivenessReporter reporter;
  private final LongSupplier sinceTurnNanos;
  private final long stuckNanos;

  /**
   * Creates the server; {@link #bind} opens the port.
   *
   * @param sinceTurnNanos the time since the watch loop last ran
   * @param stuckNanos the time after which the loop counts as stuck
   */
  HealthServer(LivenessReporter reporter, LongSupplier sinceTurnNanos, long stuckNanos) {
    this.reporter = reporter;
    this.sinceTurnNanos = sinceTurnNanos;
    this.stuckNanos = stuckNanos;
  }

  /** Binds the port. The caller starts and closes the server. */
  EmbeddedHttpServer bind(String address, int port) throws IOException {
    var server =
        new EmbeddedHttpServer("phial-agent-health", InetAddress.getByName(address), port, 16);
    server.route("/livez", this::live);
    server.route("/metrics", this::metrics);
    return server;
  }

  private void live(HttpExchange exchange) throws IOException {
    boolean turns = sinceTurnNanos.getAsLong() < stuckNanos;
    send(exchange, turns ? 200 : 503, turns ? "ok\n" : "the check loop is stuck\n");
  }

  private void metrics(HttpExchange exchange) throws IOException {
    LivenessReporter.Now now = reporter.now();
    HeartbeatSender sender = now.sender();
    ConnectionStatus status = sender == null ? null : sender.status();
    StringBuilder text = new StringBuilder();
    for (LivenessReporter.Phase phase : LivenessReporter.Phase.values()) {
      text.append("phial_agent_app{phase=\"").append(phase).append("\"} ");
      text.append(now.phase() == phase ? 1 : 0).append('\n');
    }
    text.append("phial_agent_app_lives_total ").append(now.lives()).append('\n');
    text.append("phial_agent_registered ");
    text.append(status != null && status.registered() ? 1 : 0).append('\n');
    text.append("phial_agent_beats ").append(status == null ? 0 : status.beats()).append('\n');
    text.append("phial_agent_acknowledged ");
    text.append(status == null ? 0 : status.acknowledged()).append('\n');
    send(exchange, 200, text.toString());
  }

  private static void send(HttpExchange exchange, int status, String text) throws IOException {
    exchange.getResponseHeaders().set("content-type", TEXT);
    EmbeddedHttpServer.respond(exchange, status, text);
  }
}
