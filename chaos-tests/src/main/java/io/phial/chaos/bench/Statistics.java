package io.phial.chaos.bench;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.phial.client.ConnectionStatusListener;
import io.phial.core.wire.Endpoint;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/** The latencies and refusals of all clients of a fleet. Thread-safe. */
final class Statistics implements ConnectionStatusListener {
  private static final long LATENCY_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);
  private static final int REASONS_MAX = 16;

  private final Histogram roundTrips = new ConcurrentHistogram(1_000, LATENCY_NANOS_MAX, 3);
  private final Histogram lateness = new ConcurrentHistogram(1_000, LATENCY_NANOS_MAX, 3);
  private final Map<String, Long> refusals = new TreeMap<>();
  private long redirected;

  @Override
  public void onAcknowledged(Endpoint node, Duration roundTrip) {
    add(roundTrips, roundTrip.toNanos());
  }

  /** Reasons are free text, so only the first few get their own counter. */
  @Override
  public synchronized void onRefused(Endpoint node, String reason, Duration retryAfter) {
    boolean known = refusals.containsKey(reason) || refusals.size() < REASONS_MAX;
    refusals.merge(known ? reason : "others", 1L, Long::sum);
  }

  @Override
  public synchronized void onRedirected(Endpoint from, Endpoint to) {
    redirected++;
  }

  /** Records how long after its time a client got its turn. */
  void onLate(long nanos) {
    add(lateness, nanos);
  }

  private static void add(Histogram histogram, long nanos) {
    histogram.recordValue(Math.max(0, Math.min(nanos, LATENCY_NANOS_MAX)));
  }

  /** Forgets the latencies. */
  void reset() {
    roundTrips.reset();
    lateness.reset();
  }

  /** Adds the statistics to a status line. */
  synchronized void addTo(ObjectNode line) {
    line.put("refused", refusals.values().stream().mapToLong(Long::longValue).sum());
    ObjectNode reasons = line.putObject("refusals");
    refusals.forEach(reasons::put);
    line.put("redirected", redirected);
    addPercentiles(roundTrips.copy(), line.putObject("roundTripMs"));
    addPercentiles(lateness.copy(), line.putObject("lateMs"));
  }

  private static void addPercentiles(Histogram nanos, ObjectNode to) {
    to.put("p50", millis(nanos.getValueAtPercentile(50)))
        .put("p99", millis(nanos.getValueAtPercentile(99)))
        .put("p999", millis(nanos.getValueAtPercentile(99.9)))
        .put("max", millis(nanos.getMaxValue()));
  }

  private static double millis(long nanos) {
    return Math.round(nanos / 1e3) / 1e3;
  }
}
