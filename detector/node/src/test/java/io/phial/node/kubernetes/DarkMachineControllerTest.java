package io.phial.node.kubernetes;

import static io.phial.core.kubernetes.DarkMachineRules.KubeletReachability.ANSWERED;
import static io.phial.core.kubernetes.DarkMachineRules.KubeletReachability.LOST;
import static io.phial.core.kubernetes.DarkMachineRules.KubeletReachability.UNKNOWN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.phial.Verdict;
import io.phial.core.alert.AlertTable.Condition;
import io.phial.core.kubernetes.DarkMachineRules.KubeletReachability;
import io.phial.node.kubernetes.DarkMachineController.Agent;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each test changes one thing about the dark machine m1, which runs the pods a and b. */
class DarkMachineControllerTest implements DarkMachineController.Peers {
  private static final List<String> ACTION = List.of("pods/a/status", "pods/b/status", "events");

  private final List<String> writes = new CopyOnWriteArrayList<>();
  private final Map<String, Agent> agents = new HashMap<>(Map.of("m1", dead(5)));
  private final Map<String, Integer> leaseSeconds = new ConcurrentHashMap<>(Map.of("m1", 6));
  private volatile List<String> endpoints = List.of("a", "b", "elsewhere");
  private volatile String forbidden = "nothing";
  private List<KubeletReachability> probes = List.of(LOST, LOST, UNKNOWN);
  private Runnable duringProbes = () -> {};
  private boolean isDeciding = true;
  private boolean isPartial;
  private volatile JsonObject spec = JsonObject.of();
  private volatile String owner = "ReplicaSet";
  private long uptimeMillis = 600_000;
  private final AtomicInteger unavailable = new AtomicInteger();
  private DarkMachineController other;
  private HttpServer server;
  private KubernetesApi api;
  private DarkMachineController controller;

