package io.phial.chaos.view;

import static io.phial.demo.VerdictEvent.CLIENT;
import static io.phial.demo.VerdictEvent.NODE;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.chaos.job.ClusterSuite;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.core.placement.Slots;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoNode;
import io.phial.demo.NodesView;
import io.phial.harness.Poll;
import io.phial.harness.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Slots, takeovers and the event log, with four node processes and many UDP clients. */
@ClaimSuite
@Tag("view")
class ViewClaims extends ClusterSuite {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  /** Settings for reading the event stream repeatedly. The log keeps its default size. */
  private static final List<String> SETTINGS =
      List.of("http.query-timeout=10s", "http.event-keep-alive=1s", "clients.max=1000000");

  private final List<AutoCloseable> faults = new ArrayList<>();
  private Duration interval;
  private Load load;
  private long loadedPosition;

  /** The node that is never hurt and answers all queries. */
  private DemoNode witness;

  /** The node that leaves and returns. */
  private DemoNode guest;

  /** Drains the fourth node, loads the other three, and lets the fourth join again. */
  @BeforeAll
  void drainLoadAndJoin() throws Exception {
    ClusterSpec spec =
        ClusterSpec.defaults().withNodes(4).withSeed(claims.seed()).withSettings(SETTINGS);
    start(
        claims.isQuick()
            ? spec
            : spec.withJvmArgs("-Xms768m", "-Xmx768m", ThreadsPaused.JVM_OPTION));
    // The events of a mass takeover would evict the ones we need.
    cluster.verdicts().keepOnly(s -> s.event().kind().equals(NODE) || isDead(s.event()));
    witness = cluster.node("n1");
    guest = cluster.node("n4");

    List<String> ofFour = owners();
    cluster.leave(guest);
    awaitSlots(guest, false);
    long foreign = movedSince(ofFour).filter(owner -> !owner.equals(guest.id())).count();
    claims.none("slots of other nodes that move when a node drains", "slots", foreign);

    startLoad(claims.isQuick() ? 5_000 : 100_000);

    List<String> ofThree = owners();
    restartGuest();
    double percent = 100.0 * movedSince(ofThree).count() / Slots.COUNT;
    claims.atMost("slots that move when a fourth node joins", 30, "%", percent);
    awaitAllAlive(LIMIT);
  }

  private void startLoad(int clients) throws Exception {
    interval = Duration.ofSeconds(claims.isQuick() ? 2 : 10);
    load = new Load(cluster, clients, interval);
    Duration limit = LIMIT.plusMillis(clients / 2L);
    await("all clients are registered", limit, () -> load.number("registered") == clients);
    awaitAllAlive(limit);
    DoubleSummaryStatistics held = new DoubleSummaryStatistics();
    for (DemoNode node : cluster.nodesUp()) {
      held.accept(metric(node, "^phial_clients(\\{.*)?$"));
    }
    double ratio = held.getMax() / held.getAverage();
    claims.atMost(
        "clients on the busiest of three nodes, relative to the mean", 1.25, "times", ratio);
    loadedPosition = cluster.verdicts().position();
  }

  @Test
  @Order(1)
  @Tag(ClaimSuite.SLOW)
  void drainedNode() throws Exception {
    timeTakeover("SIGTERM of a node", guest, cluster.leave(guest));
    restartGuest();
    awaitAllAlive(LIMIT);
  }

  @Test
  @Order(2)
  void killedNode() throws Exception {
    restartGuest();
    timeTakeover("SIGKILL of a node", guest, cluster.kill(guest));
  }

  @Test
  @Order(3)
  @Tag(ClaimSuite.SLOW)
  void hungNode() throws Exception {
    DemoNode node = cluster.node("n3");
    cluster.pause(node);
    faults.add(() -> cluster.resume(node));
    await("the hung node is DEAD", LIMIT, () -> isInState(node, "DEAD"));
    timeTakeover("declaring a hung node (SIGSTOP) DEAD", node, now());
    heal();
    awaitSlots(node, true);
    awaitAllAlive(LIMIT);
  }

