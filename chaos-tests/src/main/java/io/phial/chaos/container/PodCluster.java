package io.phial.chaos.container;

import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.Network.Ipam;
import io.phial.core.wire.Endpoint;
import io.phial.demo.DemoException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.utility.DockerImageName;

/**
 * Runs three nodes from the charts, and optionally a program with its agent, on one network with
 * Kubernetes DNS names.
 */
final class PodCluster implements AutoCloseable {
  static final int NODES = 3;
  private static final Duration READY_LIMIT = Duration.ofMinutes(4);
  private static final String ID = "shop/web/web-0";

  private final Manifests manifests;
  private final Manifests web;
  private final Map<String, Object> nodePod;
  private final Map<String, Object> nodeSpec;
  private final Map<String, Object> webPod;
  private final Map<String, Object> appSpec;
  private final Map<String, Object> agentSpec;
  private final String image;
  private final Path files;
  private final int third = ThreadLocalRandom.current().nextInt(1, 250);
  private final Network network;
  private final List<GenericContainer<?>> nodes = new ArrayList<>();
  private @Nullable GenericContainer<?> sandbox;
  private @Nullable GenericContainer<?> app;
  private @Nullable GenericContainer<?> agent;

  PodCluster() throws IOException {
    this(Engine.IMAGE);
  }

