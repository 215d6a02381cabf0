package io.phial.chaos.benchmark.cost;

import io.phial.chaos.benchmark.cost.Benchmark.Protocol;
import io.phial.chaos.claims.runner.ClaimSuite;
import io.phial.chaos.claims.runner.Claims;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** More nodes must mean less work for each. */
@ClaimSuite
@Tag("cost")
@Tag(ClaimSuite.CAPACITY)
@Tag(ClaimSuite.SLOW)
final class SpreadClaims {
  @Test
  void shouldShareTheProcessorTime(Claims claims) throws Exception {
    double single = busiestMicros(claims, 1);
    String text = "processor time above idle, busiest of %s nodes against a single one";
    claims.atMost(text.replace("%s", "three"), 45, "%", 100 * busiestMicros(claims, 3) / single);
    claims.atMost(text.replace("%s", "five"), 30, "%", 100 * busiestMicros(claims, 5) / single);
  }

  private static double busiestMicros(Claims claims, int nodes) throws Exception {
    Benchmark.Cost cost = Benchmark.measure(Protocol.UDP, nodes, Benchmark.CONNECTIONS);
    claims.note(cost.toString());
    return cost.busiestMicros();
  }

  @ParameterizedTest
  @CsvSource({"3, three", "5, five"})
  void shouldNeedLittleHeapForAClient(int nodes, String word, Claims claims) throws Exception {
    claims.atMost(
        "live heap per HTTP client, " + word + " nodes together",
        600,
        "bytes",
        Benchmark.bytesPerClient(nodes, 100_000));
  }

  @Test
  void shouldAnswerASequentialCallerAtOnce(Claims claims) throws Exception {
    double single = Benchmark.measure(Protocol.HTTP, 1, 1).beatsPerSecond();
    double three = Benchmark.measure(Protocol.HTTP, 3, 1).beatsPerSecond();
    claims.note("beats per second: " + Math.round(single) + " and " + Math.round(three));
    claims.atLeast(
        "rate of a sequential HTTP caller, three nodes against one", 25, "%", 100 * three / single);
  }
}
