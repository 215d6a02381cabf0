package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.SECOND;
import static io.phial.membership.gossip.PeerState.ALIVE;
import static io.phial.membership.gossip.PeerState.DEAD;
import static io.phial.membership.gossip.PeerState.LEFT;

import io.phial.chaos.simulator.SimCluster.Detection;
import io.phial.chaos.simulator.SimCluster.Verdict;
import io.phial.membership.gossip.MembershipTableSizes;
import io.phial.membership.gossip.PeerStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Checks the properties that must hold in every run, after each input and each verdict. */
final class Invariants {
  /**
   * Allows for all observers failing with their subject: 5 s until they are DEAD, 5 s (10
   * intervals) for new observers to await a first beat, 5 s until the subject is DEAD, and 5 s for
   * lost frames.
   */
  static final int CRASH_SECONDS_MAX = 20;

  /** The claimed bound is 5 s without loss. This one also covers lossy networks. */
  private static final int HANG_SECONDS_MAX = 9;

  private static final int WINDOW_SECONDS = 10;
  private static final int VIOLATIONS_MAX = 20;

  /** What the checks remember about one node. */
  private static final class History {
    /** The latest verdict of the present process about each subject. */
    final Map<SimNode, Verdict> view = new HashMap<>();

    int generation;
    long incarnation;
    long justlyDeadIncarnation = -1;
    long sentBytes;
    long windowNanos;
    long windowBytes;
  }

  /** The first few violations. */
  final List<String> violations = new ArrayList<>();

  int falseDeaths;
  long bytesPerSecondMax;

  private final SimCluster cluster;
  private final Scheduler time;
  private final List<History> histories = new ArrayList<>();
  private int otherFaults;
  private long lastChangeNanos;

  /** Checks the cluster from now on. */
  Invariants(SimCluster cluster) {
    this.cluster = cluster;
    time = cluster.time;
    cluster.listeners.add(this::onVerdict);
    cluster.afterInput = this::afterInput;
  }

  private void violated(String invariant, String detail) {
    String line = String.format(Locale.ROOT, "%.3f s: %s: %s", time.now() / 1e9, invariant, detail);
    cluster.log("VIOLATED " + line);
    if (violations.size() < VIOLATIONS_MAX) {
      violations.add(line);
    }
  }

  private History history(SimNode node) {
    while (histories.size() <= node.index) {
      histories.add(new History());
    }
    History history = histories.get(node.index);
    if (history.generation != node.generation) {
      history.generation = node.generation;
      history.incarnation = 0;
      history.view.clear();
    }
    return history;
  }

  private void afterInput(SimNode node) {
    History history = history(node);
    long incarnation = node.membership.incarnation();
    if (incarnation < history.incarnation) {
      String detail = node + ": " + history.incarnation + " then " + incarnation;
      violated("incarnations never go back", detail);
    }
    history.incarnation = incarnation;
    MembershipTableSizes tables = node.membership.tables();
    if (!tables.isInBounds(cluster.options)) {
      violated("table sizes stay under their bounds", node + " holds " + tables);
    }
    if (node.sentBytes > history.sentBytes) {
      checkTraffic(node, history);
    }
  }

  private void checkTraffic(SimNode node, History history) {
    if (time.now() - history.windowNanos >= WINDOW_SECONDS * SECOND) {
      history.windowNanos = time.now();
      history.windowBytes = 0;
    }
    long before = history.windowBytes / WINDOW_SECONDS;
    history.windowBytes += node.sentBytes - history.sentBytes;
    history.sentBytes = node.sentBytes;
    long after = history.windowBytes / WINDOW_SECONDS;
    bytesPerSecondMax = Math.max(bytesPerSecondMax, after);
    // The bound grows with the cluster, because nodes exchange full rosters.
    long bound = 8_000 + 200L * cluster.nodes.size();
    if (before <= bound && after > bound) {
      violated("traffic stays under its bound", node + " exceeds " + bound + " bytes per second");
    }
  }

  private void onVerdict(Verdict verdict) {
    if (verdict.subject() == verdict.observer()) {
      return;
    }
    Verdict before = history(verdict.observer()).view.put(verdict.subject(), verdict);
    if (before != null) {
      long increase = verdict.event().incarnation() - before.event().incarnation();
      if (increase < 0) {
        violated("incarnations never go back", before + "; then " + verdict);
      }
      if (increase <= 0 && before.is(DEAD, LEFT)) {
        violated("a DEAD node returns only with a new incarnation", before + "; then " + verdict);
      }
    }
    if (verdict.is(DEAD)) {
      checkDeath(verdict, verdict.subject(), verdict.event().incarnation());
    }
  }

