package io.phial.node.cli;

import io.phial.node.config.Settings;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * {@code phial agent}: runs the agent as a child process and exits with it. A separate process
 * keeps Hazelcast and Vert.x off the agent's class path. The image starts the agent's jar directly.
 */
@Command(
    name = "agent",
    description = {
      "Monitor a program, send heartbeats for it, and tell it which peers are alive.",
      "'phial agent --help' lists its options."
    })
final class AgentCommand implements Callable<Integer> {
  private static final String JAR = "phial-agent.jar";
  private static final List<String> JVM =
      List.of("-XX:+UseSerialGC", "-Xmx24m", "-Xss256k", "-XX:TieredStopAtLevel=1");
  private static final long STOP_SECONDS = 15;

  @Parameters(paramLabel = "OPTION", description = "The agent's options.")
  private List<String> arguments = new ArrayList<>();

  @Override
  public Integer call() throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(JVM);
    command.addAll(List.of("-Dphial.agent.child=true", "-jar", jar().toString()));
    command.addAll(arguments);
    // The agent ends when this pipe closes, as it does if this process is killed.
    ProcessBuilder builder =
        new ProcessBuilder(command).inheritIO().redirectInput(ProcessBuilder.Redirect.PIPE);
    passDefaults(builder.environment());
    Process agent = builder.start();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> end(agent)));
    return agent.waitFor();
  }

  /** Gives the agent the nodes, token and CA file of the other commands, unless it has its own. */
  static void passDefaults(Map<String, String> environment) {
    boolean hasToken = environment.containsKey("PHIAL_AGENT_TOKEN");
    for (String name : hasToken ? List.of("CA_FILE") : List.of("CA_FILE", "TOKEN", "TOKEN_FILE")) {
      environment.putIfAbsent("PHIAL_AGENT_" + name, environment.getOrDefault("PHIAL_" + name, ""));
    }
    environment.computeIfAbsent("PHIAL_AGENT_NODES", name -> environment.get(NodeOption.VARIABLE));
    String token = environment.get("PHIAL_AGENT_TOKEN");
    Settings.removeSecrets(environment);
    environment.put("PHIAL_AGENT_TOKEN", token);
  }

  // Stop the agent gracefully so that it can send its goodbye.
  private static void end(Process agent) {
    agent.toHandle().destroy(); // Process.destroy would also close the pipe.
    try {
      if (!agent.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
        agent.destroyForcibly();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Finds the agent's jar next to this jar or in the build directory. */
  private static Path jar() throws IOException {
    try {
      Path own =
          Path.of(AgentCommand.class.getProtectionDomain().getCodeSource().getLocation().toURI());
      for (String place : List.of(JAR, "../../agent/target/" + JAR)) {
        if (Files.isRegularFile(own.resolveSibling(place))) {
          return own.resolveSibling(place).normalize();
        }
      }
      throw new IOException(JAR + " must be beside " + own);
    } catch (URISyntaxException e) {
      throw new IOException("cannot determine the path of phial.jar", e);
    }
  }
}
