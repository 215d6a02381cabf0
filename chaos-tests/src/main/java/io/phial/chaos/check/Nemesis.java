package io.phial.chaos.check;

import io.phial.chaos.check.History.Outage;
import io.phial.chaos.check.NodeFault.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Injects the faults of a script, which may overlap, and records them. The name is Jepsen's.
 *
 * <p>A node is down, frozen or short of space for as long as any fault wants that. A freeze and a
 * full disk end with the process. The faults between two moments in which the cluster is whole are
 * a burst, and recover together.
 */
final class Nemesis {
  private static final long RECOVERY_MILLIS = 120_000;
  private static final long POLL_MILLIS = 400;

  /** A node that has not stopped by then is killed, as by systemd or Kubernetes. */
  private static final long STOP_MILLIS = 15_000;

  /** The spare node has this long to join, before its stay begins. */
  static final long JOIN_MILLIS = 10_000;

  private final Backend backend;
  private final Machines machines;
  private final History history;
  private final Runnable onDone;
  private final List<Node> regular;
  private final Node spare;
  private final List<NodeFault> coming;

  /** The faults of the present burst that have healed. */
  private final List<Outage> healed = new ArrayList<>();

  private int active;

  /**
   * Creates it without injecting anything.
   *
   * @param onDone runs when the cluster has recovered from the last fault, or has failed to recover
   */
  Nemesis(Collection<NodeFault> faults, Backend backend, History history, Runnable onDone) {
    this.backend = backend;
    this.machines = backend.machines();
    this.history = history;
    this.onDone = onDone;
    coming = new ArrayList<>(faults);
    regular = IntStream.range(0, backend.nodes()).mapToObj(Node::new).toList();
    spare = new Node(backend.nodes());
    spare.process = null;
    spare.heldDown = 1;
  }

  /** Call it at time 0, while the cluster is whole. */
  void start() {
    beginWhenDue();
    onWhole();
  }

  private void onWhole() {
    if (coming.isEmpty()) {
      onDone.run();
    } else if (coming.get(0).kind() == Kind.OLD_DISK) {
      machines.copyDisk(coming.get(0).node());
    }
  }

  private void beginWhenDue() {
    while (!coming.isEmpty()) {
      NodeFault next = coming.get(0);
      long waitMillis = next.atMillis() - backend.nowMillis();
      boolean isSpareLeaving = spare.heldDown > 0 && spare.process != null;
      // The clients know only two sides.
      boolean isSecondPartition = next.kind() == Kind.PARTITION && !backend.cutOffNodes().isEmpty();
      if (waitMillis > 0 || isSpareLeaving || isSecondPartition) {
        backend.later(waitMillis > 0 ? waitMillis : POLL_MILLIS, this::beginWhenDue);
        return;
      }
      begin(coming.remove(0));
    }
  }

  private void begin(NodeFault planned) {
    // During another fault, one disk may have the only copy. No promise covers its loss.
    boolean isWhole = active == 0 && healed.isEmpty();
    NodeFault fault = planned.kind().isLossOfDisk() && !isWhole ? planned.as(Kind.KILL) : planned;
    long beginMillis = backend.nowMillis();
    active++;
    backend.log("fault: " + fault);
    inject(
        fault,
        () -> {
          backend.log("healed: " + fault);
          healed.add(new Outage(fault, beginMillis, backend.nowMillis()));
          if (--active == 0) {
            awaitWhole(coming.size(), backend.nowMillis() + RECOVERY_MILLIS);
          }
        });
  }

  private void inject(NodeFault fault, Runnable onHealed) {
    List<Node> hit = regular.stream().filter(node -> fault.hits(node.index)).toList();
    Consumer<Runnable> healLater = heal -> later(fault.lastsMillis(), heal, onHealed);
    Runnable restart = () -> hit.forEach(Node::release);
    switch (fault.kind()) {
      case KILL, KILL_ALL, EMPTY_DISK, OLD_DISK -> {
        hit.forEach(Node::kill);
        if (fault.kind().isLossOfDisk()) {
          machines.replaceDisk(fault.node(), fault.kind() == Kind.OLD_DISK);
        }
        healLater.accept(restart);
      }
      case ONE_BY_ONE -> {
        hit.forEach(Node::kill);
        startInTurn(fault.order(regular.size()), fault.lastsMillis(), onHealed);
      }
      case STOP, STOP_ALL -> stopTogether(hit, () -> healLater.accept(restart));
      case SHRINK -> stopInTurn(hit, () -> healLater.accept(restart));
      case JOIN -> join(fault.lastsMillis(), onHealed);
      case FREEZE -> healLater.accept(hit.get(0).freeze());
      case PAUSES -> pause(hit.get(0), fault.pausesMillis(), onHealed);
      case FULL_DISK -> {
        List<Runnable> undo = hit.stream().map(Node::fillDisk).toList();
        healLater.accept(() -> undo.forEach(Runnable::run));
      }
      case CLOCK -> healLater.accept(stepClocks(hit, fault.stepMillis()));
      case WRONG_CLOCK ->
          stopTogether(
              hit,
              () -> {
                healLater.accept(stepClocks(hit, fault.stepMillis()));
                restart.run();
              });
      case CUT, LOSS, STORE_AWAY, PARTITION -> healLater.accept(machines.disturbNetwork(fault));
    }
  }

  private void join(long staysMillis, Runnable then) {
    if (spare.process != null) {
      then.run();
      return;
    }
    spare.release();
    backend.later(JOIN_MILLIS + staysMillis, () -> leaveOnceWhole(backend.nowMillis(), then));
  }

