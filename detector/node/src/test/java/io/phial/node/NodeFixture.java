package io.phial.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.client.Phial;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.config.ConfigException;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.phial.node.events.EventJournal;
import io.phial.node.events.VerdictEvent;
import io.phial.testkit.Ports;
import io.vertx.core.Future;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.assertj.core.api.Assertions;

/** Helpers to configure, query and wait for in-process nodes. */
public final class NodeFixture {
  static final int LIMIT_SECONDS = 45;

  /** The cluster id entry that accompanies the keys of nodes that share Hazelcast. */
  static final String CLUSTER = "cluster:00112233445566778899aabbccddeeff";

  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static final ObjectMapper JSON = new ObjectMapper();

  private NodeFixture() {}

  /** Returns settings for a single node with free ports and fast verdicts. */
  static NodeConfig config(String id, Map<String, String> more) {
    Map<String, String> options = new HashMap<>();
    options.put("node.id", id);
    options.put("node.event-loops", "2");
    options.put("cluster.view", "embedded");
    options.put("gossip.keys", "7:AAECAwQFBgcICQoLDA0ODw==," + CLUSTER);
    options.put("gossip.port", Integer.toString(freePort()));
    options.put("tcp.port", "0");
    options.put("udp.port", "0");
    options.put("http.port", "0");
    options.put("hazelcast.bus-port", "0");
    options.put("clients.grace-min", "500ms");
    options.put("clients.reconnect-grace", "500ms");
    options.putAll(more);
    // Secrets cannot be passed as flags, because other users can read those.
    Map<String, String> environment = new HashMap<>();
    for (String name : List.of("gossip.keys", "alerts.receivers", "alerts.watchdog-url")) {
      String variable = Settings.byName(name).orElseThrow().environmentName();
      environment.put(variable, Objects.requireNonNullElse(options.remove(name), ""));
    }
    try {
      return ConfigLoader.load(null, environment, options).config();
    } catch (ConfigException e) {
      throw new IllegalArgumentException(e);
    }
  }

  /** Starts n1 and n2 with a real store and waits until both own slots. */
  static List<PhialNode> two(Map<String, String> more) throws Exception {
    return two(more, Map.of());
  }

