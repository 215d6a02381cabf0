package io.phial.agent;

import io.phial.agent.StatusHttpServer.Answer;
import java.util.function.LongSupplier;

/**
 * The one rule for a pod with {@code --eject}: its own probe decides, unless the nodes have granted
 * a lease. One kind of lease ejects the pod sooner than that probe. The other keeps it, because no
 * pod of its workload is well. Thread-safe, and never blocks.
 *
 * <p>Kubernetes calls a pod ready if all of its containers are. The program's container keeps its
 * probe, which passes through {@link #onProbe}, so the kubelet still times it. The sidecar's
 * container asks {@link #sidecar} every second.
 */
final class Readiness {
  private final ProbeVerdict verdict;
  private final EjectionLease lease;
  private final LongSupplier clock;
  private final boolean isRouted;

  /** The kubelet's count of the probe's results is not the true one. */
  private boolean hasHiddenFailure;

  /** A kept program has passed a check, and its probe has not failed since. */
  private boolean isRecovering;

  Readiness(PodReadiness probe, EjectionLease lease, LongSupplier clock) {
    this.verdict = new ProbeVerdict(probe);
    this.lease = lease;
    this.clock = clock;
    this.isRouted = probe.call() != null;
  }

  /** Takes the result of the pod's own probe, and returns the answer for the kubelet. */
  synchronized Answer onProbe(WatchResult result) {
    if (result.hasEnded()) {
      onExit();
    }
    boolean hasPassed = result.is(WatchResult.State.ALIVE);
    verdict.onResult(hasPassed, clock.getAsLong());
    isRecovering &= hasPassed;
    if (hasPassed) {
      hasHiddenFailure &= !verdict.isPassing();
      return new Answer(200, "passed\n");
    }
    boolean isKept = isKept();
    hasHiddenFailure |= isKept;
    return isKept ? new Answer(200, EjectionLease.KEPT + "\n") : new Answer(503, "failed\n");
  }

  /** Takes the result of one of the agent's checks. */
  synchronized void onCheck(WatchResult result) {
    if (result.hasEnded()) {
      onExit();
    }
    boolean hasPassed = result.is(WatchResult.State.ALIVE);
    // Its lease ends now. Without this, the Service would be empty until the next probe.
    isRecovering |= hasPassed && isKept();
    lease.onCheck(hasPassed);
  }

  /** Leaves the pod to its own probe. One that is being deleted belongs to no workload. */
  void endLease() {
    lease.reset();
  }

  private void onExit() {
    verdict.onExit();
    isRecovering = false;
  }

  /** Answers the readiness probe of the sidecar's container. */
  synchronized Answer sidecar() {
    if (lease.isEjected()) {
      return new Answer(503, EjectionLease.EJECTED + "\n");
    }
    boolean mustTell = hasHiddenFailure || !isRouted;
    return (mustTell && isUnready())
        ? new Answer(503, "its probe has not passed\n")
        : new Answer(200, lease.note() + "\n");
  }

  /**
   * What the nodes need to know of the pod's own probe.
   *
   * @param isUnready whether it keeps the pod out of its Service
   */
  record ProbeStatus(boolean isUnready, long availableNanos, long failingNanos) {}

  synchronized ProbeStatus probeStatus() {
    long nowNanos = clock.getAsLong();
    return new ProbeStatus(
        isUnready(), verdict.availableNanos(nowNanos), verdict.failingNanos(nowNanos));
  }

  private boolean isUnready() {
    return !verdict.isPassing() && !isRecovering && !isKept();
  }

  synchronized boolean isPassing() {
    return verdict.isPassing();
  }

  boolean isEjected() {
    return lease.isEjected();
  }

  private boolean isKept() {
    return lease.isKept() && verdict.wasAvailable(clock.getAsLong());
  }
}
