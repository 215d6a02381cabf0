package io.phial.chaos.claims.security;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.Endpoint;
import io.phial.chaos.benchmark.cost.ImageJvmOptions;
import io.phial.chaos.claims.LoggedProcess;
import io.phial.chaos.claims.MetricsSnapshot;
import io.phial.chaos.load.BenchLauncher;
import io.phial.demo.JavaCommand;
import io.phial.demo.NodeLauncher;
import io.phial.demo.VerdictEvent;
import io.phial.harness.Cluster;
import io.phial.harness.Isolation;
import io.phial.harness.Member;
import io.phial.harness.Poll;
import io.phial.harness.Tool;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Three protected nodes, the bank/ clients and an {@link Attacker}, on five network hosts. */
final class AttackLab implements AutoCloseable {
  static final List<String> PROTOCOLS = List.of("udp", "tcp", "http", "websocket", "mqtt");
  private static final int NODES = 3;

  final KeyFiles keys;
  final Member attackerHost;

  /** The verdicts that the nodes printed, except about the attacker's own clients. */
  final Set<VerdictEvent> verdicts = ConcurrentHashMap.newKeySet();

  private final Cluster cluster;
  private final List<Member> nodes;
  private final List<String> addresses;
  private final Member clientsHost;
  private final Map<String, LoggedProcess> programs = new HashMap<>();
  private String lastMetric = "";

  AttackLab(Path directory) throws IOException, InterruptedException {
    keys = new KeyFiles(directory);
    cluster = Cluster.open(NODES + 2, "n", Isolation.NAMESPACES, keys.path(""));
    nodes = cluster.members().subList(0, NODES);
    addresses = nodes.stream().map(Member::address).toList();
    clientsHost = cluster.members().get(NODES);
    attackerHost = cluster.members().get(NODES + 1);
  }

  /** Starts everything with the old keys, and this many clients per protocol. */
  void start(int clients) throws Exception {
    keys.certify(addresses);
    keys.accept(KeyFiles.OLD);
    keys.write("shop.token", keys.token(KeyFiles.OLD, "shop", "shop/"));
    startNodes();
    awaitMetric("phial_cluster_members", 3);
    await("ready nodes", () -> failures("", "GET", "/readyz") == 0);
    for (String protocol : PROTOCOLS) {
      startFleet(protocol, clients);
    }
    // Eight cold JVMs and 4,000 TLS handshakes take minutes on two slow cores.
    long all = (long) clients * PROTOCOLS.size();
    await("registered clients", Duration.ofMinutes(15), () -> sum("registered") == all);
    String session = "/v1/sessions?id=bank/overheard&interval=10m";
    keys.write(
        "session.json", Tool.run(curl(addresses.get(0), keys.read("bank.token"), "POST", session)));
    List<String> args = List.of(keys.path("").toString(), String.join(",", addresses));
    List<String> command = new ArrayList<>(JavaCommand.of(Attacker.class.getName(), 256, args));
    command.add(1, JavaCommand.ALLOW_UNSAFE); // it starts a member of Hazelcast
    run("attacker", attackerHost, command);
    await("proof that the old keys work", () -> oldKeys("refused").isEmpty());
  }

  /** The attacker expects the default ports. */
  private void startNodes() throws IOException {
    List<String> settings =
        new ArrayList<>(
            List.of(
                "join=" + String.join(",", addresses),
                "gossip.port=" + RawClients.GOSSIP,
                "hazelcast.port=" + RawClients.HAZELCAST,
                "udp.port=" + RawClients.BEATS,
                "node.event-loops=1",
                "health.port=" + RawClients.HEALTH,
                "hazelcast.bus-port=" + RawClients.BUS,
                "clients.silence-max=1h",
                "auth.jwks=" + keys.path("jwks.json"),
                "gossip.keys-file=" + keys.path("gossip.keys"),
                "clients.secret-file=" + keys.path("clients.secret"),
                "tls.cert=" + keys.path("tls.pem"),
                "tls.key=" + keys.path("tls.pem")));
    RawClients.CLIENT_PORTS.forEach((name, port) ->
        settings.addAll(
            List.of(name + ".port=" + port, name + ".tls-port=" + (port + RawClients.TLS_OFFSET))));
    NodeLauncher launcher = new NodeLauncher(ImageJvmOptions.options());
    for (Member node : nodes) {
      node.onOutput(line ->
          VerdictEvent.parse(line)
              .filter(e -> !e.id().startsWith("shop/"))
              .ifPresent(verdicts::add));
      launcher.start(node, nodes, settings);
    }
  }

