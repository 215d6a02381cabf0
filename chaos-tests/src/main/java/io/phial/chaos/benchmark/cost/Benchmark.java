package io.phial.chaos.benchmark.cost;

import io.phial.Endpoint;
import io.phial.chaos.claims.runner.Claims;
import io.phial.chaos.load.BenchLauncher;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import io.phial.demo.JavaCommand;
import io.phial.harness.ChildProcess;
import io.phial.harness.Tool;
import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/** Starts fresh nodes for each measurement, loads them, and reads what they used. */
final class Benchmark {
  static final int CLIENTS = 10_000;
  static final int CONNECTIONS = 256;
  private static final Duration WINDOW = Duration.ofSeconds(2);
  private static final int WINDOWS = 9;
  private static final int STEADY_WINDOWS = 3;
  private static final int WARM_UP_WINDOWS_MAX = 40;
  private static final int REGISTER_WINDOWS_MAX = 150;
  private static final Duration SETTLE = Duration.ofSeconds(20);
  private static final Path JAVA_HOME = Path.of(System.getProperty("java.home"));

  enum Protocol {
    UDP,
    TCP,
    HTTP,
    HTTP_TOKEN
  }

  /**
   * What all nodes together used.
   *
   * @param bareMicros the bare server's time for a request; NaN without HTTP
   * @param busiestMicros what the busiest node used above idle, for each beat of all nodes
   * @param idleShare the share of a core that a node used before the load
   */
  record Cost(
      double beatsPerSecond,
      double micros,
      double bareMicros,
      double busiestMicros,
      double idleShare,
      long bytesPerClient) {
    double timesBare() {
      return micros / bareMicros;
    }
  }

  /** The shares are those of a core, for each server. */
  private record Window(double beatsPerSecond, List<Double> shares) {
    double micros() {
      return 1e6 * shares.stream().mapToDouble(share -> share).sum() / beatsPerSecond;
    }
  }

  /** What the nodes use without clients. The share is that of a core, for one node. */
  private record Idle(long bytes, double share) {}

  /** Some servers, and a step that loads them for one window and returns the accepted beats. */
  private record Loaded(List<ChildProcess> servers, Callable<Long> load) {
    Window measure() throws Exception {
      long start = System.nanoTime();
      long[] before = cpuNanos();
      long beats = load.call();
      long[] after = cpuNanos();
      double nanos = System.nanoTime() - start;
      return new Window(
          beats * 1e9 / nanos,
          IntStream.range(0, before.length).mapToObj(i -> (after[i] - before[i]) / nanos).toList());
    }

    /** Runs until the JIT compilers have been almost idle for three windows. */
    void warmUp(boolean mayRest) throws Exception {
      for (int i = 0, steady = 0; i < WARM_UP_WINDOWS_MAX && steady < STEADY_WINDOWS; i++) {
        long compiled = compilerNanos();
        load.call();
        steady = compilerNanos() - compiled < WINDOW.toNanos() / 20 ? steady + 1 : 0;
        // With few cores, the compilers finish much sooner while the load rests.
        for (int rests = 0;
            mayRest && rests < 20 && compilerNanos() - compiled > 200_000_000;
            rests++) {
          compiled = compilerNanos();
          Thread.sleep(500);
        }
      }
    }

    /** Leaves out the compilers, which go on for many minutes where the load is light. */
    private long[] cpuNanos() throws Exception {
      long[] nanos = new long[servers.size()];
      for (int i = 0; i < nanos.length; i++) {
        var info = ProcessHandle.of(servers.get(i).pid()).orElseThrow().info();
        nanos[i] = info.totalCpuDuration().orElseThrow().toNanos() - compilerNanos(servers.get(i));
      }
      return nanos;
    }

    private long compilerNanos() throws IOException {
      long nanos = 0;
      for (ChildProcess server : servers) {
        nanos += compilerNanos(server);
      }
      return nanos;
    }

