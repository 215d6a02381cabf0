package io.phial.chaos.claims;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.phial.chaos.claims.runner.ClaimSuite;
import io.phial.chaos.claims.runner.Claims;
import io.phial.chaos.simulator.SdkSimulation;
import io.phial.chaos.simulator.SdkSimulation.Outcome;
import io.phial.core.shard.ShardOptions;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.CoreOptionsMapper;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs SDK clients over a simulated network that loses 30 % of the datagrams each way. */
@ClaimSuite
@Tag("network")
class RoughNetworkClaims {
  private static final String LOSS = " 30 % loss each way";

  @Test
  void shouldJudgeSimulatedClients(Claims claims) throws Exception {
    ShardOptions options =
        CoreOptionsMapper.shard(ConfigLoader.load(null, Map.of(), Map.of()).config());
    LongFunction<Outcome> trial = seed -> SdkSimulation.play(seed, 200, 600, options);
    LongStream seeds = LongStream.range(claims.seed(), claims.seed() + 4);
    List<Outcome> all = seeds.parallel().mapToObj(trial).toList();
    List<String> mistakes = all.stream().flatMap(one -> one.mistakes().stream()).toList();
    mistakes.forEach(claims::note);
    // The game profile accepts one false DEAD in a million beats.
    long game = mistakes.stream().filter(mistake -> mistake.startsWith("game-")).count();
    claims.none(
        "simulated: false DEADs at" + LOSS + ", with reordering and pauses, except game clients",
        "clients",
        mistakes.size() - game);

    assertEquals(0, all.stream().mapToLong(Outcome::unnoticed).sum(), "crashed clients not DEAD");
    long millis = all.stream().mapToLong(one -> one.detectionMillis().getMax()).max().orElseThrow();
    claims.atMost("simulated: longest time to DEAD at" + LOSS, 10_000, "ms", millis);
  }
}
