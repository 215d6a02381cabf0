package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.node.cli.CommandLineFixture;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** One cluster of up to four real nodes with data directories, and what its operator does. */
final class RecoveryFixture {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final String name = "t" + UUID.randomUUID();
  private final int firstPort = NodeFixture.freePorts(8);
  private final List<PhialNode> running = new ArrayList<>();

  /** Returns the settings of the node with a number from 1 to 4. */
  Map<String, String> settings(int number, Path data) {
    List<String> seeds =
        IntStream.range(0, 4).mapToObj(i -> "127.0.0.1:" + (firstPort + 2 * i)).toList();
    return new HashMap<>(
        Map.of(
            "cluster.view",
            "hazelcast",
            "cluster.name",
            name,
            "join",
            String.join(",", seeds),
            "gossip.port",
            Integer.toString(firstPort + 2 * number - 2),
            "hazelcast.port",
            Integer.toString(firstPort + 2 * number - 1),
            "alerts.close-after",
            "1s",
            "hazelcast.bus-port",
            "0",
            "node.data-dir",
            data.toString()));
  }

  PhialNode start(int number, Path data) throws Exception {
    return start("n" + number, settings(number, data));
  }

  PhialNode start(String id, Map<String, String> settings) throws Exception {
    PhialNode node = new PhialNode(NodeFixture.config(id, settings), "test");
    running.add(node);
    await(node.start());
    return node;
  }

  /** Stops nodes at the same time. */
  void stop(PhialNode... nodes) throws Exception {
    running.removeAll(List.of(nodes));
    await(Future.join(Stream.of(nodes).map(PhialNode::stop).toList()));
  }

  void stopAll() throws Exception {
    for (PhialNode node : List.copyOf(running)) {
      stop(node);
    }
  }

  /** Waits until a node is ready, and exactly these nodes judge and count for its majority. */
  static void untilWhole(PhialNode node, String... ids) throws Exception {
    until(
        node.info().id() + " to see a whole cluster of " + List.of(ids),
        () -> {
          JsonNode summary = json(node, "/v1/summary");
          List<String> judging = new ArrayList<>();
          for (JsonNode one : summary.path("nodes")) {
            if (one.path("slots").asInt() > 0 && one.path("answered").asBoolean()) {
              judging.add(one.path("id").asText());
            }
          }
          return judging.equals(List.of(ids))
              && !summary.path("partial").asBoolean()
              && List.copyOf(node.replicatedStore().nodes().ids()).equals(judging)
              && NodeFixture.get(node, "/readyz").statusCode() == 200;
        });
  }

  static HttpResponse<String> send(PhialNode node, String method, String path, byte[] body)
      throws Exception {
    URI uri = URI.create("http://" + node.info().http() + path);
    var request =
        HttpRequest.newBuilder(uri).method(method, HttpRequest.BodyPublishers.ofByteArray(body));
    if (path.startsWith("/v1/admin/")) {
      request.header("authorization", NodeFixture.asOwnUser(node));
    }
    return HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  static int status(PhialNode node, String method, String path) throws Exception {
    return send(node, method, path, new byte[0]).statusCode();
  }

  /** Repeats a request while the node asks for that, and returns the body of its 200. */
  static String call(PhialNode node, String method, String path) throws Exception {
    var last = new AtomicReference<HttpResponse<String>>();
    until(
        method + " " + path,
        () -> {
          last.set(send(node, method, path, new byte[0]));
          return last.get().statusCode() != 503;
        });
    assertThat(last.get().statusCode()).as(last.get().body()).isEqualTo(200);
    return last.get().body();
  }

  /** Declares a job, and returns the path of its ping URL. */
  static String declareJob(PhialNode node, String id) throws Exception {
    return new JsonObject(call(node, "PUT", "/v1/expectations/" + id + "?interval=1h&new-url=true"))
        .getString("pingPath");
  }

  static void untilVerdict(PhialNode node, String id, String verdict) throws Exception {
    until(
        id + " to be " + verdict + " at " + node.info().id(),
        () -> json(node, "/v1/clients/" + id).path("verdict").asText().equals(verdict));
  }

  /** Returns when each open alert has opened, by its subject. */
  static Map<String, Long> alerts(PhialNode node) throws Exception {
    Map<String, Long> open = new HashMap<>();
    for (JsonNode alert : json(node, "/v1/alerts").path("alerts")) {
      open.put(alert.path("subject").asText(), alert.path("openedAt").asLong());
    }
    return open;
  }

  /** Runs a command against a node, and returns its exit code and all that it printed. */
  static String phial(PhialNode node, String... args) {
    return phialWith("", node, args);
  }

  /** The same, with a token. */
  static String phialWith(String token, PhialNode node, String... args) {
    var line = new CommandLineFixture();
    String url = "http://" + node.info().http();
    int exit = line.run(Map.of("PHIAL_NODE", url, "PHIAL_TOKEN", token), args);
    return exit + " " + line.output() + line.errors();
  }
}
