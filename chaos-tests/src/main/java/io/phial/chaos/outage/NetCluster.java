package io.phial.chaos.outage;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.phial.Endpoint;
import io.phial.chaos.bench.BenchLauncher;
import io.phial.chaos.job.ImageJvm;
import io.phial.demo.JavaCommand;
import io.phial.demo.Sighting;
import io.phial.demo.VerdictEvent;
import io.phial.demo.VerdictLog;
import io.phial.harness.ChildProcess;
import io.phial.harness.Event;
import io.phial.harness.Host;
import io.phial.harness.NetLab;
import io.phial.harness.Poll;
import io.phial.harness.Warden;
import io.phial.membership.wire.KeyRing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/**
 * Runs nodes with encrypted gossip on the hosts n1, n2, … of a {@link NetLab}, and collects their
 * verdicts. All processes stop on close or when this process dies. Not thread-safe.
 */
final class NetCluster implements AutoCloseable {
  private static final Path JAVA_HOME = Path.of(System.getProperty("java.home"));
  private static final Duration UP_LIMIT = Duration.ofMinutes(3);
  private static final int HTTP_PORT = 8080;
  private static final int BEAT_PORT = 7070;
  private static final int BENCH_MEGABYTES = 64;
  private static final ObjectMapper JSON = new ObjectMapper();

  private final NetLab lab;
  private final Warden warden;
  private final Path logs;
  private final VerdictLog verdicts = new VerdictLog();
  private final FaultLog faults = new FaultLog();
  private final Map<String, ChildProcess> nodes = new LinkedHashMap<>();
  private final List<ChildProcess> children = new ArrayList<>();

  /** Creates the network, or aborts the test if this machine cannot. */
  NetCluster(int hosts, Path logs) throws IOException, InterruptedException {
    NetLab.obstacle().ifPresent(Assumptions::abort);
    this.logs = logs;
    lab = NetLab.open(hosts);
    warden = Warden.start();
  }

  /** Starts nodes on the first hosts and waits for them. All hosts are on their join list. */
  void start(int count) throws IOException, InterruptedException {
    for (int i = 1; i <= count; i++) {
      nodes.put("n" + i, startNode("n" + i));
    }
    awaitSettled();
  }

  private ChildProcess startNode(String host) throws IOException {
    String join = lab.hosts().stream().map(Host::address).collect(Collectors.joining(","));
    String line =
        "--id %s --bind %s --join %s --http-port %s --gossip-port 7946 --cluster lab"
                .formatted(host, host(host).address(), join, HTTP_PORT)
            + " --auth-open --print-events --view hazelcast --hazelcast-port 5701";
    byte[] secret = new byte[32];
    secret[0] = 1;
    byte[] clusterId = new byte[KeyRing.CLUSTER_BYTES];
    clusterId[0] = 1;
    String keys = KeyRing.of(1, secret).withCluster(clusterId).text().strip();
    return spawn(
        host,
        host,
        JavaCommand.node(JAVA_HOME, ImageJvm.options(), List.of(line.split(" ", -1))),
        Map.of("PHIAL_GOSSIP_KEYS", keys, "PHIAL_CLIENTS_SECRET", "00".repeat(16)),
        text -> VerdictEvent.parse(text).ifPresent(e -> verdicts.add(Sighting.now(host, e))));
  }

  /** Starts {@code phial-chaos bench} on a node's host, with that node as its target. */
  ChildProcess startBench(String id, List<String> args) throws IOException {
    List<Endpoint> ports = List.of(new Endpoint(host(id).address(), BEAT_PORT));
    List<String> command = BenchLauncher.command(BENCH_MEGABYTES, ports, args);
    return spawn("bench-" + id, id, command, Map.of(), line -> {});
  }

  ChildProcess spawn(
      String name, String host, List<String> command, Map<String, String> env, Consumer<String> out)
      throws IOException {
    ChildProcess child =
        ChildProcess.start(name, host(host).command(command), env, log(name), out, warden);
    children.add(child);
    return child;
  }

  Path log(String name) {
    return logs.resolve(name + ".log");
  }

  /** Returns the network. Record its faults in {@link #faults}. */
  NetLab lab() {
    return lab;
  }

  /** Returns the record of faults. */
  FaultLog faults() {
    return faults;
  }

  /** Returns the verdicts that the nodes have printed. */
  VerdictLog verdicts() {
    return verdicts;
  }

  /** Returns the faults and verdicts so far. Works after closing. */
  List<Event> events() {
    return faults.with(verdicts.since(0));
  }

  /** Returns a host by its name, such as n1. */
  Host host(String name) {
    return lab.hosts().get(Integer.parseInt(name.substring(1)) - 1);
  }

  /** Returns the node ids in start order. */
  List<String> ids() {
    return List.copyOf(nodes.keySet());
  }

  /** Waits until all nodes see each other as ALIVE and none is impaired. */
  void awaitSettled() throws IOException, InterruptedException {
    for (String id : ids()) {
      assertTrue(
          Poll.until(UP_LIMIT, () -> isSettled(id)),
          id + " does not see all nodes ALIVE. Its log:\n" + Files.readString(log(id)));
    }
  }

  private boolean isSettled(String id) throws InterruptedException {
    List<String> alive =
        rows(id)
            .filter(row -> row.path("state").asText().equals("ALIVE"))
            .map(row -> row.path("id").asText())
            .toList();
    try {
      String metrics = lab.get(host(id), HTTP_PORT, "/metrics");
      return alive.containsAll(ids())
          && metrics.lines().anyMatch(line -> line.matches("phial_gossip_impaired 0(\\.0)?"));
    } catch (IOException e) {
      return false;
    }
  }

  /** Queries a node's API. Returns a missing node if the request fails. */
  JsonNode ask(String id, String path) throws InterruptedException {
    try {
      return JSON.readTree(lab.get(host(id), HTTP_PORT, path));
    } catch (IOException e) {
      return MissingNode.getInstance();
    }
  }

  /** Returns how many clients with this id prefix a node lists as ALIVE. */
  int alive(String id, String prefix) throws InterruptedException {
    return ask(id, "/v1/clients?verdict=ALIVE&limit=0&prefix=" + prefix).path("total").asInt();
  }

  /** Returns the cluster's stored events as a node serves them. */
  List<JsonNode> storedEvents(String id) throws IOException, InterruptedException {
    List<JsonNode> events = new ArrayList<>();
    for (String line : lab.stream(host(id), HTTP_PORT, "/v1/events?after=0").split("\n", -1)) {
      if (line.startsWith("data: {\"at\"")) {
        events.add(JSON.readTree(line.substring("data: ".length())));
      }
    }
    return events;
  }

  private Stream<JsonNode> rows(String observer) throws InterruptedException {
    return ask(observer, "/v1/nodes").path("nodes").valueStream();
  }

  @Override
  public void close() {
    children.forEach(ChildProcess::kill);
    warden.close();
    lab.close();
  }
}
