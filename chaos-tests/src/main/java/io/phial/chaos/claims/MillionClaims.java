package io.phial.chaos.claims;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.chaos.benchmark.cost.ImageJvmOptions;
import io.phial.chaos.claims.runner.ClaimSuite;
import io.phial.chaos.claims.runner.Claims;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import io.phial.harness.Poll;
import io.phial.harness.Tool;
import io.vertx.core.json.JsonObject;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One node, or a cluster, watches a million UDP clients. */
@ClaimSuite
@Tag("clients")
@Tag(ClaimSuite.CAPACITY)
@Tag(ClaimSuite.SLOW)
class MillionClaims {
  private static final int MILLION = 1_000_000;
  private static final int CRASHED = 1_000;
  private static final Duration HALF = Duration.ofMinutes(5);

  @Test
  void shouldServeAMillionClients(Claims claims) throws Exception {
    // Leave headroom in clients.max: event loops split the limit evenly, but not the slots.
    List<String> settings =
        List.of(
            "events.print=false", "cluster.view=embedded", "log.level=warn", "clients.max=1100000");
    // The heap that the sizing guide recommends, under a memory limit of 2 GiB.
    ClusterSpec spec = ImageJvmOptions.cluster(claims.seed(), "-Xms614m", "-Xmx614m");
    try (DemoCluster cluster = new DemoCluster(spec.withNodes(1).withSettings(settings))) {
      cluster.start();
      DemoNode node = cluster.nodes().get(0);
      String options =
          "--clients=%s --interval=30s --starts-per-second=12500 --api=127.0.0.1:%s"
              .formatted(MILLION, node.ports().http());
      LoggedProcess load =
          LoggedProcess.bench(cluster, 3_072, List.of(node.ports().udpEndpoint()), options);
      load.awaitRegistered(MILLION, Duration.ofMinutes(8));
      JsonObject first = load.status();
      claims.note("registered: " + first);
      Thread.sleep(60_000);
      load.checkRunning();
      JsonObject last = load.status();
      assertTrue(last.getBoolean("verdictsKnown"), "the load generator missed some verdicts");
      assertTrue(last.getLong("wrongDead") == 0, "healthy clients were declared DEAD");
      // DEAD takes longer than that minute, but every beat that the node misses shows here.
      // Phi 4 means one false suspicion in 10,000. Delays in the load generator add more.
      double suspicions = last.getDouble("wrongSuspect") - first.getDouble("wrongSuspect");
      double beats = last.getDouble("beats") - first.getDouble("beats");
      claims.atMost(
          "false SUSPECTs per million beats, one node, 1,000,000 UDP clients",
          500,
          "verdicts",
          1e6 * suspicions / beats);
      claims.atMost("live heap, one node, 1,000,000 UDP clients", 512, "MiB", liveMebibytes(node));
    }
  }

  @Test
  void shouldKeepAMillionWhenOneOfThreeNodesDies(Claims claims) throws Exception {
    List<String> settings = List.of("events.print=false", "log.level=warn", "node.data-dir={data}");
    // The options that the sizing guide recommends, under the chart's limit of 1 GiB.
    ClusterSpec spec =
        ImageJvmOptions.cluster(
            claims.seed(), "-Xms512m", "-Xmx512m", "-XX:MaxDirectMemorySize=128m");
    try (DemoCluster cluster = new DemoCluster(spec.withSettings(settings))) {
      cluster.start();
      DemoNode first = cluster.nodes().get(0);
      var ports = cluster.nodes().stream().map(node -> node.ports().udpEndpoint()).toList();
      String options =
          "--id-prefix=m- --interval=30s --starts-per-second=1500 --clients=" + MILLION;
      LoggedProcess load = LoggedProcess.bench(cluster, 3_072, ports, options);
      boolean hasAll =
          Poll.until(
              Duration.ofMinutes(15),
              () -> !load.process().isRunning() || load.count("registered") == MILLION);
      load.checkRunning();
      claims.atLeast(
          "registered within 15 minutes (1,000,000 UDP clients)",
          MILLION,
          "clients",
          load.count("registered"));
      if (!hasAll) {
        return;
      }
      long registrations = load.count("registrations");
      Thread.sleep(HALF.toMillis());
      claims.note("before the kill: " + load.status());
      cluster.kill(cluster.nodes().get(2));
      load.process().tell("abandon 0 " + CRASHED);
      Thread.sleep(HALF.toMillis());
      Poll.until(HALF, () -> first.api().count("DEAD").orElse(0) >= CRASHED);
      claims.note("at the end: " + load.status());
      Map<Boolean, Long> dead = deaths(first);
      String where = " (1,000,000 UDP clients, one node killed)";
      claims.none(
          "unreported of 1,000 crashes" + where,
          "clients",
          CRASHED - Objects.requireNonNull(dead.get(true)));
      claims.none("false DEADs" + where, "clients", Objects.requireNonNull(dead.get(false)));
      claims.none(
          "registrations lost" + where, "clients", load.count("registrations") - registrations);
      long mostKibibytes = 0;
      for (DemoNode node : cluster.nodes().subList(0, 2)) {
        claims.note(node + " has a live heap of " + Math.round(liveMebibytes(node)) + " MiB");
        String status = Files.readString(Path.of("/proc/" + node.process().pid() + "/status"));
        String peak = status.replaceFirst("(?s).*VmHWM:\\s*(\\d+).*", "$1");
        mostKibibytes = Math.max(mostKibibytes, Long.parseLong(peak));
      }
      claims.atMost("peak resident memory" + where, 1_024, "MiB", mostKibibytes >> 10);
    }
  }

  /** Counts the clients that were ever DEAD, by whether they have crashed. */
  private static Map<Boolean, Long> deaths(DemoNode node) throws Exception {
    Set<Integer> dead = new HashSet<>();
    String after = "";
    do {
      String url = node.ports().url() + "/v1/history?kind=client&limit=1000" + after;
      JsonObject page;
      try (InputStream body = URI.create(url).toURL().openStream()) {
        page = new JsonObject(new String(body.readAllBytes(), StandardCharsets.UTF_8));
      }
      for (Object entry : page.getJsonArray("entries")) {
        if (entry instanceof JsonObject row && row.getString("state").equals("DEAD")) {
          dead.add(Integer.parseInt(row.getString("subject").substring("m-".length())));
        }
      }
      after = page.containsKey("next") ? "&after=" + page.getString("next") : "";
    } while (!after.isEmpty());
    return dead.stream()
        .collect(Collectors.partitioningBy(number -> number < CRASHED, Collectors.counting()));
  }

  private static double liveMebibytes(DemoNode node) throws Exception {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    List<String> command = List.of(jcmd, Long.toString(node.process().pid()), "GC.class_histogram");
    String histogram = Tool.attempt(LoggedProcess.LIMIT, command).output();
    Matcher total = Pattern.compile("(?m)^Total +\\d+ +(\\d+)").matcher(histogram);
    assertTrue(total.find(), histogram);
    return Long.parseLong(total.group(1)) / (double) (1 << 20);
  }
}
