package io.phial.membership.net;

import io.phial.Endpoint;
import io.phial.common.LruMap;
import io.phial.common.MalformedFrameException.Kind;
import io.phial.membership.wire.NodeInfo;
import io.vertx.core.internal.logging.Logger;
import io.vertx.core.internal.logging.LoggerFactory;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Collects configuration problems between this node and others. Each names the other address and
 * the setting to check. A problem is logged once and listed while it persists. Thread-safe.
 *
 * <p>Beyond {@value #PROBLEMS_MAX} problems, the least recently seen is evicted.
 */
public final class MisconfigurationReport {
  /** The cause of a problem, used as a metric label. */
  public enum Cause {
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

  /** What the user calls the settings that a problem tells them to check. */
  public record Names(
      String keys, String cluster, String seal, String id, String seeds, String port) {}

  static final int PROBLEMS_MAX = 64;

  /** A problem counts as resolved if it has not recurred for this long. */
  static final long LISTED_NANOS = TimeUnit.SECONDS.toNanos(60);

  /** The same problem is logged again when it comes back after this long. */
  private static final long LOGGED_NANOS = TimeUnit.MINUTES.toNanos(10);

  private static final Logger LOG = LoggerFactory.getLogger(MisconfigurationReport.class);

  /** Maximum problems logged per {@link #LOGGED_NANOS}, so that a flood cannot fill the log. */
  private static final int LOGS_MAX = 20;

  private final Names names;
  private final Map<Cause, Long> counts = new ConcurrentHashMap<>();
  private final Map<Cause, String> lasting = new EnumMap<>(Cause.class);
  private final Map<String, Long> problems = new LruMap<>(PROBLEMS_MAX);
  private int logs;
  private long logsSinceNanos;

  /** Creates an empty report. */
  public MisconfigurationReport(Names names) {
    this.names = names;
  }

  Names names() {
    return names;
  }

  /** Returns how many different problems of a cause there have been. */
  public long count(Cause cause) {
    return counts.getOrDefault(cause, 0L);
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
              other + " has different gossip keys: compare " + names.keys + " on both",
              nowNanos);
      case FOREIGN ->
          report(
              Cause.CLUSTER_NAME,
              other + " belongs to another cluster: compare " + names.cluster + " on both",
              nowNanos);
      case UNSEALED ->
          report(
              Cause.SEAL,
              other
                  + " uses a different gossip encryption mode: compare "
                  + names.seal
                  + " on both",
              nowNanos);
      case MALFORMED, TOO_BIG, REPLAYED, UNKNOWN -> {}
    }
  }

  /** Reports that two live nodes claim the same id. */
  void onIdTaken(NodeInfo holder, NodeInfo claimant, long nowNanos) {
    report(Cause.NODE_ID, idTaken(holder, claimant.gossip()), nowNanos);
  }

  /** Formats the message for an id conflict. */
  String idTaken(NodeInfo holder, Endpoint claimant) {
    return names.id
        + " "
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
    counts.merge(cause, 1L, Long::sum);
    if (mayLog(nowNanos)) {
      LOG.warn(text);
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

  /** Sets the one lasting problem of a cause. An empty text says that it is solved. */
  public synchronized void replace(Cause cause, String text, long nowNanos) {
    String before = lasting.put(cause, text);
    if (!text.equals(before)) {
      problems.remove(before);
    }
    if (!text.isEmpty()) {
      report(cause, text, nowNanos);
    }
  }

  /** The current problems, most recently seen last. */
  public synchronized List<String> present(long nowNanos) {
    return problems.entrySet().stream()
        .filter(problem -> nowNanos - problem.getValue() < LISTED_NANOS)
        .map(Map.Entry::getKey)
        .toList();
  }
}
