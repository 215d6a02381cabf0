package io.phial.chaos.container;

import io.phial.chaos.claim.Area;
import io.phial.chaos.claim.AreaRun;
import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import io.phial.chaos.claim.Plan;
import io.phial.demo.DemoException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Measures the image, agent and nodes by running the charts' pods as containers. Without a
 * container engine, the pod claims stay unmeasured.
 */
public final class KubernetesArea implements Area {
  static final String AREA = "kubernetes";
  private static final Duration RUN_LIMIT = Duration.ofMinutes(9);
  private static final int FLEET = 1000;
  private static final Duration AWAY = Duration.ofSeconds(30);
  private static final Duration AWAY_QUICK = Duration.ofSeconds(8);

  static final Claim IMAGE = claim("image size, JDK 17", Bound.atMost(200), "MB");
  static final Claim NODE_MEMORY =
      claim("resident memory per node in a three-node cluster, JDK 17", Bound.atMost(150), "MiB");
  static final Claim AGENT_MEMORY =
      claim("resident memory of an agent, JDK 17", Bound.atMost(90), "MiB");
  static final Claim IMAGE_25 = claim("image size, JDK 25", Bound.atMost(200), "MB");
  static final Claim NODE_MEMORY_25 =
      claim("resident memory per node in a three-node cluster, JDK 25", Bound.atMost(150), "MiB");
  static final Claim AGENT_MEMORY_25 =
      claim("resident memory of an agent, JDK 25", Bound.atMost(90), "MiB");
  static final Claim AGENT_HAZELCAST =
      claim("Hazelcast classes on the agent's class path", Bound.exactly(0), "");
  static final Claim PORTS =
      claim(
          "unresponsive ports with all protocols enabled, including TLS from a Secret",
          Bound.exactly(0),
          "");
  static final Claim APP_KILLED =
      claim(
          "killed program with an agent declared DEAD on all nodes, timed from before"
              + " docker kill",
          Bound.atMost(1000),
          "ms");
  static final Claim HUNG_SUSPECT =
      claim(
          "hung program marked SUSPECT, timed from before docker pause",
          Bound.atMost(10_000),
          "ms");
  static final Claim HUNG_DEAD =
      claim(
          "hung program declared DEAD on all nodes, timed from before docker pause",
          Bound.atMost(15_000),
          "ms");
  static final Claim APP_LEFT =
      claim(
          "programs not shown as LEFT after a graceful pod shutdown", Bound.exactly(0), "programs");
  static final Claim AGENT_AWAY =
      claim(
          "DEAD verdicts for a healthy program whose agent is down for 8 s",
          Bound.exactly(0),
          "verdicts");
  static final Claim AWAY_SILENT =
      claim("queries that an agent fails to answer while all nodes are down", Bound.exactly(0), "");
  static final Claim AWAY_UNMARKED =
      claim(
          "agent responses older than 0.25 s but not marked stale while all nodes are down",
          Bound.exactly(0),
          "answers");
  static final Claim ROLLING_DEAD =
      claim(
          "nodes and clients declared DEAD in a rolling restart with 1,000 clients",
          Bound.exactly(0),
          "");
  static final Claim ROLLING_LEFT =
      claim("stopped nodes not shown as LEFT in a rolling restart", Bound.exactly(0), "nodes");
  static final Claim ROLLING_BACK =
      claim("clients not ALIVE after a rolling restart", Bound.exactly(0), "clients");

  /** The bound is the chart's memory request. */
  static final Claim WORKING_SET =
      claim(
          "working set of a node's pod in a rolling restart with 1,000 clients",
          Bound.atMost(256),
          "MiB");

