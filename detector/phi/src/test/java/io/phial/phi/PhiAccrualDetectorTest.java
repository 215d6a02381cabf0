package io.phial.phi;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PhiAccrualDetectorTest {
  private long now = Long.MAX_VALUE - 5 * SECOND; // wraps in every test
  private final PhiAccrualDetector subject = new PhiAccrualDetector(8, () -> now);

  private void beat(int count, long gapNanos) {
    for (int i = 0; i < count; i++) {
      now += gapNanos;
      subject.heartbeat();
    }
  }

  private void assertJudgesBy(long intervalNanos) {
    now += 2 * intervalNanos;
    assertThat(subject.isAvailable()).as("after one lost beat").isTrue();
    now += Math.max(19 * intervalNanos, 2 * SECOND);
    assertThat(subject.isAvailable()).as("after 21 intervals and the floor").isFalse();
    subject.heartbeat();
    assertThat(subject.isAvailable()).isTrue();
  }

  @Test
  void shouldNeedNoOptions() {
    var detector = new PhiAccrualDetector();
    detector.heartbeat(); // whenever one arrives
    double phi = detector.phi();
    boolean isUp = detector.isAvailable(); // phi is below 8

    assertThat(phi).isBetween(0.0, 8.0);
    assertThat(isUp).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"20,60", "100,15", "1000,2", "60000,2", "86400000,2"})
  void shouldLearnTheInterval(long millis, int beats) {
    beat(beats, millis * MILLI);
    assertJudgesBy(millis * MILLI);
  }

  @ParameterizedTest
  @CsvSource({"1000,100", "100,1000", "3600000,1000"})
  void shouldFollowANewInterval(long beforeMillis, long afterMillis) {
    beat(100, beforeMillis * MILLI);
    beat(62, afterMillis * MILLI);
    assertJudgesBy(afterMillis * MILLI);
  }

  @Test
  void shouldNotTakeAStallAndItsBurstForTheInterval() {
    beat(500, SECOND);
    beat(1, 300 * SECOND);
    beat(299, MILLI);
    assertJudgesBy(SECOND);
  }

  @Test
  void shouldNotLearnFromDuplicates() {
    for (int i = 0; i < 200; i++) {
      now += 100 * MILLI;
      assertThat(subject.isAvailable()).as("beat %d", i).isTrue();
      beat(3, MILLI / 10);
    }
    assertJudgesBy(100 * MILLI);
  }

  @Test
  void shouldWaitForTheFloorWhateverPhiSays() {
    beat(1000, 50 * MILLI);
    now += 2 * SECOND - 1;
    assertThat(subject.phi()).isGreaterThan(8);
    assertThat(subject.isAvailable()).isTrue();
    now++;
    assertThat(subject.isAvailable()).isFalse();
  }

  @Test
  void shouldNoticeASenderThatNeverBeats() {
    assertJudgesBy(SECOND);
  }

  @Test
  void shouldGiveUpAtTheCeilingWhenLongSilencesAreCommon() {
    var random = new SplittableRandom(1);
    for (int i = 0; i < 500; i++) {
      beat(1, random.nextInt(2, 120) * SECOND);
      beat(5, SECOND);
    }
    now += 30 * SECOND;
    assertThat(subject.phi()).isLessThan(8);
    assertThat(subject.isAvailable()).isFalse();
  }

  @Test
  void shouldReadItsClockOnOneThreadAtATime() {
    var shared = new PhiAccrualDetector(8, () -> now += SECOND);
    long start = now;
    IntStream.range(0, 100_000)
        .parallel()
        .forEach(i -> {
          shared.heartbeat();
          assertThat(shared.phi()).isFinite();
        });
    assertThat(now - start).isEqualTo(200_000 * SECOND);
  }

  @ParameterizedTest
  @ValueSource(doubles = {0, 17, Double.NaN})
  void shouldRefuseAThresholdOutOfRange(double threshold) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new PhiAccrualDetector(threshold))
        .withMessageContaining("threshold must be 0.5 to 16");
  }

  @Test
  void shouldAwaitASlowSenderWhoseIntervalItWasTold() {
    for (Duration interval : List.of(Duration.ofMinutes(1), Duration.ofDays(1))) {
      long[] nanos = {0};
      var slow = new PhiAccrualDetector(8, interval, () -> nanos[0]);
      for (int beat = 0; beat < 5; beat++) {
        nanos[0] += interval.toNanos();
        assertThat(slow.isAvailable()).isTrue();
        slow.heartbeat();
      }
      nanos[0] += 10 * interval.toNanos();
      assertThat(slow.isAvailable()).isFalse();
    }
  }
}
