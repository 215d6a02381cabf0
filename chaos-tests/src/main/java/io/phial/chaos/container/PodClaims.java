package io.phial.chaos.container;

import static io.phial.chaos.container.PodCluster.NODES;
import static io.phial.chaos.container.PodCluster.PROGRAM_ID;
import static io.phial.chaos.container.PodCluster.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.dockerjava.api.DockerClient;
import io.phial.chaos.membership.FaultLog;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import io.phial.client.Phial;
import io.phial.demo.Sighting;
import io.phial.demo.VerdictEvent;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the charts' pods as containers and injects faults. Each test restores the pods. */
@ClaimSuite
@Tag("kubernetes")
class PodClaims {
  static final int SHORT_FAULT_SECONDS = 8;
  private static final String CANARY = "canary-";

  /** The documented freshness limit for agent responses. */
  private static final long FRESH_MILLIS = 250;

  @AutoClose private PodCluster pods;
  private DockerClient docker;
  private FaultLog faults;
  private long faultMillis;
  private int canaries;

  @BeforeAll
  void start(@TempDir Path dir) throws Exception {
    pods = new PodCluster("dev", dir);
    docker = Engine.client();
    pods.start();
  }

  @BeforeEach
  void recordTimeline(Claims claims) {
    long startMillis = System.currentTimeMillis();
    faults = new FaultLog();
    claims.timeline(() -> faults.with(pods.verdicts(startMillis)));
  }

  /** States a claim about time or memory, which depends on the machine. */
  void atMost(Claims claims, String text, double bound, String unit, Number measured) {
    claims.atMost(text, bound, unit, measured);
  }

  /** Returns how long a fault lasts for which a claim names this time. */
  Duration faultTime(int seconds) {
    return Duration.ofSeconds(seconds);
  }

  @Test
  @Order(1)
  void killedProgram(Claims claims) throws Exception {
    fault(PROGRAM_ID, "docker kill");
    docker.killContainerCmd(pods.program().getContainerId()).withSignal("KILL").exec();
    String text = "killed program with an agent declared DEAD on all nodes";
    atMost(claims, text + ", timed from before docker kill", 1_000, "ms", untilProgramDead());
    faults.end();
    pods.startProgram();
  }

  @Test
  @Order(2)
  void hungProgram(Claims claims) throws Exception {
    assertEquals("service", pods.client(0, PROGRAM_ID).path("profile").asText());
    fault(PROGRAM_ID, "docker pause");
    docker.pauseContainerCmd(pods.program().getContainerId()).exec();
    try {
      String text = "hung program %s, timed from before docker pause";
      awaitProgram("SUSPECT");
      atMost(
          claims, String.format(Locale.ROOT, text, "marked SUSPECT"), 10_000, "ms", sinceFault());
      atMost(
          claims,
          String.format(Locale.ROOT, text, "declared DEAD on all nodes"),
          15_000,
          "ms",
          untilProgramDead());
    } finally {
      docker.unpauseContainerCmd(pods.program().getContainerId()).exec();
    }
    awaitRecovery();
  }

  @Test
  @Order(3)
  @Tag(ClaimSuite.SLOW)
  void stoppedAgent(Claims claims) throws Exception {
    fault("agent", "docker stop");
    docker.stopContainerCmd(pods.agent().getContainerId()).withTimeout(30).exec();
    Thread.sleep(8_000);
    docker.startContainerCmd(pods.agent().getContainerId()).exec();
    await("the agent registered", () -> pods.askAgent("/v1/self").path("registered").asBoolean());
    faults.end();
    killCanary();
    String text = "DEAD verdicts for a healthy program whose agent is down for 8 s";
    claims.none(text, "verdicts", verdicts("DEAD").filter(e -> e.id().equals(PROGRAM_ID)).count());
  }

