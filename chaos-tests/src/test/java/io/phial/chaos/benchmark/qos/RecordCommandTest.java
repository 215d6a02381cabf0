package io.phial.chaos.benchmark.qos;

import static io.phial.testkit.Ports.freePort;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class RecordCommandTest {
  @TempDir Path directory;
  private final StringWriter err = new StringWriter();

  private int run(String... args) {
    return new CommandLine(new RecordCommand()).setErr(new PrintWriter(err, true)).execute(args);
  }

  private static String freeAddress() {
    return "127.0.0.1:" + freePort();
  }

  @Test
  void shouldWriteATraceThatCanBeReplayed() throws Exception {
    Path file = directory.resolve("a.csv");
    String address = freeAddress();
    var receiver =
        new FutureTask<>(() -> run("--listen=" + address, "--out=" + file, "--seconds=2"));
    new Thread(receiver).start();
    while (!receiver.isDone()) {
      assertThat(run("--send=" + address, "--name=a", "--interval-ms=20", "--seconds=1")).isZero();
    }
    assertThat(receiver.get()).isZero();
    assertThat(new RecordedTrace(file, MILLISECONDS, 0).intervalNanos()).isEqualTo(20_000_000);
  }

  @Test
  void shouldSayWhatIsWrong() throws IOException {
    Path file = Files.writeString(directory.resolve("old.csv"), "keep");
    assertThat(run("--listen=" + freeAddress(), "--out=" + file)).isEqualTo(2);
    assertThat(file).hasContent("keep");
    assertThat(run("--send=nonsense")).isEqualTo(2);
    assertThat(run()).isEqualTo(2);
    assertThat(err.toString())
        .contains("exists already", "--send must be HOST:PORT", "either --listen or --send");
  }
}
