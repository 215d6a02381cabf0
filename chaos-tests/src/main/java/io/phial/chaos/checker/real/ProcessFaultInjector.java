package io.phial.chaos.checker.real;

import io.phial.chaos.checker.Backend;
import io.phial.chaos.checker.FaultInjector;
import io.phial.chaos.checker.History;
import io.phial.chaos.checker.NodeFault;
import io.phial.harness.Fault;
import io.phial.harness.Member;
import io.phial.harness.Tool;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Breaks real processes. The steps run in turn on the backend's main thread. */
final class ProcessFaultInjector implements FaultInjector {
  private final NodeProcesses nodes;
  private final ProcessBackend backend;
  private final History history;
  private final Map<Integer, Fault> clockSteps = new HashMap<>();

  /** The nodes whose process was told to end. Any other that has ended has failed. */
  private final Set<Integer> signalled = new HashSet<>();

  private volatile Set<Integer> cutOffNodes = Set.of();

  ProcessFaultInjector(NodeProcesses nodes, ProcessBackend backend, History history) {
    this.nodes = nodes;
    this.backend = backend;
    this.history = history;
  }

  /** Thread-safe. */
  Set<Integer> cutOffNodes() {
    return cutOffNodes;
  }

  @Override
  public void start(int node) {
    backend.meanwhile(() -> {
      nodes.launch(onceEnded(node));
      signalled.remove(node);
    });
  }

  /** It does not wait for the end, so that nodes which are killed together die together. */
  @Override
  public void kill(int node) {
    backend.meanwhile(() -> toEnd(node).ifPresent(ProcessHandle::destroyForcibly));
  }

  @Override
  public void stop(int node, Runnable onEnded) {
    backend.meanwhile(() -> {
      Optional<ProcessHandle> process = toEnd(node);
      process.ifPresent(ProcessHandle::destroy);
      var _ =
          process
              .map(ProcessHandle::onExit)
              .orElse(CompletableFuture.completedFuture(null))
              .thenRun(() -> backend.later(0, onEnded));
    });
  }

  /** A signal through the handle leaves the pipe open for the node's last events. */
  private Optional<ProcessHandle> toEnd(int node) {
    if (signalled.add(node) && !member(node).isRunning()) {
      history.nodeFailed(
          Backend.name(node)
              + " has exited by itself, with code "
              + member(node).process().exitCode());
    }
    return ProcessHandle.of(member(node).process().pid()).filter(it -> member(node).isRunning());
  }

  private Member onceEnded(int node) throws InterruptedException {
    if (member(node).isRunning()) {
      member(node).process().end(NodeProcesses.STOP_LIMIT);
    }
    return member(node);
  }

  @Override
  public void setFrozen(int node, boolean isFrozen) {
    whileRunning(
        node,
        () -> {
          if (isFrozen) {
            member(node).process().pause();
          } else {
            member(node).process().resume();
          }
        });
  }

  /** With a limit of 0 on the size of its files, every write of a process to a file fails. */
  @Override
  public void setDiskFull(int node, boolean isFull) {
    String limit = "--fsize=" + (isFull ? "0" : "unlimited") + ":";
    whileRunning(
        node,
        () ->
            Tool.run(
                NodeProcesses.PRLIMIT.toString(), "--pid=" + member(node).process().pid(), limit));
  }

  /** A process that is stopping may end at any moment. */
  private void whileRunning(int node, ProcessBackend.Chore chore) {
    backend.meanwhile(() -> {
      try {
        if (member(node).isRunning()) {
          chore.run();
        }
      } catch (IOException | UncheckedIOException e) {
        if (member(node).isRunning()) {
          throw e;
        }
      }
    });
  }

  @Override
  public void copyDisk(int node) {
    backend.meanwhile(() -> nodes.copyDisk(member(node)));
  }

  @Override
  public void replaceDisk(int node, boolean withCopy) {
    backend.meanwhile(() -> nodes.replaceDisk(onceEnded(node), withCopy));
  }

  @Override
  public void setClock(int node, long aheadMillis) {
    backend.meanwhile(() -> {
      Fault before = clockSteps.remove(node);
      if (before != null) {
        before.heal();
      }
      if (aheadMillis != 0) {
        clockSteps.put(node, nodes.stepClock(member(node), Duration.ofMillis(aheadMillis)));
      }
    });
  }

  @Override
  public Runnable disturbNetwork(NodeFault fault) {
    boolean isPartition = fault.kind() == NodeFault.Kind.PARTITION;
    List<Fault> active = new ArrayList<>();
    backend.meanwhile(() -> {
      active.addAll(nodes.disturbNetwork(fault));
      if (isPartition) {
        cutOffNodes = Set.copyOf(List.of(fault.node(), fault.peer()));
      }
    });
    return () ->
        backend.meanwhile(() -> {
          for (Fault each : active) {
            each.heal();
          }
          if (isPartition) {
            cutOffNodes = Set.of();
          }
        });
  }

  /** A starting node answers slowly, and the next fault must not wait for that. */
  @Override
  public void askIfWhole(Consumer<Boolean> onAnswer) {
    backend.meanwhile(() -> {
      List<Member> asked = member(backend.nodes()).isRunning() ? nodes.all() : nodes.regular();
      backend.inBackground(() -> nodes.isWhole(asked), onAnswer);
    });
  }

  private Member member(int node) {
    return nodes.all().get(node);
  }
}
