package io.phial.core.shard;

import static io.phial.core.shard.ShardFixture.MILLI;
import static io.phial.core.shard.ShardFixture.SECOND;
import static io.phial.core.shard.ShardFixture.tcp;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.IntervalPreferences;
import io.phial.core.spec.Profile;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The profiles here have a DEAD threshold so high that only the ceiling can end a silence. */
class CeilingTest {
  private final ShardFixture fixture =
      new ShardFixture(
          ProfiledOptions.of(
              ShardFixture.OPTIONS,
              List.of(
                  profile("derived", 4, 9_000, false),
                  profile("fixed", 4, 200, true),
                  profile("patient", 150, 9_000, false))),
          1_000);
  private final Shard shard = fixture.shard;

  private static Profile profile(String name, int missedMin, long secondsMax, boolean fixed) {
    return new Profile(
        name,
        MILLI,
        60 * SECOND,
        0,
        4,
        1000,
        missedMin,
        30,
        0,
        0,
        0,
        0,
        List.of(),
        secondsMax * SECOND,
        fixed,
        false);
  }

  private int register(String id, String profile, long intervalNanos) {
    return fixture.register(tcp(id, false, intervalNanos).withProfile(profile, intervalNanos));
  }

  private double secondsUntilDead(int row) {
    long from = fixture.now;
    while (shard.verdict(row) != Verdict.DEAD) {
      fixture.pass(10 * MILLI);
    }
    return (fixture.now - from) / 1e9;
  }

  @ParameterizedTest
  @CsvSource({"derived, 100, 30", "derived, 2000, 60", "fixed, 1000, 200", "patient, 1000, 150"})
  void shouldEndASilenceAtTheCeiling(String profile, long intervalMillis, double seconds) {
    int row = register("a", profile, intervalMillis * MILLI);
    assertThat(secondsUntilDead(row)).isCloseTo(seconds, within(0.1));
    assertThat(fixture.last().reason())
        .contains("decided by the ceiling")
        .doesNotContain("phi 1000");
  }

  @ParameterizedTest
  @CsvSource({"derived, 2, 60", "fixed, 1, 200", "fixed, 10, 300"})
  void shouldEndTheSilenceOfADeviceWhoseIntervalTheOperatorSet(
      String profile, long intervalSeconds, int seconds) {
    long interval = intervalSeconds * SECOND;
    shard.broker().enable(fixture.now);
    shard.broker().onConnected(1, fixture.now, fixture.now);
    fixture.pass(10 * MILLI);
    int row =
        fixture.register(
            new ClientSpec("plug", 0, 0, Transport.UDP, interval, false)
                .withPreferences(IntervalPreferences.BROKER)
                .withProfile(profile, interval));
    long from = fixture.now;
    while (shard.verdict(row) != Verdict.DEAD) {
      fixture.pass(100 * MILLI);
      shard.broker().onConnected(1, fixture.now, fixture.now);
    }
    assertThat((fixture.now - from) / 1e9).isCloseTo(seconds, within(2.0));
    assertThat(fixture.last().reason()).contains(ClientReasonText.ceiling(seconds * SECOND));
  }

  @Test
  void shouldSuspectWellBeforeTheCeilingHoweverPatientPhiIs() {
    int row = register("a", "", SECOND);
    for (int n = 0; n < 5; n++) {
      fixture.beat(row, -1, 10, SECOND);
      fixture.beat(row, -1, 1, 20 * SECOND);
    }
    ClientSnapshot snapshot = shard.snapshot(row, fixture.now);
    assertThat(snapshot.suspectInNanos()).isEqualTo(15_500 * MILLI);
    assertThat(snapshot.deadInNanos()).isEqualTo(30 * SECOND);
  }

  @Test
  void shouldLetADailyServiceLoseOneBeatDespiteTheLongestSilence() {
    long hour = 3600 * SECOND;
    Profile twoDays = profile("usual", 4, 48 * 3600, false);
    assertThat(twoDays.serviceSilenceNanosMax(24 * hour, 0)).isEqualTo(54 * hour);
  }

  @Test
  void shouldCountItsMistakesApartFromThoseOfPhi() {
    int row = register("a", "derived", SECOND);
    secondsUntilDead(row);
    shard.onBeat(row, -1, fixture.now);
    assertThat(shard.statistics().suspectObserved()).isEqualTo(1);
    assertThat(shard.statistics().deadObserved()).isZero();
    assertThat(shard.statistics().ceilingObserved()).isEqualTo(1);

    int usual = register("b", "", SECOND);
    secondsUntilDead(usual);
    assertThat(fixture.last().reason()).doesNotContain("ceiling");
    shard.onBeat(usual, -1, fixture.now);
    assertThat(shard.statistics().deadObserved()).isEqualTo(1);
    assertThat(shard.statistics().ceilingObserved()).isEqualTo(1);
  }

  @Test
  void shouldCountNeitherQuietTimeNorAStallOfTheShard() {
    int row = register("a", "derived", SECOND);
    long usualNanos = shard.snapshot(row, fixture.now).deadInNanos();
    shard.onQuiet(row, -1, fixture.now + 500 * SECOND, fixture.now);
    fixture.pass(505 * SECOND);
    fixture.stall(60 * SECOND);
    assertThat(secondsUntilDead(row)).isCloseTo(usualNanos / 1e9 - 5, within(0.1));
  }

  @Test
  void shouldLetAMassFailureAddFifteenSecondsToTheCeilingAndNoMore() {
    for (int n = 0; n < 50; n++) {
      register("c" + n, "derived", 100 * MILLI);
    }
    assertThat(secondsUntilDead(0)).isCloseTo(45, within(0.2));
    fixture.pass(20 * MILLI);
    assertThat(shard.count(Verdict.DEAD)).isEqualTo(50);
  }
}
