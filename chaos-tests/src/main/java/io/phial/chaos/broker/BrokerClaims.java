package io.phial.chaos.broker;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.chaos.job.ClusterSuite;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.client.Phial;
import io.phial.demo.ClientRow;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoNode;
import io.phial.demo.NodeApi;
import io.phial.demo.Sighting;
import io.phial.demo.VerdictEvent;
import io.phial.harness.ChildProcess;
import io.phial.harness.Tool;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Three nodes monitor 1,000 devices that publish through Mosquitto every 10 s (quick: 100, every
 * second). Devices with an odd number have a last will. In a full run, the nodes must learn the
 * interval of half the devices.
 */
@ClaimSuite
@Tag("broker")
class BrokerClaims extends ClusterSuite {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final int VICTIMS = 4;

  private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(2);
  private final List<Device> devices = new ArrayList<>();
  private final Map<String, Phial> udpClients = new HashMap<>();
  private Duration interval;
  private Mosquitto broker;
  private Mosquitto bridge;
  private ChildProcess brokerProcess;
  private StatusAudit audit;
  private int nextWithWill = 1;

  @BeforeAll
  void startBrokersAndDevices() throws Exception {
    for (String program : List.of(Mosquitto.PROGRAM, "mosquitto_sub", "mosquitto_pub")) {
      int exitCode = Tool.attempt(LIMIT, List.of(program, "--help")).exitCode();
      assumeTrue(exitCode != 127, "this machine has no " + program);
    }
    interval = Duration.ofSeconds(claims.isQuick() ? 1 : 10);
    broker = Mosquitto.onFreePort("broker");
    List<String> settings =
        List.of(
            "mqtt.broker.url=mqtt://" + broker.hostAndPort(),
            "mqtt.broker.topics=zigbee2mqtt/{id},tele/{id}/SENSOR interval=%ss"
                .formatted(interval.toSeconds()),
            "mqtt.broker.will-topics=tele/{id}/LWT");
    start(ClusterSpec.defaults().withSeed(claims.seed()).withSettings(settings));
    audit = new StatusAudit(cluster);
    startBroker();
    bridge = Mosquitto.onFreePort("bridge");
    bridge.start(
        cluster, "connection phial\naddress " + broker.hostAndPort() + "\ntopic phial/# in");
    audit.subscribe("direct", broker);
    audit.subscribe("bridged", bridge);
    awaitConnectedNode();
    threads.execute(audit);
    startDevices(claims.isQuick() ? 100 : 1_000);
    List<Endpoint> nodes = cluster.nodes().stream().map(n -> n.ports().udpEndpoint()).toList();
    for (int i = 0; i < VICTIMS; i++) {
      Phial.Builder builder = Phial.builder().id("udp-" + i).nodes(nodes).transport(Transport.UDP);
      udpClients.put("udp-" + i, builder.interval(interval).connect());
    }
    // Learning an interval takes three pauses.
    Thread.sleep(3 * interval.toMillis() + 1_000);
    await("all devices are ALIVE", LIMIT, () -> wrongVerdicts().isEmpty());
  }

  private void startBroker() throws IOException, InterruptedException {
    brokerProcess = broker.start(cluster, "");
    audit.brokerStarted(broker);
  }

  /** Spreads the devices' messages evenly over the interval. */
  @SuppressWarnings("FutureReturnValueIgnored") // A device that stops shows as a wrong verdict.
  private void startDevices(int count) {
    long period = interval.toMillis();
    for (int i = 0; i < count; i++) {
      String id = "device-" + i;
      String topic = claims.isQuick() || i % 4 < 2 ? "tele/" + id + "/SENSOR" : "zigbee2mqtt/" + id;
      Device device = new Device(id, topic, i % 2 == 1);
      devices.add(device);
      Runnable publish = () -> device.publish(broker.address());
      threads.scheduleAtFixedRate(publish, period * i / count, period, TimeUnit.MILLISECONDS);
    }
  }

  @AfterAll
  void stopClients() {
    threads.shutdownNow();
    udpClients.values().forEach(Phial::abandon);
    devices.forEach(Device::kill);
  }

