package io.phial.demo;

import io.netty.channel.Channel;
import io.phial.Endpoint;
import io.phial.client.DrivenClient;
import io.phial.client.Phial;
import io.phial.demo.Faults.Kind;
import io.phial.demo.Faults.State;
import io.phial.harness.Poll;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.RegistrationMessage;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The clients of the interactive demo: those of a small online shop. Confined to the network's
 * thread.
 */
final class ShopClients {
  /** The clients that are processes of their own. */
  static final List<String> PROCESSES = List.of("shop/web/1", "shop/web/2", "shop/web/3");

  static final String VICTIM = "shop/web/3";
  static final int VISITORS = 500;
  static final String JOB = "jobs/backup";
  static final List<String> GROUPS = List.of("shop/web/", "shop/workers/", "trucks/", "sensors/");

  private static final int TRUCKS = 12;
  private static final int WORKERS = 6;
  private static final List<String> ROOMS = List.of("freezer", "warehouse", "dock", "office");

  final Map<String, Client> all = new LinkedHashMap<>();

  private final Map<String, EmbeddedClient> visitors = new HashMap<>();
  private final FaultPanel panel;
  private final ClusterSpec spec;
  private final List<DemoNode> nodes;
  private final List<Endpoint> endpoints;

  ShopClients(FaultPanel panel) {
    this.panel = panel;
    this.spec = panel.cluster.spec;
    this.nodes = panel.cluster.nodes();
    this.endpoints = nodes.stream().map(node -> node.ports().udpEndpoint()).toList();
  }

  /** Opens the sockets of this many clients. They do not beat yet. */
  void open(int count) {
    RandomGenerator random = new SplittableRandom(spec.seed());
    PROCESSES.stream().limit(count).forEach(id -> all.put(id, new ProcessClient(id)));
    for (int i = 1; i <= TRUCKS && all.size() < count; i++) {
      add("trucks/" + i, Faults.LOSSY, "parcels=" + random.nextInt(5, 90));
    }
    for (int i = 1; i <= WORKERS && all.size() < count; i++) {
      add("shop/workers/" + i, spec.link(), "queue=orders,version=2.4." + i % 2);
    }
    if (all.size() < count) {
      all.put(JOB, new Job());
    }
    for (int i = 0; all.size() < count; i++) {
      String id = "sensors/" + ROOMS.get(i % ROOMS.size()) + "/" + (i / ROOMS.size() + 1);
      add(id, spec.link(), i < 20 ? "battery=" + random.nextInt(20, 100) + "%" : "");
    }
    // A job's deadline is a fixed timeout already.
    all.keySet().stream().filter(id -> !id.equals(JOB)).forEach(panel.scoreboard::add);
  }

  private void add(String id, LinkConditions link, String payload) {
    all.put(id, new EmbeddedClient(id, link, payload, all.size() % nodes.size()));
  }

  /** True if the target is one of these clients, or a group with at least one. */
  boolean has(String target) {
    return all.keySet().stream().anyMatch(id -> Faults.covers(target, id));
  }

  /** Lets a burst of clients register at a node during its storm, and leave afterwards. */
  void updateVisitors(DemoNode node) {
    boolean storm = panel.faults.has(Kind.STORM, node.id());
    for (int i = 1; i <= VISITORS; i++) {
      String id = "visitors/" + node.id() + "/" + i;
      if (storm) {
        visitors
            .computeIfAbsent(
                id, key -> new EmbeddedClient(id, LinkConditions.PERFECT, "", nodes.indexOf(node)))
            .become(State.RUNNING);
      } else if (visitors.containsKey(id)) {
        visitors.get(id).leave();
      }
    }
  }

  /**
   * A client with one socket to all nodes. It applies the faults to its datagrams. The scoreboard
   * learns of each beat that a node received, even if the acknowledgement is then lost.
   */
  abstract class Client {
    final String id;
    private final LinkConditions usual;
    private final Channel socket = panel.network.open(0, this::onDatagram);

    Client(String id, LinkConditions usual) {
      this.id = id;
      this.usual = usual;
    }

    /** Brings the client into this state, starting it if necessary. Never blocks. */
    abstract void become(State wanted);

    abstract void onAnswer(int node, byte[] data);

    void send(int node, byte[] data) {
      LinkConditions link = panel.faults.has(Kind.CUT, id) ? LinkConditions.CUT_OFF : link(node);
      panel.network.send(link, socket, data, endpoints.get(node).port());
    }

