package io.phial.chaos.membership;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.phial.chaos.bench.BenchLauncher;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.KeyRing;
import io.phial.demo.DemoException;
import io.phial.demo.JavaCommand;
import io.phial.demo.Sighting;
import io.phial.demo.VerdictEvent;
import io.phial.demo.VerdictLog;
import io.phial.harness.ChildProcess;
import io.phial.harness.Host;
import io.phial.harness.NetLab;
import io.phial.harness.Warden;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs nodes with encrypted gossip on separate {@link NetLab} hosts and collects their events. All
 * processes stop on close or when this process dies. Not thread-safe.
 */
public final class NetCluster implements AutoCloseable {
  private static final Duration END_LIMIT = Duration.ofSeconds(3);
  private static final int GOSSIP_PORT = 7946;
  private static final int HAZELCAST_PORT = 5701;
  private static final int HTTP_PORT = 8080;
  private static final int BEAT_PORT = 7070;
  private static final int BENCH_MEGABYTES = 64;
  private static final ObjectMapper JSON = new ObjectMapper();

  private final NetLab lab;
  private final Warden warden;
  private final Path logs;
  private final String name;
  private final boolean hazelcast;
  private final List<String> settings;
  private final VerdictLog verdicts = new VerdictLog();
  private final Map<String, ChildProcess> processes = new LinkedHashMap<>();
  private final Map<String, Host> hosts = new LinkedHashMap<>();
  private final List<ChildProcess> benches = new ArrayList<>();
  private String keys = "";

  private NetCluster(
      NetLab lab, Warden warden, Path logs, boolean hazelcast, List<String> settings) {
    this.lab = lab;
    this.warden = warden;
    this.logs = logs;
    this.hazelcast = hazelcast;
    this.settings = settings;
    this.name = "lab-" + ProcessHandle.current().pid() + "-" + System.nanoTime() % 1_000_000;
  }

  /** Makes the network and starts small nodes n1, n2, …; does not wait for them. */
  public static NetCluster start(int nodes, boolean hazelcast)
      throws IOException, InterruptedException {
    return start(nodes, 0, hazelcast, List.of("--set", "node.event-loops=1"));
  }

  /**
   * Starts nodes with additional settings.
   *
   * @param spareHosts empty hosts that are also on every node's join list
   */
  static NetCluster start(int nodes, int spareHosts, boolean hazelcast, List<String> settings)
      throws IOException, InterruptedException {
    NetLab lab = NetLab.open(nodes + spareHosts);
    Warden warden = Warden.start();
    NetCluster cluster =
        new NetCluster(lab, warden, Files.createTempDirectory("phial-lab-"), hazelcast, settings);
    try {
      SecureRandom random = new SecureRandom();
      byte[] key = new byte[32];
      random.nextBytes(key);
      byte[] clusterId = new byte[KeyRing.CLUSTER_BYTES];
      random.nextBytes(clusterId);
      cluster.keys = KeyRing.of(1, key).withCluster(clusterId).text().strip();
      for (Host host : lab.hosts().subList(0, nodes)) {
        String id = "n" + host.number();
        cluster.hosts.put(id, host);
        cluster.processes.put(id, cluster.startNode(id, id, host, cluster.keys));
      }
    } catch (IOException | RuntimeException e) {
      cluster.close();
      throw e;
    }
    return cluster;
  }

  /** The gossip keys of the cluster. */
  String keys() {
    return keys;
  }

  /** Starts a misconfigured node on a spare host, without tracking it as a member. */
  ChildProcess startSpare(int number, String id, String otherKeys) throws IOException {
    Host host = lab.hosts().get(number - 1);
    ChildProcess node = startNode("spare" + number, id, host, otherKeys);
    benches.add(node);
    return node;
  }

  /** What a process has logged so far. */
  String logOf(String process) throws IOException {
    return Files.readString(logs.resolve(process + ".log"));
  }

  private ChildProcess startNode(String child, String id, Host host, String nodeKeys)
      throws IOException {
    Path home = Path.of(System.getProperty("java.home"));
    List<String> command = host.command(JavaCommand.node(home, List.of(), arguments(id, host)));
    Consumer<String> lines =
        line ->
            VerdictEvent.parse(line).ifPresent(event -> verdicts.add(Sighting.now(child, event)));
    Map<String, String> environment =
        Map.of("PHIAL_GOSSIP_KEYS", nodeKeys, "PHIAL_CLIENTS_SECRET", "00".repeat(16));
    return ChildProcess.start(
        child, command, environment, logs.resolve(child + ".log"), lines, warden);
  }

  /** Starts {@code phial-chaos bench} on a node's host, with that node as its target. */
  public ChildProcess startBench(String id, List<String> args, Consumer<String> lines)
      throws IOException {
    Host host = host(id);
    String child = "bench-" + id;
    List<Endpoint> ports = List.of(new Endpoint(host.address(), BEAT_PORT));
    ChildProcess process =
        ChildProcess.start(
            child,
            host.command(BenchLauncher.command(BENCH_MEGABYTES, ports, args)),
            Map.of(),
            logs.resolve(child + ".log"),
            lines,
            warden);
    benches.add(process);
    return process;
  }