  /** Times each silent death from the last beat, because the clients beat at different moments. */
  @Test
  @Order(1)
  void killedDevices() throws Exception {
    List<Device> silent = IntStream.range(0, VICTIMS).mapToObj(i -> devices.get(2 * i)).toList();
    silent.forEach(Device::kill);
    Map<String, Long> lastBeats = killUdpClients();
    killDevicesWithWill();
    claims.atMost(
        "delay of DEAD for a killed device, relative to a UDP client with the same interval",
        1_000,
        "ms",
        millisToDeath(silent, Device::publishedMillis) - millisToDeath(lastBeats));
  }

  @Test
  @Order(2)
  void killedNodeThenRestartedBroker() throws Exception {
    DemoNode holder = awaitConnectedNode();
    long killed = cluster.kill(holder);
    List<Device> unseen = devices.subList(devices.size() - 2, devices.size());
    unseen.forEach(Device::kill);
    assertTrue(holder.process().awaitExit(LIMIT), holder + " did not exit");
    awaitConnectedNode();
    long takeover = now() - killed;
    claims.atMost(
        "another node connects to the broker after the connected node is killed",
        10_000,
        "ms",
        takeover);
    watchAfterFault(unseen, killed);
    none(
        "healthy devices declared DEAD after the connected node is killed",
        "devices",
        falseDeaths(0));

    restartBroker();

    none(
        "healthy or killed devices with the wrong verdict after both faults",
        "devices",
        wrongVerdicts());
    String differ = " that differ from the API 5 s after a change";
    none("statuses at a mosquitto_sub" + differ, "clients", audit.differences("direct"));
    none("statuses behind a connected bridge" + differ, "clients", audit.differences("bridged"));
    none(
        "statuses that differ from the API at a late mosquitto_sub, direct or bridged",
        "clients",
        audit.differences("late", "late-bridged"));
  }

  private void restartBroker() throws IOException, InterruptedException {
    long position = cluster.verdicts().position();
    audit.brokerStops();
    // On SIGTERM, Mosquitto publishes the last wills of all its clients.
    brokerProcess.terminate();
    assertTrue(brokerProcess.awaitExit(Mosquitto.LIMIT), "Mosquitto did not exit");
    // This is longer than the four silent intervals that a client is allowed.
    Thread.sleep(5 * interval.toMillis());
    none(
        "healthy devices not UNKNOWN, with the broker as the reason, while it is away",
        "devices",
        devicesNot((device, row) -> device.isKilled() || isExcused(row)));
    List<Device> unseen = devices.subList(devices.size() - 4, devices.size() - 2);
    unseen.forEach(Device::kill);
    long restarted = now();
    startBroker();
    awaitConnectedNode();
    audit.subscribe("late", broker);
    audit.subscribe("late-bridged", bridge);
    watchAfterFault(unseen, restarted);
    none(
        "healthy devices declared DEAD during and after a restart of the broker",
        "devices",
        falseDeaths(position));
  }

  private static boolean isExcused(ClientRow row) {
    return row.verdict().equals("UNKNOWN") && row.reason().contains("broker");
  }

  /** Kills each UDP client just after its next beat, and returns the times by id. */
  private Map<String, Long> killUdpClients() throws InterruptedException {
    NodeApi api = cluster.nodesUp().get(0).api();
    Map<String, Long> beats = new HashMap<>();
    Map<String, Long> killed = new HashMap<>();
    await(
        "all UDP clients beat",
        LIMIT,
        () -> {
          for (ClientRow row : api.clients("udp-", VICTIMS).orElse(List.of())) {
            Long before = beats.put(row.id(), row.beats());
            if (before != null && row.beats() > before) {
              killed.put(row.id(), now());
              Objects.requireNonNull(udpClients.get(row.id())).abandon();
            }
          }
          return killed.size() == VICTIMS;
        });
    return killed;
  }

