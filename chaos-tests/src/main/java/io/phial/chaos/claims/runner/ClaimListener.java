package io.phial.chaos.claims.runner;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.phial.harness.Event;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestTag;
import org.junit.platform.engine.reporting.ReportEntry;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.opentest4j.TestAbortedException;

/** Passes what {@link Claims} publishes to a report, and prints the progress. Thread-safe. */
final class ClaimListener implements TestExecutionListener {
  private final String area;
  private final ClaimReport report;
  private final PrintWriter progress;

  ClaimListener(String area, ClaimReport report, PrintWriter progress) {
    this.area = area;
    this.report = report;
    this.progress = progress;
  }

  /** Returns the tag that names the area. */
  static String area(TestIdentifier test) {
    return test.getTags().stream()
        .map(TestTag::getName)
        .filter(tag -> !List.of(ClaimSuite.TAG, ClaimSuite.SLOW, ClaimSuite.CAPACITY).contains(tag))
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
      say(area + ": " + name(test));
    }
  }

  @Override
  public synchronized void reportingEntryPublished(TestIdentifier test, ReportEntry entry) {
    Map<String, String> values = entry.getKeyValuePairs();
    try {
      if (values.containsKey("claim")) {
        Measurement sample = Claims.JSON.readValue(values.get("claim"), Measurement.class);
        report.add(area, sample);
        say("  " + sample + (sample.holds() ? "" : "  FAILED"));
      } else if (values.containsKey("timeline")) {
        Event[] events = Claims.JSON.readValue(values.get("timeline"), Event[].class);
        report.addTimeline(area + ": " + name(test), List.of(events));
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
    if (cause instanceof Claims.MissedBound) {
      // JUnit puts a failure before a failed assumption, which still needs its row.
      cause = Arrays.stream(cause.getSuppressed()).findFirst().orElse(null);
    }
    if (cause == null) {
      return;
    }
    say("  " + cause);
    if (cause instanceof TestAbortedException) {
      report.addProblem(area, name(test), ClaimResult.NOT_MEASURED, "" + cause.getMessage());
    } else {
      report.addError(area, name(test), cause);
    }
  }

  private void say(String line) {
    progress.println(line);
    progress.flush();
  }
}