  static final Claim METRICS =
      claim("lines of node metrics that contain a client id", Bound.exactly(0), "lines");
  static final Claim NODE_KILLED =
      claim(
          "killed node declared DEAD by both survivors, timed from before docker kill",
          Bound.atMost(10_000),
          "ms");
  static final Claim NODE_PAUSED =
      claim(
          "hung node marked UNREACHABLE by both survivors, timed from before docker pause",
          Bound.atMost(4000),
          "ms");
  static final Claim NODE_CUT =
      claim("disconnected node declared DEAD by both survivors", Bound.atMost(15_000), "ms");
  static final Claim LOSS_DEAD =
      claim("nodes declared DEAD during 15 s of 30 % packet loss", Bound.exactly(0), "");
  static final Claim ONE_WAY_DEAD =
      claim(
          "nodes declared DEAD while a link is blocked in one direction for 15 s",
          Bound.exactly(0),
          "");

  private static Claim claim(String text, Bound bound, String unit) {
    return new Claim(AREA, text, bound, unit);
  }

  @Override
  public String name() {
    return AREA;
  }

  @Override
  public String description() {
    return "the image, the agent and the charts' pods, in containers";
  }

  @Override
  public List<Claim> claims(Plan plan) {
    List<Claim> claims = new ArrayList<>(ChartClaims.ALL);
    claims.addAll(podClaims(plan));
    return List.copyOf(claims);
  }

  private static List<Claim> podClaims(Plan plan) {
    List<Claim> claims =
        new ArrayList<>(
            List.of(
                IMAGE,
                NODE_MEMORY,
                AGENT_MEMORY,
                IMAGE_25,
                NODE_MEMORY_25,
                AGENT_MEMORY_25,
                AGENT_HAZELCAST,
                PORTS,
                APP_KILLED,
                HUNG_SUSPECT,
                HUNG_DEAD,
                AWAY_SILENT,
                AWAY_UNMARKED));
    if (!plan.quick()) {
      claims.addAll(
          List.of(
              AGENT_AWAY,
              APP_LEFT,
              ROLLING_DEAD,
              ROLLING_LEFT,
              ROLLING_BACK,
              METRICS,
              WORKING_SET,
              NODE_KILLED,
              NODE_PAUSED,
              NODE_CUT,
              LOSS_DEAD,
              ONE_WAY_DEAD));
    }
    return claims;
  }

  @Override
  public Duration limit(Plan plan) {
    return RUN_LIMIT.multipliedBy(plan.runs());
  }

  @Override
  public void measure(Plan plan, Ledger ledger) throws IOException, InterruptedException {
    if (ledger.wants(ChartClaims.ALL)) {
      ChartClaims.measure(ledger);
    }
    if (!ledger.wants(podClaims(plan))) {
      return;
    }
    Optional<String> missing = Charts.missing().or(Engine::missing);
    if (missing.isPresent()) {
      podClaims(plan).forEach(claim -> ledger.unmeasured(claim, missing.get(), Duration.ZERO));
      return;
    }
    for (int run = 0; run < plan.runs(); run++) {
      try (PodCluster pods = new PodCluster()) {
        pods.start();
        pods.startAgent();
        sizes(ledger, Engine.IMAGE, List.of(IMAGE, NODE_MEMORY, AGENT_MEMORY), pods);
        step(
            ledger,
            List.of(AGENT_HAZELCAST),
            () -> List.of((double) Hurt.classes(pods.agentId(), "com/hazelcast/")));
        measure(plan, ledger, new PodScript(pods));
      }
      measurePorts(ledger);
      measureNewerJava(ledger);
    }
  }

  private static void measureNewerJava(Ledger ledger) throws IOException, InterruptedException {
    List<Claim> claims = List.of(IMAGE_25, NODE_MEMORY_25, AGENT_MEMORY_25);
    if (!Engine.has(Engine.IMAGE_25)) {
      String make = "JAVA_HOME=JDK-25 image/build --local " + Engine.IMAGE_25;
      String why = "no image " + Engine.IMAGE_25 + ": " + make + " builds it";
      claims.forEach(claim -> ledger.unmeasured(claim, why, Duration.ZERO));
      return;
    }
    try (PodCluster pods = new PodCluster(Engine.IMAGE_25)) {
      pods.start();
      pods.startAgent();
      sizes(ledger, Engine.IMAGE_25, claims, pods);
    }
  }

