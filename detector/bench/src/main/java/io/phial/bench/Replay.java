package io.phial.bench;

import static io.phial.bench.Fleet.SECOND;

import de.siegmar.fastcsv.reader.CsvReader;
import io.phial.phi.PhiAccrualDetector;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.cassandra.gms.ArrivalWindows;
import org.apache.pekko.remote.FailureDetector;
import org.apache.pekko.remote.PhiAccrualFailureDetector;
import scala.concurrent.duration.FiniteDuration;

/** Replays a recording through the libraries' own classes, with one detector for each sender. */
final class Replay {
  private static final int WINDOW = 1000;
  private static final int CRASH_EVERY_BEATS = 17;

  private long nowNanos;

  private record Detector(Runnable heartbeat, BooleanSupplier isAvailable) {}

  /** Reads CSV with the columns {@code client} and {@code arrived_ms} from stdin. */
  void run() {
    Map<String, List<Long>> arrivals = new TreeMap<>();
    String text =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
            .lines()
            // Nodes of 0.2.0 and 0.3.0 did not quote, so there a quote is a part of the id.
            .map(line -> line.matches("\"[^,]*(,[^,\"]*){3}") ? line.replace("\"", "%22") : line)
            .collect(Collectors.joining("\n"));
    CsvReader.builder().ofNamedCsvRecord(text.replace("\uFEFF", "")).stream()
        .filter(row -> !row.getField("arrived_ms").isEmpty())
        .forEach(row ->
            arrivals
                .computeIfAbsent(row.getField("client"), id -> new ArrayList<>())
                // Cassandra takes the time 0 for "no beat yet".
                .add(SECOND + (long) (Double.parseDouble(row.getField("arrived_ms")) * 1e6)));
    arrivals.values().forEach(times -> times.sort(null));
    System.out.println("mistakes/gaps among a sender's beats 2-10, -100, -1,000 and later ones");
    for (int threshold : List.of(2, 3, 4, 8)) {
      score("phial " + threshold, arrivals.values(), () -> phial(threshold));
    }
    score("pekko", arrivals.values(), () -> pekko(3 * SECOND));
    score("pekko, no pause", arrivals.values(), () -> pekko(0));
    score("cassandra", arrivals.values(), this::cassandra);
  }

  private void score(String name, Collection<List<Long>> senders, Supplier<Detector> create) {
    long[] mistakes = new long[4];
    long[] gaps = new long[4];
    List<Long> detections = new ArrayList<>();
    for (List<Long> times : senders) {
      nowNanos = times.get(0);
      Detector detector = create.get();
      detector.heartbeat().run();
      for (int beat = 1; beat < times.size(); beat++) {
        nowNanos = times.get(beat);
        int age = Math.min(3, (int) Math.log10(beat));
        gaps[age]++;
        mistakes[age] += detector.isAvailable().getAsBoolean() ? 0 : 1;
        detector.heartbeat().run();
        if (beat % CRASH_EVERY_BEATS == 1) {
          detections.add(toleratedSilenceNanos(detector));
        }
      }
    }
    System.out.printf(Locale.ROOT, "%-16s", name);
    for (int age = 0; age < gaps.length; age++) {
      System.out.printf(Locale.ROOT, " %6d/%-6d", mistakes[age], gaps[age]);
    }
    double mean = detections.stream().mapToDouble(nanos -> nanos / 1e9).average().orElseThrow();
    System.out.printf(Locale.ROOT, " detection %.2f s%n", mean);
  }

  private long toleratedSilenceNanos(Detector detector) {
    long last = nowNanos;
    long silence = 0;
    for (long step = 1L << 52; step > 100_000; step /= 2) {
      nowNanos = last + silence + step;
      silence += detector.isAvailable().getAsBoolean() ? step : 0;
    }
    return silence;
  }

  private Detector phial(double threshold) {
    var detector = new PhiAccrualDetector(threshold, () -> nowNanos);
    return new Detector(detector::heartbeat, detector::isAvailable);
  }

  /** The defaults of pekko.cluster.failure-detector, which accept a pause of 3 s. */
  private Detector pekko(long pauseNanos) {
    var clock =
        new FailureDetector.Clock() {
          @Override
          public Object apply() {
            return nowNanos / 1_000_000;
          }
        };
    var detector =
        new PhiAccrualFailureDetector(
            8,
            WINDOW,
            FiniteDuration.fromNanos(SECOND / 10),
            FiniteDuration.fromNanos(pauseNanos),
            FiniteDuration.fromNanos(SECOND),
            clock);
    return new Detector(detector::heartbeat, detector::isAvailable);
  }

  private Detector cassandra() {
    Object window = ArrivalWindows.create(WINDOW);
    return new Detector(
        () -> ArrivalWindows.beat(window, nowNanos, nowNanos),
        () -> ArrivalWindows.phi(window, nowNanos) <= 8);
  }
}
