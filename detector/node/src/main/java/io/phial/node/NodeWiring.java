package io.phial.node;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.alert.HealthSurvey;
import io.phial.core.alert.NodeProblem;
import io.phial.core.alert.NodeProblem.Cause;
import io.phial.core.placement.View;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.ServiceState;
import io.phial.core.replication.Row;
import io.phial.core.report.Message;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.net.GossipLoop;
import io.phial.node.admin.AvailabilityQuery;
import io.phial.node.admin.CertificateExpiries;
import io.phial.node.admin.Expectations;
import io.phial.node.admin.ExpectedClients;
import io.phial.node.admin.Mutes;
import io.phial.node.admin.NodeRemoval;
import io.phial.node.admin.PrefixPurge;
import io.phial.node.admin.SetApplier;
import io.phial.node.admin.SettingsApplier;
import io.phial.node.alert.AlertSender;
import io.phial.node.alert.AlertService;
import io.phial.node.alert.HealthSurveyCollector;
import io.phial.node.api.ExpectationsApi;
import io.phial.node.api.SetsApi;
import io.phial.node.auth.Rights;
import io.phial.node.availability.UptimeRecorder;
import io.phial.node.cluster.ClusterBackend;
import io.phial.node.cluster.NodeBus;
import io.phial.node.config.CoreOptionsMapper;
import io.phial.node.config.DerivedLimits;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.phial.node.config.ViewStoreKind;
import io.phial.node.database.Database;
import io.phial.node.database.SavedNodeState;
import io.phial.node.eventloop.DedicatedEventLoop;
import io.phial.node.eventloop.Loop;
import io.phial.node.eventloop.VertxLoop;
import io.phial.node.events.EventService;
import io.phial.node.events.StatusFeed;
import io.phial.node.events.VerdictEvent;
import io.phial.node.gossip.GossipService;
import io.phial.node.ingress.udp.ClientSecrets;
import io.phial.node.kubernetes.DarkMachineService;
import io.phial.node.kubernetes.EjectionRecorder;
import io.phial.node.kubernetes.EjectionService;
import io.phial.node.logging.Logging;
import io.phial.node.outbound.ProbeAllowList;
import io.phial.node.owner.ArrivalCsvRecorder;
import io.phial.node.owner.ClientStore;
import io.phial.node.owner.ShardLoop;
import io.phial.node.owner.Shards;
import io.phial.node.probe.PinnedAddresses;
import io.phial.node.probe.ProbeExecutor;
import io.phial.node.probe.ProbeScheduler;
import io.phial.node.query.ClusterQueries;
import io.phial.node.query.ClusterStatusFeed;
import io.phial.node.query.ExpectationCounts;
import io.phial.node.query.UnheardQuery;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.routing.PeerStreamConnections;
import io.phial.node.routing.Routing;
import io.phial.node.sockets.AdmissionBacklog;
import io.phial.node.sockets.Reloader;
import io.phial.node.view.SlotOwners;
import io.phial.protocol.SessionMasterSecret;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Wires this node's shards to the ports, the other nodes, the view store and the replicated store.
 * Thread-safe.
 */
final class NodeWiring {

  private final Vertx vertx;
  private final NodeConfig config;
  private final ClientStore store;
  private final SlotOwners slots;
  private final GossipService gossip;
  private final MeterRegistry meters;
  private final EventService events;
  private final Supplier<List<String>> keyProblems;
  private final ClientSecrets secrets;
  private final Shards shards;
  private final List<Context> loops;
  private final PeerStreamConnections streams;
  private final Routing routing;

  private final Database database;
  private final ReplicationWiring replication;
  private final ReplicatedStore replicatedStore;
  private final ClusterQueries queries;
  private final AlertSender delivery;
  private final Mutes mutes;
  private final SetApplier sets;
  private final SettingsApplier settings;
  private final PrefixPurge purge;
  private final Expectations expectations;
  private final ExpectationCounts expectationCounts;
  private final CertificateExpiries certificates;
  private final PinnedAddresses pins;
  private final ProbeScheduler probeScheduler;
  private final AvailabilityQuery availability;
  private final AlertService alerts;
  private final UptimeRecorder uptime;
  private final DarkMachineService machines;
  private final EjectionService ejections;
  private volatile List<String> awaitingRestart = List.of();
  private volatile SavedNodeState saved = SavedNodeState.NONE;
  private volatile Future<?> nodesWritten = Future.succeededFuture();
  private volatile int formatLevel;
  private volatile boolean isStopping;
  private volatile boolean isInMinority;
  private volatile Set<String> nodesAway = Set.of();
  private volatile boolean isCatchingUp;
  private volatile @Nullable ArrivalCsvRecorder recorder;
  private volatile Supplier<List<String>> ingressProblems = List::of;

