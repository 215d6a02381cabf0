package io.phial.node.owner;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.Verdict;
import io.phial.common.Nanos;
import io.phial.core.owner.Owner;
import io.phial.core.owner.Takeover;
import io.phial.core.placement.Placement;
import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.record.ServiceState;
import io.phial.core.replication.Row;
import io.phial.core.report.Caller;
import io.phial.core.report.ConnectionDetails;
import io.phial.core.report.Message;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.routing.Router;
import io.phial.core.shard.Shard;
import io.phial.core.shard.ShardOptions;
import io.phial.core.spec.ClientSpec;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.wire.NodeInfo;
import io.phial.membership.wire.StreamPacket;
import io.phial.node.cluster.RecordingBus;
import io.phial.node.cluster.RecordingViewStore;
import io.phial.node.config.ConfigException;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.CoreOptionsMapper;
import io.phial.node.config.NodeConfig;
import io.phial.node.eventloop.DedicatedEventLoop;
import io.phial.node.eventloop.Loop;
import io.phial.node.eventloop.VertxLoop;
import io.phial.node.events.VerdictEvent;
import io.phial.node.gossip.MembershipSource;
import io.phial.node.replication.ReplicatedStoresFixture;
import io.phial.node.view.SlotOwners;
import io.phial.protocol.SessionMasterSecret;
import io.phial.protocol.SessionTickets;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A node's shards without threads or sockets. The test runs their tasks and advances time. */
public final class ShardsFixture {
  public final String id;
  public final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  public final RecordingBus bus = new RecordingBus();
  public final SlotOwners slotOwners;
  public final Shards shards;
  final List<VerdictEvent> events = Collections.synchronizedList(new ArrayList<>());
  long nowNanos;

  /** The time that passes while an event is published. */
  long publishNanos;

  private final RecordingViewStore store;
  private final ReplicatedStoresFixture stores = new ReplicatedStoresFixture();
  private final ClientStore clients;
  private final Takeover takeover;
  private final ArrayDeque<Runnable> reads = new ArrayDeque<>();
  private final SessionMasterSecret secret = SessionMasterSecret.of(new byte[16]);
  private @Nullable Reply lastReply;
  private int lastConnection;
  private volatile boolean isStarted;

  public ShardsFixture(String id, RecordingViewStore store) {
    this(id, store, Map.of());
  }

  ShardsFixture(String id, RecordingViewStore store, Map<String, String> settings) {
    this(id, store, settings, false);
  }

  /** A node that waits for its seeds has not caught up. */
  ShardsFixture(
      String id, RecordingViewStore store, Map<String, String> settings, boolean awaitsSeeds) {
    this.id = id;
    this.store = store;
    ReplicatedStoresFixture.Node process = stores.node("n1");
    process.hasSeeds = awaitsSeeds;
    clients =
        new ClientStore(
            process.start().replicatedStore,
            Nanos.SECOND,
            new RecordingViewStore(),
            new RecordingViewStore(),
            task -> {});
    Map<String, String> all = new HashMap<>(Map.of("node.id", id, "node.event-loops", "2"));
    all.putAll(settings);
    slotOwners = new SlotOwners(id);
    nowNanos = System.nanoTime();
    NodeConfig config = config(all);
    List<Loop> loops =
        Stream.<Loop>generate(ShardThread::new).limit(config.node().eventLoops()).toList();
    var machine =
        new Shards.Machine(loops, new SplittableRandom(), Runtime.getRuntime().maxMemory());
    shards = new Shards(config, CoreOptionsMapper.shard(config), machine, new Outputs(), meters);
    Wiring wiring = new Wiring();
    Router router = new Router(id, 1, 1, 1, wiring, nowNanos);
    // A takeover would wait for a handover from any node that gossip has not listed yet.
    router.onMembers(
        Stream.of("n1", "n2", "n3", "n4")
            .map(other ->
                new PeerStatus(
                    node(other), 1, PeerState.LEFT, 0, 0, 0, true, false, false, false, ""))
            .toList(),
        nowNanos);
    takeover = new Takeover(id, shards.all().size(), 0, router, wiring);
  }

  /** Runs nothing until the shards are started. */
  private final class ShardThread implements Loop {
    private volatile @Nullable Loop real;

    @Override
    public long nowNanos() {
      return isStarted ? System.nanoTime() : nowNanos;
    }

    @Override
    public long epochMillis() {
      return System.currentTimeMillis();
    }

    @Override
    public void later(long millis, Runnable task) {
      Objects.requireNonNull(real).later(millis, task);
    }
  }

  private final class Outputs implements Shards.Outputs {
    @Override
    public long epochMillis() {
      return System.currentTimeMillis();
    }

    @Override
    public void send(String node, Message message) {
      if (message instanceof Message.Answer answer) {
        lastReply = answer.reply();
      }
    }

    @Override
    public long watermarkNanos() {
      return isStarted ? System.nanoTime() : nowNanos;
    }

    @Override
    public void publish(VerdictEvent event, boolean isPartial) {
      events.add(event);
      nowNanos += publishNanos;
    }

    @Override
    public List<Row> save(ServiceState state, @Nullable VerdictEvent event, boolean isPartial) {
      if (event != null) {
        publish(event, isPartial);
      }
      store.states.put(state.id(), state);
      return List.of();
    }

    @Override
    public ClientStore store() {
      return clients;
    }

    @Override
    public SessionMasterSecret secret() {
      return secret;
    }
  }

