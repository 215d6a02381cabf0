package io.phial.chaos.clients;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import io.phial.demo.Sighting;
import io.phial.demo.VerdictEvent;
import io.phial.harness.Tool;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Three nodes with all protocols enabled, and the third-party programs that use them. */
final class Stage {
  /** The id of a TCP server that the nodes probe. */
  static final String PROBED = "probed";

  /** Debian's own Python, which has Debian's modules. */
  private static final String PYTHON = "/usr/bin/python3";

  private static final HttpClient HTTP = HttpClient.newHttpClient();

  final DemoCluster cluster;
  private final int probedPort = Program.freePort();

  Stage(long seed) throws IOException {
    String target = PROBED + " tcp://127.0.0.1:" + probedPort + " interval=500ms timeout=400ms";
    List<String> settings = List.of("mqtt.port=0", "websocket.port=0", "probe.targets=" + target);
    cluster = new DemoCluster(ClusterSpec.defaults().withSeed(seed).withSettings(settings));
  }

  void start() throws IOException, InterruptedException {
    cluster.start();
    python(
        PROBED,
        "socket",
        """
        s = socket.create_server(("127.0.0.1", %s))
        while True: held = s.accept()
        """
            .formatted(probedPort));
  }

  /** Returns the port that a node chose for websocket or mqtt. */
  int port(int node, String protocol) throws IOException {
    Matcher found =
        Pattern.compile("listening for clients .* " + protocol + "=(\\d+)")
            .matcher(log(cluster.nodes().get(node)));
    assertTrue(found.find(), "the node did not log its " + protocol + " port");
    return Integer.parseInt(found.group(1));
  }

  String log(DemoNode node) throws IOException {
    return Files.readString(cluster.logs().resolve(node.id() + ".log"));
  }

  /** Waits for a verdict on all nodes. Returns the time from {@code since} to the last of them. */
  long awaitAll(String id, String verdict, long since) throws InterruptedException {
    Predicate<VerdictEvent> wanted =
        e -> e.id().equals(id) && e.to().equals(verdict) && e.atMillis() >= since;
    long lastMillis = 0;
    for (DemoNode node : cluster.nodesUp()) {
      Optional<Sighting> seen =
          cluster
              .verdicts()
              .await(s -> s.observer().equals(node.id()) && wanted.test(s.event()), Program.LIMIT);
      assertTrue(seen.isPresent(), id + " is not " + verdict + " on " + node.id());
      lastMillis = Math.max(lastMillis, seen.orElseThrow().readMillis());
    }
    return lastMillis - since;
  }

  /** Adds a fault to the timeline, and returns how long all nodes took to declare it DEAD. */
  long millisToDead(String id, long faultMillis) throws InterruptedException {
    cluster.health().ill(VerdictEvent.CLIENT, id, faultMillis);
    return awaitAll(id, "DEAD", faultMillis);
  }

  /** Starts a program and waits until its client is ALIVE on all nodes. */
  Program client(String id, String... command) throws IOException, InterruptedException {
    Program program = Program.start(cluster, id, List.of(command));
    awaitAll(id, "ALIVE", 0);
    return program;
  }

  /** Starts mosquitto_sub or mosquitto_pub on the first node. Blanks separate the options. */
  Program mosquitto(String tool, String id, String options)
      throws IOException, InterruptedException {
    return client(
        id, (tool + " -p " + port(0, "mqtt") + " -i " + id + " " + options).split(" ", -1));
  }

  /** Starts a paho client that prints the reason and exits when it is disconnected. */
  Program paho(String id, int node, int keepAliveSeconds) throws IOException, InterruptedException {
    return python(
        id,
        "os, paho.mqtt.client as m",
        """
        def end(c, u, rc, p=None):
            print("told", getattr(rc, "value", rc), getattr(p, "ServerReference", ""))
            os._exit(0)
        c = m.Client("%s", protocol=m.MQTTv5); c.on_disconnect = end
        c.will_set("lwt/%s", "gone", qos=1)
        c.connect("127.0.0.1", %s, keepalive=%s); c.loop_forever()
        """
            .formatted(id, id, port(node, "mqtt"), keepAliveSeconds));
  }

  /** Starts a WebSocket client that sends beats, or else only answers pings until it is closed. */
  Program webSocket(String id, int node, String query, boolean beats)
      throws IOException, InterruptedException {
    return python(
        id,
        "asyncio, websockets",
        """
        async def main():
            s = await websockets.connect("ws://127.0.0.1:%s/v1/beat?id=%s")
            while %s:
                await s.send("HEARTBEAT"); await s.recv(); await asyncio.sleep(1)
            await s.wait_closed(); print("told", s.close_code, s.close_reason)
        asyncio.run(main())
        """
            .formatted(port(node, "websocket"), id + query, beats ? "True" : "False"));
  }

  private Program python(String id, String modules, String script)
      throws IOException, InterruptedException {
    String imports = "import " + modules + "\n";
    Tool.Result check = Tool.attempt(Program.LIMIT, List.of(PYTHON, "-c", imports));
    assumeTrue(check.exitCode() == 0, PYTHON + " cannot import " + modules);
    return client(id, PYTHON, "-u", "-c", imports + script);
  }

  /** Returns a client's status on a node, as JSON. */
  static String row(DemoNode node, String id) throws IOException, InterruptedException {
    return http("GET", node.ports().url() + "/v1/clients/" + id);
  }

  static String http(String method, String url) throws IOException, InterruptedException {
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url)).timeout(Program.LIMIT);
    request.method(method, HttpRequest.BodyPublishers.noBody());
    return HTTP.send(request.build(), BodyHandlers.ofString()).body();
  }

  static WebSocket connect(String url) {
    return HTTP.newWebSocketBuilder()
        .connectTimeout(Program.LIMIT)
        .buildAsync(URI.create(url), new WebSocket.Listener() {})
        .join();
  }
}
