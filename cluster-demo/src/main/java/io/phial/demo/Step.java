package io.phial.demo;

import static io.phial.demo.VerdictEvent.CLIENT;
import static io.phial.demo.VerdictEvent.NODE;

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
final class Step {
  private static final int NAMED_MAX = 5;

  final Map<String, Object> values = new LinkedHashMap<>();
  final List<String> failures = new ArrayList<>();

  private final String name;
  private final Stage stage;
  private final Duration limit;

  Step(String name, Stage stage, Duration limit) {
    this.name = name;
    this.stage = stage;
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

  /** Returns the fields for JSON output. */
  Map<String, Object> toMap() {
    Map<String, Object> map = new LinkedHashMap<>();
    map.put("step", name);
    map.put("ok", failures.isEmpty());
    map.putAll(values);
    if (!failures.isEmpty()) {
      map.put("failures", failures);
    }
    return map;
  }

  /** Matches this verdict about this subject, from a time on. */
  static Predicate<VerdictEvent> is(String kind, String id, String verdict, long sinceMillis) {
    return e -> e.isAbout(kind, id) && e.to().equals(verdict) && e.atMillis() >= sinceMillis;
  }

  /** Waits for all other running nodes to report this node state. */
  void awaitNode(String id, String state, long faultMillis) throws InterruptedException {
    List<String> observers = stage.nodesUp().stream().filter(node -> !node.equals(id)).toList();
    Map<String, VerdictEvent> said =
        stage.verdicts().awaitOnEach(observers, is(NODE, id, state, faultMillis), limit);
    for (String observer : observers) {
      checkInTime(said.containsKey(observer), observer + " did not see " + id + " " + state);
    }
    new TreeMap<>(said).forEach((node, event) -> note("survivors", node, event, faultMillis));
  }

  /** Waits for all running nodes to report a client DEAD, in an event or through the API. */
  void awaitDeadClient(String id, String group, long faultMillis) throws InterruptedException {
    List<String> missing = new ArrayList<>(stage.nodesUp());
    Poll.until(
        limit,
        () -> {
          for (String observer : List.copyOf(missing)) {
            Optional<VerdictEvent> death = death(observer, id, faultMillis);
            if (death.isPresent()) {
              missing.remove(observer);
              note(group, observer, death.get(), faultMillis);
            }
          }
          return missing.isEmpty();
        });
    checkInTime(missing.isEmpty(), id + " was not DEAD on every node");
    values.putIfAbsent("deadMs", 0L);
  }

  private Optional<VerdictEvent> death(String observer, String id, long sinceMillis)
      throws InterruptedException {
    Predicate<VerdictEvent> isDead = is(CLIENT, id, "DEAD", sinceMillis);
    VerdictEvent event =
        stage.verdicts().awaitOnEach(List.of(observer), isDead, Duration.ZERO).get(observer);
    if (event != null) {
      return Optional.of(event);
    }
    return stage
        .client(observer, id)
        .filter(row -> row.verdict().equals("DEAD"))
        .map(r -> new VerdictEvent(stage.nowMillis(), CLIENT, id, "", "DEAD", r.reason(), 0, ""));
  }

  /** Records an observer's time and reason under {@code group.observer}, and the slowest time. */
  @SuppressWarnings("unchecked") // Only this method stores maps.
  private void note(String group, String observer, VerdictEvent event, long faultMillis) {
    var observers =
        (Map<String, Map<String, Object>>)
            values.computeIfAbsent(group, g -> new LinkedHashMap<>());
    Map<String, Object> said = observers.computeIfAbsent(observer, o -> new LinkedHashMap<>());
    String key = event.to().toLowerCase(Locale.ROOT);
    long millis = event.atMillis() - faultMillis;
    said.put(key + "Ms", millis);
    said.put(key + "Reason", event.reason());
    values.merge(key + "Ms", millis, (a, b) -> Math.max((Long) a, (Long) b));
  }

  /** Waits until all running nodes list these clients as ALIVE, and records the elapsed time. */
  void awaitAlive(List<String> ids, long sinceMillis) throws InterruptedException {
    Census census = new Census(stage, ids);
    boolean all = Poll.until(limit, census::take);
    put("clientsAlive", ids.size() - census.missing.size());
    put("clientsAliveMs", stage.nowMillis() - sinceMillis);
    checkInTime(all, census.toString());
  }

  /** Counts the clients that some running node does not list as ALIVE now. */
  static int countLost(Stage stage, List<String> ids) throws InterruptedException {
    Census census = new Census(stage, ids);
    return census.take() ? 0 : census.missing.size();
  }

  /** Asks every running node about some clients. */
  private static final class Census {
    /** The clients that some node does not list as ALIVE, with their verdicts. */
    final Map<String, String> missing = new TreeMap<>();

    private final List<String> mute = new ArrayList<>();
    private final Stage stage;
    private final List<String> ids;

    Census(Stage stage, List<String> ids) {
      this.stage = stage;
      this.ids = ids;
    }

    /** Returns true if every node lists every client as ALIVE. */
    boolean take() throws InterruptedException {
      missing.clear();
      mute.clear();
      List<String> observers = stage.nodesUp();
      for (String observer : observers) {
        stage
            .clients(observer)
            .ifPresentOrElse(rows -> compare(observer, rows), () -> mute.add(observer));
      }
      if (mute.size() == observers.size()) {
        ids.forEach(id -> missing.put(id, "no answer"));
      }
      return missing.isEmpty() && mute.isEmpty();
    }

    private void compare(String observer, Map<String, ClientRow> rows) {
      for (String id : ids) {
        ClientRow row = rows.get(id);
        if (row == null || !row.verdict().equals("ALIVE")) {
          missing.put(id, (row == null ? "not listed" : row.verdict()) + " on " + observer);
        }
      }
    }

    @Override
    public String toString() {
      String nodes = mute.isEmpty() ? "" : "no complete response from " + mute + "; ";
      return nodes
          + missing.size()
          + " clients not ALIVE on all nodes: "
          + some(missing.entrySet());
    }
  }

  /** Waits until the condition holds on every running node. */
  void awaitViews(String what, Predicate<NodesView> condition) throws InterruptedException {
    List<String> wrong = new ArrayList<>();
    Poll.until(
        limit,
        () -> {
          wrong.clear();
          for (String observer : stage.nodesUp()) {
            if (stage.nodes(observer).filter(condition).isEmpty()) {
              wrong.add(observer);
            }
          }
          return wrong.isEmpty();
        });
    checkInTime(wrong.isEmpty(), "expected " + what + " on " + wrong);
  }

  /** Names the first few. */
  static String some(Collection<?> all) {
    String first =
        all.stream().limit(NAMED_MAX).map(Object::toString).collect(Collectors.joining(", "));
    return all.size() > NAMED_MAX ? first + ", …" : first;
  }
}
