package io.phial.chaos.kubernetes;

import static io.phial.chaos.kubernetes.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Watches pods by annotation and with the library chart. */
@OnKubernetes
class SidecarIT {
  private static final String VALUES =
      "{replicas: 1, controller: {enabled: false}, node: {config: {auth.kubernetes-delegates: shop/gateway, expect.ids: shop/cart min=2}}}";
  private static final String ZONE = "topology.kubernetes.io/zone";
  private static final String HTTP = "phial.io/http: 8080/hosts";
  private static final String SERVE = "httpd -f -p 8080 -h /etc & trap exit TERM; wait";

  private TestCluster cluster;

  @BeforeAll
  void install(@TempDir Path dir) throws Exception {
    cluster = new TestCluster(dir);
    cluster.kubectl("label nodes -l !" + ZONE, ZONE + "=phial-test");
    cluster.install(VALUES);
    awaitCa();
  }

  private void awaitCa() throws Exception {
    String ca = cluster.get("-n phial configmap/phial-ca").at("/data/ca.crt").asText().strip();
    await(
        "the CA in new pods",
        () -> admitted(template(HTTP, "", ""), "{.metadata.annotations.*}").contains(ca));
  }

  @AfterEach
  void removeWorkloads() throws Exception {
    cluster.kubectl(
        "-n shop delete deployments,statefulsets,daemonsets,cronjobs,jobs,pods --all --wait=false");
  }

  @AfterAll
  void clean() throws Exception {
    cluster.kubectl("label nodes -l " + ZONE + "=phial-test", ZONE + "-");
    cluster.clean();
  }

  @Test
  void shouldListADeploymentUnderItsWorkloadAndLetItsPodsLeave() throws Exception {
    deploy("Deployment", "cart", "replicas: 2,", template(HTTP, "", SERVE));
    for (JsonNode client : awaitClients("cart", "ALIVE", 2)) {
      JsonNode pod = cluster.get("-n shop pod/" + podOf(client));
      assertThat(client.path("machine")).isEqualTo(pod.at("/spec/nodeName"));
      // Both are missing without PodTopologyLabelsAdmission.
      assertThat(client.path("zone")).isEqualTo(pod.at("/metadata/labels").path(ZONE));
      System.out.println(client);
    }
    assertThat(cluster.api("/v1/groups?prefix=shop/cart/").at("/total/live").asInt()).isEqualTo(2);
    await("the minimum", () -> !isCartUnmet());

    cluster.kubectl("-n shop scale deployment/cart --replicas 1");
    awaitClients("cart", "LEFT", 1);
    await("a missing replica", this::isCartUnmet);
    cluster.kubectl("-n shop rollout restart deployment/cart");
    awaitClients("cart", "LEFT", 2);
    awaitClients("cart", "ALIVE", 1);
    assertNeverDead("cart");
  }

  @Test
  void shouldLetPodsLeaveHoweverTheyStop() throws Exception {
    String ownHook = "name: app, lifecycle: {preStop: {exec: {command: ['true']}}},";
    deploy(
        "StatefulSet",
        "hook",
        "",
        template("phial.io/process: httpd", "", SERVE).replace("name: app,", ownHook));
    String brief = "terminationGracePeriodSeconds: 1, nodeName: " + cluster.machines().get(0) + ",";
    deploy("DaemonSet", "killed", "", template(HTTP, brief, "exec httpd -f -p 8080 -h /etc"));
    String drains =
        "touch /tmp/hosts; httpd -f -p 8080 -h /tmp & trap 'rm /tmp/hosts; sleep 25' TERM; wait";
    // Its id is too long, so the node must accept a shortened name.
    cluster.apply(
        pod("long".repeat(40), template(HTTP + ", phial.io/workload: drains", "", drains)));
    List<String> workloads = List.of("hook", "killed", "drains");
    for (String workload : workloads) {
      awaitClients(workload, "ALIVE", 1);
    }
    removeWorkloads();
    for (String workload : workloads) {
      awaitClients(workload, "LEFT", 1);
      assertNeverDead(workload);
    }
  }

