package io.phial.node.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests streams, signals and exit codes with the command in a separate process. */
@Timeout(120)
class NodeProcessTest {
  @TempDir Path folder;

  private final List<Process> processes = new ArrayList<>();

  @AfterEach
  void end() {
    processes.forEach(Process::destroyForcibly);
  }

  private Process start(String... args) throws IOException {
    return start(builder -> {}, args);
  }

  private Process start(Consumer<ProcessBuilder> change, String... args) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx64m",
                // A locale with its own digits must change nothing.
                "-Duser.language=ar",
                "-Duser.country=EG",
                "-cp",
                System.getProperty("java.class.path"),
                PuppetMain.class.getName()));
    command.addAll(List.of(args));
    var builder = new ProcessBuilder(command).redirectError(folder.resolve("stderr").toFile());
    change.accept(builder);
    Process process = builder.start();
    processes.add(process);
    return process;
  }

  private String errors() throws IOException {
    return Files.readString(folder.resolve("stderr"));
  }

  private static void signal(Process process, String name) throws Exception {
    Process kill = new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid()).start();
    assertThat(kill.waitFor(10, TimeUnit.SECONDS)).isTrue();
  }

  private static int code(Process process) throws InterruptedException {
    assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    return process.exitValue();
  }

  /**
   * Skips the test if the signal is ignored, as under nohup or in a background shell job. Child
   * processes inherit ignored signals, and Java does not handle them.
   */
  private static void assumeNotIgnored(int signal) throws IOException {
    Path status = Path.of("/proc/self/status");
    if (!Files.exists(status)) {
      return;
    }
    for (String line : Files.readAllLines(status)) {
      if (line.startsWith("SigIgn:")) {
        long ignored = Long.parseUnsignedLong(line.substring(7).strip(), 16);
        assumeTrue(
            (ignored >>> (signal - 1) & 1) == 0,
            "signal " + signal + " is ignored in whatever started this test");
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"TERM,15", "INT,2"})
  void shouldStopGracefullyOnASignal(String name, int number) throws Exception {
    assumeNotIgnored(number);
    Process process =
        start(
            "node", "--print-events", "--log-format", "json", "--alert-to", "http://127.0.0.1:9/");
    try (BufferedReader out = process.inputReader(StandardCharsets.UTF_8)) {
      assertThat(out.readLine()).startsWith("{\"at\":1,\"kind\":\"client\",\"id\":\"c1\"");
      // The ready line is logged before the first event.
      assertThat(errors())
          .contains("\"message\":\"node ready\"", "\"http\":\"127.0.0.1:4\"")
          .contains("\"page\":\"http://127.0.0.1:4/\"")
          .doesNotContain("WARN");
      signal(process, name);
      assertThat(code(process)).isZero();
      assertThat(out.readLine()).isNull();
    }
    assertThat(errors()).contains("\"message\":\"node stopped\"");
  }

  @Test
  void shouldEndAtOnceOnASecondSignal() throws Exception {
    Process process = start("node", "--print-events", "--id", "stubborn");
    try (BufferedReader out = process.inputReader(StandardCharsets.UTF_8)) {
      assertThat(out.readLine()).isNotNull();
      signal(process, "TERM");
      while (!errors().contains("node stopping")) {
        TimeUnit.MILLISECONDS.sleep(10);
      }
      signal(process, "TERM");
      assertThat(code(process)).isEqualTo(128 + 15);
    }
  }

  @Test
  void shouldExitWithTwoAndOneLineOnBadConfiguration() throws Exception {
    Process process = start("node", "--gossip-port", "70000");

    assertThat(code(process)).isEqualTo(Main.MISUSED);
    assertThat(errors()).isEqualTo("gossip.port must be 1 to 65535, was 70000\n");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--token-file=/no/such/file",
        "--ca-file=/no/such/file",
        "--crn=@daily",
        "--grace"
      })
  void shouldRunAWrappedCommandInSpiteOfAWrongOption(String option) throws Exception {
    Process process =
        start(
            "run",
            "job",
            "--node=https://127.0.0.1:9",
            option,
            "--",
            "sh",
            "-c",
            "echo ran; exit 3");

    assertThat(process.inputReader().readAllAsString()).isEqualTo("ran\n");
    assertThat(code(process)).isEqualTo(3);
    assertThat(errors()).contains("phial: NOT WATCHED: ");
  }

  @Test
  void shouldRunAWrappedCommandWhileTheNodeIsFrozen() throws Exception {
    try (var frozen = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      String node = "--node=http://127.0.0.1:" + frozen.getLocalPort();
      Process process = start("run", "job", node, "--", "sh", "-c", "echo ran; exit 3");

      assertThat(process.inputReader().readLine()).isEqualTo("ran");
      assertThat(code(process)).isEqualTo(3);
      assertThat(errors()).contains("phial: NOT WATCHED: ");
    }
  }

  @Test
  void shouldMakeTheFilePrivateIntoWhichASecretIsPrinted() throws Exception {
    assertThat(new CommandLineFixture().run("keygen", "--tokens", folder.toString())).isZero();
    String key = "--key=" + folder.resolve("token-key.pem");
    for (String line : List.of("keygen", "token --read=shop/ " + key)) {
      Path file = Files.writeString(folder.resolve("out"), "");
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));

      assertThat(code(start(it -> it.redirectOutput(file.toFile()), line.split(" ", 3)))).isZero();
      assertThat(file).isNotEmptyFile();
      assertThat(Files.getPosixFilePermissions(file))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
  }

  @Test
  void shouldWarnOfMissingReceiversAndKeepItsDataWithoutHome() throws Exception {
    Process process =
        start(
            it -> {
              it.environment()
                  .keySet()
                  .removeAll(List.of("HOME", "XDG_STATE_HOME", "PHIAL_NODE_DATA_DIR"));
              it.command().add(1, "-Duser.home=" + folder);
            },
            "node",
            "--print-events");

    assertThat(process.inputReader().readLine()).isNotNull();
    assertThat(errors()).contains("alerts.receivers is empty", "data=" + folder);
  }

  @Test
  void shouldRefuseToSaveNothingByDefault() throws Exception {
    Process process =
        start(
            it -> {
              it.environment()
                  .keySet()
                  .removeAll(List.of("HOME", "XDG_STATE_HOME", "PHIAL_NODE_DATA_DIR"));
              it.command().add(1, "-Duser.home=/no/such/home");
            },
            "node");

    assertThat(code(process)).isEqualTo(Main.MISUSED);
    assertThat(errors()).startsWith("node.data-dir must be set");
  }
}
