package io.phial.chaos.security;

import io.phial.chaos.bench.BenchLauncher;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Plan;
import io.phial.chaos.job.Scrape;
import io.phial.chaos.job.Sheet;
import io.phial.core.wire.Endpoint;
import io.phial.demo.DemoException;
import io.phial.demo.JavaCommand;
import io.phial.demo.VerdictEvent;
import io.phial.harness.ChildProcess;
import io.phial.harness.Host;
import io.phial.harness.NetLab;
import io.phial.harness.Poll;
import io.phial.harness.Tool;
import io.phial.harness.Warden;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs three protected nodes, the bank/ clients and an {@link Attacker} on five hosts of a lab.
 * Harm is judged by what the nodes and the clients print, not by the replies to the attacker.
 */
final class SecurityScript {
  static final List<String> PROTOCOLS = List.of("udp", "tcp", "http", "websocket", "mqtt");

  /** The image's heap and reaction to its exhaustion, under the chart's memory limit. */
  private static final List<String> CHART_JVM = List.of("-Xmx154m", "-XX:+ExitOnOutOfMemoryError");

  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final int CLIENTS_HOST = 3;
  private static final int ATTACKER_HOST = 4;
  private static final int SILENCED = 10;

  private final boolean quick;
  private final Sheet sheet;
  private final KeyFiles keys;
  private final NetLab lab;
  private final Warden warden;
  private final Map<String, ChildProcess> processes = new LinkedHashMap<>();
  private final Map<String, JsonObject> fleets = new ConcurrentHashMap<>();
  private final Set<VerdictEvent> events = ConcurrentHashMap.newKeySet();
  private final Set<String> silenced = new HashSet<>();
  private final List<String> findings = new CopyOnWriteArrayList<>();

  private SecurityScript(boolean quick, Sheet sheet, KeyFiles keys, NetLab lab, Warden warden) {
    this.quick = quick;
    this.sheet = sheet;
    this.keys = keys;
    this.lab = lab;
    this.warden = warden;
  }

  /** Measures the given claims in one lab. Only the full rotation needs 5,000 clients. */
  static void measure(Plan plan, List<Claim> claims, Sheet sheet) throws Exception {
    List<Claim> wanted = claims.stream().filter(plan::wants).toList();
    boolean rotates = SecurityArea.ROTATION.stream().anyMatch(wanted::contains);
    Optional<String> obstacle = NetLab.obstacle();
    if (obstacle.isPresent()) {
      throw new DemoException(obstacle.get());
    }
    try (KeyFiles keys = new KeyFiles();
        NetLab lab = NetLab.open(5);
        Warden warden = Warden.start()) {
      SecurityScript script = new SecurityScript(plan.quick(), sheet, keys, lab, warden);
      try {
        script.start(plan.quick() ? 20 : rotates ? 1_000 : 100);
        // The first step of the rotation takes effect during the attacks, which saves time.
        keys.accept(KeyFiles.OLD, KeyFiles.NEW);
        if (SecurityArea.attacks(plan).stream().anyMatch(wanted::contains)) {
          script.attack();
        }
        if (rotates) {
          script.rotate();
        }
      } finally {
        script.processes.values().forEach(ChildProcess::kill);
      }
    }
  }

  private void start(int clients) throws Exception {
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
    await("registered clients", () -> sum("registered") == (long) clients * PROTOCOLS.size());
    keys.write(
        "session.json",
        request(
            Wire.NODES.get(0),
            keys.read("bank.token"),
            "POST",
            "/v1/sessions?id=bank/overheard&interval=10m"));
    run(
        "attacker",
        ATTACKER_HOST,
        JavaCommand.of(Attacker.class.getName(), 256, List.of(keys.path("").toString())),
        findings::add);
    await("proof that the old keys work", () -> command("old-keys", "refused").isEmpty());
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
    if (quick) {
      // A stall of the machine must not look like a successful attack.
      settings.addAll(List.of("clients.grace-min=8s", "member.stability=30s"));
    }
    List<String> args = settings.stream().flatMap(setting -> Stream.of("--set", setting)).toList();
    run(
        id,
        host,
        JavaCommand.node(Path.of(System.getProperty("java.home")), CHART_JVM, args),
        line ->
            VerdictEvent.parse(line)
                .filter(event -> !event.id().startsWith("shop/"))
                .ifPresent(events::add));
  }