  @Test
  void shouldOpenOneAlertForAReleaseThatCrashesFromItsStart() throws Exception {
    deploy(
        "Deployment",
        "broken",
        "replicas: 3,",
        template(HTTP + ", phial.io/start-limit: 10s", "", "sleep 1; exit 1"));
    await(
        "alerts for all pods",
        () -> alerts("broken").mapToInt(one -> one.path("count").asInt()).sum() == 3);
    await("a reason", () -> alerts("broken").toList().toString().contains("never came up"));
    System.out.println(alerts("broken").toList());
    assertThat(alerts("broken")).singleElement().asString().contains("port 8080");
  }

  @Test
  void shouldServeAndReportAWrongAnnotation() throws Exception {
    cluster.apply(pod("typo", template("phial.io/htpp: 8080/", "", SERVE)));
    cluster.apply(pod("clash", template(HTTP + ", phial.io/agent-port: '8080'", "", SERVE)));
    assertThat(awaitClients("typo", "DEAD", 1).toString()).contains("not watched", "phial.io/htpp");
    assertThat(awaitClients("clash", "DEAD", 1).toString()).contains("not watched", "--port");
    assertServes("typo");
    assertServes("clash");
  }

  @Test
  void shouldAdmitUnusualPods() throws Exception {
    String both = HTTP + ", phial.io/process: httpd";
    for (String spec :
        List.of(
            "hostPID: true, hostNetwork: true,",
            "terminationGracePeriodSeconds: 0,",
            "resources: {limits: {memory: 32Mi}},",
            "initContainers: [{name: first, image: a}], volumes: [{name: own, emptyDir: {}}],")) {
      assertThat(admitted(template(both, spec, ""), "{.spec.initContainers[0].name}"))
          .as(spec)
          .isEqualTo("phial-agent");
    }
    String second =
        "containers: [{name: b, image: b, lifecycle: {postStart: {sleep: {seconds: 1}}}}, ";
    assertThat(
            admitted(template(both, "", "").replace("containers: [", second), "{..seconds}")
                .split(" ", -1))
        .containsExactlyInAnyOrder("1", "5", "5");
    assertThat(admitted(template("phial.io/http: \"a\\0\"", "", ""), "{..env}"))
        .contains("POD_WRONG_ANNOTATION")
        .doesNotContain("u0000");
    for (String port : List.of("phial.io/port: '8080'", "phial.io/agent-port: '9090'")) {
      String pod = template(port, "", "").replace("app,", "app, ports: [{containerPort: 9090}],");
      assertThat(admitted(pod, "{..env}"))
          .contains("POD_WRONG_ANNOTATION")
          .doesNotContainPattern("PHIAL_AGENT_\\w*PORT\\W+value\\W+(8080|9090)");
    }
    for (String none :
        List.of("other: a", "phial.io/min: '2'", HTTP + ", phial.io/inject: 'false'")) {
      assertThat(admitted(template(none, "", ""), "{..initContainers}")).as(none).isEmpty();
    }
    String user = "{.spec.initContainers[0].securityContext.runAsUser}";
    assertThat(admitted(template(HTTP, "", ""), user)).isEmpty();
    assertThat(
            admitted(
                template(HTTP, "", "").replace("true, runAsUser: 2000", "false, runAsUser: 0"),
                user))
        .isEqualTo("1000");
    String system = cluster.file(pod("dry", template(HTTP, "", "")).replace("shop", "kube-system"));
    assertThat(cluster.kubectl("create --dry-run=server -o yaml -f", system))
        .doesNotContain("phial-agent");
    assertThat(cluster.get("-n phial pod/phial-0").toString()).doesNotContain("phial-agent");
  }