  private static void sizes(Ledger ledger, String image, List<Claim> claims, PodCluster pods)
      throws InterruptedException {
    step(
        ledger,
        claims,
        () -> {
          double most = 0;
          for (int i = 0; i < PodCluster.NODES; i++) {
            most = Math.max(most, Hurt.residentMebibytes(pods.nodeId(i)));
          }
          return List.of(Engine.bytes(image) / 1e6, most, Hurt.residentMebibytes(pods.agentId()));
        });
  }

  private static void measurePorts(Ledger ledger) throws InterruptedException {
    step(
        ledger,
        List.of(PORTS),
        () -> {
          List<String> silent = EveryPort.silent();
          silent.forEach(port -> ledger.note("  " + port));
          return List.of((double) silent.size());
        });
  }

  private static void measure(Plan plan, Ledger ledger, PodScript script)
      throws InterruptedException {
    step(ledger, List.of(APP_KILLED), () -> List.of((double) script.killApp()));
    step(
        ledger,
        List.of(HUNG_SUSPECT, HUNG_DEAD),
        () -> {
          PodScript.Hung hung = script.hangApp();
          return List.of((double) hung.suspectMillis(), (double) hung.deadMillis());
        });
    if (!plan.quick()) {
      step(
          ledger,
          List.of(AGENT_AWAY),
          () -> List.of((double) script.agentAway(Duration.ofSeconds(8))));
    }
    step(
        ledger,
        List.of(AWAY_SILENT, AWAY_UNMARKED),
        () -> {
          PodScript.Away away = script.nodesAway(plan.quick() ? AWAY_QUICK : AWAY);
          return List.of((double) away.unanswered(), (double) away.unmarked());
        });
    if (plan.quick()) {
      return;
    }
    step(ledger, List.of(APP_LEFT), () -> List.of(script.leave() ? 0.0 : 1.0));
    step(
        ledger,
        List.of(ROLLING_DEAD, ROLLING_LEFT, ROLLING_BACK, METRICS, WORKING_SET),
        () -> {
          PodScript.Rolling rolling = script.rolling(FLEET);
          rolling.dead().stream().limit(5).forEach(id -> ledger.note("  DEAD: " + id));
          return List.of(
              (double) rolling.dead().size(),
              (double) rolling.notLeft(),
              (double) rolling.notBack(),
              (double) rolling.named(),
              rolling.mebibytes());
        });
    step(ledger, List.of(NODE_KILLED), () -> List.of((double) script.killNode(1)));
    step(ledger, List.of(NODE_PAUSED), () -> List.of((double) script.pauseNode(2)));
    step(ledger, List.of(NODE_CUT), () -> List.of((double) script.cutNode(0)));
    Duration time = Duration.ofSeconds(15);
    step(ledger, List.of(LOSS_DEAD), () -> List.of(dead(ledger, script.lose(0.3, time))));
    step(ledger, List.of(ONE_WAY_DEAD), () -> List.of(dead(ledger, script.block(time))));
  }

  private static double dead(Ledger ledger, PodScript.Disturbed disturbed) {
    ledger.note(
        "  "
            + disturbed.dropped()
            + " or more packets dropped per affected node; the canary client was DEAD after "
            + disturbed.canaryMillis()
            + " ms");
    if (disturbed.dropped() == 0) {
      throw new DemoException("no packet was dropped");
    }
    return disturbed.dead().size();
  }

  /** Measures some claims together. */
  @FunctionalInterface
  private interface Step {
    List<Double> numbers() throws IOException, InterruptedException;
  }

  private static void step(Ledger ledger, List<Claim> claims, Step step)
      throws InterruptedException {
    long begun = System.nanoTime();
    try {
      List<Double> numbers = step.numbers();
      for (int i = 0; i < claims.size(); i++) {
        ledger.measured(claims.get(i), numbers.get(i), Duration.ofNanos(System.nanoTime() - begun));
      }
    } catch (IOException | RuntimeException e) {
      Duration took = Duration.ofNanos(System.nanoTime() - begun);
      claims.forEach(claim -> ledger.unmeasured(claim, AreaRun.sentence(e), took));
    }
  }
}
