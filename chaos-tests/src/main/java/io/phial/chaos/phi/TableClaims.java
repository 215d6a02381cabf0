package io.phial.chaos.phi;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Shard;
import io.phial.core.registry.ShardOptions;
import io.phial.core.registry.Transport;
import io.phial.core.registry.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** Black-box checks of a shard's timing wheel and client table. */
final class TableClaims implements ClaimGroup {
  private static final long SECOND = VirtualShard.SECOND;
  private static final int OPERATIONS = 100_000;
  private static final int IDS = 5_000;
  private static final int CLIENTS = 1_000;
  private static final long JITTER = 20 * VirtualShard.MILLI;
  private static final int BEATS = 30;
  private static final double LOSS = 0.05;

  private static final Claim LATE =
      new Claim(
          PhiArea.NAME,
          "delay of SUSPECT past its deadline, for 1,000 clients with intervals of 0.1 s"
              + " to 60 s, jitter, loss and interval changes",
          Bound.atMost(ShardOptions.defaults().tickNanos() / 1e6),
          "ms");
  private static final Claim EARLY =
      new Claim(
          PhiArea.NAME,
          "SUSPECT verdicts issued before their deadline",
          Bound.exactly(0),
          "verdicts");
  private static final Claim DIFFERS =
      new Claim(
          PhiArea.NAME,
          "differences between the client table and a reference map in 100,000 random"
              + " operations",
          Bound.exactly(0),
          "answers");

  @Override
  public List<Claim> claims() {
    return List.of(LATE, EARLY, DIFFERS);
  }

  @Override
  public void measure(long seed, Ledger ledger) {
    long start = System.nanoTime();
    measureWheel(seed, ledger, start);
    ledger.measured(DIFFERS, (double) differences(seed), since(start));
  }

  private static Duration since(long startNanos) {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  /** Uses one shard per client, so that other clients' beats cannot move its deadline. */
  private static void measureWheel(long seed, Ledger ledger, long start) {
    SplittableRandom random = new SplittableRandom(seed);
    double late = 0;
    int early = 0;
    for (int n = 0; n < CLIENTS; n++) {
      double off = offMillis(random, n);
      late = Math.max(late, off);
      early += off < 0 ? 1 : 0;
    }
    ledger.measured(LATE, late, since(start));
    ledger.measured(EARLY, early, since(start));
  }

  /** Returns the delay between a client's deadline and its SUSPECT verdict. */
  private static double offMillis(SplittableRandom random, int number) {
    VirtualShard world = new VirtualShard(random.nextLong(), JITTER);
    long interval = intervalNanos(random);
    world.add(1, number % 2 == 0 ? Transport.UDP : Transport.TCP, interval, interval);
    VirtualShard.Beater beater = world.beaters.get(0);
    beater.loss = number % 2 == 0 ? LOSS : 0;
    world.run(random.nextInt(1, BEATS) * interval);
    long next = intervalNanos(random);
    if (number % 4 == 0) {
      world.announce(beater, next);
    } else if (number % 4 == 1) {
      world.pace(beater, next);
    }
    world.run(random.nextInt(1, BEATS) * beater.intervalNanos);
    while (world.shard.verdict(beater.row) != Verdict.ALIVE) {
      world.run(beater.intervalNanos);
    }
    beater.silent = true;
    int before = world.changes.size();
    long due = world.shard.snapshot(beater.row, world.nowNanos).suspectInNanos();
    long deadline = world.nowNanos + due;
    while (world.changes.size() == before) {
      world.run(VirtualShard.SECOND / 10);
    }
    return (world.changes.get(before).atNanos() - deadline) / 1e6;
  }

  private static long intervalNanos(SplittableRandom random) {
    return (long) (SECOND * 0.1 * Math.pow(600, random.nextDouble()));
  }

  private static long differences(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Shard shard = new Shard(ShardOptions.defaults(), (row, change) -> {}, 0);
    Map<String, Integer> rows = new HashMap<>();
    List<Integer> sessions = new ArrayList<>();
    for (int n = 0; n < IDS; n++) {
      sessions.add(n + 1);
    }
    long differences = 0;
    for (int n = 0; n < OPERATIONS; n++) {
      int number = random.nextInt(IDS);
      String id = "client-" + number;
      Integer known = rows.get(id);
      if (random.nextInt(3) > 0) {
        ClientSpec spec = new ClientSpec(id, sessions.get(number), 1, Transport.UDP, SECOND, false);
        int row = shard.register(spec, n);
        differences += known != null && known != row ? 1 : 0;
        rows.put(id, row);
      } else if (known != null) {
        shard.drop(known);
        rows.remove(id);
      }
      int expected = rows.getOrDefault(id, Shard.NONE);
      differences += shard.rowOf(id) == expected ? 0 : 1;
      differences += shard.rowOfSession(sessions.get(number)) == expected ? 0 : 1;
    }
    differences += Math.abs(shard.size() - rows.size());
    return differences;
  }
}
