package io.phial.chaos.clients;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.job.Scrape;
import io.phial.chaos.job.Sheet;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoException;
import io.phial.demo.DemoNode;
import io.phial.harness.Poll;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Measures a node's CPU time to receive, authenticate and record a beat. Compares it with programs
 * that only receive the same load.
 */
final class BeatCost {
  private static final String BEATS =
      "UDP beats that a node processes per CPU second, relative to ";

  static final Claim NETTY = claim("a Netty channel that only receives", Bound.atLeast(70));
  static final Claim C = claim("a C recvmmsg loop that only receives", Bound.atLeast(50));

  private static final int CLIENTS = 60_000;
  private static final int ALIVE_MIN = CLIENTS * 99 / 100;
  private static final int PER_SECOND = 150_000;
  private static final Duration READY_LIMIT = Duration.ofMinutes(3);
  private static final long WARM_MILLIS = 30_000;
  private static final long COUNTED_MILLIS = 10_000;
  private static final Pattern PORT = Pattern.compile("port (\\d+)");
  private static final Pattern COUNT = Pattern.compile("count (\\d+)\n");
  private static final Pattern TAKEN =
      Pattern.compile("^phial_ingress_beats_total\\{.*transport=\"udp\".*");

  /** Beats that did not reach their client's record. */
  private static final Pattern LOST =
      Pattern.compile(
          "^phial_(ingress_unknown_session_total\\{.*transport=\"udp\"|shard_inbox_overflow_total"
              + "|beats_repeated_total).*");

  private final long seed;

  BeatCost(long seed) {
    this.seed = seed;
  }

  private static Claim claim(String beside, Bound bound) {
    return new Claim(ClientsClaims.AREA, BEATS + beside, bound, "%");
  }

  static List<Claim> claims() {
    return List.of(NETTY, C);
  }

  void measure(Sheet sheet) throws Exception {
    ClusterSpec spec =
        ClusterSpec.defaults()
            .withNodes(1)
            .withSeed(seed)
            .withJvmArgs("-Xmx512m", "-XX:TieredStopAtLevel=4")
            .withSettings(
                List.of(
                    "events.print=false",
                    "clients.max=1000000",
                    "clients.registrations-per-second-max=1000000"));
    try (DemoCluster cluster = new DemoCluster(spec)) {
      cluster.start();
      Path directory = cluster.logs();
      double node = node(sheet, directory, cluster.nodes().get(0));
      double netty = bare(sheet, directory, "netty", java(BareDatagrams.class.getName()));
      sheet.put(NETTY, 100 * node / netty);
      sheet.put(C, 100 * node / bare(sheet, directory, "c", List.of(compiled(directory))));
    }
  }

  private static double node(Sheet sheet, Path directory, DemoNode node) throws Exception {
    String url = node.ports().url();
    Callable<Double> count = () -> Scrape.of(url).sum(TAKEN) - Scrape.of(url).sum(LOST);
    Receiver receiver =
        new Receiver(
            node.ports().udp(),
            node.process().pid(),
            count,
            () -> node.api().count("ALIVE").orElse(0));
    flooded(sheet, directory, "node, answers included", "answered", receiver);
    return flooded(sheet, directory, "node", "quiet", receiver);
  }

  /**
   * The process under load.
   *
   * @param taken datagrams processed so far
   * @param alive ALIVE clients, checked because ignored beats would be cheaper
   */
  private record Receiver(int port, long pid, Callable<Double> taken, Callable<Long> alive) {}

  private static double bare(Sheet sheet, Path directory, String name, List<String> command)
      throws Exception {
    try (RealProgram program = RealProgram.start(directory, name, command)) {
      if (!Poll.until(READY_LIMIT, () -> PORT.matcher(program.output()).find())) {
        throw new DemoException(name + " did not start: " + program.output());
      }
      Matcher port = PORT.matcher(program.output());
      int found = port.find() ? Integer.parseInt(port.group(1)) : 0;
      Callable<Double> count =
          () ->
              COUNT.matcher(program.output()).results().reduce((a, b) -> b).stream()
                  .mapToDouble(last -> Double.parseDouble(last.group(1)))
                  .sum();
      Receiver receiver = new Receiver(found, program.pid(), count, () -> (long) CLIENTS);
      return flooded(sheet, directory, name, "unregistered", receiver);
    }
  }

  /** Datagrams per second of processor time of a process. */
  private static double flooded(
      Sheet sheet, Path directory, String name, String mode, Receiver receiver) throws Exception {
    List<String> command = new ArrayList<>(java(BeatFlood.class.getName()));
    command.addAll(
        List.of(
            Integer.toString(receiver.port()),
            Integer.toString(CLIENTS),
            Integer.toString(PER_SECOND),
            mode));
    try (RealProgram flood = RealProgram.start(directory, "flood-" + mode, command)) {
      if (!Poll.until(READY_LIMIT, () -> flood.output().contains("ready"))) {
        throw new DemoException("the senders were not ready: " + flood.output());
      }
      Thread.sleep(WARM_MILLIS);
      double before = receiver.taken().call();
      Duration used = used(receiver.pid());
      Thread.sleep(COUNTED_MILLIS);
      double taken = receiver.taken().call() - before;
      double seconds = used(receiver.pid()).minus(used).toNanos() / 1e9;
      long alive = receiver.alive().call();
      if (alive < ALIVE_MIN) {
        throw new DemoException(name + ": only " + alive + " clients are ALIVE");
      }
      sheet.note(
          String.format(
              Locale.ROOT,
              "%s: %.0f datagrams in %.2f s of processor time, %.0f ns each",
              name,
              taken,
              seconds,
              seconds * 1e9 / taken));
      return taken / seconds;
    }
  }

  private static Duration used(long pid) {
    return ProcessHandle.of(pid)
        .flatMap(process -> process.info().totalCpuDuration())
        .orElseThrow(() -> new DemoException("processor time of " + pid + " is not known"));
  }

  private static List<String> java(String main) {
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-XX:+UseSerialGC",
        "-Xmx512m",
        "-cp",
        System.getProperty("java.class.path"),
        main);
  }

  private static String compiled(Path directory) throws IOException, InterruptedException {
    Path source = directory.resolve("receive.c");
    Path program = directory.resolve("receive");
    try (InputStream text = BeatCost.class.getResourceAsStream("receive.c")) {
      if (text == null) {
        throw new IOException("receive.c is not on the class path");
      }
      Files.write(source, text.readAllBytes());
    }
    List<String> command = List.of("gcc", "-O2", "-o", program.toString(), source.toString());
    try (RealProgram compiler = RealProgram.start(directory, "gcc", command)) {
      if (compiler.exit() != 0) {
        throw new DemoException("gcc failed: " + compiler.output());
      }
    }
    return program.toString();
  }
}