  private void startFleet(String protocol, int clients) throws IOException {
    boolean udp = protocol.equals("udp");
    int port = udp ? Wire.BEATS : Wire.CLIENT_PORTS.getOrDefault(protocol, 0) + Wire.TLS_OFFSET;
    String udpInterval = quick ? "300ms" : "1s";
    List<String> args =
        new ArrayList<>(
            List.of(
                "--protocol=" + protocol,
                "--clients=" + clients,
                "--interval=" + (udp ? udpInterval : "10s"),
                "--duration=1h",
                "--starts-per-second=20",
                "--payload=8",
                "--id-prefix=bank/" + protocol + "-",
                "--token-file=" + keys.path("bank.token"),
                "--ca-file=" + keys.path("ca.pem")));
    if (udp) {
      args.add(
          "--sessions-url="
              + Wire.NODES.stream().map(SecurityScript::url).collect(Collectors.joining(",")));
    }
    List<Endpoint> nodes = Wire.NODES.stream().map(node -> new Endpoint(node, port)).toList();
    run(
        protocol,
        CLIENTS_HOST,
        BenchLauncher.command(192, nodes, args),
        line -> {
          if (line.startsWith("{\"line\":\"status\"") && line.endsWith("}}")) {
            fleets.put(protocol, new JsonObject(line));
          }
        });
  }

  private void attack() throws Exception {
    long begun = System.currentTimeMillis();
    long registrations = sum("registrations");
    List<String> found = new ArrayList<>(command("control", ""));
    found.addAll(command("intrude", ""));
    if (!quick) {
      found.addAll(command("join " + lab.hosts().get(ATTACKER_HOST).address(), ""));
      found.addAll(command("flood 0 97000", ""));
    }
    // The bystanders fall silent while the attacker sends its last ids.
    long silencedAt = silence(0);
    found.addAll(command(quick ? "flood 0 1000" : "flood 97000 100000", ""));
    long underAttack = detectionMillis(silencedAt);
    matching(found, "note").forEach(sheet::note);
    put(SecurityArea.HIDDEN, silenced.stream().filter(id -> !isDead(id)).toList());
    put(SecurityArea.BREACHES, matching(found, "breach"));
    put(SecurityArea.CONTROLS, matching(found, "control"));
    sheet.put(
        SecurityArea.SHUT_OUT,
        failures(keys.read("bank.token"), "PUT", "/v1/clients/bank/new-NODE/beat?interval=10m"));
    sheet.put(SecurityArea.HARMED, falseVerdicts(begun) + sum("registrations") - registrations);
    if (!quick) {
      long undisturbed = detectionMillis(silence(SILENCED));
      sheet.note(
          "mean time to DEAD: " + underAttack + " ms under attack, " + undisturbed + " ms without");
      sheet.put(SecurityArea.SLOWED, underAttack - undisturbed);
    }
  }

  private long silence(int first) {
    IntStream.range(first, first + SILENCED).forEach(i -> silenced.add("bank/udp-" + i));
    tell("udp", "abandon " + first + " " + (first + SILENCED));
    return System.currentTimeMillis();
  }

  private boolean isDead(String id) {
    return events.stream()
        .filter(event -> event.id().equals(id))
        .max(
            Comparator.comparingLong(VerdictEvent::atMillis)
                .thenComparing(event -> event.to().equals("DEAD")))
        .filter(event -> event.to().equals("DEAD"))
        .isPresent();
  }

  private long detectionMillis(long since) throws InterruptedException {
    Poll.until(Duration.ofMinutes(1), () -> silenced.stream().allMatch(this::isDead));
    return (long)
        events.stream()
            .filter(
                event ->
                    event.atMillis() >= since
                        && silenced.contains(event.id())
                        && event.to().equals("DEAD"))
            .mapToLong(event -> event.atMillis() - since)
            .average()
            .orElse(60_000);
  }

  /** Follows the guide on rotating keys, for all four kinds at once. */
  private void rotate() throws Exception {
    long begun = System.currentTimeMillis();
    long connections = connections();
    long registered = sum("registered");
    String token = keys.token(KeyFiles.NEW, "bank", "bank/");
    await("the new signing key", () -> failures(token, "GET", "/v1/nodes") == 0);
    awaitMetric("phial_gossip_keys", 2);
    awaitMetric("phial_clients_secrets", 2);
    keys.accept(KeyFiles.NEW, KeyFiles.OLD);
    awaitMetric("phial_gossip_key_used", KeyFiles.NEW + 1);
    awaitMetric("phial_cluster_values_old_key", 0);
    await(
        "new keys at all datagram clients",
        () -> {
          List<Double> before = metric("phial_ingress_old_key_total");
          Thread.sleep(quick ? 1_000 : 30_000);
          return before.stream().allMatch(count -> count > 0)
              && before.equals(metric("phial_ingress_old_key_total"));
        });
    keys.accept(KeyFiles.NEW);
    awaitMetric("phial_gossip_keys", 1);
    Poll.until(Duration.ofMinutes(1), () -> command("old-keys", "works").isEmpty());
    put(SecurityArea.STALE, command("old-keys", "works"));
    // A client with an interval of 10 s that was locked out is DEAD within a minute.
    Thread.sleep(quick ? 0 : 60_000);
    sheet.put(
        SecurityArea.DISTURBED,
        falseVerdicts(begun)
            + connections()
            - connections
            + Math.max(0, registered - sum("registered")));
  }

  /** Leaves out datagram clients, because they register again to fetch their new keys. */
  private long connections() {
    return fleets.entrySet().stream()
        .filter(fleet -> !fleet.getKey().equals("udp"))
        .mapToLong(fleet -> fleet.getValue().getLong("registrations"))
        .sum();
  }

