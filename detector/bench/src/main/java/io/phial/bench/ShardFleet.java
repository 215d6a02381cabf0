package io.phial.bench;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.shard.Shard;
import io.phial.core.shard.ShardOptions;
import io.phial.core.shard.VerdictChange;
import io.phial.core.shard.VerdictSink;
import io.phial.core.spec.ClientSpec;
import java.util.Arrays;

/** A Phial shard. */
final class ShardFleet implements Fleet {
  /** Beats per batch. */
  static final int BATCH = 64;

  private final Shard shard = shard(ShardFleet::requireAlive);
  private final int[] rows;
  private final int[] batchRows = new int[BATCH];
  private final int[] noSequences = new int[BATCH];

  ShardFleet(int clients) {
    Arrays.fill(noSequences, -1);
    rows = new int[clients];
    Arrays.setAll(rows, client -> shard.register(spec(client, SECOND), SECOND));
  }

  static ClientSpec spec(int client, long intervalNanos) {
    return new ClientSpec(Fleet.id(client), client + 1, 1, Transport.UDP, intervalNanos, false);
  }

  /** Creates a shard without stall detection, which does not apply in virtual time. */
  static Shard shard(VerdictSink sink) {
    ShardOptions o = ShardOptions.defaults();
    return new Shard(
        new ShardOptions(
            o.clientsMax(),
            o.tickNanos(),
            Long.MAX_VALUE / 4,
            o.suspectPhi(),
            o.deadPhi(),
            o.graceIntervals(),
            o.graceNanosMin(),
            o.reconnectGraceNanos(),
            o.learnIntervalNanosMax(),
            o.deadRetentionNanos(),
            o.profiles(),
            o.silenceNanosMax()),
        sink,
        SECOND);
  }

  private static void requireAlive(int row, VerdictChange change) {
    if (change.to() != Verdict.ALIVE) {
      throw new IllegalStateException("the benchmark must measure healthy clients: " + change);
    }
  }

  @Override
  public double beat(int client, long nanos, long laterNanos) {
    shard.onBeat(rows[client], -1, nanos);
    return shard.phi(rows[client], laterNanos);
  }

  /** Records a batch of beats and returns the sum of the clients' phi values. */
  double batch(int[] clients, long nanos, long laterNanos) {
    for (int i = 0; i < clients.length; i++) {
      batchRows[i] = rows[clients[i]];
    }
    shard.onBeats(batchRows, noSequences, clients.length, nanos);
    double sum = 0;
    for (int row : batchRows) {
      sum += shard.phi(row, laterNanos);
    }
    return sum;
  }

  @Override
  public Object memory() {
    return shard;
  }
}
