package io.phial.chaos.checker.real;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.chaos.checker.NodeFault;
import io.phial.chaos.checker.Story;
import io.phial.demo.NodeLauncher;
import io.phial.harness.Cluster;
import io.phial.harness.Fault;
import io.phial.harness.Member;
import io.phial.harness.Poll;
import io.phial.harness.Tool;
import io.phial.node.auth.AdminToken;
import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The node processes of a run, and their faults. The last member is the spare. All methods block.
 */
final class NodeProcesses {
  /** Offsets from a member's first port, which serves HTTP. */
  static final int BEATS = NodeLauncher.BEATS;

  static final int WEBSOCKET = NodeLauncher.FREE;
  static final int MQTT = WEBSOCKET + 1;
  static final int HTTPS = MQTT + 1;

  static final Path PRLIMIT = Path.of("/usr/bin/prlimit");

  private static final Duration RECOVERY_LIMIT = Duration.ofMinutes(2);
  static final Duration STOP_LIMIT = Duration.ofSeconds(15);

  /** Faults are healed by hand. */
  private static final Duration FOREVER = Duration.ofDays(1);

  /** Nothing may be forgotten before the end, and the events must be quick to read. */
  private static final List<String> SETTINGS =
      List.of(
          "clients.dead-retention=1d",
          "events.capacity=200000",
          "http.event-keep-alive=1s",
          "expect.within=" + Story.WITHIN_MILLIS + "ms");

  private static final ObjectMapper JSON = new ObjectMapper();

  final ClockSteps clockSteps = new ClockSteps();

  private final Cluster cluster;
  private final Path directory;
  private final @Nullable Path jar;
  private final List<String> settings = new ArrayList<>(SETTINGS);
  private final NodeLauncher launcher = new NodeLauncher(List.of());
  private final List<Fault> loss = new ArrayList<>();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private @Nullable TokenIssuer issuer;
  private String ownToken = "";

  /**
   * Prepares the nodes without starting them.
   *
   * @param jar null for the node on this program's class path
   */
  NodeProcesses(Cluster cluster, Path directory, @Nullable Path jar, List<String> settings) {
    this.cluster = cluster;
    this.directory = directory;
    this.jar = jar;
    this.settings.addAll(settings);
  }

  /** Makes the nodes demand tokens, and gives the API a TLS port. Call it before the start. */
  void protect() throws IOException, InterruptedException {
    issuer = TokenIssuer.generate();
    ownToken = token("checker");
    String key = directory.resolve("tls.key").toString();
    String cert = directory.resolve("tls.crt").toString();
    Tool.run(
        "openssl", "req", "-x509", "-nodes", "-subj", "/CN=soak", "-keyout", key, "-out", cert);
    settings.add("tls.key=" + key);
    settings.add("tls.cert=" + cert);
    settings.add("auth.jwks=" + Files.writeString(directory.resolve("jwks.json"), issuer.jwks()));
  }

  /** Returns a new token with all rights, or an empty text if the nodes are open. */
  String token(String subject) {
    List<String> all = List.of("*");
    long expiry = System.currentTimeMillis() + FOREVER.toMillis();
    return issuer == null
        ? ""
        : issuer.issue(new Rights(subject, all, all, all, true, expiry).withProbe(true));
  }

  List<Member> all() {
    return cluster.members();
  }

  /** Returns all nodes but the spare. */
  List<Member> regular() {
    return all().subList(0, all().size() - 1);
  }

  /** Starts the regular nodes. Returns false if they do not form a cluster. */
  boolean start(Consumer<String> onOutput) throws IOException, InterruptedException {
    all().forEach(node -> node.onOutput(onOutput));
    for (Member node : regular()) {
      launch(node);
    }
    return awaitWhole(regular());
  }

  void launch(Member node) throws IOException {
    launch(node, jar == null ? System.getProperty("java.class.path") : jar.toString());
  }

