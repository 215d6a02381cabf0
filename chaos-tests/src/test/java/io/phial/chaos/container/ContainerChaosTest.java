package io.phial.chaos.container;

import static io.phial.chaos.container.PodCluster.NODES;
import static io.phial.chaos.container.PodCluster.PROGRAM_ID;
import static io.phial.chaos.container.PodCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.dockerjava.api.DockerClient;
import io.phial.client.Phial;
import io.phial.demo.ObservedVerdict;
import io.phial.demo.VerdictEvent;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the charts' pods as containers and injects faults. Each test restores the pods. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(value = 8, unit = TimeUnit.MINUTES)
class ContainerChaosTest {
  private static final Duration FAULT_TIME = Duration.ofSeconds(8);
  private static final String CANARY = "canary-";

  /** The documented freshness limit for agent responses. */
  private static final long FRESH_MILLIS = 250;

  @AutoClose private PodCluster pods;

  @SuppressWarnings("UnusedVariable") // JUnit closes it.
  @AutoClose
  private FileChannel turn;

  private DockerClient docker;

  private long faultMillis;
  private int canaries;

  @BeforeAll
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void start(@TempDir Path dir) throws Exception {
    turn = Engine.awaitTurn();
    pods = new PodCluster("dev", dir);
    docker = Engine.client();
    pods.start();
  }

  @BeforeEach
  void ignoreEarlierVerdicts() {
    faultMillis = System.currentTimeMillis();
  }

  @Test
  void shouldKeepTheImageSmall() {
    assertThat(docker.inspectImageCmd("phial:dev").exec().getSize()).isLessThan(200_000_000L);
  }

  @Test
  @Order(1)
  void shouldNoticeAKilledProgram() throws Exception {
    docker.killContainerCmd(pods.program().getContainerId()).withSignal("KILL").exec();
    awaitProgramDead();
    pods.startProgram();
  }

  @Test
  @Order(2)
  void shouldNoticeAHungProgram() throws Exception {
    assertEquals("service", pods.client(0, PROGRAM_ID).path("profile").asText());
    docker.pauseContainerCmd(pods.program().getContainerId()).exec();
    try {
      awaitProgramDead();
      String reason = pods.client(0, PROGRAM_ID).path("reason").asText();
      assertThat(reason).contains("failed its last");
    } finally {
      docker.unpauseContainerCmd(pods.program().getContainerId()).exec();
    }
    awaitRecovery();
  }

  @Test
  @Order(3)
  void shouldSpareAProgramWhoseAgentRestarts() throws Exception {
    docker.stopContainerCmd(pods.agent().getContainerId()).withTimeout(30).exec();
    Thread.sleep(8_000);
    docker.startContainerCmd(pods.agent().getContainerId()).exec();
    await("the agent registered", () -> pods.askAgent("/v1/self").path("registered").asBoolean());
    killCanary();
    assertThat(verdicts("DEAD")).noneMatch(e -> e.id().equals(PROGRAM_ID));
  }

  @Test
  @Order(4)
  void shouldAnswerWhileAllNodesAreDown() throws Exception {

    int unanswered = 0;
    int unmarked = 0;
    NODES.forEach(i -> docker.pauseContainerCmd(nodeId(i)).exec());
    try {
      long startNanos = System.nanoTime();
      for (long past = 0; past < FAULT_TIME.toNanos(); past = System.nanoTime() - startNanos) {
        JsonNode answer = pods.askAgent("/v1/peers?group=shop/web");
        long age = answer.path("ageMs").asLong();
        if (!answer.at("/peers/0/id").asText().equals(PROGRAM_ID)) {
          unanswered++;
        } else if (age < past / 1_000_000
            || (age > FRESH_MILLIS && !answer.path("stale").asBoolean())) {
          unmarked++;
        }
        Thread.sleep(500);
      }
    } finally {
      NODES.forEach(i -> docker.unpauseContainerCmd(nodeId(i)).exec());
    }
    awaitRecovery();
    assertThat(unanswered).as("unanswered queries").isZero();
    assertThat(unmarked).as("old answers that are not marked stale").isZero();
  }

  @Test
  @Order(5)
  void shouldNoticeAKilledNode() throws Exception {
    docker.killContainerCmd(nodeId(1)).withSignal("KILL").exec();
    awaitNode(1, "DEAD");
    docker.startContainerCmd(nodeId(1)).exec();
    awaitRecovery();
  }

  @Test
  @Order(6)
  void shouldNoticeAHungNode() throws Exception {
    docker.pauseContainerCmd(nodeId(2)).exec();
    try {
      awaitNode(2, "DEAD");
      awaitLogged("phial-2", "UNREACHABLE");
    } finally {
      docker.unpauseContainerCmd(nodeId(2)).exec();
    }
    awaitRecovery();
  }

