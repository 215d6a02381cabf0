package io.phial.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.harness.Poll;
import io.phial.testkit.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts the packaged programs as users do. No library may make Java print a warning. */
class JvmWarningsIT {
  private static final Duration LIMIT = Duration.ofMinutes(4);
  private static final String JAVA =
      Path.of(System.getProperty("java.home"), "bin/java").toString();
  private static final String PHIAL = "../bin/phial";

  private final Map<Process, Path> outputs = new LinkedHashMap<>();

  @TempDir private Path folder;

  @AfterEach
  void stopAllAndReadWhatTheyPrinted() throws Exception {
    for (Process process : List.copyOf(outputs.keySet()).reversed()) {
      process.destroy();
      if (!process.waitFor(Duration.ofMinutes(1))) {
        process.destroyForcibly();
      }
    }
    try (Stream<Path> files = Files.walk(folder)) {
      assertThat(files.filter(file -> file.toString().endsWith(".log")))
          .isNotEmpty()
          .allSatisfy(log ->
              assertThat(read(log))
                  .as(log.toString())
                  .doesNotContain("WARNING:", "VM warning", "[warning]", "SLF4J("));
    }
  }

  @Test
  void shouldRunANodeWithHazelcastItsCommandsAndTheAgent() throws Exception {
    int http = Ports.freePort();
    String url = "http://127.0.0.1:" + http;
    awaitOutput(node("hazelcast", http, PHIAL), "node ready");

    succeed(start(PHIAL, "run", "--node", url, "backup", "--", "true"));
    succeed(start(PHIAL, "check", "--node", url, "backup"));
    succeed(start(PHIAL, "backup", "--node", url, folder.resolve("backup").toString()));
    awaitOutput(
        start(PHIAL, "agent", "--nodes=" + url, "--name=web", "--port=0", "--tcp=" + http),
        "registered");
  }

  /** The launcher allows Unsafe for Hazelcast, which would also hide any other use. */
  @Test
  void shouldRunANodeWithoutHazelcastWithoutAllowingUnsafe() throws Exception {
    awaitOutput(
        node("embedded", Ports.freePort(), JAVA, "-jar", "../detector/node/target/phial.jar"),
        "node ready");
  }

  @Test
  void shouldRunTheDemo() throws Exception {
    awaitOutput(
        start(
            JAVA,
            "-jar",
            "../cluster-demo/target/phial-demo.jar",
            "--nodes=1",
            "--python=none",
            "--port=" + Ports.freePort(),
            "--keep-logs=" + folder.resolve("demo")),
        "quit:");
  }

  @Test
  void shouldRunTheSimulator() throws Exception {
    succeed(
        start(
            JAVA,
            "-jar",
            "target/phial-chaos.jar",
            "check",
            "--sim",
            "--duration=10s",
            "--nodes=1",
            "--faults=none",
            "--clients=steady"));
  }

  private Process node(String view, int http, String... launcher) throws IOException {
    Stream<String> settings =
        Stream.of(
            "cluster.view=" + view,
            "node.bind=127.0.0.1",
            "node.data-dir=" + folder.resolve("data"),
            "http.port=" + http,
            "tcp.port=" + Ports.freePort(),
            "udp.port=" + Ports.freePort(),
            "gossip.port=" + Ports.freePort(),
            "hazelcast.port=" + Ports.freePort(),
            "hazelcast.bus-port=" + Ports.freePort());
    return start(
        Stream.of(Stream.of(launcher), Stream.of("node"), settings.map(it -> "--set=" + it))
            .flatMap(words -> words)
            .toArray(String[]::new));
  }

  private Process start(String... command) throws IOException {
    Path log = folder.resolve(outputs.size() + ".log");
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    // With -Xshare, the launcher takes no time to make a class archive.
    builder.environment().put("JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1 -Xshare:auto");
    Process process = builder.start();
    outputs.put(process, log);
    return process;
  }

  private void succeed(Process process) throws InterruptedException {
    assertThat(process.waitFor(LIMIT)).as("has ended: %s", read(outputs.get(process))).isTrue();
    assertThat(process.exitValue()).as("%s", read(outputs.get(process))).isZero();
  }

  private void awaitOutput(Process process, String text) throws InterruptedException {
    Path log = outputs.get(process);
    Poll.until(LIMIT, () -> !process.isAlive() || read(log).contains(text));
    assertThat(read(log)).contains(text);
  }

  private static String read(Path log) {
    try {
      return Files.readString(log);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