  /** Drops Hazelcast's packets without affecting gossip or clients. */
  @Test
  @Order(4)
  @Tag(ClaimSuite.SLOW)
  void blockedHazelcast() throws Exception {
    int exitCode = Tool.attempt(LIMIT, List.of("iptables", "-w", "5", "-S", "INPUT")).exitCode();
    assumeTrue(exitCode == 0, "iptables may not be used here");
    outage(
        "Hazelcast traffic is blocked",
        node -> {
          for (String side : List.of("--dport", "--sport")) {
            String rule =
                " INPUT -i lo -p tcp " + side + " " + node.ports().hazelcast() + " -j DROP";
            Tool.run(("iptables -w 5 -I" + rule).split(" "));
            faults.add(() -> Tool.run(("iptables -w 5 -D" + rule).split(" ")));
          }
        });
  }

  @Test
  @Order(5)
  @Tag(ClaimSuite.SLOW)
  void hungHazelcast() throws Exception {
    outage(
        "Hazelcast hangs",
        node -> {
          if (node.isUp()) {
            faults.add(ThreadsPaused.suspend(node.process().pid(), "hz."));
          }
        });
  }

  @Test
  @Order(6)
  @Tag(ClaimSuite.SLOW)
  void twoKilledNodes() throws Exception {
    restartGuest();
    awaitAllAlive(LIMIT);
    // Allow time to write the records with their new owners and replicate them twice.
    Thread.sleep(15_000);
    long before = load.number("registrations");
    cluster.kill(guest);
    cluster.kill(cluster.node("n3"));
    awaitSlots(guest, false);
    awaitSlots(cluster.node("n3"), false);
    awaitAllAlive(LIMIT.multipliedBy(2));
    Thread.sleep(2 * interval.toMillis());
    long again = load.number("registrations") - before;
    claims.none(
        "clients that had to register again after two of four nodes were killed", "clients", again);
  }

  /** Ends every fault, even if one of them cannot be ended. */
  @AfterEach
  void heal() {
    List<AutoCloseable> active = List.copyOf(faults);
    faults.clear();
    assertAll(active.stream().map(fault -> fault::close));
  }

  @Override
  protected void afterTests() throws IOException {
    none(
        "DEAD verdicts for healthy clients",
        "verdicts",
        verdictsSince(loadedPosition, e -> e.kind().equals(CLIENT) && isFalseDead(e)));
    List<String> blocked = new ArrayList<>();
    for (String name : List.of("n1", "n2", "n3", "n4", "bench")) {
      Files.readAllLines(cluster.logs().resolve(name + ".log")).stream()
          .filter(line -> line.contains("has been blocked for"))
          // The workers of the clustered event bus wait for Hazelcast while it hangs.
          .filter(line -> !line.contains("vert.x-worker-thread"))
          // SIGSTOP in the middle of a task yields one warning for the whole pause. A real block
          // still counts: Vert.x reports it every second, from 2 s on.
          .filter(line -> !line.matches(".*blocked for \\d{5,} ms.*"))
          .forEach(line -> blocked.add(name + ": " + line));
    }
    none("blocked event loop warnings in the node logs", "lines", blocked);
  }

  /** Takes Hazelcast from a node, and adds the way back to {@link #faults}. */
  private interface HazelcastFault {
    void inject(DemoNode node) throws Exception;
  }

