package io.phial.node.gossip;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.Endpoint;
import io.phial.core.LruMap;
import io.phial.core.wire.MalformedFrameException.Kind;
import io.phial.core.wire.NodeInfo;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects configuration problems between this node and others. Each names the other address and
 * the setting to check. A problem is logged once and listed while it persists. Thread-safe.
 *
 * <p>Beyond {@value #PROBLEMS_MAX} problems, the least recently seen is evicted.
 */
final class MisconfigurationReport {
  /** The cause of a problem, used as a metric label. */
  enum Cause {
    /** Gossip is encrypted with a key that the other side lacks. */
    KEYS,
    /** The other node has a different cluster name. */
    CLUSTER_NAME,
    /** Only one side encrypts its gossip. */
    SEAL,
    /** Two live nodes claim the same id. */
    NODE_ID,
    /** None of the seeds answers. */
    JOIN,
    /** Gossip reaches other nodes, Hazelcast does not. */
    HAZELCAST
  }

  static final int PROBLEMS_MAX = 64;

  /** A problem counts as resolved if it has not recurred for this long. */
  static final long LISTED_NANOS = TimeUnit.SECONDS.toNanos(60);

  /** The same problem is logged again when it comes back after this long. */
  private static final long LOGGED_NANOS = TimeUnit.MINUTES.toNanos(10);

  private static final Logger LOG = LoggerFactory.getLogger(MisconfigurationReport.class);

  /** Maximum problems logged per {@link #LOGGED_NANOS}, so that a flood cannot fill the log. */
  private static final int LOGS_MAX = 20;

  private final MeterRegistry meters;
  private final Map<String, Long> problems = new LruMap<>(PROBLEMS_MAX);
  private int logs;
  private long logsSinceNanos;

  MisconfigurationReport(MeterRegistry meters) {
    this.meters = meters;
    for (Cause cause : Cause.values()) {
      counter(cause);
    }
    meters.gauge(
        "phial.cluster.problems.active", this, report -> report.present(System.nanoTime()).size());
  }

  private Counter counter(Cause cause) {
    return Counter.builder("phial.cluster.problems")
        .tag("cause", cause.name().toLowerCase(java.util.Locale.ROOT))
        .register(meters);
  }

  /**
   * Reports that this node or a peer rejected the other's gossip.
   *
   * @param reason why the frames were rejected; ignored unless it indicates a configuration
   *     mismatch
   */
  void onGossipRefused(Endpoint other, Kind reason, long nowNanos) {
    switch (reason) {
      case WRONG_KEY ->
          report(
              Cause.KEYS,
              other
                  + " has different gossip keys: compare gossip.keys (or gossip.keys-file) on both",
              nowNanos);
      case FOREIGN ->
          report(
              Cause.CLUSTER_NAME,
              other + " belongs to another cluster: compare cluster.name on both",
              nowNanos);
      case UNSEALED ->
          report(
              Cause.SEAL,
              other + " uses a different gossip encryption mode: compare gossip.seal on both",
              nowNanos);
      case MALFORMED, TOO_BIG, REPLAYED, UNKNOWN -> {}
    }
  }

  /** Reports that two live nodes claim the same id. */
  void onIdTaken(NodeInfo holder, NodeInfo claimant, long nowNanos) {
    report(Cause.NODE_ID, idTaken(holder, claimant.gossip()), nowNanos);
  }

  /** Formats the message for an id conflict. */
  static String idTaken(NodeInfo holder, Endpoint claimant) {
    return "node.id "
        + holder.id()
        + " is used by the node at "
        + holder.gossip()
        + " and also claimed by "
        + claimant
        + ": give every node a unique id";
  }

  /** Reports an occurrence of a problem. */
  void report(Cause cause, String text, long nowNanos) {
    if (!see(text, nowNanos)) {
      return;
    }
    counter(cause).increment();
    if (mayLog(nowNanos)) {
      LOG.warn("{}", text);
    }
  }

  /** Records a problem. Returns true if it is new or has recurred after a long gap. */
  private synchronized boolean see(String text, long nowNanos) {
    Long seenNanos = problems.put(text, nowNanos);
    return seenNanos == null || nowNanos - seenNanos > LOGGED_NANOS;
  }

  private synchronized boolean mayLog(long nowNanos) {
    if (logs == 0 || nowNanos - logsSinceNanos > LOGGED_NANOS) {
      logs = 0;
      logsSinceNanos = nowNanos;
    }
    logs++;
    return logs <= LOGS_MAX;
  }

  /** Removes the problem with this text. */
  synchronized void solved(String text) {
    problems.remove(text);
  }

  /** The current problems, most recently seen last. */
  synchronized List<String> present(long nowNanos) {
    return problems.entrySet().stream()
        .filter(problem -> nowNanos - problem.getValue() < LISTED_NANOS)
        .map(Map.Entry::getKey)
        .toList();
  }
}
