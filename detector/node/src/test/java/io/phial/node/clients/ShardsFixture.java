package io.phial.node.clients;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.core.placement.Placement;
import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Shard;
import io.phial.core.registry.ShardOptions;
import io.phial.core.registry.Transport;
import io.phial.core.registry.Verdict;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.Frame;
import io.phial.core.wire.NodeInfo;
import io.phial.core.wire.Tickets;
import io.phial.node.access.BeatSink.Registration;
import io.phial.node.cluster.ClusterBackend;
import io.phial.node.cluster.RecordingBus;
import io.phial.node.cluster.RecordingStore;
import io.phial.node.config.ConfigException;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.ConfigOverride;
import io.phial.node.config.NodeConfig;
import io.phial.node.events.VerdictEvent;
import io.phial.node.gossip.GossipLoop;
import io.phial.node.gossip.MembershipSource;
import io.phial.node.view.SlotOwners;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * A node's client handling without threads, sockets or a real clock. The test runs the shards'
 * tasks and advances time.
 */
public final class ShardsFixture {
  /** A frame that went out. */
  record Sent(Endpoint to, Frame frame) {}

  /** A task scheduled by a takeover. */
  record Timer(long millis, Runnable task) {}

  /** A task scheduled by a shard. */
  private record Due(long atNanos, LongConsumer task) {
    boolean isPast(long nowNanos) {
      return nowNanos - atNanos >= 0;
    }
  }

  static final int SHARDS = 2;

  private final ArrayDeque<LongConsumer> commands = new ArrayDeque<>();
  private final ArrayDeque<Due> waiting = new ArrayDeque<>();

  final String id;
  final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  final RecordingStore store;
  final RecordingBus bus = new RecordingBus();
  final SlotOwners slotOwners;
  final List<VerdictEvent> events = new ArrayList<>();
  final List<String> guessed = new ArrayList<>();

  /** The events sent to the cluster's log, as text. */
  final List<String> logged = new ArrayList<>();

  final List<Sent> frames = new ArrayList<>();

  /** Flushes of the forwarder that are due. */
  final ArrayDeque<Runnable> flushes = new ArrayDeque<>();

  final ArrayDeque<Timer> timers = new ArrayDeque<>();
  final PendingReregistrations reregistrations = new PendingReregistrations();
  final VerdictPublisher publisher;
  final ClientShards clients;
  final BeatForwarder forwarder;
  final ClientRouter clientRouter;
  final ForwardedBeatReceiver relay;
  final Takeover takeover;
  long nowNanos;

  ShardsFixture(String id, RecordingStore store) {
    this(id, store, ShardOptions.defaults());
  }

  ShardsFixture(String id, RecordingStore store, ShardOptions options) {
    this.id = id;
    this.store = store;
    slotOwners = new SlotOwners(id);
    publisher =
        new VerdictPublisher(
            slotOwners,
            new ClusterBackend(store, bus, null),
            (event, partial, handover) -> {
              events.add(event);
              if (!handover) {
                logged.add(event.id() + " " + event.from() + " " + event.to());
              }
              if (partial) {
                guessed.add(event.id() + " " + event.to());
              }
            },
            meters);
    clients = new ClientShards(SHARDS, options, false, 100, 1 << 16, publisher, meters);
    forwarder =
        new BeatForwarder(id, (to, frame) -> frames.add(new Sent(to, frame)), flushes::add, meters);
    ClusterBackend links = new ClusterBackend(store, bus, null);
    NodeConfig.Clients limits = config().clients();
    clientRouter =
        new ClientRouter(
            limits,
            clients,
            slotOwners,
            links,
            forwarder,
            reregistrations,
            new SplittableRandom(7));
    clientRouter.serve();
    relay =
        new ForwardedBeatReceiver(
            clients,
            slotOwners,
            clientRouter,
            reregistrations,
            (to, frame) -> frames.add(new Sent(to, frame)),
            meters);
    takeover =
        new Takeover(
            (millis, task) -> timers.add(new Timer(millis, task)),
            clients,
            slotOwners,
            store,
            publisher,
            Duration.ZERO);
    forwarder.reachable(Set.of("n1", "n2", "n3"));
    publisher.present(Set.of(id));
    clients.all().forEach(shard -> shard.runOn(new TestLoop()));
    nowNanos = System.nanoTime();
  }

  private final class TestLoop implements ClientShard.Loop {
    @Override
    public void run(LongConsumer task) {
      commands.add(task);
    }

    @Override
    public void later(long millis, LongConsumer task) {
      if (millis < 1) {
        throw new IllegalArgumentException("delay must be at least 1 ms as for Vert.x");
      }
      waiting.add(new Due(nowNanos + millis * 1_000_000, task));
    }
  }

  /** Delivers a UDP beat. Returns false if the client should register again. */
  boolean datagramBeat(int session, int sequence) {
    DatagramDispatcher batches = datagrams();
    boolean known = batches.beat(session, Tickets.NONE, sequence);
    batches.flush();
    return known;
  }

  /** Delivers a UDP beat with a payload. */
  void datagramWord(int session, int sequence, String payload) {
    byte[] bytes = payload.getBytes(java.nio.charset.StandardCharsets.UTF_8);
    datagrams().beat(session, Tickets.NONE, sequence, bytes);
  }

  /** Delivers a UDP quiet announcement. */
  void datagramSilence(int session, int sequence, int millis) {
    datagrams().silent(session, Tickets.NONE, sequence, millis);
  }

