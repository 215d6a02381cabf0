package io.phial.chaos.prove;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestTag;
import org.junit.platform.engine.discovery.ClassNameFilter;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code phial-chaos prove}: runs the JUnit tests that measure claims. */
@Command(
    name = "prove",
    mixinStandardHelpOptions = true,
    description = {
      "Measures Phial's claims and prints a table, or one line of JSON per claim.",
      "Progress goes to standard error, results to standard output."
    },
    exitCodeListHeading = "Exit codes:%n",
    exitCodeList = {
      "0:every claim holds",
      "1:a claim failed, or its test ended with an error",
      "2:none failed, but this machine cannot run a test; or bad usage"
    })
public final class ProveCommand implements Callable<Integer> {
  private static final int RUNS_MAX = 100;

  private final String suitePattern;

  @Spec private @Nullable CommandSpec spec;

  @Parameters(paramLabel = "AREA", description = "Areas to measure (default: all).")
  private List<String> areas = new ArrayList<>();

  @Option(names = "--list", description = "Print the areas and their tests without running them.")
  private boolean isList;

  @Option(names = "--quick", description = "Skip slow tests, and run others at a smaller scale.")
  private boolean isQuick;

  @Option(
      names = "--only",
      paramLabel = "TEXT",
      description = "Run only the tests whose name contains TEXT, ignoring case. See --list.")
  private String only = "";

  @Option(
      names = "--runs",
      paramLabel = "N",
      description = "Runs per test, 1 to 100 (default 1). The worst run counts.")
  private int runs = 1;

  @Option(names = "--seed", paramLabel = "S", description = "Random seed (default: printed).")
  private long seed = System.nanoTime();

  @Option(names = "--json", description = "Print one line of JSON per claim instead of a table.")
  private boolean isJson;

  @Option(
      names = "--docs",
      paramLabel = "FILE",
      description = "Update the measured areas on this claims page; with --only, just their rows.")
  private @Nullable Path docs;

  @Option(
      names = "--html",
      paramLabel = "FILE",
      description = "Write a report with timelines of faults and verdicts. It works offline.")
  private @Nullable Path html;

  /** Creates the command for Phial's claims. */
  public ProveCommand() {
    this(".*Claims");
  }

  ProveCommand(String suitePattern) {
    this.suitePattern = suitePattern;
  }

  @Override
  public Integer call() throws IOException {
    CommandLine line = Objects.requireNonNull(spec).commandLine();
    List<TestIdentifier> tests = checkOptions(line);
    if (isList) {
      tests.forEach(
          t -> line.getOut().println(ClaimListener.area(t) + " " + ClaimListener.name(t)));
      line.getOut().flush();
      return 0;
    }
    ClaimListener listener = new ClaimListener(line.getErr());
    for (int run = 0; run < runs; run++) {
      line.getErr().println("seed " + (seed + run));
      LauncherFactory.create().execute(request(seed + run, this::isSelected), listener);
    }
    List<Result> results = listener.results();
    List<List<String>> rows = new ArrayList<>(List.of(withArea("area", Result.HEADER)));
    results.forEach(result -> rows.add(withArea(result.area(), result.cells())));
    if (isJson) {
      results.forEach(result -> line.getOut().println(result.json()));
    } else {
      line.getOut().print(TextTable.of(rows));
    }
    line.getOut().flush();
    List<String> outcomes = results.stream().map(Result::outcome).toList();
    line.getErr().println(Result.summary(outcomes));
    if (docs != null) {
      writeDocs(docs, results);
    }
    if (html != null) {
      ObjectNode data = Claims.JSON.createObjectNode().put("summary", Result.summary(outcomes));
      writeHtml(html, data.putPOJO("rows", rows).set("timelines", listener.timelines()));
    }
    if (outcomes.stream().anyMatch(outcome -> outcome.startsWith(Result.FAILED))) {
      return 1;
    }
    return !outcomes.isEmpty() && outcomes.stream().allMatch(Result.HOLDS::equals) ? 0 : 2;
  }