  /**
   * The spare takes its disk with it. Like a careful operator, it waits until nobody needs that.
   */
  private void leaveOnceWhole(long calmSinceMillis, Runnable then) {
    machines.askIfWhole(
        isWhole -> {
          long sinceMillis = active > 1 ? backend.nowMillis() : calmSinceMillis;
          if (active == 1 && isWhole) {
            spare.stop(then);
          } else if (backend.nowMillis() - sinceMillis > RECOVERY_MILLIS) {
            history.clusterFailed(
                "not whole within " + RECOVERY_MILLIS / 1_000 + " s after a join");
            spare.stop(then);
          } else {
            backend.later(POLL_MILLIS, () -> leaveOnceWhole(sinceMillis, then));
          }
        });
  }

  private void startInTurn(List<Integer> order, long pauseMillis, Runnable then) {
    if (order.isEmpty()) {
      then.run();
    } else {
      later(
          pauseMillis,
          regular.get(order.get(0))::release,
          () -> startInTurn(order.subList(1, order.size()), pauseMillis, then));
    }
  }

  private static void stopInTurn(List<Node> nodes, Runnable then) {
    if (nodes.isEmpty()) {
      then.run();
    } else {
      nodes.get(0).stop(() -> stopInTurn(nodes.subList(1, nodes.size()), then));
    }
  }

  private static void stopTogether(List<Node> nodes, Runnable then) {
    List<Node> running = new ArrayList<>(nodes);
    for (Node node : nodes) {
      node.stop(
          () -> {
            if (running.remove(node) && running.isEmpty()) {
              then.run();
            }
          });
    }
  }

  private void pause(Node node, List<Long> turns, Runnable then) {
    Runnable again =
        () -> backend.later(turns.get(1), () -> pause(node, turns.subList(2, turns.size()), then));
    later(turns.get(0), node.freeze(), turns.size() > 1 ? again : then);
  }

  private Runnable stepClocks(List<Node> nodes, long stepMillis) {
    nodes.forEach(node -> machines.setClock(node.index, stepMillis));
    return () -> nodes.forEach(node -> machines.setClock(node.index, 0));
  }

  private void later(long millis, Runnable first, Runnable second) {
    backend.later(
        millis,
        () -> {
          first.run();
          second.run();
        });
  }

  /** Polls until the cluster is whole, the time is up, or the next fault has begun. */
  private void awaitWhole(int stillComing, long untilMillis) {
    Consumer<Boolean> onAnswer =
        isWhole -> {
          if (coming.size() != stillComing) {
            return;
          } else if (!isWhole && backend.nowMillis() < untilMillis) {
            awaitWhole(stillComing, untilMillis);
            return;
          } else if (!isWhole) {
            history.clusterFailed(
                ("not whole again within " + RECOVERY_MILLIS / 1_000 + " s after: ")
                    + healed.stream().map(Outage::fault).toList());
            coming.clear();
          }
          Outage.recovered(healed, regular.size(), backend.nowMillis()).forEach(history::add);
          healed.clear();
          onWhole();
        };
    backend.later(POLL_MILLIS, () -> machines.askIfWhole(onAnswer));
  }

  /** What the faults want of one process. */
  private static final class NodeProcess {
    /** Not empty from SIGTERM on. */
    final List<Runnable> onEnded = new ArrayList<>();

    int freezes;
    int fullDisks;
  }

  private final class Node {
    final int index;
    @Nullable NodeProcess process = new NodeProcess();

    /** How many faults want it down. */
    int heldDown;

    Node(int index) {
      this.index = index;
    }

    void kill() {
      heldDown++;
      if (process != null) {
        kill(process);
      }
    }

    private void kill(NodeProcess victim) {
      if (victim.equals(process)) {
        machines.kill(index);
        history.crashed(index, backend.nowMillis());
        onEnded(victim);
      }
    }

    void stop(Runnable then) {
      NodeProcess stopping = process;
      heldDown++;
      if (stopping == null) {
        then.run();
        return;
      }
      stopping.onEnded.add(then);
      if (stopping.onEnded.size() == 1) {
        machines.stop(index, () -> onEnded(stopping));
        backend.later(STOP_MILLIS, () -> kill(stopping));
      }
    }

    private void onEnded(NodeProcess ended) {
      if (ended.equals(process)) {
        if (ended.fullDisks > 0) {
          history.crashed(index, backend.nowMillis());
        }
        process = null;
        startIfReleased();
        ended.onEnded.forEach(Runnable::run);
      }
    }

    void release() {
      heldDown--;
      startIfReleased();
    }

    private void startIfReleased() {
      if (heldDown == 0 && process == null) {
        process = new NodeProcess();
        machines.start(index);
      }
    }

    Runnable freeze() {
      NodeProcess frozen = process;
      if (frozen != null && frozen.freezes++ == 0) {
        machines.setFrozen(index, true);
      }
      return () -> {
        if (frozen != null && frozen.equals(process) && --frozen.freezes == 0) {
          machines.setFrozen(index, false);
        }
      };
    }

    Runnable fillDisk() {
      NodeProcess writer = process;
      if (writer != null && writer.fullDisks++ == 0) {
        machines.setDiskFull(index, true);
      }
      return () -> {
        if (writer != null && writer.equals(process) && --writer.fullDisks == 0) {
          machines.setDiskFull(index, false);
        }
      };
    }
  }
}
