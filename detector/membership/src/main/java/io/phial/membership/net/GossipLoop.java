package io.phial.membership.net;

import io.netty.channel.Channel;
import io.phial.Endpoint;
import io.phial.common.MalformedFrameException.Kind;
import io.phial.common.Nanos;
import io.phial.membership.gossip.GossipActions;
import io.phial.membership.gossip.GossipOptions;
import io.phial.membership.gossip.GossipProtocol;
import io.phial.membership.gossip.PeerEvent;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.gossip.PreJoinDiscovery;
import io.phial.membership.wire.Announcement;
import io.phial.membership.wire.CurrentKeyRing;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.NodeInfo;
import io.phial.membership.wire.SealKind;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.internal.logging.Logger;
import io.vertx.core.internal.logging.LoggerFactory;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs this node's {@link GossipProtocol} on a dedicated event loop, so that client traffic cannot
 * make the node look dead. Publishes its state as immutable snapshots.
 */
public final class GossipLoop extends VerticleBase {
  private static final Logger LOG = LoggerFactory.getLogger(GossipLoop.class);

  /** Maximum number of connections from other nodes. */
  public static final int CONNECTIONS_MAX = 1_024;

  /** A connection between members is closed after this time without traffic. */
  public static final long IDLE_NANOS = Nanos.MINUTE;

  /** The timeout for connecting to a member. */
  public static final int CONNECT_TIMEOUT_MILLIS = 500;

  /** Maximum age of a snapshot's statistics. Verdicts are published immediately. */
  public static final long SNAPSHOT_NANOS = 1_000_000_000L;

  /**
   * The current membership state.
   *
   * @param members all known nodes, this one included, sorted by id
   * @param impaired this node must not judge anyone now
   * @param majority this node reaches a majority
   * @param incarnation this node's incarnation
   * @param rosterMajority as gossip alone sees it, before {@link #inMinority}
   * @param shutOut the seeds reject this node, and it has found no other peer
   * @param unmet the ids of nodes that belong to the cluster, but that gossip does not know
   */
  public record Snapshot(
      List<PeerStatus> members,
      boolean impaired,
      boolean majority,
      long incarnation,
      boolean rosterMajority,
      boolean shutOut,
      Set<String> unmet) {
    /** The placeholder before the first snapshot. It is impaired, which prevents verdicts. */
    public static final Snapshot NONE = new Snapshot(List.of(), true, false, 0);

    /** Creates a snapshot for a node that is not shut out. */
    public Snapshot(
        List<PeerStatus> members, boolean impaired, boolean majority, long incarnation) {
      this(members, impaired, majority, incarnation, majority, false, Set.of());
    }

    /** The ids of the nodes in one of these states. */
    public Set<String> ids(PeerState... states) {
      List<PeerState> wanted = List.of(states);
      return members.stream()
          .filter(member -> wanted.contains(member.state()))
          .map(member -> member.node().id())
          .collect(Collectors.toSet());
    }

    /** Names each incarnation that does not answer, so a node that leaves again has a new name. */
    public Set<String> away() {
      Stream<String> lost =
          members.stream()
              .filter(it -> it.state() == PeerState.UNREACHABLE || it.state() == PeerState.DEAD)
              .map(it -> it.node().id() + " " + it.incarnation());
      return Stream.concat(lost, unmet.stream()).collect(Collectors.toSet());
    }

    /** Returns a copy with only this node, for nodes that gossip but share no view store. */
    public Snapshot alone(String id) {
      List<PeerStatus> own = members.stream().filter(m -> m.node().id().equals(id)).toList();
      return new Snapshot(own, impaired, true, incarnation, true, shutOut, Set.of());
    }

    /**
     * Returns a copy for a node that has more quorum members than gossip knows of, and reaches too
     * few of them.
     */
    public Snapshot inMinority() {
      return new Snapshot(members, impaired, false, incarnation, rosterMajority, shutOut, unmet);
    }

    /**
     * Returns a copy in which these nodes are {@link #away}, although gossip does not know them.
     */
    public Snapshot withUnmet(Set<String> ids) {
      return new Snapshot(members, impaired, majority, incarnation, rosterMajority, shutOut, ids);
    }
  }

  /** Receives membership updates on the gossip event loop. */
  public interface Listener {
    /** A node changed state. */
    void onMemberEvent(PeerEvent event);

    /** A new snapshot is available. */
    void onSnapshot(Snapshot snapshot);

    /**
     * Another node has opened a connection for its stream. The listener takes it over.
     *
     * @param channel without handlers, and still on the gossip event loop
     * @param unread what has arrived behind the first frame
     */
    default void onStream(Channel channel, byte[] unread) {
      var _ = channel.close();
    }

