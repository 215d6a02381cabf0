package io.phial.chaos.job;

import io.phial.Endpoint;
import io.phial.chaos.input.Attack;
import io.phial.chaos.input.Malformed;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.core.wire.AesGcmSeal;
import io.phial.core.wire.Frame;
import io.phial.core.wire.FrameCodec;
import io.phial.core.wire.NodeInfo;
import io.phial.core.wire.ReplayGuard;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoClient;
import io.phial.demo.DemoNode;
import io.phial.demo.Link;
import io.phial.demo.NodePorts;
import io.phial.demo.NodesView;
import io.phial.demo.Sighting;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Failure detection end to end, with three node processes and real sockets. */
@ClaimSuite
@Tag("job")
class JobClaims extends NodeFaults {
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final int DATAGRAMS = 350;
  private static final int CONNECTIONS = 36;

  private DemoClient udpPaused;
  private DemoClient udpKilled;
  private DemoClient tcpPaused;
  private DemoClient tcpKilled;

  JobClaims() {
    super("");
  }

  @BeforeAll
  void startClients() throws Exception {
    startWithFleet(claims.seed());
    udpPaused = cluster.startUdpClient("job-udp-paused", INTERVAL);
    udpKilled = cluster.startUdpClient("job-udp-killed", INTERVAL);
    tcpPaused = cluster.startSeedClient(nodeToKill(), INTERVAL);
    tcpKilled = cluster.startSeedClient(nodeToKill(), INTERVAL);
    warmUp(udpPaused.id(), udpKilled.id(), tcpPaused.id(), tcpKilled.id());
  }

  /** Skips Hazelcast's port, which has its own protocol and must be reachable only by nodes. */
  @Test
  @Order(1)
  void malformedInput() throws Exception {
    // Without packet loss, only the input can cause a verdict.
    cluster.nodes().forEach(node -> cluster.link(node, Link.PERFECT));
    try (Attack attack = new Attack()) {
      Set<String> before = census();
      long position = cluster.verdicts().position();
      none("port types whose metrics do not count malformed input", "kinds", attackAll(attack));
      // The nodes must keep serving while the half-open connections remain.
      Thread.sleep(2_500);
      List<Object> changes = new ArrayList<>(cluster.verdicts().since(position));
      Set<String> after = census();
      before.stream().filter(row -> !after.contains(row)).forEach(row -> changes.add("was " + row));
      after.stream().filter(row -> !before.contains(row)).forEach(row -> changes.add("now " + row));
      String input = "malformed input on all ports except Hazelcast's";
      none("nodes, clients or verdicts changed by " + input, "changes", changes);
      none("nodes that stop serving after " + input, "nodes", notServing());
    } finally {
      cluster.nodes().forEach(node -> cluster.link(node, ClusterSpec.defaults().link()));
    }
  }

  @Test
  @Order(2)
  void plainHeartbeats() throws Exception {
    claims.none(
        "replies other than exactly ACK to a whole, split or coalesced HEARTBEAT",
        "answers",
        SeedTalk.wrongAnswers(cluster, nodeToKill()));
  }

  @Test
  @Order(3)
  void killedAndPausedClients() throws Exception {
    long udpAt = cluster.kill(udpKilled);
    long tcpMillis = millisToDeath(tcpKilled.id(), cluster.kill(tcpKilled));
    claims.atMost("killed plain TCP client declared DEAD on all nodes", 1_000, "ms", tcpMillis);

    long position = cluster.verdicts().position();
    List<String> paused = List.of(udpPaused.id(), tcpPaused.id());
    // With the gap before it, this is at most 3 s of silence, where the grace is 4 intervals.
    Stream.of(udpPaused, tcpPaused).forEach(cluster::pause);
    Thread.sleep(2_000);
    Stream.of(udpPaused, tcpPaused).forEach(cluster::resume);
    Thread.sleep(2_000);
    none(
        "DEAD verdicts for clients that pause and resume within their grace period",
        "verdicts",
        verdictsSince(position, e -> paused.contains(e.id()) && isDead(e)));

    long udpMillis = millisToDeath(udpKilled.id(), udpAt);
    claims.atMost(
        "killed UDP client (1 s interval) declared DEAD on all nodes", 15_000, "ms", udpMillis);
  }

  @Test
  @Order(4)
  void pausedNode() throws Exception {
    pauseNode();
  }

  @Test
  @Order(5)
  void hungNode() throws Exception {
    hangNode();
  }

  @Test
  @Order(6)
  void killedNode() throws Exception {
    killNode();
  }

  @Override
  protected void afterTests() {
    countFalseDeaths();
  }

