package io.phial.chaos.clients;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.chaos.bench.BenchLauncher;
import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.job.Sheet;
import io.phial.core.wire.Endpoint;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoException;
import io.phial.demo.NodePorts;
import io.phial.harness.ChildProcess;
import io.phial.harness.Poll;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Compares the memory per idle connection of a node, bare Netty, bare Vert.x and Mosquitto. The
 * cost is live heap after a full GC plus growth in resident memory. Heaps are pre-touched, so that
 * growth is all off-heap.
 */
final class IdleConnections {
  private static final int CONNECTIONS = 18_000;

  /** Warm-up connections absorb one-time costs such as compiled code and buffer pools. */
  private static final int FIRST = 1_000;

  private static final Duration COME_LIMIT = Duration.ofMinutes(2);
  private static final Pattern PORT = Pattern.compile("port (\\d+)");
  private static final ObjectMapper JSON = new ObjectMapper();

  /** Disables the C2 compiler, which can take about 15 MB in the middle of a measurement. */
  private static final List<String> JVM =
      List.of(
          "-Xms512m",
          "-Xmx512m",
          "-XX:+AlwaysPreTouch",
          "-XX:+UseSerialGC",
          "-XX:TieredStopAtLevel=1");

  private static final String MOSQUITTO_PROGRAM = "/usr/sbin/mosquitto";

  /** A single node with a minimal event log, so that events do not count as connection memory. */
  private static final List<String> SETTINGS =
      List.of(
          "cluster.view=embedded",
          "events.print=false",
          "events.capacity=16",
          "clients.connections-max=100000");

  static final Claim TCP = againstVertx("TCP");
  static final Claim MQTT = againstVertx("MQTT");
  static final Claim WEBSOCKET = againstVertx("WebSocket");
  static final Claim BARE_TCP = claim("TCP", "a bare Netty server", 1.5);
  static final Claim BARE_MQTT = claim("MQTT", "a bare Netty server", 1.5);
  static final Claim MOSQUITTO = claim("MQTT", "Mosquitto", 5);

  private final long seed;

  /** Bytes per connection; {@code all} includes the heap. */
  private record Cost(double heap, double all) {}

  IdleConnections(long seed) {
    this.seed = seed;
  }

  private static Claim againstVertx(String protocol) {
    return claim(protocol, "a bare Vert.x server", 1);
  }

  private static Claim claim(String protocol, String whose, double most) {
    return new Claim(
        ClientsClaims.AREA,
        "memory per client with 18,000 idle " + protocol + " clients, relative to " + whose,
        Bound.atMost(most),
        "times");
  }

  static List<Claim> claims() {
    return List.of(TCP, MQTT, WEBSOCKET, BARE_TCP, BARE_MQTT, MOSQUITTO);
  }

  void measure(Sheet sheet) throws Exception {
    double bare = bare(sheet, "tcp", "bare Netty", BareServer.class).all();
    double tcp = node(sheet, "tcp").all();
    sheet.put(BARE_TCP, tcp / bare);
    sheet.put(TCP, tcp / vertx(sheet, "tcp"));
    double mqtt = node(sheet, "mqtt").all();
    sheet.put(BARE_MQTT, mqtt / bare);
    sheet.put(MQTT, mqtt / vertx(sheet, "mqtt"));
    sheet.put(WEBSOCKET, node(sheet, "websocket").all() / vertx(sheet, "websocket"));
    sheet.put(MOSQUITTO, mqtt / mosquitto(sheet).all());
  }

  private double vertx(Sheet sheet, String protocol) throws Exception {
    return bare(sheet, protocol, "bare Vert.x", BareVertxServer.class).all();
  }

  private ClusterSpec one() {
    return ClusterSpec.defaults()
        .withNodes(1)
        .withSeed(seed)
        .withJvmArgs(JVM.toArray(String[]::new))
        .withSettings(SETTINGS);
  }

