package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;

import io.phial.Transport;
import io.phial.chaos.simulator.Network.Host;
import io.phial.core.overload.PhaseSpreader;
import io.phial.core.shard.SessionAllocator;
import io.phial.core.shard.Shard;
import io.phial.core.shard.ShardOptions;
import io.phial.core.shard.VerdictSink;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.IntervalPreferences;
import io.phial.core.spec.IntervalRule;
import io.phial.core.spec.Profile;
import io.phial.core.spec.Profiles;
import io.phial.node.routing.PendingIntervalChanges;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.RegistrationMessage.Challenge;
import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.RegistrationMessage.Welcome;
import io.phial.protocol.SessionKey;
import io.phial.protocol.SessionMasterSecret;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * Simulates the UDP ingress of a few nodes. The first node owns all slots and runs a real shard.
 * Production code makes the decisions.
 */
final class SimIngress {
  static final int NODES = 3;

  private static final SessionMasterSecret SECRET =
      SessionMasterSecret.of(new byte[SessionMasterSecret.BYTES]);

  /**
   * The ingress of one node.
   *
   * @param unknown the sessions that must register again
   */
  private record Node(Host host, PendingIntervalChanges intervals, Set<Integer> unknown) {}

  final Shard shard;

  /** The shard gets no ticks while this is false. */
  BooleanSupplier isRunning = () -> true;

  private final Scheduler time;
  private final Network lan;
  private final SessionAllocator sessions;
  private final Profiles profiles;
  private final PhaseSpreader phases = new PhaseSpreader();
  private final List<Node> nodes =
      IntStream.range(0, NODES)
          .mapToObj(i -> new Node(new Host(i), new PendingIntervalChanges(), new HashSet<>()))
          .toList();

  SimIngress(Scheduler time, RandomGenerator random, ShardOptions options, VerdictSink sink) {
    this.time = time;
    lan = new Network(Network.Profile.LAN, time, random);
    sessions = new SessionAllocator(random);
    profiles = options.allProfiles();
    shard = new Shard(options, sink, time.now());
    tick(options.tickNanos());
  }

  private void tick(long nanos) {
    time.later(
        nanos,
        () -> {
          if (isRunning.getAsBoolean()) {
            shard.onTick(time.now());
          }
          tick(nanos);
        });
  }

  /**
   * A datagram of a client arrived at a node.
   *
   * @param sender the address that it came from
   * @param answer brings a datagram back to that address
   */
  void onDatagram(int node, byte[] data, String sender, Consumer<byte[]> answer) {
    BeatCodec.Kind kind = BeatCodec.kindOf(data, data.length);
    if (kind == BeatCodec.Kind.BEAT) {
      onBeat(nodes.get(node), data, answer);
    } else if (RegistrationMessage.decode(data, data.length) instanceof Hello hello) {
      onHello(nodes.get(node), hello, sender, answer);
    } else {
      throw new IllegalStateException("clients here only register and beat, kind=" + kind);
    }
  }

  private void onHello(Node node, Hello hello, String sender, Consumer<byte[]> answer) {
    long wallMillis = time.now() / MILLI;
    if (!SECRET.isCookie(hello.cookie(), sender, hello.id(), wallMillis)) {
      long cookie = SECRET.cookie(sender, hello.id(), wallMillis);
      answer.accept(new Challenge(hello.nonce(), cookie).encode());
      return;
    }
    hop(
        node,
        () -> {
          ClientSpec spec = shard.pacing().underLoad(spec(hello));
          SessionAllocator.Allocation given = sessions.give(shard, spec);
          shard.register(spec.withSession(given.current(), spec.intervalNanos()), time.now());
          hop(node, () -> answer.accept(welcome(node, hello, given.session(), spec)));
        });
  }

  private ClientSpec spec(Hello hello) {
    long declared = hello.intervalMillis() * MILLI;
    String name = profiles.choose(hello.traits().profile(), hello.id());
    Profile profile = profiles.of(name);
    ClientSpec spec =
        new ClientSpec(hello.id(), 0, hello.incarnation(), Transport.UDP, declared, false);
    if (!profile.isAdaptive()) {
      return spec.withProfile(name, declared);
    }
    boolean background = hello.traits().mode() == ClientTraits.Mode.BACKGROUND;
    IntervalPreferences terms =
        new IntervalPreferences(true, true, hello.intervalMillis(), background, 0);
    return spec.withProfile(name, IntervalRule.chosenNanos(profile, terms, 0, 0))
        .withPreferences(terms);
  }

  private byte[] welcome(Node node, Hello hello, int session, ClientSpec spec) {
    node.intervals.remove(session);
    node.unknown.remove(session);
    long nanos = spec.intervalNanos();
    long first = hello.traits().isSaid() ? phases.firstBeatNanos(nanos, time.now()) / MILLI : -1;
    SessionKey key = SECRET.keyOf(session);
    return new Welcome(hello.nonce(), session, key, (int) (nanos / MILLI), (int) first).encode();
  }

  private void onBeat(Node node, byte[] data, Consumer<byte[]> answer) {
    int session = BeatCodec.session(data);
    int counter = BeatCodec.counter(data);
    SessionKey key = SECRET.keyOf(session);
    boolean asks = BeatCodec.isAuthentic(BeatCodec.Kind.BEAT, key, data, data.length);
    if (!asks && !BeatCodec.isQuietBeat(key, data)) {
      throw new IllegalStateException("beat must be authentic, session=" + session);
    }
    int flags = node.unknown.contains(session) ? BeatCodec.REGISTER_AGAIN : 0;
    int toldMillis = node.intervals.take(session, counter);
    if (asks || flags != 0 || toldMillis != 0) {
      answer.accept(BeatCodec.ack(key, session, counter, flags, toldMillis));
    }
    hop(
        node,
        () -> {
          int row = SessionAllocator.rowOf(shard, session);
          if (row != Shard.NONE) {
            shard.onBeat(row, counter, time.now());
          }
          if (row == Shard.NONE
              || SessionAllocator.isToRenew(session, counter)
              || shard.isLost(row, counter)) {
            hop(node, () -> node.unknown.add(session));
            return;
          }
          int millis = shard.pacing().toTellMillis(row);
          if (millis > 0) {
            hop(node, () -> node.intervals.put(session, counter, millis, time.now()));
          }
        });
  }

  /** Simulates the hop between a node and the owner. */
  private void hop(Node node, Runnable what) {
    if (node.host.index == 0) {
      what.run();
    } else {
      lan.datagram(node.host, nodes.get(0).host, BeatCodec.BEAT_BYTES, what);
    }
  }
}
