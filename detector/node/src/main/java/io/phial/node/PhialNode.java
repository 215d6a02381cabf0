package io.phial.node;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.Endpoint;
import io.phial.membership.wire.FormatLevels;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.admin.AdminWriter;
import io.phial.node.admin.Revocations;
import io.phial.node.api.AdminApi;
import io.phial.node.api.BackupApi;
import io.phial.node.api.FormerClients;
import io.phial.node.api.HealthApi;
import io.phial.node.api.HistoryApi;
import io.phial.node.api.HttpApi;
import io.phial.node.auth.AccessControl;
import io.phial.node.auth.AdminToken;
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
import io.phial.node.sockets.ClientCertificateAuthorities;
import io.phial.node.sockets.PemFiles;
import io.phial.node.sockets.Reloader;
import io.phial.node.view.ViewLifecycle;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One Phial node: its parts, and the order in which they start and stop. Thread-safe; call {@link
 * #start} and {@link #stop} once each.
 */
public final class PhialNode implements NodeHandle {
  private static final Logger LOG = LoggerFactory.getLogger(PhialNode.class);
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
  private final ReplicationWiring replication;
  private final EventService events;
  private final NodeWiring wiring;
  private final Ingresses ingresses;
  private final HttpApi api;
  private final HealthApi health;
  private final AdminApi admin;
  private final AdminToken adminToken = new AdminToken();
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

  /** Lets tests simulate a version with other format levels. */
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
    replication = new ReplicationWiring(vertx, config, cluster, gossip, meters);
    events =
        new EventService(
            replication.replicatedStore,
            gossip::sharing,
            view.slots(),
            config.get(Settings.EVENTS_CAPACITY));
    wiring =
        new NodeWiring(
            vertx,
            config,
            gossip,
            cluster,
            view.slots(),
            replication,
            events,
            () -> info().url(),
            authenticator::problems,
            meters);
    api =
        new HttpApi(
            vertx, bind, config.http(), wiring.queries(), events.journal(), authenticator, metrics);
    health =
        new HealthApi(
            vertx,
            bind,
            config.get(Settings.HEALTH_PORT),
            wiring.queries(),
            authenticator,
            metrics);
    ingresses =
        new Ingresses(
            vertx,
            config,
            wiring.routing(),
            wiring.secrets(),
            view.slots(),
            wiring.status(),
            wiring.queries()::nodeUrls,
            cluster.bus(),
            authenticator,
            meters);
    wiring.ingressProblems(ingresses::problems);
    ingresses.attachTo(api, wiring.expectationsApi());
    admin = new AdminApi(config.log().level(), view.formatLevel()::raise, wiring.alerts()::test);
    admin.history((action, author) ->
        AdminWriter.record(
            replication.replicatedStore,
            "",
            action + " (at node " + config.node().id() + ")",
            author));
    api.admin(admin, adminToken);
    api.backups(
        new BackupApi(
            vertx, config.node().id(), replication.replicatedStore, replication.disk::keptSince));
    api.alerts(wiring.alerts()::list);
    api.mutes(wiring.mutes(), wiring.sets());
    api.sets(wiring.setsApi());
    api.ejections(wiring.ejections()::ask, wiring.ejections()::statusOf);
    api.purge(wiring.purge());
    if (authenticator instanceof AccessControl access) {
      api.signIn(new SignIn(vertx, config, access, replication.replicatedStore));
    }
    api.revocations(new Revocations(replication.replicatedStore, authenticator::revoke));
    api.history(
        new HistoryApi(
            vertx, replication.replicatedStore, replication.history, wiring.availability()),
        new FormerClients(replication.history, wiring.queries(), wiring::epochMillis));
  }

  @Override
  public Future<Void> start() {
    try {
      Outbound.of(vertx).configure(OutboundSettings.of(config));
    } catch (StartException e) {
      return Future.failedFuture(e);
    }
    Future<Void> keys = authenticator.start();
    return wiring
        .start()
        .compose(started -> view.formatLevel().startAt(wiring.saved().formatLevel()))
        .compose(readable -> saveAdminToken())
        .compose(saved -> keys)
        .compose(loaded ->
            ClientCertificateAuthorities.of(vertx)
                .watch(vertx, config.protocols().sockets(), metrics.registry()))
        .compose(started ->
            vertx.executeBlocking(
                Executors.callable(() -> PemFiles.check(vertx, config.protocols()))))
        .compose(usable -> openPorts())
        .compose(this::openGossip)
        // A node that cannot gossip with the others must not share their view store.
        .compose(opened -> gossip.discover(wiring.saved().seeds(config.node().id())))
        .compose(found -> cluster.store().start())
        .compose(started -> gossip.confirmId())
        .compose(unique -> replication.onCaller(replication.replicatedStore.compareWallClocks()))
        .andThen(unique -> {
          if (unique.succeeded()) {
            startReplication();
            wiring.startTimers();
            ingresses.startBroker();
          }
        })
        .compose(unique -> join())
        .compose(joined -> wiring.routing().whenLoaded())
        .compose(loaded -> wiring.applySettings().<Void>mapEmpty())
        .onSuccess(joined -> {
          wiring.queries().onStarted(wiring.routing()::isViewOutdated);
          wiring.alerts().start();
          wiring.startProbes();
          watchSettings();
        });
  }

  /** A full disk must not keep a node from judging. */
  private Future<?> saveAdminToken() {
    return vertx
        .executeBlocking(() -> {
          adminToken.save(config.get(Settings.NODE_DATA_DIR));
          return null;
        })
        .onFailure(cause ->
            LOG.warn("cannot write the admin token, so nobody can use it: {}", cause.toString()))
        .otherwiseEmpty();
  }

  private void startReplication() {
    replication.start();
    wiring.uptime().start();
    events.start(wiring::offerToOwner);
    new Webhooks(events, replication.replicatedStore, view.slots(), gossip)
        .start(vertx, config.webhooks(), wiring.status(), metrics.registry());
  }

  @Override
  public Future<Void> stop() {
    replication.replicatedStore.beginToStop();
    // If all nodes stop, the last one takes over nobody, so its time proves nothing.
    wiring.uptime().stop();
    wiring.machines().stop();

    Future<?> alertsSaved = wiring.alerts().stop();
    ingresses.drain(wiring.queries().peers());
    wiring.saveNodes();
    // A timer of Vert.x would bind these steps to a loop that the last of them closes.
    return replication
        .replicatedStore
        .loop()
        .timer(DRAIN_NOTICE_MILLIS)
        .eventually(ingresses::leaveBroker)
        .eventually(view::drain)
        .andThen(drained -> wiring.stopProbes())

        // From here on, closing sockets must not look like dying clients.
        .andThen(drained -> wiring.routing().releaseAll())
        .eventually(() -> alertsSaved)
        .eventually(view::stop)
        .eventually(ingresses::stop)
        .eventually(wiring.routing()::stop)
        // The goodbye makes the others read the view store, without asking for a handover.
        .eventually(wiring::whenStored)
        .eventually(replication::leave)
        .eventually(gossip::leave)
        .eventually(wiring::stopRecording)
        .eventually(api::stop)
        .eventually(health::stop)
        .eventually(cluster.store()::stop)
        .eventually(wiring::closeDatabase)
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
      wiring.reconfigure(source.latest().config(), source.awaitingRestart());
    }
    return isNew;
  }

  @Override
  public Future<Void> drainRequested() {
    return Future.any(admin.drainRequested(), view.formatLevel().excluded()).mapEmpty();
  }

  /** Returns Vert.x, for tests that stall one of its loops. */
  Vertx vertx() {
    return vertx;
  }

  /** Returns the database, for tests that make it fail. */
  Database database() {
    return replication.database;
  }

  /** Returns the token of this node's user, for tests. */
  AdminToken adminToken() {
    return adminToken;
  }

  /** Returns the facts and the history, for tests. */
  ReplicatedStore replicatedStore() {
    return replication.replicatedStore;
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
            ingresses.start(wiring.loops()),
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
        new MembershipEventHandler(vertx, config, gossip, cluster.store(), view, events, wiring);
    return gossip.open(self, wiring.saved().incarnation(), cluster.keys(), handler);
  }

  private Future<Void> join() {
    gossip.join(
        now -> replication.replicatedStore.nodes().withMajority(now, cluster.store().memberIds()),
        cluster.store()::memberIds);
    return view.start(wiring::onView, wiring.routing()::onOwnDeath, wiring.routing()::peerEpochs);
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
    wiring.pauseJudging(isPaused);
  }

  void forgetClients() {
    wiring.forgetAll();
  }
}