  /** A minute without Hazelcast, in which clients beat and some of them die. */
  private void outage(String cause, HazelcastFault fault) throws Exception {
    String lastId = EventFeed.read(witness, "0").lastId();
    Map<Long, Double> heaps = new HashMap<>();
    for (DemoNode node : cluster.nodesUp()) {
      heaps.put(node.process().pid(), Jcmd.liveMegabytes(node.process().pid()));
    }
    for (DemoNode node : cluster.nodes()) {
      fault.inject(node);
    }
    long beats = load.number("beats");
    long acks = load.number("acknowledged");
    long at = now();
    Set<String> killed = new HashSet<>(load.kill());
    Thread.sleep(10_000);
    killed.addAll(load.kill());
    Thread.sleep(50_000);
    double percent =
        100.0 * (load.number("acknowledged") - acks) / Math.max(1, load.number("beats") - beats);
    claims.atLeast("share of beats acknowledged while " + cause, 99, "%", percent);
    none(
        "killed clients not declared DEAD in time while " + cause,
        "clients",
        notDead(killed, at, now()));
    double growth = 0;
    for (Map.Entry<Long, Double> heap : heaps.entrySet()) {
      growth = Math.max(growth, Jcmd.liveMegabytes(heap.getKey()) - heap.getValue());
    }
    claims.atMost("heap growth per node while " + cause, 32, "MB", growth);

    heal();
    Poll.until(Duration.ofMinutes(2), () -> loggedDeaths(lastId).containsAll(killed));
    // Duplicates would appear when the Hazelcast partitions merge.
    Thread.sleep(20_000);
    List<String> logged = loggedDeaths(lastId);
    none(
        "verdicts issued while " + cause + " that the event log loses or duplicates",
        "verdicts",
        killed.stream().filter(id -> Collections.frequency(logged, id) != 1).toList());
  }

  private List<String> loggedDeaths(String afterId) throws InterruptedException {
    return EventFeed.read(witness, afterId)
        .with("to", "DEAD")
        .map(e -> e.path("id").asText())
        .toList();
  }

  private void timeTakeover(String since, DemoNode node, long sinceMillis)
      throws InterruptedException {
    // Wait for the new view first. Counting earlier would block on the lost node.
    awaitSlots(node, false);
    awaitAllAlive(LIMIT);
    String text = "time from " + since + " until all its clients are ALIVE on other nodes";
    claims.atMost(text, 2, "intervals", (double) (now() - sinceMillis) / interval.toMillis());
  }

  private Set<String> notDead(Set<String> ids, long fromMillis, long untilMillis) {
    Set<String> left = new HashSet<>(ids);
    verdictsSince(0, e -> isDead(e) && e.atMillis() >= fromMillis && e.atMillis() <= untilMillis)
        .forEach(death -> left.remove(death.id()));
    return left;
  }

  private void restartGuest() throws IOException, InterruptedException {
    if (!guest.isUp()) {
      assertTrue(guest.process().awaitExit(LIMIT), guest + " did not exit");
      cluster.restart(guest);
      awaitSlots(guest, true);
    }
  }

  private void awaitAllAlive(Duration limit) throws InterruptedException {
    await("all living clients are ALIVE", limit, () -> load.areAllAlive(witness.api()));
  }

  private void awaitSlots(DemoNode node, boolean hasSlots) throws InterruptedException {
    await(
        node + (hasSlots ? " has slots" : " has no slots"),
        LIMIT,
        () -> {
          List<String> owners = witness.api().owners();
          return !owners.isEmpty() && owners.contains(node.id()) == hasSlots;
        });
  }

  /** Returns the former owner of each slot that has moved. */
  private Stream<String> movedSince(List<String> before) throws InterruptedException {
    List<String> after = owners();
    return IntStream.range(0, Slots.COUNT)
        .filter(slot -> !before.get(slot).equals(after.get(slot)))
        .mapToObj(before::get);
  }

  private List<String> owners() throws InterruptedException {
    List<String> owners = witness.api().owners();
    assertEquals(Slots.COUNT, owners.size(), "slots in the view of " + witness);
    return owners;
  }

  private boolean isInState(DemoNode node, String state) throws InterruptedException {
    Optional<NodesView.Row> row = witness.api().nodes().flatMap(view -> view.row(node.id()));
    return row.isPresent() && row.get().state().equals(state);
  }
}
