package io.phial.node.runtime;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.member.MemberEvent;
import io.phial.core.member.MemberState;
import io.phial.core.placement.View;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.Frame;
import io.phial.core.wire.NodeInfo;
import io.phial.node.api.EventJournal;
import io.phial.node.api.HealthApi;
import io.phial.node.api.HttpApi;
import io.phial.node.api.RunningNode;
import io.phial.node.api.TransitionLog;
import io.phial.node.api.VerdictEvent;
import io.phial.node.config.CoreOptions;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.ViewKind;
import io.phial.node.ingress.http.HttpBeats;
import io.phial.node.metrics.Metrics;
import io.phial.node.sockets.Sockets;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One Phial node: wires the parts, starts them in order and stops them in the reverse one. Its
 * methods may be called from any thread; {@link #start} and {@link #stop} once each.
 */
public final class PhialNode implements RunningNode {
  private static final Logger LOG = LoggerFactory.getLogger(PhialNode.class);

  private static final long FLUSH_MILLIS = 10;
  private static final long SWEEP_MILLIS = 5000;
  private static final long RECORDS_SETTLE_MILLIS = 300;
  private static final int REMEMBERED_SEEDS_MAX = 64;
  private static final String WARM = "warm";

  private final NodeConfig config;
  private final String id;
  private final Metrics metrics;
  private final Vertx vertx;
  private final ClusterProblems problems;
  private final SeedNames seedNames;
  private final ClusterLink cluster;
  private final SlotRouter router;
  private final Clients clients;
  private final Strangers strangers = new Strangers();
  private final Forwarder forwarder;
  private final Desk desk;
  private final Relay relay;
  private final EventJournal journal;
  private final EventDesk log;
  private final WarmRestart warm;
  private final Checkpoint checkpoint;
  private final LiveQueries queries;
  private final Takeover takeover;
  private final Outlook outlook;
  private final Solitude solitude;
  private final VerdictPublisher publisher;
  private final HttpApi api;
  private final HealthApi health;
  private final Ingresses ingresses;
  private final ProtocolPorts protocols;
  private volatile @Nullable GossipLoop gossip;
  private volatile @Nullable ViewKeeper keeper;
  private final Promise<Void> inView = Promise.promise();
  private volatile @Nullable NodeInfo info;
  private volatile boolean rejoining;
  private volatile boolean impaired = true;

  /**
   * Creates a node; opens nothing.
   *
   * @param config all settings, already checked
   * @param version for metrics
   */
  public PhialNode(NodeConfig config, String version) {
    this.config = config;
    this.id = config.node().id();
    this.metrics = new Metrics(version, id);
    MeterRegistry meters = metrics.registry();
    int shards = config.node().eventLoops();
    this.vertx = NodeVertx.open(config);
    this.problems = new ClusterProblems(meters);
    this.seedNames = new SeedNames(config.cluster().join(), InetAddress::getAllByName);
    this.cluster =
        ClusterLink.of(config, () -> heard().incarnation(), this::isKnown, vertx, meters);
    Desk.Links links = new Desk.Links(cluster.store(), cluster.bus());
    this.router = new SlotRouter(id);
    this.journal = new EventJournal(config.events().capacity());
    this.log =
        new EventDesk(
            vertx,
            new EventDesk.Parts(id, links, journal, this::shared, router, meters),
            config.events());
    this.publisher = new VerdictPublisher(router, links, this::decided, meters);
    this.clients =
        new Clients(
            shards,
            CoreOptions.shard(config.clients()),
            new ClientShard.Bounds(
                config.protocols().payloads().clientsMax(), config.clients().queueMax()),
            publisher,
            meters);
    this.forwarder = new Forwarder(id, this::sendFrame, this::soon, meters);
    RandomGenerator random = new SplittableRandom(new SecureRandom().nextLong());
    this.desk = new Desk(config.clients(), clients, router, links, forwarder, strangers, random);
    this.relay = new Relay(clients, router, desk, strangers, this::sendFrame, meters);
    this.checkpoint = new Checkpoint(clients, links.store(), id);
    this.warm =
        new WarmRestart(
            new WarmRestart.Parts(id, vertx, clients, links.store(), this::snapshot, meters),
            config.node().dataDir(),
            config.clients().max());
    this.queries =
        new LiveQueries(
            vertx,
            router,
            clients,
            links,
            new LiveQueries.Nodes(
                this::snapshot,
                this::shared,
                warm::memory,
                () -> problems.present(System.nanoTime())));
    this.takeover =
        new Takeover(
            (millis, task) -> vertx.setTimer(millis, timer -> task.run()),
            new Takeover.Scope(clients, router, links.store(), publisher),
            config.cluster().takeoverSpread());
    this.api = new HttpApi(vertx, config.node().bind(), config.http(), queries, journal, metrics);
    this.health =
        new HealthApi(vertx, config.node().bind(), config.health().port(), queries, metrics);
    Sockets sockets = Sockets.of(vertx, config.protocols().sockets(), meters);
    api.sockets(sockets);
    this.ingresses = new Ingresses(vertx, config, sockets, desk, meters);
    SlotBeats slots = new SlotBeats(clients, router, desk);
    int payloadBytesMax = config.protocols().payloads().bytesMax();
    int forwardsMax = config.http().forwardsMax();
    api.others(new HttpBeats(vertx, slots, payloadBytesMax, forwardsMax, meters)::take);
    this.protocols =
        new ProtocolPorts(
            vertx,
            config,
            ingresses,
            new ProtocolPorts.Desks(desk, slots, new ClusterStatus(journal, queries)),
            links.bus(),
            () -> queries.peers(),
            meters);
    clients.watchLoad(config.clients().busyMax());
    clients.meter(meters);
    desk.meter(meters);
    this.outlook = new Outlook(id, clients);
    this.solitude = new Solitude(id, clients, cluster.store()::members, this::heard);
  }

  @Override
  public EventJournal events() {
    return journal;
  }

  @Override
  public NodeInfo info() {
    NodeInfo own = info;
    if (own == null) {
      throw new IllegalStateException("node must be started");
    }
    return own;
  }

  @Override
  public Future<Void> start() {
    desk.serve();
    queries.serve();
    protocols.serve();
    log.listen(
        config.webhooks(),
        new SplittableRandom(new SecureRandom().nextLong()),
        (node, event) -> desk.claims().onDoubt(node, event, e -> decided(e, false, false)));
    log.repairFrom(new ClusterStatus(journal, queries), config.clients().max());
    cluster.bus().listen(WARM, from -> takeover.again());
    clients.all().forEach(shard -> shard.offer((c, at) -> c.shard().impaired(true, at)));
    return warm.load()
        .compose(memory -> Future.all(clients.all().stream().map(vertx::deployVerticle).toList()))
        .compose(
            deployed ->
                Future.all(
                    Ingresses.opening("http.port", config.http().port(), api.start()),
                    ingresses.start(loops()),
                    Ingresses.opening("health.port", config.health().port(), health.start()),
                    protocols.start()))
        .compose(bound -> startGossip(self(bound.resultAt(0), bound.resultAt(1))))
        .compose(self -> discover().map(self))
        .compose(self -> cluster.store().start().map(self))
        .compose(self -> requireGossip().confirmId().map(self))
        .compose(self -> warm.revive().onSuccess(this::tellRevived).map(self))
        .compose(this::join);
  }

  private List<Context> loops() {
    return clients.all().stream().map(ClientShard::loop).toList();
  }

  private void tellRevived(boolean revived) {
    if (revived) {
      cluster.bus().publish(WARM, Buffer.buffer(id));
    }
  }

  private NodeInfo self(int httpPort, Ingresses.Ports ports) {
    String host = config.node().advertise();
    NodeInfo own =
        new NodeInfo(
            id,
            config.node().zone(),
            new Endpoint(host, config.gossip().port()),
            new Endpoint(host, ports.tcp()),
            new Endpoint(host, ports.udp()),
            new Endpoint(host, httpPort),
            config.node().capacity());
    info = own;
    return own;
  }

  private Future<NodeInfo> startGossip(NodeInfo self) {
    GossipLoop.Setup setup =
        new GossipLoop.Setup(
            CoreOptions.member(config.members()),
            self,
            config.node().bind(),
            config.cluster().name(),
            config.gossip(),
            cluster.keys(),
            new SplittableRandom(new SecureRandom().nextLong()),
            problems,
            metrics.registry());
    // A clock that was set back must not make this start look older than the last one.
    long incarnation =
        Math.max(
            TimeUnit.MILLISECONDS.toSeconds(System.currentTimeMillis()),
            warm.memory().incarnation() + 1);
    GossipLoop loop = new GossipLoop(setup, incarnation, new GossipListener());
    gossip = loop;
    return Ingresses.opening("gossip.port", config.gossip().port(), vertx.deployVerticle(loop))
        .map(self);
  }

  /** Looks for the others first: whoever cannot talk to them must not share their store. */
  private Future<Void> discover() {
    GossipLoop loop = requireGossip();
    SeedAddresses seeds = new SeedAddresses(vertx, seedNames, remembered());
    Future<Void> found = loop.discover(seeds.known(), seeds.hasNames());
    seeds.follow(loop::seeds);
    return found;
  }

  private Future<Void> join(NodeInfo self) {
    ViewKeeper views =
        new ViewKeeper(router, cluster.store(), this::shared, this::onView, System::nanoTime);
    keeper = views;
    requireGossip().join();
    ApartCheck apart =
        new ApartCheck(id, this::toJoin, cluster.store()::memberIds, problems, System.nanoTime());
    vertx.setPeriodic(SWEEP_MILLIS, timer -> sweep(apart, System.nanoTime()));
    checkpoint.start(vertx, config.cluster().checkpoint());
    warm.start(config.cluster().checkpoint().toMillis());
    solitude.start(vertx);
    return vertx.deployVerticle(views).compose(deployed -> inView.future());
  }

  private List<Endpoint> toJoin() {
    List<Endpoint> all = new ArrayList<>(requireGossip().otherSeeds());
    all.addAll(seedNames.unresolved());
    return all;
  }

  private void soon(Runnable flush) {
    vertx.setTimer(FLUSH_MILLIS, timer -> flush.run());
  }

  private void sweep(ApartCheck apart, long nowNanos) {
    apart.look(heard(), nowNanos);
    strangers.sweep(nowNanos);
    desk.sweep(nowNanos);
  }

  /** Those that this node knew when it stopped. */
  private List<Endpoint> remembered() {
    if (isEmbedded()) {
      return List.of();
    }
    return warm.memory().nodes().stream()
        .filter(row -> !row.node().id().equals(id))
        .limit(REMEMBERED_SEEDS_MAX)
        .map(row -> row.node().gossip())
        .toList();
  }

  private void onView(@Nullable View previous, View next) {
    takeover.onView(previous, next);
    if (next.nodes().stream().anyMatch(node -> node.id().equals(id))) {
      inView.tryComplete();
    }
  }

  @Override
  public Future<Void> stop() {
    ViewKeeper views = keeper;
    GossipLoop loop = gossip;
    protocols.drain();
    return warm.saveAll()
        .compose(saved -> checkpoint.writeAll())
        .compose(written -> vertx.timer(RECORDS_SETTLE_MILLIS, TimeUnit.MILLISECONDS))
        .eventually(() -> views == null ? Future.succeededFuture() : views.drain())
        .eventually(
            () -> {
              // From here on this node judges nobody: closing sockets must not look like dying
              // clients.
              takeover.forgetAll();
              return views == null
                  ? Future.succeededFuture()
                  : vertx.undeploy(views.deploymentID());
            })
        .eventually(ingresses::stop)
        .eventually(protocols::stop)
        .eventually(() -> loop == null ? Future.succeededFuture() : loop.leave())
        .eventually(api::stop)
        .eventually(health::stop)
        .eventually(cluster.store()::stop)
        .eventually(vertx::close)
        .onComplete(done -> metrics.close())
        .mapEmpty();
  }

  /** True when the clients of a slot are judged here by the view in force. */
  boolean isOwnerOf(int slot) {
    return router.isMine(slot);
  }

  /** Forgets every client without a verdict, as after this node's own death. */
  void forgetClients() {
    takeover.forgetAll();
  }

  /** The ports of the protocols beside TCP and datagrams, once started. */
  ProtocolPorts.Ports ports() {
    return protocols.ports();
  }

  private GossipLoop.Snapshot snapshot() {
    GossipLoop loop = gossip;
    return loop == null ? GossipLoop.Snapshot.NONE : solitude.seen(loop.snapshot());
  }

  private boolean isKnown(Endpoint gossipOfOther) {
    GossipLoop loop = gossip;
    return loop != null && loop.isKnown(gossipOfOther);
  }

  private GossipLoop.Snapshot heard() {
    GossipLoop loop = gossip;
    return loop == null ? GossipLoop.Snapshot.NONE : loop.snapshot();
  }

  /** Those with whom this node shares view and clients; without a store only itself. */
  private GossipLoop.Snapshot shared() {
    return isEmbedded() ? snapshot().alone(id) : snapshot();
  }

  private boolean isEmbedded() {
    return config.cluster().view() == ViewKind.EMBEDDED;
  }

  private GossipLoop requireGossip() {
    GossipLoop loop = gossip;
    if (loop == null) {
      throw new IllegalStateException("gossip must be started");
    }
    return loop;
  }

  private void sendFrame(Endpoint to, Frame frame) {
    requireGossip().send(to, frame);
  }

  /** A verdict about a client that this node decided. */
  private void decided(VerdictEvent event, boolean outOfSight, boolean handover) {
    TransitionLog.log(event);
    if (!handover) {
      // The clients of a dead node would push everything else out of the log, and twice.
      log.offer(event, outOfSight);
    }
  }

  private final class GossipListener implements GossipLoop.Listener {
    @Override
    public void onMemberEvent(MemberEvent event) {
      if (event.node().id().equals(id) && event.from() == MemberState.DEAD) {
        onOwnDeath(event);
        return;
      }
      VerdictEvent verdict = VerdictEvent.of(event, System.currentTimeMillis());
      TransitionLog.log(verdict);
      log.onNodeVerdict(verdict);
      if (event.to() == MemberState.DEAD) {
        cluster.store().memberDead(event.node().id(), event.incarnation());
      }
      ViewKeeper views = keeper;
      if (views != null) {
        views.wake();
      }
    }

    // The others hold this node for dead and judge its clients by now; what it knows is stale.
    private void onOwnDeath(MemberEvent event) {
      LOG.warn("this node was declared dead and returns incarnation={}", event.incarnation());
      if (isEmbedded()) {
        // Nobody else took its clients over.
        return;
      }
      rejoining = true;
      judgeOrWait();
      router.outdate();
      forgetClients();
      log.onOwnDeath();
      cluster
          .store()
          .rejoin()
          .onFailure(e -> LOG.error("rejoining the cluster store failed", e))
          .onSuccess(joined -> LOG.info("cluster store joined afresh"))
          .onComplete(done -> endRejoin());
    }

    private void endRejoin() {
      rejoining = false;
      judgeOrWait();
      ViewKeeper views = keeper;
      if (views != null) {
        views.reload();
      }
    }

    @Override
    public void onSnapshot(GossipLoop.Snapshot now) {
      judgeOrWait();
      GossipLoop.Snapshot company = isEmbedded() ? now.alone(id) : solitude.seen(now);
      outlook.onSnapshot(company);
      forwarder.reachable(idsOf(company, Set.of(MemberState.ALIVE, MemberState.SUSPECT)));
      publisher.present(
          idsOf(company, Set.of(MemberState.ALIVE, MemberState.SUSPECT, MemberState.UNREACHABLE)));
    }

    private static Set<String> idsOf(GossipLoop.Snapshot now, Set<MemberState> states) {
      return now.members().stream()
          .filter(member -> states.contains(member.state()))
          .map(member -> member.node().id())
          .collect(Collectors.toSet());
    }

    // While the store is joined afresh nobody can say whether a client whose connection ended here
    // is at home elsewhere by now.
    private synchronized void judgeOrWait() {
      boolean value = snapshot().impaired() || rejoining;
      if (value != impaired) {
        impaired = value;
        clients.all().forEach(shard -> shard.command((c, at) -> c.shard().impaired(value, at)));
      }
    }

    @Override
    public void onOtherFrame(Endpoint from, Frame frame) {
      relay.onFrame(from, frame);
    }
  }
}
