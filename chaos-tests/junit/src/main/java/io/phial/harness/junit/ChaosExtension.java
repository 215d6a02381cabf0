package io.phial.harness.junit;

import io.phial.harness.Cluster;
import io.phial.harness.Event;
import io.phial.harness.TimelinePage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.opentest4j.TestAbortedException;

/** Opens and closes the cluster of a {@link ChaosTest}. */
final class ChaosExtension implements BeforeEachCallback, AfterEachCallback, ParameterResolver {
  private static final String SEED = "phial.chaos.seed";

  private record Run(Cluster cluster, Workload workload, Path directory) {}

  private static ExtensionContext.Store store(ExtensionContext context) {
    return context.getStore(ExtensionContext.Namespace.create(ChaosExtension.class));
  }

  @Override
  public void beforeEach(ExtensionContext context) throws IOException, InterruptedException {
    ChaosTest test = context.getRequiredTestMethod().getAnnotation(ChaosTest.class);
    String obstacle = test.isolation().obstacle().orElse(null);
    if (obstacle != null) {
      Assumptions.assumeTrue(test.required(), obstacle);
      Assertions.fail(obstacle + "; to skip the test on such machines, set required = false");
    }
    long seed =
        context
            .getConfigurationParameter(SEED, Long::valueOf)
            .orElseGet(() -> new SplittableRandom().nextLong(1_000_000_000));
    Path directory = Files.createTempDirectory("phial-chaos-");
    Cluster cluster = Cluster.open(test.members(), test.isolation(), directory);
    store(context).put(Run.class, new Run(cluster, new Workload(cluster, seed), directory));
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return type == Cluster.class || type == Workload.class;
  }

  @Override
  public @Nullable Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    Run run = store(context).get(Run.class, Run.class);
    if (run == null) {
      return null;
    }
    return parameter.getParameter().getType() == Cluster.class ? run.cluster() : run.workload();
  }

  @Override
  public void afterEach(ExtensionContext context) throws IOException, InterruptedException {
    Run run = store(context).remove(Run.class, Run.class);
    if (run == null) {
      return;
    }
    Throwable failure =
        context
            .getExecutionException()
            .filter(e -> !(e instanceof TestAbortedException))
            .orElse(null);
    Cluster cluster = run.cluster();
    try (cluster) {
      run.workload().stop();
    } catch (IOException | InterruptedException | AssertionError e) {
      report(context, run, failure == null ? e : failure);
      throw e;
    }
    if (failure != null) {
      report(context, run, failure);
      return;
    }
    try (Stream<Path> files = Files.walk(run.directory())) {
      files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
    }
  }

  private static void report(ExtensionContext context, Run run, Throwable failure)
      throws IOException {
    String test =
        context.getRequiredTestClass().getSimpleName()
            + "#"
            + context.getRequiredTestMethod().getName();
    String repeat =
        "Repeat it: mvn test -Dtest='" + test + "' -D" + SEED + "=" + run.workload().seed();
    Path file = run.directory().resolve("timeline.html");
    System.err.println(test + " failed.\n" + repeat + "\nTimeline: " + file.toUri());
    context.publishReportEntry("timeline", file.toString());
    List<Event> events = new ArrayList<>(run.cluster().timeline().events());
    events.addAll(run.workload().events());
    TimelinePage page = new TimelinePage(test);
    page.add("", events);
    // assertAll keeps its failures as suppressed exceptions.
    String summary =
        Stream.concat(Stream.of(failure), Stream.of(failure.getSuppressed()))
            .map(e -> e.toString().lines().findFirst().orElse("") + "\n")
            .collect(Collectors.joining());
    page.write(file, summary + repeat, List.of());
  }
}
