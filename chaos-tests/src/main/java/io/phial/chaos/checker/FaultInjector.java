package io.phial.chaos.checker;

import java.util.function.Consumer;

/**
 * Injects single faults into the nodes of a run, real or simulated. The {@link Nemesis} builds all
 * faults from these steps. They take effect in the order of the calls, and none blocks the caller.
 */
public interface FaultInjector {
  /** Starts a node that has no process. */
  void start(int node);

  /** Sends SIGKILL. */
  void kill(int node);

  /** Sends SIGTERM. The callback need not run if the process is killed first. */
  void stop(int node, Runnable onEnded);

  /** Sends SIGSTOP or SIGCONT. */
  void setFrozen(int node, boolean isFrozen);

  /** Makes all writes of a node's present process fail, or work again. */
  void setDiskFull(int node, boolean isFull);

  /** Copies the disk of a running node. */
  void copyDisk(int node);

  /** Gives a node without a process the last copy of its disk, or an empty disk. */
  void replaceDisk(int node, boolean withCopy);

  /** Sets by how much a node's wall clock is ahead, also for its later processes. */
  void setClock(int node, long aheadMillis);

  /** Begins a {@linkplain NodeFault.Kind#isOfNetwork network fault}, and returns how to end it. */
  Runnable disturbNetwork(NodeFault fault);

  /**
   * Asks once whether all nodes that should run share all slots, reach each other and use one view
   * store.
   */
  void askIfWhole(Consumer<Boolean> onAnswer);
}
