package io.phial.chaos.phi;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.registry.ClientSnapshot;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Shard;
import io.phial.core.registry.ShardOptions;
import io.phial.core.registry.VerdictChange;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** A shard with the default options in virtual time. Its clients beat up to 20 ms late. */
final class VirtualShard {
  static final long MILLI = 1_000_000L;
  static final long SECOND = 1_000 * MILLI;

  private static final String ID = "client-";

  /** A client. */
  static final class Beater {
    int row;
    long intervalNanos;

    /** The share of its beats that get lost. */
    double loss;

    /** Beats received since the last call to {@link #pace}. */
    int heard;

    /** The client goes silent when {@link #heard} reaches this number. */
    int heardMax = Integer.MAX_VALUE;

    /** When the last beat arrived. */
    long heardNanos;

    /** The value of {@link #heard} when the client was last suspected, or -1. */
    int heardWhenSuspected = -1;

    private final List<VerdictChange> changes = new ArrayList<>();
    private int sequence;
    private long nextNanos;
    private long lateNanos;

    /** Returns the time from the last beat to this verdict, or infinity if none followed. */
    double nanosTo(Verdict verdict) {
      return changes.stream()
          .filter(change -> change.to() == verdict && change.atNanos() > heardNanos)
          .mapToDouble(change -> (double) (change.atNanos() - heardNanos))
          .findFirst()
          .orElse(Double.POSITIVE_INFINITY);
    }
  }

  final Shard shard = new Shard(ShardOptions.defaults(), (row, change) -> onChange(change), SECOND);
  final List<Beater> beaters = new ArrayList<>();

  /** The number of SUSPECT and DEAD verdicts. */
  int accusations;

  private final long tickNanos = ShardOptions.defaults().tickNanos();
  private final SplittableRandom random;
  private long nowNanos = SECOND;

  VirtualShard(long seed) {
    random = new SplittableRandom(seed);
  }

  private void onChange(VerdictChange change) {
    Beater beater = beaters.get(Integer.parseInt(change.id().substring(ID.length())));
    beater.changes.add(change);
    accusations += change.to() == Verdict.SUSPECT || change.to() == Verdict.DEAD ? 1 : 0;
    if (change.to() == Verdict.SUSPECT) {
      beater.heardWhenSuspected = beater.heard;
    }
  }

  /** Registers clients of one transport; 0 as the declared interval leaves it to be learned. */
  void add(int count, Transport transport, long declaredNanos, long intervalNanos) {
    for (int n = 0; n < count; n++) {
      int number = beaters.size();
      int session = transport == Transport.UDP ? number + 1 : 0;
      ClientSpec spec = new ClientSpec(ID + number, session, 1, transport, declaredNanos, false);
      Beater beater = new Beater();
      beaters.add(beater);
      beater.row = shard.register(spec, nowNanos);
      beater.intervalNanos = intervalNanos;
      beater.nextNanos = nowNanos + 1 + random.nextLong(intervalNanos);
    }
  }

  /** Makes all clients announce and apply a new interval by registering again. */
  void announce(long intervalNanos) {
    for (Beater beater : beaters) {
      ClientSpec old = shard.spec(beater.row);
      var spec = new ClientSpec(old.id(), old.session(), 1, old.transport(), intervalNanos, false);
      shard.register(spec, nowNanos);
      beater.intervalNanos = intervalNanos;
      beater.nextNanos = nowNanos + intervalNanos;
    }
  }

  /** Changes the interval of all clients from their last beat on, without announcing it. */
  void pace(long intervalNanos) {
    for (Beater beater : beaters) {
      beater.nextNanos += intervalNanos - beater.intervalNanos;
      beater.intervalNanos = intervalNanos;
      beater.heard = 0;
      beater.heardWhenSuspected = -1;
    }
  }

  /** Stops a client's beats and returns what the shard now predicts for it. */
  ClientSnapshot silence(Beater beater) {
    beater.heardMax = 0;
    return shard.snapshot(beater.row, nowNanos);
  }

  /** Advances time, delivering ticks and beats. */
  void run(long nanos) {
    long end = nowNanos + nanos;
    while (end - nowNanos > 0) {
      nowNanos += tickNanos;
      beaters.forEach(this::deliver);
      shard.onTick(nowNanos);
    }
  }

  /** Stalls the loop, then delivers the queued beats before or after a tick. */
  void stall(long nanos, boolean isTickFirst) {
    nowNanos += nanos;
    if (isTickFirst) {
      shard.onTick(nowNanos);
    }
    beaters.forEach(this::deliver);
  }

  private void deliver(Beater beater) {
    while (beater.heard < beater.heardMax && beater.nextNanos - nowNanos <= 0) {
      beater.sequence++;
      if (beater.loss == 0 || random.nextDouble() >= beater.loss) {
        int sequence = shard.spec(beater.row).session() == 0 ? -1 : beater.sequence & 0xFFFF;
        shard.onBeat(beater.row, sequence, nowNanos);
        beater.heardNanos = nowNanos;
        beater.heard++;
      }
      // Jitter does not add up: the schedule is kept, only this arrival is late.
      long late = random.nextLong(20 * MILLI);
      beater.nextNanos += beater.intervalNanos - beater.lateNanos + late;
      beater.lateNanos = late;
    }
  }
}