  @Test
  @Order(7)
  void shouldNoticeADisconnectedNode() throws Exception {
    pods.disconnect(0);
    awaitNode(0, "DEAD");
    pods.reconnect(0);
    awaitRecovery();
  }

  @Test
  @Order(8)
  void shouldBearPacketLoss() throws Exception {
    String all =
        IntStream.rangeClosed(0, PodCluster.PROGRAM)
            .mapToObj(pods::address)
            .collect(Collectors.joining(","));
    Set<String> dead =
        drop(NODES, "! -i lo -s " + all + " -m statistic --mode random --probability 0.3");
    assertThat(dead).isEmpty();
  }

  @Test
  @Order(9)
  void shouldBearAOneWayBlock() throws Exception {
    assertThat(drop(List.of(0), "-s " + pods.address(1))).isEmpty();
  }

  /** Drops matching packets at some nodes. Returns the nodes that a log or an API calls DEAD. */
  private Set<String> drop(List<Integer> nodes, String match) throws Exception {
    Set<String> dead = new TreeSet<>();
    try {
      for (int i : nodes) {
        Engine.onNetworkOf(pods.node(i), "iptables -A INPUT " + match + " -j DROP");
      }
      long startNanos = System.nanoTime();
      killCanary();
      while (System.nanoTime() - startNanos < FAULT_TIME.toNanos()) {
        for (int i : NODES) {
          if (pods.states(i).containsValue("DEAD")) {
            dead.add("a node listed by phial-" + i);
          }
        }
        Thread.sleep(250);
      }
      for (int i : nodes) {
        String rules = Engine.onNetworkOf(pods.node(i), "iptables -L INPUT -v -x -n");
        boolean hasDropped = rules.lines().anyMatch(line -> line.matches(" *[1-9].* DROP .*"));
        assertTrue(hasDropped, "phial-" + i + " dropped no packet: " + rules);
      }
    } finally {
      for (int i : nodes) {
        Engine.onNetworkOf(pods.node(i), "iptables -F INPUT");
      }
    }
    awaitRecovery();
    dead.addAll(deadNodes());
    return dead;
  }

  @Test
  @Order(10)
  void shouldAnswerOnEveryPort(@TempDir Path dir) throws Exception {
    assertThat(EveryPort.silent(dir)).isEmpty();
  }

  private void awaitRecovery() throws Exception {
    pods.awaitReady();
    awaitProgram("ALIVE");
  }

  private String nodeId(int node) {
    return pods.node(node).getContainerId();
  }

  private void awaitProgramDead() throws Exception {
    for (int i : NODES) {
      await("the program DEAD at node " + i, () -> pods.verdict(i, PROGRAM_ID).equals("DEAD"));
    }
  }

  /** Waits until both other nodes see a node in this state. */
  private void awaitNode(int node, String state) throws Exception {
    String id = "phial-" + node;
    for (int other : List.of((node + 1) % 3, (node + 2) % 3)) {
      await(id + " " + state + " at node " + other, () -> state.equals(pods.states(other).get(id)));
    }
  }

  /** On a slow machine, polling could miss a state that lasts only seconds. */
  private void awaitLogged(String id, String verdict) throws Exception {
    await(
        id + " " + verdict + " in a log", () -> verdicts(verdict).anyMatch(e -> e.id().equals(id)));
  }

  private void awaitProgram(String pattern) throws Exception {
    await("the program " + pattern, () -> pods.programVerdict().matches(pattern));
  }

  private Stream<VerdictEvent> verdicts(String verdict) {
    return pods.verdicts(faultMillis).stream()
        .map(ObservedVerdict::event)
        .filter(e -> e.to().equals(verdict));
  }

  private List<String> deadNodes() {
    return verdicts("DEAD")
        .filter(e -> e.kind().equals(VerdictEvent.NODE))
        .map(VerdictEvent::id)
        .distinct()
        .toList();
  }

  /** Kills a client to prove that detection works and that the test sees DEAD verdicts. */
  private void killCanary() throws Exception {
    String id = CANARY + canaries++;
    Phial canary = pods.connect(id, canaries);
    try {
      // A node that is cut off from the owner may not know the client yet.
      await(
          "the canary ALIVE",
          () ->
              List.of(pods.verdict(0, id), pods.verdict(1, id), pods.verdict(2, id))
                  .contains("ALIVE"));
    } finally {
      canary.abandon();
    }
    awaitLogged(id, "DEAD");
  }
}
