package io.phial.chaos.checker;

import io.phial.chaos.checker.History.Outage;
import io.phial.chaos.checker.NodeFault.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Injects the faults of a script, which may overlap, and records them. The name is Jepsen's.
 *
 * <p>A node is down, frozen or short of space for as long as any fault wants that. A freeze and a
 * full disk end with the process. The faults between two moments in which the cluster is whole are
 * a burst, and recover together. A fault that cannot begin yet waits, and so do those after it.
 */
final class Nemesis {
  private static final long RECOVERY_MILLIS = 120_000;
  private static final long POLL_MILLIS = 400;
  private static final long START_MILLIS = 15_000;

  /** Nodes notice within this time that a disk has room again, or a clock is right. */
  private static final long NOTICE_MILLIS = 1_000;

  /** A node that has not stopped by then is killed, as by systemd. That excuses no loss. */
  private static final long STOP_MILLIS = 15_000;

  /** The spare node has this long to join, before its stay begins. */
  static final long JOIN_MILLIS = 10_000;

  private final Plan plan;
  private final Backend backend;
  private final FaultInjector injector;
  private final History history;
  private final Runnable onDone;
  private final List<Node> regular;
  private final Node spare;
  private final List<NodeFault> coming;

  /** The faults of the present burst that have healed. */
  private final List<Outage> healed = new ArrayList<>();

  private final List<NodeFault> active = new ArrayList<>();
  private @Nullable NodeFault copiedFor;
  private int begun;
  private boolean isDone;

  /**
   * Creates it without injecting anything.
   *
   * @param onDone runs when the cluster has recovered from the last fault, or has failed to recover
   */
  Nemesis(
      Plan plan, Collection<NodeFault> faults, Backend backend, History history, Runnable onDone) {
    this.plan = plan;
    this.backend = backend;
    this.injector = backend.injector();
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
    onChange();
    beginWhenDue();
  }

  private boolean isCalm() {
    return active.isEmpty() && healed.isEmpty();
  }

  private void onChange() {
    if (!isCalm() || isDone) {
      return;
    }
    NodeFault oldDisk =
        coming.stream().filter(it -> it.kind() == Kind.OLD_DISK).findFirst().orElse(null);
    if (oldDisk != null && !oldDisk.equals(copiedFor)) {
      copiedFor = oldDisk;
      injector.copyDisk(oldDisk.node());
    } else if (coming.isEmpty()) {
      isDone = true;
      onDone.run();
    }
  }

  private void beginWhenDue() {
    if (coming.isEmpty() || backend.nowMillis() >= plan.durationMillis()) {
      coming.clear();
      onChange();
      return;
    }
    long waitMillis = coming.get(0).atMillis() - backend.nowMillis();
    if (waitMillis <= 0 && canBegin(coming.get(0))) {
      begin(coming.remove(0));
    }
    backend.later(waitMillis > 0 ? waitMillis : POLL_MILLIS, this::beginWhenDue);
  }

  private boolean canBegin(NodeFault fault) {
    boolean isSpareLeaving = spare.heldDown > 0 && spare.process != null;
    // During another fault, one disk may have the only copy. No promise covers its loss.
    if (fault.kind().isLossOfDisk() || isSpareLeaving || plan.faults().overlap() == 1) {
      return isCalm();
    }
    return switch (fault.kind()) {
      // A real node exits if it cannot write while it starts.
      case FULL_DISK -> isCalm() || hitBy(fault).stream().allMatch(Node::hasStarted);
      case FREEZE, PAUSES -> hitBy(fault).stream().allMatch(it -> it.heldDown == 0);
      // There is one spare, and the clients know only two sides.
      case JOIN, PARTITION -> active.stream().noneMatch(it -> it.kind() == fault.kind());
      case CLOCK, WRONG_CLOCK ->
          active.stream()
              .noneMatch(
                  it -> it.kind().isOfClock() && !Collections.disjoint(hitBy(it), hitBy(fault)));
      default -> true;
    };
  }

  private List<Node> hitBy(NodeFault fault) {
    return regular.stream().filter(node -> fault.hits(node.index)).toList();
  }

  private void begin(NodeFault fault) {
    long beginMillis = backend.nowMillis();
    active.add(fault);
    begun += fault.kind().disruptsNodes() ? 1 : 0;
    backend.log("fault: " + fault);
    inject(fault, () -> onHealed(fault, beginMillis));
  }

