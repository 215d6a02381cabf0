package io.phial.chaos.broker;

import io.phial.chaos.claim.Claim;
import io.phial.chaos.job.Scrape;
import io.phial.chaos.job.Sheet;
import io.phial.client.Phial;
import io.phial.core.registry.Transport;
import io.phial.demo.ClientRow;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoException;
import io.phial.demo.DemoNode;
import io.phial.demo.Sighting;
import io.phial.harness.Poll;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Kills devices, kills the node that holds the connection, and restarts the broker. Devices with an
 * odd number have a last will. In a full run, the nodes must learn the interval of half the
 * devices.
 */
final class BrokerScript implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final Pattern CONNECTED = Pattern.compile("^phial_broker_connected");
  private static final int VICTIMS = 4;

  /** Longer than the four silent intervals that a client is allowed. */
  private static final int AWAY_INTERVALS = 5;

  private final Sheet sheet;
  private final Duration interval;
  private final Mosquitto broker;
  private final DemoCluster cluster;
  private final StatusAudit audit;
  private final List<Device> devices = new ArrayList<>();
  private final List<Phial> udpClients = new ArrayList<>();
  private final List<Thread> threads = new ArrayList<>();
  private int nextWithWill = 1;
  private long willMillisMax;

  BrokerScript(boolean quick, long seed, Sheet sheet) throws IOException {
    this.sheet = sheet;
    interval = Duration.ofSeconds(quick ? 1 : 10);
    broker = new Mosquitto("broker", "");
    cluster =
        new DemoCluster(
            ClusterSpec.defaults()
                .withSeed(seed)
                .withSettings(
                    List.of(
                        "mqtt.broker.url=mqtt://" + broker.hostAndPort(),
                        "mqtt.broker.topics=zigbee2mqtt/{id},tele/{id}/SENSOR interval="
                            + interval.toSeconds()
                            + "s",
                        "mqtt.broker.will-topics=tele/{id}/LWT")));
    audit = new StatusAudit(cluster);
    for (int i = 0; i < (quick ? 100 : 1_000); i++) {
      String id = "device-" + i;
      devices.add(
          new Device(
              id, quick || i % 4 < 2 ? "tele/" + id + "/SENSOR" : "zigbee2mqtt/" + id, i % 2 == 1));
    }
  }

  void play() throws IOException, InterruptedException {
    cluster.start();
    broker.start(cluster);
    Mosquitto bridge = broker.bridged();
    bridge.start(cluster);
    audit.brokerStarted(broker);
    StatusAudit.Subscriber direct = audit.subscribe("direct", broker);
    StatusAudit.Subscriber bridged = audit.subscribe("bridged", bridge);
    await("a node connects to the broker", () -> holder().isPresent());
    threads.add(new Thread(this::publish, "devices"));
    threads.add(new Thread(audit, "status-audit"));
    threads.forEach(Thread::start);

    killDevices();
    killHolder();
    long position = cluster.verdicts().position();
    List<Device> unseen = devices.subList(devices.size() - 4, devices.size() - 2);
    long restarted = restartBroker(unseen);
    StatusAudit.Subscriber late = audit.subscribe("late", broker);
    StatusAudit.Subscriber lateBridged = audit.subscribe("late-bridged", bridge);
    watchAfterFault(unseen, restarted);
    put(BrokerArea.RESTART_FALSE, falseDeaths(position));
    put(BrokerArea.WRONG, wrongVerdicts());
    sheet.put(BrokerArea.WILL, willMillisMax);
    put(BrokerArea.DIRECT, direct.differences());
    put(BrokerArea.BRIDGED, bridged.differences());
    List<String> differences = new ArrayList<>(late.differences());
    differences.addAll(lateBridged.differences());
    put(BrokerArea.LATE, differences);
  }

  /** Spreads the devices' messages evenly over the interval, until interrupted. */
  private void publish() {
    long dueNanos = System.nanoTime();
    try {
      while (true) {
        for (Device device : devices) {
          dueNanos += interval.toNanos() / devices.size();
          Thread.sleep(Math.max(0, dueNanos - System.nanoTime()) / 1_000_000);
          device.publish(broker.address());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Times each silent death from the last beat, because the clients beat at different moments. */
  private void killDevices() throws InterruptedException {
    for (int i = 0; i < VICTIMS; i++) {
      udpClients.add(
          Phial.builder()
              .id("udp-" + i)
              .nodes(cluster.nodes().stream().map(node -> node.ports().udpEndpoint()).toList())
              .transport(Transport.UDP)
              .interval(interval)
              .connect());
    }
    // Learning an interval takes three pauses.
    Thread.sleep(3 * interval.toMillis() + 1_000);
    await("all devices are ALIVE", () -> wrongVerdicts().isEmpty());
    for (int i = 0; i < VICTIMS; i++) {
      devices.get(2 * i).kill();
    }
    Map<String, Long> lastBeats = killUdpClients();
    killWithWill();
    long deviceMillis = 0;
    long udpMillis = 0;
    for (int i = 0; i < VICTIMS; i++) {
      Device device = devices.get(2 * i);
      deviceMillis = Math.max(deviceMillis, millisToDeath(device.id(), device.publishedMillis()));
    }
    for (Map.Entry<String, Long> last : lastBeats.entrySet()) {
      udpMillis = Math.max(udpMillis, millisToDeath(last.getKey(), last.getValue()));
    }
    sheet.put(BrokerArea.SILENT, deviceMillis - udpMillis);
  }

  /** Kills each UDP client just after its next beat, and returns the times by id. */
  private Map<String, Long> killUdpClients() throws InterruptedException {
    Map<String, Long> beats = new HashMap<>();
    Map<String, Long> killed = new HashMap<>();
    await(
        "all UDP clients beat",
        () -> {
          for (ClientRow row :
              cluster.nodesUp().get(0).api().clients("udp-", VICTIMS).orElse(List.of())) {
            Long before = beats.put(row.id(), row.beats());
            if (before != null && row.beats() > before) {
              killed.put(row.id(), System.currentTimeMillis());
              udpClients.stream()
                  .filter(client -> client.id().equals(row.id()))
                  .forEach(Phial::abandon);
            }
          }
          return killed.size() == VICTIMS;
        });
    return killed;
  }

  private void killWithWill() throws InterruptedException {
    List<Device> victims = new ArrayList<>();
    for (int i = 0; i < VICTIMS; i++) {
      victims.add(devices.get(nextWithWill));
      nextWithWill += 2;
    }
    long killed = System.currentTimeMillis();
    victims.forEach(Device::kill);
    for (Device victim : victims) {
      willMillisMax = Math.max(willMillisMax, millisToDeath(victim.id(), killed));
    }
  }

  private void killHolder() throws InterruptedException {
    DemoNode holder =
        holder().orElseThrow(() -> new DemoException("no node is connected to the broker"));
    long killed = cluster.kill(holder);
    sheet.note("killed " + holder + " at " + killed);
    List<Device> unseen = devices.subList(devices.size() - 2, devices.size());
    unseen.forEach(Device::kill);
    await(
        "another node connects to the broker",
        () -> holder().filter(node -> !node.equals(holder)).isPresent());
    sheet.put(BrokerArea.TAKEOVER, System.currentTimeMillis() - killed);
    watchAfterFault(unseen, killed);
    put(BrokerArea.TAKEOVER_FALSE, falseDeaths(0));
  }

  /** Kills the given devices while the broker is away. Returns the time of its restart. */
  private long restartBroker(List<Device> unseen) throws IOException, InterruptedException {
    audit.brokerStops();
    broker.stop();
    sheet.note("stopped the broker at " + System.currentTimeMillis());
    Thread.sleep(AWAY_INTERVALS * interval.toMillis());
    Map<String, ClientRow> rows = rows();
    List<String> wrong = new ArrayList<>();
    for (Device device : devices) {
      ClientRow row = rows.get(device.id());
      boolean excused =
          row != null && row.verdict().equals("UNKNOWN") && row.reason().contains("broker");
      if (!device.isKilled() && !excused) {
        wrong.add(device.id() + " is " + row);
      }
    }
    put(BrokerArea.AWAY, wrong);
    unseen.forEach(Device::kill);
    long restarted = System.currentTimeMillis();
    broker.start(cluster);
    audit.brokerStarted(broker);
    await("a node reconnects to the broker", () -> holder().isPresent());
    return restarted;
  }

  /** Waits until the devices that died unseen are DEAD. False verdicts would be due by then. */
  private void watchAfterFault(List<Device> unseen, long sinceMillis) throws InterruptedException {
    Thread.sleep(interval.toMillis() * 3 / 2);
    killWithWill();
    for (Device device : unseen) {
      millisToDeath(device.id(), sinceMillis);
    }
    long end = System.currentTimeMillis() + StatusAudit.LAG_MILLIS_MAX + 1_000;
    await("all subscribers are connected and compared", () -> audit.comparedAllAfter(end));
  }

  /** Returns the time until the last node reported the client DEAD. */
  private long millisToDeath(String id, long sinceMillis) throws InterruptedException {
    long millis = 0;
    for (DemoNode node : cluster.nodesUp()) {
      Optional<Sighting> death =
          cluster
              .verdicts()
              .await(
                  s ->
                      s.observer().equals(node.id())
                          && s.event().id().equals(id)
                          && s.event().to().equals("DEAD")
                          && s.event().atMillis() >= sinceMillis,
                  LIMIT);
      if (death.isEmpty()) {
        throw new DemoException(node + " did not report " + id + " DEAD: " + rows().get(id));
      }
      millis = Math.max(millis, death.get().readMillis() - sinceMillis);
    }
    sheet.note(id + " was DEAD after " + millis + " ms");
    return millis;
  }

  private List<String> falseDeaths(long position) {
    Map<String, Sighting> deaths = new HashMap<>();
    cluster.verdicts().since(position).stream()
        .filter(s -> s.event().to().equals("DEAD"))
        .forEach(s -> deaths.putIfAbsent(s.event().id(), s));
    List<String> wrong = new ArrayList<>();
    for (Device device : devices) {
      Sighting death = deaths.get(device.id());
      if (death != null
          && (!device.isKilled() || death.event().atMillis() < device.publishedMillis())) {
        wrong.add(death.toString());
      }
    }
    return wrong;
  }

  private List<String> wrongVerdicts() throws InterruptedException {
    Map<String, ClientRow> rows = rows();
    List<String> wrong = new ArrayList<>();
    for (Device device : devices) {
      ClientRow row = rows.get(device.id());
      String expected = device.isKilled() ? "DEAD" : "ALIVE";
      if (row == null || !row.verdict().equals(expected)) {
        wrong.add(device.id() + " should be " + expected + ", but is " + row);
      }
    }
    return wrong;
  }

  private Map<String, ClientRow> rows() throws InterruptedException {
    Map<String, ClientRow> rows = new HashMap<>();
    await(
        "the API lists clients",
        () -> {
          cluster.nodesUp().get(0).api().clients().ifPresent(rows::putAll);
          return !rows.isEmpty();
        });
    return rows;
  }

  private Optional<DemoNode> holder() throws InterruptedException {
    for (DemoNode node : cluster.nodesUp()) {
      try {
        if (Scrape.of(node.ports().url()).sum(CONNECTED) > 0) {
          return Optional.of(node);
        }
      } catch (IOException e) {
        // The node was just killed.
      }
    }
    return Optional.empty();
  }

  private void put(Claim claim, List<String> faults) {
    sheet.put(claim, faults.size());
    if (!faults.isEmpty()) {
      sheet.note(claim.text() + " (logs in " + cluster.keepLogs().orElseThrow() + "):");
      faults.stream().limit(5).forEach(fault -> sheet.note("  " + fault));
    }
  }

  private static void await(String what, Poll.Question question) throws InterruptedException {
    if (!Poll.until(LIMIT, question)) {
      throw new DemoException("condition not met within " + LIMIT.toSeconds() + " s: " + what);
    }
  }

  @Override
  public void close() {
    threads.forEach(Thread::interrupt);
    udpClients.forEach(Phial::abandon);
    devices.forEach(Device::kill);
    cluster.close();
  }
}
