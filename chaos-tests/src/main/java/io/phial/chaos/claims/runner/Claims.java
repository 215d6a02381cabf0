package io.phial.chaos.claims.runner;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.harness.Event;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Publishes the measured numbers of a test in a {@link ClaimSuite}. A missed bound fails the test
 * when it ends, so its other claims are still measured. Thread-safe.
 *
 * <p>The text of a claim must make sense alone and be unique in its area. Numbers with the same
 * text share a row, and the worst counts. The unit may be empty.
 */
public final class Claims {
  static final String SEED = "phial.seed";
  static final String QUICK = "phial.quick";
  static final ObjectMapper JSON = new ObjectMapper();

  private final ExtensionContext context;
  private final List<String> missed = new CopyOnWriteArrayList<>();
  private final List<Supplier<List<Event>>> timelines = new CopyOnWriteArrayList<>();

  Claims(ExtensionContext context) {
    this.context = context;
  }

  /** Returns the seed for all randomness of this run. */
  public long seed() {
    return context.getConfigurationParameter(SEED, Long::valueOf).orElse(1L);
  }

  /** True if the test should measure at a smaller scale. */
  public boolean isQuick() {
    return context.getConfigurationParameter(QUICK, Boolean::valueOf).orElse(false);
  }

  /** Claims that the measured number does not exceed the bound. */
  public void atMost(String text, double bound, String unit, Number measured) {
    publish(new Measurement(text, "<=", bound, unit, measured.doubleValue()));
  }

  /** Claims that the measured number reaches the bound. */
  public void atLeast(String text, double bound, String unit, Number measured) {
    publish(new Measurement(text, ">=", bound, unit, measured.doubleValue()));
  }

  /** Claims that the measured number equals the bound. */
  public void exactly(String text, double bound, String unit, Number measured) {
    publish(new Measurement(text, "=", bound, unit, measured.doubleValue()));
  }

  /** Claims that something never happened. */
  public void none(String text, String unit, Number count) {
    exactly(text, 0, unit, count);
  }

  /** Claims that the list is empty, and prints its first entries if it is not. */
  public void none(String text, String unit, List<?> found) {
    found.stream().limit(20).forEach(finding -> note(finding.toString()));
    none(text, unit, found.size());
  }

  /** Returns the lower median, or NaN if there are no values. */
  public static double median(DoubleStream values) {
    double[] sorted = values.sorted().toArray();
    return sorted.length == 0 ? Double.NaN : sorted[(sorted.length - 1) / 2];
  }

  private void publish(Measurement measurement) {
    context.publishReportEntry("claim", JSON.valueToTree(measurement).toString());
    if (!measurement.holds()) {
      missed.add(measurement.toString());
    }
  }

  /** Prints a progress message. */
  public void note(String line) {
    if (!line.isBlank()) {
      context.publishReportEntry("note", line);
    }
  }

  /** Adds a timeline to the HTML report. The events are fetched when the test or class ends. */
  public void timeline(Supplier<List<Event>> events) {
    timelines.add(events);
  }

  /** Publishes the timelines, and fails if a bound was missed. */
  void finish() {
    for (Supplier<List<Event>> timeline : timelines) {
      context.publishReportEntry("timeline", JSON.valueToTree(timeline.get()).toString());
    }
    if (!missed.isEmpty()) {
      throw new MissedBound(String.join("; ", missed));
    }
  }

  /** A failure that the published numbers already explain. */
  static final class MissedBound extends AssertionError {
    private static final long serialVersionUID = 1L;

    MissedBound(String message) {
      super(message);
    }
  }
}