  @Test
  void shouldTakeTheCheckAndTheStartLimitFromTheProbes() throws Exception {
    String probes =
        """
        name: app, ports: [{name: admin, containerPort: 7172}, {name: http, containerPort: 80}],
        livenessProbe: {tcpSocket: {port: 81}}, startupProbe: {tcpSocket: {port: 81}, failureThreshold: 30},
        readinessProbe: {timeoutSeconds: 2, initialDelaySeconds: 7, httpGet: {scheme: HTTPS, path: /ready, port: admin, httpHeaders: [{name: Host, value: a}]}},
        """;
    String values = "{range ..env[*]}{.name}={.value};{end}";
    String injected = template("phial.io/inject: 'true'", "", "").replace("name: app,", probes);
    assertThat(admitted(injected, values))
        .contains(
            "POD_PROBE=HTTPS  7172 2 /ready\nHost: a;", "POD_PORT=80;", "POD_START_SECONDS=300;");
    String paths = "{..readinessProbe.httpGet['path','port']}";
    assertThat(admitted(injected, paths)).isEqualTo("/ready admin");
    String ejected = injected.replace("inject", "eject");
    assertThat(admitted(ejected, paths).split(" ", -1))
        .containsExactlyInAnyOrder("/readyz", "7173", "/probe", "7173");
    assertThat(admitted(ejected, values))
        .contains("POD_READINESS=3 1 HTTPS  7172 2 /ready\nHost: a;", "POD_MIN_READY_SECONDS=0;");
    // The pod keeps a probe that the sidecar does not repeat, or cannot.
    assertThat(admitted(ejected.replace("'true'", "'true', phial.io/tcp: '81'"), paths))
        .contains("/readyz", "admin");
    assertThat(admitted(ejected.replace("'true'", "'true', phial.io/typo: a"), paths))
        .isEqualTo("/ready admin");
    assertThat(admitted(ejected.replace("'true'", "'false'"), "{..initContainers}")).isEmpty();

    cluster.apply(pod("bare", template("phial.io/eject: 'true'", "", SERVE)));
    String probe = "name: app, readinessProbe: {httpGet: {path: /hosts, port: 8080}},";
    String wrong = "phial.io/eject: 'true', phial.io/failures: many";
    cluster.apply(pod("wrong", template(wrong, "", SERVE).replace("name: app,", probe)));
    // Like the kubelet, the sidecar must call the pod's address.
    String own = SERVE.replace("-p 8080", "-p $(hostname -i):8080");
    cluster.apply(
        pod("own", template("phial.io/eject: 'true'", "", own).replace("name: app,", probe)));
    assertThat(awaitClients("bare", "DEAD", 1).toString())
        .contains("no httpGet or tcpSocket probe");
    assertThat(awaitClients("wrong", "DEAD", 1).toString()).contains("--failures");
    assertServes("bare");
    assertServes("wrong");
    assertThat(awaitClients("own", "ALIVE", 1).get(0).path("port").asInt()).isEqualTo(8080);
  }

  @Test
  void shouldGiveTheDefaultsOfANamespaceToItsPods() throws Exception {
    String probe = "name: app, readinessProbe: {httpGet: {path: /hosts, port: 8080}},";
    cluster.kubectl("annotate namespace shop phial.io/eject=true phial.io/agent-cpu-limit=2");
    try {
      deploy(
          "Deployment",
          "all",
          "minReadySeconds: 3,",
          template("", "", SERVE).replace("name: app,", probe));
      JsonNode pod = cluster.get("-n shop pod/" + podOf(awaitClients("all", "ALIVE", 1).get(0)));
      assertThat(pod.at("/spec/initContainers/0").toString())
          .contains("\"POD_MIN_READY_SECONDS\",\"value\":\"3\"", "\"cpu\":\"2\"");
      assertServes(pod.at("/metadata/name").asText());
    } finally {
      cluster.kubectl("annotate namespace shop phial.io/eject- phial.io/agent-cpu-limit-");
    }
  }

  @Test
  void shouldAdmitAPodAsItIsWithoutTheInjector() throws Exception {
    String probe = "name: app, readinessProbe: {tcpSocket: {port: 8080}},";
    String pod = template("phial.io/eject: 'true'", "", SERVE).replace("name: app,", probe);
    cluster.kubectl("-n phial scale deployment/phial-injector --replicas 0");
    try {
      await("pods without a sidecar", () -> admitted(pod, "{..initContainers}").isEmpty());
      cluster.apply(pod("alone", pod));
      cluster.kubectl("-n shop wait --for condition=Ready --timeout 3m pod/alone");
    } finally {
      cluster.kubectl("-n phial scale deployment/phial-injector --replicas 2");
      awaitCa();
    }
  }

