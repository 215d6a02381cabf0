package io.phial.core.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.protocol.CheckResults;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CheckWindowTest {
  private static final long SECOND = 1_000_000_000L;

  /** Returns the numbers of the checks at which a service began to keep failing. */
  private static List<Integer> beginnings(double share, int checks, long seed) {
    Random random = new Random(seed);
    CheckWindow window = new CheckWindow(CheckResults.none(1_000), 0, 0, false);
    List<Integer> found = new ArrayList<>();
    for (int i = 1; i <= checks; i++) {
      boolean before = window.keepsFailing();
      window.update(window.results().after(random.nextDouble() < share ? "503" : ""), i * SECOND);
      if (window.keepsFailing() && !before) {
        found.add(i);
      }
    }
    return found;
  }

  private static CheckWindow after(String results) {
    CheckWindow window = new CheckWindow(CheckResults.none(1_000), 0, 0, false);
    for (int i = 0; i < results.length(); i++) {
      window.update(window.results().after(results.charAt(i) == 'x' ? "503" : ""), i * SECOND);
    }
    return window;
  }

  @ParameterizedTest
  @CsvSource({"0.5, 30", "0.2, 100"})
  void shouldNameErrorsInTimeInNinetyNineOfAHundredRuns(double share, int checks) {
    Random seeds = new Random(1);

    assertThat(
            seeds.longs(10_000).filter(seed -> beginnings(share, checks, seed).isEmpty()).count())
        .isLessThanOrEqualTo(100);
  }

  @Test
  void shouldBeginOnceInAnHourOfErrors() {
    assertThat(new Random(1).longs(100).mapToObj(seed -> beginnings(0.5, 3_600, seed)))
        .allMatch(found -> found.size() == 1);
    assertThat(new Random(1).longs(100).mapToObj(seed -> beginnings(0.2, 3_600, seed)))
        .allMatch(found -> found.size() == 1);
  }

  @Test
  void shouldIgnoreRareErrors() {
    assertThat(beginnings(0.005, 1_000_000, 1)).isEmpty();
  }

  @Test
  void shouldNotTakeOneOutageForMany() {
    assertThat(after("x".repeat(40) + ".").keepsFailing()).isFalse();
    assertThat(after("x".repeat(40) + ".").isUnsteady()).isFalse();
    assertThat(after("xxxx..x.").isUnsteady()).isTrue();
  }

  @Test
  void shouldKnowWhenTheFailuresInARowBegan() {
    assertThat(after("x.." + "x".repeat(100)).failingSinceNanos()).isEqualTo(3 * SECOND);
  }

  @Test
  void shouldTakePlainBeatsForPassedChecks() {
    CheckWindow window = after("x.".repeat(8));
    assertThat(window.describe())
        .isEqualTo("keeps failing: 8 of its last 16 checks failed; last failure: 503");

    window.onBeat(50 * SECOND);
    assertThat(window.keepsFailing()).isTrue();
    window.onBeat(80 * SECOND);
    assertThat(window.keepsFailing()).isFalse();
  }
}
