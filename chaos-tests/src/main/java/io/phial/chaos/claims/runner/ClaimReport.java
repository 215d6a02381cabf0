package io.phial.chaos.claims.runner;

import io.phial.harness.Event;
import io.phial.harness.TimelinePage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** Collects numbers and timelines, and writes them as its options say. Not thread-safe. */
public final class ClaimReport {
  private final Map<List<String>, ClaimResult> results = new LinkedHashMap<>();
  private final TimelinePage page = new TimelinePage("Phial's claims");

  @Option(names = "--json", description = "Print one line of JSON per row instead of a table.")
  private boolean isJson;

  @Option(
      names = "--html",
      paramLabel = "FILE",
      description = "Write a report with timelines of faults and verdicts. It works offline.")
  private @Nullable Path html;

  /** Creates an empty report. */
  public ClaimReport() {}

  /** Returns the file of the HTML report, if one is wanted. */
  public @Nullable Path html() {
    return html;
  }

  /** Rejects an output file now, rather than after hours of measuring. */
  public static void checkWritable(CommandLine line, @Nullable Path file) {
    if (file != null
        && (Files.isDirectory(file) || !Files.isWritable(file.toAbsolutePath().getParent()))) {
      throw new ParameterException(line, "cannot write " + file);
    }
  }

  /** Adds a row, or another sample to the row with the same text. */
  public void add(String area, Measurement sample) {
    ClaimResult empty = new ClaimResult(area, sample.text(), new ArrayList<>(), "");
    results.computeIfAbsent(List.of(area, sample.text()), key -> empty).samples().add(sample);
  }

  /** Adds a failed row for something that ended with an error. */
  public void addError(String area, String text, Throwable cause) {
    addProblem(
        area,
        text,
        ClaimResult.FAILED,
        cause.getClass().getSimpleName() + ": " + cause.getMessage());
  }

  void addProblem(String area, String text, String outcome, String reason) {
    String problem = (outcome + ": " + reason).lines().findFirst().orElseThrow();
    results.putIfAbsent(
        List.of(area, text, outcome), new ClaimResult(area, text, List.of(), problem));
  }

  /** Adds a timeline with all of its faults and the first verdicts of the list. */
  public void addTimeline(String title, List<Event> events) {
    page.add(title, events);
  }

  /** Counts the outcomes of one area in a sentence. */
  public String summary(String area) {
    return ClaimResult.summary(
        results().stream().filter(r -> r.area().equals(area)).map(ClaimResult::outcome).toList());
  }

  List<ClaimResult> results() {
    return List.copyOf(results.values());
  }

  /**
   * Prints the rows and writes the HTML file.
   *
   * @param areaHeading the heading of the first column
   * @return the exit code: 1 if a row failed, 0 if all hold, otherwise 2
   */
  public int write(CommandLine line, String areaHeading) throws IOException {
    List<List<String>> rows = new ArrayList<>(List.of(withArea(areaHeading, ClaimResult.HEADER)));
    results().forEach(result -> rows.add(withArea(result.area(), result.cells())));
    if (results().stream().allMatch(result -> result.samples().size() <= 1)) {
      // With one sample, the median and the worst are the same number.
      rows.replaceAll(row -> List.of(row.get(0), row.get(1), row.get(2), row.get(4), row.get(5)));
      rows.set(0, List.of(areaHeading, "claim", "bound", "measured", "holds"));
    }
    if (isJson) {
      results().forEach(result -> line.getOut().println(result.json()));
    } else {
      line.getOut().print(TextTable.of(rows));
    }
    line.getOut().flush();
    List<String> outcomes = results().stream().map(ClaimResult::outcome).toList();
    line.getErr().println(ClaimResult.summary(outcomes));
    if (html != null) {
      page.write(html, ClaimResult.summary(outcomes) + ".", rows);
    }
    if (outcomes.stream().anyMatch(outcome -> outcome.startsWith(ClaimResult.FAILED))) {
      return 1;
    }
    return !outcomes.isEmpty() && outcomes.stream().allMatch(ClaimResult.HOLDS::equals) ? 0 : 2;
  }

  private static List<String> withArea(String area, List<String> cells) {
    return Stream.concat(Stream.of(area), cells.stream()).toList();
  }
}