  private List<String> arguments(String id, Host host) {
    List<String> args = new ArrayList<>();
    // Settings with signing keys override --auth-open.
    args.addAll(List.of("--auth-open", "--id", id, "--bind", host.address(), "--cluster", name));
    args.addAll(List.of("--gossip-port", Integer.toString(GOSSIP_PORT)));
    args.addAll(List.of("--join", addresses()));
    args.addAll(List.of("--http-port", Integer.toString(HTTP_PORT)));
    args.addAll(List.of("--view", hazelcast ? "hazelcast" : "embedded", "--print-events"));
    args.addAll(settings);
    if (hazelcast) {
      args.addAll(List.of("--hazelcast-port", Integer.toString(HAZELCAST_PORT)));
    }
    return args;
  }

  private String addresses() {
    return lab.hosts().stream().map(Host::address).collect(Collectors.joining(","));
  }

  public NetLab lab() {
    return lab;
  }

  public VerdictLog verdicts() {
    return verdicts;
  }

  public Host host(String id) {
    return hosts.get(id);
  }

  ChildProcess process(String id) {
    return processes.get(id);
  }

  /** Returns the node ids in start order. */
  List<String> ids() {
    return List.copyOf(processes.keySet());
  }

  /** Returns all node ids except this one. */
  List<String> others(String id) {
    return ids().stream().filter(other -> !other.equals(id)).toList();
  }

  /** Waits until these nodes see each other as ALIVE and none is impaired. */
  public void awaitAll(List<String> up, Duration limit) throws InterruptedException {
    long deadline = System.nanoTime() + limit.toNanos();
    for (String id : up) {
      while (!isSettled(id, up)) {
        if (System.nanoTime() - deadline > 0) {
          throw new DemoException(id + " does not see all others ALIVE; its log: " + tail(id));
        }
        Thread.sleep(200);
      }
    }
  }

  private boolean isSettled(String id, List<String> up) throws InterruptedException {
    try {
      List<String> alive = new ArrayList<>();
      for (JsonNode row : nodes(id)) {
        if (row.path("state").asText().equals("ALIVE")) {
          alive.add(row.path("id").asText());
        }
      }
      return alive.containsAll(up) && metric(id, "phial_gossip_impaired") == 0;
    } catch (IOException e) {
      return false;
    }
  }

  /** Queries a node's API. */
  public JsonNode ask(String id, String path) throws IOException, InterruptedException {
    return JSON.readTree(lab.get(host(id), HTTP_PORT, path));
  }

  /** The cluster's log of events as a node serves it, up to now; without comments. */
  public List<JsonNode> log(String id) throws IOException, InterruptedException {
    List<JsonNode> events = new ArrayList<>();
    for (String line : lab.stream(host(id), HTTP_PORT, "/v1/events?after=0").split("\n", -1)) {
      if (line.startsWith("data: {\"at\"")) {
        events.add(JSON.readTree(line.substring("data: ".length())));
      }
    }
    return events;
  }

  private JsonNode nodes(String id) throws IOException, InterruptedException {
    return JSON.readTree(lab.get(host(id), HTTP_PORT, "/v1/nodes")).path("nodes");
  }

  /** The incarnation of a node as another one knows it; -1 when it knows none. */
  long incarnation(String observer, String subject) throws IOException, InterruptedException {
    return row(observer, subject).path("incarnation").asLong(-1);
  }

  /** Returns the subject's state as the observer sees it, or empty if unknown. */
  String state(String observer, String subject) throws IOException, InterruptedException {
    return row(observer, subject).path("state").asText();
  }

  private JsonNode row(String observer, String subject) throws IOException, InterruptedException {
    for (JsonNode row : nodes(observer)) {
      if (row.path("id").asText().equals(subject)) {
        return row;
      }
    }
    return MissingNode.getInstance();
  }

  /** A number of a node's metrics, by its name with labels as printed. */
  double metric(String id, String metric) throws IOException, InterruptedException {
    String text = lab.get(host(id), HTTP_PORT, "/metrics");
    Matcher line =
        Pattern.compile("^" + Pattern.quote(metric) + " (\\S+)$", Pattern.MULTILINE).matcher(text);
    if (!line.find()) {
      throw new IOException(id + " has no metric " + metric);
    }
    return Double.parseDouble(line.group(1));
  }

  private String tail(String id) {
    try {
      List<String> lines = Files.readAllLines(logs.resolve(id + ".log"));
      return String.join(" | ", lines.subList(Math.max(0, lines.size() - 3), lines.size()));
    } catch (IOException e) {
      return "none";
    }
  }

  @Override
  public void close() throws IOException {
    boolean interrupted = Thread.interrupted();
    try {
      List<ChildProcess> all = new ArrayList<>(benches);
      all.addAll(processes.values());
      for (ChildProcess process : all) {
        if (process.isRunning()) {
          process.kill();
        }
      }
      for (ChildProcess process : all) {
        process.end(END_LIMIT);
      }
    } catch (InterruptedException e) {
      interrupted = true;
    } finally {
      warden.close();
      lab.close();
      forgetLogs();
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void forgetLogs() throws IOException {
    try (Stream<Path> files = Files.walk(logs)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    }
  }

  /** Returns when the slowest observer first reported this state, or empty if one never did. */
  Optional<Long> lastToSay(
      List<String> observers, String subject, String word, long sinceMillis, Duration limit)
      throws InterruptedException {
    Map<String, VerdictEvent> said =
        verdicts.awaitOnEach(
            observers,
            event ->
                event.isAbout(VerdictEvent.NODE, subject)
                    && event.to().equals(word)
                    && event.atMillis() >= sinceMillis,
            limit);
    return said.size() < observers.size()
        ? Optional.empty()
        : said.values().stream().map(VerdictEvent::atMillis).max(Comparator.naturalOrder());
  }
}
