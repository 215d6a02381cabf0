package io.phial.node.gossip;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.Channel;
import io.phial.Endpoint;
import io.phial.core.member.Member;
import io.phial.core.member.MemberEvent;
import io.phial.core.member.MemberOptions;
import io.phial.core.member.MemberState;
import io.phial.core.member.Membership;
import io.phial.core.member.MembershipActions;
import io.phial.core.member.PreJoinDiscovery;
import io.phial.core.wire.CurrentKeyRing;
import io.phial.core.wire.Frame;
import io.phial.core.wire.MalformedFrameException.Kind;
import io.phial.core.wire.NodeInfo;
import io.phial.node.config.CoreOptionsMapper;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs this node's {@link Membership} on a dedicated event loop, so that client traffic cannot make
 * the node look dead. Publishes its state as immutable snapshots.
 */
public final class GossipLoop extends VerticleBase {
  private static final Logger LOG = LoggerFactory.getLogger(GossipLoop.class);

  /** Maximum age of a snapshot's statistics. State changes are published immediately. */
  private static final long SNAPSHOT_NANOS = 1_000_000_000L;

  /**
   * The current membership state.
   *
   * @param members all known nodes, this one included, sorted by id
   * @param impaired this node must not judge anyone now
   * @param majority a majority of the roster is reachable
   * @param incarnation this node's incarnation
   * @param deaf this node hears none of several others
   * @param shutOut the seeds reject this node, and it has found no other peer
   */
  public record Snapshot(
      List<Member> members,
      boolean impaired,
      boolean majority,
      long incarnation,
      boolean deaf,
      boolean shutOut) {
    /** The placeholder before the first snapshot. It is impaired, which prevents verdicts. */
    public static final Snapshot NONE = new Snapshot(List.of(), true, false, 0);

    /** Creates a snapshot for a node that is neither deaf nor shut out. */
    public Snapshot(List<Member> members, boolean impaired, boolean majority, long incarnation) {
      this(members, impaired, majority, incarnation, false, false);
    }

    /** The ids of the nodes in one of these states. */
    public Set<String> ids(MemberState... states) {
      List<MemberState> wanted = List.of(states);
      return members.stream()
          .filter(member -> wanted.contains(member.state()))
          .map(member -> member.node().id())
          .collect(Collectors.toSet());
    }

    /** Returns a copy with only this node, for nodes that gossip but share no store. */
    Snapshot alone(String id) {
      List<Member> own = members.stream().filter(m -> m.node().id().equals(id)).toList();
      return new Snapshot(own, impaired, true, incarnation, deaf, shutOut);
    }

    /** Returns a copy in which this node is healthy but cannot reach any peer. */
    Snapshot cutOff(String id) {
      List<Member> seen =
          members.stream().map(m -> m.node().id().equals(id) ? m : outOfReach(m)).toList();
      return new Snapshot(seen, false, false, incarnation, deaf, shutOut);
    }

    private static Member outOfReach(Member member) {
      return member.state() == MemberState.ALIVE || member.state() == MemberState.SUSPECT
          ? new Member(
              member.node(),
              member.incarnation(),
              MemberState.UNREACHABLE,
              member.phi(),
              member.silenceNanos(),
              member.roundTripNanos(),
              member.observed(),
              false,
              false,
              "this node hears no other node")
          : member;
    }
  }

  /** Receives membership updates on the gossip event loop. */
  public interface Listener {
    /** A node changed state. */
    void onMemberEvent(MemberEvent event);

    /** A new snapshot is available. */
    void onSnapshot(Snapshot snapshot);

    /**
     * Another node has opened a connection for its stream. The listener takes it over.
     *
     * @param channel without handlers, and still on the gossip event loop
     * @param unread what has arrived behind the first frame
     */
    void onStream(Channel channel, byte[] unread);
  }

