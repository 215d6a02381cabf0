package io.phial.demo;

import io.phial.harness.Poll;
import io.phial.harness.PortBlock;
import io.phial.harness.Tool;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The interactive demo. Serves the page, starts nodes and clients behind relays, and prints the
 * cluster's status until Ctrl-C. Gossip has its own event loop, so that busy clients do not delay
 * it. Everything else shares another.
 */
final class Show {
  private static final Duration PACE = Duration.ofSeconds(10);
  private static final Duration READY_LIMIT = Duration.ofMinutes(2);
  private static final int VERDICTS_SHOWN_MAX = 8;
  private static final Set<String> ALARMS = Set.of("SUSPECT", "DEAD");

  private final DemoCluster cluster;
  private final ClusterSpec spec;
  private final Narrator narrator;
  private final int clientCount;
  private final @Nullable Integer port;
  private final Vertx vertx =
      Vertx.vertx(
          new VertxOptions()
              .setEventLoopPoolSize(2)
              .setMaxEventLoopExecuteTime(Duration.ofSeconds(30).toNanos())
              .setFileSystemOptions(new FileSystemOptions().setClassPathResolvingEnabled(false)));
  private final Context loop = vertx.getOrCreateContext();
  private final ExecutorService processes = Executors.newSingleThreadExecutor();
  private @Nullable FaultInjector injector;
  private volatile boolean stopping;

  Show(
      DemoCluster cluster,
      ClusterSpec spec,
      Narrator narrator,
      int clientCount,
      @Nullable Integer port) {
    this.cluster = cluster;
    this.spec = spec;
    this.narrator = narrator;
    this.clientCount = clientCount;
    this.port = port;
  }

  /** Runs until the process is stopped. The relays stay open, so that nodes can say goodbye. */
  void run() throws IOException, InterruptedException {
    Runtime.getRuntime().addShutdownHook(new Thread(() -> stopping = true, "show-shutdown"));
    try (PortBlock hidden = PortBlock.reserve(spec.nodes(), new SplittableRandom())) {
      cluster.beforeLaunch(() -> openPageAndRelays(hidden.first()));
      cluster.giveFirstNodeAHeadStart();
      cluster.start();
      FaultInjector faults = Objects.requireNonNull(injector);
      execute(() -> loop.runOnContext(v -> faults.enable()));
      whereToLook();
      narrate();
    } catch (DemoException e) {
      if (!stopping) {
        throw e;
      }
    } finally {
      stopping = true;
    }
  }

  private void openPageAndRelays(int firstHiddenPort) {
    if (injector != null) {
      throw new DemoException("another program took a node's port; start the demo again");
    }
    List<DemoNode> nodes = cluster.nodes();
    var network =
        new FaultyNetwork(vertx, nodes, new ActiveFaults(), new SplittableRandom(spec.seed()));
    FaultInjector faults = new FaultInjector(network, cluster, spec, this::execute);
    injector = faults;
    DemoServer server = new DemoServer(nodes.stream().map(n -> n.ports().url()).toList(), faults);
    List<String> origins = DemoServer.origins(onLoop(() -> server.listen(vertx, port)));
    String url = origins.get(0) + "/";
    narrator.tell(url, Map.of("page", url));
    narrator.say("Open this page. Starting " + nodes.size() + " nodes and their clients...");
    openBrowser(url);
    var gossip =
        new FaultyNetwork(vertx, nodes, network.faults(), new SplittableRandom(spec.seed()));
    vertx.deployVerticle(context -> new GossipRelay(gossip, firstHiddenPort).start()).await();
    String cors = "--http-cors-origins=" + String.join(",", origins);
    for (int i = 0; i < nodes.size(); i++) {
      nodes.get(i).extraArgs = List.of("--gossip-bind-port=" + (firstHiddenPort + i), cors);
    }
    execute(() -> startClients(faults));
  }

  /**
   * Opens an address in the user's browser. AWT could do it, but is slow to load and may be absent.
   * Does nothing without a desktop, or when a script rather than a person runs the demo.
   */
  @SuppressWarnings("SystemConsoleNull") // On JDK 22 to 24, a script gets a browser too.
  private static void openBrowser(String url) {
    Predicate<String> isSet = variable -> !System.getenv().getOrDefault(variable, "").isEmpty();
    boolean mac = System.getProperty("os.name").startsWith("Mac");
    boolean desktop =
        mac
            ? !isSet.test("SSH_CONNECTION")
            : isSet.test("DISPLAY") || isSet.test("WAYLAND_DISPLAY");
    try {
      if (desktop && System.console() != null) {
        // In a session of its own, a newly started browser survives the demo's Ctrl-C.
        Tool.launch(mac ? List.of("open", url) : List.of("setsid", "xdg-open", url));
      }
    } catch (IOException e) {
      // The address is on the screen, so the user can open it.
    }
  }

