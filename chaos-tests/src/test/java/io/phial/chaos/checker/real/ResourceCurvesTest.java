package io.phial.chaos.checker.real;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.chaos.checker.real.ResourceCurves.Gauge;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.IntToDoubleFunction;
import org.junit.jupiter.api.Test;

class ResourceCurvesTest {
  @Test
  void shouldFindALeakButNeitherAWarmUpNorASpike() {
    assertThat(judge(20, round -> 30 + round))
        .containsExactly("threads: n1 grows from 42.0 to 47.0");
    assertThat(judge(20, round -> 30 + Math.min(round, 10))).isEmpty();
    assertThat(judge(20, round -> round == 18 ? 90 : 30)).isEmpty();
  }

  @Test
  void shouldNotCallAShortRunFlat() {
    assertThat(judge(5, round -> 30)).singleElement().asString().contains("12 rounds, not 5");
  }

  private static List<String> judge(int rounds, IntToDoubleFunction threads) {
    ResourceCurves curves = new ResourceCurves();
    for (int round = 0; round < rounds; round++) {
      curves.add(
          4.0 * round, Collections.nCopies(3, Map.of(Gauge.THREADS, threads.applyAsDouble(round))));
    }
    List<String> said = new ArrayList<>();
    curves.judge(said::add, said::add);
    return said;
  }
}