  void launch(Member node, String classPath) throws IOException {
    List<String> own = new ArrayList<>();
    own.add("node.data-dir=" + Files.createDirectories(dataOf(node)));
    own.add("websocket.port=" + (node.port() + WEBSOCKET));
    own.add("mqtt.port=" + (node.port() + MQTT));
    own.add(issuer == null ? "auth.open=true" : "http.tls-port=" + (node.port() + HTTPS));
    own.addAll(settings);
    launcher.startFrom(classPath, node, regular(), own);
  }

  Path dataOf(Member node) {
    return directory.resolve(node.name() + "-data");
  }

  Path copyOf(Member node) {
    return directory.resolve(node.name() + "-copy");
  }

  /** Copies a node's data directory while it stands still for a moment, and returns the copy. */
  Path copyDisk(Member node) throws IOException, InterruptedException {
    Fault pause = cluster.freeze(node, FOREVER);
    try {
      replace(copyOf(node), files(dataOf(node)));
    } finally {
      pause.heal();
    }
    return copyOf(node);
  }

  private static void replace(Path target, List<Path> files) throws IOException {
    for (Path old : files(Files.createDirectories(target))) {
      Files.delete(old);
    }
    for (Path file : files) {
      Files.copy(file, target.resolve(file.getFileName()));
    }
  }

  private static List<Path> files(Path of) throws IOException {
    try (Stream<Path> all = Files.list(of)) {
      return all.filter(Files::isRegularFile).toList();
    }
  }

  /** Gives a node that does not run the last copy of its data directory, or an empty one. */
  void replaceDisk(Member node, boolean withCopy) throws IOException {
    replace(dataOf(node), withCopy ? files(copyOf(node)) : List.of());
  }

  Fault stepClock(Member node, Duration step) throws IOException, InterruptedException {
    clockSteps.add(step.toMillis());
    return cluster.jumpClock(node, step, FOREVER);
  }

  /** Drops a share of the packets between all nodes, until {@link #endLoss}. */
  void beginLoss(double share) throws IOException, InterruptedException {
    for (int i = 1; i < all().size(); i++) {
      loss.add(cluster.loss(all().subList(0, i), List.of(all().get(i)), share, FOREVER));
    }
  }

  /** Returns false if the cluster does not recover. */
  boolean endLoss() throws IOException, InterruptedException {
    while (!loss.isEmpty()) {
      loss.remove(0).heal();
    }
    return awaitWhole(regular());
  }

  /** Begins a fault of the network, and returns its parts. */
  List<Fault> disturbNetwork(NodeFault fault) throws IOException, InterruptedException {
    List<Member> hit = all().stream().filter(node -> fault.hits(all().indexOf(node))).toList();
    List<Member> others = all().stream().filter(node -> !hit.contains(node)).toList();
    List<Fault> active = new ArrayList<>();
    switch (fault.kind()) {
      case CUT -> active.add(cluster.block(hit.get(0), all().get(fault.peer()), FOREVER));
      case LOSS -> active.add(cluster.loss(hit, others, NodeFault.LOSS_SHARE, FOREVER));
      case PARTITION -> active.add(cluster.partition(hit, others, FOREVER));
      case STORE_AWAY -> {
        for (Member each : hit) {
          active.add(cluster.blockPort(each, each.port() + NodeLauncher.HAZELCAST, FOREVER));
        }
      }
      default -> throw new IllegalArgumentException("fault must be of the network, was " + fault);
    }
    return active;
  }

  /** Sends SIGTERM, and kills the node only if that does not end it. */
  void stop(Member node) throws InterruptedException {
    // Unlike terminate(), this leaves the pipe open for the node's last events.
    ProcessHandle.of(node.process().pid()).ifPresent(ProcessHandle::destroy);
    node.process().end(STOP_LIMIT);
  }

  /** Returns false if these nodes do not become {@linkplain #isWhole whole} in time. */
  boolean awaitWhole(List<Member> nodes) throws InterruptedException {
    return Poll.until(
        RECOVERY_LIMIT,
        () -> {
          Thread.sleep(400); // the questions must not keep a starting node busy
          return isWhole(nodes);
        });
  }

