package io.phial.chaos.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.harness.Tool;
import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * A disposable Kubernetes cluster, with Phial in the namespace phial and programs in shop. Both are
 * at the restricted Pod Security level. docs/contributing/testing.md explains the system
 * properties.
 */
final class TestCluster {
  static final String CHART = Path.of("../helm/phial").toAbsolutePath().normalize().toString();
  static final String BUSYBOX = System.getProperty("phial.kube.busybox", "busybox:1");
  static final Duration LIMIT = Duration.ofMinutes(4);

  /** Makes the machine on which it runs dark, until the table mangle is flushed. */
  static final String CUT =
      "iptables -w -t mangle -A PREROUTING -i eth0 -j DROP; iptables -w -t mangle -A POSTROUTING -o eth0 -j DROP; ";

  private static final boolean IS_KEPT = Boolean.getBoolean("phial.kube.keep");
  private static final String LABEL = "phial.io/test";
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String CHAT =
      """
      apiVersion: v1
      kind: Pod
      metadata: {name: chat, namespace: shop, labels: {app: chat}}
      spec:
        nodeName: MACHINE
        terminationGracePeriodSeconds: 1
        securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
        containers:
          - name: chat
            image: BUSYBOX
            securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
            command:
              - sh
              - -ec
              - |
                mkdir /tmp/cgi-bin
                echo '#!/bin/sh
                head -c $CONTENT_LENGTH >&2; echo >&2; printf "Content-Length: 0\\r\\n\\r\\n"' >/tmp/cgi-bin/post
                chmod +x /tmp/cgi-bin/post
                exec httpd -f -p 8080 -h /tmp
      ---
      apiVersion: v1
      kind: Service
      metadata: {name: chat, namespace: shop}
      spec: {selector: {app: chat}, ports: [{port: 8080}]}
      """;

  private final String kubeconfig = System.getProperty("phial.kubeconfig");
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Path dir;
  private final List<String> machines;
  private String url;
  private String token;

  /** Removes what an earlier run left, and creates the namespaces. Fails if others own them. */
  TestCluster(Path dir) throws Exception {
    this.dir = dir;
    machines = List.of(kubectl("get nodes -o jsonpath={.items[*].metadata.name}").split(" ", -1));
    clean();
    if (isPrepared()) {
      return;
    }
    for (String name : List.of("phial", "shop")) {
      kubectl("create namespace " + name);
      kubectl(
          "label namespace", name, LABEL + "=", "pod-security.kubernetes.io/enforce=restricted");
    }
    if (get("storageclasses").path("items").isEmpty()) {
      for (int i = 0; i < 3; i++) {
        // The first node decides, so it goes to a machine that a test may cut off.
        addVolume(i, machines.get((2 - i) % machines.size()));
      }
    }
  }

  private boolean isPrepared() throws Exception {
    return kubectl("get namespaces -o name -l " + LABEL).contains("namespace/phial");
  }

  private void addVolume(int index, String machine) throws Exception {
    String path = "/var/lib/phial-test/" + index;
    on(machine, "rm -rf " + path + " && mkdir -p " + path);
    apply(
        """
        apiVersion: v1
        kind: PersistentVolume
        metadata: {name: phial-test-INDEX, labels: {phial.io/test: ""}}
        spec:
          capacity: {storage: 1Gi}
          accessModes: [ReadWriteOnce]
          claimRef: {namespace: phial, name: data-phial-INDEX}
          local: {path: /var/lib/phial-test/INDEX}
          nodeAffinity:
            required:
              nodeSelectorTerms:
                - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [MACHINE]}]
        """
            .replace("INDEX", "" + index)
            .replace("MACHINE", machine));
  }

  /** Removes all that the tests have made, unless {@code phial.kube.keep} is true. */
  void clean() throws Exception {
    if (!IS_KEPT && isPrepared()) {
      helm("uninstall phial -n phial --ignore-not-found");
      kubectl("delete namespaces,persistentvolumes -l " + LABEL);
    }
  }

  /** Returns the machines' names in order. The first one must hold the control plane. */
  List<String> machines() {
    return machines;
  }

  /** Installs or upgrades the chart, and waits until its answers are whole. */
  void install(String values) throws Exception {
    String api = "--set services.api.type=NodePort,services.api.plain=true";
    api += machines.size() < 3 ? ",podAntiAffinity=none" : "";
    helm("upgrade --install phial -n phial " + api, CHART, "-f", file(values));
    awaitPhial();
  }

  /** Waits for the nodes, and signs in to their API, whose Service must be a NodePort. */
  void awaitPhial() throws Exception {
    kubectl("-n phial rollout status statefulset/phial");
    if (kubectl("-n phial get deployments -o name").contains("phial-injector")) {
      kubectl("-n phial rollout status deployment/phial-injector");
    }
    String port = get("-n phial service/phial-api").at("/spec/ports/0/nodePort").asText();
    url = "http://" + address(machines.get(0)) + ":" + port;
    String key = get("-n phial secret/phial-token-key").at("/data/key").asText();
    List<String> all = List.of("*");
    long expiry = System.currentTimeMillis() + Duration.ofHours(2).toMillis();
    token =
        TokenIssuer.fromPem(new String(Base64.getDecoder().decode(key), UTF_8))
            .issue(new Rights("test", all, all, all, true, expiry));
    await("a whole summary", () -> !api("/v1/summary").path("partial").asBoolean(true));
  }

