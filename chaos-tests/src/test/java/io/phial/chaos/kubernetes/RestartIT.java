package io.phial.chaos.kubernetes;

import static io.phial.chaos.kubernetes.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.demo.VerdictEvent;
import io.phial.harness.Tool;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Takes Phial's pods away from running agents. */
@OnKubernetes
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RestartIT {
  private static final int RUNS = Integer.getInteger("phial.kube.runs", 5);
  private static final String PRINT = "node: {config: {events.print: true}}\n";
  private static final String NODES = "-l app.kubernetes.io/component=node";
  private static final List<String> PODS = List.of("phial-0", "phial-1", "phial-2");

  private final List<String> ids = new ArrayList<>();
  private TestCluster cluster;
  private String web;

  @BeforeAll
  void install(@TempDir Path dir) throws Exception {
    cluster = new TestCluster(dir);
    cluster.install(PRINT);
    // Helm writes a chart's dependencies into its directory.
    Tool.run("cp", "-r", "../helm", dir.toString());
    web = dir.resolve("helm/examples/web").toString();
    cluster.helm("dependency update --skip-refresh", web);
    deploy("web", 3, "phial-agents");
    // This name vanishes with the pods, and DNS caches that. Its client needs most of the minute.
    deploy("headless", 1, "phial");
    await("four programs", () -> alive().size() == 4);
    ids.addAll(alive().stream().filter(id -> !id.contains("/headless-")).toList());
    ids.addAll(alive().stream().filter(id -> id.contains("/headless-")).toList());
  }

  private void deploy(String release, int replicas, String service) throws Exception {
    JsonNode ca = cluster.get("-n phial configmap/phial-ca").at("/data/ca.crt");
    String values =
        """
        replicas: %s
        image: %s
        command: [sh, -c, "echo ok >/tmp/index.html && exec httpd -f -p 8080 -h /tmp"]
        phial: {process: httpd, nodes: "tls://%s.phial.svc.cluster.local:7443:8443", ca: %s}
        """
            .formatted(replicas, TestCluster.BUSYBOX, service, ca);
    cluster.helm("upgrade --install -n shop", release, web, "-f", cluster.file(values));
  }

  @Test
  @Order(1)
  void shouldReportOnlyFrozenProgramsWhenAllPodsAreReplaced() throws Exception {
    String before = ids.get(0);
    String meanwhile = ids.get(1);
    for (int run = 1; run <= RUNS; run++) {
      long startMillis = thaw();
      // The old pods may give a wrong verdict while they stop, and their logs vanish with them.
      List<FutureTask<String>> old = PODS.stream().map(this::follow).toList();
      signal("STOP", before);
      awaitDead(before);
      cluster.kubectl("-n phial delete pods " + NODES);
      signal("STOP", meanwhile);
      cluster.awaitPhial();
      long readyMillis = System.currentTimeMillis();
      await("the Service's client", () -> alive().contains(ids.get(2)));
      print(run, "ALIVE through the Service", readyMillis);
      awaitDead(before);
      awaitDead(meanwhile);
      print(run, "both frozen programs DEAD", readyMillis);
      await("the headless client", () -> alive().contains(ids.get(3)));
      print(run, "ALIVE through the headless name", readyMillis);
      StringBuilder logs = new StringBuilder(logs());
      for (FutureTask<String> log : old) {
        logs.append('\n').append(log.get());
      }
      assertThat(deaths(logs.toString(), startMillis)).containsOnlyKeys(before, meanwhile);
    }
  }

  /** The pod stays in the Service until its probes have failed, so connections to it hang. */
  @ParameterizedTest
  @CsvSource({
    "iptables -I INPUT -j DROP; iptables -I OUTPUT -j DROP, iptables -F",
    "kill -STOP $NODE, kill -CONT $NODE"
  })
  @Order(2)
  void shouldFailOverWhenAPodInTheServiceIsDarkOrFrozen(String fault, String repair)
      throws Exception {
    cluster.awaitPhial();
    await("three nodes in the view", () -> cluster.api("/v1/view").path("nodes").size() == 3);
    long startMillis = thaw();
    String pod = podWithAgents();
    inNetworkOf(pod, fault);
    long darkMillis = System.currentTimeMillis();
    try {
      cluster.kubectl("-n phial wait --for condition=Ready=False --timeout 2m pod/" + pod);
      System.out.println("unready after " + (System.currentTimeMillis() - darkMillis) + " ms");
      for (String id : ids) {
        await("a new beat of " + id, () -> hasBeatenSince(id, darkMillis));
      }
    } finally {
      inNetworkOf(pod, repair);
    }
    assertThat(deaths(logs(), startMillis)).isEmpty();
  }

  @Test
  @Order(3)
  void shouldReportFrozenProgramsWhenAllStateIsLost() throws Exception {
    long startMillis = thaw();
    signal("STOP", ids.get(0));
    awaitDead(ids.get(0));
    cluster.kubectl("-n phial delete statefulset/phial --cascade=foreground");
    signal("STOP", ids.get(1));
    cluster.install(PRINT + "replicas: 1\npersistence: {enabled: false}");
    awaitDead(ids.get(0));
    awaitDead(ids.get(1));
    await("the healthy programs", () -> alive().containsAll(ids.subList(2, 4)));
    assertThat(deaths(logs(), startMillis)).containsOnlyKeys(ids.subList(0, 2));
    thaw();
  }

  private String podWithAgents() throws Exception {
    for (String pod : PODS) {
      if (inNetworkOf(pod, "ss -Htn state established").contains(":7443 ")) {
        return pod;
      }
    }
    throw new AssertionError("no agent is connected");
  }

  private String inNetworkOf(String name, String commands) throws Exception {
    JsonNode pod = cluster.get("-n phial pod/" + name);
    String script =
        """
        export NODE=$(grep -lszx PHIAL_NODE_ADVERTISE=%s /proc/[0-9]*/environ | head -1 | cut -d/ -f3)
        nsenter --net=/proc/$NODE/ns/net sh -ec '%s'
        """
            .formatted(pod.at("/status/podIP").asText(), commands);
    return cluster.on(pod.at("/spec/nodeName").asText(), script);
  }

  /** Leaves a margin, because a node does not count its own stalls as silence. */
  private boolean hasBeatenSince(String id, long millis) throws Exception {
    long askedMillis = System.currentTimeMillis();
    JsonNode client = cluster.api("/v1/clients/" + id);
    return client.path("verdict").asText().equals("ALIVE")
        && askedMillis - client.path("silenceMs").asLong() > millis + 5_000;
  }

  /** Returns the time from which all programs are ALIVE again. */
  private long thaw() throws Exception {
    signal("CONT", ids.get(0));
    signal("CONT", ids.get(1));
    await("all programs", () -> alive().containsAll(ids));
    return System.currentTimeMillis();
  }

  private void signal(String signal, String id) throws Exception {
    String pod = id.substring(id.lastIndexOf('/') + 1);
    cluster.kubectl(
        "-n shop exec " + pod + " -c web -- sh -c",
        "kill -" + signal + " $(pidof httpd) || pidof httpd");
  }

  private void awaitDead(String id) throws Exception {
    await(id + " DEAD", () -> cluster.verdict(id).equals("DEAD"));
  }

  private List<String> alive() throws Exception {
    return cluster.api("/v1/clients?prefix=shop/&verdict=ALIVE").findValuesAsText("id");
  }

  private FutureTask<String> follow(String pod) {
    FutureTask<String> log = new FutureTask<>(() -> cluster.kubectl("-n phial logs -f " + pod));
    new Thread(log, "log of " + pod).start();
    return log;
  }

  private String logs() throws Exception {
    return cluster.kubectl("-n phial logs --tail=-1 " + NODES);
  }

  private Map<String, VerdictEvent> deaths(String logs, long sinceMillis) {
    Map<String, VerdictEvent> deaths = new TreeMap<>();
    logs.lines()
        .flatMap(line -> VerdictEvent.parse(line).stream())
        .filter(event -> event.atMillis() >= sinceMillis && ids.contains(event.id()))
        .distinct()
        .peek(System.out::println)
        .filter(event -> event.to().equals("DEAD"))
        .forEach(event -> deaths.put(event.id(), event));
    return deaths;
  }

  private static void print(int run, String what, long readyMillis) {
    long millis = System.currentTimeMillis() - readyMillis;
    System.out.println("run " + run + ": " + what + " within " + millis + " ms of the rollout");
  }

  @AfterAll
  void clean() throws Exception {
    cluster.clean();
  }
}
