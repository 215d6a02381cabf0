package io.phial.demo;

import static io.phial.demo.VerdictEvent.NODE;

import io.phial.harness.Poll;
import io.phial.harness.Tool;
import java.io.Console;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The interactive demo. Serves the page, starts nodes and clients behind relays, and prints the
 * cluster's status until Ctrl-C.
 */
final class InteractiveDemo {
  private static final Duration PACE = Duration.ofSeconds(10);
  private static final Duration HEAD_START_LIMIT = Duration.ofSeconds(2);
  private static final int VERDICTS_SHOWN_MAX = 8;
  private static final Set<String> ALARMS = Set.of("SUSPECT", "DEAD");

  private record NodeLine(String node, long pid, String http, String tcp, String udp) {}

  private record StatusLine(
      long at, String observer, Map<String, Long> nodes, Map<String, Long> clients) {}

  private final DemoCluster cluster;
  private final Narrator narrator;
  private final Executor signals = Executors.newSingleThreadExecutor();
  private volatile boolean stopping;

  InteractiveDemo(DemoCluster cluster, Narrator narrator) {
    this.cluster = cluster;
    this.narrator = narrator;
  }

  /** Runs until the process is stopped. */
  void run(int clients, @Nullable Integer port) throws IOException, InterruptedException {
    Runtime.getRuntime().addShutdownHook(new Thread(() -> stopping = true, "show-shutdown"));
    cluster.open();
    // Gossip has its own thread, so that busy clients do not delay it.
    LossyNetwork gossip = new LossyNetwork(new SplittableRandom(cluster.spec.seed()));
    LossyNetwork network = new LossyNetwork(new SplittableRandom(cluster.spec.seed()));
    FaultPanel panel = new FaultPanel(cluster, network, this::signal);
    try {
      openPage(new DemoServer(panel).listen(port));
      GossipRelay.start(gossip, cluster.nodes(), panel.faults);
      start(panel, clients);
      tellWhereToLook(panel);
      narrate();
    } catch (IOException | RuntimeException e) {
      if (!stopping) {
        throw e;
      }
    } finally {
      stopping = true;
    }
  }

  /** After Ctrl-C, nothing may start or freeze a process. */
  private void signal(Runnable work) {
    signals.execute(() -> {
      if (!stopping) {
        work.run();
      }
    });
  }

  private void openPage(int port) {
    List<String> origins = DemoServer.origins(port);
    String url = origins.get(0) + "/";
    narrator.tell(url, Map.of("page", url));
    narrator.say(
        "Open the dashboard. Starting " + cluster.spec.nodes() + " nodes and their clients...");
    openBrowser(url);
    String cors = "http.cors-origins=" + String.join(",", origins);
    for (DemoNode node : cluster.nodes()) {
      node.settings = List.of("gossip.bind-port=" + node.sparePort(), cors);
    }
  }

  /**
   * Opens an address in the user's browser. AWT could do it, but is slow to load and may be absent.
   * Does nothing without a desktop, or when a script rather than a person runs the demo.
   */
  @SuppressWarnings("SystemConsoleNull") // Java 25 again returns null without a terminal.
  private static void openBrowser(String url) {
    Predicate<String> isSet = variable -> !System.getenv().getOrDefault(variable, "").isEmpty();
    boolean mac = System.getProperty("os.name").startsWith("Mac");
    boolean linuxDesktop = isSet.test("DISPLAY") || isSet.test("WAYLAND_DISPLAY");
    Console console = System.console();
    boolean hasTerminal = console != null && console.isTerminal();
    try {
      if ((mac ? !isSet.test("SSH_CONNECTION") : linuxDesktop) && hasTerminal) {
        // In a session of its own, a newly started browser survives the demo's Ctrl-C.
        Tool.launch(mac ? List.of("open", url) : List.of("setsid", "xdg-open", url));
      }
    } catch (IOException e) {
      // The address is on the screen, so the user can open it.
    }
  }

