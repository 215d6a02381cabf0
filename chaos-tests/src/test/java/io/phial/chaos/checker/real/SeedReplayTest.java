package io.phial.chaos.checker.real;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.phial.chaos.checker.FailingSeed;
import io.phial.chaos.checker.real.SeedReplay.Outcome;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class SeedReplayTest {
  private final StringWriter report = new StringWriter();

  @TempDir private Path folder;

  private int replay(String text, String... options) throws IOException {
    Path file = Files.writeString(folder.resolve("seeds.txt"), text);
    PrintWriter out = new PrintWriter(report);
    return new CommandLine(new CheckCommand())
        .setOut(out)
        .setErr(out)
        .execute(
            Stream.concat(Stream.of("--replay=" + file), Stream.of(options))
                .toArray(String[]::new));
  }

  @Test
  void shouldPlayAFileThatWasSavedOnWindows() throws IOException {
    String options = "--duration 10s --nodes 1 --faults none --clients steady";

    assertThat(replay("\uFEFF# known\r\n\r\n7 | " + options + " | accuracy # why\r\n")).isZero();
    assertThat(report.toString().lines())
        .containsExactly(
            "seed 7 now passes",
            "still fails: 0, now passes: 1, fails differently: 0, not checked: 0");
  }

  @ParameterizedTest
  @CsvSource({
    "accuracy, accuracy for jobs, STILL_FAILS",
    "accuracy for jobs, accuracy for jobs, STILL_FAILS",
    "accuracy for sites, accuracy for jobs, FAILS_DIFFERENTLY",
    "accuracy, length for services, FAILS_DIFFERENTLY"
  })
  void shouldCompareTheBrokenRuleWithTheListedOne(String listed, String broken, Outcome outcome) {
    var seed = new FailingSeed(1, 7, List.of(), List.of("share", listed));

    assertThat(Outcome.of(seed, List.of("delivery for groups", broken), List.of()))
        .isEqualTo(outcome);
  }

  @Test
  void shouldNotPassASeedThatWasNotWhollyChecked() {
    var seed = new FailingSeed(1, 7, List.of(), List.of("share"));

    assertThat(Outcome.of(seed, List.of(), List.of("too short"))).isEqualTo(Outcome.NOT_CHECKED);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          7 accuracy; line 2 must be SEED | OPTIONS | RULES
          x | | accuracy; line 2 must be SEED | OPTIONS | RULES
          7 | | acuracy; line 2 must name rules
          7 | --nodes 99 | accuracy; line 2: --nodes must be 1 to 7
          7 | --seeds 3 | accuracy; line 2: the options must be
          """)
  void shouldRefuseAWrongLineBeforeItPlaysAny(String line, String message) throws IOException {
    assertThat(replay("1 | | accuracy\n" + line)).isEqualTo(2);
    assertThat(report.toString()).contains("seeds.txt, " + message).doesNotContain("seed 1 ");
  }

  @Test
  void shouldRefuseOptionsBesideTheFile() throws IOException {
    assertThat(replay("", "--nodes=3")).isEqualTo(2);
    assertThat(report.toString()).contains("--replay takes the options of each seed from its file");
  }

  @Test
  void shouldAcceptTheProjectsOwnFile() throws IOException {
    List<FailingSeed> seeds = FailingSeed.read(Path.of("failing-seeds.txt"));

    assertThat(seeds).extracting(FailingSeed::seed).doesNotHaveDuplicates();
    assertThatCode(() -> new SeedReplay(seeds)).doesNotThrowAnyException();
  }
}
