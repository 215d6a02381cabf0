package io.phial.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.DoubleRange;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class LinkConditionsTest {
  private static LongStream delays(LinkConditions link, long seed, int count) {
    SplittableRandom random = new SplittableRandom(seed);
    return LongStream.generate(() -> link.drawDelayNanos(random)).limit(count);
  }

  @Property(tries = 200)
  void shouldLoseItsShareAndDelayWithinTheCut(
      @ForAll long seed,
      @ForAll @DoubleRange(min = 0, max = 1) double loss,
      @ForAll @IntRange(min = 0, max = 1_000) int jitterMillis) {
    LinkConditions link = new LinkConditions(loss, Duration.ofMillis(jitterMillis));
    long[] delays = delays(link, seed, 2_000).toArray();

    double lost = LongStream.of(delays).filter(f -> f == LinkConditions.LOST).count() / 2_000.0;
    // Six standard deviations of 2000 draws: one false alarm in 10^9.
    assertThat(lost).isBetween(loss - 0.07, loss + 0.07);
    assertThat(LongStream.of(delays).filter(f -> f != LinkConditions.LOST))
        .allMatch(f -> f >= 0 && f <= LinkConditions.CUT * 1_000_000L * jitterMillis);
  }

  @Property(tries = 50)
  void shouldLoseTheSameOnesWhateverTheJitter(@ForAll long seed) {
    LinkConditions calm = new LinkConditions(0.3, Duration.ZERO);
    LinkConditions late = new LinkConditions(0.3, Duration.ofMillis(50));

    assertThat(delays(late, seed, 100).map(f -> f == LinkConditions.LOST ? 1 : 0).toArray())
        .isEqualTo(delays(calm, seed, 100).map(f -> f == LinkConditions.LOST ? 1 : 0).toArray());
  }

  @Test
  void shouldHaveTheMeanThatItSays() {
    LinkConditions link = new LinkConditions(0, Duration.ofMillis(10));

    assertThat(delays(link, 7, 20_000).average().orElseThrow()).isBetween(9.5e6, 10.5e6);
  }

  @Test
  void shouldRefuseWhatIsNoLink() {
    assertThatThrownBy(() -> new LinkConditions(1.1, Duration.ZERO))
        .hasMessage("loss must be 0 to 1, was 1.1");
    assertThatThrownBy(() -> new LinkConditions(Double.NaN, Duration.ZERO))
        .hasMessage("loss must be 0 to 1, was NaN");
    assertThatThrownBy(() -> new LinkConditions(0, Duration.ofSeconds(11)))
        .hasMessage("jitter must be 0 s to 10 s, was 11000 ms");
  }
}