  @Test
  void shouldLetATokenSpeakOnlyForItsPod() throws Exception {
    cluster.apply(pod("mine", template("", "", SERVE)));
    cluster.apply(
        "---\n{apiVersion: v1, kind: ServiceAccount, metadata: {namespace: shop, name: gateway}}");
    String create = "-n shop create token --audience phial ";
    String bound =
        cluster.kubectl(create + "default --bound-object-kind Pod --bound-object-name mine");
    assertThat(beat("shop/any/mine", bound)).isBetween(200, 204);
    for (String id : List.of("shop/any/other", "shop/mine", "bank/any/mine")) {
      assertThat(beat(id, bound)).isEqualTo(403);
      assertThat(cluster.send("DELETE", "/v1/clients/" + id + "/beat", bound).statusCode())
          .isEqualTo(403);
      assertThat(cluster.send("POST", "/v1/sessions?id=" + id, bound).body())
          .contains("beat right");
    }
    assertThat(beat("shop/any/mine", cluster.kubectl(create + "default"))).isEqualTo(403);
    assertThat(beat("shop/device", cluster.kubectl(create + "gateway"))).isBetween(200, 204);
  }

  @Test
  void shouldLetAJobFailAndClaimNoExitCode() throws Exception {
    String fails = "httpd -p 8080 -h /etc; until [ -e /tmp/end ]; do sleep 1; done; exit 3";
    // A CronJob names its Jobs like this.
    cluster.apply(
        "---\n{apiVersion: batch/v1, kind: Job, metadata: {namespace: shop, name: nightly-29971176},"
            + " spec: {backoffLimit: 0, template: {"
            + template(HTTP, "restartPolicy: Never,", fails)
            + "}}}");
    String pod = podOf(awaitClients("nightly", "ALIVE", 1).get(0));
    cluster.kubectl("-n shop exec " + pod + " -c app -- touch /tmp/end");
    cluster.kubectl("-n shop wait jobs --all --for condition=Failed --timeout 3m");
    assertThat(awaitClients("nightly", "LEFT", 1).toString()).contains("exit code unknown");
  }

  @Test
  void shouldWatchWithTheLibraryAndServeWithoutItsSecret(@TempDir Path dir) throws Exception {
    Path charts = Path.of(TestCluster.CHART).getParent();
    try (Stream<Path> files = Files.walk(charts)) {
      for (Path file : files.skip(1).filter(one -> !one.endsWith("Chart.lock")).toList()) {
        Files.copy(file, dir.resolve(charts.relativize(file)));
      }
    }
    String web = dir.resolve("examples/web").toString();
    cluster.helm("dependency build --skip-refresh", web);
    String values =
        cluster.file(
            "{replicas: 1, phial: {http: 8080/hosts, process: httpd, readinessProbe: {httpGet: {path: /hosts}}}, image: '"
                + TestCluster.BUSYBOX
                + "', command: [sh, -c, '"
                + SERVE
                + "']}");
    cluster.helm("upgrade --install -n shop front", web, "-f", values);
    cluster.helm(
        "upgrade --install -n shop --set phial.tokenSecret=missing --wait lost", web, "-f", values);
    assertThat(awaitClients("front", "ALIVE", 1).get(0).path("machine").asText())
        .isIn(cluster.machines());
    await(
        "the agent's complaint",
        () -> cluster.kubectl("-n shop logs deployment/lost -c phial-agent").contains("token"));
    cluster.helm("uninstall -n shop front lost");
    awaitClients("front", "LEFT", 1);
    assertNeverDead("front");
  }

