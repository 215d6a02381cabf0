package io.phial.agent;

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
   * Logs the problems and serves {@code /livez} for the given time.
   *
   * @param config the partly valid settings, used for the health port
   */
  static void stay(List<String> problems, AgentConfig config, PrintStream err, long millis)
      throws InterruptedException {
    problems.forEach(err::println);
    try (EmbeddedHttpServer server = config.healthPort() == 0 ? null : bind(config)) {
      if (server != null) {
        server.start();
      }
      Thread.sleep(millis);
    } catch (IOException e) {
      err.println("cannot open the health port either: " + e.getMessage());
      Thread.sleep(millis);
    }
  }

  private static EmbeddedHttpServer bind(AgentConfig config) throws IOException {
    InetAddress address = InetAddress.getByName(config.healthBind());
    var server = new EmbeddedHttpServer("phial-agent-standby", address, config.healthPort(), 16);
    server.route("/livez", exchange -> EmbeddedHttpServer.respond(exchange, 200, "standing by\n"));
    return server;
  }
}
