package io.phial.chaos.kubernetes;

import static io.phial.chaos.kubernetes.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Darkens machines under traffic, and plays the faults that only look like that. Prints times. */
@OnKubernetes
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class DarkMachineIT {
  private static final int RUNS = Integer.getInteger("phial.kube.runs", 10);
  private static final String VALUES =
      "node: {config: {alerts.close-after: 5s}}\ntolerations: [{operator: Exists}]\ndarkMachines:\n  enabled: true\n";
  private static final String AS_PHIAL = " --as system:serviceaccount:phial:phial";
  private static final String WORKLOAD =
      """
      apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: NAME, namespace: shop}
      spec:
        selector: {matchLabels: {app: NAME}}
        template:
          metadata: {labels: {app: NAME}}
          spec:
            nodeSelector: {WHERE}
            tolerations: [{operator: Exists}]
            terminationGracePeriodSeconds: 1
            securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
            containers:
              - name: web
                image: IMAGE
                command: [httpd, -f, -p, "8080"]
                securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      ---
      apiVersion: v1
      kind: Service
      metadata: {name: NAME, namespace: shop}
      spec: {type: NodePort, selector: {app: NAME}, ports: [{port: 8080}]}
      """
          .replace("IMAGE", TestCluster.BUSYBOX);

  private TestCluster cluster;
  private InetSocketAddress web;

  /** Holds neither the control plane nor a Phial node. */
  private String worker;

  @BeforeAll
  void install(@TempDir Path dir) throws Exception {
    cluster = new TestCluster(dir);
    cluster.install(VALUES);
    List<String> taken = phialPods().findValuesAsText("nodeName");
    worker =
        cluster.machines().stream()
            .skip(1)
            .filter(machine -> !taken.contains(machine))
            .findFirst()
            .orElseThrow(() -> new AssertionError("the cluster needs another machine"));
    cluster.apply(WORKLOAD.replace("NAME", "web").replace("WHERE", ""));
    cluster.apply(
        WORKLOAD.replace("NAME", "only").replace("WHERE", "kubernetes.io/hostname: " + worker));
    int port = cluster.get("-n shop service/web").at("/spec/ports/0/nodePort").asInt();
    web = new InetSocketAddress(cluster.address(cluster.machines().get(0)), port);
  }

  @AfterAll
  void clean() throws Exception {
    cluster.clean();
  }

  /** A test of restraint means nothing while the nodes would not act anyway. */
  @BeforeEach
  void awaitReadyToAct() throws Exception {
    for (String start : phialPods().findValuesAsText("startedAt")) {
      await("the warm-up", () -> Instant.now().isAfter(Instant.parse(start).plusSeconds(75)));
    }
    awaitHealth();
  }

  @AfterEach
  void heal() throws Exception {
    for (String machine : cluster.machines()) {
      cluster.on(machine, "iptables -w -t mangle -F PHIAL-TEST 2>/dev/null || true");
    }
  }

  @Test
  @Order(1)
  void shouldLetOnlyAMachinesAgentSpeakForIt() throws Exception {
    String own =
        token("phial", "phial-machine", podOn("phial", "app.kubernetes.io/component=machine"));
    String other = token("shop", "default", podOn("shop", "app=web"));
    String beat = "/v1/clients/_machines/NAME/beat";
    assertThat(cluster.send("GET", "/v1/whoami", own).body())
        .contains("\"beat\":[\"_machines/" + worker + "\"]");
    String first = cluster.machines().get(0);
    assertThat(cluster.send("PUT", beat.replace("NAME", first), own).statusCode()).isEqualTo(403);
    assertThat(cluster.send("PUT", beat.replace("NAME", worker), other).statusCode())
        .isEqualTo(403);
  }

  @Test
  @Order(1)
  void shouldBeAllowedToWriteNothingButNotReady() throws Exception {
    // Unlike Phial, kubectl reads before it patches.
    cluster.apply(
        """
        apiVersion: rbac.authorization.k8s.io/v1
        kind: RoleBinding
        metadata: {name: view, namespace: shop}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
        subjects: [{kind: ServiceAccount, name: phial, namespace: phial}]
        """);
    String patch =
        "-n shop patch pod "
            + podOn("shop", "app=web")
            + AS_PHIAL
            + " --subresource status --dry-run=server -p";
    String notReady = "{type: Ready, status: 'False'}";
    cluster.kubectl(patch, "status: {conditions: [" + notReady + "]}");
    for (String more :
        List.of(
            "status: {conditions: [{type: Ready, status: 'True', reason: Why}]}",
            "status: {conditions: [" + notReady + ", {type: Other, status: 'True'}]}",
            "status: {conditions: [" + notReady + "], phase: Failed}",
            "status: {conditions: [" + notReady + "], podIP: 127.0.0.9}",
            "status: {conditions: [" + notReady + "]}\nmetadata: {labels: {app: other}}")) {
      assertThatThrownBy(() -> cluster.kubectl(patch, more)).hasMessageContaining("Phial may only");
    }
    String event =
        cluster.file(
            "apiVersion: v1\nkind: Event\nmetadata: {name: e}\nreason: Other\ninvolvedObject: {kind: Node}");
    assertThatThrownBy(() -> cluster.kubectl("create -n default" + AS_PHIAL, "-f", event))
        .hasMessageContaining("Phial may only");
    cluster.kubectl("-n shop delete rolebinding view");
  }

  @Test
  @Order(1)
  void shouldRetireTheAgentOfAMachineThatNoLongerExists() throws Exception {
    assertThat(cluster.put("/v1/clients/_machines/gone/beat?interval=1s").statusCode())
        .isEqualTo(200);
    awaitAgent("gone", "LEFT");
  }

  @Test
  @Order(2)
  void shouldTakeOutThePodsOfADarkMachineButNotTheLastOfAService() throws Exception {
    for (int run = 0; run < RUNS; run++) {
      darken(worker, "without a Phial node", "last pod of a Service: 1");
      assertThat(readiness("only", worker).path("status").asText()).isEqualTo("True");
      assertMarkedAndHeal(worker);
    }
  }

  @Test
  @Order(3)
  void shouldTakeOutAMachineThatHoldsAPhialNode() throws Exception {
    for (JsonNode pod : phialPods().path("items")) {
      String machine = pod.at("/spec/nodeName").asText();
      if (!machine.equals(cluster.machines().get(0))) {
        darken(machine, "with " + pod.at("/metadata/name").asText(), "Phial marked");
        assertMarkedAndHeal(machine);
      }
    }
  }

  @Test
  @Order(4)
  void shouldTakeOutNothingWhenAnAgentIsFrozenOrKilled() throws Throwable {
    long startMillis = System.currentTimeMillis();
    assertHarmless(() -> {
      signalAgent("STOP");
      awaitAgent(worker, "DEAD");
      await("its own alert", () -> hasAlert(worker, "silent for", startMillis));
      assertThat(cluster.api("/v1/clients/_machines/" + worker).path("silenceMs").asLong())
          .isGreaterThan(30_000);
      signalAgent("CONT");
      awaitAgent(worker, "ALIVE");
      // The kubelet delays the second restart, so the agent stays away long enough.
      await(
          "the killed agent",
          () -> {
            signalAgent("KILL");
            return cluster.verdict("_machines/" + worker).equals("DEAD");
          });
    });
  }

  @Test
  @Order(4)
  void shouldTakeOutNothingWhenCutOffFromAllAgentsAndKubelets() throws Throwable {
    assertHarmless(() -> {
      // The agents go last, so that no kubelet can answer for a DEAD one.
      for (String rule : List.of("-p tcp --dport 10250", "-p tcp --dport 7443")) {
        for (String machine : cluster.machines()) {
          drop(machine, rule);
        }
      }
      for (String machine : cluster.machines()) {
        awaitAgent(machine, "DEAD");
      }
      awaitRenewals(2);
    });
  }

  @Test
  @Order(4)
  void shouldTakeOutNothingUnderPacketLoss() throws Throwable {
    assertHarmless(() -> {
      for (String machine : cluster.machines()) {
        drop(machine, "-i eth0 -m statistic --mode random --probability 0.3");
      }
      // Longer, and Kubernetes itself may give up on a machine.
      cluster.on(worker, freezes());
    });
  }

  @Test
  @Order(4)
  void shouldTakeOutNothingUnderAFullProcessor() throws Throwable {
    String burn = "timeout 35 sh -c 'while :; do :; done'";
    assertHarmless(() ->
        cluster.on(
            worker,
            "for i in $(seq $((8 * $(nproc)))); do " + burn + " & done; " + freezes() + "; wait"));
  }

  @Test
  @Order(5)
  void shouldStillActAfterThoseFaults() throws Exception {
    darken(worker, "after the other faults", "Phial marked");
    assertMarkedAndHeal(worker);
  }

  @Test
  @Order(6)
  void shouldTakeOutNothingWhenAllPhialPodsAreReplaced() throws Throwable {
    assertHarmless(() -> {
      cluster.kubectl("-n phial delete pods -l app.kubernetes.io/component=node");
      cluster.awaitPhial();
      awaitReadyToAct();
    });
  }

  @Test
  @Order(8)
  void shouldShowAMachineWithoutAnAgent() throws Exception {
    cluster.kubectl("-n phial delete daemonset phial-machine");
    await("the problem", () -> cluster.api("/v1/summary").toString().contains("have no agent"));
  }

  /** The dry run also shows how long Kubernetes takes without Phial. */
  @Test
  @Order(7)
  void shouldTakeOutNothingInARollingUpgradeAndOnlyReportInADryRun() throws Throwable {
    assertHarmless(() -> {
      cluster.kubectl("-n phial rollout restart daemonset/phial-machine");
      cluster.install(VALUES + "  dryRun: true");
      awaitReadyToAct();
    });
    darken(worker, "in a dry run", "dry run: Phial would mark");
    assertThat(readiness("web", worker).path("reason").asText()).isNotEqualTo("PhialDarkMachine");
  }

  /** Cuts a machine off until its pod has left the Service and one action is reported. */
  private void darken(String machine, String title, String report) throws Exception {
    long startMillis = System.currentTimeMillis();
    int before = actions().size();
    AtomicInteger failed = new AtomicInteger();
    var clients = Executors.newScheduledThreadPool(16);
    var _ =
        clients.scheduleAtFixedRate(
            () -> clients.execute(() -> connect(failed)), 0, 100, TimeUnit.MILLISECONDS);
    try {
      long startNanos = System.nanoTime();
      drop(machine, "-i eth0", "-o eth0");
      cluster.kubectl(
          "-n shop wait endpointslice -l kubernetes.io/service-name=web --timeout 2m",
          "--for=jsonpath={.endpoints[?(@.nodeName==\"" + machine + "\")].conditions.ready}=false");
      double seconds = (System.nanoTime() - startNanos) / 1e9;
      await("the event", () -> actions().size() > before);
      await("the alert", () -> hasAlert(machine, report, startMillis));
      // The traffic goes on while kube-proxy follows, and the last attempts time out.
      cluster.on(machine, "sleep 3");
      System.out.printf(
          Locale.ROOT,
          "dark %s: out after %.1f s, %d connections failed%n",
          title,
          seconds,
          failed.get());
      assertThat(actions()).hasSize(before + 1).anyMatch(text -> text.contains(report));
    } finally {
      clients.shutdownNow();
    }
  }

  private void connect(AtomicInteger failed) {
    try (Socket socket = new Socket()) {
      socket.connect(web, 1_000);
    } catch (IOException e) {
      failed.incrementAndGet();
    }
  }

  private void assertMarkedAndHeal(String machine) throws Exception {
    assertThat(readiness("web", machine).path("reason").asText()).isEqualTo("PhialDarkMachine");
    heal();
    awaitHealth();
  }

  private void assertHarmless(Executable fault) throws Throwable {
    String versions = "-n shop get pods -o jsonpath={.items[*].metadata.resourceVersion}";
    String pods = cluster.kubectl(versions);
    List<String> before = actions();
    fault.execute();
    heal();
    awaitHealth();
    assertThat(actions()).isEqualTo(before);
    assertThat(cluster.kubectl(versions)).as("the versions of the pods").isEqualTo(pods);
  }

  private void drop(String machine, String... rules) throws Exception {
    StringBuilder script =
        new StringBuilder(
            """
            t='iptables -w -t mangle'
            if $t -N PHIAL-TEST 2>/dev/null; then $t -I PREROUTING -j PHIAL-TEST; $t -I POSTROUTING -j PHIAL-TEST; fi
            """);
    for (String rule : rules) {
      script.append("$t -A PHIAL-TEST ").append(rule).append(" -j DROP\n");
    }
    cluster.on(machine, script.toString());
  }

  private void awaitHealth() throws Exception {
    String ready = " wait pods --for condition=Ready --timeout 3m -l ";
    cluster.kubectl("-n shop" + ready + "app");
    cluster.kubectl("-n phial" + ready + "app.kubernetes.io/component=node");
    await(
        "all nodes",
        () -> {
          JsonNode summary = cluster.api("/v1/summary");
          return !summary.path("partial").asBoolean(true)
              && summary.findValuesAsText("answered").equals(List.of("true", "true", "true"));
        });
    for (String machine : cluster.machines()) {
      awaitAgent(machine, "ALIVE");
    }
  }

  private void awaitAgent(String machine, String verdict) throws Exception {
    await(machine + " " + verdict, () -> cluster.verdict("_machines/" + machine).equals(verdict));
  }

  private void awaitRenewals(int count) throws Exception {
    String lease = "-n kube-node-lease get lease " + worker + " -o jsonpath={.spec.renewTime}";
    for (int i = 0; i < count; i++) {
      String before = cluster.kubectl(lease);
      await("a renewed lease", () -> !cluster.kubectl(lease).equals(before));
    }
  }

  private List<String> actions() throws Exception {
    return cluster
        .get("-n default events --field-selector reason=PhialDarkMachine")
        .findValuesAsText("message");
  }

  private boolean hasAlert(String machine, String report, long sinceMillis) throws Exception {
    return cluster
        .api("/v1/alerts")
        .path("alerts")
        .valueStream()
        .filter(alert -> alert.path("machine").asText().equals(machine))
        .filter(alert -> alert.path("openedAt").asLong() > sinceMillis)
        .anyMatch(alert -> alert.path("reason").asText().contains(report));
  }

  private void signalAgent(String signal) throws Exception {
    cluster.on(worker, signal(signal));
  }

  private String signal(String name) {
    String ids = "grep -lszx -e --nam[e]=" + worker + " /proc/[0-9]*/cmdline | cut -d/ -f3";
    return "kill -" + name + " $(" + ids + ") || true; ";
  }

  /** A script of 33 s in which the agent is DEAD three times, so that the safeguards must work. */
  private String freezes() {
    return "for i in 1 2 3; do sleep 4; " + signal("STOP") + "sleep 7; " + signal("CONT") + "done";
  }

  private JsonNode readiness(String app, String machine) throws Exception {
    return cluster
        .get("-n shop pods -l app=" + app + " --field-selector spec.nodeName=" + machine)
        .at("/items/0/status/conditions")
        .valueStream()
        .filter(condition -> condition.path("type").asText().equals("Ready"))
        .findFirst()
        .orElseThrow();
  }

  private JsonNode phialPods() throws Exception {
    return cluster.get("-n phial pods -l app.kubernetes.io/component=node");
  }

  private String podOn(String namespace, String label) throws Exception {
    return cluster
        .get("-n " + namespace + " pods -l " + label + " --field-selector spec.nodeName=" + worker)
        .at("/items/0/metadata/name")
        .asText();
  }

  private String token(String namespace, String account, String pod) throws Exception {
    String bound = "create token --audience phial --bound-object-kind Pod --bound-object-name";
    return cluster.kubectl(bound, pod, "-n", namespace, account);
  }
}
