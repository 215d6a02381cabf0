package io.phial.chaos.claims.runner;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.harness.Event;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class ProveCommandTest {
  private final StringWriter out = new StringWriter();
  @TempDir Path directory;

  /** Surefire skips static nested classes, so only the command under test runs this one. */
  @ClaimSuite
  @Tag("sample")
  static class Sample {
    @Test
    void seeded(Claims claims) {
      claims.atMost("the seed", 2, "ms", claims.seed());
      claims.atLeast("a | b", 1, "", 1.23456);
      claims.timeline(() -> List.of(new Event(0, Event.Kind.DEAD, "</script>", "gone")));
    }

    @Test
    @Tag(ClaimSuite.SLOW)
    void broken(Claims claims) {
      claims.none("not a number", "", Double.NaN);
      throw new IllegalStateException("no cluster");
    }

    @Test
    void skipped(Claims claims) {
      if (claims.seed() == 0) {
        claims.none("found before the end", "", 1);
      }
      Assumptions.abort("no engine");
    }
  }

  @ClaimSuite
  @Tag(ClaimSuite.CAPACITY)
  @Tag("large")
  static class Large {
    @Test
    void many(Claims claims) {
      claims.atLeast("clients", 1, "", claims.seed());
    }
  }

  private int prove(String args) {
    return prove(new ProveCommand(".*ProveCommandTest.(Sample|Large)"), args);
  }

  private int prove(ProveCommand command, String args) {
    return new CommandLine(command)
        .setOut(new PrintWriter(out))
        .setErr(new PrintWriter(new StringWriter()))
        .execute(args.split(" ", -1));
  }

  @Test
  void shouldJudgeByTheWorstRun() {
    assertThat(prove("--only SEEDED --seed 1 --runs 2")).isZero();
    assertThat(prove("--only SEEDED --seed 1 --runs 3")).isOne();
    assertThat(out.toString()).containsPattern("sample +the seed +<= 2 ms +2 ms +3 ms +NO");
  }

  @Test
  void shouldTellAnErrorFromATestThatCannotRunHere() {
    assertThat(prove("--quick --seed 1 --json")).isEqualTo(2);
    assertThat(out.toString()).contains("\"ok\":null,\"reason\":\"not measured: no engine\"");
    assertThat(prove("--seed 1 --json")).isOne();
    assertThat(out.toString())
        .contains("\"not a number\",\"ok\":false,\"bound\":\"= 0\",\"measured\":null")
        .contains("NO: IllegalStateException: no cluster");
  }

  @Test
  void shouldSayWhatWasNotMeasuredAfterAMissedBound() {
    assertThat(prove("--only skipped --seed 0")).isOne();
    assertThat(out.toString()).contains("found before the end", "not measured: no engine");
  }

  @Test
  void shouldEscapeEventsInTheReport() {
    Path report = directory.resolve("report");
    prove("--only seeded --html " + report);
    assertThat(report).content().contains("gone", "the seed").containsOnlyOnce("</script>");
  }

  @Test
  void shouldWriteThePageOnlyFromWholeAreas() throws IOException {
    Path page = Files.writeString(directory.resolve("page"), "### stale");
    for (String part : List.of("--only seeded", "--quick")) {
      assertThat(prove(part + " --docs " + page)).isEqualTo(2);
      assertThat(page).hasContent("### stale");
    }
    prove("--seed 1 --docs " + page);
    assertThat(page)
        .content(UTF_8)
        .contains("5 claims: 2 hold, 2 failed, 1 could not be measured", "Measured on")
        .contains(
            "## sample", "|not a number|0|NaN|NO|", "|a \\| b|≥1|1.235|yes|", "|≤2 ms|1 ms|yes|")
        .doesNotContain("stale");
  }

  @Test
  void shouldMeasureOnePartAndKeepSectionsOfOtherCommits() throws IOException {
    Path page = directory.resolve("page");
    prove("correctness --seed 1 --docs " + page);
    String first = Files.readString(page).replace(ClaimsPage.origin(), "commit `0a1b`");
    assertThat(first).contains("0a1b").endsWith("### large\n\n**Not measured yet.**\n");
    Files.writeString(page, first);

    assertThat(prove("capacity --seed 7 --docs " + page)).isZero();
    assertThat(Files.readString(page))
        .startsWith(first.substring(0, first.indexOf("## Capacity")))
        .containsSubsequence("### large", ClaimsPage.origin(), "It took ", "--seed 7", "cores")
        .endsWith("|clients|≥1|7|yes|\n");
  }

  @Test
  void shouldHaveEachAreaInItsPartOfThePublishedPage() throws IOException {
    Map<String, ClaimGroup> parts = new HashMap<>();
    for (ClaimGroup part : ClaimGroup.values()) {
      out.getBuffer().setLength(0);
      assertThat(prove(new ProveCommand(), "--list " + part)).isZero();
      out.toString().lines().forEach(line -> parts.put(line.split(" ", 2)[0], part));
    }
    String page = Files.readString(Path.of("../docs/contributing/claims.md"));
    assertThat(page).isEqualTo(ClaimsPage.of(page, Map.of(), parts));
  }

  @Test
  void shouldNameTheCommit() {
    assertThat(ClaimsPage.origin("0a1b")).isEqualTo("commit `0a1b`, without uncommitted changes");
    assertThat(ClaimsPage.origin("0a1b-dirty"))
        .isEqualTo("commit `0a1b`, with uncommitted changes");
    assertThat(ClaimsPage.origin("")).isEqualTo("an unknown commit");
  }
}
