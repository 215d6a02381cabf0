package io.phial.demo;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The cluster under the tour: real, or scripted in tests. */
interface Stage {
  /** What happens to a node's or client's process. */
  enum Action {
    /** SIGKILL. */
    KILL,
    /** SIGSTOP for so long that DEAD is the right verdict. */
    HANG,
    /** SIGSTOP for a client that will resume within its grace period. */
    PAUSE,
    /** SIGCONT. */
    RESUME,
    /** SIGTERM for a node. */
    LEAVE
  }

  /** The kind of a client that has its own process, and the fault that it receives. */
  enum Role {
    /** A UDP client that is killed. */
    UDP_KILLED,
    /** A plain TCP client that is killed. */
    SEED_KILLED,
    /** A plain TCP client that is stopped for good: its connection stays open. */
    SEED_HUNG,
    /** A UDP client that is paused and resumes within its grace period. */
    UDP_PAUSED,
    /** A plain TCP client to which nothing happens. */
    SEED_SPARED
  }

  /** The nodes that run, are not paused and are not leaving. */
  List<String> nodesUp();

  /** Starts all nodes; returns when they see each other. */
  void startNodes() throws IOException, InterruptedException;

  /** Starts the fleet and returns its ids. */
  List<String> startFleet() throws IOException;

  /** Starts a client for each role and returns their ids. Plain TCP ones connect to this node. */
  Map<Role, String> startClients(String seedNode) throws IOException, InterruptedException;

  /** Returns the verdicts that the nodes reported. */
  VerdictLog verdicts();

  /** Returns the record of injected faults. */
  HealthBook health();

  /** The nodes as one of them sees them; empty when it does not answer. */
  Optional<NodesView> nodes(String observer) throws InterruptedException;

  /** Lists all clients as seen by one node. Empty without a complete response. */
  Optional<Map<String, ClientRow>> clients(String observer) throws InterruptedException;

  /** One client as one node sees it. */
  Optional<ClientRow> client(String observer, String id) throws InterruptedException;

  /** Acts on a node or client, and returns the time just before. */
  long act(Action action, String id) throws InterruptedException;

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
