package io.phial.demo;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The faults that the page lists. The state of each process and link follows from all of them
 * together, so faults can overlap and end in any order. Thread-safe.
 */
final class Faults {
  static final int FAULTS_MAX = 16;
  static final LinkConditions LOSSY = new LinkConditions(0.4, Duration.ofMillis(30));
  private static final long NEVER = Long.MAX_VALUE;

  /** What goes wrong. */
  enum Kind {
    /** The process gets SIGKILL. Healing starts it again. */
    KILL,
    /** The process gets SIGSTOP. Healing sends SIGCONT. */
    FREEZE,
    /** A node's datagrams do not reach the next node, or a client's reach no node. */
    CUT,
    /** Datagrams are lost and delayed in both directions. */
    LOSS,
    /** A burst of new clients hits a node, or clients restart together again and again. */
    STORM,
    /** The job's runs end with an error. */
    FAIL;

    /** Long enough for a verdict, or for false alarms to add up. */
    long millis() {
      return this == LOSS ? 60_000 : 20_000;
    }
  }

  /** What a node or client should be doing. */
  enum State {
    RUNNING,
    FROZEN,
    KILLED
  }

  /** A fault of a node, a client, or a group of clients, whose name ends in a slash. */
  record Fault(Kind kind, String target) {}

  /** A fault as the page shows it. The total is 0 if it lasts until it is healed. */
  record Row(Kind kind, String target, long leftMs, long totalMs) {}

  private final Map<Fault, Long> endMillis = new LinkedHashMap<>();

  static boolean covers(String target, String id) {
    return target.endsWith("/") ? id.startsWith(target) : id.equals(target);
  }

  /** Starts a fault, or restarts its countdown. */
  synchronized void add(Fault fault, long nowMillis) {
    if (endMillis.size() >= FAULTS_MAX && !endMillis.containsKey(fault)) {
      throw new DemoException("at most " + FAULTS_MAX + " faults can be active; heal one first");
    }
    endMillis.put(fault, nowMillis + fault.kind().millis());
  }

  /** Starts a fault that lasts until it is healed. */
  synchronized void addLasting(Fault fault) {
    endMillis.put(fault, NEVER);
  }

  synchronized void heal(Fault fault) {
    endMillis.remove(fault);
  }

  /** Ends the faults that are due. Returns true if there were any. */
  synchronized boolean expire(long nowMillis) {
    return endMillis.values().removeIf(end -> end <= nowMillis);
  }

  synchronized boolean has(Kind kind, String id) {
    return endMillis.keySet().stream().anyMatch(f -> f.kind() == kind && covers(f.target(), id));
  }

  State state(String id) {
    if (has(Kind.KILL, id)) {
      return State.KILLED;
    }
    return has(Kind.FREEZE, id) ? State.FROZEN : State.RUNNING;
  }

  /** The link between two subjects, apart from cuts. A fault never improves the usual one. */
  LinkConditions link(String one, String other, LinkConditions usual) {
    if (!has(Kind.LOSS, one) && !has(Kind.LOSS, other)) {
      return usual;
    }
    Duration jitter = Collections.max(List.of(usual.jitter(), LOSSY.jitter()));
    return new LinkConditions(1 - (1 - usual.loss()) * (1 - LOSSY.loss()), jitter);
  }

  synchronized List<Row> rows(long nowMillis) {
    List<Row> rows = new ArrayList<>();
    endMillis.forEach((f, end) ->
        rows.add(
            new Row(
                f.kind(),
                f.target(),
                Math.max(0, end - nowMillis),
                end == NEVER ? 0 : f.kind().millis())));
    return rows;
  }
}