    private static long compilerNanos(ChildProcess server) throws IOException {
      long ticks = 0;
      try (var threads = Files.newDirectoryStream(Path.of("/proc/" + server.pid() + "/task"))) {
        for (Path thread : threads) {
          String stat;
          try {
            stat = Files.readString(thread.resolve("stat"));
          } catch (IOException e) {
            // The thread has ended.
            continue;
          }
          if (stat.contains("Compiler")) {
            String[] fields = stat.substring(stat.indexOf(')')).split(" ", -1);
            ticks += Long.parseLong(fields[12]) + Long.parseLong(fields[13]);
          }
        }
      }
      return ticks * 10_000_000;
    }
  }

  private Benchmark() {}

  static Cost measure(Protocol protocol, int nodes, int connections) throws Exception {
    TokenIssuer issuer = TokenIssuer.generate();
    Path keys = Files.writeString(Files.createTempFile("phial-", ".json"), issuer.jwks());
    List<String> settings = new ArrayList<>(List.of("log.level=warn", "events.print=false"));
    if (nodes == 1) {
      // The default of a node that joins no other.
      settings.add("cluster.view=embedded");
    }
    boolean hasToken = protocol == Protocol.HTTP_TOKEN;
    if (hasToken) {
      settings.add("auth.jwks=" + keys);
    }
    long expiry = System.currentTimeMillis() + Duration.ofHours(1).toMillis();
    IntFunction<String> token =
        i -> issuer.issue(new Rights("proxy-" + i, List.of("*"), List.of("*"), false, expiry));
    try (var cluster =
        new DemoCluster(
            ImageJvmOptions.cluster(1).withNodes(nodes).withSettings(settings), token.apply(0))) {
      cluster.start();
      List<ChildProcess> servers = cluster.nodes().stream().map(DemoNode::process).toList();
      Idle idle = idle(servers);
      if (protocol == Protocol.UDP || protocol == Protocol.TCP) {
        return compare(List.of(new Loaded(servers, startFleet(cluster, protocol))), idle);
      }
      var lines = new LinkedBlockingQueue<String>();
      // Less inlining would slow the bare server down, and flatter the nodes.
      List<String> options =
          ImageJvmOptions.options().stream().filter(option -> !option.contains("Inline")).toList();
      var command = JavaCommand.likeNode(JAVA_HOME, options, BareServer.class.getName(), List.of());
      ChildProcess bare = cluster.startChild("bare", command, lines::add);
      IntFunction<String> header =
          i -> hasToken ? "Authorization: Bearer " + token.apply(i) + "\r\n" : "";
      try (var empty = new HttpLoad(Integer.parseInt(next(lines)), CLIENTS, connections, i -> "");
          var beats =
              new HttpLoad(cluster.nodes().get(0).ports().http(), CLIENTS, connections, header)) {
        return compare(
            List.of(
                new Loaded(List.of(bare), () -> empty.run(WINDOW)),
                new Loaded(servers, () -> beats.run(WINDOW))),
            idle);
      }
    } finally {
      Files.delete(keys);
    }
  }

  /** Returns the share of a core that each server uses while nothing loads it. */
  static List<Double> idleShares(List<ChildProcess> servers, Duration window) throws Exception {
    Callable<Long> rest =
        () -> {
          Thread.sleep(window.toMillis());
          return 0L;
        };
    return new Loaded(servers, rest).measure().shares;
  }

  private static Idle idle(List<ChildProcess> servers) throws Exception {
    Thread.sleep(SETTLE.toMillis() * 2);
    DoubleStream.Builder shares = DoubleStream.builder();
    for (int i = 0; i < STEADY_WINDOWS; i++) {
      shares.add(
          idleShares(servers, WINDOW).stream().mapToDouble(it -> it).average().orElseThrow());
    }
    return new Idle(liveBytes(servers), Claims.median(shares.build()));
  }

