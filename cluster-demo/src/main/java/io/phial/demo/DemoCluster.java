package io.phial.demo;

import static io.phial.demo.VerdictEvent.CLIENT;
import static io.phial.demo.VerdictEvent.NODE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.Endpoint;
import io.phial.harness.ChildProcess;
import io.phial.harness.Cluster;
import io.phial.harness.Event;
import io.phial.harness.Isolation;
import io.phial.harness.Member;
import io.phial.harness.Poll;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Phial nodes and clients on loopback, for demos and tests. A harness {@link Cluster} owns the
 * processes, ports and logs. A {@link NodeLauncher} starts the nodes. This class adds clients and
 * verdicts.
 *
 * <p>Call {@link #start()}, then add clients. Fault methods such as {@link #kill(DemoNode)} return
 * the time just before the signal. They update {@link #health()}, against which {@link #verdicts()}
 * can be checked. All processes end on {@link #close()} or when this JVM exits or is killed.
 *
 * <p>Only {@code verdicts}, {@code health} and {@code close} are thread-safe.
 */
public final class DemoCluster implements AutoCloseable {
  private static final int START_ATTEMPTS_MAX = 3;
  private static final int LOG_TAIL_CHARS = 4_000;
  private static final Duration READY_LIMIT = Duration.ofSeconds(90);

  final ClusterSpec spec;

  /** Counts the nodes' lines of standard output that were not events. Should be 0. */
  final AtomicLong oddLines = new AtomicLong();

  /** The relays between the UDP clients and each node. */
  final List<LossyRelay> relays = new CopyOnWriteArrayList<>();

  private final String token;
  private final String name =
      "phial-demo-"
          + ProcessHandle.current().pid()
          + "-"
          + Integer.toHexString(new SecureRandom().nextInt());
  private final NodeLauncher launcher;
  private final VerdictLog verdicts = new VerdictLog();
  private final FaultLog health = new FaultLog();
  private final Thread hook = new Thread(this::close, "demo-shutdown");
  private volatile @Nullable Path logs;
  private volatile @Nullable Cluster harness;
  private @Nullable ClientPrograms programs;
  private List<DemoNode> nodes = List.of();
  private volatile boolean keepsLogs;
  private volatile boolean closed;

  /** Creates the cluster without starting it. */
  public DemoCluster(ClusterSpec spec) {
    this(spec, "");
  }

  /** Creates a cluster whose API needs this token. */
  public DemoCluster(ClusterSpec spec, String token) {
    this.spec = spec;
    this.token = token;
    this.launcher = new NodeLauncher(spec.javaHome(), spec.jvmArgs());
  }

  /**
   * Starts all nodes together and waits until each sees the others. Tries other ports if another
   * program takes one first.
   *
   * @throws DemoException when a node ends or is not ready in time
   */
  public void start() throws IOException, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      open();
      try {
        launch(nodes, nodes);
        awaitReady(nodes);
        break;
      } catch (BindException e) {
        Objects.requireNonNull(harness).close();
        if (attempt == START_ATTEMPTS_MAX) {
          throw e;
        }
      }
    }
    SplittableRandom random = new SplittableRandom(spec.seed());
    for (DemoNode node : nodes) {
      relays.add(LossyRelay.start(node.ports().udpEndpoint(), spec.link(), random.split()));
    }
  }

  /** Gives the nodes their ports, but no processes yet. */
  synchronized void open() throws IOException, InterruptedException {
    if (logs == null) {
      Path chosen = spec.logs();
      keepsLogs = chosen != null;
      logs =
          chosen == null
              ? Files.createTempDirectory("phial-demo-")
              : Files.createDirectories(chosen).toAbsolutePath();
      Runtime.getRuntime().addShutdownHook(hook);
    }
    Cluster cluster = Cluster.open(spec.nodes(), "n", Isolation.PROCESSES, logs());
    harness = cluster;
    programs = new ClientPrograms(cluster, logs(), spec.python());
    nodes = cluster.members().stream().map(member -> new DemoNode(member, token)).toList();
    nodes.forEach(node -> node.member.onOutput(line -> onLine(node, line)));
  }

  private void onLine(DemoNode node, String line) {
    if (!closed) {
      VerdictEvent.parse(line)
          .ifPresentOrElse(
              event -> verdicts.add(ObservedVerdict.now(node.id(), event)),
              oddLines::incrementAndGet);
    }
  }

  /** Starts nodes that do not run, and tells them whom to join. Does not wait. */
  void launch(List<DemoNode> starting, List<DemoNode> seeds) throws IOException {
    List<Member> join = seeds.stream().map(seed -> seed.member).toList();
    for (DemoNode node : starting) {
      String data = logs().resolve(name + "-" + node.id()).toString();
      List<String> settings = new ArrayList<>(List.of("cluster.name=" + name));
      for (String setting : spec.settings()) {
        settings.add(setting.replace("{data}", data).replace("{port}", "" + node.sparePort()));
      }
      settings.addAll(node.settings);
      launcher.start(node.member, join, settings);
      node.leaving = false;
    }
  }

  /** Waits until the starting nodes are ready and all running nodes see each other as ALIVE. */
  void awaitReady(List<DemoNode> starting) throws IOException, InterruptedException {
    for (DemoNode node : starting) {
      await(starting, node + " was not ready", node.api()::isReady);
    }
    List<DemoNode> up = nodesUp();
    Predicate<NodesView> seesAll = view -> view.count("ALIVE") == up.size();
    for (DemoNode node : up) {
      Poll.Question question = () -> node.api().nodes().filter(seesAll).isPresent();
      await(starting, node + " did not see the other nodes", question);
    }
  }

  private static void await(List<DemoNode> starting, String failure, Poll.Question question)
      throws IOException, InterruptedException {
    Predicate<DemoNode> hasExited = node -> !node.member.isRunning();
    boolean done =
        Poll.until(READY_LIMIT, () -> starting.stream().anyMatch(hasExited) || question.ask());
    DemoNode node = starting.stream().filter(hasExited).findFirst().orElse(null);
    if (node != null) {
      String log = new String(Files.readAllBytes(node.member.log()), UTF_8);
      String tail = log.substring(Math.max(0, log.length() - LOG_TAIL_CHARS));
      String message = node + " exited with " + node.process().exitCode() + " while starting: ";
      if (tail.contains("already in use")) {
        throw new BindException(message + "a port is taken");
      }
      throw new DemoException(message + reason(tail));
    }
    if (!done) {
      throw new DemoException(failure + " within " + READY_LIMIT.toSeconds() + " s");
    }
  }

  /** Returns the first error line and the one after it, or else the last line. */
  static String reason(String log) {
    List<String> lines = log.lines().filter(line -> !line.isBlank()).toList();
    return lines.stream()
        .dropWhile(line -> !line.contains("ERROR") && !line.contains("Exception"))
        .limit(2)
        .reduce((error, next) -> error + " " + next)
        .orElse(lines.isEmpty() ? "it logged nothing" : lines.get(lines.size() - 1));
  }

  /** Returns the cluster name, which is unique. */
  public String name() {
    return name;
  }

  /** Returns all nodes, including killed ones. */
  public List<DemoNode> nodes() {
    return nodes;
  }

  /** A node by its id. */
  public DemoNode node(String id) {
    return nodes.stream()
        .filter(node -> node.id().equals(id))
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

  /** Returns the record of injected faults. */
  public FaultLog health() {
    return health;
  }

  /**
   * Returns the faults and verdicts so far, except each subject's first verdict. Works after
   * closing.
   */
  public List<Event> events() {
    List<ObservedVerdict> changes = verdicts.find(seen -> !seen.event().from().equals("UNKNOWN"));
    return Stream.concat(health.events(), changes.stream().map(ObservedVerdict::toEvent)).toList();
  }

  /** Returns the log directory, which {@link #close()} deletes unless logs are kept. */
  public Path logs() {
    return Objects.requireNonNull(logs, "the cluster was not started");
  }

  /** Keeps the logs for troubleshooting and returns their directory, if any. */
  public Optional<Path> keepLogs() {
    keepsLogs = true;
    return Optional.ofNullable(logs);
  }

  ClientPrograms programs() {
    return Objects.requireNonNull(programs, "the cluster was not started");
  }

  /** False if Java equivalents replace the Python programs. */
  public boolean usesPython() {
    return programs().isPython;
  }

  /** Sends SIGKILL. */
  public long kill(DemoNode node) {
    return ill(NODE, node.id(), node.process()).kill();
  }

  /** Sends SIGKILL. */
  public long kill(DemoClient client) {
    return ill(CLIENT, client.id(), client.process()).kill();
  }

  /** Sends SIGSTOP. */
  public long pause(DemoNode node) {
    return ill(NODE, node.id(), node.process()).pause();
  }

  /** Sends SIGSTOP to a client that will resume in time, so a DEAD verdict would be false. */
  public long pause(DemoClient client) {
    return client.process().pause();
  }

  /** Sends SIGSTOP to a client that will not resume. */
  long hang(DemoClient client) {
    return ill(CLIENT, client.id(), client.process()).pause();
  }

  /** Sends SIGTERM for a clean exit. */
  public long leave(DemoNode node) {
    node.leaving = true;
    return ill(NODE, node.id(), node.process()).terminate();
  }

  private ChildProcess ill(String kind, String id, ChildProcess process) {
    health.ill(kind, id, System.currentTimeMillis());
    return process;
  }

  /** Sends SIGCONT and marks the node healthy. */
  public long resume(DemoNode node) {
    long at = node.process().resume();
    health.well(NODE, node.id(), at);
    return at;
  }

  /** Sends SIGCONT. */
  public long resume(DemoClient client) {
    return client.process().resume();
  }

  /** Restarts an exited node, waits until all nodes see it, and marks it healthy. */
  public void restart(DemoNode node) throws IOException, InterruptedException {
    restart(List.of(node));
  }

  /** Restarts exited nodes together and waits until all nodes see each other. */
  public void restart(List<DemoNode> ended) throws IOException, InterruptedException {
    launch(ended, nodes);
    awaitReady(ended);
    ended.forEach(node -> health.well(NODE, node.id(), System.currentTimeMillis()));
  }

  /** Starts many clients in one process, and returns their ids. Call it at most once. */
  public List<String> startFleet(int udpClients, int tcpClients) throws IOException {
    List<Endpoint> tcp = nodes.stream().map(node -> node.ports().tcpEndpoint()).toList();
    return programs().fleet(udpClients, relayEndpoints(), tcpClients, tcp, spec.interval());
  }

  /** Starts the plain program {@code HEARTBEAT}/{@code ACK}, and waits until it has connected. */
  public DemoClient startSeedClient(DemoNode node, Duration interval)
      throws IOException, InterruptedException {
    return programs().seed(node.ports().tcpEndpoint(), interval);
  }

  /** Starts a UDP client that reaches every node through the lossy relays. */
  public DemoClient startUdpClient(String id, Duration interval) throws IOException {
    return new DemoClient(id, programs().udp(id, relayEndpoints(), interval));
  }

  private List<Endpoint> relayEndpoints() {
    return relays.stream().map(LossyRelay::endpoint).toList();
  }

  /** Starts a process that shares the log directory and ends with the cluster. */
  public ChildProcess startChild(String childName, List<String> command, Consumer<String> lines)
      throws IOException {
    return Objects.requireNonNull(harness).startClient(childName, command, lines);
  }

  /** Kills every process, and removes the logs unless they are to be kept. */
  @Override
  public synchronized void close() {
    Cluster cluster = harness;
    if (closed || cluster == null) {
      return;
    }
    closed = true;
    relays.forEach(LossyRelay::close);
    try {
      cluster.close();
      if (!keepsLogs) {
        try (Stream<Path> files = Files.walk(logs())) {
          files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The JVM is ending, so the hook cannot be removed.
    }
  }
}