  /** Prepares pods with a different image, to test another Java version. */
  PodCluster(String image) throws IOException {
    this.image = image;
    String ca;
    try (Charts charts = new Charts()) {
      // The harness reaches the nodes by address, so the certificate must name them.
      List<String> addresses = IntStream.range(0, NODES).mapToObj(this::address).toList();
      Path access = charts.values(PodTokens.values() + "\ntls: {extraNames: " + addresses + "}");
      manifests = charts.pods(charts.nodes(), "phial", "phial", "nodes-values.yaml", access);
      ca = String.valueOf(Manifests.map(manifests.only("ConfigMap").get("data")).get("ca.crt"));
      Path trust = charts.values("phial:\n  ca: |\n" + ca.indent(4));
      web = charts.pods(charts.web(), "web", PodTokens.NAMESPACE, "web-values.yaml", trust);
    }
    nodePod = manifests.podOf("StatefulSet");
    nodeSpec = Manifests.list(nodePod.get("containers")).get(0);
    webPod = web.podOf("Deployment");
    appSpec = Manifests.list(webPod.get("containers")).get(0);
    agentSpec = Manifests.list(webPod.get("initContainers")).get(0);
    files =
        Files.createTempDirectory(
            "phial-pods",
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-xr-x")));
    Files.writeString(caFile(), ca);
    network =
        Network.builder()
            .createNetworkCmdModifier(
                create ->
                    create
                        .withLabels(Engine.LABELS)
                        .withIpam(
                            new Ipam()
                                .withConfig(
                                    new Ipam.Config().withSubnet("10.213." + third + ".0/24"))))
            .build();
  }

  /** Starts the nodes; returns when all are ready. */
  void start() throws IOException, InterruptedException {
    for (int i = 0; i < NODES; i++) {
      String name = "phial-" + i;
      String address = address(i);
      Path own = Files.createDirectories(files.resolve(name));
      GenericContainer<?> node =
          new Pod(manifests, nodePod, from(nodeSpec), name, address, own)
              .container(create -> create.withHostName(name).withIpv4Address(address))
              .withNetwork(network)
              .withNetworkAliases(manifests.serviceNames("phial").toArray(String[]::new));
      node.withNetworkAliases(name);
      nodes.add(node);
    }
    nodes.parallelStream().forEach(GenericContainer::start);
    for (int i = 0; i < NODES; i++) {
      awaitProbe(nodeSpec, "startupProbe", address(i));
    }
    awaitReady();
  }

  private Map<String, Object> from(Map<String, Object> spec) {
    Map<String, Object> changed = new HashMap<>(spec);
    changed.put("image", image);
    return changed;
  }

  /** Runs a probe like the kubelet, with the rendered period, timeout and failure threshold. */
  private static void awaitProbe(Map<String, Object> spec, String name, String address)
      throws InterruptedException {
    Manifests.Probe probe = Manifests.probe(spec, name);
    String url = "http://" + address + ":" + probe.port() + probe.path();
    for (int failures = 0; !passes(probe, url); failures++) {
      if (failures >= probe.failures()) {
        throw new DemoException(name + " " + url + " failed " + failures + " times");
      }
      Thread.sleep(probe.periodSeconds() * 1000L);
    }
  }

  private static boolean passes(Manifests.Probe probe, String url) {
    return Ask.status(url, Duration.ofSeconds(probe.timeoutSeconds())) == 200;
  }

  /** Runs a node's probe once and returns whether it passes. */
  boolean passes(int node, String name) {
    Manifests.Probe probe = Manifests.probe(nodeSpec, name);
    return passes(probe, "http://" + address(node) + ":" + probe.port() + probe.path());
  }

  /** Returns the agent's preStop command. */
  List<String> agentPreStop() {
    return Manifests.preStop(agentSpec);
  }

  /** Returns how long the program's preStop hook sleeps. */
  int appPreStopSeconds() {
    return Manifests.preStopSeconds(appSpec);
  }

  int nodeGraceSeconds() {
    return Manifests.graceSeconds(nodePod);
  }

  int appGraceSeconds() {
    return Manifests.graceSeconds(webPod);
  }

  void awaitReady() throws InterruptedException {
    for (int i = 0; i < NODES; i++) {
      int node = i;
      Ask.until(READY_LIMIT, "node " + i + " ready", () -> passes(node, "readinessProbe"));
    }
    for (int i = 0; i < NODES; i++) {
      int node = i;
      Ask.until(
          READY_LIMIT,
          "all nodes ALIVE at " + i,
          () -> Ask.states(api(node)).equals("ALIVE ALIVE ALIVE"));
    }
  }

  /** Starts the program and its agent; returns when the nodes say that it is ALIVE. */
  void startAgent() throws IOException, InterruptedException {
    startSandbox();
    GenericContainer<?> started =
        new Pod(web, webPod, from(agentSpec), "web-0", address(NODES), files)
            .container(create -> join(create.getHostConfig()));
    agent = started;
    started.start();
    // A native sidecar without a start-up probe: the program is started as soon as it runs.
    startApp();
    Ask.until(READY_LIMIT, "the program ALIVE", () -> verdict().equals("ALIVE"));
    awaitProbe(agentSpec, "livenessProbe", address(NODES));
  }

  // Like a pod's pause container, this keeps the namespaces alive when other containers exit.
  private void startSandbox() {
    GenericContainer<?> started =
        new GenericContainer<>(DockerImageName.parse(Engine.TOOLS))
            .withImagePullPolicy(any -> false)
            .withLabels(Engine.LABELS)
            .withCommand("sh", "-c", "trap 'exit 0' TERM; while :; do sleep 1; done")
            .withNetwork(network)
            .withCreateContainerCmdModifier(
                create -> create.withHostName("web-0").withIpv4Address(address(NODES)));
    sandbox = started;
    started.start();
  }

  /** Starts the program, again if need be. */
  void startApp() throws IOException {
    GenericContainer<?> started =
        new Pod(web, webPod, appSpec, "web-0", address(NODES), files)
            .container(
                create -> {
                  join(create.getHostConfig());
                  create.getHostConfig().withTmpFs(Map.of("/tmp", "rw,mode=1777"));
                });
    app = started;
    started.start();
  }

  private void join(@Nullable HostConfig host) {
    String id = require(sandbox).getContainerId();
    if (host != null) {
      host.withNetworkMode("container:" + id).withPidMode("container:" + id);
    }
  }

  private static GenericContainer<?> require(@Nullable GenericContainer<?> container) {
    if (container == null) {
      throw new IllegalStateException("not started");
    }
    return container;
  }

  String address(int node) {
    return "10.213." + third + "." + (10 + node);
  }

  String api(int node) {
    return "http://" + address(node) + ":" + Manifests.port(nodeSpec, "http");
  }

  String tlsApi(int node) {
    return "https://" + address(node) + ":" + Manifests.port(nodeSpec, "http-tls");
  }

  Path caFile() {
    return files.resolve("ca.crt");
  }

  String metrics(int node) {
    return "http://" + address(node) + ":" + Manifests.port(nodeSpec, "health") + "/metrics";
  }

  /** Where a node takes beats by TCP and UDP. */
  Endpoint beats(int node) {
    return new Endpoint(address(node), Manifests.port(nodeSpec, "tcp"));
  }

  String nodeId(int node) {
    return nodes.get(node).getContainerId();
  }

  String appId() {
    return require(app).getContainerId();
  }

  String agentId() {
    return require(agent).getContainerId();
  }

  List<String> aliases() {
    return manifests.serviceNames("phial");
  }

  Network network() {
    return network;
  }

  /** Returns the profile that the nodes apply to the program. */
  String profile() {
    return Ask.client(api(0), ID).path("profile").asText("");
  }

  /** Returns the program's verdict from the first node that has one. */
  String verdict() {
    for (int i = 0; i < NODES; i++) {
      String verdict = Ask.verdict(api(i), ID);
      if (!verdict.isEmpty()) {
        return verdict;
      }
    }
    return "";
  }

  /** Returns whether the program has this verdict on every node. */
  boolean isEverywhere(String verdict) {
    for (int i = 0; i < NODES; i++) {
      if (!Ask.verdict(api(i), ID).equals(verdict)) {
        return false;
      }
    }
    return true;
  }

  /** Asks the agent on its loopback, as the program would. */
  String askAgent(String path) throws IOException, InterruptedException {
    return require(sandbox)
        .execInContainer("wget", "-q", "-O", "-", "http://127.0.0.1:7171" + path)
        .getStdout();
  }

  @Override
  public void close() {
    for (GenericContainer<?> container : new GenericContainer<?>[] {agent, app, sandbox}) {
      if (container != null) {
        container.stop();
      }
    }
    nodes.forEach(GenericContainer::stop);
    network.close();
    Charts.remove(files);
  }
}