  /** Returns the live heap that each of some HTTP clients adds to all nodes together. */
  static long bytesPerClient(int nodes, int clients) throws Exception {
    List<String> settings = List.of("log.level=warn", "events.print=false", "node.data-dir={data}");
    // Compiling harder changes no size. A full collection would leave up to 5 % of garbage.
    ClusterSpec spec =
        ImageJvmOptions.cluster(1, "-XX:TieredStopAtLevel=1", "-XX:MarkSweepDeadRatio=0");
    try (var cluster = new DemoCluster(spec.withNodes(nodes).withSettings(settings))) {
      cluster.start();
      List<ChildProcess> servers = cluster.nodes().stream().map(DemoNode::process).toList();
      long idleBytes = liveBytes(servers);
      DemoNode first = cluster.nodes().get(0);
      try (var beats = new HttpLoad(first.ports().http(), clients, CONNECTIONS, i -> "")) {
        for (int i = 0; first.api().count("ALIVE").orElse(0) < clients; i++) {
          if (i == REGISTER_WINDOWS_MAX) {
            throw new IllegalStateException("not all clients have registered");
          }
          beats.run(WINDOW);
        }
      }
      // The history and the records reach the disks and Hazelcast meanwhile.
      Thread.sleep(SETTLE.toMillis());
      return (liveBytes(servers) - idleBytes) / clients;
    }
  }

  /** Measures the nodes, which come last, in turn with the bare server if there is one. */
  private static Cost compare(List<Loaded> all, Idle idle) throws Exception {
    for (Loaded each : all) {
      each.warmUp(all.size() > 1);
    }
    Loaded nodes = all.get(all.size() - 1);
    List<Window> own = new ArrayList<>();
    List<Window> bare = new ArrayList<>();
    for (int i = 0; i < WINDOWS; i++) {
      own.add(nodes.measure());
      if (all.size() > 1) {
        bare.add(all.get(0).measure());
      }
    }
    double rate = Claims.median(own.stream().mapToDouble(Window::beatsPerSecond));
    double busiestShare =
        IntStream.range(0, nodes.servers.size())
            .mapToDouble(node -> Claims.median(own.stream().mapToDouble(it -> it.shares.get(node))))
            .max()
            .orElseThrow();
    return new Cost(
        rate,
        Claims.median(own.stream().mapToDouble(Window::micros)),
        Claims.median(bare.stream().mapToDouble(Window::micros)),
        1e6 * (busiestShare - idle.share) / rate,
        idle.share,
        (liveBytes(nodes.servers()) - idle.bytes) / CLIENTS);
  }

  private static Callable<Long> startFleet(DemoCluster cluster, Protocol protocol)
      throws Exception {
    List<Endpoint> ports =
        cluster.nodes().stream()
            .map(DemoNode::ports)
            .map(node -> protocol == Protocol.UDP ? node.udpEndpoint() : node.tcpEndpoint())
            .toList();
    var lines = new LinkedBlockingQueue<String>();
    var args =
        List.of(
            "--protocol=" + protocol,
            "--clients=" + CLIENTS,
            "--interval=1s",
            "--duration=10m",
            "--starts-per-second=1500");
    cluster.startChild("bench", BenchLauncher.command(1024, ports, args), lines::add);
    // The generator ends after ten minutes, which bounds this wait.
    while (new JsonObject(next(lines)).getLong("registered") < CLIENTS) {
      lines.clear();
    }
    long[] counted = {0};
    return () -> {
      // The generator prints its totals once a second.
      next(lines);
      long before = counted[0];
      counted[0] = new JsonObject(next(lines)).getLong("acknowledged");
      return counted[0] - before;
    };
  }

  private static String next(BlockingQueue<String> lines) throws InterruptedException {
    return Objects.requireNonNull(lines.poll(1, TimeUnit.MINUTES), "a helper process is silent");
  }

  private static long liveBytes(List<ChildProcess> servers) throws Exception {
    long bytes = 0;
    String jcmd = JAVA_HOME.resolve("bin/jcmd").toString();
    for (ChildProcess server : servers) {
      String histogram = Tool.run(jcmd, Long.toString(server.pid()), "GC.class_histogram").strip();
      bytes += Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1));
    }
    return bytes;
  }
}
