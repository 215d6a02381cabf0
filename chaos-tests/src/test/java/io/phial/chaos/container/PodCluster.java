package io.phial.chaos.container;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.Network.Ipam;
import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.client.Phial;
import io.phial.demo.ObservedVerdict;
import io.phial.demo.VerdictEvent;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;

/**
 * Runs three nodes and a program with its agent from the charts, on one network with Kubernetes DNS
 * names. Pods are numbered: the nodes from 0, then the program.
 */
final class PodCluster implements AutoCloseable {
  static final List<Integer> NODES = List.of(0, 1, 2);
  static final int PROGRAM = 3;
  static final String PROGRAM_ID = "shop/web/web-0";
  static final Duration START_LIMIT = Duration.ofMinutes(4);
  private static final Duration ANSWER_LIMIT = Duration.ofMillis(1_500);
  private static final HttpClient HTTP =
      HttpClient.newBuilder().connectTimeout(ANSWER_LIMIT).build();

  private final String subnet = "10.213." + ThreadLocalRandom.current().nextInt(1, 250) + ".";
  private final Manifests manifests;
  private final Pod web;
  private final Path dir;
  private final Network network;

  /** The nodes come first. */
  private final List<GenericContainer<?>> containers = new ArrayList<>();

  private GenericContainer<?> sandbox;
  private GenericContainer<?> agent;
  private GenericContainer<?> program;

  /** Renders the pods with this tag of the image, or aborts the test if they cannot run. */
  PodCluster(String tag, Path dir) throws IOException, InterruptedException {
    Engine.assumeImage("phial:" + tag);
    this.dir = dir;
    Charts charts = new Charts(dir.resolve("charts"));
    // The tests reach the nodes by address, so the certificate must name them.
    String names = "tls: {extraNames: " + NODES.stream().map(this::address).toList() + "}";
    String image = "image: {tag: " + tag + "}";
    // These nodes do not repay the optimising compiler. The node of EveryPort runs with it.
    String jvm = "node: {jvmOptions: '-XX:TieredStopAtLevel=1'}";
    manifests = Manifests.of(renderNodes(charts, PodTokens.values(), names, image, jvm)).withKeys();
    JsonNode ca =
        Manifests.named(manifests.every("ConfigMap"), "phial-ca").requiredAt("/data/ca.crt");
    Files.writeString(dir.resolve("ca.crt"), ca.asText());
    String values = "phial: {image: 'phial:" + tag + "', ca: " + ca + "}";
    String rendered =
        charts.render(Charts.WEB, "web", PodTokens.NAMESPACE, resource("web-values.yaml"), values);
    web = new Pod(Manifests.of(rendered), "web-0", address(PROGRAM), dir.resolve("web-0"));
    Ipam ipam = new Ipam().withConfig(new Ipam.Config().withSubnet(subnet + "0/24"));
    network =
        Network.builder()
            .createNetworkCmdModifier(c -> c.withLabels(Engine.LABELS).withIpam(ipam))
            .build();
  }

  /** Renders the node chart with the values for containers, then these. */
  static String renderNodes(Charts charts, String... values) throws IOException {
    Stream<String> all = Stream.concat(Stream.of(resource("nodes-values.yaml")), Stream.of(values));
    return charts.render(Charts.NODES, "phial", "phial", all.toArray(String[]::new));
  }

