package io.phial.chaos.broker;

import io.phial.demo.ClientRow;
import io.phial.demo.DemoCluster;
import io.phial.demo.Sighting;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Compares what real subscribers have received with the API, twice a second until interrupted. */
final class StatusAudit implements Runnable {
  static final long LAG_MILLIS_MAX = 5_000;

  /**
   * The test retains a new value here after each start of the broker. A subscriber that has it is
   * connected. A bridge with default settings waits up to 30 s before it reconnects.
   */
  private static final String MARKER = "phial/audit";

  private static final String ABSENT = "absent";
  private static final Pattern STATUS =
      Pattern.compile("phial/clients/([^/]+)/status (?:.*?\"verdict\":\"(\\w+)\")?");

  /** A client's verdict and owner in the API, and when the audit first saw them. */
  private record Listed(String verdict, String owner, long sinceMillis) {}

  private final DemoCluster cluster;
  private final Map<String, Subscriber> subscribers = new ConcurrentHashMap<>();
  private final Map<String, Listed> listed = new HashMap<>();
  private volatile String marker = "first";
  private long position;

  StatusAudit(DemoCluster cluster) {
    this.cluster = cluster;
  }

  /** Starts a mosquitto_sub on the status topics. */
  void subscribe(String name, Mosquitto broker) throws IOException {
    Subscriber subscriber = new Subscriber();
    List<String> command =
        broker.command("mosquitto_sub -v -t phial/clients/+/status -t " + MARKER);
    cluster.startChild(name, command, subscriber::onLine);
    subscribers.put(name, subscriber);
  }

  /** Suspends the comparison for each subscriber until it is connected again. */
  void brokerStops() {
    marker = Long.toString(System.nanoTime());
    subscribers.values().forEach(subscriber -> subscriber.connectedMillis = Long.MAX_VALUE);
  }

  void brokerStarted(Mosquitto broker) throws IOException {
    cluster.startChild(
        "marker", broker.command("mosquitto_pub -r -t " + MARKER + " -m " + marker), line -> {});
  }

  /** Returns whether every subscriber was compared after this time. */
  boolean comparedAllAfter(long millis) {
    return subscribers.values().stream().allMatch(subscriber -> subscriber.comparedMillis > millis);
  }

  /** Describes the first difference for each client that had one at these subscribers. */
  List<String> differences(String... names) {
    return Stream.of(names)
        .flatMap(
            name -> Objects.requireNonNull(subscribers.get(name)).differences.values().stream())
        .toList();
  }

  @Override
  public void run() {
    try {
      while (true) {
        Thread.sleep(500);
        compare();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void compare() throws InterruptedException {
    // Copy first, so that a subscriber cannot be ahead of the API's answer.
    long now = System.currentTimeMillis();
    Map<Subscriber, Map<String, String>> received = new HashMap<>();
    subscribers.values().stream()
        .filter(subscriber -> now - subscriber.connectedMillis >= LAG_MILLIS_MAX)
        .forEach(subscriber -> received.put(subscriber, new HashMap<>(subscriber.verdicts)));
    Optional<List<ClientRow>> rows = cluster.nodesUp().get(0).api().clients("", 10_000);
    if (rows.isEmpty()) {
      return;
    }
    // A verdict may have changed and changed back between two answers.
    List<Sighting> events = cluster.verdicts().since(position);
    position += events.size();
    events.forEach(sighting -> listed.remove(sighting.event().id()));
    Set<String> unlisted = new HashSet<>(listed.keySet());
    received.values().forEach(verdicts -> unlisted.addAll(verdicts.keySet()));
    for (ClientRow row : rows.get()) {
      unlisted.remove(row.id());
      list(row.id(), row.verdict(), row.home());
    }
    unlisted.forEach(id -> list(id, ABSENT, ""));
    received.forEach((subscriber, verdicts) -> subscriber.check(verdicts, now));
  }

  private void list(String id, String verdict, String owner) {
    Listed old = listed.get(id);
    if (old == null || !old.verdict().equals(verdict) || !old.owner().equals(owner)) {
      listed.put(id, new Listed(verdict, owner, System.currentTimeMillis()));
    }
  }

  /** What one mosquitto_sub has printed. */
  private final class Subscriber {
    private final Map<String, String> verdicts = new ConcurrentHashMap<>();
    private final Map<String, String> differences = new ConcurrentHashMap<>();
    private volatile long connectedMillis = Long.MAX_VALUE;
    private volatile long comparedMillis;

    private void onLine(String line) {
      Matcher status = STATUS.matcher(line);
      if (status.lookingAt()) {
        verdicts.put(status.group(1), Objects.requireNonNullElse(status.group(2), ABSENT));
      } else if (line.equals(MARKER + " " + marker)) {
        connectedMillis = System.currentTimeMillis();
      }
    }

    private void check(Map<String, String> received, long now) {
      listed.forEach(
          (id, api) -> {
            String verdict = received.getOrDefault(id, ABSENT);
            if (now - api.sinceMillis() >= LAG_MILLIS_MAX && !verdict.equals(api.verdict())) {
              differences.putIfAbsent(id, id + " is " + verdict + " at " + now + ", but " + api);
            }
          });
      comparedMillis = now;
    }
  }
}