  /** Creates the components without starting them. */
  NodeWiring(
      Vertx vertx,
      NodeConfig config,
      GossipService gossip,
      ClusterBackend cluster,
      SlotOwners slots,
      ReplicationWiring replication,
      EventService events,
      Supplier<String> ownPage,
      Supplier<List<String>> keyProblems,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.config = config;
    this.slots = slots;
    NodeBus bus = cluster.bus();
    this.gossip = gossip;
    this.events = events;
    this.keyProblems = keyProblems;
    this.meters = meters;
    this.replication = replication;
    replicatedStore = replication.replicatedStore;
    database = replication.database;
    expectations = new Expectations(replicatedStore, config.get(Settings.EXPECT_WITHIN).toNanos());
    store =
        new ClientStore(
            replicatedStore,
            config.get(Settings.CLIENTS_DEAD_RETENTION).toNanos(),
            replication.disk,
            cluster.store(),
            task -> routing().withTakeover(task));
    delivery = new AlertSender(vertx, config, ownPage, meters);
    secrets = new ClientSecrets(config.clients());
    loops =
        Stream.generate(() -> DedicatedEventLoop.of(vertx))
            .limit(config.node().eventLoops())
            .toList();
    var machine =
        new Shards.Machine(
            loops.stream().<Loop>map(VertxLoop::new).toList(),
            new SecureRandom(),
            Runtime.getRuntime().maxMemory());
    shards =
        new Shards(config, CoreOptionsMapper.shard(config), machine, new ShardOutputs(), meters);
    uptime = new UptimeRecorder(replicatedStore, config.node().id(), shards::takeBlindTimes);
    Context routingLoop = DedicatedEventLoop.of(vertx);
    streams =
        new PeerStreamConnections(
            routingLoop, config, cluster.keys(), packet -> routing().onPacket(packet), meters);
    routing =
        new Routing(
            config.node().id(),
            new VertxLoop(routingLoop),
            streams,
            AdmissionBacklog.of(vertx),
            shards,
            store,
            meters);
    routing.watchAcceptor(NodeVertx.acceptor(vertx));

    queries =
        new ClusterQueries(
            vertx,
            config.get(Settings.CLUSTER_NAME),
            slots,
            shards,
            cluster,
            gossip,
            this::saved,
            this::problemTexts);
    mutes = new Mutes(replicatedStore);
    sets = new SetApplier(replicatedStore, expectations, mutes.recurring());
    settings =
        new SettingsApplier(
            replicatedStore,
            sets,
            expectations,
            mutes.recurring(),
            config.node().id(),
            config.declared());
    purge =
        new PrefixPurge(
            replicatedStore,
            expectations,
            task ->
                shards.command((own, now) ->
                    task.accept(
                        new PrefixPurge.Turn(
                            own.owner(),
                            (millis, next) ->
                                own.later(millis, (same, then) -> next.accept(then))))));
    certificates = new CertificateExpiries(replicatedStore, expectations);
    pins = new PinnedAddresses(replicatedStore, expectations);
    var probePort =
        new ProbeWiring(
            new ProbeExecutor(vertx, ProbeAllowList.of(config)),
            pins,
            bus,
            queries,
            replicatedStore,
            routing,
            certificates);
    probeScheduler =
        new ProbeScheduler(
            config.node().id(),
            new VertxLoop(DedicatedEventLoop.of(vertx)),
            probePort,
            DerivedLimits.CONCURRENT_PROBES,
            meters);
    probePort.serve(probeScheduler, expectations);
    availability =
        new AvailabilityQuery(
            replication.history,
            uptime,
            expectations,
            store.jobs()::contains,
            new AvailabilityQuery.Worker() {
              @Override
              public <T> Future<T> compute(Callable<T> work) {
                return vertx.executeBlocking(work, false);
              }
            });
    availability.unheardFrom(new UnheardQuery(queries, replicatedStore::epochMillis));
    delivery.notes(expectations::notesOf);
    expectationCounts =
        new ExpectationCounts(
            expectations, settings::hash, certificates, shards, queries, bus, meters);
    machines = new DarkMachineService(vertx, config, bus, queries, status(), gossip, routing);
    var shown = new EjectionRecorder(config.node().id(), bus, replicatedStore, meters);
    ejections = new EjectionService(config.node().id(), bus, queries, gossip, expectations, shown);
    var survey =
        new HealthSurveyCollector(
            vertx,
            config,
            bus,
            shards,
            queries,
            gossip,
            expectations,
            expectationCounts,
            certificates,
            machines,
            replicatedStore,
            this::problems,
            delivery::receiverNames);
    alerts =
        new AlertService(
            vertx,
            config,
            cluster,
            survey,
            mutes,
            replicatedStore,
            delivery,
            availability,
            // A controller's report on a group raises no event, but must not wait either.
            () -> events.journal().end() + expectations.version(),
            meters);
  }

