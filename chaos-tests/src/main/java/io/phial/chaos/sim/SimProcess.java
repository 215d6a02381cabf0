package io.phial.chaos.sim;

import static io.phial.chaos.sim.Scheduler.MILLI;
import static io.phial.chaos.sim.Scheduler.SECOND;

import io.phial.Verdict;
import io.phial.core.blind.ServiceCounts;
import io.phial.core.owner.Owner;
import io.phial.core.owner.Takeover;
import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.shard.Shard;
import io.phial.membership.MemberState;
import io.phial.membership.gossip.GossipProtocol;
import io.phial.membership.gossip.PeerEvent;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.events.EventService;
import io.phial.node.events.UptimeRecorder;
import io.phial.node.events.VerdictEvent;
import io.phial.node.expect.AvailabilityQuery;
import io.phial.node.expect.Mutes;
import io.phial.node.memory.Memory;
import io.phial.node.owner.ClientStore;
import io.phial.node.view.SlotOwners;
import io.phial.node.view.ViewCoordinator;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One node from its start to its end. It connects the real membership, view coordinator, router and
 * owners as {@code PhialNode} and {@code MembershipEventHandler} do.
 */
final class SimProcess {
  static final int SHARDS = 2;

  final SimCheck run;
  final SimCluster cluster;
  final SimNode node;
  final String id;
  final long birth;
  final SplittableRandom random;
  final Inbox inbox;
  final Inbox.Source datagrams;
  final SimStore store;
  final SimDisk disk;
  final SimBus bus;
  final Memory memory;
  final ClientStore clients;
  final Mutes mutes;
  final SimEvents events;
  final SimRouting routing;
  final SimExpectations expectations;
  final SimAlerts alerts;
  final SimProbes probes;
  final AvailabilityQuery availability;
  private final UptimeRecorder uptime;
  final List<SimShard> shards;
  final Set<SimConnection> connections = new LinkedHashSet<>();

  /** From the start of a graceful stop, datagram clients are sent elsewhere. */
  boolean isDraining;

  /** Only the HTTP port is still open. */
  boolean hasClosedPorts;