  /** Returns whether these nodes share all slots, reach each other and can use the view store. */
  boolean isWhole(List<Member> nodes) throws InterruptedException {
    Set<String> names = nodes.stream().map(Member::name).collect(Collectors.toSet());
    try {
      for (Member node : nodes) {
        get(node, "/readyz");
        if (!owners(node).equals(names)
            || (loss.isEmpty() && isPartial(node))
            || get(node, "/metrics").contains("\nphial_cluster_usable 0")) {
          return false;
        }
      }
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Under packet loss, most lists are partial although nothing is broken. */
  private boolean isPartial(Member node) throws IOException, InterruptedException {
    return ask(node, "/v1/clients?limit=0").path("partial").asBoolean();
  }

  private Set<String> owners(Member node) throws IOException, InterruptedException {
    JsonNode view = ask(node, "/v1/view");
    return view.path("owners")
        .valueStream()
        .map(owner -> view.path("nodes").path(owner.asInt()).asText())
        .collect(Collectors.toSet());
  }

  JsonNode ask(Member node, String path) throws IOException, InterruptedException {
    return JSON.readTree(get(node, path));
  }

  /** Unlike the other methods, this does not block. Only a successful answer is passed on. */
  void askSoon(Member node, String path, Consumer<JsonNode> onAnswer) {
    var _ =
        http.sendAsync(request(node, path), BodyHandlers.ofString())
            .thenAccept(response -> {
              try {
                if (response.statusCode() == 200) {
                  onAnswer.accept(JSON.readTree(response.body()));
                }
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            });
  }

  /** Sends a request without a body and without a timeout. Does not block. */
  CompletableFuture<HttpResponse<String>> send(Member node, String method, String path) {
    HttpRequest request =
        builder(node, path).method(method, HttpRequest.BodyPublishers.noBody()).build();
    return http.sendAsync(request, BodyHandlers.ofString());
  }

  /** Sends a request with the admin token from the node's data directory. */
  int administer(Member node, String method, String path) throws IOException, InterruptedException {
    String token = Files.readString(dataOf(node).resolve(AdminToken.FILE_NAME)).strip();
    HttpRequest request =
        builder(node, path)
            .setHeader("authorization", "Bearer " + token)
            .method(method, HttpRequest.BodyPublishers.noBody())
            .build();
    return http.send(request, BodyHandlers.discarding()).statusCode();
  }

  int status(Member node, String path) throws IOException, InterruptedException {
    return http.send(request(node, path), BodyHandlers.discarding()).statusCode();
  }

  String get(Member node, String path) throws IOException, InterruptedException {
    HttpResponse<String> response = http.send(request(node, path), BodyHandlers.ofString());
    if (response.statusCode() != 200) {
      throw new IOException(node + " answered " + path + " with " + response.statusCode());
    }
    return response.body();
  }

  /** Returns the JSON of each event that a node serves. */
  List<String> eventLog(Member node) throws IOException, InterruptedException {
    HttpRequest request = request(node, "/v1/events?after=0");
    try (Stream<String> lines = http.send(request, BodyHandlers.ofLines()).body()) {
      // The node sends all existing events before the first keep-alive.
      return lines
          .takeWhile(line -> !line.startsWith(": keep-alive"))
          .filter(line -> line.startsWith("data: "))
          .map(line -> line.substring("data: ".length()))
          .toList();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private HttpRequest request(Member node, String path) {
    return builder(node, path).timeout(Duration.ofSeconds(5)).build();
  }

  private HttpRequest.Builder builder(Member node, String path) {
    HttpRequest.Builder builder = HttpRequest.newBuilder(uri(node, path));
    return ownToken.isEmpty() ? builder : builder.header("Authorization", "Bearer " + ownToken);
  }

  static URI uri(Member node, String path) {
    return URI.create("http://" + node.address() + ":" + node.port() + path);
  }
}