  // Clients that are refused back off, so starting them earlier would make them later.
  private void startClients(FaultInjector faults) {
    try {
      onLoop(
          () ->
              faults
                  .openClients(clientCount)
                  .recover(e -> Future.failedFuture(new DemoException(e.toString()))));
      Poll.until(READY_LIMIT, this::isAnyNodeReady);
      loop.runOnContext(v -> faults.startClients());
    } catch (DemoException e) {
      System.err.println(
          "phial-demo: no sockets for --clients " + clientCount + ": " + e.getMessage());
      System.exit(1);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean isAnyNodeReady() throws InterruptedException {
    for (DemoNode node : cluster.nodesUp()) {
      if (node.api().isReady()) {
        return true;
      }
    }
    return false;
  }

  /** Runs blocking work in order. After Ctrl-C, nothing may start or freeze a process. */
  private void execute(Runnable work) {
    processes.execute(
        () -> {
          if (!stopping) {
            work.run();
          }
        });
  }

  private <T> T onLoop(Supplier<Future<T>> work) {
    Promise<T> result = Promise.promise();
    loop.runOnContext(v -> Future.succeededFuture().compose(none -> work.get()).onComplete(result));
    return result.future().await();
  }

  private void narrate() throws InterruptedException {
    long seen = cluster.verdicts().position();
    while (true) {
      long from = seen;
      // Print node verdicts immediately. Other events wait for the next status line.
      cluster.verdicts().await(isNews(from), PACE);
      if (stopping) {
        return;
      }
      seen = cluster.verdicts().position();
      tellVerdicts(cluster.verdicts().since(from));
      tellStanding();
    }
  }

  private Predicate<Sighting> isNews(long position) {
    List<Sighting> old = cluster.verdicts().since(Math.max(0, position - 1));
    long sinceMillis = old.isEmpty() ? 0 : old.get(0).event().atMillis();
    return s -> s.event().kind().equals(VerdictEvent.NODE) && s.event().atMillis() > sinceMillis;
  }

  private void whereToLook() {
    DemoNode first = cluster.nodes().get(0);
    for (DemoNode node : cluster.nodes()) {
      Map<String, Object> object = new LinkedHashMap<>();
      object.put("node", node.id());
      object.put("pid", node.process().pid());
      object.put("http", node.ports().url());
      object.put("tcp", node.ports().tcpEndpoint().toString());
      object.put("udp", node.ports().udpEndpoint().toString());
      NodePorts ports = node.ports();
      String who = String.format(Locale.ROOT, "  %-4s pid %-7d ", node, node.process().pid());
      narrator.tell(who + ports.url() + "   tcp " + ports.tcp() + "  udp " + ports.udp(), object);
    }
    String url = first.ports().url();
    narrator.say("  client programs: " + (cluster.usesPython() ? "Python" : "Java"));
    narrator.say("  logs: " + cluster.logs());
    narrator.say("query: curl -s " + url + "/v1/nodes");
    narrator.say("       curl -s '" + url + "/v1/clients?limit=5'");
    narrator.say("       curl -sN " + url + "/v1/events");
    narrator.say("crash: kill -9 " + first.process().pid() + "    # or -STOP, later -CONT");
    narrator.say("beat:  printf HEARTBEAT | nc " + NodePorts.HOST + " " + first.ports().tcp());
    narrator.say("quit:  Ctrl-C");
  }

  private void tellVerdicts(List<Sighting> news) {
    List<Sighting> notable =
        news.stream()
            .filter(
                s -> s.event().kind().equals(VerdictEvent.NODE) || ALARMS.contains(s.event().to()))
            .filter(s -> s.observer().equals(s.event().judge()))
            .toList();
    for (Sighting s : notable.subList(0, Math.min(VERDICTS_SHOWN_MAX, notable.size()))) {
      VerdictEvent event = s.event();
      String what = String.format(Locale.ROOT, "  %tT  %-7s ", event.atMillis(), event.to());
      narrator.say(what + event.id() + ": " + event.reason());
    }
    if (notable.size() > VERDICTS_SHOWN_MAX) {
      narrator.say("  and " + (notable.size() - VERDICTS_SHOWN_MAX) + " more");
    }
  }

  private void tellStanding() throws InterruptedException {
    for (DemoNode observer : cluster.nodesUp()) {
      Optional<NodesView> nodes = observer.api().nodes();
      Optional<Map<String, ClientRow>> clients = observer.api().clients();
      if (nodes.isPresent() && clients.isPresent()) {
        Map<String, Long> nodeStates = new TreeMap<>();
        nodes.get().nodes().forEach(r -> nodeStates.merge(r.state(), 1L, Long::sum));
        Map<String, Long> verdicts = new TreeMap<>();
        clients.get().values().forEach(r -> verdicts.merge(r.verdict(), 1L, Long::sum));
        Map<String, Object> object = new LinkedHashMap<>();
        object.put("at", System.currentTimeMillis());
        object.put("observer", observer.id());
        object.put("nodes", nodeStates);
        object.put("clients", verdicts);
        narrator.tell("nodes " + nodeStates + "  clients " + verdicts, object);
        return;
      }
    }
    narrator.say("no node returned a complete response");
  }
}
