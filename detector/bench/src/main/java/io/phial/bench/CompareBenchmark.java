package io.phial.bench;

import static io.phial.bench.Fleet.SECOND;
import static io.phial.bench.ShardFleet.BATCH;

import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures one beat plus one phi query, for one client or many in random order. Each client beats
 * once per virtual second with a few milliseconds of jitter. Queries cycle through eight offsets in
 * the following second. {@code Main compare} tabulates the results.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(
    value = 1,
    jvmArgsAppend = {"-Xms3g", "-Xmx6g", "-XX:+UseSerialGC", "-XX:-UsePerfData"})
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
public class CompareBenchmark {
  private static final int JITTERS = 1 << 10;

  /** The detector to measure; {@code phial-object} supports only one client. */
  @Param({"phial", "cassandra", "hazelcast", "pekko"})
  private String detector;

  /** The number of clients; 1 measures a hot cache. */
  @Param({"1", "100000", "1000000"})
  private int clients;

  @SuppressWarnings("NullAway.Init") // JMH calls the setup first.
  private Fleet fleet;

  private final long[] jitter = new long[JITTERS];

  @SuppressWarnings("NullAway.Init") // JMH calls the setup first.
  private int[] order;

  private long stepNanos;
  private long nowNanos = SECOND;
  private int next;
  private int asked;
  private final int[] batch = new int[BATCH];
  private int round;

  /** Creates the clients and fills their windows. The largest setups get only 16 beats each. */
  @Setup
  public void fill() {
    SplittableRandom random = new SplittableRandom(7);
    for (int i = 0; i < JITTERS; i++) {
      jitter[i] = (long) (-2e6 * Math.log(1 - random.nextDouble()));
    }
    fleet = Fleet.of(detector, clients);
    stepNanos = SECOND / clients;
    boolean large = detector.equals("hazelcast") || detector.equals("pekko");
    int beats = clients > 100_000 && large ? 16 : Fleet.WINDOW + 1;
    order = new int[clients];
    for (int i = 0; i < clients; i++) {
      int j = random.nextInt(i + 1);
      order[i] = order[j];
      order[j] = i;
    }
    for (int place = 0; place < clients; place++) {
      for (int beat = 1; beat <= beats; beat++) {
        long at = nowNanos + beat * SECOND + place * stepNanos;
        at += jitter[(place + beat) & (JITTERS - 1)];
        fleet.beat(order[place], at, at);
      }
    }
    nowNanos += (beats + 1) * SECOND;
    next = clients - 1;
  }

  private long jitter() {
    return jitter[(next + round) & (JITTERS - 1)];
  }

  private int step() {
    if (++next == clients) {
      next = 0;
      round++;
    }
    nowNanos += stepNanos;
    return order[next];
  }

  private long later(long at) {
    return at + (asked++ & 7) * (SECOND / 8);
  }

  /** Processes one beat. */
  @Benchmark
  public double single() {
    int client = step();
    long at = nowNanos + jitter();
    return fleet.beat(client, at, later(at));
  }

  /** Processes batches of 64 beats, as from a queue or forwarded packet. Phial only. */
  @Benchmark
  @OperationsPerInvocation(BATCH)
  public double batch() {
    for (int i = 0; i < BATCH; i++) {
      batch[i] = step();
    }
    long at = nowNanos + jitter();
    return ((ShardFleet) fleet).batch(batch, at, later(at));
  }
}
