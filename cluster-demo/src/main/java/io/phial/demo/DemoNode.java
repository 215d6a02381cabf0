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
  private final AtomicLong oddLines = new AtomicLong();
  private volatile @Nullable ChildProcess process;
  private volatile boolean leaving;
  private volatile List<String> extraArgs = List.of();

  DemoNode(String id, NodePorts ports) {
    this(id, ports, "");
  }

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

  /** Counts standard output lines that were not events. Should be 0. */
  public long oddLines() {
    return oddLines.get();
  }

  void process(ChildProcess started) {
    process = started;
    leaving = false;
  }

  /** Arguments for every start of this node alone. */
  List<String> extraArgs() {
    return extraArgs;
  }

  void extraArgs(List<String> args) {
    extraArgs = List.copyOf(args);
  }

  boolean isStarted() {
    return process != null;
  }

  void leaving() {
    leaving = true;
  }

  void oddLine() {
    oddLines.incrementAndGet();
  }

  @Override
  public String toString() {
    return id;
  }
}