  private void killDevicesWithWill() throws InterruptedException {
    List<Device> victims =
        IntStream.range(0, VICTIMS).mapToObj(i -> devices.get(nextWithWill + 2 * i)).toList();
    nextWithWill += 2 * VICTIMS;
    long killed = now();
    victims.forEach(Device::kill);
    long millis = millisToDeath(victims, device -> killed);
    claims.atMost("killed device with a last will declared DEAD on all nodes", 5_000, "ms", millis);
  }

  /** Waits until the devices that died unseen are DEAD. False verdicts would be due by then. */
  private void watchAfterFault(List<Device> unseen, long sinceMillis) throws InterruptedException {
    Thread.sleep(interval.toMillis() * 3 / 2);
    killDevicesWithWill();
    millisToDeath(unseen, device -> sinceMillis);
    long end = now() + StatusAudit.LAG_MILLIS_MAX + 1_000;
    await("all subscribers are connected and compared", LIMIT, () -> audit.comparedAllAfter(end));
  }

  private long millisToDeath(List<Device> victims, Function<Device, Long> sinceMillis)
      throws InterruptedException {
    return millisToDeath(victims.stream().collect(Collectors.toMap(Device::id, sinceMillis)));
  }

  /** Returns the longest time that any node took to report one of these clients DEAD. */
  private long millisToDeath(Map<String, Long> sinceMillisById) throws InterruptedException {
    long millis = 0;
    for (Map.Entry<String, Long> victim : sinceMillisById.entrySet()) {
      String id = victim.getKey();
      long since = victim.getValue();
      Predicate<VerdictEvent> isDeath =
          e -> e.id().equals(id) && isDead(e) && e.atMillis() >= since;
      for (DemoNode node : cluster.nodesUp()) {
        Optional<Sighting> death =
            cluster
                .verdicts()
                .await(s -> s.observer().equals(node.id()) && isDeath.test(s.event()), LIMIT);
        assertTrue(death.isPresent(), node + " did not report " + id + " DEAD");
        millis = Math.max(millis, death.orElseThrow().readMillis() - since);
      }
    }
    return millis;
  }

  /** Returns the first DEAD verdict of each device that was still publishing then. */
  private List<VerdictEvent> falseDeaths(long position) {
    List<VerdictEvent> deaths = verdictsSince(position, ClusterSuite::isDead);
    List<VerdictEvent> wrong = new ArrayList<>();
    for (Device device : devices) {
      deaths.stream()
          .filter(death -> death.id().equals(device.id()))
          .findFirst()
          .filter(death -> !device.isKilled() || death.atMillis() < device.publishedMillis())
          .ifPresent(wrong::add);
    }
    return wrong;
  }

  private List<ClientRow> wrongVerdicts() throws InterruptedException {
    return devicesNot((device, row) -> row.verdict().equals(device.isKilled() ? "DEAD" : "ALIVE"));
  }

  /** Returns the API's rows of the devices that are not as expected. */
  private List<ClientRow> devicesNot(BiPredicate<Device, ClientRow> expected)
      throws InterruptedException {
    Map<String, ClientRow> rows = new HashMap<>();
    await(
        "the API lists clients",
        LIMIT,
        () -> {
          cluster.nodesUp().get(0).api().clients().ifPresent(rows::putAll);
          return !rows.isEmpty();
        });
    List<ClientRow> wrong = new ArrayList<>();
    for (Device device : devices) {
      ClientRow row =
          rows.getOrDefault(device.id(), new ClientRow(device.id(), "absent", "", 0, ""));
      if (!expected.test(device, row)) {
        wrong.add(row);
      }
    }
    return wrong;
  }

  private DemoNode awaitConnectedNode() throws InterruptedException {
    List<DemoNode> connected = new ArrayList<>();
    await(
        "a node connects to the broker",
        LIMIT,
        () -> {
          for (DemoNode node : cluster.nodesUp()) {
            try {
              if (metric(node, "^phial_broker_connected") > 0) {
                connected.add(node);
              }
            } catch (UncheckedIOException e) {
              // A busy node may miss one request. Ask again.
            }
          }
          return !connected.isEmpty();
        });
    return connected.get(0);
  }
}
