package io.phial.core.shard;

import static io.phial.core.shard.ShardFixture.MILLI;
import static io.phial.core.shard.ShardFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import io.phial.core.record.ClientRecordCodec;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.IntervalPreferences;
import io.phial.core.spec.IntervalRule;
import io.phial.core.spec.Profile;
import java.util.List;
import java.util.SplittableRandom;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;
import org.junit.jupiter.api.Test;

/** Tests a client that accepts interval changes, on a path that loses beats and replies. */
class IntervalAdjusterTest {
  private static final Profile SERVICE =
      new Profile(
          "s",
          SECOND / 10,
          20 * SECOND,
          6 * SECOND,
          4,
          8,
          4,
          30,
          SECOND,
          0,
          64,
          1,
          List.of(),
          2 * ClientSpec.JOB_NANOS_MAX,
          false,
          false);
  private static final IntervalPreferences FOLLOWS =
      new IntervalPreferences(true, true, 0, false, 0);

  private final ShardFixture f =
      new ShardFixture(ProfiledOptions.of(ShardFixture.OPTIONS, List.of(SERVICE)), -7);
  private final SplittableRandom random = new SplittableRandom(5);
  private int row;
  private int sequence;
  private int mailbox;
  private long intervalNanos = SECOND;

  private void register(IntervalPreferences preferences) {
    ClientSpec spec =
        ShardFixture.udp("a", 77).withProfile("s", SECOND).withPreferences(preferences);
    row = f.register(spec);
  }

  /** Sends beats for this long at the last requested interval. */
  private void beat(long nanos, double loss) {
    beat(nanos, loss, loss);
  }

  private void beat(long nanos, double loss, double ackLoss) {
    long ends = f.now + nanos;
    while (f.now - ends < 0) {
      f.pass(intervalNanos + random.nextLong(intervalNanos / 20 + 1) - intervalNanos / 40);
      sequence = sequence + 1 & 0xFFFF;
      if (random.nextDouble() < loss) {
        continue;
      }
      int told = mailbox;
      mailbox = 0;
      f.shard.onBeat(row, sequence, f.now);
      mailbox = f.shard.pacing().toTellMillis(row);
      if (told > 0 && random.nextDouble() >= ackLoss && told * MILLI != intervalNanos) {
        intervalNanos = told * MILLI;
        // The first beat at the new interval has a random phase.
        f.pass(random.nextLong(intervalNanos));
        sequence = sequence + 1 & 0xFFFF;
        f.shard.onBeat(row, sequence, f.now);
      }
    }
  }

  private long detectionNanos() {
    long last = f.now;
    f.pass(120 * SECOND);
    assertThat(f.last().to()).isEqualTo(Verdict.DEAD);
    return f.last().atNanos() - last;
  }

  @Test
  void shouldBeatMoreOftenWhereBeatsGetLostAndDetectAsSoonAsWithout() {
    register(FOLLOWS);
    beat(600 * SECOND, 0.1);
    assertThat(intervalNanos).isBetween(450 * MILLI, 800 * MILLI);
    assertThat(f.verdicts("a")).doesNotContain(Verdict.DEAD);
    assertThat(f.shard.snapshot(row, f.now).intervalReason())
        .startsWith("profile s: 1s for DEAD within 6s, / 1.");
    assertThat(detectionNanos()).isLessThan(8 * SECOND);
  }

  @Test
  void shouldGiveNoVerdictForAnyChangeOfItsOwn() {
    register(FOLLOWS);
    for (int round = 0; round < 40; round++) {
      f.shard.pacing().loadSteps(round % 2 == 0 ? 5 : 0);
      beat(200 * SECOND, 0, 0.3);
      assertThat(intervalNanos)
          .isBetween(
              round % 2 == 0 ? 10 * SECOND : 700 * MILLI, round % 2 == 0 ? 16 * SECOND : SECOND);
      assertThat(f.shard.snapshot(row, f.now).spec().intervalNanos()).isEqualTo(intervalNanos);
    }
    assertThat(f.verdicts("a")).containsExactly(Verdict.ALIVE);
    assertThat(f.shard.pacing().changes()).isBetween(40L, 60L);
  }

  @Test
  void shouldSpareAProfileTheFirstStepsOfOverload() {
    register(FOLLOWS);
    f.shard.pacing().loadSteps(1);
    beat(60 * SECOND, 0);
    assertThat(intervalNanos).isEqualTo(SECOND);
    f.shard.pacing().loadSteps(2);
    beat(60 * SECOND, 0);
    assertThat(intervalNanos).isEqualTo(2 * SECOND);
    assertThat(f.shard.snapshot(row, f.now).intervalReason())
        .isEqualTo("profile s: 1s for DEAD within 6s, x 2 for node overload");
  }

