package io.phial.chaos.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.chaos.clients.Program;
import io.phial.chaos.job.ClusterSuite;
import io.phial.chaos.job.ImageJvm;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.demo.ClientRow;
import io.phial.demo.DemoNode;
import io.phial.demo.Sighting;
import io.phial.demo.VerdictEvent;
import io.phial.harness.ChildProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Three nodes monitor 100 devices that publish through Mosquitto every second. Devices with an odd
 * number have a last will.
 */
@ClaimSuite
@Tag("broker")
class BrokerClaims extends ClusterSuite {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final int VICTIMS = 4;

  private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(2);
  private final List<Device> devices = new ArrayList<>();

  private Mosquitto broker;

  private ChildProcess brokerProcess;

  private int nextWithWill = 1;

  @BeforeAll
  void startBrokerAndDevices() throws Exception {
    Program.assumeInstalled(Mosquitto.PROGRAM);
    broker = Mosquitto.onFreePort();
    List<String> settings =
        List.of(
            "mqtt.broker.url=mqtt://" + broker.hostAndPort(),
            "mqtt.broker.topics=tele/{id}/SENSOR interval=%ss".formatted(INTERVAL.toSeconds()),
            "mqtt.broker.will-topics=tele/{id}/LWT");
    start(ImageJvm.cluster(claims.seed()).withSettings(settings));
    brokerProcess = broker.start(cluster);
    awaitConnectedNode();
    startDevices(100);
    Thread.sleep(3_000); // the estimates warm up
    await("all devices are ALIVE", LIMIT, () -> wrongVerdicts().isEmpty());
  }

  /** Spreads the devices' messages evenly over the interval. */
  @SuppressWarnings("FutureReturnValueIgnored") // A device that stops shows as a wrong verdict.
  private void startDevices(int count) {
    long period = INTERVAL.toMillis();
    for (int i = 0; i < count; i++) {
      String id = "device-" + i;
      String topic = "tele/" + id + "/SENSOR";
      Device device = new Device(id, topic, i % 2 == 1);
      devices.add(device);
      Runnable publish = () -> device.publish(broker.address());
      threads.scheduleAtFixedRate(publish, period * i / count, period, TimeUnit.MILLISECONDS);
    }
  }

  @AfterAll
  void stopClients() {
    threads.shutdownNow();

    devices.forEach(Device::kill);
  }

  @Test
  void killedNodeThenRestartedBroker() throws Exception {
    DemoNode holder = awaitConnectedNode();
    long killed = cluster.kill(holder);
    List<Device> unseen = devices.subList(devices.size() - 2, devices.size());
    unseen.forEach(Device::kill);
    assertTrue(holder.process().awaitExit(LIMIT), holder + " did not exit");
    awaitConnectedNode();
    long takeover = now() - killed;
    claims.atMost(
        "another node connects after the connected one is killed", 10_000, "ms", takeover);
    watchAfterFault(unseen, killed);
    restartBroker();
    none(
        "false DEADs when the connected node is killed and the broker restarts",
        "devices",
        falseDeaths());
    await("all devices have the right verdict", LIMIT, () -> wrongVerdicts().isEmpty());
  }

  private void restartBroker() throws IOException, InterruptedException {

    // On SIGTERM, Mosquitto publishes the last wills of all its clients.
    brokerProcess.terminate();
    assertTrue(brokerProcess.awaitExit(Mosquitto.LIMIT), "Mosquitto did not exit");
    // This is longer than the four silent intervals that a client is allowed.
    Thread.sleep(5 * INTERVAL.toMillis());
    assertEquals(
        List.of(),
        devicesNot((device, row) -> device.isKilled() || isExcused(row)),
        "devices that are not UNKNOWN because of the broker");
    List<Device> unseen = devices.subList(devices.size() - 4, devices.size() - 2);
    unseen.forEach(Device::kill);
    long restarted = now();
    brokerProcess = broker.start(cluster);
    awaitConnectedNode();

    watchAfterFault(unseen, restarted);
  }

  private static boolean isExcused(ClientRow row) {
    return row.verdict().equals("UNKNOWN") && row.reason().contains("broker");
  }

  private void killDevicesWithWill() throws InterruptedException {
    List<Device> victims =
        IntStream.range(0, VICTIMS).mapToObj(i -> devices.get(nextWithWill + 2 * i)).toList();
    nextWithWill += 2 * VICTIMS;
    long killed = now();
    victims.forEach(Device::kill);
    long millis = millisToDeath(victims, device -> killed);
    claims.atMost("time to DEAD for a killed device with a last will", 5_000, "ms", millis);
  }

  /** Waits until the devices that died unseen are DEAD. False verdicts would be due by then. */
  private void watchAfterFault(List<Device> unseen, long sinceMillis) throws InterruptedException {
    Thread.sleep(INTERVAL.toMillis() * 3 / 2);
    killDevicesWithWill();
    millisToDeath(unseen, device -> sinceMillis);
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
  private List<VerdictEvent> falseDeaths() {
    List<VerdictEvent> deaths = verdictsSince(0, ClusterSuite::isDead);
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
