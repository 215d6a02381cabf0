package io.phial.chaos.benchmark.cost;

import io.phial.chaos.benchmark.cost.Benchmark.Cost;
import io.phial.chaos.benchmark.cost.Benchmark.Protocol;
import io.phial.chaos.claims.runner.ClaimSuite;
import io.phial.chaos.claims.runner.Claims;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The processor time of an HTTP beat, as {@code phial-chaos cost} measures it. */
@ClaimSuite
@Tag("cost")
@Tag(ClaimSuite.CAPACITY)
@Tag(ClaimSuite.SLOW)
final class HttpCostClaims {
  @ParameterizedTest
  @CsvSource({
    "HTTP, 1, 2, one node",
    "HTTP_TOKEN, 1, 2.5, one node with tokens",
    "HTTP, 3, 4, three nodes together",
    "HTTP, 5, 4, five nodes together"
  })
  void shouldCostLittleMoreThanAnEmptyAnswer(
      Protocol protocol, int nodes, double bound, String where, Claims claims) throws Exception {
    Cost cost = Benchmark.measure(protocol, nodes, Benchmark.CONNECTIONS);
    claims.note(cost.toString());
    claims.atMost(
        "processor time per HTTP beat against bare Vert.x, " + where,
        bound,
        "times",
        cost.timesBare());
  }
}
