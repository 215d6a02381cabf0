package io.phial.chaos.clients;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.Endpoint;
import io.phial.chaos.job.Scrape;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import io.phial.demo.NodePorts;
import io.phial.harness.ChildProcess;
import io.phial.harness.Tool;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Measures the memory and CPU time that clients cost one node, and compares it with baselines. */
@ClaimSuite
@Tag("clients")
@Tag(ClaimSuite.SLOW)
class CostClaims {
  private static final Path JAVA_BIN = Path.of(System.getProperty("java.home"), "bin");
  private static final String[] BUSY_JVM = {"-Xmx512m", "-XX:TieredStopAtLevel=4"};
  private static final String[] FLOOD_JVM = {"-Xmx512m", "-XX:+UseSerialGC"};

  /**
   * The heap is pre-touched, so all growth in resident memory is off-heap. C2 is disabled, because
   * it can take about 15 MB in the middle of a measurement.
   */
  private static final String[] IDLE_JVM = {
    "-Xms512m", "-Xmx512m", "-XX:+AlwaysPreTouch", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"
  };

  private static final int IDLE_CLIENTS = 18_000;
  private static final int MILLION = 1_000_000;
  private static final Pattern BEATS =
      Pattern.compile("^phial_ingress_beats_total\\{.*transport=\"udp\".*");

  /** Beats that did not reach their client's record. */
  private static final Pattern LOST_BEATS =
      Pattern.compile(
          "^phial_(ingress_unknown_session_total\\{.*transport=\"udp\"|shard_inbox_overflow_total"
              + "|beats_repeated_total).*");

  /** Creates a node that prints no events. Blanks separate the settings. */
  private static DemoCluster oneNode(Claims claims, String[] jvm, String settings) {
    ClusterSpec spec = ClusterSpec.defaults().withNodes(1).withSeed(claims.seed()).withJvmArgs(jvm);
    return new DemoCluster(
        spec.withSettings(List.of(("events.print=false " + settings).split(" ", -1))));
  }

  @ParameterizedTest
  @ValueSource(strings = {"TCP", "MQTT", "WebSocket"})
  void shouldHoldIdleConnectionsCheaply(String name, Claims claims) throws Exception {
    String protocol = name.toLowerCase(Locale.ROOT);
    String text = "memory per client with 18,000 idle " + name + " clients, relative to ";
    int port = Program.freePort();
    // The event log is minimal, so that events do not count as connection memory.
    String settings = "cluster.view=embedded events.capacity=16 clients.connections-max=100000";
    boolean isTcp = protocol.equals("tcp");
    try (DemoCluster cluster =
        oneNode(claims, IDLE_JVM, settings + (isTcp ? "" : " " + protocol + ".port=" + port))) {
      cluster.start();
      DemoNode node = cluster.nodes().get(0);
      double own =
          bytesPerClient(
              cluster, protocol, isTcp ? node.ports().tcp() : port, () -> memory(node.process()));
      claims.note("the node needs " + Math.round(own) + " bytes per client");
      cluster.kill(node);
      claims.atMost(
          text + "a bare Vert.x server",
          1,
          "times",
          own / bare(cluster, "vertx-" + protocol, protocol));
      if (!protocol.equals("websocket")) {
        claims.atMost(
            text + "a bare Netty server", 1.5, "times", own / bare(cluster, "netty-tcp", "tcp"));
      }
      if (protocol.equals("mqtt")) {
        claims.atMost(text + "Mosquitto", 5, "times", own / mosquitto(cluster));
      }
    }
  }

  private static double bare(DemoCluster cluster, String kind, String protocol) throws Exception {
    try (Program server = Program.start(cluster, kind, java(IDLE_JVM, BareServer.class, kind))) {
      int port = (int) server.number("port");
      return bytesPerClient(cluster, protocol, port, () -> memory(server.process()));
    }
  }

  private static double mosquitto(DemoCluster cluster) throws Exception {
    int port = Program.freePort();
    Path settings = cluster.logs().resolve("mosquitto.conf");
    Files.writeString(
        settings, "listener " + port + " 127.0.0.1\nmax_connections 20000\nallow_anonymous true\n");
    List<String> command = List.of("/usr/sbin/mosquitto", "-c", settings.toString());
    // The load generator retries until the server listens.
    try (Program server = Program.start(cluster, "mosquitto", command)) {
      return bytesPerClient(cluster, "mqtt", port, () -> resident(server.process()));
    }
  }

  private static double bytesPerClient(
      DemoCluster cluster, String protocol, int port, Callable<Long> memory) throws Exception {
    List<Endpoint> server = List.of(new Endpoint(NodePorts.HOST, port));
    String options = "--protocol=" + protocol + " --interval=10m --starts-per-second=1500";
    // The first connections absorb one-time costs such as compiled code and buffer pools.
    // With 20,000 open files, a node accepts about 18,800 connections in all.
    try (Program first =
        Program.bench(cluster, 512, server, options + " --id-prefix=first- --clients=700")) {
      first.awaitRegistered(700, Duration.ofMinutes(2));
      long before = memory.call();
      options += " --id-prefix=idle- --clients=" + IDLE_CLIENTS;
      try (Program idle = Program.bench(cluster, 512, server, options)) {
        idle.awaitRegistered(IDLE_CLIENTS, Duration.ofMinutes(2));
        return (memory.call() - before) / (double) IDLE_CLIENTS;
      }
    }
  }

