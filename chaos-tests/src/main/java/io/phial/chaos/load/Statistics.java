package io.phial.chaos.load;

import io.phial.Endpoint;
import io.phial.client.ConnectionStatusListener;
import io.vertx.core.json.JsonObject;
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
  synchronized JsonObject addTo(JsonObject line) {
    return line.put("refused", refusals.values().stream().mapToLong(Long::longValue).sum())
        .put("refusals", new JsonObject(new TreeMap<>(refusals)))
        .put("redirected", redirected)
        .put("roundTripMs", percentiles(roundTrips.copy()))
        .put("lateMs", percentiles(lateness.copy()));
  }

  private static JsonObject percentiles(Histogram nanos) {
    return JsonObject.of("p50", millis(nanos, 50), "p99", millis(nanos, 99))
        .put("p999", millis(nanos, 99.9))
        .put("max", millis(nanos, 100));
  }

  private static double millis(Histogram nanos, double percentile) {
    return Math.round(nanos.getValueAtPercentile(percentile) / 1e3) / 1e3;
  }
}
