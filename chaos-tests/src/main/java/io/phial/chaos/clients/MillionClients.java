package io.phial.chaos.clients;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.chaos.bench.BenchLauncher;
import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.job.Sheet;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoException;
import io.phial.demo.DemoNode;
import io.phial.demo.NodePorts;
import io.phial.harness.ChildProcess;
import io.phial.harness.Poll;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/** One node with a small heap, and a million clients that beat to it from another process. */
final class MillionClients {
  private static final String LOAD = ", with 1,000,000 UDP clients on one node (30 s interval)";

  static final Claim DEAD =
      claim("healthy clients declared DEAD in 10 minutes" + LOAD, 0, "clients");

  /** Phi 4 means one false suspicion in 10,000. Delays in the load generator add more. */
  static final Claim SUSPECT =
      new Claim(
          ClientsClaims.AREA,
          "false SUSPECT verdicts per million beats at phi 4" + LOAD,
          Bound.atMost(500),
          "verdicts");

  static final Claim LOST = claim("clients not ALIVE after 10 minutes" + LOAD, 0, "clients");
  static final Claim HEAP =
      new Claim(ClientsClaims.AREA, "live heap after 10 minutes" + LOAD, Bound.atMost(512), "MiB");

  private static final int CLIENTS = 1_000_000;
  private static final int STARTS_PER_SECOND = 8_000;
  private static final int LOAD_MEGABYTES = 3_072;
  private static final Duration COME_LIMIT = Duration.ofMinutes(8);
  private static final Duration WATCHED = Duration.ofMinutes(10);
  private static final ObjectMapper JSON = new ObjectMapper();

  /** A single node that prints no events, because the harness would have to read them all. */
  private static final List<String> SETTINGS =
      List.of(
          "cluster.view=embedded",
          "events.print=false",
          "log.level=warn",
          // Leave headroom: event loops split the limit evenly, but not the slots.
          "clients.max=1100000",
          "clients.registrations-per-second-max=20000");

  private final long seed;

  MillionClients(long seed) {
    this.seed = seed;
  }

  private static Claim claim(String text, double exactly, String unit) {
    return new Claim(ClientsClaims.AREA, text, Bound.exactly(exactly), unit);
  }

  static List<Claim> claims() {
    return List.of(DEAD, SUSPECT, LOST, HEAP);
  }

  void measure(Sheet sheet) throws Exception {
    ClusterSpec spec =
        ClusterSpec.defaults()
            .withNodes(1)
            .withSeed(seed)
            .withJvmArgs("-Xmx512m", "-XX:TieredStopAtLevel=4")
            .withSettings(SETTINGS);
    try (DemoCluster cluster = new DemoCluster(spec)) {
      cluster.start();
      measure(sheet, cluster, cluster.nodes().get(0));
    }
  }

  private static void measure(Sheet sheet, DemoCluster cluster, DemoNode node) throws Exception {
    AtomicReference<JsonNode> status = new AtomicReference<>(JSON.createObjectNode());
    ChildProcess load =
        cluster.startChild(
            "million",
            BenchLauncher.command(
                LOAD_MEGABYTES,
                List.of(node.ports().udpEndpoint()),
                List.of(
                    "--clients",
                    Integer.toString(CLIENTS),
                    "--interval",
                    "30s",
                    "--duration",
                    "1h",
                    "--starts-per-second",
                    Integer.toString(STARTS_PER_SECOND),
                    "--api",
                    NodePorts.HOST + ":" + node.ports().http())),
            line -> read(line, status));
    if (!Poll.until(COME_LIMIT, () -> status.get().path("registered").asInt() == CLIENTS)) {
      throw new DemoException("not all clients registered: " + status.get());
    }
    JsonNode first = status.get();
    sheet.note("registered: " + first);
    Thread.sleep(WATCHED.toMillis());
    sheet.note("after 10 minutes: " + status.get());
    if (!status.get().path("verdictsKnown").asBoolean()) {
      throw new DemoException("the load generator missed some verdicts");
    }
    JsonNode last = status.get();
    sheet.put(DEAD, last.path("wrongDead").asLong());
    double doubts = since(first, last, "wrongSuspect");
    sheet.put(SUSPECT, doubts * 1e6 / since(first, last, "beats"));
    sheet.put(LOST, CLIENTS - node.api().count("ALIVE").orElse(0));
    Memory memory = Memory.of(node.process().pid());
    sheet.put(HEAP, memory.heap() / (double) (1 << 20));
    sheet.note("the node's process has " + (memory.resident() >> 20) + " MiB");
    load.kill();
  }

  private static long since(JsonNode first, JsonNode last, String count) {
    return last.path(count).asLong() - first.path(count).asLong();
  }

  private static void read(String line, AtomicReference<JsonNode> status) {
    try {
      status.set(JSON.readTree(line));
    } catch (JsonProcessingException e) {
      // The process exited in the middle of a line.
    }
  }
}
