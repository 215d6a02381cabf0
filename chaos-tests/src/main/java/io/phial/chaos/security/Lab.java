package io.phial.chaos.security;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.Endpoint;
import io.phial.chaos.bench.BenchLauncher;
import io.phial.chaos.clients.Program;
import io.phial.chaos.job.ImageJvm;
import io.phial.chaos.job.Scrape;
import io.phial.demo.JavaCommand;
import io.phial.demo.VerdictEvent;
import io.phial.harness.ChildProcess;
import io.phial.harness.Host;
import io.phial.harness.NetLab;
import io.phial.harness.Poll;
import io.phial.harness.Tool;
import io.phial.harness.Warden;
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
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Three protected nodes, the bank/ clients and an {@link Attacker}, on five network hosts. */
final class Lab implements AutoCloseable {
  static final List<String> PROTOCOLS = List.of("udp", "tcp", "http", "websocket", "mqtt");
  static final int ATTACKER_HOST = 4;
  private static final int CLIENTS_HOST = 3;

  final KeyFiles keys;
  final NetLab network;

  /** The verdicts that the nodes printed, except about the attacker's own clients. */
  final Set<VerdictEvent> verdicts = ConcurrentHashMap.newKeySet();

  private final Warden warden = Warden.start();
  private final Map<String, Program> programs = new HashMap<>();
  private String lastMetric = "";

  Lab(KeyFiles keys) throws IOException, InterruptedException {

    this.keys = keys;
    network = NetLab.open(5);
  }

  /** Starts everything with the old keys, and this many clients per protocol. */
  void start(int clients) throws Exception {
    keys.accept(KeyFiles.OLD);
    keys.write("shop.token", keys.token(KeyFiles.OLD, "shop", "shop/"));
    for (int i = 0; i < Wire.NODES.size(); i++) {
      startNode(i);
    }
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
        "session.json",
        Tool.run(curl(Wire.NODES.get(0), keys.read("bank.token"), "POST", session)));
    List<String> args = List.of(keys.path("").toString());
    run("attacker", ATTACKER_HOST, JavaCommand.of(Attacker.class.getName(), 256, args));
    await("proof that the old keys work", () -> oldKeys("refused").isEmpty());
  }

  private void startNode(int host) throws IOException {
    String id = "n" + (host + 1);
    List<String> settings =
        new ArrayList<>(
            List.of(
                "node.id=" + id,
                "node.bind=" + Wire.NODES.get(host),
                "join=" + String.join(",", Wire.NODES),
                "events.print=true",
                "node.event-loops=1",
                "health.port=" + Wire.HEALTH,
                "hazelcast.bus-port=" + Wire.BUS,
                "clients.silence-max=1h",
                "auth.jwks=" + keys.path("jwks.json"),
                "gossip.keys-file=" + keys.path("gossip.keys"),
                "clients.secret-file=" + keys.path("clients.secret"),
                "tls.cert=" + keys.path("tls.pem"),
                "tls.key=" + keys.path("tls.pem")));
    Wire.CLIENT_PORTS.forEach(
        (name, port) ->
            settings.addAll(
                List.of(name + ".port=" + port, name + ".tls-port=" + (port + Wire.TLS_OFFSET))));

    List<String> args = settings.stream().flatMap(setting -> Stream.of("--set", setting)).toList();
    List<String> command =
        JavaCommand.node(Path.of(System.getProperty("java.home")), ImageJvm.options(), args);
    Consumer<String> events =
        line ->
            VerdictEvent.parse(line)
                .filter(e -> !e.id().startsWith("shop/"))
                .ifPresent(verdicts::add);
    programs.put(
        id, new Program(keys.path(id + ".log"), unused -> spawn(id, host, command, events)));
  }

  private void startFleet(String protocol, int clients) throws IOException {
    boolean udp = protocol.equals("udp");
    int port = udp ? Wire.BEATS : Wire.CLIENT_PORTS.getOrDefault(protocol, 0) + Wire.TLS_OFFSET;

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
      args.add("--sessions-url=" + String.join(",", Wire.NODES.stream().map(Lab::url).toList()));
    }
    List<Endpoint> nodes = Wire.NODES.stream().map(node -> new Endpoint(node, port)).toList();
    run(protocol, CLIENTS_HOST, BenchLauncher.command(192, nodes, args));
  }

  private void run(String name, int host, List<String> command) throws IOException {
    programs.put(
        name, new Program(keys.path(name + ".log"), lines -> spawn(name, host, command, lines)));
  }

  private ChildProcess spawn(String name, int host, List<String> command, Consumer<String> lines)
      throws IOException {
    List<String> onHost = network.hosts().get(host).command(command);
    return ChildProcess.start(name, onHost, Map.of(), keys.path(name + ".log"), lines, warden);
  }

  /** Returns the attacker, or the fleet of a protocol. */
  Program program(String name) {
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
          programs.values().forEach(Program::checkRunning);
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
    for (Host host : network.hosts().subList(0, Wire.NODES.size())) {
      try {
        Scrape scrape = Scrape.parse(network.get(host, Wire.HEALTH, "/metrics"));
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
    for (String node : Wire.NODES) {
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
    return network.hosts().get(CLIENTS_HOST).command(curl);
  }

  private static String url(String node) {
    return "https://" + node + ":" + (Wire.HTTP + Wire.TLS_OFFSET);
  }

  @Override
  public void close() {
    programs.values().forEach(Program::close);
    warden.close();
    network.close();
  }
}
