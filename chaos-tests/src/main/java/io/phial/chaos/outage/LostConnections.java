package io.phial.chaos.outage;

import io.phial.chaos.bench.BenchLauncher;
import io.phial.chaos.job.Sheet;
import io.phial.core.wire.Endpoint;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import io.phial.harness.ChildProcess;
import java.io.IOException;
import java.util.List;

/** Kills one of three nodes and some TCP clients. The node's surviving clients fail over. */
final class LostConnections {
  private static final int CLIENTS = 300;
  private static final int VICTIMS = 30;
  private static final String PREFIX = "connected-";

  /** Time to wait for late verdicts. */
  private static final long AFTER_MILLIS = 10_000;

  private final DemoCluster cluster;
  private final Listed listed = new Listed();

  /**
   * Creates the scenario.
   *
   * @param cluster of three nodes that are all up
   */
  LostConnections(DemoCluster cluster) {
    this.cluster = cluster;
  }

  void measure(Sheet sheet) throws IOException, InterruptedException {
    DemoNode witness = cluster.nodes().get(0);
    ChildProcess clients = start();
    long missing = listed.missing(witness, PREFIX, "ALIVE", CLIENTS);
    long position = cluster.verdicts().position();
    clients.tell("abandon " + (CLIENTS - VICTIMS) + " " + CLIENTS);
    cluster.kill(cluster.nodes().get(2));
    missing += listed.missing(witness, PREFIX, "DEAD", VICTIMS);
    missing += listed.missing(witness, PREFIX, "ALIVE", CLIENTS - VICTIMS);
    sheet.put(OutageClaims.CONNECTED_UNJUDGED, missing);
    Thread.sleep(AFTER_MILLIS);
    sheet.put(
        OutageClaims.CONNECTED_FALSE,
        cluster.verdicts().since(position).stream()
            .filter(s -> s.event().to().equals("DEAD") && lives(s.event().id()))
            .peek(s -> sheet.note("false: " + s))
            .count());
  }

  private ChildProcess start() throws IOException {
    List<Endpoint> ports =
        cluster.nodes().stream().map(node -> node.ports().tcpEndpoint()).toList();
    String count = Integer.toString(CLIENTS);
    List<String> args =
        List.of(
            "--protocol",
            "tcp",
            "--clients",
            count,
            "--interval",
            "1s",
            "--duration",
            "1h",
            "--id-prefix",
            PREFIX);
    return BenchLauncher.start(cluster, "connections", ports, args, line -> {});
  }

  private static boolean lives(String id) {
    return id.startsWith(PREFIX)
        && Integer.parseInt(id.substring(PREFIX.length())) < CLIENTS - VICTIMS;
  }
}
