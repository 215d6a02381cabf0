package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;
import static io.phial.chaos.simulator.Scheduler.SECOND;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.phial.Verdict;
import io.phial.chaos.checker.Receivers;
import io.phial.core.owner.Owner;
import io.phial.core.owner.Takeover;
import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.shard.Shard;
import io.phial.core.shard.ShardOptions;
import io.phial.membership.gossip.GossipProtocol;
import io.phial.membership.gossip.PeerEvent;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.PhialNode;
import io.phial.node.admin.AvailabilityQuery;
import io.phial.node.admin.Mutes;
import io.phial.node.availability.UptimeRecorder;
import io.phial.node.config.ConfigException;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.NodeConfig;
import io.phial.node.eventloop.Loop;
import io.phial.node.events.EventService;
import io.phial.node.events.VerdictEvent;
import io.phial.node.ingress.ClientProfiles;
import io.phial.node.ingress.udp.ClientKeys;
import io.phial.node.ingress.udp.DatagramHandler;
import io.phial.node.ingress.udp.SessionIssuer;
import io.phial.node.ingress.udp.UdpIngress;
import io.phial.node.ingress.udp.UdpIngressOptions;
import io.phial.node.owner.ClientStore;
import io.phial.node.owner.Shards;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.routing.Routing;
import io.phial.node.sockets.AdmissionBacklog;
import io.phial.node.view.SlotOwners;
import io.phial.node.view.ViewCoordinator;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One node from its start to its end. It connects the real membership, view coordinator, routing
 * and shards as {@code PhialNode} and {@code MembershipEventHandler} do.
 */
final class SimProcess {
  private static final int SHARDS = 2;

  /** The checker expects every client in the final list, however long the run. */
  private static final long RETENTION_NANOS = Long.MAX_VALUE / 8;

  /** A fifth of the real ticks, to save time. */
  private static final long TICK_NANOS = 5 * ShardOptions.TICK_NANOS;

  /** Small enough that no client is traced from its start. */
  private static final long HEAP_BYTES = 64 << 20;

  private static final Map<String, NodeConfig> CONFIGS = new ConcurrentHashMap<>();

  final SimCheck run;
  final SimCluster cluster;
  final SimNode node;
  final String id;
  final long birth;
  final SplittableRandom random;
  final Inbox inbox;
  final SimUdpSocket datagrams;
  final SimViewStore store;
  final SimDisk disk;
  final SimBus bus;
  final ReplicatedStore replicatedStore;
  final ClientStore clients;
  final Mutes mutes;
  final SimEvents events;
  final Routing routing;
  final SimExpectations expectations;
  final SimAlerts alerts;
  final SimProbes probes;
  final AvailabilityQuery availability;
  private final UptimeRecorder uptime;
  final Shards shards;
  private final UdpIngress udp;
  final Set<SimConnection> connections = new LinkedHashSet<>();

  /** How many times longer its work takes than at full speed; 0 if it takes no time. */
  double slowdown;

  /** Only the HTTP port is still open. */
  boolean hasClosedPorts;

  private final long clockOffsetNanos;
  private final SlotOwners slots;
  private final SimBrokerConnector connector;
  private final ViewCoordinator views;
  private final Inbox.Source viewLoop;
  private boolean isInMinority;
  private boolean isCatchingUp;
  private final List<PeerEvent> memberEvents = new ArrayList<>();
  private GossipLoop.Snapshot heard = GossipLoop.Snapshot.NONE;
  private GossipLoop.Snapshot gossip = GossipLoop.Snapshot.NONE;
  private long gossipNanos;
  private long pausingVersion;
  private boolean isRejoining;
  private boolean isPaused = true;

