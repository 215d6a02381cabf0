package io.phial.agent;

import io.phial.agent.StatusHttpServer.Answer;
import io.phial.agent.StatusHttpServer.Handler;
import io.phial.client.FailedChecks;
import io.phial.client.Phial;
import io.phial.protocol.FailedCheck;
import io.phial.protocol.PodIds;
import io.phial.protocol.ProtocolTimes;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a misconfigured agent running in a pod. A crash-looping sidecar makes its pod unready,
 * which would take the program out of service.
 */
final class MisconfiguredAgent {
  private MisconfiguredAgent() {}

  /**
   * Logs and reports the problems, and serves the health port for the given time.
   *
   * @param config the partly valid settings
   */
  static void stay(List<String> problems, AgentConfig config, PrintStream err, long millis)
      throws InterruptedException {
    problems.forEach(err::println);
    try (var readiness =
            config.ejects()
                ? new ReadinessEndpoints(config, Path.of("/proc"), List.of(), new Log(err))
                : null;
        StatusHttpServer server = config.healthPort() == 0 ? null : bind(config, readiness)) {
      if (readiness != null) {
        readiness.start();
      }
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
    long pauseMillis = ProtocolTimes.FAILED_CHECK_REPEAT_NANOS / 1_000_000;
    for (long waitedMillis = 0; waitedMillis < millis; waitedMillis += pauseMillis) {
      report(problem, config, unregistered);
      Thread.sleep(pauseMillis);
    }
  }

  /**
   * Registers a sidecar's program as DEAD, because nobody reads the log of a pod that looks well.
   * Not so for a Job, whose success would then page.
   */
  static void report(String problem, AgentConfig config, RegistrationFailureLog unregistered) {
    if (config.endingFile().isEmpty() || config.isJob()) {
      return;
    }
    // The query of a check may hold a secret.
    String cause = PodIds.NOT_WATCHED + problem.replaceFirst("(?s)\\?.*", "");
    try {
      Phial phial = Agent.plainClient(config).connect();
      if (!FailedChecks.report(phial, new FailedCheck(FailedCheck.State.FAILED, 0, cause))) {
        unregistered.see(phial.status(), System.nanoTime());
      }
    } catch (IllegalArgumentException | IllegalStateException e) {
      // The id or the list of nodes is itself the problem, and the log has that.
    }
  }

  private static StatusHttpServer bind(AgentConfig config, @Nullable ReadinessEndpoints readiness)
      throws IOException {
    Map<String, Handler> paths = new HashMap<>(readiness == null ? Map.of() : readiness.paths());
    paths.put("/livez", Handler.of(() -> new Answer(200, "standing by\n")));
    return new StatusHttpServer(config.healthBind(), config.healthPort(), paths);
  }
}
