package io.phial.node.clients;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.member.MemberState;
import io.phial.core.placement.View;
import io.phial.core.wire.BrokerReport;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.Frame;
import io.phial.node.access.BeatSink;
import io.phial.node.access.SessionlessBeatSink;
import io.phial.node.access.broker.BrokerConnector;
import io.phial.node.access.udp.ClientSecrets;
import io.phial.node.cluster.ClusterBackend;
import io.phial.node.cluster.ClusterStore;
import io.phial.node.cluster.NodeBus;
import io.phial.node.config.CoreOptionsMapper;
import io.phial.node.config.NodeConfig;
import io.phial.node.events.EventLogService;
import io.phial.node.events.StatusFeed;
import io.phial.node.events.TransitionLogger;
import io.phial.node.events.VerdictEvent;
import io.phial.node.gossip.GossipLoop;
import io.phial.node.gossip.GossipService;
import io.phial.node.view.SlotOwners;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Monitors the clients that this node is responsible for. It connects the shards with the ports,
 * the other nodes, the store and the event log. Thread-safe.
 */
public final class ClientMonitor {
  private static final long FORWARD_MILLIS = 10;
  private static final long SWEEP_MILLIS = 5_000;
  private static final long RECORDS_SETTLE_MILLIS = 300;

  /** Bus topic: a node has restored client records from its disk. */
  private static final String RESTORED = "warm";

  private final Vertx vertx;
  private final NodeConfig config;
  private final NodeBus bus;
  private final MeterRegistry meters;
  private final EventLogService events;
  private final VerdictPublisher publisher;
  private final ClientShards shards;
  private final BeatForwarder forwarder;
  private final ClientRouter clientRouter;
  private final SessionlessBeats sessionless;
  private final ForwardedBeatReceiver forwarded;
  private final Takeover takeover;
  private final ShardPartitionNotifier partitions;
  private final RecordCheckpointer checkpoint;
  private final WarmRestart warm;
  private final ClusterQueries queries;
  private final @Nullable BrokerConnector broker;
  private final @Nullable BrokerReportReceiver brokerReports;
  private volatile @Nullable ArrivalRecorder recorder;

  /** Creates the monitor without starting it. */
  public ClientMonitor(
      Vertx vertx,
      NodeConfig config,
      GossipService gossip,
      ClusterBackend cluster,
      SlotOwners slots,
      EventLogService events,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.config = config;
    this.bus = cluster.bus();
    this.events = events;
    this.meters = meters;
    String id = slots.selfId();
    ClusterStore store = cluster.store();
    Takeover.Later later = (millis, task) -> vertx.setTimer(millis, timer -> task.run());
    PendingReregistrations unknown = new PendingReregistrations();
    RandomGenerator random = new SplittableRandom(new SecureRandom().nextLong());
    publisher = new VerdictPublisher(slots, cluster, this::onVerdict, meters);
    shards =
        new ClientShards(
            config.node().eventLoops(),
            CoreOptionsMapper.shard(config.clients()),
            config.auth().isEnabled(),
            config.protocols().payloads().clientsMax(),
            config.clients().queueMax(),
            publisher,
            meters);
    forwarder =
        new BeatForwarder(id, gossip::send, flush -> later.run(FORWARD_MILLIS, flush), meters);
    clientRouter =
        new ClientRouter(config.clients(), shards, slots, cluster, forwarder, unknown, random);
    sessionless = new SessionlessBeats(shards, slots, clientRouter);
    forwarded =
        new ForwardedBeatReceiver(shards, slots, clientRouter, unknown, gossip::send, meters);
    takeover =
        new Takeover(later, shards, slots, store, publisher, config.cluster().takeoverSpread());
    partitions = new ShardPartitionNotifier(id, shards);
    checkpoint = new RecordCheckpointer(shards, store, id);
    warm = new WarmRestart(vertx, config, shards, store, gossip::all, meters);
    queries =
        new ClusterQueries(
            vertx, config.cluster().name(), slots, shards, cluster, gossip, warm::memory);
    boolean hasBroker = config.protocols().broker() != null;
    broker =
        hasBroker
            ? new BrokerConnector(vertx, config, slots, status(), gossip::send, meters)
            : null;
    brokerReports =
        hasBroker
            ? new BrokerReportReceiver(shards, slots, clientRouter, gossip::send, meters)
            : null;
    shards.watchLoad(config.clients().busyMax());
    shards.all().forEach(shard -> JobBeatWriter.attach(shard, store, id, warm::onJobChange));
    shards.meter(meters);
    clientRouter.meter(meters);
  }

  /** Returns the sink for clients with a connection or a session. */
  public BeatSink beats() {
    return clientRouter;
  }

  /** Returns the sink for clients that send their id with every beat. */
  public SessionlessBeatSink sessionlessBeats() {
    return sessionless;
  }

  /** Returns the secrets from which the keys of datagram clients are derived. */
  public ClientSecrets secrets() {
    return clientRouter.secrets();
  }

