package io.phial.node.gossip;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.MalformedFrameException.Kind;
import io.phial.core.wire.NodeInfo;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What is set up wrongly between this node and others, as far as it shows here. Each problem names
 * the other address and the setting to look at. It is logged once, and listed for as long as it
 * shows. Thread-safe.
 *
 * <p>Bounded: beyond {@value #PROBLEMS_MAX} problems the one that showed longest ago is forgotten.
 */
final class MisconfigurationReport {
  /** What is wrong, for the metric. */
  enum Cause {
    /** Gossip is sealed with keys that the other side does not have. */
    KEYS,
    /** The other node belongs to a cluster of another name. */
    CLUSTER_NAME,
    /** One side seals its gossip and the other one does not. */
    SEAL,
    /** Two living nodes want the same id. */
    NODE_ID,
    /** There is a list of nodes to join, and none of them answers. */
    JOIN,
    /** Gossip reaches other nodes, Hazelcast does not. */
    HAZELCAST
  }

  static final int PROBLEMS_MAX = 64;

  /** A problem that has not shown for this long is over. */
  static final long LISTED_NANOS = TimeUnit.SECONDS.toNanos(60);

  /** The same problem is logged again when it comes back after this long. */
  private static final long LOGGED_NANOS = TimeUnit.MINUTES.toNanos(10);

  private static final Logger LOG = LoggerFactory.getLogger(MisconfigurationReport.class);

  /**
   * New problems logged in that time; whoever floods the port with garbage must not fill the log.
   */
  private static final int LOGS_MAX = 20;

  private final MeterRegistry meters;
  private final Map<String, Long> problems = new LinkedHashMap<>(16, 0.75f, true);
  private int logs;
  private long logsSinceNanos;

  MisconfigurationReport(MeterRegistry meters) {
    this.meters = meters;
    for (Cause cause : Cause.values()) {
      counter(cause);
    }
  }

  private Counter counter(Cause cause) {
    return Counter.builder("phial.cluster.problems")
        .description("Settings found to differ between this node and others, by setting")
        .tag("cause", cause.name().toLowerCase(java.util.Locale.ROOT))
        .register(meters);
  }

  /**
   * Gossip between this node and another one is not understood.
   *
   * @param reason why the frames are not taken, by either side; others than settings are ignored
   */
  void onGossipRefused(Endpoint other, Kind reason, long nowNanos) {
    switch (reason) {
      case WRONG_KEY ->
          report(
              Cause.KEYS,
              other + " has other gossip keys: compare gossip.keys (or gossip.keys-file) on both",
              nowNanos);
      case FOREIGN ->
          report(
              Cause.CLUSTER_NAME,
              other + " belongs to another cluster: compare cluster.name on both",
              nowNanos);
      case UNSEALED ->
          report(
              Cause.SEAL,
              other + " protects its gossip in another way: compare gossip.seal on both",
              nowNanos);
      case MALFORMED, TOO_BIG, REPLAYED, UNKNOWN -> {}
    }
  }

  /** Two living nodes want one id. */
  void onIdTaken(NodeInfo holder, NodeInfo claimant, long nowNanos) {
    report(Cause.NODE_ID, idTaken(holder, claimant.gossip()), nowNanos);
  }

  /** Says who has an id and who wants it. */
  static String idTaken(NodeInfo holder, Endpoint claimant) {
    return "node.id "
        + holder.id()
        + " is used by the node at "
        + holder.gossip()
        + " and wanted by "
        + claimant
        + ": give every node an id of its own";
  }

  /** Takes a problem that shows now. */
  void report(Cause cause, String text, long nowNanos) {
    if (!see(text, nowNanos)) {
      return;
    }
    counter(cause).increment();
    if (mayLog(nowNanos)) {
      LOG.warn("{}", text);
    }
  }

  /** Remembers a problem; true when it is new, or was over for long. */
  private synchronized boolean see(String text, long nowNanos) {
    Long seenNanos = problems.put(text, nowNanos);
    if (problems.size() > PROBLEMS_MAX) {
      problems.remove(problems.keySet().iterator().next());
    }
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

  /** What was reported in these words is over. */
  synchronized void solved(String text) {
    problems.remove(text);
  }

  /** The problems that show now, the latest last. */
  synchronized List<String> present(long nowNanos) {
    return problems.entrySet().stream()
        .filter(problem -> nowNanos - problem.getValue() < LISTED_NANOS)
        .map(Map.Entry::getKey)
        .toList();
  }
}