  /** Returns the time until every node has reported the client DEAD, in its output or its API. */
  private long millisToDeath(String id, long faultMillis) throws InterruptedException {
    Map<String, Long> reported = new HashMap<>();
    Predicate<Sighting> isDeath =
        s -> s.event().id().equals(id) && isDead(s.event()) && s.event().atMillis() >= faultMillis;
    while (now() - faultMillis < VERDICT_LIMIT.toMillis()) {
      cluster
          .verdicts()
          .find(isDeath)
          .forEach(s -> reported.putIfAbsent(s.observer(), s.readMillis()));
      for (DemoNode node : cluster.nodes()) {
        if (!reported.containsKey(node.id())
            && node.api().client(id).filter(row -> row.verdict().equals("DEAD")).isPresent()) {
          reported.put(node.id(), now());
        }
      }
      if (reported.size() == cluster.nodes().size()) {
        return Collections.max(reported.values()) - faultMillis;
      }
      Thread.sleep(50);
    }
    return VERDICT_LIMIT.toMillis();
  }

  /** Returns every node's verdicts for all nodes and clients. */
  private Set<String> census() throws InterruptedException {
    Set<String> rows = new TreeSet<>();
    for (DemoNode node : cluster.nodesUp()) {
      for (NodesView.Row row : node.api().nodes().orElseThrow().nodes()) {
        rows.add(node + ": " + row.id() + " " + row.state() + " incarnation " + row.incarnation());
      }
      clientsAt(node).forEach((id, row) -> rows.add(node + ": " + id + " " + row.verdict()));
    }
    return rows;
  }

  private List<String> notServing() throws InterruptedException {
    List<String> silent = new ArrayList<>();
    for (DemoNode node : cluster.nodes()) {
      try {
        if (!node.api().isReady() || SeedTalk.wrongAnswers(cluster, node) > 0) {
          silent.add(node.id());
        }
      } catch (IOException e) {
        silent.add(node + ": " + e);
      }
    }
    return silent;
  }

  /** A port type, with the metrics that must count an attack on it. */
  private enum Port {
    CLIENT_UDP("^phial_ingress_(malformed|oversized|bad_mac)_total\\{.*udp"),
    CLIENT_TCP("^phial_ingress_(malformed|oversized)_total\\{.*tcp"),
    GOSSIP_UDP("^phial_gossip_frames_dropped_total"),
    GOSSIP_TCP("^phial_gossip_frames_dropped_total"),
    HTTP("^phial_http_(invalid_total|answers_total\\{.*status=\"4)");

    final String counters;

    Port(String counters) {
      this.counters = counters;
    }
  }

  /** Attacks each port of each node. Returns the port types whose counters did not rise. */
  private List<Port> attackAll(Attack attack) throws IOException, InterruptedException {
    Malformed source = new Malformed(claims.seed());
    List<byte[]> frames = strangersFrames();
    List<Port> uncounted = new ArrayList<>();
    for (Port port : Port.values()) {
      double before = counted(port);
      for (DemoNode node : cluster.nodesUp()) {
        NodePorts ports = node.ports();
        switch (port) {
          case CLIENT_UDP -> Attack.datagrams(ports.udp(), DATAGRAMS, source::clientDatagram);
          case CLIENT_TCP -> attack.streams(ports.tcp(), CONNECTIONS, source, source::lines);
          case GOSSIP_UDP ->
              Attack.datagrams(ports.gossip(), DATAGRAMS, i -> source.datagram(i, frames));
          case GOSSIP_TCP ->
              attack.streams(ports.gossip(), CONNECTIONS, source, i -> source.frames(i, frames));
          case HTTP -> attack.streams(ports.http(), CONNECTIONS, source, source::request);
        }
      }
      if (counted(port) <= before) {
        uncounted.add(port);
      }
    }
    return uncounted;
  }

  private double counted(Port port) throws InterruptedException {
    double sum = 0;
    for (DemoNode node : cluster.nodesUp()) {
      sum += metric(node, port.counters);
    }
    return sum;
  }

  /** Builds valid frames for this cluster from an unknown node. Only corrupted copies are sent. */
  private List<byte[]> strangersFrames() {
    AesGcmSeal seal =
        new AesGcmSeal(cluster.name(), cluster.gossipKeys(), claims::seed, new ReplayGuard());
    FrameCodec codec = new FrameCodec(cluster.name(), seal);
    Frame.Speaker stranger = new Frame.Speaker("stranger", 7, 7);
    Endpoint nowhere = new Endpoint(NodePorts.HOST, 9);
    NodeInfo info = new NodeInfo("stranger", "", nowhere, nowhere, nowhere, nowhere, 1);
    Frame beat = new Frame.Beat(stranger, 1, 200_000_000, -1, 0, 0, List.of());
    List<byte[]> frames = new ArrayList<>();
    for (Frame frame : List.of(beat, new Frame.Join(stranger, info), new Frame.Leave(stranger))) {
      ByteBuffer buffer = ByteBuffer.allocate(FrameCodec.DATAGRAM_BYTES_MAX);
      frames.add(Arrays.copyOf(buffer.array(), codec.encode(frame, buffer)));
    }
    return frames;
  }
}
