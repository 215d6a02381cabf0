package io.phial.demo;

import io.phial.harness.ChildProcess;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** A demo node with fixed ports and its current process. */
public final class DemoNode {
  private final String id;
  private final NodePorts ports;
  private final NodeApi api;
  private volatile @Nullable ChildProcess process;

  /** Counts standard output lines that were not events. Should be 0. */
  final AtomicLong oddLines = new AtomicLong();

  /** True when the present process was asked to leave. */
  volatile boolean leaving;

  /** Arguments for every start of this node alone. */
  volatile List<String> extraArgs = List.of();

  DemoNode(String id, NodePorts ports, String token) {
    this.id = id;
    this.ports = ports;
    this.api = new NodeApi(ports.url(), token);
  }

  /** Returns the node id: {@code n1}, {@code n2} and so on. */
  public String id() {
    return id;
  }

  /** Returns the node's ports, which stay the same across restarts. */
  public NodePorts ports() {
    return ports;
  }

  /** Returns a client for the node's HTTP API. */
  public NodeApi api() {
    return api;
  }

  /** Returns the node's process, which may have exited. */
  public ChildProcess process() {
    ChildProcess now = process;
    if (now == null) {
      throw new IllegalStateException("node=" + id + " was not started");
    }
    return now;
  }

  /** True when its process runs, is not paused and was not asked to leave. */
  public boolean isUp() {
    ChildProcess now = process;
    return now != null && now.isRunning() && !now.isPaused() && !leaving;
  }

  void process(ChildProcess started) {
    process = started;
    leaving = false;
  }

  @Override
  public String toString() {
    return id;
  }
}