  /**
   * Holds back the other nodes until the first has a client. On a small machine, one node is ready
   * in half the time of three.
   */
  private void start(FaultPanel panel, int clients) throws IOException, InterruptedException {
    List<DemoNode> nodes = cluster.nodes();
    List<DemoNode> first = nodes.subList(0, 1);
    cluster.launch(first, first);
    var opened = panel.network.loop.submit(() -> panel.clients.open(clients)).await();
    if (!opened.isSuccess()) {
      throw new DemoException("no sockets for --clients " + clients + ": " + opened.cause());
    }
    // Clients that are refused back off, so starting them earlier would make them later.
    cluster.awaitReady(first);
    panel.network.loop.execute(panel::startAllButTrucks);
    Poll.until(HEAD_START_LIMIT, () -> first.get(0).api().count("ALIVE").orElse(0) > 0);
    cluster.launch(nodes.subList(1, nodes.size()), nodes);
    cluster.awaitReady(nodes);
    int min = ShopClients.PROCESSES.size();
    NodeApi api = first.get(0).api();
    // A client that is killed before its first beat would never be registered.
    Poll.Question expect =
        () -> api.client(ShopClients.VICTIM).isPresent() && api.expect("shop/web", min);
    if (clients >= min && !Poll.until(PACE, expect)) {
      narrator.say("shop/web has no minimum, because it or the cluster did not answer in time");
    }
    panel.network.loop.submit(panel::enable).sync();
  }

  private void tellWhereToLook(FaultPanel panel) {
    for (DemoNode node : cluster.nodes()) {
      NodePorts ports = node.ports();
      long pid = node.process().pid();
      String who = String.format(Locale.ROOT, "  %-4s pid %-7d ", node, pid);
      String tcp = ports.tcpEndpoint().toString();
      narrator.tell(
          who + ports.url() + "   tcp " + ports.tcp() + "  udp " + ports.udp(),
          new NodeLine(node.id(), pid, ports.url(), tcp, ports.udpEndpoint().toString()));
    }
    DemoNode first = cluster.nodes().get(0);
    String url = first.ports().url();
    narrator.say("  client programs: " + (cluster.usesPython() ? "Python" : "Java"));
    narrator.say("  logs: " + cluster.logs());
    for (Faults.Row fault : panel.faults.rows(0)) {
      narrator.say("  broken on purpose, until you heal it on the dashboard: " + fault.target());
    }
    narrator.say("query: curl -s -m 10 " + url + "/v1/nodes");
    narrator.say("       curl -s -m 10 '" + url + "/v1/clients?limit=5'");
    narrator.say("       curl -sN -m 600 " + url + "/v1/events");
    narrator.say("crash: kill -9 " + first.process().pid() + "    # or -STOP, later -CONT");
    narrator.say("heartbeat: printf HEARTBEAT | nc " + NodePorts.HOST + " " + first.ports().tcp());
    narrator.say("quit:  Ctrl-C");
  }

  private void narrate() throws InterruptedException {
    VerdictLog log = cluster.verdicts();
    for (long seen = log.position(); ; ) {
      long from = seen;
      // Print node verdicts immediately. Other events wait for the next status line.
      Poll.until(PACE, () -> log.since(from).stream().anyMatch(s -> s.event().kind().equals(NODE)));
      if (stopping) {
        return;
      }
      seen = log.position();
      tellVerdicts(log.since(from));
      tellStatus();
    }
  }

  private void tellVerdicts(List<ObservedVerdict> news) {
    List<VerdictEvent> notable =
        news.stream()
            .filter(seen -> seen.observer().equals(seen.event().judge()))
            .map(ObservedVerdict::event)
            .filter(event -> !event.from().equals(event.to()))
            .filter(event -> event.kind().equals(NODE) || ALARMS.contains(event.to()))
            .toList();
    for (VerdictEvent event : notable.subList(0, Math.min(VERDICTS_SHOWN_MAX, notable.size()))) {
      String what = String.format(Locale.ROOT, "  %tT  %-7s ", event.atMillis(), event.to());
      narrator.say(what + event.id() + ": " + event.reason());
    }
    if (notable.size() > VERDICTS_SHOWN_MAX) {
      narrator.say("  and " + (notable.size() - VERDICTS_SHOWN_MAX) + " more");
    }
  }

  private void tellStatus() throws InterruptedException {
    for (DemoNode observer : cluster.nodesUp()) {
      Optional<NodesView> view = observer.api().nodes();
      Optional<Map<String, ClientJson>> rows = observer.api().clients();
      if (view.isPresent() && rows.isPresent()) {
        var nodes = tally(view.get().nodes().stream().map(NodesView.Node::state));
        var clients = tally(rows.get().values().stream().map(ClientJson::verdict));
        var line = new StatusLine(System.currentTimeMillis(), observer.id(), nodes, clients);
        narrator.tell("nodes " + nodes + "  clients " + clients, line);
        return;
      }
    }
    narrator.say("no node returned a complete response");
  }

  private static Map<String, Long> tally(Stream<String> words) {
    return words.collect(Collectors.toMap(word -> word, word -> 1L, Long::sum, TreeMap::new));
  }
}