  ExpectationsApi expectationsApi() {
    // A node that is cut off lists itself as UNREACHABLE.
    var goneNodes =
        new NodeRemoval(
            replicatedStore,
            id -> id.equals(config.node().id()) || gossip.all().ids(PeerState.ALIVE).contains(id),
            alerts::retireNode);
    return new ExpectationsApi(
        vertx,
        expectations,
        goneNodes,
        expectationCounts::get,
        routing,
        pins,
        config,
        alerts::retire);
  }

  /** See {@link ReplicatedStore#epochMillis}. */
  long epochMillis() {
    return replicatedStore.epochMillis();
  }

  AlertService alerts() {
    return alerts;
  }

  AvailabilityQuery availability() {
    return availability;
  }

  UptimeRecorder uptime() {
    return uptime;
  }

  DarkMachineService machines() {
    return machines;
  }

  EjectionService ejections() {
    return ejections;
  }

  PrefixPurge purge() {
    return purge;
  }

  SetApplier sets() {
    return sets;
  }

  SetsApi setsApi() {
    return new SetsApi(vertx, sets, expectations, queries, ProbeAllowList.of(config));
  }

  Mutes mutes() {
    return mutes;
  }

  /** Returns the routing of reports to their owners. */
  Routing routing() {
    return routing;
  }

  /** Adds the problems of the protocols to those that this node shows. */
  void ingressProblems(Supplier<List<String>> problems) {
    ingressProblems = problems;
  }

  /** Adds the problems that reach the alerts by another path. */
  private List<String> problemTexts() {
    List<String> texts = new ArrayList<>(HealthSurvey.describe(shards.blindness()));
    alerts.differences().forEach(problem -> texts.add(problem.text()));
    problems().forEach(problem -> texts.add(problem.text()));
    return texts;
  }

  private List<NodeProblem> problems() {
    List<NodeProblem> problems = new ArrayList<>(Cause.JOIN.of(gossip.problems()));
    problems.addAll(Cause.PEER_PORT.of(gossip.unreachablePorts()));
    problems.addAll(Cause.LOG.of(Logging.problems()));
    problems.addAll(Cause.KEY_FILES.of(Reloader.problems(vertx)));
    problems.addAll(Cause.TOKEN_KEYS.of(keyProblems.get()));
    problems.addAll(routing.problems());
    problems.addAll(delivery.problems());
    problems.addAll(Cause.DATA_DIR.of(replication.diskProblems()));
    problems.addAll(Cause.DATA_DIR.of(store.problems()));
    if (!database.isOnDisk() && shards.hasJobs()) {
      // Other clients are back within seconds of a restart. A job that has died never is.
      problems.add(
          new NodeProblem(
              Cause.DATA_DIR,
              "this node watches jobs but has no node.data-dir, so a restart of all nodes forgets them"));
    }
    problems.addAll(Cause.DEVICES_REFUSED.of(ingressProblems.get()));
    problems.addAll(Cause.MACHINES.of(machines.problems()));
    problems.addAll(Cause.PROBES.of(probeScheduler.problems()));
    if (!awaitingRestart.isEmpty()) {
      problems.add(
          new NodeProblem(
              Cause.RESTART_NEEDED,
              "these changed settings need a restart: " + String.join(", ", awaitingRestart)));
    }
    problems.addAll(replicatedStore.problems());
    problems.addAll(Cause.MEMORY.of(shards.problems()));
    problems.addAll(Cause.MEMORY.of(expectations.problems()));
    if (!database.isOnDisk() && expectations.hasStored()) {
      problems.add(
          new NodeProblem(
              Cause.DATA_DIR,
              "this node has no node.data-dir, so a restart of all nodes may lose the expectations"));
    }
    problems.addAll(Cause.EXPECTATIONS_DIFFER.of(expectationCounts.problems()));
    problems.addAll(Cause.EXPECTATIONS_DIFFER.of(settings.problems()));
    if (shards.hasLackedRoom()) {
      problems.add(
          new NodeProblem(
              Cause.JOBS_DROPPED,
              "this node was full and dropped DEAD jobs or saved services; its log names some, and clients.max sets the limit"));
    }
    return problems;
  }

