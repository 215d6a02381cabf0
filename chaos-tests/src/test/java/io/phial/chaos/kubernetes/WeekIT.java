package io.phial.chaos.kubernetes;

import static io.phial.chaos.kubernetes.Manifests.EAT;
import static io.phial.chaos.kubernetes.Manifests.SERVE;
import static io.phial.chaos.kubernetes.Manifests.WAIT;
import static io.phial.chaos.kubernetes.Manifests.cronJob;
import static io.phial.chaos.kubernetes.Manifests.job;
import static io.phial.chaos.kubernetes.Manifests.on;
import static io.phial.chaos.kubernetes.Manifests.pod;
import static io.phial.chaos.kubernetes.Manifests.preferably;
import static io.phial.chaos.kubernetes.Manifests.workload;
import static io.phial.chaos.kubernetes.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Plays the events of an ordinary week, and counts what a chat hears. Prints the messages. */
@OnKubernetes
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class WeekIT {
  /** No user or group is the image's. */
  private static final String VALUES =
      """
      node: {config: {alerts.close-after: 20s}}
      podSecurityContext: {runAsUser: 54321, runAsGroup: 54321, fsGroup: 54321}
      darkMachines: {enabled: true}
      alerts:
        receivers: ["chat http://chat.shop.svc.cluster.local:8080/cgi-bin/post format=text"]
      """;

  private static final String SIDECAR = "phial.io/http: 8080/healthz, phial.io/start-limit: 70s";
  private TestCluster cluster;
  private int heardBefore;

  @BeforeAll
  void install(@TempDir Path dir) throws Exception {
    cluster = new TestCluster(dir);
    cluster.startChat();
    cluster.install(VALUES);
    await("the controller", () -> cluster.verdict("_kubernetes/controller").equals("ALIVE"));
    assertThat(cluster.chat()).doesNotContain("controller: reported a failure");
  }

  @BeforeEach
  void listen() throws Exception {
    awaitCalm();
    heardBefore = cluster.chat().length();
  }

  @AfterEach
  void tidyUp() throws Exception {
    for (String machine : cluster.machines()) {
      cluster.on(machine, "iptables -w -t mangle -F; " + signal("CONT", "kube-apiserve[r]"));
    }
    System.out.println(heard());
    cluster.kubectl(
        "-n shop delete deployments,statefulsets,daemonsets,cronjobs,jobs --all --wait=false");
  }

  @AfterAll
  void clean() throws Exception {
    cluster.clean();
  }

  @Test
  @Order(1)
  void shouldTellOfEachFailureOnceAndOfNoPlannedChange() throws Exception {
    String min2 = "phial.io/min: '2'";
    deploy("roll3", 3, min2, "", "");
    deploy("roll2", 2, min2, "", "");
    deploy("oom-spare", 2, "", "", "");
    deploy("hangs", 2, "phial.io/min: '1'", "", "");
    deploy("unready", 1, "", "", "/ready");
    deploy("unwell", 1, "", "", "/healthz");
    List<String> single = List.of("zero", "deleted", "oom-once", "oom-loop", "pull", "pending");
    for (String name : single) {
      deploy(name, 1, "", "", "");
    }
    cluster.apply(
        workload(
            "StatefulSet",
            "set",
            "replicas: 2,",
            "phial.io/watch: 'true'",
            pod("set", "", "", SERVE + WAIT, "")));
    cluster.apply(cronJob("backup", "echo disk is full; exit 3"));
    cluster.apply(cronJob("paused", "true"));
    awaitWatched(15);
    String nodes = "-n phial get pods -l app.kubernetes.io/component=node -o jsonpath={..uid}";
    String before = cluster.kubectl(nodes);

    cluster.kubectl("-n shop rollout restart deployment/roll3 deployment/roll2 statefulset/set");
    cluster.kubectl("-n shop scale deployment/zero --replicas 0");
    cluster.kubectl("-n shop delete deployment/deleted");
    cluster.kubectl("-n shop patch cronjob/paused -p", "spec: {suspend: true}");
    cluster.install(VALUES + "expectations: [{id: office/report, interval: 1d}]");
    for (String name : List.of("oom-spare", "oom-once")) {
      exec(name, "kill -USR1 1");
    }
    script("oom-loop", SERVE + "sleep 8; " + EAT);
    cluster.kubectl("-n shop set image deployment/pull app=local/missing:1");
    cluster.kubectl("-n shop set resources deployment/pending -c app --requests=cpu=999");
    cluster.apply(job("job", "exit 7"));
    exec("unready", "rm /tmp/ready");
    exec("unwell", "rm /tmp/healthz");
    exec("hangs", "killall -STOP httpd");
    cluster.kubectl("-n shop rollout status deployment/roll3");
    cluster.kubectl("-n shop scale deployment/roll3 --replicas 2");

    Map<String, String> causes =
        Map.of(
            "oom-spare", "OOMKilled",
            "oom-once", "OOMKilled",
            "oom-loop", "OOMKilled",
            "pull", "failed pull",
            "pending", "unschedulable",
            "job", "exit code 7",
            "backup", "disk is full",
            "unready", "not ready",
            "unwell", "404",
            "hangs", "port 8080");
    // These keep their minimum. A single pod that crashes once may be back before that is critical.
    Set<String> warnings = Set.of("oom-spare", "pull", "pending", "hangs");
    Set<String> critical = Set.of("oom-loop", "job", "backup", "unready", "unwell");
    await("ten alerts", () -> subjects().size() >= causes.size());
    await("the critical ones", () -> critical.stream().allMatch(this::isCritical));
    await("the new values", () -> expected("office/").size() == 1);
    script("oom-loop", SERVE + WAIT);
    cluster.kubectl("-n shop rollout undo deployment/pull deployment/pending");
    cluster.kubectl("-n shop delete job/job");
    cluster.apply(cronJob("backup", "true"));
    cluster.kubectl("-n shop create job by-hand --from cronjob/backup");
    exec("unready", "touch /tmp/ready");
    exec("unwell", "touch /tmp/healthz");
    exec("hangs", "killall -CONT httpd");
    awaitCalm();

    assertThat(subjects()).hasSameSizeAs(causes.keySet());
    // An alert speaks again only when it becomes critical.
    assertThat(alerts().stream().map(line -> line.replaceFirst("(: \\S+):.*", "$1")))
        .doesNotHaveDuplicates();
    assertThat(warnings).noneMatch(this::isCritical);
    String[] entries = heard().split("\\n(?! )", -1);
    causes.forEach((name, cause) ->
        assertThat(entries)
            .as(name)
            .anyMatch(text ->
                text.matches("(?s)(ALERT|WARNING): shop/" + name + "/?: .*" + cause + ".*")));
    assertThat(expected("shop/"))
        .doesNotContain("shop/zero", "shop/deleted", "shop/paused", "shop/job");
    assertThat(cluster.kubectl(nodes)).as("the nodes' pods").isEqualTo(before);
  }

  @Test
  @Order(2)
  void shouldSendOneMessageForADarkMachineWithANode() throws Exception {
    String machine = cluster.get("-n phial pod/phial-0").at("/spec/nodeName").asText();
    deploy("near", 1, "", on(machine), "");
    deploy("far", 1, "", on(cluster.machines().get(0)), "");
    await("their sidecars", () -> live("near") == 1 && live("far") == 1);
    darken(machine, 86);
    await("its return", () -> live("near") == 1);
    awaitCalm();
    assertThat(alerts()).singleElement().asString().contains("_machines/" + machine, "is lost");
    assertThat(heard()).containsPattern("it ran .*shop/near").doesNotContain("shop/far");
  }

  @Test
  @Order(3)
  void shouldSendOneMessageForAMachineThatIsDarkForAMoment() throws Exception {
    darken(spare(), 10);
    await("the message", () -> !alerts().isEmpty());
    awaitCalm();
    assertThat(alerts()).singleElement().asString().contains("_machines/" + spare(), "is lost");
  }

  @Test
  @Order(3)
  void shouldSendOneAlertForAMachineThatIsDarkUntilItsPodsHaveMoved() throws Exception {
    String machine = spare();
    String spread =
        "topologySpreadConstraints: [{maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: NAME}}}],";
    deploy("spread", 4, "", spread.replace("NAME", "spread"), "");
    deploy("single", 1, "", preferably(machine), "");
    String watch = "phial.io/watch: 'true'";
    for (String kind : List.of("Deployment", "StatefulSet", "DaemonSet")) {
      String name = kind.toLowerCase(Locale.ROOT);
      String replicas = kind.equals("DaemonSet") ? "" : "replicas: 4,";
      String pod = pod(name, "", spread.replace("NAME", name), SERVE + WAIT, "");
      cluster.apply(workload(kind, name, replicas, watch, pod));
    }
    List<String> fours = List.of("spread", "deployment", "statefulset", "daemonset");
    for (String name : fours) {
      await("all pods of " + name, () -> live(name) == 4 && live("single") == 1);
    }
    String there = "-n shop pods --field-selector spec.nodeName=" + machine;
    assertThat(cluster.get(there).findValuesAsText("app")).contains("single").containsAll(fours);
    cluster.on(machine, TestCluster.CUT);
    // No command may take longer than a few minutes.
    for (int minute = 0; minute < 10; minute++) {
      cluster.on(machine, "sleep 60");
    }
    assertThat(List.of(live("single"), live("spread"), live("deployment")))
        .containsExactly(1, 4, 4);
    cluster.on(machine, "iptables -w -t mangle -F");
    await("the others", () -> live("statefulset") == 4 && live("daemonset") == 4);
    awaitCalm();
    assertThat(alerts()).singleElement().asString().startsWith("ALERT: _machines/" + machine);
    assertThat(heard()).contains("below the minimum: shop/single\n");
  }

  @Test
  @Order(3)
  void shouldWatchAWholeNamespaceAndTellNamesakesApart() throws Exception {
    for (String kind : List.of("Deployment", "StatefulSet")) {
      String app = kind.toLowerCase(Locale.ROOT);
      String pod =
          pod(app, "", "", SERVE + WAIT, "readinessProbe: {httpGet: {path: /ready, port: 8080}},");
      cluster.apply(workload(kind, app, "", "", pod).replace("name: " + app, "name: twin"));
    }
    cluster.kubectl("annotate namespace shop phial.io/watch=true");
    try {
      await("both", () -> live("twin") == 1 && live("twin_statefulset") == 1);
      exec("statefulset", "rm /tmp/ready");
      await("the message", () -> !alerts().isEmpty());
    } finally {
      cluster.kubectl("annotate namespace shop phial.io/watch-");
    }
    awaitCalm();
    assertThat(alerts()).singleElement().asString().startsWith("ALERT: shop/twin_statefulset/");
  }

  @Test
  @Order(4)
  void shouldSayNothingOfADrainAndARemoval() throws Exception {
    String machine = spare();
    String withNode = cluster.get("-n phial pod/phial-1").at("/spec/nodeName").asText();
    deploy("moved", 1, "", preferably(machine), "");
    cluster.apply(
        workload(
            "DaemonSet",
            "daemon",
            "",
            "phial.io/watch: 'true'",
            pod("daemon", "", "", SERVE + WAIT, "")));
    await("both", () -> live("moved") == 1 && live("daemon") == cluster.machines().size());
    String saved = cluster.file(cluster.kubectl("get node -o yaml", machine));
    try {
      // Neither the sidecar nor the controller needs a further option.
      cluster.kubectl("drain --ignore-daemonsets", machine);
      cluster.kubectl("taint node " + machine, "ToBeDeletedByClusterAutoscaler=1:NoSchedule");
      cluster.on(machine, TestCluster.CUT);
      cluster.kubectl("drain --ignore-daemonsets --delete-emptydir-data", withNode);
      cluster.on(machine, "sleep 60");
      cluster.kubectl("delete node", machine);
      cluster.kubectl("uncordon", withNode);
      cluster.awaitPhial();
      await("the moved pod", () -> live("moved") == 1);
      awaitCalm();
      assertThat(alerts()).isEmpty();
    } finally {
      cluster.kubectl("delete node --ignore-not-found", machine);
      cluster.kubectl("create -f", saved);
      cluster.kubectl("uncordon", withNode);
    }
  }

  @Test
  @Order(5)
  void shouldTellOnlyOfTheCauseWhenTheControllerOrTheApiServerIsAway() throws Exception {
    deploy("stays", 1, "", "", "");
    deploy("goes", 1, "", "", "");
    cluster.apply(cronJob("minutely", "true").replace("watch: 'true'", "grace: 30s"));
    await("all three", () -> live("stays") == 1 && live("goes") == 1 && live("minutely") == 1);
    cluster.kubectl("-n phial scale deployment/phial-controller --replicas 0");
    cluster.kubectl("-n shop delete deployment/goes");
    cluster.on(cluster.machines().get(0), "sleep 120");
    cluster.kubectl("-n phial scale deployment/phial-controller --replicas 1");
    await("the deleted one", () -> !expected("shop/").contains("shop/goes"));
    awaitCalm();
    assertThat(alerts()).singleElement().asString().contains("_kubernetes/controller");

    String server = "kube-apiserve[r]";
    cluster.on(
        cluster.machines().get(0), signal("STOP", server) + "sleep 120; " + signal("CONT", server));
    // The controller calls nothing late in its first minute.
    cluster.on(cluster.machines().get(0), "sleep 80");
    awaitCalm();
    assertThat(alerts())
        .hasSize(2)
        .last()
        .asString()
        .contains("_kubernetes/controller", "API server");
    assertThat(cluster.api("/v1/clients/shop/minutely").required("history").toString())
        .doesNotContain("DEAD");
  }

  @Test
  @Order(6)
  void shouldHandleTwoThousandWorkloadsWithinItsMemory() throws Exception {
    String watch = "phial.io/watch: 'true'";
    cluster.kubectl(
        "create -o name -f",
        cluster.file(
            IntStream.range(0, 2_000)
                .mapToObj(i ->
                    i % 4 == 0
                        ? cronJob("w" + i, "true").replace("* * * * *", "0 3 1 7 *")
                        : workload(
                            "Deployment",
                            "w" + i,
                            "paused: true,",
                            watch,
                            pod("w" + i, "", "", WAIT, "")))
                .collect(Collectors.joining("\n"))));
    await("all of them", () -> expected("shop/w*").size() == 2_000);
    String controller = "-n phial pods -l app.kubernetes.io/component=controller";
    JsonNode pod = cluster.get(controller).at("/items/0");
    String peak =
        cluster.on(
            pod.at("/spec/nodeName").asText(),
            "grep VmHWM /proc/$(" + pids("/opt/phial/phial-controller.ja[r]") + ")/status");
    System.out.println("the controller's " + peak);
    assertThat(Integer.parseInt(peak.replaceAll("\\D", ""))).isLessThan(256 * 1024);
    assertThat(pod.findValuesAsText("restartCount")).containsExactly("0");
  }

  @Test
  @Order(5)
  void shouldLoadWhateverAnotherTeamHasStored() throws Exception {
    String env = "env: [{name: %s, value: %s}],".formatted("A".repeat(60_000), "b".repeat(900_000));
    for (int i = 0; i < 60; i++) {
      String pod = pod("big" + i, "", "", WAIT, env);
      cluster.kubectl(
          "create -f", cluster.file(workload("Deployment", "big" + i, "paused: true,", "", pod)));
    }
    String controller = "-n phial pods -l app.kubernetes.io/component=controller";
    cluster.kubectl("delete " + controller);
    cluster.apply(job("job", "exit 7"));
    await("the message", () -> heard().contains("shop/job"));
    assertThat(cluster.get(controller).findValuesAsText("restartCount")).containsExactly("0");
  }

  private String heard() throws Exception {
    return cluster.chat().substring(heardBefore).strip();
  }

  private List<String> alerts() throws Exception {
    return heard().lines().filter(line -> line.matches("(ALERT|WARNING|OPENED AND).*")).toList();
  }

  private Set<String> subjects() throws Exception {
    return alerts().stream().map(line -> line.split(": ", -1)[1]).collect(Collectors.toSet());
  }

  private boolean isCritical(String name) {
    try {
      return alerts().stream().anyMatch(line -> line.matches("ALERT: shop/" + name + "/?: .*"));
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private void awaitCalm() throws Exception {
    await(
        "the end of all alerts",
        () -> {
          JsonNode summary = cluster.api("/v1/summary");
          return !summary.path("partial").asBoolean(true)
              && !summary.path("unmet").findValuesAsText("kind").contains("group")
              && cluster.api("/v1/alerts").path("alerts").isEmpty();
        });
  }

  /** A CronJob is not met before its first run, or after a failed one. */
  private void awaitWatched(int count) throws Exception {
    String groups = "/v1/expectations?prefix=shop/&kind=group";
    cluster.kubectl("-n shop wait deployments --all --for condition=Available --timeout 4m");
    await(
        "all workloads",
        () ->
            expected("shop/").size() == count
                && !cluster.api(groups).findValuesAsText("met").contains("false"));
    await(
        "all sidecars",
        () -> cluster.api("/v1/clients?prefix=shop/&verdict=UNKNOWN").path("total").asInt() == 0);
  }

  private List<String> expected(String prefix) throws Exception {
    return cluster.api("/v1/expectations?prefix=" + prefix).findValuesAsText("id");
  }

  private int live(String name) throws Exception {
    return cluster.api("/v1/expectations?prefix=shop/" + name).at("/expectations/0/live").asInt();
  }

  /** Holds neither the control plane nor a node. */
  private String spare() {
    return cluster.machines().get(3);
  }

  private void darken(String machine, int seconds) throws Exception {
    cluster.on(machine, TestCluster.CUT + "sleep " + seconds + "; iptables -w -t mangle -F");
  }

  private static String pids(String argument) {
    return "grep -lszx -e '" + argument + "' /proc/[0-9]*/cmdline | cut -d/ -f3";
  }

  private static String signal(String name, String program) {
    return "kill -" + name + " $(" + pids(program) + ") 2>/dev/null || true; ";
  }

  private void exec(String app, String script) throws Exception {
    String pod = cluster.get("-n shop pods -l app=" + app).at("/items/0/metadata/name").asText();
    cluster.kubectl("-n shop exec " + pod + " -c app -- sh -c", script);
  }

  private void script(String name, String script) throws Exception {
    cluster.kubectl(
        "-n shop patch deployment/" + name + " -p",
        "spec: {template: {spec: {containers: [{name: app, command: [sh, -c, \""
            + script
            + "\"]}]}}}");
  }

  private void deploy(String name, int replicas, String annotations, String spec, String readyPath)
      throws Exception {
    String probe =
        readyPath.isEmpty()
            ? ""
            : "readinessProbe: {httpGet: {path: %s, port: 8080}, periodSeconds: 3, timeoutSeconds: 3},"
                .formatted(readyPath);
    cluster.apply(
        workload(
            "Deployment",
            name,
            "replicas: " + replicas + ",",
            annotations,
            pod(name, SIDECAR, spec, SERVE + WAIT, probe)));
  }
}