  /** Delivers a UDP goodbye. */
  void datagramGoodbye(int session, int sequence) {
    DatagramDispatcher batches = datagrams();
    batches.goodbye(session, Tickets.NONE, sequence);
    batches.flush();
  }

  DatagramDispatcher datagrams() {
    return new DatagramDispatcher(
        clients, slotOwners, forwarder, reregistrations, clientRouter.taker(), null);
  }

  /** Creates another router for this node, with the given limit set to one per second. */
  ClientRouter narrow(String limit) {
    return routerWith(ConfigOverride.with(config().clients(), limit, 1));
  }

  /** Creates another router for this node, with the given setting. */
  ClientRouter with(String option, String value) {
    return routerWith(config(Map.of("node.id", "n1", option, value)).clients());
  }

  private ClientRouter routerWith(NodeConfig.Clients limits) {
    ClusterBackend links = new ClusterBackend(store, bus, null);
    return new ClientRouter(
        limits, clients, slotOwners, links, forwarder, reregistrations, new SplittableRandom(7));
  }

  static NodeConfig config() {
    return config(Map.of("node.id", "n1"));
  }

  static NodeConfig config(Map<String, String> options) {
    try {
      return ConfigLoader.load(null, Map.of(), options).config();
    } catch (ConfigException e) {
      throw new IllegalStateException(e);
    }
  }

  /** The defaults with room for this many clients. */
  static ShardOptions roomFor(int clientsMax) {
    ShardOptions all = ShardOptions.defaults();
    return new ShardOptions(
        clientsMax,
        all.tickNanos(),
        all.stallNanos(),
        all.suspectPhi(),
        all.deadPhi(),
        all.graceIntervals(),
        all.graceNanosMin(),
        all.reconnectGraceNanos(),
        all.learnIntervalNanosMax(),
        all.deadRetentionNanos());
  }

  public static NodeInfo node(String id) {
    int port = 1000 + Integer.parseInt(id.substring(1));
    Endpoint endpoint = new Endpoint("127.0.0.1", port);
    return new NodeInfo(id, "", endpoint, endpoint, endpoint, endpoint, 100);
  }

  public static View view(String... nodes) {
    return Placement.compute(List.of(nodes).stream().map(ShardsFixture::node).toList(), null);
  }

  public static View after(View previous, String... nodes) {
    return Placement.compute(List.of(nodes).stream().map(ShardsFixture::node).toList(), previous);
  }

  /** Returns an id that the given node owns in the view. Each number gives a different id. */
  static String idOf(View view, String owner, int number) {
    int found = 0;
    for (int i = 0; ; i++) {
      String id = "c" + i;
      if (view.owner(Slots.slotOf(id)).id().equals(owner) && found++ == number) {
        return id;
      }
    }
  }

  static ClientSpec udp(String id) {
    return new ClientSpec(id, 0, 1, Transport.UDP, 1_000_000_000L, false);
  }

  static ClientSpec tcp(String id) {
    return new ClientSpec(id, 0, 1, Transport.TCP, 1_000_000_000L, false);
  }

  static ClientRecord record(ClientSpec spec, String home, Verdict verdict) {
    int session = spec.transport() == Transport.TCP ? 0 : 0x5000 | Slots.slotOf(spec.id());
    ClientSpec named =
        new ClientSpec(
            spec.id(),
            session,
            spec.incarnation(),
            spec.transport(),
            spec.intervalNanos(),
            spec.anonymous());
    return new ClientRecord(named, home, verdict, 1, new byte[0]);
  }

  /** Applies a view. */
  void adopt(View next) {
    View previous = slotOwners.view();
    slotOwners.adopt(next);
    takeover.onView(previous, next);
    turn();
  }

  /** Runs all queued tasks, including any that they add. */
  void turn() {
    for (int i = 0; i < 4; i++) {
      for (LongConsumer next = commands.poll(); next != null; next = commands.poll()) {
        next.accept(nowNanos);
      }
      clients.all().forEach(shard -> shard.drain(nowNanos));
    }
  }

  /** Advances time tick by tick. */
  void pass(Duration time) {
    long ends = nowNanos + time.toNanos();
    while (nowNanos - ends < 0) {
      nowNanos += ShardOptions.defaults().tickNanos();
      for (Due due = waiting.peek(); due != null && due.isPast(nowNanos); due = waiting.peek()) {
        commands.add(waiting.remove().task());
      }
      clients.all().forEach(shard -> shard.tick(nowNanos));
      turn();
    }
  }

  /** Registers a client that this node owns and returns its session. */
  int register(ClientSpec spec) {
    Future<Registration> answer = clientRouter.register(spec);
    turn();
    return ((Registration.Accepted) answer.result()).session();
  }

  boolean holds(String client) {
    return clients.ofId(client).shard().rowOf(client) != Shard.NONE;
  }

  Verdict verdict(String client) {
    Shard shard = clients.ofId(client).shard();
    return shard.verdict(shard.rowOf(client));
  }

  /** Returns the events published about a client, as text. */
  List<String> told(String client) {
    return events.stream()
        .filter(event -> event.id().equals(client))
        .map(event -> event.from() + " " + event.to())
        .toList();
  }

  double count(String counter) {
    return meters.get(counter).counter().count();
  }

  static MembershipSource members(Supplier<GossipLoop.Snapshot> gossip, String... problems) {
    return new MembershipSource() {
      @Override
      public GossipLoop.Snapshot all() {
        return gossip.get();
      }

      @Override
      public GossipLoop.Snapshot sharing() {
        return gossip.get();
      }

      @Override
      public List<String> problems() {
        return List.of(problems);
      }
    };
  }
}