  /** Answers the HTTP API. */
  public ClusterQueries queries() {
    return queries;
  }

  /** The verdicts of the whole cluster. */
  public StatusFeed status() {
    return new ClusterStatusFeed(events.journal(), queries);
  }

  /** The event loops of the shards, once started. */
  public List<Context> loops() {
    return shards.all().stream().map(ClientShard::loop).toList();
  }

  /** What this node saved in its previous run, once started. */
  public SavedNodeState saved() {
    return warm.memory();
  }

  /** Starts the shards with judging paused. Call it before the store starts. */
  public Future<Void> start() {
    clientRouter.serve();
    queries.serve();
    events.listen(
        (node, event) ->
            clientRouter.claims().onDoubt(node, event, e -> onVerdict(e, false, false)));
    bus.listen(RESTORED, from -> takeover.again());
    shards.all().forEach(shard -> shard.offer((c, at) -> c.shard().impaired(true, at)));
    return warm.load()
        .compose(loaded -> Future.all(shards.all().stream().map(vertx::deployVerticle).toList()))
        .compose(deployed -> startRecording());
  }

  private Future<Void> startRecording() {
    if (config.recordFile().isEmpty()) {
      return Future.succeededFuture();
    }
    Path file = Path.of(config.recordFile());
    return vertx
        .executeBlocking(() -> ArrivalRecorder.open(file, ArrivalRecorder.BYTES_MAX, meters))
        .onSuccess(
            opened -> {
              recorder = opened;
              shards.all().forEach(shard -> shard.offer((c, at) -> c.shard().listen(opened)));
            })
        .mapEmpty();
  }

  /** Completes the file of {@code node.record}, if there is one. */
  public Future<Void> stopRecording() {
    ArrivalRecorder opened = recorder;
    return opened == null ? Future.succeededFuture() : opened.stop();
  }

  /** Restores the saved records that the store lacks, and starts periodic saving. */
  public Future<Void> restore() {
    return warm.revive().onSuccess(this::onRestored).mapEmpty();
  }

  private void onRestored(boolean any) {
    if (any) {
      bus.publish(RESTORED, Buffer.buffer(config.node().id()));
    }
    vertx.setPeriodic(SWEEP_MILLIS, timer -> clientRouter.sweep(System.nanoTime()));
    secrets().watch(vertx, config.gossip().keysReload(), meters);
    checkpoint.start(vertx, config.cluster().checkpoint());
    warm.start(config.cluster().checkpoint().toMillis());
    if (broker != null) {
      broker.start();
    }
  }

  /** Closes the connection to the MQTT broker, if this node holds one. */
  public Future<Void> leaveBroker() {
    return broker == null ? Future.succeededFuture() : broker.stop();
  }

  /** Writes all records to the disk and the store, for the nodes that take over. */
  public Future<Void> save() {
    return warm.saveAll()
        .compose(saved -> checkpoint.writeAll())
        .compose(written -> vertx.timer(RECORDS_SETTLE_MILLIS));
  }

  /** Loads the clients of gained slots and drops those of lost ones. */
  public void onView(@Nullable View previous, View next) {
    warm.onFormatLevel(next.formatLevel());
    takeover.onView(previous, next);
  }

  /** Handles a membership update of the nodes that share clients. Runs on the gossip loop. */
  public void onMembers(GossipLoop.Snapshot now) {
    partitions.onSnapshot(now);
    forwarder.reachable(now.ids(MemberState.ALIVE, MemberState.SUSPECT));
    publisher.present(now.ids(MemberState.ALIVE, MemberState.SUSPECT, MemberState.UNREACHABLE));
  }

  /** Handles forwarded beats, or replies to them, from another node. */
  public void onForwarded(Endpoint from, Frame frame) {
    if (brokerReports != null && frame instanceof BrokerReport report) {
      brokerReports.onReport(report);
    } else if (broker != null && frame instanceof BrokerReport.Ack ack) {
      broker.onAck(ack);
    } else {
      forwarded.onFrame(from, frame);
    }
  }

  /** While paused, no verdict gets worse. */
  public void pauseJudging(boolean paused) {
    shards.all().forEach(shard -> shard.command((c, at) -> c.shard().impaired(paused, at)));
  }

  /** Drops all clients without publishing verdicts, because other nodes judge them now. */
  public void forgetAll() {
    takeover.forgetAll();
  }

  /** Whether any client beat within the given nanoseconds. Never fails. */
  public Future<Boolean> isAnyHeardWithin(long nanos) {
    List<Future<Boolean>> answers =
        shards.all().stream()
            .map(
                shard ->
                    shard.ask((c, now) -> c.shard().isAnyHeardWithin(nanos, now)).otherwise(false))
            .toList();
    return Future.all(answers).map(done -> answers.stream().anyMatch(Future::result));
  }

  private void onVerdict(VerdictEvent event, boolean partial, boolean handover) {
    TransitionLogger.log(event);
    // Skip handovers: those of a dead node's clients would flood the log.
    if (!handover) {
      events.offer(event, partial);
    }
  }
}
