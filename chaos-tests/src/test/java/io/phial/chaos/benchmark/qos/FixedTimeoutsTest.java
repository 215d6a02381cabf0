package io.phial.chaos.benchmark.qos;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.chaos.benchmark.qos.FixedTimeouts.Timeout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FixedTimeoutsTest {
  @Test
  void shouldFindTheFastestTimeoutWithinTheAllowedMistakes(@TempDir Path directory)
      throws IOException {
    FixedTimeouts fast = read(directory, 1, "a,1,,0\na,2,,1\na,3,,6\na,4,,56\n");
    FixedTimeouts slow = read(directory, 10, "a,1,,0\na,2,,10\na,3,,33\n");

    Timeout shared = FixedTimeouts.fastest(List.of(fast, slow), 1);

    assertThat(shared).isEqualTo(new Timeout(2, 3));
    assertThat(fast.replay(shared)).isEqualTo(new Replay(3, 1, 5));
    assertThat(slow.replay(shared)).isEqualTo(new Replay(2, 0, 23));
    assertThat(fast.replay(FixedTimeouts.fastest(List.of(fast), 0)))
        .isEqualTo(new Replay(3, 0, 50));
  }

  private static FixedTimeouts read(Path directory, int intervalSeconds, String rows)
      throws IOException {
    Path file = Files.writeString(directory.resolve("beats.csv"), rows);
    return new FixedTimeouts(
        new RecordedTrace(file, TimeUnit.SECONDS, TimeUnit.SECONDS.toNanos(intervalSeconds)));
  }
}
