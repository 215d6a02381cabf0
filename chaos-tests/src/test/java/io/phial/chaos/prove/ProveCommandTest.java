package io.phial.chaos.prove;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.harness.Event;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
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

  private int prove(String args) {
    return new CommandLine(new ProveCommand(".*ProveCommandTest.Sample"))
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
    Path page = Files.writeString(directory.resolve("page"), "## stale");
    for (String part : List.of("--only seeded", "--quick")) {
      assertThat(prove(part + " --docs " + page)).isEqualTo(2);
      assertThat(page).hasContent("## stale");
    }
    prove("--seed 1 --docs " + page);
    assertThat(page)
        .content(UTF_8)
        .contains("5 claims: 2 hold, 2 failed, 1 could not be measured", "The jar was built from")
        .contains(
            "## sample", "|not a number|0|NaN|NO|", "|a \\| b|≥1|1.235|yes|", "|≤2 ms|1 ms|yes|")
        .doesNotContain("stale");
  }

  @Test
  void shouldKeepOtherSectionsOnlyIfTheyMeasuredTheSameCode() {
    String first = page("0a1b", "", "one", "NO: a | b");
    assertThat(first).contains("## two\n\n**Not measured");

    String both = page("0a1b", first, "two", "not measured: no engine");
    assertThat(both).contains("2 claims: 0 hold, 1 failed, 1 could").doesNotContain("**Not");
    assertThat(page("0a1b", both, "one", "NO: a | b")).isEqualTo(both);

    assertThat(page("2c3d", both, "two", "NO")).contains("## one\n\n**Not measured");
    String dirty = page("0a1b-dirty", "", "one", "NO");
    assertThat(page("0a1b-dirty", dirty, "two", "NO")).contains("## one\n\n**Not measured");
  }

  private static String page(String commit, String before, String area, String problem) {
    String head = ClaimsPage.head("--seed 1", ClaimsPage.origin(commit));
    var result = new Result(area, "a | claim", List.of(), problem);
    return ClaimsPage.of(head, before, List.of(result), List.of("one", "two"));
  }

  @Test
  void shouldNameTheCommit() {
    assertThat(ClaimsPage.origin("0a1b")).isEqualTo("commit `0a1b`, without uncommitted changes");
    assertThat(ClaimsPage.origin("0a1b-dirty"))
        .isEqualTo("commit `0a1b`, with uncommitted changes");
    assertThat(ClaimsPage.origin("")).isEqualTo("an unknown commit");
  }
}
