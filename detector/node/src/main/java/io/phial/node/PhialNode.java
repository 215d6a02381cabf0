package io.phial.node;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.Endpoint;
import io.phial.membership.wire.FormatLevels;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.admin.AdminWriter;
import io.phial.node.admin.Revocations;
import io.phial.node.api.AdminApi;
import io.phial.node.api.BackupApi;
import io.phial.node.api.HealthApi;
import io.phial.node.api.HistoryApi;
import io.phial.node.api.HttpApi;
import io.phial.node.auth.AccessControl;
import io.phial.node.auth.Authenticator;
import io.phial.node.auth.SignIn;
import io.phial.node.cluster.ClusterBackend;
import io.phial.node.config.ConfigException;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.OutboundSettings;
import io.phial.node.config.Settings;
import io.phial.node.config.SettingsSource;
import io.phial.node.config.StartException;
import io.phial.node.database.Database;
import io.phial.node.events.EventJournal;
import io.phial.node.events.EventService;
import io.phial.node.events.Webhooks;
import io.phial.node.gossip.GossipService;
import io.phial.node.gossip.PeerPortCheck;
import io.phial.node.metrics.Metrics;
import io.phial.node.outbound.Outbound;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.sockets.ClientAuthorities;
import io.phial.node.sockets.PemFiles;
import io.phial.node.sockets.Reloader;
import io.phial.node.view.ViewLifecycle;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * One Phial node: its parts, and the order in which they start and stop. Thread-safe; call {@link
 * #start} and {@link #stop} once each.
 */
public final class PhialNode implements NodeHandle {
  private static final Duration SETTINGS_POLL = Duration.ofSeconds(2);

  /** Clients get this long to hear that they should leave, before the slots move. */
  public static final long DRAIN_NOTICE_MILLIS = 300;

  private final NodeConfig config;
  private final FormatLevels formats;
  private final Metrics metrics;
  private final Vertx vertx;
  private final Authenticator authenticator;
  private final GossipService gossip;
  private final ClusterBackend cluster;
  private final ViewLifecycle view;
  private final ReplicationWiring replicatedStore;
  private final EventService events;
  private final NodeWiring clients;
  private final Ingresses ingresses;
  private final HttpApi api;
  private final HealthApi health;
  private final AdminApi admin;
  private volatile @Nullable NodeInfo info;
  private volatile @Nullable SettingsSource settings;

  /**
   * Creates a node without opening any ports.
   *
   * @param config the validated settings
   * @param version the version to report in metrics
   */
  public PhialNode(NodeConfig config, String version) {
    this(config, version, FormatLevels.SUPPORTED);
  }

  /** Lets tests play a version with other format levels. */
  PhialNode(NodeConfig config, String version, FormatLevels formats) {
    this.config = config;
    this.formats = formats;
    String bind = config.node().bind();
    metrics = new Metrics(version, config.node().id());
    MeterRegistry meters = metrics.registry();
    vertx = NodeVertx.open(config);
    authenticator =
        config.auth().isEnabled()
            ? new AccessControl(vertx, config.auth(), meters)
            : Authenticator.OPEN;
    gossip = new GossipService(vertx, config, meters);
    cluster = ClusterBackend.of(config, gossip::incarnation, gossip::isKnown, vertx, meters);
    view = new ViewLifecycle(vertx, config.node().id(), formats, cluster.store(), gossip);
    replicatedStore = new ReplicationWiring(vertx, config, cluster, gossip, meters);
    events =
        new EventService(
            replicatedStore.replicatedStore,
            gossip::sharing,
            view.slots(),
            config.get(Settings.EVENTS_CAPACITY));
    clients =
        new NodeWiring(
            vertx,
            config,
            gossip,
            cluster,
            view.slots(),
            replicatedStore,
            events,
            () -> info().url(),
            authenticator::problems,
            meters);
    api =
        new HttpApi(
            vertx,
            bind,
            config.http(),
            clients.queries(),
            events.journal(),
            authenticator,
            metrics);
    health =
        new HealthApi(
            vertx,
            bind,
            config.get(Settings.HEALTH_PORT),
            clients.queries(),
            authenticator,
            metrics);
    ingresses =
        new Ingresses(
            vertx,
            config,
            clients.routing(),
            clients.secrets(),
            view.slots(),
            clients.status(),
            clients.queries()::nodeUrls,
            cluster.bus(),
            authenticator,
            meters);
    clients.ingressProblems(ingresses::problems);
    ingresses.attachTo(api, clients.expectationsApi());
    admin = new AdminApi(config.log().level(), view.formatLevel()::raise, clients.alerts()::test);
    admin.history(
        (action, author) ->
            AdminWriter.record(
                replicatedStore.replicatedStore,
                "",
                action + " (at node " + config.node().id() + ")",
                author));
    api.admin(admin);
    api.backups(
        new BackupApi(
            vertx,
            config.node().id(),
            replicatedStore.replicatedStore,
            replicatedStore.disk::keptSince));
    api.alerts(clients.alerts()::list);
    api.mutes(clients.mutes());
    api.ejections(clients.ejections()::ask);
    api.clearing(clients.clearing());
    if (authenticator instanceof AccessControl access) {
      api.signIn(new SignIn(vertx, config, access, replicatedStore.replicatedStore));
    }
    api.revocations(new Revocations(replicatedStore.replicatedStore, authenticator::revoke));
    api.history(
        new HistoryApi(
            vertx,
            replicatedStore.replicatedStore,
            replicatedStore.history,
            clients.availability()));
  }

  @Override
  public Future<Void> start() {
    try {
      Outbound.of(vertx).configure(OutboundSettings.of(config));
    } catch (StartException e) {
      return Future.failedFuture(e);
    }
    Future<Void> keys = authenticator.start();
    return clients
        .start()
        .compose(started -> view.formatLevel().startAt(clients.saved().formatLevel()))
        .compose(readable -> keys)
        .compose(
            loaded ->
                ClientAuthorities.of(vertx)
                    .watch(vertx, config.protocols().sockets(), metrics.registry()))
        .compose(
            started ->
                vertx.executeBlocking(
                    Executors.callable(() -> PemFiles.check(vertx, config.protocols()))))
        .compose(usable -> openPorts())
        .compose(this::openGossip)
        // A node that cannot gossip with the others must not share their store.
        .compose(opened -> gossip.discover(clients.saved().seeds(config.node().id())))
        .compose(found -> cluster.store().start())
        .compose(started -> gossip.confirmId())
        .andThen(
            unique -> {
              if (unique.succeeded()) {
                startReplication();
                clients.startTimers();
                ingresses.startBroker();
              }
            })
        .compose(unique -> join())
        .compose(joined -> clients.routing().whenLoaded())
        .onSuccess(
            joined -> {
              clients.queries().onStarted();
              clients.alerts().start();
              clients.startProbes();
              watchSettings();
            });
  }

  private void startReplication() {
    replicatedStore.start();
    clients.uptime().start();
    events.start(clients::offerToOwner);
    new Webhooks(events, replicatedStore.replicatedStore, view.slots(), gossip)
        .start(vertx, config.webhooks(), clients.status(), metrics.registry());
  }

  @Override
  public Future<Void> stop() {
    replicatedStore.replicatedStore.beginToStop();
    // If all nodes stop, the last one takes over nobody, so its time proves nothing.
    clients.uptime().stop();
    clients.machines().stop();

    Future<?> alertsSaved = clients.alerts().stop();
    ingresses.drain(clients.queries().peers());
    clients.saveNodes();
    // A timer of Vert.x would bind these steps to a loop that the last of them closes.
    return replicatedStore
        .replicatedStore
        .loop()
        .timer(DRAIN_NOTICE_MILLIS)
        .eventually(ingresses::leaveBroker)
        .eventually(view::drain)
        .andThen(drained -> clients.stopProbes())

        // From here on, closing sockets must not look like dying clients.
        .andThen(drained -> clients.routing().releaseAll())
        .eventually(() -> alertsSaved)
        .eventually(view::stop)
        .eventually(ingresses::stop)
        .eventually(clients.routing()::stop)
        // The goodbye makes the others read the store, without asking for a handover.
        .eventually(clients::whenStored)
        .eventually(replicatedStore::leave)
        .eventually(gossip::leave)
        .eventually(clients::stopRecording)
        .eventually(api::stop)
        .eventually(health::stop)
        .eventually(cluster.store()::stop)
        .eventually(clients::closeDatabase)
        .andThen(stopped -> authenticator.stop())
        .eventually(vertx::close)
        .onComplete(done -> metrics.close());
  }

  @Override
  public void follow(SettingsSource source) {
    admin.show(source.effective());
    settings = source;
  }

  private void watchSettings() {
    SettingsSource source = settings;
    if (source != null) {
      new Reloader(metrics.registry(), "phial.settings.reloads", "the settings")
          .start(vertx, SETTINGS_POLL, () -> vertx.executeBlocking(() -> reload(source), false));
    }
  }

  private boolean reload(SettingsSource source) throws ConfigException {
    boolean isNew = source.poll();
    if (isNew) {
      admin.show(source.effective());
      clients.reconfigure(source.latest().config(), source.awaitingRestart());
    }
    return isNew;
  }

  @Override
  public Future<Void> drainRequested() {
    return Future.any(admin.drainRequested(), view.formatLevel().excluded()).mapEmpty();
  }

  /** Returns the database, for tests that make it fail. */
  Database database() {
    return replicatedStore.database;
  }

  /** Returns the facts and the history, for tests. */
  ReplicatedStore replicatedStore() {
    return replicatedStore.replicatedStore;
  }

  @Override
  public EventJournal events() {
    return events.journal();
  }

  @Override
  public NodeInfo info() {
    NodeInfo own = info;
    if (own == null) {
      throw new IllegalStateException("node must be started");
    }
    return own;
  }

  private Future<NodeInfo> openPorts() {
    Future<Integer> http = api.start();
    return Future.all(
            http,
            ingresses.start(clients.loops()),
            StartException.naming("health.port", config.get(Settings.HEALTH_PORT), health.start()))
        .map(opened -> self(http.result()));
  }

  private NodeInfo self(int httpPort) {
    String host = config.node().advertise();
    return new NodeInfo(
        config.node().id(),
        config.get(Settings.NODE_ZONE),
        new Endpoint(host, config.gossip().port()),
        unlessOff(host, ports().tcp()),
        unlessOff(host, ingresses.udpPort()),
        unlessOff(host, httpPort),
        api.tlsPort(),
        config.get(Settings.NODE_CAPACITY),
        formats,
        PeerPortCheck.announcement(config));
  }

  private static @Nullable Endpoint unlessOff(String host, int port) {
    return port == 0 ? null : new Endpoint(host, port);
  }

  private Future<Void> openGossip(NodeInfo self) {
    info = self;
    var handler =
        new MembershipEventHandler(vertx, config, gossip, cluster.store(), view, events, clients);
    return gossip.open(self, clients.saved().incarnation(), cluster.keys(), handler);
  }

  private Future<Void> join() {
    gossip.join(
        now ->
            replicatedStore.replicatedStore.nodes().withMajority(now, cluster.store().memberIds()),
        cluster.store()::memberIds);
    return view.start(clients::onView);
  }

  /** Returns the client ports. Valid after the start. */
  ClientEndpoints ports() {
    return ingresses.ports();
  }

  Future<?> stopStore() {
    return cluster.store().stop();
  }

  boolean isOwnerOf(int slot) {
    return view.slots().isMine(slot);
  }

  void pauseJudging(boolean isPaused) {
    clients.pauseJudging(isPaused);
  }

  void forgetClients() {
    clients.forgetAll();
  }
}
