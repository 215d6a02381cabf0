package io.phial.chaos.phi;

import static io.phial.chaos.phi.VirtualShard.SECOND;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Changes of the interval between 1 s and 30 s. */
@ClaimSuite
@Tag("phi")
class IntervalClaims {
  private static final long LONG = 30 * SECOND;
  private static final int CLIENTS = 20;
  private static final int WATCHED_BEATS = 12;

  @Test
  void announced(Claims claims) {
    VirtualShard world = new VirtualShard(claims.seed());
    world.add(CLIENTS, Transport.UDP, SECOND, SECOND);
    world.add(CLIENTS, Transport.TCP, SECOND, SECOND);
    for (int round = 0; round < 3; round++) {
      world.run(60 * SECOND);
      world.announce(LONG);
      world.run(10 * LONG);
      world.announce(SECOND);
    }
    world.run(60 * SECOND);
    String text = "false verdicts after announced interval changes from 1 s to 30 s and back";
    claims.none(text, "verdicts", world.accusations);
  }

  @ParameterizedTest
  @CsvSource({
    "TCP, no interval declared, 0, 0",
    "TCP, 1 s declared, 1, 0",
    "UDP, '1 s declared, 3 % loss', 1, 0.03"
  })
  void unannounced(Transport transport, String how, int declared, double loss, Claims claims) {
    Supplier<VirtualShard> beating =
        () -> {
          VirtualShard world = new VirtualShard(claims.seed());
          world.add(CLIENTS, transport, declared * SECOND, SECOND);
          world.beaters.forEach(beater -> beater.loss = loss);
          world.run(60 * SECOND);
          return world;
        };
    String text = "beats needed to learn an unannounced interval change to ";
    String who = ", " + transport + ", " + how;
    // The long interval is learned when false suspicions stop.
    int untilSlower =
        slowed(beating.get()).beaters.stream()
            .mapToInt(beater -> beater.heardWhenSuspected + 1)
            .reduce(0, Math::max);
    claims.atMost(text + "30 s" + who, 3, "beats", untilSlower);
    // The short interval is learned when detection takes at most 1.5 times as long as before.
    double limit = 1.5 * worstDetectionNanos(beating.get(), 60);
    int untilFaster = 1;
    for (int beats = 1; beats <= WATCHED_BEATS; beats++) {
      untilFaster =
          worstDetectionNanos(slowed(beating.get()), beats) <= limit ? untilFaster : beats + 1;
    }
    claims.atMost(text + "1 s from 30 s" + who, 5, "beats", untilFaster);
  }

  private static VirtualShard slowed(VirtualShard world) {
    world.pace(LONG);
    world.run(WATCHED_BEATS * LONG);
    return world;
  }

  /** Silences each client after this many beats at 1 s. Returns the longest time to SUSPECT. */
  private static double worstDetectionNanos(VirtualShard world, int beats) {
    world.pace(SECOND);
    world.beaters.forEach(beater -> beater.heardMax = beats);
    world.run(2L * beats * SECOND + WATCHED_BEATS * LONG);
    return world.beaters.stream().mapToDouble(b -> b.nanosTo(Verdict.SUSPECT)).max().orElseThrow();
  }
}