  private void startFleet(String protocol, int clients) throws IOException {
    boolean udp = protocol.equals("udp");
    int port =
        udp
            ? RawClients.BEATS
            : RawClients.CLIENT_PORTS.getOrDefault(protocol, 0) + RawClients.TLS_OFFSET;

    List<String> args =
        new ArrayList<>(
            List.of(
                "--protocol=" + protocol,
                "--clients=" + clients,
                "--interval=" + (udp ? "1s" : "10s"),
                "--duration=1h",
                "--starts-per-second=20",
                "--payload=8",
                "--id-prefix=bank/" + protocol + "-",
                "--token-file=" + keys.path("bank.token"),
                "--ca-file=" + keys.path("ca.pem")));
    if (udp) {
      args.add(
          "--sessions-url=" + String.join(",", addresses.stream().map(AttackLab::url).toList()));
    }
    List<Endpoint> ports = addresses.stream().map(node -> new Endpoint(node, port)).toList();
    run(protocol, clientsHost, BenchLauncher.command(192, ports, args));
  }

  private void run(String name, Member host, List<String> command) throws IOException {
    LoggedProcess.Launcher launcher =
        lines -> cluster.startClient(name, host.onHost(command), lines);
    programs.put(name, new LoggedProcess(keys.path(name + ".log"), launcher));
  }

  /** Returns the attacker, or the fleet of a protocol. */
  LoggedProcess program(String name) {
    return Objects.requireNonNull(programs.get(name));
  }

  /** Sums a counter over all fleets. */
  long sum(String field) {
    return PROTOCOLS.stream().mapToLong(protocol -> program(protocol).count(field)).sum();
  }

  /** Runs a command of the attacker and returns its findings. */
  List<String> attack(String command) throws InterruptedException {
    Deque<String> findings = program("attacker").lines();
    findings.clear();
    program("attacker").process().tell(command);
    await("the end of " + command, Duration.ofMinutes(15), () -> findings.contains("done"));
    return List.copyOf(findings);
  }

  /** Returns the old keys that have this outcome: {@code works} or {@code refused}. */
  List<String> oldKeys(String outcome) throws InterruptedException {
    return attack("old-keys").stream().filter(line -> line.startsWith(outcome)).toList();
  }

  /** Waits for a condition. Fails on timeout, or if any process exits. */
  void await(String what, Poll.Question question) throws InterruptedException {
    await(what, Duration.ofMinutes(3), question);
  }

  private void await(String what, Duration limit, Poll.Question question)
      throws InterruptedException {
    Poll.Question checked =
        () -> {
          programs.values().forEach(LoggedProcess::checkRunning);
          assertTrue(nodes.stream().allMatch(Member::isRunning), cluster::toString);
          return question.ask();
        };
    assertTrue(
        Poll.until(limit, checked), () -> "timed out waiting for " + what + "; " + lastMetric);
  }

  void awaitMetric(String name, int value) throws InterruptedException {
    awaitMetric(name, (node, number) -> number == value);
  }

  /** Waits until the metric of each node, given with the node's index, is as wanted. */
  void awaitMetric(String name, BiPredicate<Integer, Double> wanted) throws InterruptedException {
    await(
        name,
        () -> {
          Thread.sleep(400); // a scrape is too expensive to repeat at the usual rate
          List<Double> values = metric(name);
          return IntStream.range(0, values.size()).allMatch(i -> wanted.test(i, values.get(i)));
        });
  }

  /** Returns one value per node, or -1 for a node that does not answer. */
  List<Double> metric(String name) throws InterruptedException {
    List<Double> values = new ArrayList<>();
    for (String node : addresses) {
      try {
        String url = "http://" + node + ":" + RawClients.HEALTH + "/metrics";
        MetricsSnapshot scrape =
            MetricsSnapshot.parse(Tool.run("curl", "-sSf", "--noproxy", "*", "-m", "10", url));
        values.add(scrape.sum(Pattern.compile("^" + name + "\\b")));
      } catch (IOException e) {
        values.add(-1.0);
      }
    }
    lastMetric = name + " was " + values;
    return values;
  }

  /** Counts the nodes that fail a request. NODE in the path stands for the node's address. */
  int failures(String token, String method, String path) throws InterruptedException {
    int failures = 0;
    for (String node : addresses) {
      try {
        Tool.run(curl(node, token, method, path.replace("NODE", node)));
      } catch (IOException e) {
        failures++;
      }
    }
    return failures;
  }

  private List<String> curl(String node, String token, String method, String path) {
    List<String> curl = new ArrayList<>(List.of("curl", "-sSf", "--retry", "3", "--noproxy", "*"));
    Collections.addAll(curl, "--cacert", keys.path("ca.pem").toString(), "-X", method);
    Collections.addAll(curl, "-H", "Authorization:" + (token.isEmpty() ? "" : " Bearer " + token));
    curl.add(url(node) + path);
    return clientsHost.onHost(curl);
  }

  private static String url(String node) {
    return "https://" + node + ":" + (RawClients.HTTP + RawClients.TLS_OFFSET);
  }

  @Override
  public void close() throws IOException {
    cluster.close();
  }
}
