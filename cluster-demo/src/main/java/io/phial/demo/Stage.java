package io.phial.demo;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The cluster under the tour: real, or scripted in tests. Fault methods return their time. */
interface Stage {
  /** Every node's id. */
  List<String> nodeIds();

  /** The nodes that run, are not paused and are not leaving. */
  List<String> nodesUp();

  /** Starts all nodes; returns when they see each other. */
  void startNodes() throws IOException, InterruptedException;

  /** Starts the fleet and the actors; the plain TCP ones connect to the given node. */
  void startClients(String seedNode) throws IOException, InterruptedException;

  /** Returns the verdicts that the nodes reported. */
  VerdictLog verdicts();

  /** Returns the record of injected faults. */
  HealthBook health();

  /** The ids of the fleet. */
  List<String> fleet();

  Actor actor(Actor.Role role);

  /** The nodes as one of them sees them; empty when it does not answer. */
  Optional<NodesView> nodes(String observer) throws InterruptedException;

  /** Lists all clients as seen by one node. Empty without a complete response. */
  Optional<Map<String, ClientRow>> clients(String observer) throws InterruptedException;

  /** One client as one node sees it. */
  Optional<ClientRow> client(String observer, String id) throws InterruptedException;

  /** SIGKILL for a node. */
  long killNode(String id);

  /** SIGSTOP for a node. */
  long pauseNode(String id);

  /** SIGCONT for a node. */
  long resumeNode(String id);

  /** SIGTERM for a node. */
  long leaveNode(String id);

  /** Waits for a node to exit. Returns its exit code, or empty on timeout. */
  Optional<Integer> awaitExit(String id, Duration limit) throws InterruptedException;

  /** Restarts an exited node and waits until all nodes see it. */
  void restartNode(String id) throws IOException, InterruptedException;

  /** Counts node output lines that were not events. */
  long oddLines();

  /** Returns the lossy relays' datagram counts. */
  Map<String, Long> datagrams();

  /** Returns the current time on the clock that events use. */
  long nowMillis();
}
