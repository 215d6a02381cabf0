package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;
import static io.phial.chaos.simulator.Scheduler.SECOND;

import io.phial.Endpoint;
import io.phial.membership.gossip.ConnectResult;
import io.phial.membership.gossip.GossipActions;
import io.phial.membership.gossip.GossipProtocol;
import io.phial.membership.gossip.PeerEvent;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.FrameCodec;
import io.phial.membership.wire.NodeInfo;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.SplittableRandom;

/** The process, sockets and clock around one real {@link GossipProtocol}. */
final class SimNode extends Network.Host implements GossipActions {
  /** A socket buffer of the usual 212,992 bytes holds about this many small datagrams. */
  private static final int QUEUED_MAX = 300;

  private static final long LONG_AGO_NANOS = Long.MIN_VALUE / 2;

  final String id;
  final NodeInfo info;
  GossipProtocol membership;

  /** The process exists, though it may be paused. */
  boolean up;

  /** Connection attempts time out instead of being refused. */
  boolean hostDown;

  /** The node no longer counts towards the majority. */
  boolean left;

  /** Changes with every start and end of the process, which makes its timers stale. */
  int generation;

  /** The incarnation with which the process started. */
  long birth;

  /** The nodes that this one observes, by id. */
  Map<String, Endpoint> subjects = Map.of();

  long startedNanos;
  long resumedNanos = LONG_AGO_NANOS;
  long clockOffsetNanos;
  long tickJitterNanos;
  long sentBytes;

  private final SimCluster cluster;
  private final Scheduler time;
  private final Network network;
  private final double drift;
  private final Queue<Runnable> queued = new ArrayDeque<>();
  private int pauses;
  private int impairments;
  private long repairedNanos;

  SimNode(SimCluster cluster, int index, NodeInfo info) {
    super(index);
    this.cluster = cluster;
    this.info = info;
    id = info.id();
    time = cluster.time;
    network = cluster.network;
    SplittableRandom random = cluster.random.split();
    drift = (random.nextDouble() - 0.5) * 1e-3;
    // Some clocks overflow early, to test that instants are compared only by subtraction.
    clockOffsetNanos =
        random.nextInt(4) == 0 ? Long.MAX_VALUE - 40 * SECOND : random.nextLong() >> 8;
    tickJitterNanos = cluster.options.tickNanos() / 10;
    membership = newMembership();
  }

  private GossipProtocol newMembership() {
    SplittableRandom random = new SplittableRandom(cluster.random.nextLong());
    return new GossipProtocol(cluster.options, info, birth, random, this);
  }

  /** Returns the node's monotonic time, with its own offset and drift. */
  long clock() {
    return clockOffsetNanos + time.now() + (long) (drift * time.now());
  }

  /** Starts a process, which takes the wall clock as its incarnation. */
  void start() {
    start(cluster.wallSeconds());
  }

  void start(long incarnation) {
    generation++;
    up = true;
    hostDown = false;
    left = false;
    birth = incarnation;
    subjects = Map.of();
    startedNanos = time.now();
    resumedNanos = LONG_AGO_NANOS;
    queued.clear();
    pauses = 0;
    membership = newMembership();
    cluster.log(id + " starts with incarnation " + birth);
    input(() -> membership.start(cluster.seeds, clock()));
    tickLater(generation, cluster.random.nextLong(cluster.options.tickNanos()));
  }

  private void tickLater(int process, long nanos) {
    time.later(
        nanos,
        () -> {
          if (generation == process) {
            tick();
            long jitter = cluster.random.nextLong(tickJitterNanos);
            tickLater(process, cluster.options.tickNanos() + jitter);
          }
        });
  }

  private void tick() {
    if (!isPaused()) {
      membership.onTick(clock());
      cluster.afterInput.accept(this);
    }
  }

  /** Handles input now, or after the pause. */
  void input(Runnable action) {
    if (!isPaused()) {
      action.run();
      cluster.afterInput.accept(this);
    } else if (queued.size() < QUEUED_MAX) {
      queued.add(action);
    }
  }

  /** Drops the input if the process that it is meant for has ended. */
  private void input(int process, Runnable action) {
    if (up && generation == process) {
      input(action);
    }
  }

  /** Marks the start of a fault that justifies a DEAD verdict about this node. */
  void impair() {
    impairments++;
  }

  void repair() {
    impairments--;
    repairedNanos = time.now();
  }

  /** Returns the time since the last impairment, or -1 during one. */
  long unimpairedNanos() {
    return impairments == 0 ? time.now() - repairedNanos : -1;
  }