  /** Starts a node. */
  SimProcess(SimCheck run, SimNode node, SimDisk disk) {
    this.run = run;
    this.cluster = run.cluster;
    this.node = node;
    this.disk = disk;
    id = node.id;
    birth = cluster.wallSeconds();
    random = cluster.random.split();
    clockOffsetNanos = node.clockOffsetNanos;
    inbox = new Inbox(cluster.time);
    slowdown = run.slowdown;
    viewLoop = inbox.source();
    store = new SimViewStore(this);
    bus = new SimBus(this);
    slots = new SlotOwners(id);
    SimReplication ports = new SimReplication(this);
    replicatedStore = ports.replicatedStore;
    events = new SimEvents(this, slots);
    clients = new ClientStore(replicatedStore, RETENTION_NANOS, ports, store, this::withTakeover);
    mutes = new Mutes(replicatedStore);
    NodeConfig config = config();
    MeterRegistry meters = new CompositeMeterRegistry();
    List<Loop> loops = Stream.<Loop>generate(() -> new SimLoop(this)).limit(SHARDS).toList();
    var machine = new Shards.Machine(loops, random.split(), HEAP_BYTES);
    shards = new Shards(config, shardOptions(), machine, new SimShardOutputs(this), meters);
    routing =
        new Routing(
            id,
            new SimLoop(this),
            new SimStreams(this),
            new AdmissionBacklog(),
            shards,
            clients,
            meters);
    var profiles = new ClientProfiles(config, meters, random.split()::nextInt);
    var issuer =
        new SessionIssuer(
            new ClientKeys(() -> SimShardOutputs.SECRET, 0, () -> true), true, routing, profiles);
    udp = new UdpIngress(new UdpIngressOptions("", 0, 0, 0), issuer, routing, meters);
    DatagramHandler handler = udp.newHandler(loops.get(0));
    datagrams = new SimUdpSocket(this, handler);
    handler.bound(datagrams);
    eachOwner((owner, now) -> owner.impaired(true, now));
    shards.start();
    routing.start();
    expectations = new SimExpectations(this);
    views = new ViewCoordinator(slots, store, this::gossip, new ViewListener(), this::clock);
    alerts = new SimAlerts(this);
    probes = new SimProbes(this);
    uptime = new UptimeRecorder(replicatedStore, id, shards::takeBlindTimes);
    SimHistory past = new SimHistory(disk);
    availability =
        new AvailabilityQuery(
            past, uptime, expectations.table, clients.jobs()::contains, alerts::compute);
    long seenAtMillis = disk.seenAtMillis;
    connector = new SimBrokerConnector(this);
    followReplication();
    replicatedStore
        .load()
        .onSuccess(loaded -> {
          expectations.start();
          inbox.every(SECOND, this::followReplication);
        })
        .compose(loaded -> past.latest(UptimeRecorder.KIND, id, Integer.MAX_VALUE))
        .onSuccess(rows -> uptime.onPrevious(rows, seenAtMillis))
        .compose(loaded -> alerts.load())
        .compose(loaded -> store.start())
        .compose(joined -> replicatedStore.compareWallClocks())
        .onSuccess(compared -> join());
  }

  private static NodeConfig config(String id) {
    String receivers = String.join(",", Receivers.at("http://receiver"));
    try {
      return ConfigLoader.load(
              null, Map.of("PHIAL_ALERTS_RECEIVERS", receivers), Map.of("node.id", id))
          .config();
    } catch (ConfigException e) {
      throw new IllegalStateException("the simulator's settings are not valid", e);
    }
  }

  NodeConfig config() {
    return CONFIGS.computeIfAbsent(id, SimProcess::config);
  }

  private static ShardOptions shardOptions() {
    ShardOptions options = ShardOptions.defaults();
    return new ShardOptions(
        50_000,
        TICK_NANOS,
        options.stallNanos(),
        options.suspectPhi(),
        options.deadPhi(),
        options.graceIntervals(),
        options.graceNanosMin(),
        options.reconnectGraceNanos(),
        options.learnIntervalNanosMax(),
        RETENTION_NANOS,
        options.profiles(),
        options.silenceNanosMax());
  }

  /** Charges the processor for some pieces of work. */
  void spend(CpuCosts work, double count) {
    inbox.spend((long) (work.nanos * count * slowdown));
  }

  private void followReplication() {
    if (replicatedStore.mayHaveBeenReplaced()) {
      eachOwner((owner, now) -> owner.shard().blind().onRejoining(now));
    }
    boolean isBehind = replicatedStore.isCatchingUp();
    if (isBehind != isCatchingUp) {
      isCatchingUp = isBehind;
      log(isBehind ? "may lack facts" : "has caught up");
      eachOwner((owner, now) -> owner.shard().blind().catchingUp(isBehind, now));
    }
  }

