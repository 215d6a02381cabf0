package io.phial.node.owner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.Transport;
import io.phial.core.shard.Shard;
import io.phial.core.shard.ShardOptions;
import io.phial.core.spec.ClientSpec;
import io.phial.node.config.StartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ArrivalCsvRecorderTest {
  private static final long MILLI = 1_000_000;

  @TempDir Path directory;

  private ArrivalCsvRecorder open(long bytesMax) {
    return ArrivalCsvRecorder.open(directory.resolve("a.csv"), bytesMax, new SimpleMeterRegistry());
  }

  private List<String> stop(ArrivalCsvRecorder recorder) throws IOException {
    recorder.stop().toCompletionStage().toCompletableFuture().join();
    return Files.readAllLines(directory.resolve("a.csv"));
  }

  @Test
  void shouldShowLostBeatsAndRestartTheSequenceAfterAnAnnouncedSilence() throws IOException {
    ArrivalCsvRecorder recorder = open(ArrivalCsvRecorder.BYTES_MAX);
    Shard shard = new Shard(ShardOptions.defaults(), (row, change) -> {}, 0);
    shard.listen(recorder);
    int row = shard.register(new ClientSpec("#a,b", 7, 1, Transport.UDP, 10 * MILLI, false), 0);
    shard.onBeat(row, 1, 10 * MILLI);
    shard.onBeat(row, 2, 20 * MILLI);
    shard.onBeat(row, 2, 21 * MILLI);
    shard.onBeat(row, 4, 40 * MILLI);
    shard.onQuiet(row, 5, 900 * MILLI, 50 * MILLI);
    shard.onBeat(row, 6, 70 * MILLI);
    assertThat(stop(recorder))
        .map(line -> line.replaceFirst("[0-9]{13}\\.[0-9]{3}$", "TIME"))
        .containsExactly(
            "client,sequence,sent_ms,arrived_ms",
            "\"#a,b\",0,,TIME",
            "\"#a,b\",1,,TIME",
            "\"#a,b\",3,,TIME",
            "\"#a,b\",0,,TIME");
  }

  @Test
  void shouldWriteAnyIdAsOneCellThatIsNoFormula() throws IOException {
    ArrivalCsvRecorder recorder = open(ArrivalCsvRecorder.BYTES_MAX);
    for (String id : List.of("\"q", "=1+1", "'=1+1", "@a", "-a", "+a", "a;=1", "#a", "5%")) {
      recorder.onArrival(id, 1, 0, 1);
    }
    assertThat(stop(recorder).stream().skip(1))
        .map(line -> line.substring(0, line.indexOf(",0,,")))
        .containsExactly(
            "\"\"\"q\"", "'=1+1", "''=1+1", "'@a", "'-a", "'+a", "\"a;=1\"", "\"#a\"", "5%");
  }

  @Test
  void shouldStopAtItsSizeAlsoAfterARestart() throws IOException {
    for (int life = 0; life < 2; life++) {
      ArrivalCsvRecorder recorder = open(1_000);
      for (int n = 0; n < 500; n++) {
        recorder.onArrival("a", 1, n, n + 1);
      }
      assertThat(stop(recorder)).filteredOn(line -> line.startsWith("client")).hasSize(1);
      assertThat(Files.size(directory.resolve("a.csv"))).isBetween(1_000L, 1_030L);
    }
  }

  @Test
  void shouldDropHalfARowThatACrashLeft() throws IOException {
    Files.writeString(directory.resolve("a.csv"), "a,0,,100\na,1,,2");
    assertThat(stop(open(1_000))).containsExactly("a,0,,100");
  }

  @Test
  void shouldNameTheSettingWhenTheFileCannotBeOpened() {
    assertThatThrownBy(() -> ArrivalCsvRecorder.open(directory, 1, new SimpleMeterRegistry()))
        .isInstanceOf(StartException.class)
        .hasMessageContainingAll("node.record cannot be opened: ", directory.toString());
  }
}
