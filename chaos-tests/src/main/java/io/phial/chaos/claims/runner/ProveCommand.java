package io.phial.chaos.claims.runner;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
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
import picocli.CommandLine.Mixin;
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
  private final Map<String, ClaimGroup> parts = new TreeMap<>();

  @Spec private @Nullable CommandSpec spec;

  @Parameters(
      paramLabel = "AREA",
      description =
          "Areas to measure, or correctness or capacity for all of theirs (default: all).")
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

  @Option(
      names = "--docs",
      paramLabel = "FILE",
      description = "Write the results to this page. Its other sections stay as they are.")
  private @Nullable Path docs;

  @Mixin private ClaimReport report = new ClaimReport();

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
    for (String area : tests.stream().map(ClaimListener::area).distinct().toList()) {
      measure(area, line.getErr());
    }
    return report.write(line, "area");
  }

  /** Writes the area's section at once, so that an interrupted run keeps what it has finished. */
  private void measure(String area, PrintWriter progress) throws IOException {
    long startNanos = System.nanoTime();
    ClaimListener listener = new ClaimListener(area, report, progress);
    Predicate<TestIdentifier> wanted =
        test -> isSelected(test) && ClaimListener.area(test).equals(area);
    for (int run = 0; run < runs; run++) {
      progress.println("seed " + (seed + run));
      LauncherFactory.create().execute(request(seed + run, wanted), listener);
    }
    Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
    progress.println(area + " took " + ClaimsPage.time(took));
    if (docs != null) {
      String options = (runs == 1 ? "" : "--runs " + runs + " ") + "--seed " + seed;
      List<ClaimResult> results =
          report.results().stream().filter(r -> r.area().equals(area)).toList();
      String section = ClaimsPage.section(ClaimsPage.origin(), options, took, results);
      String before = Files.exists(docs) ? Files.readString(docs) : "";
      Files.writeString(docs, ClaimsPage.of(before, Map.of(area, section), parts));
    }
  }

  /** Returns the selected tests. Fails now rather than after measuring. */
  private List<TestIdentifier> checkOptions(CommandLine line) {
    if (runs < 1 || runs > RUNS_MAX) {
      throw new ParameterException(line, "--runs must be 1 to " + RUNS_MAX + ", was " + runs);
    }
    if (docs != null && (isQuick || !only.isEmpty())) {
      throw new ParameterException(line, "--docs needs whole areas: no --only or --quick");
    }
    ClaimReport.checkWritable(line, docs);
    ClaimReport.checkWritable(line, report.html());
    TestPlan plan = LauncherFactory.create().discover(request(seed, test -> true));
    List<TestIdentifier> all =
        plan.getRoots().stream()
            .flatMap(engine -> plan.getDescendants(engine).stream())
            .filter(test -> test.getSource().orElse(null) instanceof MethodSource)
            .sorted(Comparator.comparing(ClaimGroup::of).thenComparing(ClaimListener::area))
            .toList();
    all.forEach(test -> parts.put(ClaimListener.area(test), ClaimGroup.of(test)));
    List<String> known =
        Stream.concat(
                Stream.of(ClaimGroup.values()).map(ClaimGroup::toString), parts.keySet().stream())
            .toList();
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
    String area = ClaimListener.area(test);
    return (areas.isEmpty() || areas.contains(area) || areas.contains("" + parts.get(area)))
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
}
