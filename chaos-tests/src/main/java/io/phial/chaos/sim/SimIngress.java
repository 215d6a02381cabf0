package io.phial.chaos.sim;

import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.IntervalPreferences;
import io.phial.core.registry.IntervalRule;
import io.phial.core.registry.PhaseSpreader;
import io.phial.core.registry.Profile;
import io.phial.core.registry.Profiles;
import io.phial.core.registry.SessionAllocator;
import io.phial.core.registry.Shard;
import io.phial.core.registry.ShardOptions;
import io.phial.core.registry.Transport;
import io.phial.core.registry.VerdictSink;
import io.phial.core.wire.BeatCodec;
import io.phial.core.wire.ClientTraits;
import io.phial.core.wire.RegistrationMessage;
import io.phial.core.wire.RegistrationMessage.Challenge;
import io.phial.core.wire.RegistrationMessage.Hello;
import io.phial.core.wire.RegistrationMessage.Welcome;
import io.phial.core.wire.SessionKey;
import io.phial.core.wire.SessionMasterSecret;
import io.phial.node.clients.PendingIntervals;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * Simulates the UDP ingress of a few nodes. The first node owns all slots and runs a real shard.
 * Production code makes the decisions.
 */
final class SimIngress {
  static final int NODES = 3;

  private static final long MILLI = World.MILLI;
  private static final SessionMasterSecret SECRET =
      SessionMasterSecret.of(new byte[SessionMasterSecret.BYTES]);

  private final Timeline time;
  private final Network lan;
  private final SessionAllocator sessions;
  private final Profiles profiles;
  private final Shard shard;
  private final PhaseSpreader phases = new PhaseSpreader();
  private final List<PendingIntervals> told = new ArrayList<>();

  /** Per node, the sessions that must register again. */
  private final List<Set<Integer>> strangers = new ArrayList<>();

  private BooleanSupplier isRunning = () -> true;

  SimIngress(Timeline time, RandomGenerator random, ShardOptions options, VerdictSink sink) {
    this.time = time;
    this.lan = new Network(Climate.LAN, random);
    this.sessions = new SessionAllocator(random);
    this.profiles = options.allProfiles();
    this.shard = new Shard(options, sink, time.now());
    for (int i = 0; i < NODES; i++) {
      told.add(new PendingIntervals());
      strangers.add(new HashSet<>());
    }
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

  /** Skips the ticks while the condition is false. */
  void runWhile(BooleanSupplier condition) {
    isRunning = condition;
  }

  Shard shard() {
    return shard;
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
      onBeat(node, data, answer);
    } else if (RegistrationMessage.decode(data, data.length) instanceof Hello hello) {
      onHello(node, hello, sender, answer);
    } else {
      throw new IllegalStateException("clients here only register and beat, kind=" + kind);
    }
  }

  private void onHello(int node, Hello hello, String sender, Consumer<byte[]> answer) {
    long wallMillis = time.now() / MILLI;
    if (!SECRET.isCookie(hello.cookie(), sender, hello.id(), wallMillis)) {
      long cookie = SECRET.cookie(sender, hello.id(), wallMillis);
      answer.accept(new Challenge(hello.nonce(), cookie).encode());
      return;
    }
    between(
        node,
        () -> {
          ClientSpec spec = shard.pacing().underLoad(spec(hello));
          SessionAllocator.Given given = sessions.give(shard, spec);
          shard.register(spec.withSession(given.current(), spec.intervalNanos()), time.now());
          between(
              node,
              () -> answer.accept(welcome(node, hello, given.session(), spec.intervalNanos())));
        });
  }

  private ClientSpec spec(Hello hello) {
    long declared = hello.intervalMillis() * MILLI;
    int number = profiles.choose(hello.usage().profile(), hello.id());
    Profile profile = profiles.of(number);
    ClientSpec spec =
        new ClientSpec(hello.id(), 0, hello.incarnation(), Transport.UDP, declared, false);
    if (!profile.isAdaptive()) {
      return spec.withProfile(number, declared);
    }
    boolean background = hello.usage().mode() == ClientTraits.Mode.BACKGROUND;
    IntervalPreferences terms =
        new IntervalPreferences(true, true, hello.intervalMillis(), background, 0);
    return spec.withProfile(number, IntervalRule.chosenNanos(profile, terms, 0, 0))
        .withTerms(terms);
  }

  private byte[] welcome(int node, Hello hello, int session, long intervalNanos) {
    told.get(node).remove(session);
    strangers.get(node).remove(session);
    int first =
        hello.usage().isSaid()
            ? (int) (phases.firstBeatNanos(intervalNanos, time.now()) / MILLI)
            : -1;
    SessionKey key = SECRET.keyOf(session);
    int millis = (int) (intervalNanos / MILLI);
    return new Welcome(hello.nonce(), session, key, millis, first).encode();
  }

  private void onBeat(int node, byte[] data, Consumer<byte[]> answer) {
    int session = BeatCodec.session(data);
    int counter = BeatCodec.counter(data);
    SessionKey key = SECRET.keyOf(session);
    boolean asks = BeatCodec.isAuthentic(BeatCodec.Kind.BEAT, key, data, data.length);
    if (!asks && !BeatCodec.isQuietBeat(key, data)) {
      throw new IllegalStateException("beat must be authentic, session=" + session);
    }
    int flags = strangers.get(node).contains(session) ? BeatCodec.REGISTER_AGAIN : 0;
    int toldMillis = told.get(node).take(session, counter);
    if (asks || flags != 0 || toldMillis != 0) {
      answer.accept(BeatCodec.ack(key, session, counter, flags, toldMillis));
    }
    between(
        node,
        () -> {
          int row = SessionAllocator.rowOf(shard, session);
          if (row != Shard.NONE) {
            shard.onBeat(row, counter, time.now());
          }
          if (row == Shard.NONE
              || SessionAllocator.isToRenew(session, counter)
              || shard.isLost(row, counter)) {
            between(node, () -> strangers.get(node).add(session));
            return;
          }
          int millis = shard.pacing().toTellMillis(row);
          if (millis > 0) {
            between(node, () -> told.get(node).put(session, counter, millis, time.now()));
          }
        });
  }

  /** Simulates the hop between a node and the owner. */
  private void between(int node, Runnable what) {
    if (node == 0) {
      what.run();
    } else {
      time.later(lan.datagramNanos(node, 0, BeatCodec.BEAT_BYTES, time.now()), what);
    }
  }
}
