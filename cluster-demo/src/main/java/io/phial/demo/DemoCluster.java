package io.phial.demo;

import static io.phial.demo.VerdictEvent.CLIENT;
import static io.phial.demo.VerdictEvent.NODE;

import io.phial.core.wire.Endpoint;
import io.phial.core.wire.KeyRing;
import io.phial.harness.ChildProcess;
import io.phial.harness.Event;
import io.phial.harness.Poll;
import io.phial.harness.PortBlock;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of real node and client processes on loopback, for demos and tests.
 *
 * <p>Call {@link #start()}, then add clients with {@link #startFleet}, {@link #startSeedClient} or
 * {@link #startUdpClient}. Fault methods such as {@link #kill(DemoNode)} update {@link #health()},
 * against which {@link #verdicts()} can be checked. All processes stop on {@link #close()} or when
 * this JVM exits or is killed.
 *
 * <p>Only {@code verdicts}, {@code health} and {@code close} are thread-safe.
 */
public final class DemoCluster implements AutoCloseable {
  private static final int START_ATTEMPTS_MAX = 3;
  private static final Duration GRACEFUL_LIMIT = Duration.ofSeconds(8);
  private static final Duration HEAD_START_LIMIT = Duration.ofSeconds(2);
  private static final String CONNECTED = "connected from ";

  private final ClusterSpec spec;
  private final String token;
  private final VerdictLog verdicts = new VerdictLog();
  private final HealthBook health = new HealthBook();
  private final SplittableRandom random;
  private final List<LossyRelay> relays = new CopyOnWriteArrayList<>();
  private final Thread hook = new Thread(this::close, "demo-shutdown");
  private final NodeLauncher.Identity identity = NodeLauncher.Identity.create();
  private volatile @Nullable NodeLauncher launcher;
  private @Nullable PortBlock ports;
  private @Nullable Programs programs;
  private List<DemoNode> nodes = List.of();
  private Runnable beforeLaunch = () -> {};
  private boolean headStart;
  private int clientsStarted;
  private boolean closed;

  /** Creates the cluster without starting it. */
  public DemoCluster(ClusterSpec spec) {
    this(spec, "");
  }

  /** Creates a cluster whose API needs this token. */
  public DemoCluster(ClusterSpec spec, String token) {
    this.token = token;
    this.spec = spec;
    this.random = new SplittableRandom(spec.seed());
  }

  /**
   * Starts all nodes together and waits until each sees the others.
   *
   * @throws DemoException when a node ends or is not ready in time
   */
  public void start() throws IOException, InterruptedException {
    NodeLauncher processes = new NodeLauncher(spec, identity, verdicts);
    launcher = processes;
    Runtime.getRuntime().addShutdownHook(hook);
    programs = Programs.prepare(logs(), spec.python(), processes.warden);
    for (int attempt = 1; ; attempt++) {
      try {
        startNodes(processes);
        break;
      } catch (NodeLauncher.PortClash clash) {
        endAll(processes.children);
        if (attempt == START_ATTEMPTS_MAX) {
          throw new DemoException(clash.getMessage());
        }
      }
    }
    for (DemoNode node : nodes) {
      relays.add(LossyRelay.start(node.ports().udpEndpoint(), spec.link(), random.split()));
    }
  }

  private void startNodes(NodeLauncher launcher)
      throws IOException, InterruptedException, NodeLauncher.PortClash {
    PortBlock block = PortBlock.reserve(NodePorts.COUNT * spec.nodes(), new SplittableRandom());
    synchronized (this) {
      if (ports != null) {
        ports.close();
      }
      ports = block;
    }
    List<DemoNode> all = new ArrayList<>();
    for (String id : nodeIds(spec.nodes())) {
      all.add(
          new DemoNode(id, NodePorts.from(block.first() + all.size() * NodePorts.COUNT), token));
    }
    nodes = List.copyOf(all);
    beforeLaunch.run();
    List<DemoNode> ahead = nodes.subList(0, headStart ? 1 : 0);
    for (DemoNode first : ahead) {
      launcher.spawn(first, ahead);
      launcher.awaitReady(ahead, ahead);
      Poll.until(HEAD_START_LIMIT, () -> first.api().count("ALIVE").orElse(0) > 0);
    }
    for (DemoNode node : nodes.subList(ahead.size(), nodes.size())) {
      launcher.spawn(node, nodes);
    }
    launcher.awaitReady(nodes, nodes);
  }

  /** Sets what {@link #start()} does when the nodes have their ports but no processes yet. */
  void beforeLaunch(Runnable action) {
    beforeLaunch = action;
  }

  /**
   * Makes {@link #start()} hold back the other nodes until the first has a client. On a small
   * machine, one node is ready in half the time of three.
   */
  void giveFirstNodeAHeadStart() {
    headStart = true;
  }

  /** The names of a cluster's nodes. */
  static List<String> nodeIds(int count) {
    return IntStream.rangeClosed(1, count).mapToObj(i -> "n" + i).toList();
  }

  /** Returns the cluster name. */
  public String name() {
    return identity.name();
  }

  /** Returns the keys that encrypt gossip. */
  public KeyRing gossipKeys() {
    return identity.gossipKeys();
  }

  /** Returns all nodes, including killed ones. */
  public List<DemoNode> nodes() {
    return nodes;
  }

  /** A node by its id. */
  public DemoNode node(String id) {
    return nodes.stream()
        .filter(n -> n.id().equals(id))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("no node " + id));
  }

  /** The nodes that run, are not paused and are not leaving. */
  public List<DemoNode> nodesUp() {
    return nodes.stream().filter(DemoNode::isUp).toList();
  }

  /** Returns the verdicts that the nodes reported. */
  public VerdictLog verdicts() {
    return verdicts;
  }

  /** Returns the faults and verdicts so far, except first sightings. Works after closing. */
  public List<Event> events() {
    List<Event> events = health.events();
    for (Sighting seen : verdicts.find(sighting -> !sighting.event().from().equals("UNKNOWN"))) {
      VerdictEvent event = seen.event();
      Event.Kind kind =
          switch (event.to()) {
            case "ALIVE" -> Event.Kind.ALIVE;
            case "DEAD", "LEFT" -> Event.Kind.DEAD;
            default -> Event.Kind.SUSPECT;
          };
      String text = seen.observer() + ": " + event.id() + " is " + event.to();
      events.add(new Event(event.atMillis(), kind, event.id(), text + ", " + event.reason()));
    }
    return events;
  }

  /** Returns the record of injected faults. */
  public HealthBook health() {
    return health;
  }

  /** Returns the log directory, which {@link #close()} deletes unless logs are kept. */
  public Path logs() {
    return started(launcher).logs.path();
  }

  /** Keeps the logs for troubleshooting and returns their directory, if any. */
  public Optional<Path> keepLogs() {
    return Optional.ofNullable(launcher).map(processes -> processes.logs.keep());
  }

  /** False if Java equivalents replace the Python programs. */
  public boolean usesPython() {
    return started(programs).isPython();
  }

  /** Changes the loss and jitter between UDP clients and one node. */
  public void link(DemoNode node, Link link) {
    relays.get(nodes.indexOf(node)).link(link);
  }

  /** Returns the counts of relayed, lost and overflowed client datagrams. */
  public Map<String, Long> datagrams() {
    Map<String, Long> sums = new LinkedHashMap<>();
    sums.put("relayed", relays.stream().mapToLong(LossyRelay::relayed).sum());
    sums.put("lost", relays.stream().mapToLong(LossyRelay::lost).sum());
    sums.put("overflowed", relays.stream().mapToLong(LossyRelay::overflowed).sum());
    return sums;
  }

  /** Sends SIGKILL and returns the time just before the signal. */
  public long kill(DemoNode node) {
    health.ill(NODE, node.id(), System.currentTimeMillis());
    return node.process().kill();
  }

  /** Sends SIGSTOP and returns the time just before the signal. */
  public long pause(DemoNode node) {
    health.ill(NODE, node.id(), System.currentTimeMillis());
    return node.process().pause();
  }

  /** Sends SIGCONT, marks the node healthy and returns the time just before the signal. */
  public long resume(DemoNode node) {
    long at = node.process().resume();
    health.well(NODE, node.id(), at);
    return at;
  }

  /** Sends SIGTERM for a clean exit and returns the time just before the signal. */
  public long leave(DemoNode node) {
    health.ill(NODE, node.id(), System.currentTimeMillis());
    node.leaving = true;
    return node.process().terminate();
  }

  /** Restarts an exited node, waits until all nodes see it, and marks it healthy. */
  public void restart(DemoNode node) throws IOException, InterruptedException {
    restart(List.of(node));
  }

  /** Restarts exited nodes together and waits until all nodes see each other. */
  public void restart(List<DemoNode> ended) throws IOException, InterruptedException {
    try {
      for (DemoNode node : ended) {
        if (node.process().isRunning()) {
          throw new IllegalStateException("node=" + node + " is still running");
        }
        respawn(node);
      }
      started(launcher).awaitReady(ended, nodes);
      for (DemoNode node : ended) {
        health.well(NODE, node.id(), System.currentTimeMillis());
      }
    } catch (NodeLauncher.PortClash clash) {
      throw new DemoException(clash.getMessage());
    }
  }

  /** Restarts an exited node without waiting for it. */
  ChildProcess respawn(DemoNode node) throws IOException {
    started(launcher).spawn(node, nodes);
    return node.process();
  }

  /** Starts or restarts a UDP client that beats to these addresses. */
  ChildProcess spawnUdpClient(String id, List<Endpoint> targets) throws IOException {
    List<String> command = started(programs).udp(id, targets, spec.interval());
    return startChild(id.replace('/', '-'), command, line -> {});
  }

  /** Starts the fleet. Call it at most once, because the ids are always the same. */
  public Fleet startFleet(int udpClients, int tcpClients) throws IOException {
    List<Endpoint> tcp = nodes.stream().map(n -> n.ports().tcpEndpoint()).toList();
    List<String> command =
        Programs.fleet(udpClients, relayEndpoints(), tcpClients, tcp, spec.interval());
    List<String> ids = new ArrayList<>(Fleet.idsOf("udp", udpClients));
    ids.addAll(Fleet.idsOf("tcp", tcpClients));
    return new Fleet(startChild("fleet", command, line -> {}), List.copyOf(ids));
  }

  /** Starts the plain program {@code HEARTBEAT}/{@code ACK} against one node. */
  public DemoClient startSeedClient(DemoNode node, Duration interval) throws IOException {
    CompletableFuture<String> id = new CompletableFuture<>();
    Consumer<String> lines =
        line -> {
          if (line.startsWith(CONNECTED)) {
            id.complete("tcp:" + line.substring(CONNECTED.length()).strip());
          }
        };
    List<String> command = started(programs).seed(node.ports().tcpEndpoint(), interval);
    return new DemoClient(startChild("seed-" + ++clientsStarted, command, lines), id);
  }

  /** Starts a UDP client that reaches every node through the lossy relays. */
  public DemoClient startUdpClient(String id, Duration interval) throws IOException {
    List<String> command = started(programs).udp(id, relayEndpoints(), interval);
    ChildProcess process = startChild("udp-" + ++clientsStarted, command, line -> {});
    return new DemoClient(process, CompletableFuture.completedFuture(id));
  }

  /** Sends SIGKILL and returns the time just before the signal. */
  public long kill(DemoClient client) throws InterruptedException {
    health.ill(CLIENT, client.id(), System.currentTimeMillis());
    return client.process().kill();
  }

  /** Sends SIGSTOP to a client that will not resume. Returns the time just before the signal. */
  public long hang(DemoClient client) throws InterruptedException {
    health.ill(CLIENT, client.id(), System.currentTimeMillis());
    return client.process().pause();
  }

  /** Sends SIGSTOP to a client that will resume in time, so a DEAD verdict would be false. */
  public long pause(DemoClient client) {
    return client.process().pause();
  }

  /** Sends SIGCONT and returns the time just before the signal. */
  public long resume(DemoClient client) {
    return client.process().resume();
  }

  private List<Endpoint> relayEndpoints() {
    return relays.stream().map(LossyRelay::endpoint).toList();
  }

  /** Starts a process that shares the log directory and stops with the cluster. */
  public ChildProcess startChild(String childName, List<String> command, Consumer<String> lines)
      throws IOException {
    return started(launcher).start(childName, command, Map.of(), lines);
  }

  private static <T> T started(@Nullable T part) {
    if (part == null) {
      throw new IllegalStateException("the cluster was not started");
    }
    return part;
  }

  /** Ends every process, clients first, and removes the logs unless they are to be kept. */
  @Override
  public synchronized void close() {
    NodeLauncher processes = launcher;
    if (closed || processes == null) {
      return;
    }
    closed = true;
    List<String> ids = nodeIds(spec.nodes());
    endAll(processes.children.stream().filter(child -> !ids.contains(child.name())).toList());
    endAll(processes.children);
    relays.forEach(LossyRelay::close);
    processes.warden.close();
    try {
      if (ports != null) {
        ports.close();
      }
      processes.logs.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (Thread.currentThread() != hook) {
      try {
        Runtime.getRuntime().removeShutdownHook(hook);
      } catch (IllegalStateException e) {
        // The JVM is already ending; the hook will find everything closed.
      }
    }
  }

  /** Signals all processes before waiting, so they shut down in parallel. */
  private static void endAll(List<ChildProcess> processes) {
    processes.forEach(ChildProcess::closeInput);
    processes.forEach(ChildProcess::askToEnd);
    long startNanos = System.nanoTime();
    for (ChildProcess process : processes) {
      Duration left = GRACEFUL_LIMIT.minusNanos(System.nanoTime() - startNanos);
      try {
        process.end(left.isNegative() ? Duration.ZERO : left);
      } catch (InterruptedException e) {
        processes.forEach(ChildProcess::kill);
        Thread.currentThread().interrupt();
        return;
      }
    }
  }
}
