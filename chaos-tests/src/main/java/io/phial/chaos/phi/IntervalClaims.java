package io.phial.chaos.phi;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import io.phial.core.registry.Transport;
import io.phial.core.registry.Verdict;
import io.phial.core.registry.VerdictChange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Changes of the interval between 1 s and 30 s, announced or not. */
final class IntervalClaims implements ClaimGroup {
  private static final long SHORT = VirtualShard.SECOND;
  private static final long LONG = 30 * VirtualShard.SECOND;
  private static final long JITTER = 20 * VirtualShard.MILLI;
  private static final int CLIENTS = 20;
  private static final int BEATS = 60;
  // Test detection after each of the first beats at the new interval, up to this number.
  private static final int WATCHED_BEATS = 12;
  // Back at the short interval, detection may at most take this much longer than before.
  private static final double AS_BEFORE = 1.5;
  private static final double LOSS = 0.03;

  private static final Claim ANNOUNCED =
      new Claim(
          PhiArea.NAME,
          "false verdicts after announced interval changes from 1 s to 30 s and back",
          Bound.exactly(0),
          "verdicts");

  /**
   * Clients that change their interval without announcing it.
   *
   * @param declaredNanos the declared interval, or 0 for none
   */
  private record Unannounced(
      Claim slower, Claim faster, Transport transport, long declaredNanos, double loss) {
    static Unannounced of(String who, Transport transport, long declaredNanos, double loss) {
      return new Unannounced(
          claim("30 s, " + who, 3),
          claim("1 s from 30 s, " + who, 5),
          transport,
          declaredNanos,
          loss);
    }

    private static Claim claim(String change, int beatsMax) {
      String text = "beats needed to learn an unannounced interval change to " + change;
      return new Claim(PhiArea.NAME, text, Bound.atMost(beatsMax), "beats");
    }
  }

  private static final List<Unannounced> UNANNOUNCED =
      List.of(
          Unannounced.of("TCP, no interval declared", Transport.TCP, 0, 0),
          Unannounced.of("TCP, 1 s declared", Transport.TCP, SHORT, 0),
          Unannounced.of("UDP, 1 s declared, 3 % loss", Transport.UDP, SHORT, LOSS));

  @Override
  public List<Claim> claims() {
    List<Claim> claims = new ArrayList<>(List.of(ANNOUNCED));
    UNANNOUNCED.forEach(change -> claims.addAll(List.of(change.slower, change.faster)));
    return claims;
  }

  @Override
  public void measure(long seed, Ledger ledger) {
    long start = System.nanoTime();
    ledger.measured(ANNOUNCED, (double) announced(seed), since(start));
    for (Unannounced change : UNANNOUNCED) {
      long from = System.nanoTime();
      ledger.measured(change.slower, beatsUntilSlower(seed, change), since(from));
      ledger.measured(change.faster, beatsUntilFaster(seed, change, ledger), since(from));
    }
  }

  private static Duration since(long startNanos) {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  private static long announced(long seed) {
    VirtualShard world = new VirtualShard(seed, JITTER);
    world.add(CLIENTS, Transport.UDP, SHORT, SHORT);
    world.add(CLIENTS, Transport.TCP, SHORT, SHORT);
    for (int round = 0; round < 3; round++) {
      world.run(BEATS * SHORT);
      world.beaters.forEach(beater -> world.announce(beater, LONG));
      world.run(10 * LONG);
      world.beaters.forEach(beater -> world.announce(beater, SHORT));
    }
    world.run(BEATS * SHORT);
    return world.worse(0);
  }

  private static VirtualShard beating(long seed, Unannounced change) {
    VirtualShard world = new VirtualShard(seed, JITTER);
    world.add(CLIENTS, change.transport, change.declaredNanos, SHORT);
    world.beaters.forEach(beater -> beater.loss = change.loss);
    world.run(BEATS * SHORT);
    return world;
  }

  /** Counts the beats at 30 s until false suspicions stop. */
  private static int beatsUntilSlower(long seed, Unannounced change) {
    VirtualShard world = beating(seed, change);
    world.beaters.forEach(beater -> world.pace(beater, LONG));
    int beats = 0;
    long end = world.nowNanos + WATCHED_BEATS * LONG;
    while (world.nowNanos < end) {
      int seen = world.changes.size();
      world.run(10 * VirtualShard.MILLI);
      for (VerdictChange verdict : world.changes.subList(seen, world.changes.size())) {
        if (verdict.to() == Verdict.SUSPECT) {
          beats = Math.max(beats, world.beater(verdict).heard + 1);
        }
      }
    }
    return beats;
  }

  /** Counts the beats at 1 s until detection is about as fast as before. */
  private static int beatsUntilFaster(long seed, Unannounced change, Ledger ledger) {
    double before = worstDetectionNanos(beating(seed, change), BEATS);
    int slow = 0;
    StringBuilder note = new StringBuilder("worst detection at 1 s ");
    note.append(seconds(before)).append("; after 30 s, by beats at 1 s:");
    for (int beats = 1; beats <= WATCHED_BEATS; beats++) {
      VirtualShard world = beating(seed, change);
      world.beaters.forEach(beater -> world.pace(beater, LONG));
      world.run(WATCHED_BEATS * LONG);
      world.beaters.forEach(beater -> world.pace(beater, SHORT));
      double worst = worstDetectionNanos(world, beats);
      slow = worst <= AS_BEFORE * before ? slow : beats;
      note.append(' ').append(seconds(worst));
    }
    ledger.note(note.toString());
    return slow + 1;
  }

  private static String seconds(double nanos) {
    return String.format(Locale.ROOT, "%.2f s", nanos / VirtualShard.SECOND);
  }

  /** Silences each client after this many beats and returns the longest time to SUSPECT. */
  private static double worstDetectionNanos(VirtualShard world, int beats) {
    for (VirtualShard.Beater beater : world.beaters) {
      beater.heard = 0;
      beater.heardMax = beats;
    }
    int seen = world.changes.size();
    world.run(2L * beats * SHORT + WATCHED_BEATS * LONG);
    Map<VirtualShard.Beater, Long> suspected = new HashMap<>();
    for (VerdictChange verdict : world.changes.subList(seen, world.changes.size())) {
      VirtualShard.Beater beater = world.beater(verdict);
      if (verdict.to() == Verdict.SUSPECT && verdict.atNanos() > beater.heardNanos) {
        suspected.putIfAbsent(beater, verdict.atNanos() - beater.heardNanos);
      }
    }
    return suspected.size() < CLIENTS
        ? Double.POSITIVE_INFINITY
        : suspected.values().stream().mapToLong(Long::longValue).max().orElse(0);
  }
}
