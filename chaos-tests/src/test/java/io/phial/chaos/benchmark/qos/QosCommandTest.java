package io.phial.chaos.benchmark.qos;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class QosCommandTest {
  @TempDir Path directory;
  private final StringWriter err = new StringWriter();

  private int exit;

  private String run(String... args) {
    StringWriter out = new StringWriter();
    CommandLine line = new CommandLine(new QosCommand()).setCaseInsensitiveEnumValuesAllowed(true);
    line.setOut(new PrintWriter(out)).setErr(new PrintWriter(err));
    exit = line.execute(args);
    return out.toString();
  }

  @Test
  void shouldGiveTheSameBytesForTheSameSeed() throws IOException {
    Path page = directory.resolve("a.html");
    Path again = directory.resolve("b.html");
    String first =
        run("--json", "--seed=5", "--beats=2000", "--only=mixed,shift", "--html=" + page);
    assertThat(exit).isZero();
    String second =
        run("--json", "--seed=5", "--beats=2000", "--only=mixed,shift", "--html=" + again);
    assertThat(second).isEqualTo(first);
    assertThat(page).hasSameTextualContentAs(again);
    assertThat(run("--json", "--seed=6", "--beats=2000", "--only=mixed,shift")).isNotEqualTo(first);
  }

  @Test
  void shouldScoreEveryDetectorOnOneTrace() throws IOException {
    Set<String> detectors = new HashSet<>();
    for (String line : run("--json", "--beats=2000", "--only=loss10").lines().toList()) {
      JsonNode score = new ObjectMapper().readTree(line);
      detectors.add(score.get("detector").asText());
      assertThat(score.get("trace").asText()).isEqualTo("loss10");
      assertThat(score.get("beats").asLong()).isBetween(1_700L, 1_900L);
      assertThat(score.get("mistakes").asLong()).isBetween(0L, score.get("beats").asLong());
      double mean = score.get("detectionMeanMs").asDouble();
      assertThat(mean).isBetween(0.0, score.get("detectionWorstMs").asDouble());
      assertThat(score.get("mistakeDurationMeanMs").asDouble()).isNotNegative();
    }
    assertThat(detectors)
        .containsExactlyInAnyOrder(
            "phial", "normal-phi", "exponential-phi", "chen", "bertier", "2w-fd", "fixed");
  }

  @Test
  void shouldReplayARecordedTraceAndDrawIt() throws IOException {
    Path file = directory.resolve("wifi.csv");
    StringBuilder rows = new StringBuilder();
    for (int n = 1; n <= 300; n++) {
      rows.append(String.format(Locale.ROOT, "phone,%d,%d,%d%n", n, n * 200, n * 200 + n % 17));
    }
    Files.writeString(file, rows);
    Path page = directory.resolve("page.html");
    String table = run("--trace=" + file, "--details", "--html=" + page);
    assertThat(exit).isZero();
    assertThat(table).contains("wifi.csv, 299 beats", "phial", "2w-fd");
    assertThat(run("--trace=" + file))
        .contains(
            "wifi.csv. Gaps between beats: 299. Senders, including restarts: 1. Usual interval: 200 ms.",
            "At phi 4 (the default for SUSPECT), Phial makes 0 mistakes. The trace is too short",
            "A fixed timeout of 20")
        .doesNotContain("p99");
    assertThat(page)
        .content()
        .contains("<svg", "wifi.csv")
        .doesNotContain("http", "<script", "<link", "src=");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a,1,0,1;nonsense;|--json|bad.csv: line 2: must have 4 fields",
        "a,1,0,1;a,1,9,10;|--json|no client has two beats with rising sequence numbers",
        "|--json|bad.csv: no such file",
        "|--beats=3|--beats must be 100 to 100000000, was 3",
        "|--only=lan,nonsense|expected one of [LAN, WAN",
        "|--unit=h|--unit must be ns, us, ms or s, was h"
      })
  void shouldSayWhatIsWrong(String content, String option, String message) throws IOException {
    Path file = directory.resolve("bad.csv");
    if (content != null) {
      Files.writeString(file, content.replace(';', '\n'));
    }
    run("--trace=" + file, option);
    assertThat(exit).isEqualTo(2);
    assertThat(err.toString()).contains(message);
  }
}