  private final long clockOffsetNanos;
  private final SlotOwners slots;
  private final SimConnector connector;
  private final ViewCoordinator views;
  private final Inbox.Source viewLoop;
  final ServiceCounts services = ServiceCounts.ofOneThread();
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
    datagrams = inbox.source();
    viewLoop = inbox.source();
    store = new SimStore(this);
    bus = new SimBus(this);
    slots = new SlotOwners(id);
    SimMemory ports = new SimMemory(this);
    memory = ports.memory;
    events = new SimEvents(this, slots);
    clients = new ClientStore(memory, SimShard.RETENTION_NANOS, ports, store, this::withTakeover);
    mutes = new Mutes(memory);
    routing = new SimRouting(this);
    shards = Stream.generate(() -> new SimShard(this)).limit(SHARDS).toList();
    expectations = new SimExpectations(this);
    views = new ViewCoordinator(slots, store, this::gossip, this::onView, this::clock);
    alerts = new SimAlerts(this);
    probes = new SimProbes(this);
    uptime =
        new UptimeRecorder(
            memory, id, () -> shards.stream().flatMap(it -> it.takeBlindTimes().stream()).toList());
    SimPast past = new SimPast(disk);
    availability =
        new AvailabilityQuery(
            past, uptime, expectations.table, clients.jobs()::contains, alerts::compute);
    long seenAtMillis = disk.seenAtMillis;
    connector = new SimConnector(this);
    followMemory();
    memory
        .load()
        .onSuccess(
            loaded -> {
              expectations.start();
              inbox.every(SECOND, this::followMemory);
            })
        .compose(loaded -> past.latest(UptimeRecorder.KIND, id, Integer.MAX_VALUE))
        .onSuccess(rows -> uptime.onPrevious(rows, seenAtMillis))
        .compose(loaded -> alerts.load())
        .compose(loaded -> store.start())
        .onSuccess(joined -> join());
  }

  private void followMemory() {
    if (memory.mayHaveBeenReplaced()) {
      eachOwner((owner, now) -> owner.shard().blind().onRejoining(now));
    }
    boolean isBehind = memory.isCatchingUp();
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
    shardOf(Slots.slotOf(client)).offer(task);
    return true;
  }

  private void join() {
    memory.start(id);
    events.service.start(this::offerToOwner);
    node.start(birth);
    alerts.start();
    uptime.start();
    probes.start();
    store.onViewHint(views::read);
    inbox.every(250 * MILLI, views::step);
  }

  /** Returns the monotonic time. It does not drift, because the checker times jobs exactly. */
  long clock() {
    return clockOffsetNanos + cluster.time.now();
  }

  /** Returns the time of day that this node goes by. */
  long epochMillis() {
    return memory.epochMillis();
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

  SimShard shardOf(int slot) {
    return shards.get(slot % SHARDS);
  }

  void eachOwner(ObjLongConsumer<Owner> task) {
    shards.forEach(shard -> shard.run(task));
  }

  private void onView(@Nullable View previous, View next) {
    log("adopts " + next + (slots.isOwnSide() ? " without the store" : ""));
    routing.onView(next);
    clients.onView(previous == null, slots.isStoreNew());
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
        && cluster.time.now() - gossipNanos < SECOND) {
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
    gossip = memory.nodes().withMajority(heard, store.memberIds());
    memberEvents.forEach(this::handle);
    memberEvents.clear();
    pauseOrResume();
    trackPartitions();
    routing.router.onMembers(gossip.members(), clock());
  }

  private void handle(PeerEvent event) {
    if (event.node().id().equals(id) && event.from() == MemberState.DEAD) {
      onOwnDeath();
      return;
    }
    events.service.onNodeVerdict(VerdictEvent.of(event, epochMillis()));
    if (event.to() == MemberState.DEAD) {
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
        .onSuccess(
            joined -> {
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
    int away = gossip.ids(MemberState.UNREACHABLE, MemberState.DEAD).size();
    eachOwner((owner, now) -> owner.shard().blind().nodesAway(away));
    boolean isMinority = !gossip.majority();
    if (isMinority != isInMinority) {
      isInMinority = isMinority;
      log(isMinority ? "is in a minority" : "reaches a majority");
      eachOwner((owner, now) -> owner.shard().blind().minority(isMinority, now));
    }
  }

  boolean isPartial(boolean isOutOfSight) {
    return slots.isPartial(gossip, isOutOfSight);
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
        && memory.nodes().isCaughtUp()
        && !routing.router.isRefusing(clock())
        && routing.takeover.isIdle();
  }

  /** Asks a client's owner, as the API does. Returns null if it does not list the client. */
  @Nullable Verdict lookUp(String client) {
    int slot = Slots.slotOf(client);
    NodeInfo info = slots.ownerOf(slot);
    SimProcess owner = info == null ? null : reach(info.id());
    if (owner == null) {
      return null;
    }
    Shard shard = owner.shardOf(slot).owner.shard();
    int row = shard.rowOf(client);
    return row == Shard.NONE ? null : shard.verdict(row);
  }

  /** Returns the nodes that the API asks, including this one. */
  Set<String> nodesAsked() {
    return gossip.ids(MemberState.ALIVE, MemberState.SUSPECT);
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
    memory.beginToStop();
    uptime.stop();
    Future<?> alertsSaved = alerts.stop();
    isDraining = true;

    Promise<Void> drained = Promise.promise();
    viewLoop.later(300 * MILLI, () -> views.drain(drained));
    return drained
        .future()
        .compose(done -> alertsSaved)
        .compose(done -> timer(MILLI))
        .compose(
            done -> {
              probes.prober.stop();

              routing.takeover.releaseAll();
              hasClosedPorts = true;
              List.copyOf(connections).forEach(SimConnection::release);
              return views.stop();
            })
        .compose(done -> whenAnswered(cluster.time.now() + 2 * SECOND))
        .compose(done -> timer(MILLI).compose(released -> clients.whenTimingsShared()))
        .compose(done -> memory.leave())
        .compose(
            done -> {
              node.leave();
              return timer(100 * MILLI);
            })
        .compose(done -> store.stop())
        .compose(done -> Future.any(clients.whenSaved(), timer(3 * SECOND)))
        .onSuccess(done -> end())
        .mapEmpty();
  }

  private Future<Void> whenAnswered(long endNanos) {
    return routing.router.requestsWaiting() == 0 || cluster.time.now() >= endNanos
        ? Future.succeededFuture()
        : timer(20 * MILLI).compose(done -> whenAnswered(endNanos));
  }

  private Future<Void> timer(long nanos) {
    Promise<Void> done = Promise.promise();
    inbox.later(nanos, done::complete);
    return done.future();
  }
}