    /**
     * The TCP port is open.
     *
     * @param room how many connections may be accepted at once without evicting each other
     */
    default void onListening(int port, int room) {}
  }

  /**
   * How a node gossips.
   *
   * @param cluster the label that all frames carry
   * @param keys null when gossip is not sealed
   * @param idleTimeout a connection without traffic is closed after this long
   */
  public record Setup(
      GossipOptions options,
      String cluster,
      SealKind seal,
      @Nullable CurrentKeyRing keys,
      Endpoint bind,
      Duration idleTimeout) {}

  private final Setup setup;
  private final NodeInfo self;
  private final GossipSeal seal;
  private final MisconfigurationReport problems;
  private final GossipCounts counts = new GossipCounts();
  private final GossipOptions options;
  private final Listener listener;
  private final ArrayDeque<PeerEvent> events = new ArrayDeque<>();
  private final GossipProtocol membership;
  private final PreJoinPhase start;
  private @Nullable GossipTransport transport;
  private volatile Snapshot snapshot;
  private long snapshotNanos;
  private long pausingVersion;
  private volatile long turnedAway;
  private volatile boolean hasListedAll;
  private volatile List<String> withoutTcp = List.of();
  private boolean joined;

  /**
   * Creates the loop. Deploying it opens the port. Then call {@link #discover}, {@link #confirmId}
   * and {@link #join}, in that order.
   *
   * @param lastIncarnation of this node's previous process; 0 when unknown
   */
  public GossipLoop(
      Setup setup,
      NodeInfo self,
      long lastIncarnation,
      MisconfigurationReport problems,
      Listener listener) {
    // A clock that was set back must not make this start look older than the last one.
    long incarnation = Math.max(System.currentTimeMillis() / 1_000, lastIncarnation + 1);
    this.setup = setup;
    this.self = self;
    this.seal = new GossipSeal(setup.cluster, setup.seal, setup.keys);
    this.problems = problems;
    this.options = setup.options;
    RandomGenerator random = new SplittableRandom(new SecureRandom().nextLong());
    this.listener = listener;
    this.membership = new GossipProtocol(options, self, incarnation, random, new Outbox());
    this.start =
        new PreJoinPhase(
            self,
            new PreJoinDiscovery(self, incarnation, (to, frame) -> require().send(to, frame)),
            problems);
    this.snapshot = new Snapshot(List.of(), true, false, incarnation);
  }

  @Override
  public Future<?> start() {
    transport =
        new GossipTransport(
            vertx, context, setup.idleTimeout.toMillis(), seal, counts, new TransportListener());
    return transport.start(setup.bind).onSuccess(v -> armTick());
  }

  /** Closes the port. Vert.x would not close the datagram socket. */
  @Override
  public Future<?> stop() {
    return require().stop();
  }

  /** Returns the traffic so far. Thread-safe. */
  public GossipCounts counts() {
    return counts;
  }

  /** Returns how many nodes found the roster full. Thread-safe. */
  public long turnedAway() {
    return turnedAway;
  }

  /** Returns how many senders the full table against replays has dropped. Thread-safe. */
  public long replaysForgotten() {
    return seal.replaysForgotten();
  }

  /**
   * Looks for other nodes. Thread-safe.
   *
   * @param more others are expected although their addresses are not known yet
   * @return a future that completes when a node answers or none is found, and fails if another live
   *     node has this id or no format level in common with this one
   */
  public Future<Void> discover(Collection<Endpoint> seeds, boolean more) {
    Promise<Void> found = Promise.promise();
    context.runOnContext(v -> start.begin(seeds, more, found, System.nanoTime()));
    return found.future();
  }

  /** Fails if another live node has since been found with this id. Thread-safe. */
  public Future<Void> confirmId() {
    Promise<Void> free = Promise.promise();
    context.runOnContext(v -> start.confirm(free, System.nanoTime()));
    return free.future();
  }

  /** Joins the cluster. Thread-safe. */
  public void join() {
    context.runOnContext(v -> {
      joined = true;
      membership.start(start.seeds(), start.isMoreExpected(), System.nanoTime());
      publishNow(System.nanoTime());
    });
  }

  /** See {@link GossipProtocol#declareGone}. Thread-safe. */
  public Future<Boolean> declareGone(String id, String reason) {
    Promise<Boolean> isGone = Promise.promise();
    context.runOnContext(v -> {
      boolean result = membership.declareGone(id, reason, System.nanoTime());
      publishNow(System.nanoTime());
      isGone.complete(result);
    });
    return isGone.future();
  }

  /** Returns the ALIVE nodes to which TCP connections keep failing. Thread-safe. */
  public List<String> withoutTcp() {
    return withoutTcp;
  }

