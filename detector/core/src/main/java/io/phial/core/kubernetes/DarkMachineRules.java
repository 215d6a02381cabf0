package io.phial.core.kubernetes;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What must hold, besides a DEAD agent, before a machine's pods leave their Services. All times are
 * in milliseconds. Thread-safe.
 */
public final class DarkMachineRules {
  /**
   * By this time after a machine's last lease, Kubernetes has reacted by itself. A node also waits
   * this long after its start, so it cannot repeat an action that it has not heard of.
   */
  public static final long WINDOW_MILLIS = 60_000;

  /** A kubelet renews its lease every 10 s. */
  private static final long LEASE_OVERDUE_MILLIS = 15_000;

  /** After a takeover, an agent's silence may count from this long before its last beat. */
  private static final long SILENCE_ERROR_MILLIS = 10_000;

  private static final long TOGETHER_MILLIS = 30_000;

  /** What a kubelet's lease says about a machine whose agent is DEAD. */
  public enum Lease {
    /** The machine has outlived its agent. */
    VETO,
    /** The fault may be the agent's or on Phial's side, and the next renewal will tell. */
    AWAITED,
    /** The kubelet has been silent as long as the agent, or has missed a renewal. */
    SILENT,
    /** Kubernetes has reacted by itself. */
    EXPIRED
  }

  /** What one node found when it tried to connect to a kubelet. */
  public enum KubeletReachability {
    /** The machine accepted or refused a connection. */
    ANSWERED,
    /** It did not answer, although this node could connect a short while ago. */
    LOST,
    /** The node cannot tell. */
    UNKNOWN
  }

  private DarkMachineRules() {}

  /** Returns on how many machines Phial acts at a time: a tenth, from 1 to 10. */
  public static int actionsMax(int machines) {
    return Math.max(1, Math.min(10, machines / 10));
  }

  /**
   * Returns whether more agents fell silent together than Phial would act on.
   *
   * @param silences of all agents that are not ALIVE, this one included. Those with a veto count
   *     too, or the last machine to renew its lease would seem to have failed alone
   */
  public static boolean isMassFailure(long silenceMillis, List<Long> silences, int machines) {
    return silences.stream().filter(one -> Math.abs(one - silenceMillis) < TOGETHER_MILLIS).count()
        > actionsMax(machines);
  }

  /**
   * Judges a lease.
   *
   * @param overdueMillis the time since the first missing beat was due. A machine can renew its
   *     lease and go dark between two beats, so the last beat itself would give false vetoes
   * @param mayBeCutOff whether the agent is part of a mass failure, or the list of agents is
   *     partial
   */
  public static Lease judge(long leaseAgeMillis, long overdueMillis, boolean mayBeCutOff) {
    if (leaseAgeMillis >= WINDOW_MILLIS) {
      return Lease.EXPIRED;
    }
    long outlivedMillis = overdueMillis - leaseAgeMillis;
    if (outlivedMillis > SILENCE_ERROR_MILLIS) {
      return Lease.VETO;
    }
    boolean isInDoubt = mayBeCutOff || outlivedMillis > 0;
    return isInDoubt && leaseAgeMillis < LEASE_OVERDUE_MILLIS ? Lease.AWAITED : Lease.SILENT;
  }

  /**
   * Says why Phial must not act on a machine that has answered no probe, or returns empty.
   *
   * @param actions the machines that it has acted on within the window, and that are still away
   */
  public static Optional<String> objection(
      List<KubeletReachability> probes, long uptimeMillis, int actions, int machines) {
    if (uptimeMillis < WINDOW_MILLIS) {
      return Optional.of("the deciding node has just started");
    }
    if (Collections.frequency(probes, KubeletReachability.LOST) < 2) {
      return Optional.of("fewer than two nodes can confirm that they have lost its kubelet");
    }
    return actions < actionsMax(machines)
        ? Optional.empty()
        : Optional.of("the limit of machines at a time is " + actionsMax(machines));
  }

  /**
   * Returns the pods that can go without taking the last ready pod of any Service.
   *
   * @param services the ready pods of each Service
   */
  public static List<String> removable(Collection<String> pods, Collection<Set<String>> services) {
    List<HashSet<String>> left = services.stream().map(HashSet::new).toList();
    List<String> chosen = new ArrayList<>();
    for (String pod : pods) {
      if (left.stream().noneMatch(ready -> ready.size() == 1 && ready.contains(pod))) {
        left.forEach(ready -> ready.remove(pod));
        chosen.add(pod);
      }
    }
    return chosen;
  }
}