  private final NodeConfig config;
  private final NodeInfo self;
  private final @Nullable CurrentKeyRing keys;
  private final MisconfigurationReport problems;
  private final MeterRegistry registry;
  private final MemberOptions options;
  private final Listener listener;
  private final ArrayDeque<MemberEvent> events = new ArrayDeque<>();
  private final Membership membership;
  private final PreJoinPhase start;
  private @Nullable GossipTransport transport;
  private volatile Snapshot snapshot;
  private long snapshotNanos;
  private long pausingVersion;
  private volatile long turnedAway;
  private boolean joined;

  GossipLoop(
      NodeConfig config,
      NodeInfo self,
      long incarnation,
      @Nullable CurrentKeyRing keys,
      MisconfigurationReport problems,
      MeterRegistry registry,
      Listener listener) {
    this.config = config;
    this.self = self;
    this.keys = keys;
    this.problems = problems;
    this.registry = registry;
    this.options = CoreOptionsMapper.member(config);
    RandomGenerator random = new SplittableRandom(new SecureRandom().nextLong());
    this.listener = listener;
    this.membership = new Membership(options, self, incarnation, random, new Outbox());
    this.start =
        new PreJoinPhase(
            self,
            new PreJoinDiscovery(self, incarnation, (to, frame) -> require().send(to, frame)),
            problems);
    this.snapshot = new Snapshot(List.of(), true, false, incarnation);
  }

  @Override
  public Future<?> start() {
    GossipSeal seal =
        new GossipSeal(config.get(Settings.CLUSTER_NAME), config.gossip(), keys, registry);
    GossipMeters meters = meters();
    transport =
        new GossipTransport(vertx, context, config.gossip(), seal, meters, new TransportListener());
    return transport
        .start(new Endpoint(config.node().bind(), config.gossip().bindPort()))
        .onSuccess(
            v -> {
              seal.watch(vertx);
              armTick();
            });
  }

  private GossipMeters meters() {
    GossipMeters meters = new GossipMeters(registry);
    meters.members(() -> snapshot.members());
    meters.gauge("impaired", () -> snapshot.impaired() ? 1 : 0);
    meters.gauge("incarnation", () -> snapshot.incarnation());
    meters.gauge("turned.away", () -> turnedAway);
    return meters;
  }

  /**
   * Looks for other nodes. Thread-safe.
   *
   * @param more others are expected although their addresses are not known yet
   * @return a future that completes when a node answers or none is found, and fails if another live
   *     node has this id
   */
  Future<Void> discover(Collection<Endpoint> seeds, boolean more) {
    Promise<Void> found = Promise.promise();
    context.runOnContext(v -> start.begin(seeds, more, found, System.nanoTime()));
    return found.future();
  }

  /** Fails if another live node has since been found with this id. Thread-safe. */
  Future<Void> confirmId() {
    Promise<Void> free = Promise.promise();
    context.runOnContext(v -> start.confirm(free, System.nanoTime()));
    return free.future();
  }

  /** Joins the cluster. Thread-safe. */
  void join() {
    context.runOnContext(
        v -> {
          joined = true;
          membership.start(start.seeds(), start.isMoreExpected(), System.nanoTime());
          publish();
        });
  }

  /** Declares a silent node DEAD on an operator's word. Thread-safe. */
  void declareGone(String id, String reason) {
    context.runOnContext(v -> guarded(() -> membership.declareGone(id, reason, System.nanoTime())));
  }

  /** Replaces the seeds. Thread-safe. */
  void seeds(Collection<Endpoint> now) {
    context.runOnContext(
        v -> {
          start.seeds(now);
          if (joined) {
            membership.seeds(now);
          }
        });
  }

  /** The seeds, excluding this node. Thread-safe. */
  Collection<Endpoint> otherSeeds() {
    Endpoint own = self.gossip();
    return start.seeds().stream().filter(seed -> !seed.equals(own)).toList();
  }

  /** True if a node of this cluster is known at this address. Thread-safe. */
  boolean isKnown(Endpoint gossip) {
    return start.found().contains(gossip)
        || snapshot.members().stream().anyMatch(m -> m.node().gossip().equals(gossip));
  }