  /** Returns the selected tests. Fails now rather than after hours of measuring. */
  private List<TestIdentifier> checkOptions(CommandLine line) {
    if (runs < 1 || runs > RUNS_MAX) {
      throw new ParameterException(line, "--runs must be 1 to " + RUNS_MAX + ", was " + runs);
    }
    for (Path file : Stream.of(docs, html).filter(Objects::nonNull).toList()) {
      if (Files.isDirectory(file) || !Files.isWritable(file.toAbsolutePath().getParent())) {
        throw new ParameterException(line, "cannot write " + file);
      }
    }
    TestPlan plan = LauncherFactory.create().discover(request(seed, test -> true));
    List<TestIdentifier> all =
        plan.getRoots().stream()
            .flatMap(engine -> plan.getDescendants(engine).stream())
            .filter(test -> test.getSource().orElse(null) instanceof MethodSource)
            .toList();
    List<String> known = all.stream().map(ClaimListener::area).distinct().sorted().toList();
    for (String area : areas) {
      if (!known.contains(area)) {
        throw new ParameterException(
            line, "AREA must be one of " + String.join(", ", known) + ", was " + area);
      }
    }
    List<TestIdentifier> selected = all.stream().filter(this::isSelected).toList();
    if (selected.isEmpty()) {
      throw new ParameterException(line, "no test matches the areas, --only and --quick");
    }
    return selected;
  }

  private boolean isSelected(TestIdentifier test) {
    return (areas.isEmpty() || areas.contains(ClaimListener.area(test)))
        && !(isQuick && test.getTags().contains(TestTag.create(ClaimSuite.SLOW)))
        && ClaimListener.name(test)
            .toLowerCase(Locale.ROOT)
            .contains(only.toLowerCase(Locale.ROOT));
  }

  private LauncherDiscoveryRequest request(long runSeed, Predicate<TestIdentifier> wanted) {
    PostDiscoveryFilter filter =
        test -> FilterResult.includedIf(wanted.test(TestIdentifier.from(test)));
    return LauncherDiscoveryRequestBuilder.request()
        .selectors(DiscoverySelectors.selectPackage("io.phial.chaos"))
        .filters(ClassNameFilter.includeClassNamePatterns(suitePattern), filter)
        .filters(EngineFilter.includeEngines("junit-jupiter"))
        .configurationParameter(Claims.SEED, Long.toString(runSeed))
        .configurationParameter(Claims.QUICK, Boolean.toString(isQuick))
        .configurationParameter("junit.jupiter.execution.timeout.default", "30 m")
        .configurationParameter(
            ClassOrderer.DEFAULT_ORDER_PROPERTY_NAME, ClassOrderer.ClassName.class.getName())
        .build();
  }

  private static List<String> withArea(String area, List<String> cells) {
    return Stream.concat(Stream.of(area), cells.stream()).toList();
  }

  private void writeDocs(Path file, List<Result> results) throws IOException {
    ClaimsPage page = new ClaimsPage(Files.exists(file) ? Files.readString(file) : "");
    String options = (isQuick ? " --quick" : "") + (runs == 1 ? "" : " --runs " + runs);
    for (String area : results.stream().map(Result::area).distinct().toList()) {
      page.put(
          area,
          results.stream().filter(result -> result.area().equals(area)).toList(),
          "java -jar chaos-tests/target/phial-chaos.jar prove%s --seed %s %s"
              .formatted(options, seed, area),
          !only.isEmpty());
    }
    Files.writeString(file, page.toString());
  }

  private static void writeHtml(Path file, ObjectNode data) throws IOException {
    try (InputStream in = ProveCommand.class.getResourceAsStream("report.html")) {
      String page = new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
      // A client's id must not be able to end the script element.
      Files.writeString(file, page.replace("DATA", data.toString().replace("<", "\\u003c")));
    }
  }
}