  /** Scales the nodes to zero, and waits until they have gone. */
  void stopNodes() throws Exception {
    kubectl("-n phial scale statefulset/phial --replicas 0");
    await(
        "the nodes to stop",
        () -> get("-n phial pods -l app.kubernetes.io/component=node").path("items").isEmpty());
  }

  /** Starts a receiver at {@code http://chat.shop.svc.cluster.local:8080/cgi-bin/post}. */
  void startChat() throws Exception {
    apply(CHAT.replace("BUSYBOX", BUSYBOX).replace("MACHINE", machines.get(0)));
  }

  /** Returns all messages that the receiver has got. */
  String chat() throws Exception {
    return kubectl("-n shop logs chat");
  }

  String address(String machine) throws Exception {
    return kubectl(
        "get node " + machine + " -o",
        "jsonpath={.status.addresses[?(@.type=='InternalIP')].address}");
  }

  /** Reads from Phial's API with all rights. */
  JsonNode api(String path) throws Exception {
    return JSON.readTree(send("GET", path, token).body());
  }

  HttpResponse<String> put(String path) throws Exception {
    return send("PUT", path, token);
  }

  HttpResponse<String> send(String method, String path, String bearer) throws Exception {
    return http.send(
        HttpRequest.newBuilder(URI.create(url + path))
            .method(method, HttpRequest.BodyPublishers.noBody())
            .header("Authorization", "Bearer " + bearer)
            .timeout(Duration.ofSeconds(5))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  /** Returns the pods that are in a Service. */
  List<String> ready(String service) throws Exception {
    return get("-n shop endpointslices -l kubernetes.io/service-name=" + service)
        .findValues("endpoints")
        .stream()
        .flatMap(JsonNode::valueStream)
        .filter(endpoint -> endpoint.at("/conditions/ready").asBoolean())
        .map(endpoint -> endpoint.at("/targetRef/name").asText())
        .toList();
  }

  /** Returns the pods of a workload in shop, ready or not. */
  List<String> pods(String app) throws Exception {
    return get("-n shop pods -l app=" + app)
        .path("items")
        .valueStream()
        .map(pod -> pod.at("/metadata/name").asText())
        .toList();
  }

  /** Runs a script in the program's container of a pod in shop. */
  String exec(String pod, String script) throws Exception {
    return kubectl("-n shop exec " + pod + " -c app -- sh -c", script);
  }

  /** Returns a client's verdict, or an empty text if Phial does not list it. */
  String verdict(String id) throws Exception {
    return api("/v1/clients/" + id).path("verdict").asText();
  }

  /** Runs kubectl with the words of a line and further arguments, and fails if it does. */
  String kubectl(String words, String... more) throws Exception {
    return run(List.of("kubectl", "--kubeconfig", kubeconfig), words, more);
  }

  /** Starts kubectl. The caller reads its output, and ends it. */
  Process start(String words) throws IOException {
    List<String> command = new ArrayList<>(List.of("kubectl", "--kubeconfig", kubeconfig));
    command.addAll(List.of(words.split(" ", -1)));
    return new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
  }

  String helm(String words, String... more) throws Exception {
    return run(List.of("helm", "--kubeconfig", kubeconfig), words, more);
  }

  JsonNode get(String words) throws Exception {
    return JSON.readTree(kubectl("get -o json " + words));
  }

  void apply(String yaml) throws Exception {
    kubectl("apply -f", file(yaml));
  }

  /** Runs a script as root on a machine, even if that has no network. */
  String on(String machine, String script) throws Exception {
    String exec = System.getProperty("phial.kube.exec", "docker exec");
    return run(List.of(), exec, machine, "sh", "-ec", script);
  }

  String file(String text) throws IOException {
    return Files.writeString(Files.createTempFile(dir, "", ".yaml"), text).toString();
  }

  private static String run(List<String> start, String words, String... more) throws Exception {
    List<String> command = new ArrayList<>(start);
    Stream.of(words.split(" ", -1), more).flatMap(Stream::of).forEach(command::add);
    Tool.Result result = Tool.attempt(LIMIT, command);
    assertThat(result.exitCode()).as("%s: %s", command, result.output()).isZero();
    return result.output().strip();
  }

  /** Waits for a condition. A node that cannot be reached counts as "not yet". */
  static void await(String what, Callable<Boolean> condition) throws Exception {
    IOException last = null;
    for (long start = System.nanoTime(); System.nanoTime() - start < LIMIT.toNanos(); ) {
      try {
        if (condition.call()) {
          return;
        }
      } catch (IOException e) {
        last = e;
      }
      LockSupport.parkNanos(500_000_000);
    }
    throw new AssertionError("waited in vain for " + what, last);
  }
}