  /** Returns the secrets from which the keys of datagram clients are derived. */
  ClientSecrets secrets() {
    return secrets;
  }

  /** Answers the HTTP API. */
  ClusterQueries queries() {
    return queries;
  }

  /** The verdicts of the whole cluster. */
  StatusFeed status() {
    return new ClusterStatusFeed(events.journal(), queries);
  }

  /** The event loops of the shards. */
  List<Context> loops() {
    return loops;
  }

  /** The connections that carry reports to and from the other nodes. */
  PeerStreamConnections streams() {
    return streams;
  }

  /** What this node saved in its previous incarnation, once started. */
  SavedNodeState saved() {
    return saved;
  }

  /** Starts the shards with judging paused. Call it before the view store starts. */
  Future<Void> start() {
    routing.start();
    queries.serve();
    machines.start();
    ejections.serve();
    expectationCounts.start(vertx);

    pauseJudging(true);
    if (config.protocols().broker() != null) {
      shards.command((shard, now) -> shard.shard().broker().enable(now));
    }
    followReplication();
    return replication
        .load()
        .compose(opened -> replication.recordPrevious(uptime))
        .compose(opened -> SavedNodeState.read(database).map(read -> saved = read))
        .onSuccess(loaded -> {
          new ExpectedClients(
                  expectations, shards.all().stream().map(NodeWiring::offering).toList())
              .start(replicatedStore.loop());
          replicatedStore.loop().every(1_000, this::followReplication);
        })
        .compose(loaded -> alerts.load())
        .onSuccess(loaded -> shards.start())
        .compose(started -> startRecording());
  }

  /** Stores the expectations of the settings, if a majority is there. Never fails. */
  Future<?> applySettings() {
    return replication.onCaller(settings.start(expectationCounts::doSettingsAgree));
  }

  /** Starts to probe, and to retire what is no longer expected. Call once this node has joined. */
  void startProbes() {
    var own =
        new OwnedExpectations(
            replicatedStore,
            expectations,
            routing,
            store.jobs()::contains,
            probeScheduler::follow,
            id -> alerts.retire(id, Rights.ALL));
    replicatedStore
        .loop()
        .every(
            500,
            () -> {
              if (!isStopping) {
                own.tick();
              }
            });
  }

  void stopProbes() {
    isStopping = true;
    probeScheduler.stop();
  }

  /** Takes the receivers and the expectations of new settings. */
  void reconfigure(NodeConfig next, List<String> needRestart) {
    settings.reload(next.declared());
    delivery.reconfigure(next.delivery());
    awaitingRestart = needRestart;
  }

  /** Passes on whether this node has caught up, and which nodes an operator has declared gone. */
  private void followReplication() {
    if (replicatedStore.mayHaveBeenReplaced()) {
      shards.command((shard, now) -> shard.shard().blind().onRejoining(now));
    }
    boolean isBehind = replicatedStore.isCatchingUp();
    if (isBehind != isCatchingUp) {
      isCatchingUp = isBehind;
      shards.command((shard, now) -> shard.shard().blind().catchingUp(isBehind, now));
    }
    gossip.all().ids(PeerState.SUSPECT, PeerState.UNREACHABLE).stream()
        .filter(id ->
            !id.equals(config.node().id()) && replicatedStore.nodes().whoDeclaredGone(id) != null)
        .forEach(gossip::declareGone);
  }

  private static Consumer<EventService.Owners.Task> offering(ShardLoop loop) {
    return task -> loop.offer((shard, now) -> task.run(shard.owner(), shard.health(), now));
  }

  /** See {@link EventService.Owners#offer}. */
  boolean offerToOwner(String id, EventService.Owners.Task task) {
    return shards.ofId(id).offer((shard, now) -> task.run(shard.owner(), shard.health(), now));
  }

  private Future<Void> startRecording() {
    if (config.get(Settings.NODE_RECORD).isEmpty()) {
      return Future.succeededFuture();
    }
    Path file = Path.of(config.get(Settings.NODE_RECORD));
    return vertx
        .executeBlocking(() -> ArrivalCsvRecorder.open(file, ArrivalCsvRecorder.BYTES_MAX, meters))
        .onSuccess(opened -> {
          recorder = opened;
          shards.all().forEach(shard -> shard.offer((c, at) -> c.shard().listen(opened)));
        })
        .mapEmpty();
  }