    private void onDatagram(int port, byte[] data) {
      int node = endpoints.indexOf(new Endpoint(NodePorts.HOST, port));
      if (node >= 0) {
        // A registration counts as a beat.
        if (data.length == BeatCodec.ACK_BYTES
            || RegistrationMessage.decode(data, data.length)
                instanceof RegistrationMessage.Welcome) {
          panel.scoreboard.onBeat(id, System.currentTimeMillis());
        }
        panel.network.carry(link(node), () -> onAnswer(node, data));
      }
    }

    private LinkConditions link(int node) {
      return panel.faults.link(id, nodes.get(node).id(), usual);
    }
  }

  /** A job that reports its runs over HTTP. It has its own thread, because that blocks. */
  private final class Job extends Client {
    private static final Duration EVERY = Duration.ofSeconds(10);
    private static final Duration RETRY = Duration.ofMillis(200);

    private final Thread thread = new Thread(this::run, "demo-job");

    Job() {
      super(JOB, LinkConditions.PERFECT);
    }

    @Override
    void become(State wanted) {
      if (thread.getState() == Thread.State.NEW) {
        thread.start();
      }
    }

    @Override
    void onAnswer(int node, byte[] data) {}

    private void run() {
      Faults faults = panel.faults;
      try {
        for (int turn = 0; ; ) {
          DemoNode node = nodes.get(turn % nodes.size());
          boolean fails = faults.has(Kind.FAIL, id);
          boolean runs = faults.state(id) == State.RUNNING && !faults.has(Kind.CUT, id);
          boolean reported = runs && node.isUp() && node.api().reportRun(id, EVERY, fails);
          // The next node may be starting, and waiting for it can use up the job's whole grace.
          turn += reported ? 0 : 1;
          // A button takes effect at once, not with the next run.
          Poll.until(reported ? EVERY : RETRY, () -> faults.has(Kind.FAIL, id) != fails);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** A client in a process of its own. It beats to sockets that stand for the nodes. */
  private final class ProcessClient extends Client {
    private final List<Channel> fronts =
        IntStream.range(0, nodes.size()).mapToObj(this::open).toList();
    private int processPort;

    ProcessClient(String id) {
      super(id, spec.link());
    }

    private Channel open(int node) {
      return panel.network.open(
          0,
          (port, data) -> {
            processPort = port;
            send(node, data);
          });
    }

    @Override
    void become(State wanted) {
      List<Endpoint> targets = fronts.stream().map(LossyNetwork::endpoint).toList();
      panel.signal(id, wanted, () -> panel.cluster.programs().udp(id, targets, spec.interval()));
    }

    @Override
    void onAnswer(int node, byte[] data) {
      panel.network.send(LinkConditions.PERFECT, fronts.get(node), data, processPort);
    }
  }

  /**
   * An SDK client inside the demo's process. Killing it discards its state, and freezing it stops
   * its timer. To a node, both look like the real thing.
   */
  private final class EmbeddedClient extends Client {
    private final Phial.Builder builder;
    private final String payload;
    private final int firstNode;
    private @Nullable DrivenClient client;
    private @Nullable Future<?> timer;
    private boolean frozen;
    private boolean leaving;

    EmbeddedClient(String id, LinkConditions link, String payload, int firstNode) {
      super(id, link);
      this.builder = Phial.builder().id(id).nodes(endpoints).interval(spec.interval());
      this.payload = payload;
      this.firstNode = firstNode;
    }

    @Override
    void become(State wanted) {
      frozen = wanted == State.FROZEN;
      if (wanted == State.KILLED) {
        client = null;
      } else if (!frozen && (client == null || leaving)) {
        leaving = false;
        client = builder.driven((i, data) -> send((i + firstNode) % nodes.size(), data), payload);
        client.start(System.nanoTime());
      }
      wake();
    }

    void leave() {
      if (client != null && !leaving) {
        leaving = true;
        client.leave(System.nanoTime());
        wake();
      }
    }

    @Override
    void onAnswer(int node, byte[] data) {
      if (client != null && !frozen) {
        int own = Math.floorMod(node - firstNode, nodes.size());
        client.receive(own, data, data.length, System.nanoTime());
        wake();
      }
    }

    private void wake() {
      if (timer != null) {
        timer.cancel(false);
      }
      if (client != null && !frozen && !client.isOver()) {
        long nowNanos = System.nanoTime();
        client.wake(nowNanos);
        long waitMillis = Math.max(0, client.wakeAtNanos() - nowNanos) / 1_000_000 + 1;
        timer = panel.network.loop.schedule(this::wake, waitMillis, TimeUnit.MILLISECONDS);
      }
    }
  }
}
