package io.phial.chaos.view;

import static io.phial.demo.VerdictEvent.NODE;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.phial.chaos.job.ClusterSuite;
import io.phial.chaos.job.ImageJvm;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.demo.DemoNode;
import io.phial.demo.VerdictEvent;
import io.phial.harness.Poll;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Three nodes with 1,000 UDP clients lose their store, and then one node. */
@ClaimSuite
@Tag("view")
class ViewClaims extends ClusterSuite {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final Duration INTERVAL = Duration.ofSeconds(2);
  private static final int CLIENTS = 1_000;

  /** Settings for reading the event stream repeatedly. */
  private static final List<String> SETTINGS =
      List.of("http.query-timeout=10s", "http.event-keep-alive=1s");

  private final List<AutoCloseable> faults = new ArrayList<>();
  private Load load;

  /** The node that answers all queries. */
  private DemoNode witness;

  @BeforeAll
  void startLoad() throws Exception {
    start(ImageJvm.cluster(claims.seed(), ThreadsPaused.JVM_OPTION).withSettings(SETTINGS));
    // The events of a mass takeover would evict the ones we need.
    cluster.verdicts().keepOnly(s -> s.event().kind().equals(NODE) || isDead(s.event()));
    witness = cluster.node("n1");
    load = new Load(cluster, CLIENTS, INTERVAL);
    await("all clients are registered", LIMIT, () -> load.number("registered") == CLIENTS);
    awaitAllAlive();
    Thread.sleep(3 * INTERVAL.toMillis()); // the estimates warm up
  }

  @Test
  @Order(1)
  void hungHazelcast() throws Exception {
    String lastId = EventFeed.read(witness, "0").lastId();
    for (DemoNode node : cluster.nodes()) {
      faults.add(ThreadsPaused.suspend(node.process().pid(), "hz."));
    }
    long at = now();
    Set<String> killed = load.kill();
    Poll.until(
        LIMIT,
        () ->
            verdictsSince(0, ClusterSuite::isDead).stream()
                .map(VerdictEvent::id)
                .toList()
                .containsAll(killed));
    // The same 15 intervals as for a killed UDP client in a healthy cluster.
    claims.atMost("time to DEAD (2 s interval) while Hazelcast hangs", 30_000, "ms", now() - at);
    heal();
    Poll.until(LIMIT, () -> loggedDeaths(lastId).containsAll(killed));
    Thread.sleep(5_000); // waits for duplicates
    List<String> logged = loggedDeaths(lastId);
    none(
        "events lost or doubled while Hazelcast hangs",
        "verdicts",
        killed.stream().filter(id -> Collections.frequency(logged, id) != 1).toList());
  }

  @Test
  @Order(2)
  void killedNode() throws Exception {
    DemoNode node = cluster.node("n3");
    long at = cluster.kill(node);
    // Wait for the new view first. Counting earlier would block on the lost node.
    awaitNoSlots(node);
    awaitAllAlive();
    claims.atMost(
        "takeover of a killed node (1,000 clients, 2 s interval)",
        2,
        "intervals",
        (double) (now() - at) / INTERVAL.toMillis());
  }

  @Override
  protected void afterTests() {
    none(
        "false DEADs while Hazelcast hangs and a node dies",
        "verdicts",
        verdictsSince(0, this::isFalseDead));
  }

  /** Ends every fault, even if one of them cannot be ended. */
  @AfterEach
  void heal() {
    List<AutoCloseable> active = List.copyOf(faults);
    faults.clear();
    assertAll(active.stream().map(fault -> fault::close));
  }

  private List<String> loggedDeaths(String afterId) throws InterruptedException {
    return EventFeed.read(witness, afterId)
        .with("to", "DEAD")
        .map(e -> e.path("id").asText())
        .toList();
  }

  private void awaitAllAlive() throws InterruptedException {
    await("all living clients are ALIVE", LIMIT, () -> load.areAllAlive(witness.api()));
  }

  private void awaitNoSlots(DemoNode node) throws InterruptedException {
    await(
        node + " has no slots",
        LIMIT,
        () -> {
          List<String> owners = witness.api().owners();
          return !owners.isEmpty() && !owners.contains(node.id());
        });
  }
}
