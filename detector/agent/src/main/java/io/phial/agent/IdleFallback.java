package io.phial.agent;

import io.phial.client.FailedChecks;
import io.phial.client.Phial;
import io.phial.protocol.FailedCheck;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.util.List;

/**
 * Keeps a misconfigured agent running in a pod. A crash-looping sidecar makes its pod unready,
 * which would take the program out of service.
 */
final class IdleFallback {
  private IdleFallback() {}

  /**
   * Logs and reports the problems, and serves {@code /livez} for the given time.
   *
   * @param config the partly valid settings
   */
  static void stay(List<String> problems, AgentConfig config, PrintStream err, long millis)
      throws InterruptedException {
    problems.forEach(err::println);
    try (EmbeddedHttpServer server = config.healthPort() == 0 ? null : bind(config)) {
      if (server != null) {
        server.start();
      }
      keepReporting(problems.get(0), config, err, millis);
    } catch (IOException e) {
      err.println("cannot open the health port either: " + e.getMessage());
      keepReporting(problems.get(0), config, err, millis);
    }
  }

  private static void keepReporting(
      String problem, AgentConfig config, PrintStream err, long millis)
      throws InterruptedException {
    var unregistered = new RegistrationFailureLog(new Log(err), System.nanoTime());
    long pauseMillis = FailedCheckReporter.REPEAT_NANOS / 1_000_000;
    for (long waitedMillis = 0; waitedMillis < millis; waitedMillis += pauseMillis) {
      report(problem, config, unregistered);
      Thread.sleep(pauseMillis);
    }
  }

  /** Lists a sidecar's program as DEAD, because nobody reads the log of a pod that looks well. */
  static void report(String problem, AgentConfig config, RegistrationFailureLog unregistered) {
    if (config.endingFile().isEmpty()) {
      return;
    }
    // The query of a check may hold a secret.
    String cause = "not watched: " + problem.replaceFirst("(?s)\\?.*", "");
    try {
      Phial phial = Agent.plainClient(config).connect();
      if (!FailedChecks.report(phial, new FailedCheck(FailedCheck.State.FAILED, 0, cause))) {
        unregistered.see(phial.status(), System.nanoTime());
      }
    } catch (IllegalArgumentException | IllegalStateException e) {
      // The id or the list of nodes is itself the problem, and the log has that.
    }
  }

  private static EmbeddedHttpServer bind(AgentConfig config) throws IOException {
    InetAddress address = InetAddress.getByName(config.healthBind());
    var server = new EmbeddedHttpServer("phial-agent-standby", address, config.healthPort(), 16);
    server.route("/livez", exchange -> EmbeddedHttpServer.respond(exchange, 200, "standing by\n"));
    return server;
  }
}