  /** Completes the file of {@code node.record}, if there is one. */
  Future<Void> stopRecording() {
    ArrivalCsvRecorder opened = recorder;
    return opened == null ? Future.succeededFuture() : opened.stop();
  }

  /** Starts to reload the keys, and to save the list of nodes. */
  void startTimers() {
    secrets().watch(vertx, config.gossip().keysReload(), meters);
    vertx.setPeriodic(
        config.get(Settings.CLUSTER_CHECKPOINT).toMillis(),
        timer -> {
          if (nodesWritten.isComplete() && !isStopping) {
            saveNodes();
          }
        });
  }

  /** Saves the list of nodes, unless this node has had no view yet and may know too few. */
  void saveNodes() {
    if (formatLevel > 0) {
      GossipLoop.Snapshot now = gossip.all();
      var nodes = now.members().stream().map(SavedNodeState.SavedNode::of).toList();
      nodesWritten = new SavedNodeState(now.incarnation(), formatLevel, nodes).write(database);
    }
  }

  /**
   * Completes when the view store has the timings of all released slots, or after a while. Never
   * fails.
   */
  Future<?> whenStored() {
    Future<?> released = shards.whenCommandsHaveRun();
    return formatLevel == 0
        ? Future.succeededFuture()
        : replication.onCaller(released.transform(done -> store.whenTimingsShared()));
  }

  /** Writes the last changes and releases the data directory. Never fails. */
  Future<?> closeDatabase() {
    return store
        .whenSaved()
        .timeout(3, TimeUnit.SECONDS)
        .eventually(database::close)
        .otherwiseEmpty();
  }

  /** Loads the clients of gained slots and drops those of lost ones. */
  void onView(@Nullable View previous, View next) {
    int before = Math.max(formatLevel, saved.formatLevel());
    formatLevel = Math.max(before, next.formatLevel());
    if (formatLevel > before) {
      // A higher level must survive a crash of all nodes.
      saveNodes();
    }
    routing.onView(next);
    store.onView(previous == null, slots.isStoreNew());
  }

  /** Handles a membership update of the nodes that share clients. Runs on the gossip loop. */
  void onMembers(GossipLoop.Snapshot now) {
    boolean isMinority = !now.majority();
    if (isMinority != isInMinority) {
      isInMinority = isMinority;
      shards.command((shard, atNanos) -> shard.shard().blind().minority(isMinority, atNanos));
    }
    Set<String> away = now.away();
    if (!away.equals(nodesAway)) {
      nodesAway = away;
      shards.command((shard, atNanos) -> shard.shard().nodesAway(away));
    }
    routing.onMembers(now.members());
  }

  /** While paused, no verdict gets worse. */
  void pauseJudging(boolean paused) {
    shards.command((shard, now) -> shard.owner().impaired(paused, now));
  }

  /** Drops all clients without a verdict, as if their records were lost. For tests. */
  void forgetAll() {
    shards.command((loop, now) -> loop.shard().forEachRow(loop.shard()::drop));
  }

  private final class ShardOutputs implements Shards.Outputs {
    @Override
    public void send(String node, Message message) {
      routing.reply(node, message);
    }

    @Override
    public long watermarkNanos() {
      return routing.watermarkNanos();
    }

    @Override
    public void publish(VerdictEvent event, boolean isPartial) {
      events.offer(event, isPartial);
    }

    @Override
    public List<Row> save(ServiceState state, @Nullable VerdictEvent event, boolean isPartial) {
      boolean isNeeded = state.record() == null || state.record().checks() != null;
      if (!database.isOnDisk() && config.cluster().view() == ViewStoreKind.EMBEDDED && !isNeeded) {
        // Nobody could ever load the state. Only the availability reads its failed checks.
        Stream.ofNullable(event).forEach(it -> publish(it, isPartial));
        return List.of();
      }
      return event == null
          ? store.save(state, null, epochMillis())
          : store.save(state, events.rowOf(event, isPartial), event.atEpochMillis());
    }

    @Override
    public long epochMillis() {
      return replicatedStore.epochMillis();
    }

    @Override
    public void onRestored(ClientRecord record) {
      machines.onRestored(record);
    }

    @Override
    public ClientStore store() {
      return store;
    }

    @Override
    public long expectedForNanos(String id) {
      return expectations.expectedForNanos(id);
    }

    @Override
    public long expectedAgoNanos(String id) {
      return expectations.expectedAgoNanos(id);
    }

    @Override
    public SessionMasterSecret secret() {
      return secrets.get();
    }
  }
}
