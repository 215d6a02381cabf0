package io.phial.core.alert;

import io.phial.common.Nanos;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Something that is wrong with a node. All problems of one node with the same cause share an alert.
 *
 * @param text one sentence for people, which may change while the problem lasts
 * @param beganAgoMillis for how long its cause has lasted, or 0 if that is not known
 */
public record NodeProblem(Cause cause, String text, long beganAgoMillis) {
  /** What a problem is about. */
  public enum Cause {
    /** The node cannot join others, or their settings do not match. */
    JOIN,
    /** A file with keys, certificates or settings cannot be used. */
    KEY_FILES,
    /** The keys that verify tokens cannot be loaded. */
    TOKEN_KEYS,
    /** Reports reach another node late, or only through a third. */
    DETOUR,
    /** A goodbye or another durable report was lost on its way to the owner. */
    STATEMENT_LOST,
    /** A receiver does not accept alerts. */
    RECEIVER,
    /** The node lacks a receiver that another node has. */
    RECEIVERS_DIFFER,
    /** Calls to the watchdog fail. */
    WATCHDOG,
    /** The data directory is missing, damaged or not writable. */
    DATA_DIR,
    /** Devices of the MQTT broker were refused. */
    DEVICES_REFUSED,
    /** The node cannot act on dark machines. */
    MACHINES,
    /** The expectations in the settings differ between nodes. */
    EXPECTATIONS_DIFFER,
    /** The node cannot reach the view store, or other nodes through it. */
    STORE_AWAY,
    /** A full node has dropped jobs. */
    JOBS_DROPPED,
    /** The node's wall clock differs from those of the others. */
    CLOCK,
    /** The node lacks a majority for changes, a second disk, or room for the replicated store. */
    MEMORY,
    /** A port of a live node is out of reach. */
    PEER_PORT,
    /** The log cannot be written. */
    LOG,
    /** Probes do not run on time, or count for nothing. */
    PROBES,
    /** The node drops beats, falls behind with them, or keeps new clients waiting. */
    OVERLOAD,
    /** The settings have changed in a way that needs a restart. */
    RESTART_NEEDED,
    /** The majority depends on one machine. No node sends this cause, so older ones can lack it. */
    SHARED_MACHINE;

    /**
     * Returns whether a rollout of new settings, or a restart of Kubernetes, has it for a while.
     */
    boolean oftenPasses() {
      return this == EXPECTATIONS_DIFFER
          || this == RECEIVERS_DIFFER
          || this == RESTART_NEEDED
          || this == MACHINES
          || this == SHARED_MACHINE
          || this == TOKEN_KEYS;
    }

    /** Returns one problem with this cause for each sentence. */
    public List<NodeProblem> of(List<String> texts) {
      return texts.stream().map(text -> new NodeProblem(this, text)).toList();
    }
  }

  /** Remembers since when one node has had each cause. Thread-safe. */
  public static final class Ages {
    private final Map<Cause, Long> sinceNanos = new EnumMap<>(Cause.class);

    /** Returns all present problems with their ages. Call it about once a second. */
    public synchronized List<NodeProblem> of(List<NodeProblem> present, long nowNanos) {
      sinceNanos.keySet().retainAll(present.stream().map(NodeProblem::cause).toList());
      List<NodeProblem> dated = new ArrayList<>();
      for (NodeProblem one : present) {
        long beganNanos =
            sinceNanos.merge(
                one.cause, nowNanos - one.beganAgoMillis * Nanos.MILLI, Nanos::earlier);
        dated.add(new NodeProblem(one.cause, one.text, (nowNanos - beganNanos) / Nanos.MILLI));
      }
      return dated;
    }
  }

  /** Creates a problem that is known as soon as it begins. */
  public NodeProblem(Cause cause, String text) {
    this(cause, text, 0);
  }

  /** Rejects missing values, since a problem may come from another node. */
  public NodeProblem {
    Objects.requireNonNull(cause, "cause");
    Objects.requireNonNull(text, "text");
  }
}
