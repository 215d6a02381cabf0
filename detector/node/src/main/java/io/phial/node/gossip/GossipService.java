package io.phial.node.gossip;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.Endpoint;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.net.IsolationCheck;
import io.phial.membership.net.MisconfigurationReport;
import io.phial.membership.net.SeedResolver;
import io.phial.membership.wire.CurrentKeyRing;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.config.CoreOptionsMapper;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.phial.node.config.StartException;
import io.phial.node.config.ViewStoreKind;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Manages the gossip lifecycle, from seed discovery to the goodbye. Call {@link #open}, {@link
 * #discover}, {@link #confirmId} and {@link #join} in that order. Thread-safe.
 */
public final class GossipService implements MembershipSource {
  static final MisconfigurationReport.Names NAMES =
      new MisconfigurationReport.Names(
          "gossip.keys (or gossip.keys-file)",
          "cluster.name",
          "gossip.seal",
          "node.id",
          "join",
          "gossip.port");

  private static final long JOIN_CHECK_MILLIS = 5_000;

  /** Gossip's snapshot, and the same with the majority of the quorum members. */
  private record Counted(GossipLoop.Snapshot heard, GossipLoop.Snapshot result) {}

  private final Vertx vertx;
  private final NodeConfig config;
  private final MeterRegistry meters;
  private final MisconfigurationReport problems;
  private final SeedResolver seedNames;
  private volatile @Nullable GossipLoop loop;
  private volatile UnaryOperator<GossipLoop.Snapshot> withMajority = UnaryOperator.identity();
  private volatile Counted counted =
      new Counted(GossipLoop.Snapshot.NONE, GossipLoop.Snapshot.NONE);
  private volatile @Nullable PeerPortCheck peerPorts;

  /** Creates the service without opening the port. */
  public GossipService(Vertx vertx, NodeConfig config, MeterRegistry meters) {
    this.vertx = vertx;
    this.config = config;
    this.meters = meters;
    this.problems = new MisconfigurationReport(NAMES);
    new GossipMeters(meters).show(problems);
    this.seedNames = new SeedResolver(config.cluster().join(), InetAddress::getAllByName);
  }

  /**
   * Opens the gossip port.
   *
   * @param lastIncarnation of this node's previous process; 0 when unknown
   * @param keys null when gossip is not sealed
   */
  public Future<Void> open(
      NodeInfo self,
      long lastIncarnation,
      @Nullable CurrentKeyRing keys,
      GossipLoop.Listener listener) {
    var setup =
        new GossipLoop.Setup(
            CoreOptionsMapper.member(config),
            config.get(Settings.CLUSTER_NAME),
            config.gossip().seal(),
            keys,
            new Endpoint(config.node().bind(), config.gossip().bindPort()),
            config.gossip().idleTimeout());
    GossipLoop opening = new GossipLoop(setup, self, lastIncarnation, problems, listener);
    new GossipMeters(meters).show(opening, setup);
    new KeyFileWatch(config.gossip(), meters).start(vertx, keys);
    loop = opening;
    int port = config.gossip().bindPort();
    String setting = port == config.gossip().port() ? "gossip.port" : "gossip.bind-port";
    return StartException.naming(setting, port, vertx.deployVerticle(opening)).mapEmpty();
  }

  /** Looks for other nodes at the configured addresses and at those of the previous incarnation. */
  public Future<Void> discover(List<Endpoint> saved) {
    List<Endpoint> known = isEmbedded() ? List.of() : saved;
    Future<Void> found = opened().discover(union(seedNames.numeric(), known), seedNames.hasNames());
    if (seedNames.hasNames()) {
      seedNames.follow(vertx, seeds -> opened().seeds(union(seeds, known)));
    }
    return found.recover(GossipService::refuseStart);
  }

  private static Future<Void> refuseStart(Throwable cause) {
    return Future.failedFuture(new StartException(String.valueOf(cause.getMessage())));
  }

  private static List<Endpoint> union(List<Endpoint> first, List<Endpoint> second) {
    return Stream.concat(first.stream(), second.stream()).distinct().toList();
  }

  /** Fails if another live node has this node's id. */
  public Future<Void> confirmId() {
    return opened().confirmId().recover(GossipService::refuseStart);
  }

  /**
   * Joins the cluster.
   *
   * @param majority corrects the majority in a snapshot
   * @param hazelcastMembers the ids of the nodes that share the view store; empty without Hazelcast
   */
  public void join(
      UnaryOperator<GossipLoop.Snapshot> majority, Supplier<Set<String>> hazelcastMembers) {
    String id = config.node().id();
    withMajority = majority;
    opened().join();
    new IsolationCheck(id, problems, System.nanoTime()).start(vertx, opened(), seedNames);
    var check = new HazelcastSplitCheck(id, hazelcastMembers, problems, System.nanoTime());
    vertx.setPeriodic(JOIN_CHECK_MILLIS, timer -> check.look(heard(), System.nanoTime()));
    peerPorts = PeerPortCheck.start(vertx, id, this::heard);
  }

  /** Declares a silent node DEAD at an operator's request. */
  public void declareGone(String id) {
    opened().declareGone(id, "an operator has forgotten it");
  }

  /** Says goodbye and closes the port, if it was opened. */
  public Future<Void> leave() {
    GossipLoop open = loop;
    return open == null ? Future.succeededFuture() : open.leave();
  }

  /** True when a node of this cluster was heard at that gossip address. */
  public boolean isKnown(Endpoint address) {
    GossipLoop open = loop;
    return open != null && open.isKnown(address);
  }

  /** This node's incarnation; 0 before the port is opened. */
  public long incarnation() {
    return heard().incarnation();
  }

  @Override
  @SuppressWarnings(
      "ReferenceEquality") // Comparing all members would cost more than counting them.
  public GossipLoop.Snapshot all() {
    GossipLoop.Snapshot now = heard();
    Counted last = counted;
    if (last.heard != now) {
      last = new Counted(now, withMajority.apply(now));
      counted = last;
    }
    return last.result;
  }

  @Override
  public GossipLoop.Snapshot sharing() {
    return isEmbedded() ? all().alone(config.node().id()) : all();
  }

  @Override
  public boolean hasOtherSeeds() {
    GossipLoop open = loop;
    return !seedNames.unresolved().isEmpty() || (open != null && !open.otherSeeds().isEmpty());
  }

  /** Returns the misconfigurations that gossip has noticed. */
  public List<String> problems() {
    return problems.present(System.nanoTime());
  }

  /** Returns a sentence for each port of a live node that this node cannot reach. */
  public List<String> unreachablePorts() {
    PeerPortCheck check = peerPorts;
    return check == null ? List.of() : check.problems();
  }

  private GossipLoop.Snapshot heard() {
    GossipLoop open = loop;
    return open == null ? GossipLoop.Snapshot.NONE : open.snapshot();
  }

  private boolean isEmbedded() {
    return config.cluster().view() == ViewStoreKind.EMBEDDED;
  }

  private GossipLoop opened() {
    return Objects.requireNonNull(loop, "the gossip port must be opened first");
  }
}