  boolean isHealthy() {
    return up && !isPaused() && impairments == 0;
  }

  boolean isPaused() {
    return pauses > 0;
  }

  /** Like SIGSTOP: input is queued. */
  void pause() {
    pauses++;
  }

  void pause(long nanos) {
    int process = generation;
    pause();
    time.later(nanos, () -> resume(process));
  }

  /** Like SIGCONT: the first tick comes before or after the queued input. */
  void resume() {
    if (--pauses == 0 && up) {
      resumedNanos = time.now();
      if (cluster.random.nextBoolean()) {
        tick();
      }
      while (!queued.isEmpty()) {
        input(queued.remove());
      }
    }
  }

  /** Resumes unless the process of this generation has ended. */
  void resume(int process) {
    if (generation == process) {
      resume();
    }
  }

  /** Lets the process run only in short slices with long gaps. */
  void starve(SplittableRandom random, long untilNanos) {
    int process = generation;
    long gap = random.nextLong(100 * MILLI, 1_500 * MILLI);
    pause(gap);
    time.later(
        gap + random.nextLong(20 * MILLI, 200 * MILLI),
        () -> {
          if (generation == process && time.now() < untilNanos) {
            starve(random, untilNanos);
          }
        });
  }

  /** Like SIGKILL: the host closes the connections of the observers. */
  void kill() {
    stop();
    for (SimNode other : cluster.nodes) {
      if (other.up && other.subjects.containsKey(id) && !network.isCut(this, other)) {
        int process = other.generation;
        Runnable closed = () -> other.membership.onConnectionLost(id, true, other.clock());
        long nanos = network.roundTripNanos(this, other);
        if (nanos != Network.LOST) {
          time.later(nanos, () -> other.input(process, closed));
        }
      }
    }
  }

  /** Ends the process without notice to its observers. */
  void stop() {
    up = false;
    generation++;
  }

  void powerOff() {
    stop();
    hostDown = true;
  }

  /** Like SIGTERM: says goodbye and stops. */
  void leave() {
    membership.leave();
    cluster.afterInput.accept(this);
    left = true;
    stop();
  }

  @Override
  public void datagram(Endpoint to, Frame frame) {
    byte[] encoded = cluster.encode(frame);
    if (encoded.length + FrameSizes.SEALING > FrameCodec.DATAGRAM_BYTES_MAX) {
      throw new IllegalStateException("bytes=" + encoded.length + " frame=" + frame);
    }
    int bytes = encoded.length + FrameSizes.AROUND_DATAGRAM;
    sentBytes += bytes;
    SimNode target = cluster.at(to);
    network.datagram(this, target, bytes, target.arrival(this, encoded));
    if (network.isDuplicated()) {
      network.datagram(this, target, bytes, target.arrival(this, encoded));
    }
  }

  @Override
  public void stream(Endpoint to, Frame frame) {
    byte[] encoded = cluster.encode(frame);
    int bytes = encoded.length + FrameSizes.AROUND_STREAM;
    sentBytes += bytes;
    SimNode target = cluster.at(to);
    if (target.up) {
      network.stream(this, target, bytes, target.arrival(this, encoded));
    }
  }

  private Runnable arrival(SimNode from, byte[] encoded) {
    int process = generation;
    Runnable read = () -> membership.onFrame(from.info.gossip(), cluster.decode(encoded), clock());
    return () -> input(process, read);
  }

  @Override
  public void probe(String nodeId, Endpoint to) {
    SimNode target = cluster.at(to);
    int process = generation;
    if (network.isRejected(this, target)) {
      time.later(MILLI, () -> onProbe(process, nodeId, ConnectResult.REFUSED));
      return;
    }
    long nanos = target.hostDown ? Network.LOST : network.roundTripNanos(this, target);
    if (nanos == Network.LOST) {
      time.later(
          GossipLoop.CONNECT_TIMEOUT_MILLIS * MILLI,
          () -> onProbe(process, nodeId, ConnectResult.NO_ANSWER));
    } else {
      time.later(
          nanos,
          () ->
              onProbe(process, nodeId, target.up ? ConnectResult.ACCEPTED : ConnectResult.REFUSED));
    }
  }

  private void onProbe(int process, String nodeId, ConnectResult result) {
    input(process, () -> membership.onProbe(nodeId, result, clock()));
  }

  @Override
  public void observe(Map<String, Endpoint> wanted) {
    subjects = wanted;
  }

  @Override
  public void event(PeerEvent event) {
    cluster.onEvent(this, event);
  }

  @Override
  public String toString() {
    return id;
  }
}
