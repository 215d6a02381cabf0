package io.phial.demo;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The faults in force and their ends. The state of each process and link follows from all of them
 * together, so faults can overlap and end in any order. Thread-safe.
 */
final class ActiveFaults {
  static final int FAULTS_MAX = 16;
  static final Link LOSSY = new Link(0.4, Duration.ofMillis(30));

  /** A fault as the page shows it. */
  record Row(Fault.Kind kind, String target, long leftMs, long totalMs) {}

  private final Map<Fault, Long> endMillis = new LinkedHashMap<>();

  /** Starts a fault, or restarts its countdown. */
  synchronized void add(Fault fault, long nowMillis) {
    if (endMillis.size() >= FAULTS_MAX && !endMillis.containsKey(fault)) {
      throw new DemoException("at most " + FAULTS_MAX + " faults can be active; heal one first");
    }
    endMillis.put(fault, nowMillis + fault.kind().millis);
  }

  synchronized void heal(Fault fault) {
    endMillis.remove(fault);
  }

  /** Ends the faults that are due. Returns true if there were any. */
  synchronized boolean expire(long nowMillis) {
    return endMillis.values().removeIf(end -> end <= nowMillis);
  }

  synchronized boolean has(Fault.Kind kind, String id) {
    return endMillis.keySet().stream().anyMatch(f -> f.kind() == kind && f.affects(id));
  }

  Breakable.State state(String id) {
    if (has(Fault.Kind.KILL, id)) {
      return Breakable.State.KILLED;
    }
    return has(Fault.Kind.FREEZE, id) ? Breakable.State.FROZEN : Breakable.State.RUNNING;
  }

  /** The link between two subjects, apart from cuts. A fault never improves the usual one. */
  Link link(String one, String other, Link usual) {
    if (!has(Fault.Kind.LOSS, one) && !has(Fault.Kind.LOSS, other)) {
      return usual;
    }
    Duration jitter =
        usual.jitter().compareTo(LOSSY.jitter()) > 0 ? usual.jitter() : LOSSY.jitter();
    return new Link(1 - (1 - usual.loss()) * (1 - LOSSY.loss()), jitter);
  }

  synchronized List<Row> rows(long nowMillis) {
    List<Row> rows = new ArrayList<>();
    endMillis.forEach(
        (f, end) ->
            rows.add(new Row(f.kind(), f.target(), Math.max(0, end - nowMillis), f.kind().millis)));
    return rows;
  }
}
