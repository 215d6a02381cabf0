package io.phial.harness;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Runs system commands. */
public final class Tool {
  private static final String LIMIT_SECONDS = "20";
  private static final int OUTPUT_BYTES_MAX = 1 << 20;

  private Tool() {}

  /**
   * Runs a program to its end.
   *
   * @return its standard output and error together
   * @throws IOException when it cannot be started, takes longer than 20 s or fails
   */
  static String run(List<String> command) throws IOException, InterruptedException {
    // Use an external timeout, because reading from a stuck program would block forever.
    List<String> limited = new ArrayList<>(List.of("timeout", "-k", "1", LIMIT_SECONDS));
    limited.addAll(command);
    Process process = new ProcessBuilder(limited).redirectErrorStream(true).start();
    process.getOutputStream().close();
    byte[] output = process.getInputStream().readNBytes(OUTPUT_BYTES_MAX);
    int code = process.waitFor();
    String text = new String(output, StandardCharsets.UTF_8);
    if (code != 0) {
      throw new IOException(
          String.join(" ", command) + " ended with " + code + ": " + text.strip());
    }
    return text;
  }

  /** Runs a command and returns its combined output. */
  public static String run(String... command) throws IOException, InterruptedException {
    return run(List.of(command));
  }
}
