package io.phial.chaos.prove;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestTag;
import org.junit.platform.engine.reporting.ReportEntry;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/** Collects what {@link Claims} publishes, over any number of runs. Thread-safe. */
final class ClaimListener implements TestExecutionListener {
  private final Map<List<String>, Result> results = new LinkedHashMap<>();
  private final ArrayNode timelines = Claims.JSON.createArrayNode();
  private final PrintWriter progress;

  ClaimListener(PrintWriter progress) {
    this.progress = progress;
  }

  synchronized List<Result> results() {
    return List.copyOf(results.values());
  }

  synchronized ArrayNode timelines() {
    return timelines.deepCopy();
  }

  /** Returns the tag that names the area. */
  static String area(TestIdentifier test) {
    return test.getTags().stream()
        .map(TestTag::getName)
        .filter(tag -> !tag.equals(ClaimSuite.TAG) && !tag.equals(ClaimSuite.SLOW))
        .findFirst()
        .orElse("");
  }

  /** Returns a name such as {@code StormClaims.shouldRecover}. */
  static String name(TestIdentifier test) {
    if (!(test.getSource().orElse(null) instanceof MethodSource method)) {
      return test.getDisplayName();
    }
    String name = method.getJavaClass().getSimpleName() + "." + method.getMethodName();
    boolean isInvocation = !test.getDisplayName().startsWith(method.getMethodName());
    return isInvocation ? name + " " + test.getDisplayName() : name;
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    if (test.isTest()) {
      say(area(test) + ": " + name(test));
    }
  }

  @Override
  public synchronized void reportingEntryPublished(TestIdentifier test, ReportEntry entry) {
    Map<String, String> values = entry.getKeyValuePairs();
    try {
      if (values.containsKey("claim")) {
        Measurement sample = Claims.JSON.readValue(values.get("claim"), Measurement.class);
        Result empty = new Result(area(test), sample.text(), new ArrayList<>(), "");
        results
            .computeIfAbsent(List.of(area(test), sample.text()), k -> empty)
            .samples()
            .add(sample);
        say("  " + sample + (sample.holds() ? "" : "  FAILED"));
      } else if (values.containsKey("timeline")) {
        ObjectNode timeline = Claims.JSON.readValue(values.get("timeline"), ObjectNode.class);
        timelines.add(timeline.put("area", area(test)).put("test", name(test)));
      } else {
        values.values().forEach(note -> say("  " + note));
      }
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
    Throwable cause = result.getThrowable().orElse(null);
    if (cause == null || cause instanceof Claims.MissedBound) {
      return;
    }
    boolean isAborted = result.getStatus() == TestExecutionResult.Status.ABORTED;
    String problem =
        isAborted
            ? Result.NOT_MEASURED + ": " + cause.getMessage()
            : Result.FAILED + ": " + cause.getClass().getSimpleName() + ": " + cause.getMessage();
    say("  " + problem);
    String firstLine = problem.lines().findFirst().orElseThrow();
    // A later run that is only skipped must not hide a failure.
    results.putIfAbsent(
        List.of(area(test), name(test), result.getStatus().name()),
        new Result(area(test), name(test), List.of(), firstLine));
  }

  private void say(String line) {
    progress.println(line);
    progress.flush();
  }
}
