package io.phial.chaos.phi;

import static io.phial.chaos.phi.VirtualShard.MILLI;
import static io.phial.chaos.phi.VirtualShard.SECOND;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.chaos.phi.VirtualShard.Beater;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import io.phial.core.registry.ClientSnapshot;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Shard;
import io.phial.core.registry.ShardOptions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The verdicts of a shard: during stalls, when many clients go silent, and at their deadlines. */
@ClaimSuite
@Tag("phi")
class ShardClaims {
  /** A silent client, with its predicted and actual times from the last beat to a verdict. */
  private record Silent(Beater beater, ClientSnapshot predicted) {
    double predictedNanos(Verdict verdict) {
      long left = verdict == Verdict.DEAD ? predicted.deadInNanos() : predicted.suspectInNanos();
      return (double) (predicted.silenceNanos() + left);
    }

    double ratio(Verdict verdict) {
      return beater.nanosTo(verdict) / predictedNanos(verdict);
    }

    boolean isDeadOnTime() {
      return beater.nanosTo(Verdict.DEAD) <= predictedNanos(Verdict.DEAD) + SECOND;
    }
  }

  @Test
  void eventLoopStalls(Claims claims) {
    VirtualShard world = new VirtualShard(claims.seed());
    world.add(50, Transport.UDP, SECOND, SECOND);
    world.add(50, Transport.TCP, SECOND, SECOND);
    world.run(60 * SECOND);
    int before = world.accusations;
    for (boolean isTickFirst : new boolean[] {false, true}) {
      for (long seconds : new long[] {1, 2, 5, 10, 20, 30}) {
        world.stall(seconds * SECOND, isTickFirst);
        world.run(7_300 * MILLI);
      }
    }
    String text = "false verdicts when the event loop stalls for 1 to 30 s with beats queued";
    claims.none(text, "verdicts", world.accusations - before);
  }

  @Test
  void halfACohortGoesSilent(Claims claims) {
    List<Silent> silent = silence(claims.seed(), 500, 600 * SECOND);
    String half = "half a cohort goes silent: ";
    double ratio = silent.stream().mapToDouble(s -> s.ratio(Verdict.SUSPECT)).max().orElseThrow();
    claims.atMost(half + "time to SUSPECT, relative to the prediction", 1.1, "times", ratio);
    String text = "clients declared DEAD at most 1 s later than a single silent client would be";
    long onTime = silent.stream().filter(Silent::isDeadOnTime).count();
    claims.atMost(half + text, 10, "%", 100.0 * onTime / silent.size());
    long from = silent.stream().mapToLong(s -> s.beater.heardNanos).min().orElseThrow();
    double last = 0;
    for (Silent client : silent) {
      last = Math.max(last, client.beater.heardNanos + client.beater.nanosTo(Verdict.DEAD));
    }
    claims.atMost(
        half + "time until all silent clients are DEAD", 600, "s", (last - from) / SECOND);
  }

  @Test
  void oneClientGoesSilent(Claims claims) {
    String text = "one client in a cohort goes silent: time to DEAD, relative to the prediction";
    Silent alone = silence(claims.seed(), 1, 60 * SECOND).get(0);
    claims.atMost(text, 1.1, "times", alone.ratio(Verdict.DEAD));
  }

  /** Silences some of 1,000 clients for this long. */
  private static List<Silent> silence(long seed, int count, long nanos) {
    VirtualShard world = new VirtualShard(seed);
    world.add(1_000, Transport.UDP, SECOND, SECOND);
    world.run(120 * SECOND);
    List<Silent> silent =
        world.beaters.stream().limit(count).map(b -> new Silent(b, world.silence(b))).toList();
    world.run(nanos);
    return silent;
  }

  @Test
  void timingWheel(Claims claims) {
    SplittableRandom random = new SplittableRandom(claims.seed());
    List<Double> delays = IntStream.range(0, 1_000).mapToObj(n -> delayMillis(random, n)).toList();
    claims.atMost(
        "delay of SUSPECT past its deadline, for 1,000 clients with intervals of 0.1 s to 60 s,"
            + " jitter, loss and interval changes",
        ShardOptions.defaults().tickNanos() / 1e6,
        "ms",
        delays.stream().reduce(0.0, Math::max));
    long early = delays.stream().filter(delay -> delay < 0).count();
    claims.none("SUSPECT verdicts issued before their deadline", "verdicts", (double) early);
  }

  /** Uses one shard per client, so that other clients' beats cannot move its deadline. */
  private static double delayMillis(SplittableRandom random, int number) {
    VirtualShard world = new VirtualShard(random.nextLong());
    long interval = intervalNanos(random);
    world.add(1, number % 2 == 0 ? Transport.UDP : Transport.TCP, interval, interval);
    Beater beater = world.beaters.get(0);
    beater.loss = number % 2 == 0 ? 0.05 : 0;
    world.run(random.nextInt(1, 30) * interval);
    long next = intervalNanos(random);
    if (number % 4 == 0) {
      world.announce(next);
    } else if (number % 4 == 1) {
      world.pace(next);
    }
    world.run(random.nextInt(1, 30) * beater.intervalNanos);
    while (world.shard.verdict(beater.row) != Verdict.ALIVE) {
      world.run(beater.intervalNanos);
    }
    Silent silent = new Silent(beater, world.silence(beater));
    while (world.shard.verdict(beater.row) == Verdict.ALIVE) {
      world.run(SECOND / 10);
    }
    return (beater.nanosTo(Verdict.SUSPECT) - silent.predictedNanos(Verdict.SUSPECT)) / MILLI;
  }

  private static long intervalNanos(SplittableRandom random) {
    return (long) (SECOND * 0.1 * Math.pow(600, random.nextDouble()));
  }

  @Test
  void clientTable(Claims claims) {
    SplittableRandom random = new SplittableRandom(claims.seed());
    Shard shard = new Shard(ShardOptions.defaults(), (row, change) -> {}, 0);
    Map<String, Integer> rows = new HashMap<>();
    int differences = 0;
    for (int n = 0; n < 100_000; n++) {
      int number = random.nextInt(5_000);
      String id = "client-" + number;
      Integer known = rows.get(id);
      if (random.nextInt(3) > 0) {
        int row =
            shard.register(new ClientSpec(id, number + 1, 1, Transport.UDP, SECOND, false), n);
        differences += known != null && known != row ? 1 : 0;
        rows.put(id, row);
      } else if (known != null) {
        shard.drop(known);
        rows.remove(id);
      }
      int expected = rows.getOrDefault(id, Shard.NONE);
      differences += shard.rowOf(id) == expected ? 0 : 1;
      differences += shard.rowOfSession(number + 1) == expected ? 0 : 1;
    }
    claims.none(
        "differences between the client table and a reference map in 100,000 random operations",
        "answers",
        differences + Math.abs(shard.size() - rows.size()));
  }
}