  private static String resource(String name) throws IOException {
    try (InputStream in = PodCluster.class.getResourceAsStream(name)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  /** Starts all pods and waits until the program is ALIVE. */
  void start() throws Exception {
    for (int i : NODES) {
      Pod pod = new Pod(manifests, "phial-" + i, address(i), dir.resolve("phial-" + i));
      attach(pod.container(manifests.container()), pod)
          .withNetworkAliases(manifests.serviceNames("phial").toArray(String[]::new));
    }
    containers.parallelStream().forEach(GenericContainer::start);
    for (int i : NODES) {
      awaitProbe(i, manifests.container(), "startupProbe");
    }
    awaitReady();
    // Like a pod's pause container, this keeps the namespaces alive when other containers exit.
    sandbox = attach(Engine.container(Engine.TOOLS), web);
    sandbox.withCommand("sh", "-c", "trap 'exit 0' TERM; while :; do sleep 1; done").start();
    agent = startInSandbox(web.container(web.manifests().agent()));
    // The agent has no start-up probe, so the kubelet starts the program at once.
    startProgram();
  }

  private GenericContainer<?> attach(GenericContainer<?> container, Pod pod) {
    containers.add(container);
    return container
        .withNetwork(network)
        .withNetworkAliases(pod.name())
        .withCreateContainerCmdModifier(
            c -> c.withHostName(pod.name()).withIpv4Address(pod.address()));
  }

  /** Starts the program in a new container and waits until it is ALIVE. */
  void startProgram() throws Exception {
    program =
        startInSandbox(
            web.container(web.manifests().container())
                .withCreateContainerCmdModifier(
                    create -> create.getHostConfig().withTmpFs(Map.of("/tmp", "rw,mode=1777"))));
    await(START_LIMIT, "the program ALIVE", () -> programVerdict().equals("ALIVE"));
  }

  private GenericContainer<?> startInSandbox(GenericContainer<?> container) {
    String mode = "container:" + sandbox.getContainerId();
    containers.add(container);
    container
        .withCreateContainerCmdModifier(
            c -> c.getHostConfig().withNetworkMode(mode).withPidMode(mode))
        .start();
    return container;
  }

  /** Runs a probe like the kubelet, with the rendered period, timeout and failure threshold. */
  private void awaitProbe(int pod, JsonNode container, String name) throws InterruptedException {
    JsonNode probe = container.path(name);
    for (int failures = 0; !passes(pod, container, name); failures++) {
      assertTrue(failures < probe.path("failureThreshold").asInt(3), name + " fails at pod " + pod);
      Thread.sleep(probe.path("periodSeconds").asInt(10) * 1_000L);
    }
  }

  private boolean passes(int pod, JsonNode container, String name) throws InterruptedException {
    JsonNode probe = container.required(name);
    int port = Manifests.port(container, probe.at("/httpGet/port").asText());
    String url = "http://" + address(pod) + ":" + port + probe.at("/httpGet/path").asText();
    return get(url, Duration.ofSeconds(probe.path("timeoutSeconds").asInt(1))).isPresent();
  }

  /** Waits until every node is ready and sees all nodes ALIVE. */
  void awaitReady() throws Exception {
    for (int i : NODES) {
      await(
          START_LIMIT,
          "node " + i + " ready",
          () -> passes(i, manifests.container(), "readinessProbe"));
    }
    for (int i : NODES) {
      await(
          START_LIMIT,
          "all nodes ALIVE at " + i,
          () -> states(i).values().stream().filter("ALIVE"::equals).count() == NODES.size());
    }
  }

  static void await(String what, Callable<Boolean> condition) throws Exception {
    await(Duration.ofMinutes(1), what, condition);
  }

  static void await(Duration limit, String what, Callable<Boolean> condition) throws Exception {
    long startNanos = System.nanoTime();
    while (!condition.call()) {
      assertTrue(System.nanoTime() - startNanos < limit.toNanos(), "timed out waiting for " + what);
      Thread.sleep(100);
    }
  }

  /** Returns the program's verdict at the first node that has one. */
  String programVerdict() throws InterruptedException {
    for (int i : NODES) {
      String verdict = verdict(i, PROGRAM_ID);
      if (!verdict.isEmpty()) {
        return verdict;
      }
    }
    return "";
  }

  /** Returns a client's verdict at a node, or an empty text. */
  String verdict(int node, String id) throws InterruptedException {
    return client(node, id).path("verdict").asText("");
  }

  JsonNode client(int node, String id) throws InterruptedException {
    return ask(node, "/v1/clients/" + URLEncoder.encode(id, StandardCharsets.UTF_8));
  }

  /** Returns the states of all nodes by id, as one node sees them. */
  Map<String, String> states(int node) throws InterruptedException {
    Map<String, String> states = new HashMap<>();
    for (JsonNode row : ask(node, "/v1/nodes").path("nodes")) {
      states.put(row.path("id").asText(), row.path("state").asText());
    }
    return states;
  }

  /** Queries a node's API. The answer is empty if the request fails. */
  JsonNode ask(int node, String path) throws InterruptedException {
    return json(get("http://" + endpoint(node, "http") + path, ANSWER_LIMIT).orElse(""));
  }

  /** Asks the agent on its loopback, as the program would. */
  JsonNode askAgent(String path) throws IOException, InterruptedException {
    return json(
        sandbox.execInContainer("wget", "-qO-", "http://127.0.0.1:7171" + path).getStdout());
  }

  private static JsonNode json(String text) {
    try {
      return Manifests.JSON.readTree(text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the body if the status is 200. */
  static Optional<String> get(String url, Duration limit) throws InterruptedException {
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url)).timeout(limit);
    // Probes and scrapes must work without a token.
    if (url.contains("/v1/")) {
      request.header("authorization", "Bearer " + PodTokens.HARNESS);
    }
    try {
      HttpResponse<String> answer = HTTP.send(request.build(), BodyHandlers.ofString());
      return answer.statusCode() == 200 ? Optional.of(answer.body()) : Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Connects a client. Its number decides which node it tries first. */
  Phial connect(String id, int number) {
    List<Integer> order = NODES.stream().map(i -> (number + i) % NODES.size()).toList();
    var client = Phial.builder().id(id).transport(Transport.TCP).token(PodTokens.HARNESS);
    client.nodes(order.stream().map(i -> endpoint(i, "tcp")).toList());
    return client.connect();
  }

  /** Returns the verdicts from this time on. Unlike an event stream, logs survive a restart. */
  List<ObservedVerdict> verdicts(long sinceMillis) {
    List<ObservedVerdict> all = new ArrayList<>();
    for (int i : NODES) {
      node(i)
          .getLogs()
          .lines()
          .flatMap(line -> VerdictEvent.parse(line).stream())
          .filter(event -> event.atMillis() >= sinceMillis)
          .forEach(event -> all.add(ObservedVerdict.now("phial-" + i, event)));
    }
    return all;
  }

  void disconnect(int node) {
    var command = Engine.client().disconnectFromNetworkCmd().withNetworkId(network.getId());
    command.withContainerId(node(node).getContainerId()).exec();
  }

  /** Gives a disconnected node its address and names back. */
  void reconnect(int node) {
    var address = new ContainerNetwork.Ipam().withIpv4Address(address(node));
    var settings = new ContainerNetwork().withAliases(manifests.serviceNames("phial"));
    var command = Engine.client().connectToNetworkCmd().withNetworkId(network.getId());
    command.withContainerId(node(node).getContainerId());
    command.withContainerNetwork(settings.withIpamConfig(address)).exec();
  }

  String address(int pod) {
    return subnet + (10 + pod);
  }

  Endpoint endpoint(int node, String port) {
    return new Endpoint(address(node), Manifests.port(manifests.container(), port));
  }

  GenericContainer<?> node(int node) {
    return containers.get(node);
  }

  GenericContainer<?> agent() {
    return agent;
  }

  GenericContainer<?> program() {
    return program;
  }

  @Override
  public void close() {
    for (int i = containers.size() - 1; i >= 0; i--) {
      containers.get(i).stop();
    }
    network.close();
  }
}
