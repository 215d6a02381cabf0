package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.SECOND;
import static io.phial.membership.gossip.PeerState.DEAD;
import static io.phial.membership.gossip.PeerState.UNREACHABLE;
import static java.util.Objects.requireNonNull;

import io.phial.Endpoint;
import io.phial.chaos.simulator.Network.Profile;
import io.phial.common.MalformedFrameException;
import io.phial.membership.gossip.GossipOptions;
import io.phial.membership.gossip.PeerEvent;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.wire.AccusationKind;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.FrameCodec;
import io.phial.membership.wire.GossipedNodeState;
import io.phial.membership.wire.NodeInfo;
import io.phial.membership.wire.RosterSyncEntry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster in virtual time. To script a run, inject faults into {@link #nodes} or {@link
 * #network}, call {@link #run}, and read {@link #verdicts}. Single-threaded.
 */
final class SimCluster {
  private static final long WALL_SECONDS_AT_START = 1_700_000_000L;
  private static final int SEED_NODES = 3;
  private static final int PORT = 7946;

  /** A change of state that an observer published. */
  record Verdict(long atNanos, SimNode observer, SimNode subject, PeerEvent event) {
    boolean is(PeerState... states) {
      return Arrays.asList(states).contains(event.to());
    }

    @Override
    public String toString() {
      String from = Objects.toString(event.from(), "unknown");
      String change = observer + ": " + subject + " " + from + " -> " + event.to();
      String phi = String.format(Locale.ROOT, ", phi %.1f: ", event.phi());
      return change + ", incarnation " + event.incarnation() + phi + event.reason();
    }
  }

  /**
   * The times until all other nodes had detected a hang; NaN if some never did.
   *
   * @param unaware the nodes that did not declare it DEAD
   */
  record Detection(double unreachableMillis, double deadMillis, List<SimNode> unaware) {}

  final Scheduler time = new Scheduler();
  final List<SimNode> nodes = new ArrayList<>();
  final List<Endpoint> seeds = new ArrayList<>();
  final List<Verdict> verdicts = new ArrayList<>();
  final List<Consumer<Verdict>> listeners = new ArrayList<>();
  final GossipOptions options;
  final SplittableRandom random;
  final Network network;

  /** Called whenever a node has handled an input. */
  Consumer<SimNode> afterInput = node -> {};

  /** Gets one line for each fault, start and verdict. */
  @Nullable Consumer<String> out;

  private final int zones;
  private final Map<String, SimNode> byId = new HashMap<>();
  private final Map<Endpoint, SimNode> byAddress = new HashMap<>();
  private final FrameCodec codec = new FrameCodec("sim");
  private final ByteBuffer buffer = ByteBuffer.allocate(FrameCodec.STREAM_BYTES_MAX);

  SimCluster(long seed, GossipOptions options, Profile profile, int zones) {
    this.options = options;
    this.zones = zones;
    random = new SplittableRandom(seed);
    network = new Network(profile, time, random.split());
  }

  /**
   * Returns a stable cluster with default options on a LAN. Above 100 nodes it is preloaded,
   * because the gossip from hundreds of simultaneous starts takes a minute to settle.
   */
  static SimCluster stable(long seed, int size) {
    boolean large = size > 100;
    SimCluster cluster = new SimCluster(seed, GossipOptions.defaults(), Profile.LAN, large ? 3 : 1);
    cluster.add(size);
    return cluster.startAll();
  }

  /** Starts nodes within a second, and runs until they are stable. */
  SimCluster form(int size) {
    add(size);
    return startWithinSecond();
  }

  /** Starts the nodes that were added, and runs until they are stable. */
  SimCluster startAll() {
    return nodes.size() > 100 ? preload() : startWithinSecond();
  }

  private SimCluster startWithinSecond() {
    nodes.forEach(node -> time.later(random.nextLong(SECOND), node::start));
    run(20 + 2 * random.nextDouble());
    return this;
  }

  private SimCluster preload() {
    long birth = wallSeconds();
    List<RosterSyncEntry> roster = new ArrayList<>();
    for (SimNode node : nodes) {
      roster.add(
          new RosterSyncEntry(
              node.info, birth, birth, GossipedNodeState.ALIVE, AccusationKind.SILENCE));
    }
    for (SimNode node : nodes) {
      SimNode sender = nodes.get(node.index == 0 ? 1 : 0);
      Frame sync = new Frame.Sync(new Frame.SenderId(sender.id, birth, birth), false, roster);
      node.start();
      node.membership.onFrame(sender.info.gossip(), sync, node.clock());
    }
    for (int i = 0; i < 150; i++) {
      run(0.1);
      verdicts.clear(); // one for each pair of nodes would not fit in memory
    }
    run(random.nextDouble());
    return this;
  }

  /** Adds the nodes n1, n2 and so on without starting them. */
  List<SimNode> add(int size) {
    for (int number = 1; number <= size; number++) {
      add("n" + number);
    }
    return nodes;
  }

  SimNode add(String id) {
    return add(id, nextZone());
  }

  SimNode add(String id, String zone) {
    int number = nodes.size() + 1;
    return add(id, zone, new Endpoint("10.0." + number / 256 + "." + number % 256, PORT));
  }

  SimNode add(String id, Endpoint at) {
    return add(id, nextZone(), at);
  }

  private SimNode add(String id, String zone, Endpoint at) {
    SimNode node = new SimNode(this, nodes.size(), new NodeInfo(id, zone, at, at, at, at, 1));
    nodes.add(node);
    byId.put(id, node);
    byAddress.put(at, node);
    if (seeds.size() < SEED_NODES) {
      seeds.add(at);
    }
    return node;
  }

  private String nextZone() {
    return zones <= 1 ? "" : "z" + nodes.size() % zones;
  }

  /** Returns the latest node at this address. */
  SimNode at(Endpoint address) {
    return requireNonNull(byAddress.get(address), () -> "no node ever had the address " + address);
  }

  /** Returns the latest node with this id. */
  SimNode node(String id) {
    return requireNonNull(byId.get(id), () -> "no node ever had the id " + id);
  }

  SimNode any() {
    return nodes.get(random.nextInt(nodes.size()));
  }

  /** Returns the running or paused nodes, without these. */
  List<SimNode> allBut(SimNode... excluded) {
    return nodes.stream().filter(node -> node.up && !List.of(excluded).contains(node)).toList();
  }

  long wallSeconds() {
    return WALL_SECONDS_AT_START + time.now() / SECOND;
  }

  void run(double seconds) {
    time.run(seconds);
  }

  /** Runs for this long, and returns the bytes that a node sent per second. */
  double bytesPerSecond(double seconds) {
    long before = nodes.stream().mapToLong(node -> node.sentBytes).sum();
    run(seconds);
    long after = nodes.stream().mapToLong(node -> node.sentBytes).sum();
    return (after - before) / seconds / nodes.size();
  }

  /** Pauses a node for this long, and measures how fast the others detect it. */
  Detection hang(SimNode victim, double seconds) {
    long sinceNanos = time.now();
    victim.impair();
    victim.pause();
    run(seconds);
    List<SimNode> others = allBut(victim);
    DoubleStream unreachable =
        others.stream().mapToDouble(n -> millisUntil(n, victim, sinceNanos, UNREACHABLE, DEAD));
    DoubleStream dead = others.stream().mapToDouble(n -> millisUntil(n, victim, sinceNanos, DEAD));
    List<SimNode> unaware =
        others.stream()
            .filter(n -> Double.isNaN(millisUntil(n, victim, sinceNanos, DEAD)))
            .toList();
    var detection =
        new Detection(unreachable.max().orElseThrow(), dead.max().orElseThrow(), unaware);
    victim.resume();
    victim.repair();
    return detection;
  }

  /** Returns the time until the observer's first verdict with one of these states, or NaN. */
  double millisUntil(SimNode observer, SimNode subject, long sinceNanos, PeerState... states) {
    for (Verdict v : verdicts) {
      if (v.observer == observer
          && v.subject == subject
          && v.atNanos >= sinceNanos
          && v.is(states)) {
        return (v.atNanos - sinceNanos) / 1e6;
      }
    }
    return Double.NaN;
  }

  long count(Predicate<Verdict> condition) {
    return verdicts.stream().filter(condition).count();
  }

  void onEvent(SimNode observer, PeerEvent event) {
    Verdict verdict = new Verdict(time.now(), observer, node(event.node().id()), event);
    log(verdict);
    verdicts.add(verdict);
    listeners.forEach(listener -> listener.accept(verdict));
  }

  void log(Object line) {
    if (out != null) {
      out.accept(String.format(Locale.ROOT, "%9.3f  %s", time.now() / 1e9, line));
    }
  }

  byte[] encode(Frame frame) {
    return Arrays.copyOf(buffer.array(), codec.encode(frame, buffer.clear()));
  }

  Frame decode(byte[] encoded) {
    try {
      return codec.decode(ByteBuffer.wrap(encoded));
    } catch (MalformedFrameException e) {
      throw new IllegalStateException("cannot decode a frame that the simulator encoded", e);
    }
  }
}