  private void checkDeath(Verdict verdict, SimNode subject, long incarnation) {
    History history = history(subject);
    boolean gone = !subject.up || incarnation < subject.birth;
    // A correct verdict may still spread for a while after its subject has recovered.
    if (gone || subject.unimpairedNanos() < 10 * SECOND) {
      history.justlyDeadIncarnation = Math.max(history.justlyDeadIncarnation, incarnation);
    } else if (incarnation > history.justlyDeadIncarnation) {
      falseDeaths++;
      violated("a node that a majority can reach is never declared DEAD", verdict.toString());
    }
    boolean justResumed = time.now() - verdict.observer().resumedNanos < 15 * SECOND;
    if (justResumed && !gone && subject.isHealthy() && subject.unimpairedNanos() > 60 * SECOND) {
      violated("a paused node evicts no peers when it resumes", verdict.toString());
    }
  }

  /**
   * Notes that a fault starts or ends, which restarts the time limit for detecting crashes.
   *
   * @param crash true if the fault only removes nodes; any other suspends the limit while it lasts
   */
  void onFault(String text, boolean crash, boolean starts) {
    otherFaults += crash ? 0 : starts ? 1 : -1;
    lastChangeNanos = time.now();
    cluster.log((starts ? "fault: " : "over: ") + text);
  }

  /** Expects every healthy node to declare this crashed or hung node DEAD in time. */
  void expectDead(SimNode subject) {
    checkCrashLater(subject, subject.generation, CRASH_SECONDS_MAX * SECOND);
  }

  private void checkCrashLater(SimNode subject, int generation, long nanos) {
    time.later(
        nanos,
        () -> {
          if (subject.generation == generation && (!subject.up || subject.isPaused())) {
            checkCrash(subject);
          }
        });
  }

  private void checkCrash(SimNode subject) {
    long limit = CRASH_SECONDS_MAX * SECOND;
    long remaining = otherFaults > 0 ? SECOND : lastChangeNanos + limit - time.now();
    if (remaining > 0) {
      checkCrashLater(subject, subject.generation, remaining);
      return;
    }
    for (SimNode observer : cluster.allBut(subject)) {
      long healthyNanos = Math.min(observer.unimpairedNanos(), time.now() - observer.startedNanos);
      Verdict last = history(observer).view.get(subject);
      if (observer.isHealthy() && healthyNanos >= limit && last != null && !last.is(DEAD, LEFT)) {
        violated("a crashed node is DEAD at every healthy node in time", last.toString());
      }
    }
  }

  /** Hangs a node while no other fault is active, and expects all others to detect it. */
  Detection checkHang(SimNode victim) {
    cluster.log("fault: measured hang of " + victim);
    Detection detection = cluster.hang(victim, HANG_SECONDS_MAX);
    cluster.log("over: measured hang of " + victim);
    if (!detection.unaware().isEmpty()) {
      String invariant = "a hung node is DEAD everywhere within " + HANG_SECONDS_MAX + " s";
      violated(invariant, victim + " is not DEAD at " + detection.unaware());
    }
    return detection;
  }

  /** Call this after all faults have ended and the cluster has settled. */
  void checkViews() {
    viewErrors(cluster).forEach(error -> violated("views converge after healing", error));
  }

  /** Describes where the views of healthy nodes differ from the truth. */
  static List<String> viewErrors(SimCluster cluster) {
    List<String> errors = new ArrayList<>();
    List<SimNode> running = cluster.allBut();
    for (SimNode node : running.stream().filter(SimNode::isHealthy).toList()) {
      if (node.membership.isImpaired() || !node.membership.hasMajority()) {
        errors.add(node + (node.membership.isImpaired() ? " is impaired" : " sees no majority"));
      }
      int known = 0;
      for (PeerStatus member : node.membership.members(node.clock())) {
        SimNode subject = cluster.node(member.node().id());
        long incarnation = subject.membership.incarnation();
        known += subject.up ? 1 : 0;
        if (subject.up && (member.state() != ALIVE || member.incarnation() != incarnation)) {
          errors.add(subject + " has incarnation " + incarnation + ", " + node + " sees " + member);
        } else if (!subject.up && member.state() != DEAD && member.state() != LEFT) {
          errors.add(subject + " is gone, " + node + " sees " + member);
        }
      }
      if (known != running.size()) {
        errors.add(node + " knows " + known + " of " + running.size() + " nodes");
      }
    }
    return errors;
  }
}