  /** Sends a goodbye and closes the transport. Thread-safe. */
  Future<Void> leave() {
    Promise<Void> done = Promise.promise();
    context.runOnContext(
        v -> {
          if (joined) {
            membership.leave(System.nanoTime());
            joined = false;
          }
          // Give the goodbye time to go out before closing the socket.
          vertx.setTimer(100, id -> require().stop().onComplete(done));
        });
    return done.future();
  }

  /** The latest snapshot. Thread-safe. */
  Snapshot snapshot() {
    return snapshot;
  }

  private GossipTransport require() {
    return Objects.requireNonNull(transport, "gossip transport must be started");
  }

  // Use a one-shot timer, as shards do, so that a stall appears as a single late tick.
  private void armTick() {
    vertx.setTimer(
        Math.max(1, TimeUnit.NANOSECONDS.toMillis(options.tickNanos())),
        id -> {
          if (joined) {
            guarded(() -> membership.onTick(System.nanoTime()));

          } else {
            start.onTick(System.nanoTime());
          }
          armTick();
        });
  }

  private void guarded(Runnable step) {
    try {
      step.run();
      publish();
    } catch (RuntimeException e) {
      LOG.error("membership step failed; continuing", e);
    }
  }

  private boolean isChanged() {
    Snapshot last = snapshot;
    return !events.isEmpty()
        || membership.pausingVersion() != pausingVersion
        || membership.isImpaired() != last.impaired()
        || membership.hasMajority() != last.majority()
        || membership.isDeaf() != last.deaf();
  }

  // Frames can be frequent, so publish only on a change or once a second.
  private void publish() {
    long now = System.nanoTime();
    if (!isChanged() && now - snapshotNanos < SNAPSHOT_NANOS) {
      return;
    }
    snapshotNanos = now;
    pausingVersion = membership.pausingVersion();
    turnedAway = membership.turnedAway();
    List<Member> members = membership.members(now);

    snapshot =
        new Snapshot(
            members,
            membership.isImpaired(),
            membership.hasMajority(),
            membership.incarnation(),
            membership.isDeaf(),
            start.isShutOut(members.size() == 1, now));
    for (MemberEvent event = events.poll(); event != null; event = events.poll()) {
      listener.onMemberEvent(event);
    }
    listener.onSnapshot(snapshot);
  }

  private final class TransportListener implements GossipTransport.Listener {
    @Override
    public void onFrame(Endpoint from, Frame frame) {
      if (frame instanceof Frame.Spoken || frame instanceof Frame.ShortBeat) {
        if (joined) {
          guarded(() -> membership.onFrame(from, frame, System.nanoTime()));
        } else {
          start.onFrame(from, frame, System.nanoTime());
        }
      }
    }

    @Override
    public void onStream(Channel channel, byte[] unread) {
      listener.onStream(channel, unread);
    }

    @Override
    public void onRefused(Endpoint from, Kind reason, boolean byOther) {
      start.onRefused(from, reason, byOther, System.nanoTime());
    }

    @Override
    public void onConnectionLost(String nodeId, boolean closed) {
      if (joined) {
        guarded(() -> membership.onConnectionLost(nodeId, closed, System.nanoTime()));
      }
    }
  }

  private final class Outbox implements MembershipActions {
    @Override
    public void datagram(Endpoint to, Frame frame) {
      require().send(to, frame);
    }

    @Override
    public void stream(Endpoint to, Frame frame) {
      require().stream(to, frame);
    }

    @Override
    public void probe(String nodeId, Endpoint to) {
      require()
          .probe(
              nodeId,
              to,
              (id, result) -> guarded(() -> membership.onProbe(id, result, System.nanoTime())));
    }

    @Override
    public void observe(Map<String, Endpoint> subjects) {
      require().observe(Map.copyOf(subjects));
    }

    @Override
    public void event(MemberEvent event) {
      events.add(event);
    }

    @Override
    public void idTaken(NodeInfo holder, NodeInfo claimant) {
      problems.onIdTaken(holder, claimant, System.nanoTime());
    }
  }
}