  @Test
  @Order(4)
  void allNodesDown(Claims claims) throws Exception {
    Duration time = faultTime(claims.isQuick() ? SHORT_FAULT_SECONDS : 30);
    int unanswered = 0;
    int unmarked = 0;
    fault("all nodes", "docker pause");
    NODES.forEach(i -> docker.pauseContainerCmd(nodeId(i)).exec());
    try {
      long startNanos = System.nanoTime();
      for (long past = 0; past < time.toNanos(); past = System.nanoTime() - startNanos) {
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
    String when = " while all nodes are down";
    claims.none("queries that an agent fails to answer" + when, "", unanswered);
    claims.none(
        "agent responses older than 0.25 s but not marked stale" + when, "answers", unmarked);
  }

  @Test
  @Order(5)
  @Tag(ClaimSuite.SLOW)
  void killedNode(Claims claims) throws Exception {
    fault("phial-1", "docker kill");
    docker.killContainerCmd(nodeId(1)).withSignal("KILL").exec();
    String text = "killed node declared DEAD by both survivors, timed from before docker kill";
    atMost(claims, text, 10_000, "ms", untilNode(1, "DEAD"));
    docker.startContainerCmd(nodeId(1)).exec();
    awaitRecovery();
  }

  @Test
  @Order(6)
  @Tag(ClaimSuite.SLOW)
  void hungNode(Claims claims) throws Exception {
    fault("phial-2", "docker pause");
    docker.pauseContainerCmd(nodeId(2)).exec();
    try {
      String text =
          "hung node marked UNREACHABLE by both survivors, timed from before docker pause";
      atMost(claims, text, 4_000, "ms", untilNode(2, "UNREACHABLE"));
      untilNode(2, "DEAD");
    } finally {
      docker.unpauseContainerCmd(nodeId(2)).exec();
    }
    awaitRecovery();
  }

  @Test
  @Order(7)
  @Tag(ClaimSuite.SLOW)
  void disconnectedNode(Claims claims) throws Exception {
    fault("phial-0", "docker network disconnect");
    pods.disconnect(0);
    String text = "disconnected node declared DEAD by both survivors";
    atMost(claims, text, 15_000, "ms", untilNode(0, "DEAD"));
    pods.reconnect(0);
    awaitRecovery();
  }

  @Test
  @Order(8)
  @Tag(ClaimSuite.SLOW)
  void packetLoss(Claims claims) throws Exception {
    String all =
        IntStream.rangeClosed(0, PodCluster.PROGRAM)
            .mapToObj(pods::address)
            .collect(Collectors.joining(","));
    Set<String> dead =
        drop(NODES, "! -i lo -s " + all + " -m statistic --mode random --probability 0.3");
    ChartClaims.none(claims, "nodes declared DEAD during 15 s of 30 % packet loss", dead);
  }

  @Test
  @Order(9)
  @Tag(ClaimSuite.SLOW)
  void oneWayBlock(Claims claims) throws Exception {
    String text = "nodes declared DEAD while a link is blocked in one direction for 15 s";
    ChartClaims.none(claims, text, drop(List.of(0), "-s " + pods.address(1)));
  }

  /** Drops matching packets at some nodes. Returns the nodes that a log or an API calls DEAD. */
  private Set<String> drop(List<Integer> nodes, String match) throws Exception {
    Set<String> dead = new TreeSet<>();
    fault("network", "drop " + match);
    try {
      for (int i : nodes) {
        Engine.onNetworkOf(pods.node(i), "iptables -A INPUT " + match + " -j DROP");
      }
      long startNanos = System.nanoTime();
      killCanary();
      while (System.nanoTime() - startNanos < faultTime(15).toNanos()) {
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
  void agentClassPath(Claims claims) throws IOException {
    Path process = Engine.process(pods.agent());
    List<String> classes = new ArrayList<>();
    try (DirectoryStream<Path> open = Files.newDirectoryStream(process.resolve("fd"))) {
      for (Path descriptor : open) {
        String file = Files.readSymbolicLink(descriptor).toString();
        if (file.endsWith(".jar")) {
          try (ZipFile jar = new ZipFile(process.resolve("root" + file).toFile())) {
            jar.stream().forEach(entry -> classes.add(entry.getName()));
          }
        }
      }
    }
    assertTrue(
        classes.stream().anyMatch(c -> c.startsWith("io/phial/agent/")), "no agent jar found");
    classes.removeIf(name -> !name.startsWith("com/hazelcast/"));
    ChartClaims.none(claims, "Hazelcast classes on the agent's class path", classes);
  }

  @Test
  @Order(11)
  void everyPort(Claims claims, @TempDir Path dir) throws Exception {
    String text = "unresponsive ports with all protocols enabled, including TLS from a Secret";
    ChartClaims.none(claims, text, EveryPort.silent(dir));
  }

  /** Starts the clock, just before a fault. */
  private void fault(String subject, String text) {
    faults.begin(subject, text);
    faultMillis = System.currentTimeMillis();
  }

  private long sinceFault() {
    return System.currentTimeMillis() - faultMillis;
  }

  private void awaitRecovery() throws Exception {
    faults.end();
    pods.awaitReady();
    awaitProgram("ALIVE");
  }

  private String nodeId(int node) {
    return pods.node(node).getContainerId();
  }

  private long untilProgramDead() throws Exception {
    for (int i : NODES) {
      await("the program DEAD at node " + i, () -> pods.verdict(i, PROGRAM_ID).equals("DEAD"));
    }
    return sinceFault();
  }

  /** Returns the time from the fault until both other nodes see a node in this state. */
  private long untilNode(int node, String state) throws Exception {
    String id = "phial-" + node;
    for (int other : List.of((node + 1) % 3, (node + 2) % 3)) {
      await(id + " " + state + " at node " + other, () -> state.equals(pods.states(other).get(id)));
    }
    return sinceFault();
  }

  private void awaitProgram(String pattern) throws Exception {
    await("the program " + pattern, () -> pods.programVerdict().matches(pattern));
  }

  private Stream<VerdictEvent> verdicts(String verdict) {
    return pods.verdicts(faultMillis).stream()
        .map(Sighting::event)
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
    await("the canary DEAD", () -> verdicts("DEAD").anyMatch(e -> e.id().equals(id)));
  }
}
