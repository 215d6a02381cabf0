package io.phial.chaos.container;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Uses the docker command to check quickly whether containers can run. */
final class Cli {
  private static final int LIMIT_SECONDS = 15;

  private Cli() {}

  /**
   * Returns why containers cannot run, or empty if they can.
   *
   * @param image of node and agent
   * @param tools the image for fault injection
   * @param cleanerDisabled the value of {@code TESTCONTAINERS_RYUK_DISABLED}
   */
  static Optional<String> missing(String image, String tools, @Nullable String cleanerDisabled) {
    if (!isDone("docker", "version", "--format", "{{.Server.Version}}")) {
      return Optional.of("the docker command cannot reach a container engine");
    }
    for (String needed : List.of(image, tools)) {
      if (!isHere(needed)) {
        return Optional.of("the image " + needed + " is missing: run image/build --local");
      }
    }
    if (!Boolean.parseBoolean(cleanerDisabled)) {
      return Optional.of(
          "the containers are removed by label, so set TESTCONTAINERS_RYUK_DISABLED=true");
    }
    return Optional.empty();
  }

  static boolean isHere(String image) {
    return isDone("docker", "image", "inspect", "--format", "{{.Id}}", image);
  }

  /** False when it fails, takes too long or does not exist. */
  static boolean isDone(String... command) {
    try {
      Process process =
          new ProcessBuilder(command)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      if (process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)) {
        return process.exitValue() == 0;
      }
      process.destroyForcibly();
      return false;
    } catch (IOException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