  /** As {@link #two(Map)}, with further settings for n2. */
  static List<PhialNode> two(Map<String, String> more, Map<String, String> second)
      throws Exception {
    int first = freePorts(4);
    Map<String, String> both = new HashMap<>(more);
    both.put("cluster.view", "hazelcast");
    both.put("cluster.name", "t" + UUID.randomUUID());
    both.put("join", "127.0.0.1:" + first);
    List<PhialNode> started = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      both.put("gossip.port", Integer.toString(first + 2 * i));
      both.put("hazelcast.port", Integer.toString(first + 2 * i + 1));
      PhialNode node = new PhialNode(config("n" + (i + 1), both), "test");
      started.add(node);
      both.putAll(second);
      await(node.start());
    }
    for (PhialNode node : started) {
      if (node.info().http() == null) {
        continue;
      }
      until(
          "a view of two at " + node.info().id(),
          () -> {
            JsonNode nodes = json(node, "/v1/nodes");
            return nodes.at("/nodes/0/slots").asInt() > 0 && nodes.at("/nodes/1/slots").asInt() > 0;
          });
    }
    return started;
  }

  static int freePorts(int count) {
    return Ports.freePorts(count);
  }

  public static int freePort() {
    return Ports.freePort();
  }

  public static <T> T await(Future<T> future) throws Exception {
    // A starved machine takes long to start the first node of a JVM.
    return future.toCompletionStage().toCompletableFuture().get(2, TimeUnit.MINUTES);
  }

  public static void until(String what, Callable<Boolean> condition) throws Exception {
    until(what, LIMIT_SECONDS, condition);
  }

  static void until(String what, int seconds, Callable<Boolean> condition) throws Exception {
    long begun = System.nanoTime();
    while (!condition.call()) {
      long waitedNanos = System.nanoTime() - begun;
      assertThat(waitedNanos).as(what).isLessThan(TimeUnit.SECONDS.toNanos(seconds));
      // Most conditions send a request, so a long wait slows from 100 to 10 tries a second.
      LockSupport.parkNanos(Math.min(10_000_000 + waitedNanos / 20, 100_000_000));
    }
  }

  /** Returns all events that a node has received since it started. */
  static Stream<VerdictEvent> events(PhialNode node) {
    return node.events().read(EventJournal.FIRST, node.events().capacity()).items().stream()
        .flatMap(item -> Stream.ofNullable(item.event()));
  }

  /** Returns a node's events about a client, as text. */
  static List<String> told(PhialNode node, String client) {
    return events(node)
        .filter(event -> event.kind() == VerdictEvent.Kind.CLIENT && event.id().equals(client))
        .map(event -> event.from() + " " + event.to())
        .toList();
  }

  static void untilLast(PhialNode node, String client, String verdict) throws Exception {
    until(
        client + " to be " + verdict + " at " + node.info().id(),
        () -> {
          List<String> told = told(node, client);
          return !told.isEmpty() && told.get(told.size() - 1).endsWith(" " + verdict);
        });
  }

  static HttpResponse<String> get(PhialNode node, String path) throws Exception {
    Endpoint http = node.info().http();
    URI uri = URI.create("http://" + http.host() + ":" + http.port() + path);
    HttpRequest request =
        HttpRequest.newBuilder(uri).timeout(Duration.ofSeconds(LIMIT_SECONDS)).build();
    return HTTP.send(request, HttpResponse.BodyHandlers.ofString());
  }

  /** Returns what the node's own user sends as Authorization. */
  static String asOwnUser(PhialNode node) {
    return "Bearer " + Assertions.contentOf(node.adminToken().file().toFile()).strip();
  }

  /** Opens a stream of lines. */
  static BufferedReader stream(PhialNode node, String path) throws Exception {
    Endpoint http = node.info().http();
    URI uri = URI.create("http://" + http.host() + ":" + http.port() + path);
    HttpRequest request = HttpRequest.newBuilder(uri).build();
    return new BufferedReader(
        new InputStreamReader(
            HTTP.send(request, HttpResponse.BodyHandlers.ofInputStream()).body(),
            StandardCharsets.UTF_8));
  }

  static JsonNode json(PhialNode node, String path) throws Exception {
    return JSON.readTree(get(node, path).body());
  }

  /** Returns a metric's value, or -1. The name includes the labels as printed. */
  static double metric(PhialNode node, String name) throws Exception {
    return Arrays.stream(get(node, "/metrics").body().split("\n"))
        .filter(line -> line.startsWith(name + " "))
        .mapToDouble(line -> Double.parseDouble(line.substring(name.length() + 1)))
        .findFirst()
        .orElse(-1);
  }

  static Phial connect(String id, Transport transport, Duration interval, PhialNode... nodes) {
    return builder(id, transport, interval, nodes).connect();
  }

  /** Connects a client with a grace so long that no delay of its beats makes it SUSPECT. */
  static Phial connectWithGrace(
      String id, Transport transport, Duration interval, PhialNode... nodes) {
    return builder(id, transport, interval, nodes).grace(Duration.ofMinutes(5)).connect();
  }

  private static Phial.Builder builder(
      String id, Transport transport, Duration interval, PhialNode... nodes) {
    return Phial.builder()
        .id(id)
        .nodes(Arrays.stream(nodes).map(node -> endpoint(node.info(), transport)).toList())
        .transport(transport)
        .interval(interval);
  }

  private static Endpoint endpoint(NodeInfo info, Transport transport) {
    return transport == Transport.TCP ? info.tcp() : info.udp();
  }

  /** Checks only UDP, because a closed TCP connection may still hold the port number. */
  static boolean isFreeForDatagrams(int port) {
    InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    try (DatagramSocket datagram = new DatagramSocket(address)) {
      return datagram.isBound();
    } catch (IOException e) {
      return false;
    }
  }
}
