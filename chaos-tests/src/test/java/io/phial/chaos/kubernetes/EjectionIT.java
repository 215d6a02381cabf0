package io.phial.chaos.kubernetes;

import static io.phial.chaos.kubernetes.TestCluster.await;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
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

  /** A request on a new connection. Its answer is empty if none came within a second. */
  private record Request(long atMillis, String answer) {
    boolean hasFailed() {
      return !answer.startsWith("HTTP/1.1 200");
    }
  }

  /** Sends twenty requests a second to a Service. */
  private final class Traffic implements AutoCloseable {
    final Queue<Request> requests = new ConcurrentLinkedQueue<>();
    final ScheduledExecutorService threads = Executors.newScheduledThreadPool(32);

    Traffic(String service) throws Exception {
      int port = cluster.get("-n shop service/" + service).at("/spec/ports/0/nodePort").asInt();
      var address = new InetSocketAddress(cluster.address(cluster.machines().get(0)), port);
      var _ =
          threads.scheduleAtFixedRate(
              () -> threads.execute(() -> send(address)), 0, 50, TimeUnit.MILLISECONDS);
    }

    private void send(InetSocketAddress address) {
      long atMillis = System.currentTimeMillis();
      try (Socket socket = new Socket()) {
        // The machine's connection tracking would send a reused port to the same pod again.
        socket.setReuseAddress(true);
        socket.bind(new InetSocketAddress(10_000 + ports.incrementAndGet() % 20_000));
        socket.connect(address, 1_000);
        socket.setSoTimeout(1_000);
        socket.getOutputStream().write("GET /cgi-bin/work HTTP/1.0\r\n\r\n".getBytes(US_ASCII));
        requests.add(
            new Request(atMillis, new String(socket.getInputStream().readAllBytes(), US_ASCII)));
      } catch (IOException e) {
        requests.add(new Request(atMillis, ""));
      }
    }

    List<Request> since(long millis, Predicate<Request> isWanted) {
      return requests.stream().filter(it -> it.atMillis >= millis).filter(isWanted).toList();
    }

    @Override
    public void close() {
      threads.shutdownNow();
    }
  }

  private final AtomicInteger ports = new AtomicInteger();
  private TestCluster cluster;

  @BeforeAll
  void install(@TempDir Path dir) throws Exception {
    cluster = new TestCluster(dir);
    cluster.assumeInjection();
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
      await("three pods of " + service, () -> ready(service).size() == 3);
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
        exec(pod.at("/metadata/name").asText(), "rm -f /tmp/bad /tmp/flaky; killall -CONT httpd");
      }
    }
  }

  @Test
  @Order(1)
  void shouldGivePeersAnAddressAndRefuseAnotherNamespace() throws Exception {
    String pod = ready("web").get(0);
    String get = "wget -qO- 'http://127.0.0.1:7171/v1/";
    JsonNode peer = new ObjectMapper().readTree(exec(pod, get + "pick'")).at("/peers/0");
    String url = "http://" + peer.path("address").asText() + ":" + peer.path("port").asInt();
    assertThat(peer.path("id").asText()).endsWith(exec(pod, "wget -qO- " + url + "/cgi-bin/work"));
    JsonNode others = new ObjectMapper().readTree(exec(pod, get + "peers?group=shop/hangs'"));
    assertThat(others.findValuesAsText("address"))
        .containsExactlyInAnyOrderElementsOf(
            cluster.get("-n shop pods -l app=hangs").findValuesAsText("podIP"));
    for (String path : List.of("peers", "pick", "watch")) {
      assertThat(exec(pod, get + path + "?group=bank/web' 2>&1 || true")).contains("403");
    }
  }

  @Test
  @Order(3)
  void shouldEjectAFrozenPodUntilItRecovers() throws Exception {
    for (int run = 0; run < RUNS; run++) {
      sicken("frozen", "killall -STOP httpd", 45);
    }
  }

  @Test
  @Order(2)
  void shouldEjectAPodThatFailsEverySecondCheckUntilItRecovers() throws Exception {
    sicken("flaky", "touch /tmp/flaky", 60);
  }

  @Test
  @Order(4)
  void shouldKeepTwoPodsWhenAllFailTogether() throws Exception {
    for (String service : SERVICES) {
      for (String pod : ready(service)) {
        exec(pod, "touch /tmp/bad");
      }
    }
    await(
        "the kubelets to empty the other Service",
        () -> {
          assertThat(ready("web")).hasSizeGreaterThanOrEqualTo(2);
          return ready("plain").isEmpty() && ready("web").size() == 2;
        });
    await(
        "an alert that says so",
        () -> {
          assertThat(ready("web")).hasSize(2);
          return cluster.api("/v1/alerts").toString().contains("stays in its Service");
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
    await("its pod", () -> ready("slow").size() == 1);
    String old = ready("slow").get(0);
    cluster.kubectl("-n shop delete pod --wait=false", old);
    await("its successor", () -> !ready("slow").isEmpty() && !ready("slow").contains(old));
    await("the goodbye", () -> cluster.verdict("shop/slow/" + old).equals("LEFT"));
    exec(ready("slow").get(0), "killall -STOP httpd");
    await(
        "the page",
        () ->
            cluster
                .chat()
                .lines()
                .anyMatch(line -> line.contains("shop/slow") && line.contains("critical")));
    assertThat(ready("slow")).hasSize(1);
    assertThat(cluster.get("-n shop pod/" + old).at("/status/conditions").toString())
        .doesNotContain("False");
    cluster.kubectl("-n shop delete deployment/slow");
    cluster.kubectl("-n shop delete pods -l app=slow --force");
  }

  @Test
  @Order(5)
  void shouldPageOnceAllPodsHaveHung() throws Exception {
    for (int run = 0; run < RUNS; run++) {
      List<String> pods = ready("hangs");
      long startMillis = System.currentTimeMillis();
      for (String pod : pods) {
        exec(pod, "killall -STOP httpd");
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
  void shouldKeepAllPodsAndStartNewOnesWithoutNodes() throws Exception {
    List<String> pods = ready("web");
    exec(pods.get(0), "touch /tmp/bad");
    await("the ejection", () -> ready("web").size() == 2);
    cluster.kubectl("-n phial scale statefulset/phial --replicas 0");
    await(
        "the nodes to stop",
        () -> {
          assertThat(ready("web")).contains(pods.get(1), pods.get(2));
          return cluster
              .get("-n phial pods -l app.kubernetes.io/component=node")
              .path("items")
              .isEmpty();
        });
    await("the end of the grant", () -> ready("web").size() == 3);
    exec(pods.get(1), "touch /tmp/bad");
    cluster.kubectl("-n shop scale deployment/web --replicas 5");
    long endMillis = System.currentTimeMillis() + 20_000;
    await(
        "two new pods",
        () -> {
          assertThat(ready("web")).containsAll(pods);
          return ready("web").size() == 5 && System.currentTimeMillis() > endMillis;
        });
    cluster.kubectl("-n phial scale statefulset/phial --replicas 3");
    await("both ejections, once the nodes are back", () -> ready("web").size() == 3);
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
    try (Traffic web = new Traffic("web");
        Traffic plain = new Traffic("plain")) {
      String pod = ready("web").get(0);
      String other = ready("plain").get(0);
      long webMillis = System.currentTimeMillis();
      exec(pod, script);
      long plainMillis = System.currentTimeMillis();
      exec(other, script);
      // The same time for both makes their failed requests comparable.
      cluster.on(cluster.machines().get(0), "sleep " + seconds);
      await("the ejection", () -> !ready("web").contains(pod));
      assertThat(ready("web")).hasSize(2);
      print(title + ", with ejection", web, pod, webMillis);
      // On busy cores, healthy pods miss a timeout too. This tells whether the sick one came back.
      String since = "jsonpath={.status.conditions[?(@.type=='Ready')].lastTransitionTime}";
      Instant unready = Instant.parse(cluster.kubectl("-n shop get pod " + pod + " -o", since));
      System.out.println(
          title + ": unready for good after " + (unready.toEpochMilli() - webMillis) + " ms");
      print(title + ", default probe", plain, other, plainMillis);
      heal();
      long healedMillis = System.currentTimeMillis();
      await("its return", () -> !web.since(healedMillis, it -> it.answer.contains(pod)).isEmpty());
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
        traffic.since(startMillis, it -> it.hasFailed() || it.answer.contains(pod)).stream()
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

  /** Returns the pods that are in a Service. */
  private List<String> ready(String service) throws Exception {
    return cluster
        .get("-n shop endpointslices -l kubernetes.io/service-name=" + service)
        .findValues("endpoints")
        .stream()
        .flatMap(JsonNode::valueStream)
        .filter(endpoint -> endpoint.at("/conditions/ready").asBoolean())
        .map(endpoint -> endpoint.at("/targetRef/name").asText())
        .toList();
  }

  private String exec(String pod, String script) throws Exception {
    return cluster.kubectl("-n shop exec " + pod + " -c app -- sh -c", script);
  }
}
