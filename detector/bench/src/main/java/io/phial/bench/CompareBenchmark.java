package io.phial.bench;

import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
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
  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final long TICK_NANOS = 10_000_000L;
  private static final int SEED = 7;
  private static final int JITTERS = 1 << 10;
  private static final int FEW = 100_000;
  private static final int BEATS_OF_MANY = 16;

  /** Beats per batch. */
  static final int BATCH = 64;

  /** The detector to measure; {@code phial-object} supports only one client. */
  @Param({"phial", "cassandra", "hazelcast", "pekko"})
  private String detector;

  /** The number of clients; 1 measures a hot cache. */
  @Param({"1", "100000", "1000000"})
  private int clients;

  private Fleet<?> fleet;
  private final long[] jitter = new long[JITTERS];
  private int[] order;
  private long stepNanos;
  private long nowNanos;
  private long tickedNanos;
  private int next;
  private int asked;
  private final int[] batch = new int[BATCH];
  private int round;

  /** Creates the clients and fills their windows. The largest setups get only 16 beats each. */
  @Setup(Level.Trial)
  public void fill() {
    SplittableRandom random = new SplittableRandom(SEED);
    for (int i = 0; i < JITTERS; i++) {
      jitter[i] = (long) (-2e6 * Math.log(1 - random.nextDouble()));
    }
    nowNanos = SECOND_NANOS;
    fleet = create(detector, Fleet.ids(clients), nowNanos);
    stepNanos = SECOND_NANOS / clients;
    boolean large = detector.equals("hazelcast") || detector.equals("pekko");
    int beats = clients > FEW && large ? BEATS_OF_MANY : Fleet.WINDOW + 1;
    order = order(clients, random);
    for (int place = 0; place < clients; place++) {
      for (int beat = 1; beat <= beats; beat++) {
        long at = nowNanos + beat * SECOND_NANOS + place * stepNanos;
        at += jitter[(place + beat) & (JITTERS - 1)];
        fleet.beat(order[place], at, at);
      }
    }
    nowNanos += (beats + 1) * SECOND_NANOS;
    tickedNanos = nowNanos;
    next = clients - 1;
  }

  static Fleet<?> create(String detector, String[] ids, long nowNanos) {
    return switch (detector) {
      case "phial" -> new PhialFleet(ids, nowNanos);
      case "phial-object" -> new SubjectFleet(ids, nowNanos);
      case "cassandra" -> new CassandraFleet(ids);
      case "hazelcast" -> new HazelcastFleet(ids);
      case "pekko" -> new PekkoFleet(ids);
      default -> throw new IllegalArgumentException("detector=" + detector);
    };
  }

  static int[] order(int clients, SplittableRandom random) {
    int[] order = new int[clients];
    for (int i = 0; i < clients; i++) {
      int j = random.nextInt(i + 1);
      order[i] = order[j];
      order[j] = i;
    }
    return order;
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
    return at + (asked++ & 7) * (SECOND_NANOS / 8);
  }

  /** Accesses the detector through a direct handle. */
  @Benchmark
  public double handle() {
    int client = step();
    long at = nowNanos + jitter();
    return fleet.beat(client, at, later(at));
  }

  /** Looks up the detector by client id. */
  @Benchmark
  public double id() {
    int client = step();
    long at = nowNanos + jitter();
    return fleet.beatById(client, at, later(at));
  }

  /** Processes batches of 64 beats by handle, as from a queue or forwarded packet. Phial only. */
  @Benchmark
  @OperationsPerInvocation(BATCH)
  public double batch() {
    for (int i = 0; i < BATCH; i++) {
      batch[i] = step();
    }
    long at = nowNanos + jitter();
    return ((PhialFleet) fleet).batch(batch, at, later(at));
  }

  /** Processes beats by handle and also runs the timer wheel. Phial only. */
  @Benchmark
  public double judged() {
    int client = step();
    if (nowNanos - tickedNanos >= TICK_NANOS) {
      tickedNanos = nowNanos;
      fleet.tick(nowNanos);
    }
    long at = nowNanos + jitter();
    return fleet.beat(client, at, at);
  }

  /** Computes when phi will reach 8. Phial only. */
  @Benchmark
  public long deadline() {
    return ((PhialFleet) fleet).deadline(step(), nowNanos);
  }

  /** Fails if any verdict changed, because the benchmark must measure healthy clients. */
  @TearDown(Level.Trial)
  public void check() {
    if (fleet instanceof PhialFleet ours && ours.mistakes() > 0) {
      throw new IllegalStateException("mistakes=" + ours.mistakes());
    }
  }
}
