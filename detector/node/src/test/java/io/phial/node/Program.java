package io.phial.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A third-party program and its child processes. The test is skipped if it is not installed. */
public final class Program implements AutoCloseable {
  static final String PYTHON = "/usr/bin/python3";

  private final Process process;
  private final Path output;

  private Program(Process process, Path output) {
    this.process = process;
    this.output = output;
  }

  /** Skips the test if the program is missing, and names the Debian package to install. */
  public static void need(String program, String debianPackage) {
    boolean found =
        Stream.of(System.getenv("PATH").split(":", -1))
            .anyMatch(directory -> Files.isExecutable(Path.of(directory).resolve(program)));
    assumeTrue(found, program + " is missing: apt install " + debianPackage);
  }

  /** Skips the test unless Debian's Python has the module. */
  static void needModule(String module, String debianPackage)
      throws IOException, InterruptedException {
    need(PYTHON, "python3-minimal");
    try (Program asked = start(List.of(PYTHON, "-c", "import " + module))) {
      assumeTrue(asked.exit() == 0, module + " is missing: apt install " + debianPackage);
    }
  }

  /** Starts the program in its own process group, so that signals also reach its children. */
  public static Program start(List<String> command) throws IOException {
    List<String> grouped = new ArrayList<>(List.of("setsid"));
    grouped.addAll(command);
    Path output = Files.createTempFile("phial-program", ".out");
    Process process =
        new ProcessBuilder(grouped)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    return new Program(process, output);
  }

  int exit() throws InterruptedException {
    assertThat(process.waitFor(30, TimeUnit.SECONDS)).as("ends: " + output()).isTrue();
    return process.exitValue();
  }

  String output() {
    try {
      return Files.readString(output, StandardCharsets.UTF_8);
    } catch (IOException e) {
      return e.toString();
    }
  }

  /** Sends a signal to the whole group. */
  void signal(String name) throws IOException, InterruptedException {
    new ProcessBuilder("sh", "-c", "kill -s " + name + " -- -" + process.pid()).start().waitFor();
  }

  @Override
  public void close() {
    try {
      signal("KILL");
      process.waitFor(10, TimeUnit.SECONDS);
      Files.deleteIfExists(output);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
