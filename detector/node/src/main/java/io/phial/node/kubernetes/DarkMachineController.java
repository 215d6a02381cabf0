package io.phial.node.kubernetes;

import static io.phial.core.kubernetes.DarkMachineRules.WINDOW_MILLIS;
import static io.phial.protocol.ClientIds.MACHINES;

import io.phial.Verdict;
import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable;
import io.phial.core.alert.AlertTable.Condition;
import io.phial.core.alert.AlertTable.Impact;
import io.phial.core.kubernetes.DarkMachineRules;
import io.phial.core.kubernetes.DarkMachineRules.KubeletReachability;
import io.phial.core.kubernetes.DarkMachineRules.Lease;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gathers the evidence about machines whose agents are DEAD, and acts once on each that is dark.
 * Thread-safe, but only one thread may call {@link #step}.
 */
final class DarkMachineController {
  private static final Logger LOG = LoggerFactory.getLogger(DarkMachineController.class);
  private static final int ALERTS_MAX = 25;

  /** A warning waits this long for news that would make it critical. */
  private static final long WARNING_MILLIS = 15_000;

  /** The agent of a drained machine is retired by then, before it opens an alert of its own. */
  private static final long RETIRE_MILLIS = 20_000;

  /**
   * An action is listed at least this long, so that its alert opens even if the machine is back.
   */
  private static final long LISTED_MILLIS_MIN = 30_000;

  /** The other nodes. */
  interface Peers {
    /** Returns whether this node has the lowest id on the majority's side. */
    boolean isDeciding();

    /** Lets all nodes try a machine's kubelet. Blocks. */
    List<KubeletReachability> probe(String machine);

    /** Calls {@link #onDecision} on the others, so that the next deciding node keeps to it. */
    void announce(String machine, @Nullable Condition action);

    /** Returns whether a pod has the name of a node of Phial. */
    boolean isNode(String pod);

    /** Makes a machine's DEAD agent LEFT. */
    void retire(String machine);
  }

  /** A machine's agent, as its owner sees it. */
  record Agent(Verdict verdict, long silenceMillis, long intervalMillis) {
    boolean isSilent() {
      return verdict != Verdict.ALIVE && verdict != Verdict.LEFT;
    }
  }

  /** What Phial did about a dark machine, or why it did nothing. */
  private record Notice(Condition alert, long atMillis) {}

  private final MachineApi api;
  private final Peers peers;
  private final LongSupplier uptimeMillis;
  private final Map<String, Notice> actions = new ConcurrentHashMap<>();
  private final Map<String, Notice> holds = new ConcurrentHashMap<>();

  /** Whether Phial acted, for each machine that it is done with until its agent is back. */
  private final Map<String, Boolean> settled = new ConcurrentHashMap<>();

  /** The silent machines whose end was planned. They raise no alert. */
  private final Set<String> drained = new HashSet<>();

  DarkMachineController(MachineApi api, Peers peers, LongSupplier uptimeMillis) {
    this.api = api;
    this.peers = peers;
    this.uptimeMillis = uptimeMillis;
  }

  /**
   * Applies the present state of all agents. Blocks.
   *
   * @return whether the next step should follow soon
   */
  boolean step(Map<String, Agent> agents, boolean isPartial, Set<String> machines) {
    long listedAtMillis = uptimeMillis.getAsLong();
    Set<String> away = new HashSet<>(machines);
    away.removeIf(name -> agents.containsKey(name) && !agents.get(name).isSilent());
    settled.keySet().retainAll(away);
    drained.retainAll(away);
    Predicate<Notice> isOld = notice -> listedAtMillis - notice.atMillis > LISTED_MILLIS_MIN;
    actions.entrySet().removeIf(one -> !isOut(one.getKey()) && isOld.test(one.getValue()));
    holds.entrySet().removeIf(one -> !away.contains(one.getKey()) || isOld.test(one.getValue()));
    List<Long> silences =
        agents.values().stream().filter(Agent::isSilent).map(Agent::silenceMillis).toList();
    boolean isUndecided = isPartial;
    for (String name : away) {
      Agent agent = agents.get(name);
      if (agent == null || agent.verdict != Verdict.DEAD || agent.silenceMillis >= WINDOW_MILLIS) {
        continue;
      }
      if (!isSettled(name)) {
        isUndecided = true;
        long dueAtMillis = listedAtMillis - agent.silenceMillis + agent.intervalMillis;
        boolean isMassFailure =
            DarkMachineRules.isMassFailure(agent.silenceMillis, silences, machines.size());
        try {
          if (peers.isDeciding() && api.isDrained(name)) {
            drained.add(name);
          }
          examine(name, dueAtMillis, isPartial || isMassFailure, machines.size());
        } catch (IOException e) {
          if (!peers.probe(name).contains(KubeletReachability.ANSWERED)) {
            hold(name, e.getMessage());
          }
        }
      }
      if (drained.contains(name) && (isSettled(name) || agent.silenceMillis > RETIRE_MILLIS)) {
        isUndecided = true;
        peers.retire(name);
      }
    }
    return isUndecided;
  }

  /** Returns whether Phial does nothing more about a machine until its agent is back. */
  boolean isSettled(String machine) {
    return settled.containsKey(machine);
  }

  private boolean isOut(String machine) {
    return settled.getOrDefault(machine, false);
  }

  private void examine(String machine, long dueAtMillis, boolean mayBeCutOff, int machines)
      throws IOException {
    if (!isSuspected(machine, dueAtMillis, mayBeCutOff)) {
      return;
    }
    List<KubeletReachability> probes = peers.probe(machine);
    if (probes.contains(KubeletReachability.ANSWERED)) {
      holds.remove(machine);
      return;
    }
    // The lease and the majority may have changed during the probes.
    if (!isSuspected(machine, dueAtMillis, mayBeCutOff)) {
      return;
    }
    long nowMillis = uptimeMillis.getAsLong();
    Set<String> alsoDark =
        actions.entrySet().stream()
            .filter(action -> nowMillis - action.getValue().atMillis < WINDOW_MILLIS)
            .map(Map.Entry::getKey)
            .filter(this::isOut)
            .collect(Collectors.toSet());
    Optional<String> objection =
        DarkMachineRules.objection(probes, nowMillis, alsoDark.size(), machines);
    if (objection.isPresent()) {
      hold(machine, objection.get());
      return;
    }
    MachineApi.Action action = api.takeOut(machine, alsoDark);
    if (drained.contains(machine)) {
      LOG.info("machine {} was drained and is off: {}", machine, action.text());
      decide(machine, null);
      return;
    }
    String text = "is lost: " + action.text();
    try {
      api.addEvent(machine, "Machine " + machine + " " + text);
    } catch (IOException e) {
      text += "; its Kubernetes event failed: " + e.getMessage();
    }
    LOG.warn("machine {} {}", machine, text);
    // A chat hears only of new alerts, so each action has a key of its own.
    String key = AlertTable.ACTION + machine + ":" + nowMillis;
    decide(machine, alert(key, machine, text, hit(action), action.isWhole()));
  }

  private List<Alert.Member> hit(MachineApi.Action action) {
    Stream<Alert.Member> nodes =
        action.pods().values().stream()
            .flatMap(List::stream)
            .filter(peers::isNode)
            .map(pod -> new Alert.Member(pod, "a node of Phial"));
    Stream<Alert.Member> workloads =
        action.pods().entrySet().stream()
            .map(one -> new Alert.Member(one.getKey(), pods(one.getValue().size())));
    return Stream.concat(nodes, workloads).limit(AlertTable.ON_MACHINE_MAX).toList();
  }

  private static String pods(int count) {
    return count + (count == 1 ? " pod" : " pods");
  }

  private boolean isSuspected(String machine, long dueAtMillis, boolean mayBeCutOff)
      throws IOException {
    if (!peers.isDeciding() || isSettled(machine)) {
      return false;
    }
    long ageMillis = api.leaseAgeMillis(machine);
    Lease lease =
        DarkMachineRules.judge(ageMillis, uptimeMillis.getAsLong() - dueAtMillis, mayBeCutOff);
    if (lease == Lease.VETO || lease == Lease.EXPIRED) {
      LOG.info("machine {} is left to Kubernetes lease={} ageMs={}", machine, lease, ageMillis);
      decide(machine, null);
    }
    return lease == Lease.SILENT;
  }

  private void hold(String machine, String why) {
    if (drained.contains(machine)) {
      return;
    }
    Condition alert =
        alert(
            "dark:" + machine,
            machine,
            "seems lost, but Phial does not act: " + why,
            List.of(),
            false);
    Notice before = holds.put(machine, new Notice(alert, uptimeMillis.getAsLong()));
    if (before == null || !before.alert.equals(alert)) {
      LOG.warn("machine {} {}", machine, alert.reason());
    }
  }

  private void decide(String machine, @Nullable Condition action) {
    onDecision(machine, action);
    peers.announce(machine, action);
  }

  /** Records that a node has acted on a machine or, without an action, leaves it alone. */
  void onDecision(String machine, @Nullable Condition action) {
    settled.merge(machine, action != null, Boolean::logicalOr);
    holds.remove(machine);
    if (action != null) {
      actions.put(machine, new Notice(action, uptimeMillis.getAsLong()));
    }
  }

  /** Returns the latest alerts about dark machines. */
  List<Condition> conditions() {
    Comparator<Notice> latest = Comparator.comparingLong(Notice::atMillis).reversed();
    return Stream.of(actions, holds)
        .flatMap(all -> all.values().stream().sorted(latest).limit(ALERTS_MAX))
        .map(Notice::alert)
        .toList();
  }

  private static Condition alert(
      String key, String machine, String text, List<Alert.Member> hit, boolean isWarning) {
    long pendingMillis = isWarning ? WARNING_MILLIS : 0;
    return new Condition(key, Alert.Kind.MACHINE, MACHINES + machine, 1, text, hit, pendingMillis)
        .with(isWarning ? Impact.WARNING : Impact.CRITICAL);
  }
}