  @Test
  void shouldServeWithoutNodesAndCa() throws Exception {
    String ca = cluster.kubectl("-n phial get configmap/phial-ca -o yaml");
    cluster.kubectl("-n phial scale statefulset/phial --replicas 0");
    try {
      cluster.apply(pod("early", template(HTTP, "", SERVE)));
      cluster.kubectl("-n phial delete configmap/phial-ca");
      await(
          "pods without a CA",
          () -> !admitted(template(HTTP, "", ""), "{.metadata}").contains("BEGIN"));
      cluster.apply(pod("no-ca", template(HTTP, "", SERVE)));
      assertServes("early");
      assertServes("no-ca");
    } finally {
      cluster.kubectl("create -f", cluster.file(ca));
      cluster.kubectl("-n phial scale statefulset/phial --replicas 1");
      cluster.awaitPhial();
      awaitCa();
    }
    awaitClients("early", "ALIVE", 1);
    await(
        "the agent's complaint",
        () -> cluster.kubectl("-n shop logs no-ca -c phial-agent").contains("ca.crt"));
  }

  /** Returns the metadata and spec of a pod that meets the restricted level. */
  private static String template(String annotations, String spec, String script) {
    return """
    metadata: {annotations: {ANNOTATIONS}},
    spec: {SPEC
      securityContext: {runAsNonRoot: true, runAsUser: 2000, seccompProfile: {type: RuntimeDefault}},
      containers: [{name: app, image: "IMAGE", command: [sh, -c, "SCRIPT"],
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}]}
    """
        .replace("ANNOTATIONS", annotations)
        .replace("SPEC", spec)
        .replace("IMAGE", TestCluster.BUSYBOX)
        .replace("SCRIPT", script);
  }

  private static String pod(String name, String template) {
    return "---\n{apiVersion: v1, kind: Pod, "
        + template.replace("metadata: {", "metadata: {namespace: shop, name: " + name + ", ")
        + "}";
  }

  private void deploy(String kind, String name, String spec, String template) throws Exception {
    cluster.apply(
        """
        apiVersion: apps/v1
        kind: KIND
        metadata: {namespace: shop, name: NAME}
        spec: {SPEC selector: {matchLabels: {app: NAME}}, template: {TEMPLATE}}
        """
            .replace(
                "TEMPLATE", template.replace("metadata: {", "metadata: {labels: {app: NAME}, "))
            .replace("KIND", kind)
            .replace("NAME", name)
            .replace("SPEC", spec));
  }

  /**
   * Returns part of a pod as the API server would store it, in a namespace without restrictions.
   */
  private String admitted(String template, String path) throws Exception {
    String file = cluster.file(pod("dry", template).replace("shop", "default"));
    return cluster.kubectl("create --dry-run=server -o", "jsonpath=" + path, "-f", file);
  }

  private void assertServes(String pod) throws Exception {
    cluster.kubectl("-n shop wait --for condition=Ready --timeout 3m pod/" + pod);
    cluster.kubectl(
        "-n shop exec " + pod + " -c app -- sh -c",
        "until wget -qO- 127.0.0.1:8080/hosts; do sleep 1; done");
    assertThat(cluster.get("-n shop pod/" + pod).findValuesAsText("restartCount"))
        .containsExactly("0", "0");
  }

  private List<JsonNode> awaitClients(String workload, String verdict, int count) throws Exception {
    String path = "/v1/clients?prefix=shop/" + workload + "/&verdict=" + verdict;
    await(count + " of " + path, () -> cluster.api(path).path("clients").size() == count);
    return cluster.api(path).path("clients").valueStream().toList();
  }

  private void assertNeverDead(String workload) throws Exception {
    for (String id : cluster.api("/v1/clients?prefix=shop/" + workload).findValuesAsText("id")) {
      assertThat(cluster.api("/v1/clients/" + id).required("history").toString())
          .doesNotContain("DEAD");
    }
  }

  private Stream<JsonNode> alerts(String workload) throws Exception {
    return cluster
        .api("/v1/alerts")
        .path("alerts")
        .valueStream()
        .filter(alert -> alert.path("group").asText().equals("shop/" + workload));
  }

  private boolean isCartUnmet() throws Exception {
    return cluster.api("/v1/summary").required("unmet").toString().contains("shop/cart");
  }

  private int beat(String id, String token) throws Exception {
    return cluster.send("PUT", "/v1/clients/" + id + "/beat?interval=1h", token).statusCode();
  }

  private static String podOf(JsonNode client) {
    return client.path("id").asText().replaceFirst(".*/", "");
  }
}
