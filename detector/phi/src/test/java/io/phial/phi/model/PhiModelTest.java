package io.phial.phi.model;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static io.phial.phi.model.Sender.AT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PhiModelTest {
  private static final long HOUR = 3600 * SECOND;
  private static final long DAY = 24 * HOUR;

  private final SplittableRandom random = new SplittableRandom(1);
  private final Sender sender = new Sender(SECOND);

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void shouldBoundTheDeadlineOfASteadySenderWithJitter(int beats) {
    long delay = 0;
    for (int n = 0; n < 5_000; n++) {
      assertThat(sender.deadNanos()).isLessThan((n < 300 ? 8_301 : 4_500) * MILLI);
      assertThat(sender.silenceNanos(4)).isBetween(2_250 * MILLI, sender.deadNanos() * 6 / 10);
      long next = random.nextLong(400 * MILLI);
      sender.beat(SECOND + next - delay, beats);
      delay = next;
    }
    assertThat(sender.deadNanos()).isLessThan(4_200 * MILLI);
  }

  @Test
  void shouldHardlyMindOneLostBeat() {
    sender.beats(300, SECOND, 1);
    sender.beat(2 * SECOND, 2);
    assertThat(sender.deadNanos()).isLessThan(5 * SECOND);
  }

  /** Adds up the exact chance that each next gap outlasts its deadline. */
  @ParameterizedTest
  @CsvSource({"0.01,1,6", "0.1,1,14", "0.3,1,21", "0.3,0,21"})
  void shouldBeWrongAsRarelyAsPhiSaysUnderLoss(double loss, int numbered, double secondsMax) {
    int gaps = 100_000;
    double chance = 0;
    double seconds = 0;
    for (int n = -100; n < gaps; n++) {
      int sent = Sender.sentUntilOneArrives(random, loss);
      sender.beat(sent * SECOND, sent * numbered);
      if (n >= 0) {
        long lost = sender.deadNanos() / SECOND;
        chance += Math.pow(loss, (double) lost) / gaps;
        seconds += sender.deadNanos() / 1e9 / gaps;
      }
    }
    assertThat(chance).isLessThan(1e-8);
    assertThat(seconds).isLessThan(secondsMax);
    assertThat(PhiModel.lossRate(sender.state, AT)).isCloseTo(loss, within(0.01 + loss / 5));
  }

  /**
   * No model that reports a new sender within nine intervals survives eight lost beats at the
   * start. At 30 % loss, that alone happens to two senders in 10,000. The SDK sends an unanswered
   * datagram twice, which turns 30 % into 9 %.
   */
  @ParameterizedTest
  @CsvSource({"0.3,2.5e-4", "0.09,1e-6"})
  void shouldRarelyBeWrongInTheFirstHundredBeats(double loss, double chanceMax) {
    int senders = 2_000;
    double chance = 0;
    for (int i = 0; i < senders; i++) {
      Sender young = new Sender(SECOND);
      for (int n = 0; n < 100; n++) {
        long lost = young.deadNanos() / SECOND;
        chance += Math.pow(loss, (double) lost) / senders;
        int sent = Sender.sentUntilOneArrives(random, loss);
        young.beat(sent * SECOND, sent);
      }
    }
    assertThat(chance).isLessThan(chanceMax);
  }

  @ParameterizedTest
  @CsvSource({"3,1", "4,4", "10,1", "10,10", "29,0"})
  void shouldForgetOneStallOrOutageWithinTwelveMinutes(long seconds, int beats) {
    sender.beats(1_000, SECOND, 1);
    sender.beat(seconds * SECOND, beats);
    assertThat(sender.deadNanos()).isBetween(10 * SECOND, 21 * SECOND);
    sender.beats(720, SECOND, 1);
    assertThat(sender.deadNanos()).isLessThan(5 * SECOND);
  }

  @ParameterizedTest
  @CsvSource({"31,0", "600,1", "3600,3600"})
  void shouldLearnNothingFromAnAbsenceBeyondTheCeiling(long seconds, int beats) {
    sender.beats(1_000, SECOND, 1);
    long before = sender.deadNanos();
    sender.beat(seconds * SECOND, beats);
    assertThat(sender.deadNanos()).isEqualTo(before);
  }

  @Test
  void shouldForgetEvenManyOutages() {
    for (int n = 0; n < 100; n++) {
      sender.beats(5, SECOND, 1);
      sender.beat((n == 0 ? 20 : 3600) * SECOND, 20);
    }
    assertThat(sender.deadNanos()).isEqualTo(30 * SECOND);
    sender.beats(2_000, SECOND, 1);
    assertThat(sender.deadNanos()).isLessThan(6 * SECOND);
  }

  @Test
  void shouldLearnThatASenderKeepsPausing() {
    sender.beats(1_000, SECOND, 1);
    int deaths = 0;
    for (int n = 0; n < 20; n++) {
      deaths += sender.deadNanos() < 10 * SECOND ? 1 : 0;
      sender.beat(10 * SECOND, 1);
      sender.beats(60, SECOND, 1);
    }
    assertThat(deaths).isOne();
  }

  @Test
  void shouldLearnNothingFromQueuedBeats() {
    sender.beats(100, SECOND, 1);
    long before = sender.deadNanos();
    sender.now += 20 * SECOND;
    PhiModel.onQueued(sender.state, AT, sender.now);
    sender.beats(19, MILLI, 1);
    assertThat(sender.deadNanos()).isEqualTo(before);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 50, 1_000})
  void shouldGrowSmoothlyWithTheInterval(int beats) {
    long before = 2 * SECOND;
    for (long interval = 10 * MILLI; interval < 7 * DAY; interval += interval / 20) {
      Sender steady = new Sender(interval);
      steady.beats(beats, interval, 1);
      assertThat(steady.deadNanos()).isBetween(before, before + before / 19);
      assertThat(steady.silenceNanos(4)).isBetween(interval, steady.deadNanos() * 7 / 10);
      before = steady.deadNanos();
    }
  }

  @Test
  void shouldReportADailySenderOnTheThirdDay() {
    Sender daily = new Sender(DAY);
    for (int n = 0; n < 1_000; n++) {
      assertThat(daily.deadNanos()).isBetween(54 * HOUR, 56 * HOUR);
      daily.beat(DAY, 0);
    }
  }

  @Test
  void shouldRiseAndReachEachThresholdAtItsDeadline() {
    for (int run = 0; run < 300; run++) {
      long interval = (long) Math.pow(10, random.nextDouble(6, 14.5));
      Sender any = new Sender(interval);
      for (int n = random.nextInt(60); n > 0; n--) {
        any.beat((long) (interval * Math.exp(random.nextGaussian())), random.nextInt(4));
      }
      long before = 0;
      for (double phi = 0.25; phi < 40; phi *= 1.5) {
        long silence = any.silenceNanos(phi);
        assertThat(silence).isGreaterThan(before);
        assertThat(PhiModel.phi(any.state, AT, any.now + silence)).isBetween(phi, phi + 1e-4);
        assertThat(PhiModel.phi(any.state, AT, any.now + silence - silence / 100_000))
            .isLessThan(phi);
        before = silence;
      }
      assertThat(PhiModel.phi(any.state, AT, any.now - 1)).isZero();
      assertThat(PhiModel.phi(any.state, AT, any.now + Long.MAX_VALUE)).isFinite();
      assertThat(any.silenceNanos(Double.MAX_VALUE)).isPositive();
      assertThat(any.silenceNanos(0)).isZero();
      assertThat(Arrays.copyOf(any.state, AT)).containsOnly(0);
    }
  }

  @Test
  void shouldMoveTheDeadlineByAShift() {
    long before = sender.silenceNanos(8);
    PhiModel.shift(sender.state, AT, 7 * SECOND);
    assertThat(sender.silenceNanos(8)).isEqualTo(before + 7 * SECOND);
    assertThat(PhiModel.beatsMissed(sender.state, AT, sender.now + 7_500 * MILLI)).isZero();
    assertThat(PhiModel.beatsMissed(sender.state, AT, sender.now + 10_500 * MILLI)).isEqualTo(3);
  }

  @Test
  void shouldLetABeatEndAnAnnouncedSilenceEarly() {
    PhiModel.changeInterval(sender.state, AT, SECOND, sender.now + HOUR);
    sender.beat(5 * SECOND, 1);
    assertThat(PhiModel.lastArrivalNanos(sender.state, AT)).isEqualTo(sender.now);
  }

  @Test
  void shouldNotCarryAStallOfALongIntervalOverToAShortOne() {
    Sender phone = new Sender(30 * SECOND);
    phone.beats(500, 30 * SECOND, 1);
    phone.beat(90 * SECOND, 3);
    PhiModel.changeInterval(phone.state, AT, SECOND, phone.now);
    assertThat(phone.deadNanos()).isLessThan(16 * SECOND);
  }

  @Test
  void shouldRestoreWhatItExports() {
    sender.beats(100, SECOND, 1);
    sender.beat(4 * SECOND, 3);
    byte[] exported = PhiModel.exported(sender.state, AT);
    assertThat(exported.length).isLessThanOrEqualTo(PhiModel.EXPORT_BYTES_MAX);

    Sender copy = new Sender(DAY);
    assertThat(PhiModel.restore(copy.state, AT, exported, copy.now)).isTrue();
    assertThat(copy.silenceNanos(8)).isEqualTo(sender.silenceNanos(8));
    assertThat(PhiModel.lossRate(copy.state, AT)).isEqualTo(PhiModel.lossRate(sender.state, AT));
  }

  @Test
  void shouldRefuseOrSurviveDamagedBytes() {
    byte[] exported = PhiModel.exported(sender.state, AT);
    assertThat(PhiModel.restore(sender.state, AT, new byte[0], sender.now)).isFalse();
    for (int run = 0; run < 20_000; run++) {
      byte[] damaged = exported.clone();
      for (int n = 0; n < 3; n++) {
        damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
      }
      long[] before = sender.state.clone();
      if (PhiModel.restore(sender.state, AT, damaged, sender.now)) {
        sender.beats(3, 5 * SECOND, 1);
        assertThat(sender.silenceNanos(8)).isPositive();
        assertThat(PhiModel.phi(sender.state, AT, sender.now + DAY)).isFinite().isNotNegative();
      } else {
        assertThat(sender.state).isEqualTo(before);
      }
    }
  }
}
