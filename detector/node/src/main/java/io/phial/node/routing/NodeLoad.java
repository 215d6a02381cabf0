package io.phial.node.routing;

import static io.phial.common.Nanos.MILLI;

import io.phial.core.alert.NodeProblem;
import io.phial.core.overload.AdmissionControl;
import io.phial.core.report.Report;
import io.phial.core.routing.Router;
import io.phial.node.owner.Shards;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.sockets.AdmissionBacklog;
import java.util.List;

/**
 * Measures the one signal of overload, the age of the oldest work that waits at this node. It gives
 * that to the {@link AdmissionControl}, and tells operators when the node stays behind. Use it
 * under the routing's lock.
 */
final class NodeLoad {
  /** A node is overloaded once it has been behind in this many more steps than it has not. */
  private static final int STEPS_TO_SHOW = 20;

  /** Dropped beats count as this many steps, so that short bursts of them show too. */
  private static final int STEPS_OF_DROPS = 10;

  private final Shards shards;
  private final ReplicatedStore replicatedStore;
  private final InputAge inputAge;
  private final AdmissionBacklog connections;
  private long steppedNanos;
  private long droppedSteps;
  private int behindSteps;
  private boolean isShown;
  private boolean hasDropped;
  private volatile boolean isOwnerBehind;

  NodeLoad(
      Shards shards,
      ReplicatedStore replicatedStore,
      InputAge inputAge,
      AdmissionBacklog connections,
      long nowNanos) {
    this.connections = connections;
    this.shards = shards;
    this.replicatedStore = replicatedStore;
    this.inputAge = inputAge;
    steppedNanos = nowNanos;
  }

  void onDropped() {
    hasDropped = true;
  }

  /** An owner had no time for a registration. Thread-safe. */
  void onOwnerBehind() {
    isOwnerBehind = true;
  }

  /** Takes how late the routing's timer was. */
  void onTick(long lateNanos, Router router, long nowNanos) {
    if (nowNanos - steppedNanos < AdmissionControl.STEP_NANOS) {
      return;
    }
    long ownNanos = Math.max(lateNanos, shards.waitingNanos(nowNanos));
    long ageNanos =
        Math.max(
            ownNanos,
            Math.max(router.registrationNanos(), replicatedStore.backlogMillis() * MILLI));
    AdmissionControl admission = shards.admission();
    admission.onTick(ageNanos, hasDropped || isOwnerBehind, nowNanos);
    connections.setNodeBehind(ageNanos > AdmissionControl.AGE_NANOS_TARGET);
    long waitNanos = admission.waitNanos(nowNanos);
    if (waitNanos > 0) {
      router.onShed(Report.Input.REGISTRATIONS, steppedNanos, nowNanos + waitNanos);
    }

    boolean isBehind =
        Math.max(ownNanos, inputAge.longestNanos(nowNanos)) > AdmissionControl.AGE_NANOS_TARGET
            || admission.waiting() > admission.rate();
    behindSteps += hasDropped ? STEPS_OF_DROPS : isBehind ? 1 : -1;
    behindSteps = Math.max(0, Math.min(2 * STEPS_TO_SHOW, behindSteps));
    droppedSteps = hasDropped ? 2 * STEPS_TO_SHOW : Math.max(0, droppedSteps - 1);
    isShown = behindSteps >= (isShown ? 1 : STEPS_TO_SHOW);
    hasDropped = false;
    isOwnerBehind = false;
    steppedNanos = nowNanos;
  }

  List<NodeProblem> problems() {
    if (!isShown) {
      return List.of();
    }
    int waiting = shards.admission().waiting();
    String effect =
        droppedSteps > 0
            ? "it drops heartbeats, which delays verdicts"
            : waiting > 0
                ? "about " + waiting + " clients wait to register"
                : "it reads heartbeats late";
    return List.of(
        new NodeProblem(
            NodeProblem.Cause.OVERLOAD,
            "this node is overloaded: " + effect + "; if that lasts, add cores or nodes"));
  }
}
