package io.phial.chaos.claims;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.chaos.benchmark.cost.ImageJvmOptions;
import io.phial.chaos.claims.runner.ClaimSuite;
import io.phial.chaos.load.BenchLauncher;
import io.phial.demo.DemoNode;
import io.phial.demo.NodeApi;
import io.phial.demo.NodePorts;
import io.phial.demo.ObservedVerdict;
import io.phial.testkit.Mqtt;
import io.phial.testkit.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Times what follows when nodes are killed. These bounds are tighter than the checker's. */
@ClaimSuite
@Tag("takeover")
class TakeoverClaims extends ClusterSuite {
  private static final Duration LIMIT = Duration.ofMinutes(1);
  private static final String MOSQUITTO = "/usr/sbin/mosquitto";
  private static final int VICTIMS = 4;

  @AfterEach
  void stopCluster() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void shouldTakeOverClients() throws Exception {
    start(ImageJvmOptions.cluster(claims.seed()));
    var args = List.of("--clients=1000", "--interval=2s", "--jitter=50ms", "--duration=1h");
    BenchLauncher.start(cluster, cluster.nodes(), args, line -> {});
    awaitAlive(1_000);
    Thread.sleep(6_000); // the estimates warm up
    long killedMillis = cluster.kill(cluster.node("n3"));
    // Wait for the new view first. Counting earlier would block on the lost node.
    await(
        "n3 has no slots",
        LIMIT,
        () -> {
          List<String> owners = cluster.node("n1").api().owners();
          return !owners.isEmpty() && !owners.contains("n3");
        });
    awaitAlive(1_000);
    double intervals = (now() - killedMillis) / 2e3;
    claims.atMost(
        "takeover of a killed node (1,000 clients, 2 s interval)", 2, "intervals", intervals);
  }

  /** Each job runs twice, so a node that restores the older run is early. */
  @Test
  void shouldKeepDeadlinesOfJobs() throws Exception {
    var settings = List.of("node.data-dir={data}", "cluster.checkpoint=1s");
    start(ImageJvmOptions.cluster(claims.seed()).withSettings(settings));
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    long[] dueMillis = new long[20];
    for (int round = 0; round < 2; round++) {
      for (int i = 0; i < dueMillis.length; i++) {
        dueMillis[i] = now() + 33_000;
        String path = "/v1/clients/job-" + i + "/beat?interval=30s&grace=3s&exit=0";
        URI uri = URI.create(cluster.nodes().get(i % 3).ports().url() + path);
        var run = HttpRequest.newBuilder(uri).PUT(HttpRequest.BodyPublishers.noBody()).build();
        assertEquals(2, http.send(run, BodyHandlers.discarding()).statusCode() / 100, path);
      }
      Thread.sleep(1_000);
    }
    cluster.nodes().forEach(cluster::kill);
    for (DemoNode node : cluster.nodes()) {
      node.process().end(LIMIT);
    }
    cluster.restart(cluster.nodes());
    long lateMillis = 0;
    for (int i = 0; i < dueMillis.length; i++) {
      ObservedVerdict death = awaitDeath("job-" + i, cluster.nodes());
      assertTrue(death.event().atMillis() >= dueMillis[i], "too early: " + death);
      lateMillis = Math.max(lateMillis, death.readMillis() - dueMillis[i]);
    }
    claims.atMost(
        "delay of DEAD for an overdue job after all nodes are killed", 1_000, "ms", lateMillis);
  }

  @Test
  void shouldTakeOverTheBroker() throws Exception {
    assumeTrue(Files.isExecutable(Path.of(MOSQUITTO)), "this machine has no " + MOSQUITTO);
    int port = Ports.freePort();
    var settings =
        List.of(
            "mqtt.broker.url=mqtt://" + NodePorts.HOST + ":" + port,
            "mqtt.broker.topics=beat/{id} interval=1s",
            "mqtt.broker.will-topics=will/{id}");
    start(ImageJvmOptions.cluster(claims.seed()).withSettings(settings));
    cluster.startChild("broker", List.of(MOSQUITTO, "-p", "" + port), line -> {});
    awaitConnectedNode();
    ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    List<Socket> devices = new ArrayList<>();
    try {
      while (devices.size() < 100) {
        devices.add(startDevice(devices.size(), port, timer));
      }
      Thread.sleep(3_000); // the estimates warm up
      awaitAlive(devices.size());
      DemoNode connected = awaitConnectedNode();
      long killedMillis = cluster.kill(connected);
      connected.process().end(LIMIT);
      awaitConnectedNode();
      claims.atMost(
          "another node connects to the broker after the connected one is killed",
          10_000,
          "ms",
          now() - killedMillis);
      Thread.sleep(1_500); // the new connection hears each device
      timeLastWills(devices.subList(0, VICTIMS));
    } finally {
      timer.shutdownNow();
      for (Socket device : devices) {
        device.close();
      }
    }
  }

  private void timeLastWills(List<Socket> victims) throws Exception {
    long killedMillis = now();
    for (Socket victim : victims) {
      victim.close();
    }
    for (int i = 0; i < victims.size(); i++) {
      for (DemoNode node : cluster.nodesUp()) {
        ObservedVerdict death = awaitDeath("device-" + i, List.of(node));
        assertTrue(death.event().atMillis() >= killedMillis, "too early: " + death);
      }
    }
    claims.atMost(
        "time to DEAD for a killed device with a last will", 5_000, "ms", now() - killedMillis);
  }

  /** Connects with a last will, and publishes every second until the socket is closed. */
  private static Socket startDevice(int number, int port, ScheduledExecutorService timer)
      throws IOException {
    String id = "device-" + number;
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    byte[] header = {Mqtt.V311, Mqtt.CLEAN | Mqtt.WILL, 0, 60};
    byte[] will = Mqtt.string("will/" + id);
    send(socket, 0x10, Mqtt.string("MQTT"), header, Mqtt.string(id), will, Mqtt.string("Offline"));
    Runnable publish = () -> send(socket, 0x30, Mqtt.string("beat/" + id), "21.5".getBytes(UTF_8));
    var _ = timer.scheduleAtFixedRate(publish, 10L * number, 1_000, TimeUnit.MILLISECONDS);
    return socket;
  }

  private static void send(Socket socket, int type, byte[]... parts) {
    try {
      socket.getOutputStream().write(Mqtt.packet(type, parts));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private DemoNode awaitConnectedNode() throws InterruptedException {
    List<DemoNode> connected = new ArrayList<>();
    await(
        "a node connects to the broker",
        LIMIT,
        () -> {
          for (DemoNode node : cluster.nodesUp()) {
            try {
              if (node.api().metrics().contains("\nphial_broker_connected 1")) {
                connected.add(node);
              }
            } catch (IOException e) {
              // A busy node may miss one request. Ask again.
            }
          }
          return !connected.isEmpty();
        });
    return connected.get(0);
  }

  private void awaitAlive(int count) throws InterruptedException {
    NodeApi api = cluster.node("n1").api();
    await("all clients are ALIVE", LIMIT, () -> api.count("ALIVE").orElse(0) == count);
  }

  /** Returns the first DEAD of a client that one of these nodes prints. */
  private ObservedVerdict awaitDeath(String id, List<DemoNode> nodes) throws InterruptedException {
    List<String> ids = nodes.stream().map(DemoNode::id).toList();
    return cluster
        .verdicts()
        .await(
            s -> ids.contains(s.observer()) && s.event().id().equals(id) && isDead(s.event()),
            LIMIT)
        .orElseThrow(() -> new AssertionError(nodes + " did not report " + id + " DEAD"));
  }
}