  private long sum(String field) {
    return fleets.values().stream().mapToLong(status -> status.getLong(field)).sum();
  }

  /** Only notes SUSPECT verdicts, because some are expected at the promised rate of mistakes. */
  private long falseVerdicts(long since) {
    List<VerdictEvent> recent = events.stream().filter(event -> event.atMillis() >= since).toList();
    List<VerdictEvent> wrong =
        recent.stream()
            .filter(
                event ->
                    event.to().equals("LEFT")
                        || event.id().contains("invented")
                        || (event.to().equals("DEAD") && !silenced.contains(event.id())))
            .toList();
    wrong.stream().limit(10).forEach(event -> sheet.note(event.toString()));
    sheet.note(
        "healthy clients that became SUSPECT: "
            + recent.stream()
                .filter(
                    event ->
                        event.kind().equals(VerdictEvent.CLIENT)
                            && event.to().equals("SUSPECT")
                            && !silenced.contains(event.id()))
                .count());
    fleets.forEach((name, status) -> sheet.note(name + ": " + status));
    return wrong.size();
  }

  private void put(Claim claim, List<String> cases) {
    cases.stream().limit(20).forEach(sheet::note);
    sheet.put(claim, cases.size());
  }

  /** Runs a command of the attacker and returns the findings with this prefix. */
  private List<String> command(String command, String prefix) throws InterruptedException {
    if (prefix.isEmpty()) {
      sheet.note("attack: " + command);
    }
    findings.clear();
    tell("attacker", command);
    if (!Poll.until(Duration.ofMinutes(15), () -> allRun() && findings.contains("done"))) {
      throw new DemoException("the attacker did not finish " + command);
    }
    return matching(findings, prefix);
  }

  private static List<String> matching(List<String> lines, String prefix) {
    return lines.stream().filter(line -> line.startsWith(prefix)).toList();
  }

  private void tell(String process, String line) {
    Objects.requireNonNull(processes.get(process)).tell(line);
  }

  private void run(String name, int host, List<String> command, Consumer<String> lines)
      throws IOException {
    processes.put(
        name,
        ChildProcess.start(
            name,
            lab.hosts().get(host).command(command),
            Map.of(),
            keys.path(name + ".log"),
            lines,
            warden));
  }

  /** Returns true, or throws if a process has exited. A lost node counts as harm. */
  private boolean allRun() {
    for (ChildProcess process : processes.values()) {
      if (!process.isRunning()) {
        if (process.name().matches("n\\d")) {
          sheet.put(SecurityArea.HARMED, 1);
        }
        try {
          String log = keys.read(process.name() + ".log");
          throw new DemoException(
              process + " exited: " + log.substring(Math.max(0, log.length() - 500)));
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    }
    return true;
  }

  private void await(String what, Poll.Question question) throws InterruptedException {
    sheet.note("waiting for " + what);
    if (!Poll.until(LIMIT, () -> allRun() && question.ask())) {
      throw new DemoException(
          what + ": wait timed out; " + matching(findings, "refused") + " " + fleets);
    }
  }

  private void awaitMetric(String name, int value) throws InterruptedException {
    await(
        name + " " + value,
        () -> {
          Thread.sleep(400); // a scrape is too expensive to repeat at the usual rate
          return metric(name).stream().allMatch(number -> number == value);
        });
  }

  /** Returns one value per node, or -1 for a node that does not answer. */
  private List<Double> metric(String name) throws InterruptedException {
    List<Double> values = new ArrayList<>();
    for (Host host : lab.hosts().subList(0, Wire.NODES.size())) {
      try {
        values.add(
            Scrape.parse(lab.get(host, Wire.HEALTH, "/metrics"))
                .sum(Pattern.compile("^" + name + "\\b")));
      } catch (IOException e) {
        values.add(-1.0);
      }
    }
    return values;
  }

  /** Counts the nodes that fail a request. NODE in the path stands for the node's address. */
  private int failures(String token, String method, String path) throws InterruptedException {
    int failures = 0;
    for (String node : Wire.NODES) {
      try {
        request(node, token, method, path.replace("NODE", node));
      } catch (IOException e) {
        failures++;
      }
    }
    return failures;
  }

  private String request(String node, String token, String method, String path)
      throws IOException, InterruptedException {
    List<String> curl =
        List.of(
            "curl",
            "-sSf",
            "--retry",
            "3",
            "--noproxy",
            "*",
            "--cacert",
            keys.path("ca.pem").toString(),
            "-X",
            method,
            "-H",
            "Authorization:" + (token.isEmpty() ? "" : " Bearer " + token),
            url(node) + path);
    return Tool.run(lab.hosts().get(CLIENTS_HOST).command(curl).toArray(String[]::new));
  }

  private static String url(String node) {
    return "https://" + node + ":" + (Wire.HTTP + Wire.TLS_OFFSET);
  }
}
