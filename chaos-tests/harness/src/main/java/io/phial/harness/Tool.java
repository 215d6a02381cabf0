package io.phial.harness;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Runs system commands. */
public final class Tool {
  private static final Duration LIMIT = Duration.ofSeconds(20);
  private static final Duration WATCHED_FROM = Duration.ofMinutes(2);
  private static final int OUTPUT_BYTES_MAX = 1 << 24;

  /** A condition whose check may fail. */
  @FunctionalInterface
  interface Check {
    boolean holds() throws IOException, InterruptedException;
  }

  private Tool() {}

  /** Like {@link Poll#until}, but a failed check ends the wait. */
  static boolean await(Duration limit, Check check) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    while (!check.holds()) {
      if (System.nanoTime() - startNanos > limit.toNanos()) {
        return false;
      }
      Thread.sleep(20);
    }
    return true;
  }

  /** Runs an action for a caller that cannot throw {@link InterruptedException}. */
  static void perform(Fault.Action action) throws IOException {
    try {
      action.run();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  /**
   * How a program ended.
   *
   * @param exitCode 124 or 137 if it ran out of time, 127 if it does not exist
   * @param output the first 16 MiB of its standard output and error together
   */
  public record Result(int exitCode, String output) {}

  /** Runs a program until it ends or the time is up, with empty input. */
  public static Result attempt(Duration limit, List<String> command)
      throws IOException, InterruptedException {
    // Use an external timeout, because reading from a stuck program would block forever.
    List<String> limited = new ArrayList<>(List.of("timeout", "-k", "1"));
    limited.add(Double.toString(limit.toMillis() / 1e3));
    limited.addAll(command);
    Process process = new ProcessBuilder(limited).redirectErrorStream(true).start();
    process.getOutputStream().close();
    // Ctrl-C does not reach the process group of timeout, so a warden watches the long programs.
    try (Warden warden = limit.compareTo(WATCHED_FROM) >= 0 ? Warden.start() : null) {
      if (warden != null) {
        warden.add(process.pid());
      }
      byte[] output = process.getInputStream().readNBytes(OUTPUT_BYTES_MAX);
      int exitCode = process.waitFor();
      if (warden != null) {
        warden.drop(process.pid());
      }
      return new Result(exitCode, new String(output, StandardCharsets.UTF_8));
    }
  }

  /**
   * Runs a program to its end.
   *
   * @return its standard output and error together
   * @throws IOException when it cannot be started, takes longer than 20 s or fails
   */
  public static String run(List<String> command) throws IOException, InterruptedException {
    Result result = attempt(LIMIT, command);
    if (result.exitCode() != 0) {
      throw new IOException(
          String.join(" ", command)
              + " ended with "
              + result.exitCode()
              + ": "
              + result.output().strip());
    }
    return result.output();
  }

  /** Runs a command and returns its combined output. */
  public static String run(String... command) throws IOException, InterruptedException {
    return run(List.of(command));
  }

  /** Starts a program that may outlive this one, such as a browser, and discards its output. */
  public static void launch(List<String> command) throws IOException {
    new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
        .start();
  }
}