  /** Replaces the seeds. Thread-safe. */
  public void seeds(Collection<Endpoint> now) {
    context.runOnContext(v -> {
      start.seeds(now);
      if (joined) {
        membership.seeds(now);
      }
    });
  }

  /** The seeds, excluding this node. Thread-safe. */
  public Collection<Endpoint> otherSeeds() {
    Endpoint own = self.gossip();
    return start.seeds().stream().filter(seed -> !seed.equals(own)).toList();
  }

  /** True if a node of this cluster is known at this address. Thread-safe. */
  public boolean isKnown(Endpoint gossip) {
    return start.found().contains(gossip)
        || snapshot.members().stream().anyMatch(m -> m.node().gossip().equals(gossip));
  }

  /** True if an address is among the seeds. Thread-safe. */
  public boolean isSeed(Endpoint address) {
    return start.seeds().contains(address);
  }

  /** True if each node that this one has heard of has answered it, or failed to. Thread-safe. */
  public boolean hasListedAll() {
    return hasListedAll;
  }

  /** True if another node has answered an inquiry. Thread-safe. */
  public boolean hasFound() {
    return !start.found().isEmpty();
  }

  /** Returns why seeds have rejected this node's gossip, by address. Thread-safe. */
  public Map<Endpoint, Kind> refusals() {
    return start.refusals();
  }

  /** Changes what this node says about itself. Thread-safe. */
  public void announce(UnaryOperator<Announcement> change) {
    context.runOnContext(v -> {
      Announcement next = change.apply(membership.announcement());
      if (!next.equals(membership.announcement())) {
        membership.announce(next);
        if (joined) {
          publishNow(System.nanoTime());
        }
      }
    });
  }

  /** Sends a goodbye and closes the transport. Thread-safe. */
  public Future<Void> leave() {
    Promise<Void> done = Promise.promise();
    context.runOnContext(v -> {
      if (joined) {
        membership.leave();
        joined = false;
      }
      // Give the goodbye time to go out before closing the socket.
      vertx.setTimer(100, id -> require().stop().onComplete(done));
    });
    return done.future();
  }

  /** The latest snapshot. Thread-safe. */
  public Snapshot snapshot() {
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
          try {
            tick();
          } finally {
            armTick();
          }
        });
  }

  private void tick() {
    seal.followKeys();
    if (isSeeking()) {
      start.onTick(System.nanoTime());
    }
    if (joined) {
      guarded(() -> membership.onTick(System.nanoTime()));
      // This looks at every peer, which is too much for each frame.
      if (membership.hasMajority() != snapshot.majority()) {
        guarded(() -> publishNow(System.nanoTime()));
      }
    }
  }

  /**
   * Inquiries go on after the join, for as long as the nodes that answer them do not reach this
   * one.
   */
  private boolean isSeeking() {
    return !joined || (snapshot.members().size() == 1 && hasFound());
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
        || membership.isImpaired() != last.impaired();
  }

  // A snapshot costs a pass over all members, and a join lists them one by one. So the members that
  // are new in one tick share a snapshot.
  private void publish() {
    long now = System.nanoTime();
    boolean isJoin = !events.isEmpty() && events.getLast().from() == null;
    if (now - snapshotNanos >= (isJoin ? options.tickNanos() : isChanged() ? 0 : SNAPSHOT_NANOS)) {
      publishNow(now);
    }
  }

  private void publishNow(long now) {
    snapshotNanos = now;
    pausingVersion = membership.pausingVersion();
    turnedAway = membership.turnedAway();
    List<PeerStatus> members = membership.members(now);
    hasListedAll = members.size() > membership.tables().rows();

    snapshot =
        new Snapshot(
            members,
            membership.isImpaired(),
            membership.hasMajority(),
            membership.incarnation(),
            membership.hasMajority(),
            start.isShutOut(members.size() == 1, now),
            Set.of());
    withoutTcp = require().failingAmong(snapshot.ids(PeerState.ALIVE));
    for (PeerEvent event = events.poll(); event != null; event = events.poll()) {
      listener.onMemberEvent(event);
    }
    listener.onSnapshot(snapshot);
  }

  private final class TransportListener implements GossipTransport.Listener {
    @Override
    public void onFrame(Endpoint from, Frame frame) {
      if (frame instanceof Frame.WithSender || frame instanceof Frame.ShortBeat) {
        if (joined && !(frame instanceof Frame.InquiryReply && isSeeking())) {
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
    public void onListening(int port, int room) {
      listener.onListening(port, room);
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

  private final class Outbox implements GossipActions {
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
    public void event(PeerEvent event) {
      events.add(event);
    }

    @Override
    public void idTaken(NodeInfo holder, NodeInfo claimant) {
      problems.onIdTaken(holder, claimant, System.nanoTime());
    }
  }
}