  /** A clock or a disk is no reason to wait longer for a takeover, so it joins no burst. */
  private void onHealed(NodeFault fault, long beginMillis) {
    backend.log("healed: " + fault);
    if (!fault.kind().disruptsNodes()) {
      history.add(new Outage(fault, beginMillis, backend.nowMillis() + NOTICE_MILLIS));
      later(NOTICE_MILLIS, () -> active.remove(fault), this::onChange);
      return;
    }
    active.remove(fault);
    healed.add(new Outage(fault, beginMillis, backend.nowMillis()));
    if (active.stream().noneMatch(it -> it.kind().disruptsNodes())) {
      awaitWhole(begun, backend.nowMillis() + RECOVERY_MILLIS);
    }
  }

  private void inject(NodeFault fault, Runnable onHealed) {
    List<Node> hit = hitBy(fault);
    Consumer<Runnable> healLater = heal -> later(fault.lastsMillis(), heal, onHealed);
    Runnable restart = () -> hit.forEach(Node::release);
    switch (fault.kind()) {
      case KILL, KILL_ALL, EMPTY_DISK, OLD_DISK -> {
        hit.forEach(Node::kill);
        if (fault.kind().isLossOfDisk()) {
          injector.replaceDisk(fault.node(), fault.kind() == Kind.OLD_DISK);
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
      case CUT, LOSS, STORE_AWAY, PARTITION -> healLater.accept(injector.disturbNetwork(fault));
    }
  }

  private void join(long staysMillis, Runnable then) {

    spare.release();
    backend.later(JOIN_MILLIS + staysMillis, () -> leaveOnceWhole(backend.nowMillis(), then));
  }

  /**
   * The spare takes its disk with it. Like a careful operator, it waits until nobody needs that.
   */
  private void leaveOnceWhole(long calmSinceMillis, Runnable then) {
    injector.askIfWhole(isWhole -> {
      long sinceMillis = active.size() > 1 ? backend.nowMillis() : calmSinceMillis;
      if (active.size() == 1 && isWhole) {
        spare.stop(then);
      } else if (backend.nowMillis() - sinceMillis > RECOVERY_MILLIS) {
        history.clusterFailed("not whole within " + RECOVERY_MILLIS / 1_000 + " s after a join");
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
      node.stop(() -> {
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
    nodes.forEach(node -> injector.setClock(node.index, stepMillis));
    return () -> nodes.forEach(node -> injector.setClock(node.index, 0));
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
  private void awaitWhole(int begunSoFar, long untilMillis) {
    Consumer<Boolean> onAnswer =
        isWhole -> {
          if (begun != begunSoFar) {
            return;
          } else if (!isWhole && backend.nowMillis() < untilMillis) {
            awaitWhole(begunSoFar, untilMillis);
            return;
          } else if (!isWhole) {
            history.clusterFailed(
                ("not whole again within " + RECOVERY_MILLIS / 1_000 + " s after: ")
                    + healed.stream().map(Outage::fault).toList());
            coming.clear();
          }
          Outage.recovered(healed, regular.size(), backend.nowMillis()).forEach(history::add);
          healed.clear();
          onChange();
        };
    backend.later(POLL_MILLIS, () -> injector.askIfWhole(onAnswer));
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

    long launchedMillis = -START_MILLIS;

    Node(int index) {
      this.index = index;
    }

    boolean hasStarted() {
      return heldDown == 0 && backend.nowMillis() - launchedMillis >= START_MILLIS;
    }

    void kill() {
      heldDown++;
      if (process != null) {
        history.crashed(index, backend.nowMillis());
        kill(process);
      }
    }

    private void kill(NodeProcess victim) {
      if (victim.equals(process)) {
        injector.kill(index);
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
        injector.stop(index, () -> onEnded(stopping));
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
        launchedMillis = backend.nowMillis();
        injector.start(index);
      }
    }

    Runnable freeze() {
      NodeProcess frozen = process;
      if (frozen != null && frozen.freezes++ == 0) {
        injector.setFrozen(index, true);
      }
      return () -> {
        if (frozen != null && frozen.equals(process) && --frozen.freezes == 0) {
          injector.setFrozen(index, false);
        }
      };
    }

    Runnable fillDisk() {
      NodeProcess writer = process;
      if (writer != null && writer.fullDisks++ == 0) {
        injector.setDiskFull(index, true);
      }
      return () -> {
        if (writer != null && writer.equals(process) && --writer.fullDisks == 0) {
          injector.setDiskFull(index, false);
        }
      };
    }
  }
}
