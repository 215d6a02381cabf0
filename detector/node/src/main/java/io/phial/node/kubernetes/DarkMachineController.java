package io.phial.node.kubernetes;

import static io.phial.core.machine.DarkMachineRules.WINDOW_MILLIS;
import static io.phial.core.wire.ClientIds.MACHINES;

import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable.Condition;
import io.phial.core.machine.DarkMachineRules;
import io.phial.core.machine.DarkMachineRules.Lease;
import io.phial.core.machine.DarkMachineRules.Probe;
import io.phial.core.registry.Verdict;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gathers the evidence about machines whose agents are DEAD, and acts once on each that is dark.
 * Thread-safe, but only one thread may call {@link #step}.
 */
final class DarkMachineController {
  private static final Logger LOG = LoggerFactory.getLogger(DarkMachineController.class);
  private static final int ALERTS_MAX = 50;

  /**
   * An action is listed at least this long, so that its alert opens even if the machine is back.
   */
  private static final long LISTED_MILLIS_MIN = 30_000;

  /** The other nodes. */
  interface Peers {
    /** Returns whether this node has the lowest id on the majority's side. */
    boolean isDeciding();

    /** Lets all nodes try a machine's kubelet. Blocks. */
    List<Probe> probe(String machine);

    /** Calls {@link #onAction} on the others, so that the next deciding node does not repeat it. */
    void announce(String machine, String text);
  }

  /** A machine's agent, as its owner sees it. */
  record Agent(Verdict verdict, long silenceMillis, long intervalMillis) {
    boolean isSilent() {
      return verdict != Verdict.ALIVE && verdict != Verdict.LEFT;
    }
  }

  /** What Phial did about a dark machine, or why it did nothing. */
  private record Notice(String text, long atMillis) {}

  private final MachineApi api;
  private final Peers peers;
  private final LongSupplier uptimeMillis;
  private final Map<String, Notice> notices = new ConcurrentHashMap<>();

  /** When Phial acted on the machines that are still away. */
  private final Map<String, Long> actedAtMillis = new ConcurrentHashMap<>();

  private final Set<String> vetoed = new HashSet<>();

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
    actedAtMillis.keySet().retainAll(away);
    vetoed.retainAll(away);
    notices.forEach(
        (name, notice) -> {
          if (!away.contains(name) && listedAtMillis - notice.atMillis > LISTED_MILLIS_MIN) {
            notices.remove(name);
          }
        });
    List<Long> silences =
        agents.values().stream().filter(Agent::isSilent).map(Agent::silenceMillis).toList();
    boolean isUndecided = isPartial;
    for (String name : away) {
      Agent agent = agents.get(name);
      if (agent != null
          && agent.verdict == Verdict.DEAD
          && agent.silenceMillis < WINDOW_MILLIS
          && !isSettled(name)) {
        isUndecided = true;
        long dueAtMillis = listedAtMillis - agent.silenceMillis + agent.intervalMillis;
        boolean isCrowd = DarkMachineRules.isCrowd(agent.silenceMillis, silences, machines.size());
        try {
          examine(name, dueAtMillis, isPartial || isCrowd, machines.size());
        } catch (IOException e) {
          hold(name, e.getMessage());
        }
      }
    }
    return isUndecided;
  }

  /** Returns whether Phial does nothing more about a machine until its agent is back. */
  boolean isSettled(String machine) {
    return vetoed.contains(machine) || actedAtMillis.containsKey(machine);
  }

  private void examine(String machine, long dueAtMillis, boolean mayBeCutOff, int machines)
      throws IOException {
    if (!isSuspected(machine, dueAtMillis, mayBeCutOff)) {
      return;
    }
    List<Probe> probes = peers.probe(machine);
    if (probes.contains(Probe.ANSWERED)) {
      notices.remove(machine);
      return;
    }
    // The lease and the majority may have changed during the probes.
    if (!isSuspected(machine, dueAtMillis, mayBeCutOff)) {
      return;
    }
    long nowMillis = uptimeMillis.getAsLong();
    Set<String> alsoDark =
        actedAtMillis.entrySet().stream()
            .filter(action -> nowMillis - action.getValue() < WINDOW_MILLIS)
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet());
    Optional<String> objection =
        DarkMachineRules.objection(probes, nowMillis, alsoDark.size(), machines);
    if (objection.isPresent()) {
      hold(machine, objection.get());
      return;
    }
    String text = "is dark: " + api.takeOut(machine, alsoDark);
    try {
      api.addEvent(machine, "Machine " + machine + " " + text);
    } catch (IOException e) {
      text += "; its Kubernetes event failed: " + e.getMessage();
    }
    LOG.warn("machine {} {}", machine, text);
    onAction(machine, text);
    peers.announce(machine, text);
  }

  private boolean isSuspected(String machine, long dueAtMillis, boolean mayBeCutOff)
      throws IOException {
    if (!peers.isDeciding() || isSettled(machine)) {
      return false;
    }
    long ageMillis = api.leaseAgeMillis(machine);
    Lease lease =
        DarkMachineRules.judge(ageMillis, uptimeMillis.getAsLong() - dueAtMillis, mayBeCutOff);
    if (lease == Lease.VETO) {
      LOG.info("machine {} is not dark: its kubelet has renewed its lease", machine);
      vetoed.add(machine);
      notices.remove(machine);
    }
    return lease == Lease.SILENT;
  }

  private void hold(String machine, String why) {
    String text = "may be dark, but Phial leaves its pods ready: " + why;
    Notice before = notices.put(machine, new Notice(text, uptimeMillis.getAsLong()));
    if (before == null || !before.text.equals(text)) {
      LOG.warn("machine {} {}", machine, text);
    }
  }

  /** Records an action of any node. */
  void onAction(String machine, String text) {
    actedAtMillis.put(machine, uptimeMillis.getAsLong());
    notices.put(machine, new Notice(text, uptimeMillis.getAsLong()));
  }

  /** Returns the alerts about dark machines, the latest actions first. */
  List<Condition> conditions() {
    Map<String, Long> actions = Map.copyOf(actedAtMillis);
    return notices.entrySet().stream()
        .sorted(Comparator.comparingLong(one -> -actions.getOrDefault(one.getKey(), 0L)))
        .limit(ALERTS_MAX)
        .map(one -> condition(one.getKey(), one.getValue().text))
        .toList();
  }

  private static Condition condition(String machine, String text) {
    return new Condition("machine:" + machine, Alert.Kind.MACHINE, MACHINES + machine, 1, text, 0);
  }
}