  private void withTakeover(ObjLongConsumer<Takeover> task) {
    routing.withTakeover(task);
  }

  private boolean offerToOwner(String client, EventService.Owners.Task task) {
    return shards.ofId(client).offer((shard, now) -> task.run(shard.owner(), shard.health(), now));
  }

  private void join() {
    replicatedStore.start(id);
    events.service.start(this::offerToOwner);
    node.start(birth);
    alerts.start();
    uptime.start();
    probes.start();
    store.onViewHint(views::read);
    inbox.every(ViewCoordinator.STEP_MILLIS * MILLI, views::step);
  }

  /** Returns the monotonic time. It does not drift, because the checker times jobs exactly. */
  long clock() {
    return clockOffsetNanos + inbox.now();
  }

  /** Returns the time of day that this node goes by. */
  long epochMillis() {
    return replicatedStore.epochMillis();
  }

  /** Reads this node's wall clock. */
  long ownEpochMillis() {
    return run.epochMillis() + run.clockStepMillis(node);
  }

  GossipLoop.Snapshot gossip() {
    return gossip;
  }

  void log(String line) {
    run.log(id + " " + line);
  }

  boolean owns(int slot) {
    return slots.isMine(slot) && !slots.isOutdated();
  }

  /** Whether the node reaches the clients' side, where the broker and the receivers are too. */
  boolean reachesClients() {
    return !run.cutOffNodes().contains(node.index);
  }

  void eachOwner(ObjLongConsumer<Owner> task) {
    shards.command((shard, now) -> task.accept(shard.owner(), now));
  }

  /** Sends a report, and handles the reply in turn with the other input of a socket. */
  void request(Report report, Inbox.Source socket, Consumer<Reply> handler) {
    routing.request(report).onSuccess(reply -> socket.post(() -> handler.accept(reply)));
  }

  private final class ViewListener implements ViewCoordinator.Listener {
    @Override
    public void onView(@Nullable View previous, View next) {
      log("adopts " + next + (slots.isOwnSide() ? " without the store" : ""));
      routing.onView(next);
      clients.onView(previous == null, slots.isStoreNew());
    }

    @Override
    public void onOutdated() {
      log("gives up its own view");
      routing.onOwnDeath();
    }

    @Override
    public Map<String, Long> peerEpochs() {
      return routing.peerEpochs();
    }
  }

  void onMemberEvent(PeerEvent event) {
    memberEvents.add(event);
  }

  /** Passes on what gossip knows, after a change and once a second. */
  void afterGossip() {
    GossipProtocol members = node.membership;
    if (memberEvents.isEmpty()
        && members.pausingVersion() == pausingVersion
        && members.isImpaired() == heard.impaired()
        && members.hasMajority() == heard.majority()
        && cluster.time.now() - gossipNanos < GossipLoop.SNAPSHOT_NANOS) {
      return;
    }
    gossipNanos = cluster.time.now();
    pausingVersion = members.pausingVersion();
    heard =
        new GossipLoop.Snapshot(
            members.members(node.clock()),
            members.isImpaired(),
            members.hasMajority(),
            members.incarnation());
    gossip = replicatedStore.nodes().withMajority(heard, store.memberIds());
    memberEvents.forEach(this::handle);
    memberEvents.clear();
    pauseOrResume();
    trackPartitions();
    routing.onMembers(gossip.members());
  }

  private void handle(PeerEvent event) {
    if (event.node().id().equals(id) && event.from() == PeerState.DEAD) {
      onOwnDeath();
      return;
    }
    events.service.onNodeVerdict(VerdictEvent.of(event, epochMillis()));
    if (event.to() == PeerState.DEAD) {
      store.memberDead(event.node().id(), event.incarnation());
    }
    viewLoop.post(views::step);
  }

  private void onOwnDeath() {
    isRejoining = true;
    pauseOrResume();
    slots.outdate();
    routing.onOwnDeath();
    events.service.onOwnDeath();
    store
        .rejoin()
        .onSuccess(joined -> {
          isRejoining = false;
          pauseOrResume();
          viewLoop.post(views::read);
        });
  }

  private void pauseOrResume() {
    boolean pause = gossip.impaired() || isRejoining;
    if (pause != isPaused) {
      isPaused = pause;
      log(pause ? "pauses its verdicts" : "resumes its verdicts");
      eachOwner((owner, now) -> owner.impaired(pause, now));
    }
  }

