package io.phial.node.cli;

import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * {@code phial agent}: runs the agent in this process. A class loader of its own keeps the node's
 * libraries from it. The launcher and the sidecar start the agent's jar directly, in less memory.
 */
@Command(
    name = "agent",
    description = {
      "Monitor a program, send heartbeats for it, and tell it which peers are alive.",
      "'phial agent --help' lists its options."
    })
final class AgentCommand implements Callable<Integer> {
  private static final String JAR = "phial-agent.jar";

  @Parameters(paramLabel = "OPTION", description = "The agent's options.")
  private List<String> arguments = new ArrayList<>();

  @Override
  public Integer call() throws IOException, ReflectiveOperationException {
    URL[] jars = {jar().toUri().toURL()};
    // It stays open for the agent's shutdown hook.
    ClassLoader loader = new URLClassLoader(jars, ClassLoader.getPlatformClassLoader());
    Thread.currentThread().setContextClassLoader(loader);
    // The agent ends the process itself, with its own exit code.
    loader
        .loadClass("io.phial.agent.AgentMain")
        .getMethod("main", String[].class)
        .invoke(null, (Object) arguments.toArray(String[]::new));
    return Main.OK;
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
