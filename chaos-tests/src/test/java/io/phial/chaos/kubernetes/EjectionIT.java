package io.phial.chaos.kubernetes;

import static io.phial.chaos.kubernetes.TestCluster.await;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.chaos.kubernetes.Traffic.Request;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Makes pods sick under steady requests. The Service web ejects them, and the Service plain has
 * only a default readiness probe. Prints the times, and the requests that failed.
 */
@OnKubernetes
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class EjectionIT {
  private static final int RUNS = Integer.getInteger("phial.kube.runs", 5);
  private static final List<String> SERVICES = List.of("web", "plain");
  private static final String ALERTMANAGER = System.getProperty("phial.kube.alertmanager", "");
  private static final String VALUES =
      """
      node: {config: {alerts.close-after: 20s}}
      alerts:
        receivers: ["pager http://chat.shop.svc.cluster.local:8080/cgi-bin/post format=alertmanager"%s]
      """
          .formatted(
              ALERTMANAGER.isEmpty() ? "" : ", 'real " + ALERTMANAGER + " format=alertmanager'");

  /** With /tmp/flaky, each of the two scripts fails every second call. With /tmp/bad, all fail. */
  private static final String SCRIPT =
      "mkdir /tmp/cgi-bin; cd /tmp/cgi-bin; echo '#!/bin/sh' >work; "
          + "echo 'if [ -e ../bad ] || { [ -e ../flaky ] && ! rm $0.odd; }; then touch $0.odd; echo Status: 500; fi 2>/dev/null; "
          + "echo Connection: close; echo; hostname' >>work; chmod +x work; cp work health; "
          + Manifests.SERVE
          + Manifests.WAIT;

  private static final String PROBE =
      "ports: [{name: http, containerPort: 8080}], readinessProbe: {httpGet: {path: /cgi-bin/health, port: http}},";

  private TestCluster cluster;

  @BeforeAll
  void install(@TempDir Path dir) throws Exception {
    cluster = new TestCluster(dir);
    cluster.startChat();
    cluster.install(VALUES);
    deploy("web", "phial.io/eject: 'true', phial.io/agent-port: '7171'");
    deploy("plain", "");
    deploy("hangs", "phial.io/inject: 'true'");
  }

  @AfterAll
  void clean() throws Exception {
    cluster.clean();
  }

  @BeforeEach
  void awaitHealth() throws Exception {
    for (String service : List.of("web", "plain", "hangs")) {
      await("three pods of " + service, () -> cluster.ready(service).size() == 3);
    }
    await(
        "six healthy sidecars",
        () ->
            cluster
                    .api("/v1/clients?prefix=shop/&verdict=ALIVE")
                    .findValuesAsText("health")
                    .stream()
                    .filter("WELL"::equals)
                    .count()
                == 6);
    await("the end of all alerts", () -> cluster.api("/v1/alerts").path("alerts").isEmpty());
  }

  @AfterEach
  void heal() throws Exception {
    for (JsonNode pod : cluster.get("-n shop pods -l app!=chat").path("items")) {
      if (!pod.path("metadata").has("deletionTimestamp")) {
        cluster.exec(
            pod.at("/metadata/name").asText(), "rm -f /tmp/bad /tmp/flaky; " + Manifests.THAW);
      }
    }
  }

  @Test
  @Order(1)
  void shouldGivePeersAnAddressAndRefuseAnotherNamespace() throws Exception {
    String pod = cluster.ready("web").get(0);
    String get = "wget -qO- 'http://127.0.0.1:7171/v1/";
    JsonNode peer = new ObjectMapper().readTree(cluster.exec(pod, get + "pick'")).at("/peers/0");
    String url = "http://" + peer.path("address").asText() + ":" + peer.path("port").asInt();
    assertThat(peer.path("id").asText())
        .endsWith(cluster.exec(pod, "wget -qO- " + url + "/cgi-bin/work"));
    JsonNode others =
        new ObjectMapper().readTree(cluster.exec(pod, get + "peers?group=shop/hangs'"));
    assertThat(others.findValuesAsText("address"))
        .containsExactlyInAnyOrderElementsOf(
            cluster.get("-n shop pods -l app=hangs").findValuesAsText("podIP"));
    for (String path : List.of("peers", "pick", "watch")) {
      assertThat(cluster.exec(pod, get + path + "?group=bank/web' 2>&1 || true")).contains("403");
    }
  }

  @Test
  @Order(3)
  void shouldEjectAFrozenPodUntilItRecovers() throws Exception {
    for (int run = 0; run < RUNS; run++) {
      sicken("frozen", Manifests.FREEZE, 45);
    }
  }

  @Test
  @Order(2)
  void shouldEjectAPodThatFailsEverySecondCheckUntilItRecovers() throws Exception {
    sicken("flaky", "touch /tmp/flaky", 60);
  }

  @Test
  @Order(4)
  void shouldKeepAllPodsWhenAllFailTogether() throws Exception {
    for (String service : SERVICES) {
      for (String pod : cluster.ready(service)) {
        cluster.exec(pod, "touch /tmp/bad");
      }
    }
    await(
        "the kubelets to empty the other Service",
        () -> {
          assertThat(cluster.ready("web")).hasSizeGreaterThanOrEqualTo(2);
          return cluster.ready("plain").isEmpty() && cluster.ready("web").size() == 3;
        });
    await(
        "an alert that says so",
        () -> {
          assertThat(cluster.ready("web")).hasSize(3);
          return cluster.api("/v1/alerts").toString().matches(".*shop/web.*answers 500.*");
        });
  }

  @Test
  @Order(4)
  void shouldNotCountAPodThatIsDraining() throws Exception {
    String hook = "lifecycle: {preStop: {sleep: {seconds: 200}}},";
    String pod =
        Manifests.pod(
            "slow",
            "phial.io/eject: 'true'",
            "terminationGracePeriodSeconds: 200,",
            SCRIPT,
            PROBE + hook);
    cluster.apply(
        Manifests.workload("Deployment", "slow", "", "", pod) + Manifests.service("slow"));
    await("its pod", () -> cluster.ready("slow").size() == 1);
    String old = cluster.ready("slow").get(0);
    cluster.kubectl("-n shop delete pod --wait=false", old);
    await(
        "its successor",
        () -> !cluster.ready("slow").isEmpty() && !cluster.ready("slow").contains(old));
    await("the goodbye", () -> cluster.verdict("shop/slow/" + old).equals("LEFT"));
    cluster.exec(cluster.ready("slow").get(0), Manifests.FREEZE);
    await(
        "the page",
        () ->
            cluster
                .chat()
                .lines()
                .anyMatch(line -> line.contains("shop/slow") && line.contains("critical")));
    assertThat(cluster.ready("slow")).hasSize(1);
    assertThat(cluster.get("-n shop pod/" + old).at("/status/conditions").toString())
        .doesNotContain("False");
    cluster.kubectl("-n shop delete deployment/slow");
    cluster.kubectl("-n shop delete pods -l app=slow --force");
  }

  @Test
  @Order(5)
  void shouldPageOnceAllPodsHaveHung() throws Exception {
    for (int run = 0; run < RUNS; run++) {
      List<String> pods = cluster.ready("hangs");
      long startMillis = System.currentTimeMillis();
      for (String pod : pods) {
        cluster.exec(pod, Manifests.FREEZE);
      }
      if (!ALERTMANAGER.isEmpty()) {
        await("Alertmanager", () -> alertmanager().contains("shop/hangs"));
        System.out.printf(
            Locale.ROOT,
            "all hung: Alertmanager knew after %.1f s%n",
            (System.currentTimeMillis() - startMillis) / 1e3);
      }
      await("the pager", () -> pagedSince(startMillis).findAny().isPresent());
      String line = pagedSince(startMillis).findFirst().orElseThrow();
      System.out.printf(
          Locale.ROOT,
          "all hung: the pager knew after %.1f s%n",
          (millisOf(line) - startMillis) / 1e3);
      assertThat(line)
          .contains("\"severity\":\"critical\"", "PhialGroupBelowMinimum")
          .doesNotContain("warning");
      heal();
      awaitHealth();
      await("its end", () -> pagedSince(startMillis).anyMatch(it -> it.contains("\"closed\"")));
    }
  }

  @Test
  @Order(6)
  void shouldStartPodsWithoutNodesAndEjectThemOnceTheNodesAreBack() throws Exception {
    cluster.stopNodes();
    List<String> old = cluster.ready("web");
    cluster.kubectl("-n shop scale deployment/web --replicas 4");
    await("a new pod", () -> cluster.ready("web").size() == 4);
    String pod =
        cluster.ready("web").stream().filter(it -> !old.contains(it)).findAny().orElseThrow();
    cluster.exec(pod, "touch /tmp/bad");
    await("its own probe to fail", () -> !cluster.ready("web").contains(pod));
    cluster.kubectl("-n phial scale statefulset/phial --replicas 3");
    await(
        "its ejection",
        () -> cluster.kubectl("-n shop logs -c phial-agent", pod).contains("state=ejected"));
  }

  private static String alertmanager() throws IOException {
    try (var alerts =
        URI.create(ALERTMANAGER + "?filter=severity%3Dcritical").toURL().openStream()) {
      return new String(alerts.readAllBytes(), US_ASCII);
    }
  }

  private Stream<String> pagedSince(long millis) throws Exception {
    return cluster
        .kubectl("-n shop logs chat --timestamps")
        .lines()
        .filter(line -> line.contains("shop/hangs") && millisOf(line) > millis);
  }

  private static long millisOf(String line) {
    return Instant.parse(line.substring(0, line.indexOf(' '))).toEpochMilli();
  }

  /** Keeps one pod of each Service sick for a time, and lets it recover. */
  private void sicken(String title, String script, int seconds) throws Exception {
    try (Traffic web = traffic("web");
        Traffic plain = traffic("plain")) {
      String pod = cluster.ready("web").get(0);
      String other = cluster.ready("plain").get(0);
      long webMillis = System.currentTimeMillis();
      cluster.exec(pod, script);
      long plainMillis = System.currentTimeMillis();
      cluster.exec(other, script);
      // The same time for both makes their failed requests comparable.
      cluster.on(cluster.machines().get(0), "sleep " + seconds);
      await("the ejection", () -> !cluster.ready("web").contains(pod));
      assertThat(cluster.ready("web")).hasSize(2);
      print(title + ", with ejection", web, pod, webMillis);
      // On busy cores, healthy pods miss a timeout too. This tells whether the sick one came back.
      String since = "jsonpath={.status.conditions[?(@.type=='Ready')].lastTransitionTime}";
      Instant unready = Instant.parse(cluster.kubectl("-n shop get pod " + pod + " -o", since));
      System.out.println(
          title + ": unready for good after " + (unready.toEpochMilli() - webMillis) + " ms");
      print(title + ", default probe", plain, other, plainMillis);
      heal();
      long healedMillis = System.currentTimeMillis();
      await(
          "its return", () -> !web.since(healedMillis, it -> it.answer().contains(pod)).isEmpty());
      System.out.printf(
          Locale.ROOT,
          "%s: back after %.1f s%n",
          title,
          (System.currentTimeMillis() - healedMillis) / 1e3);
      // A pod that fails again and again would keep its alert open.
      cluster.kubectl("-n shop delete pod", pod);
    }
    awaitHealth();
  }

  private static void print(String title, Traffic traffic, String pod, long startMillis) {
    long lastMillis =
        traffic.since(startMillis, it -> it.hasFailed() || it.answer().contains(pod)).stream()
            .mapToLong(Request::atMillis)
            .reduce(startMillis, Math::max);
    System.out.printf(
        Locale.ROOT,
        "%s: its last connection came after %.1f s; %d of %d requests failed%n",
        title,
        (lastMillis - startMillis) / 1e3,
        traffic.since(startMillis, Request::hasFailed).size(),
        traffic.since(startMillis, it -> true).size());
  }

  private void deploy(String name, String annotations) throws Exception {
    String pod = Manifests.pod(name, annotations, "", SCRIPT, PROBE);
    cluster.apply(
        Manifests.workload("Deployment", name, "replicas: 3,", "", pod) + Manifests.service(name));
  }

  private Traffic traffic(String service) throws Exception {
    return new Traffic(cluster, service, "/cgi-bin/work", Duration.ofMillis(50));
  }
}
