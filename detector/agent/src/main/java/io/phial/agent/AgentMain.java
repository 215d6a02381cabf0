package io.phial.agent;

import io.phial.client.NameCache;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;

/** The entry point of {@code phial agent}. */
public final class AgentMain {
  private static final int FAILED = 1;
  private static final int MISUSED = 2;
  private static final long AGAIN_MILLIS = 60_000;

  private AgentMain() {}

  /** Exit codes: 0 ok, 1 run-time failure, 2 bad usage; 143 after SIGTERM, as for any JVM. */
  public static void main(String[] args) throws InterruptedException {
    NameCache.shorten();
    // Keep stalled requests from blocking all others. This property, in seconds, is the only way to
    // set the JDK server's request timeout.
    System.setProperty("sun.net.httpserver.maxReqTime", "2");
    int code = run(Arrays.asList(args), System.getenv(), System.out, System.err);
    System.exit(code);
  }

  static int run(
      List<String> flags, Map<String, String> environment, PrintStream out, PrintStream err)
      throws InterruptedException {
    if (flags.contains("--help") || flags.contains("-h")) {
      out.print(help());
      return 0;
    }
    if (flags.contains("--version") || flags.contains("-V")) {
      out.println(version());
      return 0;
    }
    boolean inPod = environment.containsKey("KUBERNETES_SERVICE_HOST");
    AgentConfig config;
    try {
      config = AgentConfig.load(flags, environment);
    } catch (AgentConfig.Refused e) {
      if (!inPod) {
        e.problems().forEach(err::println);
        return MISUSED;
      }
      while (true) {
        // It never closes its port, because that may answer a readiness probe.
        MisconfiguredAgent.stay(
            e.problems(), e.rest(), err, e.rest().ejects() ? Long.MAX_VALUE : AGAIN_MILLIS);
      }
    }
    Agent agent = null;
    while (agent == null) {
      try {
        agent = new Agent(config, Path.of("/proc"), new Log(err));
      } catch (IOException e) {
        String problem =
            "cannot open a port: "
                + e.getMessage()
                + "; choose another with --port or --health-port";
        if (!inPod) {
          err.println(problem);
          return FAILED;
        }
        MisconfiguredAgent.stay(List.of(problem), config, err, AGAIN_MILLIS);
      }
    }
    runUntilStopped(agent);
    return 0;
  }

  private static void runUntilStopped(Agent agent) throws InterruptedException {
    CountDownLatch stopped = new CountDownLatch(1);
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(() -> {
              agent.close();
              stopped.countDown();
            }));
    agent.start();
    stopped.await();
  }

  // The version comes from the jar's manifest, so unpackaged classes have none.
  static String version() {
    String built = AgentMain.class.getPackage().getImplementationVersion();
    return "phial agent "
        + (built == null ? "development" : built)
        + " (Java "
        + Runtime.version().feature()
        + ")";
  }

  static String help() {
    StringBuilder text = new StringBuilder();
    text.append("Usage: phial agent --node ADDRESS[,...] [OPTIONS]\n");
    text.append(
        "Watches a local program, sends heartbeats on its behalf, and tells it which peers\n");
    text.append(
        "are alive. Without --http, --tcp or --process, the program pushes its own heartbeats\n");
    text.append("with PUT /v1/beat.\n\n");
    for (AgentOption option : AgentOption.values()) {
      text.append("  ").append(option.flag()).append("  (").append(option.environmentName());
      text.append(option.defaultText().isEmpty() ? "" : ", default " + option.defaultText());
      text.append(")\n").append(option.meaning().replaceAll("(.{1,74})(?: |$)", "      $1\n"));
    }
    return text.toString();
  }
}