  private static long memory(ChildProcess jvm) throws Exception {
    return liveHeap(jvm) + resident(jvm);
  }

  /** Returns the bytes of live objects after a full GC. */
  private static long liveHeap(ChildProcess jvm) throws Exception {
    List<String> jcmd =
        List.of(
            JAVA_BIN.resolve("jcmd").toString(), Long.toString(jvm.pid()), "GC.class_histogram");
    return find("(?m)^Total +\\d+ +(\\d+)", Tool.attempt(Program.LIMIT, jcmd).output());
  }

  private static long resident(ChildProcess process) throws IOException {
    String status = Files.readString(Path.of("/proc/" + process.pid() + "/status"));
    return 1024 * find("VmRSS:\\s+(\\d+) kB", status);
  }

  private static long find(String regex, String text) {
    Matcher found = Pattern.compile(regex).matcher(text);
    assertTrue(found.find(), () -> "no " + regex + " in " + text);
    return Long.parseLong(found.group(1));
  }

  @Test
  void shouldProcessBeatsCheaply(Claims claims) throws Exception {
    String text = "UDP beats that a node processes per CPU second, relative to ";
    String settings = "clients.max=1000000 clients.registrations-per-second-max=1000000";
    try (DemoCluster cluster = oneNode(claims, BUSY_JVM, settings)) {
      cluster.start();
      claims.note(Math.round(nodeRate(cluster, "answered")) + " beats per CPU second with acks");
      double own = nodeRate(cluster, "quiet");
      claims.note(Math.round(own) + " beats per CPU second without acks");
      claims.atLeast(
          text + "a Netty channel that only receives",
          70,
          "%",
          100 * own / bareRate(cluster, java(FLOOD_JVM, BareServer.class, "netty-udp")));
      claims.atLeast(
          text + "a C recvmmsg loop that only receives",
          50,
          "%",
          100 * own / bareRate(cluster, List.of(compileReceiver(cluster.logs()))));
    }
  }

  @Test
  void shouldForwardHttpBeatsCheaply(Claims claims) throws Exception {
    Program.assumeInstalled("wrk");
    ClusterSpec spec =
        ClusterSpec.defaults()
            .withSeed(claims.seed())
            .withSettings(List.of("events.print=false", "log.level=warn"));
    try (DemoCluster one = new DemoCluster(spec.withNodes(1));
        DemoCluster three = new DemoCluster(spec.withNodes(3))) {
      HttpLoad single = new HttpLoad(one);
      HttpLoad cluster = new HttpLoad(three);
      one.start();
      three.start();
      // The machine's speed drifts, so the two take turns. The first half warms up.
      double[] ratios = new double[30];
      for (int i = 0; i < ratios.length; i++) {
        boolean isWarm = i >= ratios.length / 2;
        double micros = single.microsPerBeat("1s", isWarm);
        ratios[i] = cluster.microsPerBeat("2s", isWarm) / micros;
        claims.note(
            String.format(Locale.ROOT, "%.0f and %.0f µs per beat", micros, micros * ratios[i]));
      }
      claims.atMost(
          "processor time of an HTTP beat in a cluster of three, relative to a single node",
          1.5,
          "times",
          Claims.median(DoubleStream.of(ratios).skip(ratios.length / 2)));
    }
  }

  /** Sends the beats of 10,000 clients in turn to the first node. */
  private static final class HttpLoad {
    private final DemoCluster cluster;
    private long sent;

    HttpLoad(DemoCluster cluster) {
      this.cluster = cluster;
    }

    /** Adds up the processor time of all nodes. */
    double microsPerBeat(String duration, boolean isWarm) throws Exception {
      Path script = cluster.logs().resolve("beats.lua");
      Files.writeString(
          script,
          """
          local n = %s
          function request()
            n = (n + 1) %% 10000
            return wrk.format("PUT", "/v1/clients/c" .. n .. "/beat?interval=30s", nil, "")
          end
          """
              .formatted(sent));
      String url = "http://" + NodePorts.HOST + ":" + cluster.nodes().get(0).ports().http();
      LongSupplier usedNanos =
          () -> cluster.nodes().stream().mapToLong(node -> cpuTime(node.process()).toNanos()).sum();
      long beforeNanos = usedNanos.getAsLong();
      List<String> wrk =
          List.of("wrk", "-t1", "-c32", "-d" + duration, "-s", script.toString(), url);
      String report = Tool.attempt(Duration.ofMinutes(2), wrk).output();
      // Refusals would be cheaper.
      assertFalse(isWarm && report.contains("Non-2xx"), report);
      long beats = find("(\\d+) requests in", report);
      sent += beats;
      return (usedNanos.getAsLong() - beforeNanos) / 1e3 / beats;
    }
  }