  private Cost mosquitto(Sheet sheet) throws Exception {
    try (DemoCluster cluster = new DemoCluster(one())) {
      cluster.start();
      int port = ClientsScript.freePort();
      Path settings = cluster.logs().resolve("mosquitto.conf");
      Files.writeString(
          settings,
          String.format(
              Locale.ROOT,
              "listener %d %s\nmax_connections 20000\nallow_anonymous true\n",
              port,
              NodePorts.HOST));
      List<String> command = List.of(MOSQUITTO_PROGRAM, "-c", settings.toString());
      try (RealProgram server = RealProgram.start(cluster.logs(), "mosquitto", command)) {
        await("Mosquitto", () -> isOpen(port));
        long pid = server.pid();
        return perConnection(
            sheet, cluster, "mqtt at Mosquitto", port, () -> new Memory(0, Memory.resident(pid)));
      }
    }
  }

  private static boolean isOpen(int port) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return socket.isConnected();
    } catch (IOException e) {
      return false;
    }
  }

  private Cost bare(Sheet sheet, String protocol, String name, Class<?> program) throws Exception {
    try (DemoCluster cluster = new DemoCluster(one())) {
      cluster.start();
      String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
      List<String> command = new ArrayList<>(List.of(java));
      command.addAll(JVM);
      command.addAll(
          List.of("-cp", System.getProperty("java.class.path"), program.getName(), protocol));
      try (RealProgram server = RealProgram.start(cluster.logs(), "bare", command)) {
        await("the bare server", () -> PORT.matcher(server.output()).find());
        Matcher port = PORT.matcher(server.output());
        int found = port.find() ? Integer.parseInt(port.group(1)) : 0;
        return perConnection(
            sheet, cluster, protocol + " at " + name, found, () -> Memory.of(server.pid()));
      }
    }
  }

  private Cost node(Sheet sheet, String protocol) throws Exception {
    int port = ClientsScript.freePort();
    List<String> settings = new ArrayList<>(SETTINGS);
    if (!protocol.equals("tcp")) {
      settings.add(protocol + ".port=" + port);
    }
    try (DemoCluster cluster = new DemoCluster(one().withSettings(settings))) {
      cluster.start();
      var node = cluster.nodes().get(0);
      int used = protocol.equals("tcp") ? node.ports().tcp() : port;
      long pid = node.process().pid();
      return perConnection(sheet, cluster, protocol + " at a node", used, () -> Memory.of(pid));
    }
  }

  /**
   * Opens the connections and compares memory before and after.
   *
   * @param what the protocol, followed by the server's name
   */
  private static Cost perConnection(
      Sheet sheet, DemoCluster cluster, String what, int port, Callable<Memory> memory)
      throws Exception {
    ChildProcess first = open(cluster, what, port, "first-", FIRST);
    Memory before = memory.call();
    ChildProcess bench = open(cluster, what, port, "idle-", CONNECTIONS);
    Memory after = memory.call();
    bench.kill();
    first.kill();
    double heap = (after.heap() - before.heap()) / (double) CONNECTIONS;
    double outside = (after.resident() - before.resident()) / (double) CONNECTIONS;
    sheet.note(
        String.format(
            Locale.ROOT,
            "%s: %.0f bytes on heap and %.0f off heap per connection",
            what,
            heap,
            outside));
    return new Cost(heap, heap + outside);
  }

  /** Opens connections and waits for all of them. */
  private static ChildProcess open(
      DemoCluster cluster, String what, int port, String ids, int count) throws Exception {
    AtomicInteger registered = new AtomicInteger();
    List<String> args =
        List.of(
            "--protocol",
            what.substring(0, what.indexOf(' ')),
            "--id-prefix",
            ids,
            "--clients",
            Integer.toString(count),
            "--interval",
            "10m",
            "--duration",
            "1h",
            "--starts-per-second",
            "1500");
    List<Endpoint> to = List.of(new Endpoint(NodePorts.HOST, port));
    ChildProcess bench =
        BenchLauncher.start(
            cluster, ids + "clients", to, args, line -> registered.set(registered(line)));
    await(count + " " + what, () -> registered.get() == count);
    return bench;
  }

  private static int registered(String line) {
    try {
      return JSON.readTree(line).path("registered").asInt();
    } catch (JsonProcessingException e) {
      return 0;
    }
  }

  private static void await(String what, Poll.Question question) throws InterruptedException {
    if (!Poll.until(COME_LIMIT, question)) {
      throw new DemoException(what + ": wait timed out");
    }
  }
}