  /** Loads slots. The router has no peers and gets no reports; the core's tests cover it. */
  private final class Wiring implements Takeover.Actions, Router.Actions {
    @Override
    public void run(int shard, ObjLongConsumer<Owner> task) {
      shards.all().get(shard).command((loop, now) -> task.accept(loop.owner(), now));
    }

    @Override
    public void read(long load, BitSet slots, boolean isFirst) {
      reads.add(() -> takeover.onJobs(load, clients.jobs()::idsIn));
      reads.add(() ->
          store
              .readTimings(slots)
              .onSuccess(any -> {
                takeover.onServices(
                    load,
                    new Takeover.Page(slots, List.copyOf(store.states.values()), Map.of(), true));
                takeover.onReadEnded(load, nowNanos);
              }));
    }

    @Override
    public void handOver(Delivery request) {}

    @Override
    public boolean deliver(Delivery delivery) {
      return false;
    }

    @Override
    public void onAccessNodeLost(String node) {}

    @Override
    public void onNotice(Sender.Datagram to, Reply reply) {}

    @Override
    public void transmit(String node, StreamPacket packet) {}

    @Override
    public void reconnect(String node) {}

    @Override
    public void count(Router.Outcome outcome) {}
  }

  /** Moves the shards to event loops and real time. Afterwards, use only their queues. */
  public Future<?> start(Vertx vertx) {
    isStarted = true;
    shards
        .all()
        .forEach(
            it -> ((ShardThread) it.loop()).real = new VertxLoop(DedicatedEventLoop.of(vertx)));
    shards.start();
    return Future.succeededFuture();
  }

  /** Applies a view. */
  public void adopt(View next) {
    slotOwners.adopt(next);
    takeover.onView(next, nowNanos);
    turn();
  }

  /** Runs all queued tasks, including any that they add. */
  public void turn() {
    while (!reads.isEmpty()) {
      reads.remove().run();
    }
    for (int i = 0; i < 4; i++) {
      shards.all().forEach(ShardLoop::turn);
    }
  }

  /** Advances time tick by tick. */
  public void pass(Duration time) {
    for (long ends = nowNanos + time.toNanos(); nowNanos - ends < 0; ) {
      nowNanos += ShardOptions.defaults().tickNanos();
      shards.all().forEach(ShardLoop::tick);
      turn();
    }
  }

  /** Applies a report for a slot of this node, and returns the reply. */
  public Reply report(Report report) {
    lastReply = null;
    Delivery delivery = new Delivery(id, 1, report, nowNanos, 0);
    shards.ofSlot(report.slot()).offer((loop, now) -> loop.owner().onDelivery(delivery, now));
    turn();
    if (lastReply == null) {
      stores.pass(20);
      turn();
    }
    return Objects.requireNonNull(lastReply);
  }

  /** Registers a datagram client and returns its session. */
  public int register(ClientSpec spec) {
    return ((Reply.Applied) report(new Report.Register(spec, Caller.UNKNOWN))).session();
  }

  void datagramBeat(int session, int sequence) {
    report(
        new Report.Beat(new Sender.Datagram(session, SessionTickets.NONE, sequence), new byte[0]));
  }

  /** Opens a connection, and returns the report that describes it. */
  Report.Open connect(ClientSpec spec, String address) {
    var details = new ConnectionDetails.Remote(new Caller(address), "tcp", false);
    var open =
        new Report.Open(new Sender.Connected(spec.id(), ++lastConnection), spec, details, 0, false);
    report(open);
    return open;
  }

  Verdict verdict(String client) {
    Shard shard = shards.ofId(client).shard();
    return shard.verdict(shard.rowOf(client));
  }

  /** Returns the events published about a client, as text. */
  List<String> events(String client) {
    return events.stream()
        .filter(event -> event.id().equals(client))
        .map(event -> event.from() + " " + event.to())
        .toList();
  }

  double count(String counter) {
    return meters.get(counter).counter().count();
  }

  public static NodeConfig config(Map<String, String> options) {
    try {
      return ConfigLoader.load(null, Map.of(), options).config();
    } catch (ConfigException e) {
      throw new IllegalStateException(e);
    }
  }

  public static NodeInfo node(String id) {
    Endpoint endpoint = new Endpoint("127.0.0.1", 1000 + Integer.parseInt(id.substring(1)));
    return new NodeInfo(id, "", endpoint, endpoint, endpoint, endpoint, 100);
  }

  public static View view(String... nodes) {
    return Placement.compute(Stream.of(nodes).map(ShardsFixture::node).toList(), null);
  }

  public static View after(View previous, String... nodes) {
    return Placement.compute(Stream.of(nodes).map(ShardsFixture::node).toList(), previous);
  }

  /** Returns an id that the given node owns in the view. Each number gives a different id. */
  public static String idOf(View view, String owner, int number) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> "c" + i)
        .filter(id -> view.owner(Slots.slotOf(id)).id().equals(owner))
        .skip(number)
        .findFirst()
        .orElseThrow();
  }

  public static ClientSpec udp(String id) {
    return new ClientSpec(id, 0, 1, Transport.UDP, Nanos.SECOND, false);
  }

  public static ClientSpec tcp(String id) {
    return new ClientSpec(id, 0, 1, Transport.TCP, Nanos.SECOND, false);
  }

  public static MembershipSource members(Supplier<GossipLoop.Snapshot> gossip) {
    return new MembershipSource() {
      @Override
      public GossipLoop.Snapshot all() {
        return gossip.get();
      }

      @Override
      public GossipLoop.Snapshot sharing() {
        return gossip.get();
      }
    };
  }
}
