package io.phial.demo;

import io.phial.harness.ChildProcess;
import io.phial.harness.Member;
import java.util.List;

/** A Phial node that runs as a member of the harness. Its ports stay the same across restarts. */
public final class DemoNode {
  final Member member;

  /** Settings for every start of this node alone. */
  volatile List<String> settings = List.of();

  /** True when the present process was asked to leave. */
  volatile boolean leaving;

  private final NodeApi api;

  DemoNode(Member member, String token) {
    this.member = member;
    this.api = new NodeApi(ports().url(), token);
  }

  /** Returns the node id: {@code n1}, {@code n2} and so on. */
  public String id() {
    return member.name();
  }

  /** Returns the node's ports. */
  public NodePorts ports() {
    int first = member.port();
    int beats = first + NodeLauncher.BEATS;
    return new NodePorts(first + NodeLauncher.GOSSIP, beats, beats, first);
  }

  /** Returns a port that is free, unless the node listens there behind a {@link GossipRelay}. */
  public int sparePort() {
    return member.port() + NodeLauncher.FREE;
  }

  /** Returns a client for the node's HTTP API. */
  public NodeApi api() {
    return api;
  }

  /** Returns the node's process, which may have exited. */
  public ChildProcess process() {
    return member.process();
  }

  /** True when its process runs, is not paused and was not asked to leave. */
  public boolean isUp() {
    return member.isRunning() && !process().isPaused() && !leaving;
  }

  @Override
  public String toString() {
    return id();
  }
}