  private static double nodeRate(DemoCluster cluster, String mode) throws Exception {
    DemoNode node = cluster.nodes().get(0);
    Callable<Double> beats =
        () -> {
          Scrape scrape = Scrape.parse(node.api().metrics());
          return scrape.sum(BEATS) - scrape.sum(LOST_BEATS);
        };
    try (Program flood = flood(cluster, node.ports().udp(), mode)) {
      double rate = perCpuSecond(flood, node.process(), beats);
      // Ignored beats would be cheaper.
      long alive = node.api().count("ALIVE").orElse(0);
      assertTrue(alive >= BeatFlood.CLIENTS * 99 / 100, "only " + alive + " clients are ALIVE");
      return rate;
    }
  }

  private static double bareRate(DemoCluster cluster, List<String> command) throws Exception {
    try (Program server = Program.start(cluster, "receiver", command);
        Program flood = flood(cluster, server.number("port"), "unregistered")) {
      return perCpuSecond(flood, server.process(), () -> (double) server.number("count"));
    }
  }

  private static Program flood(DemoCluster cluster, long port, String mode) throws Exception {
    return Program.start(
        cluster, "flood", java(FLOOD_JVM, BeatFlood.class, Long.toString(port), mode));
  }

  private static double perCpuSecond(Program flood, ChildProcess server, Callable<Double> beats)
      throws Exception {
    flood.await("registered clients", Duration.ofMinutes(3), () -> flood.lines().contains("ready"));
    Thread.sleep(30_000); // warm up
    double before = beats.call();
    Duration used = cpuTime(server);
    Thread.sleep(10_000);
    return (beats.call() - before) * 1e9 / cpuTime(server).minus(used).toNanos();
  }

  private static Duration cpuTime(ChildProcess process) {
    return ProcessHandle.of(process.pid()).orElseThrow().info().totalCpuDuration().orElseThrow();
  }

  private static String compileReceiver(Path directory) throws Exception {
    Program.assumeInstalled("gcc");
    String program = directory.resolve("receive").toString();
    try (InputStream source = CostClaims.class.getResourceAsStream("receive.c")) {
      Files.copy(Objects.requireNonNull(source), Path.of(program + ".c"));
    }
    Tool.run("gcc", "-O2", "-o", program, program + ".c");
    return program;
  }

  private static List<String> java(String[] options, Class<?> main, String... args) {
    List<String> command = new ArrayList<>(List.of(JAVA_BIN.resolve("java").toString()));
    Collections.addAll(command, options);
    Collections.addAll(command, "-cp", System.getProperty("java.class.path"), main.getName());
    Collections.addAll(command, args);
    return command;
  }

  @Test
  void shouldServeAMillionClients(Claims claims) throws Exception {
    // Leave headroom in clients.max: event loops split the limit evenly, but not the slots.
    String settings =
        "cluster.view=embedded log.level=warn clients.max=1100000 clients.registrations-per-second-max=20000";
    try (DemoCluster cluster = oneNode(claims, BUSY_JVM, settings)) {
      cluster.start();
      DemoNode node = cluster.nodes().get(0);
      String options =
          "--clients=%s --interval=30s --starts-per-second=8000 --api=127.0.0.1:%s"
              .formatted(MILLION, node.ports().http());
      try (Program load =
          Program.bench(cluster, 3_072, List.of(node.ports().udpEndpoint()), options)) {
        load.awaitRegistered(MILLION, Duration.ofMinutes(8));
        JsonObject first = load.status();
        Thread.sleep(Duration.ofMinutes(10).toMillis());
        load.checkRunning();
        JsonObject last = load.status();
        assertTrue(last.getBoolean("verdictsKnown"), "the load generator missed some verdicts");
        String with = ", with 1,000,000 UDP clients on one node (30 s interval)";
        claims.none(
            "healthy clients declared DEAD in 10 minutes" + with,
            "clients",
            last.getLong("wrongDead"));
        // Phi 4 means one false suspicion in 10,000. Delays in the load generator add more.
        double suspicions = last.getDouble("wrongSuspect") - first.getDouble("wrongSuspect");
        double beats = last.getDouble("beats") - first.getDouble("beats");
        claims.atMost(
            "false SUSPECT verdicts per million beats at phi 4" + with,
            500,
            "verdicts",
            1e6 * suspicions / beats);
        long alive = node.api().count("ALIVE").orElse(0);
        claims.none("clients not ALIVE after 10 minutes" + with, "clients", MILLION - alive);
        double mebibytes = liveHeap(node.process()) / (double) (1 << 20);
        claims.atMost("live heap after 10 minutes" + with, 512, "MiB", mebibytes);
      }
    }
  }
}
