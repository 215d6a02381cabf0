package io.phial.agent;

import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.util.List;

/**
 * Takes the place of an agent that cannot work, in a pod: a sidecar that ends is started over and
 * over, and its pod is not ready meanwhile, which takes the program out of service.
 */
final class IdleFallback {
  private IdleFallback() {}

  /**
   * Tells what is wrong, and answers {@code /livez} for a while.
   *
   * @param config whose health port is as good as can be known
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
      err.println("nor can the health port be opened: " + e.getMessage());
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
