package io.phial.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A mistake before {@code --} must not cost the run of what comes after it. */
class MistypedRunTest {
  @ParameterizedTest
  @ValueSource(strings = {"run --every 1h", "run backup --cron 0 3 1 1 1"})
  void shouldRunWhatFollowsTheDashes(String start) {
    var phial = new CommandLineFixture();
    String[] args =
        Stream.concat(
                Stream.of(start.split(" ", -1)),
                Stream.of("--node=127.0.0.1:1", "--", "sh", "-c", "exit 7"))
            .toArray(String[]::new);

    assertThat(phial.run(args)).isEqualTo(7);
    assertThat(phial.errors()).contains("NOT WATCHED");
  }
}