  @BeforeEach
  void start(@TempDir Path dir) throws IOException {
    server = HttpServer.create(new InetSocketAddress("localhost", 0), 0);
    server.createContext("/", this::answer);
    server.start();
    String url = "http://localhost:" + server.getAddress().getPort();
    api = new KubernetesApi(url, Files.writeString(dir.resolve("t"), "t"), HttpClient.newBuilder());
    other = new DarkMachineController(new MachineApi(api, false), this, () -> uptimeMillis);
    controller = new DarkMachineController(new MachineApi(api, false), this, () -> uptimeMillis);
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @Test
  void shouldActOnceForEachDeath() {
    assertThat(step()).isEqualTo(ACTION);
    assertThat(step()).isEmpty();
    agents.put("m1", new Agent(Verdict.ALIVE, 0, 250));
    assertThat(step()).isEmpty();
    assertThat(alerts()).contains("Phial marked 2 of its 2 ready pods");
    uptimeMillis += 31_000;
    step();
    assertThat(controller.conditions()).isEmpty();
    agents.put("m1", dead(5));
    assertThat(step()).isEqualTo(ACTION);
  }

  @Test
  void shouldNotRepeatTheActionOfAnotherNode() {
    step();
    controller = other;
    assertThat(step()).isEmpty();
    assertThat(alerts()).contains("is lost");
  }

  @Test
  void shouldKeepTheVetoOfAnotherNodeWhenATakeoverShortensTheSilence() {
    agents.put("m1", dead(20));
    step();
    controller = other;
    agents.put("m1", dead(1));
    assertThat(step()).isEmpty();
  }

  @Test
  void shouldAwaitTheNextLeaseWhenATakeoverHasLengthenedTheSilence() {
    agents.put("m1", dead(15));
    leaseSeconds.put("m1", 12);
    assertThat(step()).isEmpty();
    agents.put("m1", dead(19));
    leaseSeconds.put("m1", 16);
    assertThat(step()).isEqualTo(ACTION);
  }

  @Test
  void shouldLeaveAMachineThatKubernetesHasGivenUp() {
    leaseSeconds.put("m1", 300);
    assertThat(step()).isEmpty();
    assertThat(controller.conditions()).isEmpty();
  }

  @Test
  void shouldRepeatAWriteWhileTheApiServerIsUnavailable() {
    unavailable.set(2);
    assertThat(step()).isEqualTo(ACTION);
    assertThat(alerts()).contains("2 of its 2").doesNotContain("failed");
  }

  @Test
  void shouldNotCallAnAnsweringMachineDarkWhenItsLeaseIsUnreadable() {
    forbidden = "leases";
    probes = List.of(ANSWERED);
    step();
    assertThat(controller.conditions()).isEmpty();
  }

  @Test
  void shouldWaitWhileTheAgentIsOnlySuspect() {
    agents.put("m1", new Agent(Verdict.SUSPECT, 5_000, 250));
    assertThat(step()).isEmpty();
  }

  @Test
  void shouldObeyALeaseThatIsRenewedDuringTheProbes() {
    duringProbes = () -> leaseSeconds.put("m1", 0);
    assertThat(step()).isEmpty();
    assertThat(controller.conditions()).isEmpty();
  }

  @Test
  void shouldNeedTwoNodesThatLostTheKubeletAndNoneThatReachesIt() {
    probes = List.of(LOST, LOST, ANSWERED);
    assertThat(step()).isEmpty();
    probes = List.of(LOST, UNKNOWN, UNKNOWN);
    assertThat(step()).isEmpty();
    assertThat(alerts()).contains("fewer than two nodes");
  }

  @Test
  void shouldStopWhenItLosesTheMajority() {
    duringProbes = () -> isDeciding = false;
    assertThat(step()).isEmpty();
  }

  @Test
  void shouldNotActJustAfterItsStart() {
    uptimeMillis = 59_000;
    assertThat(step()).isEmpty();
    assertThat(alerts()).contains("has just started");
    String key = controller.conditions().get(0).key();
    uptimeMillis = 61_000;
    assertThat(step()).isEqualTo(ACTION);
    assertThat(controller.conditions())
        .singleElement()
        .extracting(Condition::key)
        .isNotEqualTo(key);
  }

  @Test
  void shouldAwaitTheLastLeaseWhenManyAgentsFellSilent() {
    agents.put("m2", dead(5));
    leaseSeconds.put("m2", 0);
    assertThat(step()).isEmpty();
    assertThat(step()).isEmpty();
    leaseSeconds.put("m1", 16);
    assertThat(step()).isEqualTo(ACTION);
  }

  @Test
  void shouldAwaitTheLeaseWhenTheListIsPartial() {
    isPartial = true;
    assertThat(step()).isEmpty();
  }

  @Test
  void shouldNotBeSlowedByAnAgentThatDiedLongAgo() {
    agents.put("m2", dead(500));
    assertThat(step()).isEqualTo(ACTION);
  }

  @Test
  void shouldActOnFewMachinesAtATime() {
    agents.put("m2", dead(5));
    leaseSeconds.putAll(Map.of("m1", 16, "m2", 16));
    assertThat(step()).isEqualTo(ACTION);
    assertThat(alerts()).contains("Phial marked", "machines at a time is 1");
  }

  @Test
  void shouldKeepTheLastReadyPodOfAService() {
    endpoints = List.of("a", "b", "unready");
    assertThat(step()).containsExactly("pods/a/status", "events");
    assertThat(alerts()).contains("1 of its 2", "last pod of a Service: 1");
  }

  @Test
  void shouldOnlyReportInADryRun() {
    controller = new DarkMachineController(new MachineApi(api, true), this, () -> uptimeMillis);
    assertThat(step()).containsExactly("events");
    assertThat(alerts()).contains("dry run");
  }

  @Test
  void shouldShowWhatTheApiServerRefuses() {
    for (String read : List.of("leases", "endpointslices")) {
      forbidden = read;
      assertThat(step()).isEmpty();
      assertThat(alerts()).contains("does not act", read, "403");
    }
    forbidden = "pods/a";
    assertThat(step()).containsExactly("pods/b/status", "events");
    assertThat(alerts()).contains("1 of its 2", "pods/a/status got status 403");
  }

  @Test
  void shouldNameTheWorkloadsAndNodesThatItHasHit() {
    step();
    assertThat(controller.conditions().get(0).members())
        .map(one -> one.id() + " " + one.reason())
        .containsExactly("b a node of Phial", "shop/web/ 3 pods");
  }

  @Test
  void shouldRaiseNoAlertForADrainedMachine() {
    spec = JsonObject.of("taints", JsonArray.of(JsonObject.of("key", "karpenter.sh/disrupted")));
    owner = "DaemonSet";
    assertThat(step()).containsExactly("pods/a/status", "pods/b/status", "retire m1");
    assertThat(controller.conditions()).isEmpty();
  }

  @Test
  void shouldAlertIfACordonedMachineStillRunsAWorkload() {
    spec = JsonObject.of("unschedulable", true);
    assertThat(step()).isEqualTo(ACTION);
    assertThat(alerts()).contains("is lost");
  }

  @Override
  public boolean isNode(String pod) {
    return pod.equals("b");
  }

  @Override
  public void retire(String machine) {
    writes.add("retire " + machine);
  }

  @Override
  public boolean isDeciding() {
    return isDeciding;
  }

  @Override
  public List<KubeletReachability> probe(String machine) {
    duringProbes.run();
    return probes;
  }

  @Override
  public void announce(String machine, Condition action) {
    other.onDecision(machine, action);
  }

  private static Agent dead(int seconds) {
    return new Agent(Verdict.DEAD, seconds * 1_000L, 250);
  }

  private List<String> step() {
    writes.clear();
    controller.step(agents, isPartial, Set.of("m1", "m2", "m3"));
    return List.copyOf(writes);
  }

  private String alerts() {
    return controller.conditions().stream().map(Condition::reason).toList().toString();
  }

  private void answer(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getPath();
    JsonObject body = new JsonObject();
    int status = 200;
    if (path.contains(forbidden)) {
      status = 403;
    } else if (path.endsWith("/status") && unavailable.getAndDecrement() > 0) {
      status = 503;
    } else if (!exchange.getRequestMethod().equals("GET")) {
      writes.add(path.replaceFirst(".*/namespaces/[a-z]+/", ""));
    } else if (path.endsWith("/nodes")) {
      body.put("items", JsonArray.of(JsonObject.of("spec", spec)));
    } else if (path.contains("/leases/")) {
      Instant renewed = Instant.now().minusSeconds(leaseSeconds.get(path.replaceFirst(".*/", "")));
      body.put("spec", JsonObject.of("renewTime", renewed.toString()));
    } else if (path.endsWith("/endpointslices")) {
      JsonArray all = new JsonArray();
      for (String name : endpoints) {
        var state = JsonObject.of("ready", !name.equals("unready"));
        all.add(JsonObject.of("targetRef", named(name), "conditions", state));
      }
      body.put("items", JsonArray.of(JsonObject.of("endpoints", all)));
    } else if (exchange.getRequestURI().getQuery().contains("continue=more")) {
      body.put("items", JsonArray.of(pod("b", "True"), pod("unready", "False")));
    } else {
      body.put("items", JsonArray.of(pod("a", "True")));
      body.put("metadata", JsonObject.of("continue", "more"));
    }
    exchange.sendResponseHeaders(status, 0);
    exchange.getResponseBody().write(body.encode().getBytes(UTF_8));
    exchange.close();
  }

  private static JsonObject named(String name) {
    return JsonObject.of("namespace", "shop", "name", name);
  }

  private JsonObject pod(String name, String ready) {
    var conditions = JsonArray.of(JsonObject.of("type", "Ready", "status", ready));
    JsonObject metadata =
        named(name)
            .put("labels", JsonObject.of("pod-template-hash", "7d9"))
            .put("ownerReferences", JsonArray.of(JsonObject.of("kind", owner, "name", "web-7d9")));
    return JsonObject.of("metadata", metadata, "status", JsonObject.of("conditions", conditions));
  }
}
