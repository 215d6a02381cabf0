package io.phial.demo;

import io.phial.harness.Poll;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** One step of the tour. Waits for expected verdicts, and collects their times and all failures. */
final class TourStep {
  private static final int NAMED_MAX = 5;
  private static final String INDENT = " ".repeat(10);

  final Map<String, Object> values = new LinkedHashMap<>();
  final List<String> failures = new ArrayList<>();

  /** The times and reasons of verdicts, by group and observer. */
  private final Map<String, Map<String, Map<String, Object>>> groups = new LinkedHashMap<>();

  private final DemoCluster cluster;
  private final Duration limit;

  TourStep(DemoCluster cluster, Duration limit) {
    this.cluster = cluster;
    this.limit = limit;
  }

  void put(String key, Object value) {
    values.put(key, value);
  }

  /** Records a failure unless the condition holds. */
  void check(boolean holds, String failure) {
    if (!holds) {
      failures.add(failure);
    }
  }

  private void checkInTime(boolean holds, String failure) {
    check(holds, failure + " within " + limit.toSeconds() + " s");
  }

  /** Records a failure unless the condition comes to hold in time. */
  void await(String failure, Poll.Question question) throws InterruptedException {
    checkInTime(Poll.until(limit, question), failure);
  }

  /** Waits until the condition holds on every running node. */
  void awaitViews(String what, Predicate<NodesView> condition) throws InterruptedException {
    for (DemoNode node : cluster.nodesUp()) {
      await(
          "expected " + what + " on " + node,
          () -> node.api().nodes().filter(condition).isPresent());
    }
  }

  /**
   * Waits until all other running nodes report a verdict after the fault. Records each one's time
   * and reason in the group, and the slowest time of the step.
   *
   * @return the slowest time of this verdict
   */
  long awaitVerdict(String group, String id, String verdict, long faultMillis)
      throws InterruptedException {
    List<String> observers =
        cluster.nodesUp().stream().map(DemoNode::id).filter(node -> !node.equals(id)).toList();
    var said = cluster.verdicts().awaitOnEach(observers, is(id, verdict, faultMillis), limit);
    String key = verdict.toLowerCase(Locale.ROOT);
    long slowest = 0;
    for (String observer : observers) {
      VerdictEvent event = said.get(observer);
      checkInTime(event != null, observer + " did not see " + id + " " + verdict);
      if (event != null) {
        Map<String, Object> own =
            groups
                .computeIfAbsent(group, name -> new LinkedHashMap<>())
                .computeIfAbsent(observer, name -> new LinkedHashMap<>());
        own.put(key + "Ms", event.atMillis() - faultMillis);
        own.put(key + "Reason", event.reason());
        slowest = Math.max(slowest, event.atMillis() - faultMillis);
        values.merge(key + "Ms", slowest, (a, b) -> Math.max((Long) a, (Long) b));
      }
    }
    return slowest;
  }

  /** Waits until every running node lists an alert with these words in its reason. */
  void awaitAlert(String subject, String words) throws InterruptedException {
    for (DemoNode node : cluster.nodesUp()) {
      await(
          node + " had no alert for " + subject + " that says " + words,
          () -> {
            String reason = node.api().alerts().getOrDefault(subject, "");
            put(subject, reason);
            return reason.contains(words);
          });
    }
  }

  /** Matches this verdict about this subject, from a time on. */
  static Predicate<VerdictEvent> is(String id, String verdict, long sinceMillis) {
    return e -> e.id().equals(id) && e.to().equals(verdict) && e.atMillis() >= sinceMillis;
  }

  /**
   * Waits until all running nodes list these clients as ALIVE, and records the elapsed time.
   *
   * @return how many are missing in the end
   */
  int awaitAlive(List<String> ids, long sinceMillis) throws InterruptedException {
    Map<String, String> missing = new TreeMap<>();
    boolean all = Poll.until(limit, () -> areAlive(ids, missing));
    put("clientsAlive", ids.size() - missing.size());
    put("clientsAliveMs", System.currentTimeMillis() - sinceMillis);
    checkInTime(
        all, missing.size() + " clients not ALIVE on all nodes: " + some(missing.entrySet()));
    return missing.size();
  }

  private boolean areAlive(List<String> ids, Map<String, String> missing)
      throws InterruptedException {
    missing.clear();
    List<DemoNode> observers = cluster.nodesUp();
    if (observers.isEmpty()) {
      ids.forEach(id -> missing.put(id, "no node runs"));
    }
    for (DemoNode node : observers) {
      Optional<Map<String, ClientJson>> rows = node.api().clients();
      String absent = rows.isPresent() ? "not listed" : "no complete response";
      for (String id : ids) {
        String verdict = rows.map(all -> all.get(id)).map(ClientJson::verdict).orElse(absent);
        if (!verdict.equals("ALIVE")) {
          missing.put(id, verdict + " on " + node);
        }
      }
    }
    return missing.isEmpty();
  }

  /** Names the first few. */
  static String some(Collection<?> all) {
    List<String> first = all.stream().limit(NAMED_MAX).map(String::valueOf).toList();
    return String.join(", ", first) + (all.size() > NAMED_MAX ? ", …" : "");
  }

  /** Returns the fields for JSON output. */
  Map<String, Object> toMap(String name) {
    Map<String, Object> map = new LinkedHashMap<>(Map.of("step", name));
    map.put("ok", failures.isEmpty());
    map.putAll(values);
    map.putAll(groups);
    if (!failures.isEmpty()) {
      map.put("failures", failures);
    }
    return map;
  }

  /** Returns the same as indented lines for people. */
  String toText() {
    List<String> lines = new ArrayList<>(List.of(words(values)));
    for (var group : groups.entrySet()) {
      String title = group.getKey().equals(Tour.SURVIVORS) ? "" : group.getKey() + " on ";
      group.getValue().forEach((node, said) -> lines.add(title + node + ": " + words(said)));
    }
    failures.forEach(failure -> lines.add("FAILED: " + failure));
    return INDENT + String.join("\n" + INDENT, lines);
  }

  private static String words(Map<String, Object> map) {
    return map.entrySet().stream().map(String::valueOf).collect(Collectors.joining(" "));
  }
}