  private void trackPartitions() {
    Set<String> away = gossip.away();
    eachOwner((owner, now) -> owner.shard().nodesAway(away));
    boolean isMinority = !gossip.majority();
    if (isMinority != isInMinority) {
      isInMinority = isMinority;
      log(isMinority ? "is in a minority" : "reaches a majority");
      eachOwner((owner, now) -> owner.shard().blind().minority(isMinority, now));
    }
  }

  boolean isPartial(boolean mayBePartitioned) {
    return slots.isPartial(gossip, mayBePartitioned);
  }

  /** Whether this node works with exactly these nodes, and has all its clients. */
  boolean isWhole(List<String> nodes) {
    View view = slots.view();
    return view != null
        && view.nodes().stream().map(NodeInfo::id).toList().equals(nodes)
        && !isPaused
        && !isPartial(false)
        && store.isUsable()
        && store.members() == nodes.size()
        && replicatedStore.nodes().isCaughtUp()
        && !routing.isRefusing()
        && routing.isLoaded();
  }

  /** Asks a client's owner, as the API does. Returns null if it does not list the client. */
  @Nullable Verdict lookUp(String client) {
    int slot = Slots.slotOf(client);
    NodeInfo info = slots.ownerOf(slot);
    SimProcess owner = info == null ? null : reach(info.id());
    if (owner == null) {
      return null;
    }
    Shard shard = owner.shards.ofSlot(slot).shard();
    int row = shard.rowOf(client);
    return row == Shard.NONE ? null : shard.verdict(row);
  }

  /** Returns the nodes that the API asks, including this one. */
  Set<String> nodesAsked() {
    return gossip.ids(PeerState.ALIVE, PeerState.SUSPECT);
  }

  /** Returns a node's process if it answers this one, or null. */
  @Nullable SimProcess reach(String other) {
    SimProcess process = run.process(other);
    boolean answers =
        process != null
            && process.inbox.isRunning()
            && !cluster.network.isBlocked(node, process.node);
    return answers ? process : null;
  }

  /** Like SIGSTOP. */
  void freeze() {
    log("stands still");
    inbox.freeze();
    node.pause();
  }

  /** Like SIGCONT. Gossip, too, reads its sockets at some time among the others. */
  void thaw() {
    log("continues");
    long withinNanos = (random.nextBoolean() ? 20 : 400) * MILLI;
    inbox.thaw(random, withinNanos);
    int paused = node.generation;
    inbox.later(random.nextLong(withinNanos), () -> node.resume(paused));
  }

  /** Like SIGKILL. */
  void kill() {
    node.kill();
    end();
  }

  private void end() {
    inbox.end();
    connector.close();
    List.copyOf(connections).forEach(SimConnection::reset);
  }

  /** Like SIGTERM. Completes when the process has ended. */
  Future<Void> stop() {
    if (!node.up) {
      end(); // it has not joined yet
      return Future.succeededFuture();
    }
    replicatedStore.beginToStop();
    uptime.stop();
    Future<?> alertsSaved = alerts.stop();
    udp.drain();

    Promise<Void> drained = Promise.promise();
    viewLoop.later(PhialNode.DRAIN_NOTICE_MILLIS * MILLI, () -> views.drain(drained));
    return drained
        .future()
        .compose(done -> alertsSaved)
        .compose(done -> timer(MILLI))
        .compose(done -> {
          probes.prober.stop();

          routing.releaseAll();
          hasClosedPorts = true;
          List.copyOf(connections).forEach(SimConnection::release);
          return views.stop();
        })
        .compose(done -> routing.stop())
        .compose(done -> timer(MILLI).compose(released -> clients.whenTimingsShared()))
        .compose(done -> replicatedStore.leave())
        .compose(done -> {
          node.leave();
          return timer(100 * MILLI);
        })
        .compose(done -> store.stop())
        .compose(done -> Future.any(clients.whenSaved().otherwiseEmpty(), timer(3 * SECOND)))
        .onSuccess(done -> end())
        .mapEmpty();
  }

  private Future<Void> timer(long nanos) {
    Promise<Void> done = Promise.promise();
    inbox.later(nanos, done::complete);
    return done.future();
  }
}