  @Test
  void shouldRegisterWithTheIntervalThatTheLoadAllows() {
    ClientSpec follows =
        ShardFixture.udp("a", 77).withProfile("s", SECOND).withPreferences(FOLLOWS);
    ClientSpec keeps = follows.withPreferences(new IntervalPreferences(true, false, 0, false, 0));
    for (int steps = 0; steps <= 7; steps++) {
      f.shard.pacing().loadSteps(steps);
      assertThat(f.shard.pacing().underLoad(follows).intervalNanos())
          .as("the first step is spared, steps=" + steps)
          .isEqualTo(Math.min(20, 1 << Math.max(0, steps - 1)) * SECOND);
      assertThat(f.shard.pacing().underLoad(keeps)).isEqualTo(keeps);
    }
  }

  @Test
  void shouldNotWaitForStepsBeyondTheLongestInterval() {
    register(FOLLOWS);
    f.shard.pacing().loadSteps(6);
    beat(6_000 * SECOND, 0);
    assertThat(intervalNanos).isEqualTo(20 * SECOND);
    assertThat(f.shard.pacing().reachNanos()).isPositive();
    f.shard.pacing().loadSteps(7);
    beat(6_000 * SECOND, 0);
    assertThat(f.shard.pacing().reachNanos()).isZero();
  }

  @Test
  void shouldTellNothingToWhoDoesNotFollow() {
    register(new IntervalPreferences(true, false, 0, false, 0));
    f.shard.pacing().loadSteps(7);
    beat(60 * SECOND, 0.2);
    assertThat(intervalNanos).isEqualTo(SECOND);
    assertThat(f.shard.pacing().changes()).isZero();
  }

  @Test
  void shouldJudgeByTheLongerIntervalUntilTheClientFollows() {
    register(FOLLOWS);
    beat(60 * SECOND, 0);
    f.shard.pacing().loadSteps(5);
    while (mailbox == 0) {
      f.pass(SECOND);
      f.shard.onBeat(row, ++sequence, f.now);
      mailbox = f.shard.pacing().toTellMillis(row);
    }
    assertThat(mailbox).isEqualTo(16_000);
    f.pass(15 * SECOND);
    assertThat(f.verdicts("a")).as("told, and at once as slow").containsExactly(Verdict.ALIVE);
    assertThat(f.shard.record(row, "n1", f.now, 0).spec().intervalNanos()).isEqualTo(16 * SECOND);
  }

  /** The client sends events between beats, so it never appears to adopt the new interval. */
  @Test
  void shouldNotJudgeByTheIntervalOfAnOverloadThatIsOver() {
    register(FOLLOWS);
    f.shard.pacing().loadSteps(3);
    chatter();
    assertThat(f.shard.snapshot(row, f.now).spec().intervalNanos()).isGreaterThan(3 * SECOND);
    f.shard.pacing().loadSteps(0);
    chatter();
    assertThat(f.shard.snapshot(row, f.now).spec().intervalNanos()).isEqualTo(SECOND);
  }

  private void chatter() {
    for (int i = 0; i < 60; i++) {
      f.pass(SECOND / 3);
      f.shard.onBeat(row, ++sequence, f.now);
      f.shard.pacing().toTellMillis(row);
    }
  }

  @Test
  void shouldKeepTheTermsAcrossATakeover() throws Exception {
    register(new IntervalPreferences(true, true, 1_500, true, 240));
    byte[] record = ClientRecordCodec.encode(f.shard.record(row, "n1", f.now, 0));
    assertThat(ClientRecordCodec.decode(record).spec().preferences())
        .isEqualTo(new IntervalPreferences(true, true, 1_500, true, 240));
  }

  @Test
  void shouldTellTheLimitOfWhoKeepsWhatItDeclares() {
    register(new IntervalPreferences(false, false, 0, false, 240));
    assertThat(f.shard.snapshot(row, f.now).intervalReason())
        .isEqualTo("as declared, NAT timeout 4m");
  }

  @Property(tries = 500)
  void shouldStayInItsBoundsWhateverIsMeasured(
      @ForAll @IntRange(max = 86_400_000) int declaredMillis,
      @ForAll boolean background,
      @ForAll @IntRange(max = 65_535) int natSeconds,
      @ForAll @LongRange(max = 1_000) long lossPerMille,
      @ForAll @IntRange(max = 9) int load) {
    IntervalPreferences preferences =
        new IntervalPreferences(true, true, declaredMillis, background, natSeconds);
    long chosen = IntervalRule.chosenNanos(SERVICE, preferences, lossPerMille / 1e3, load);
    assertThat(chosen).isPositive().isLessThanOrEqualTo(SERVICE.intervalNanosMax());
    if (natSeconds > 0) {
      assertThat(chosen).isLessThanOrEqualTo((long) (0.9 * natSeconds * SECOND));
    } else {
      assertThat(chosen).isGreaterThanOrEqualTo(SERVICE.intervalNanosMin());
    }
    assertThat(IntervalRule.explain(SERVICE, preferences, lossPerMille / 1e3, load)).isNotBlank();
  }
}
