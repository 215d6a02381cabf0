package io.phial.core.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.Verdict;
import io.phial.core.overload.PhaseSpreader;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.ClientRecordCodec;
import io.phial.core.record.MalformedRecordException;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.IntervalPreferences;
import io.phial.core.spec.IntervalRule;
import io.phial.core.spec.Profile;
import io.phial.core.spec.Profiles;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProfilesTest {
  private static final long SECOND = ShardFixture.SECOND;

  private static Profile profile(String name, double missedBeatsMin, List<String> ids) {
    return new Profile(
        name,
        SECOND / 4,
        60 * SECOND,
        30 * SECOND,
        3,
        6,
        missedBeatsMin,
        30,
        0,
        120 * SECOND,
        64,
        0,
        ids,
        2 * ClientSpec.JOB_NANOS_MAX,
        false,
        false);
  }

  @Test
  void shouldJudgeEachClientByItsOwnProfile() {
    ShardOptions options =
        ProfiledOptions.of(
            ShardFixture.OPTIONS,
            List.of(profile("quick", 2, List.of()), profile("slow", 60, List.of())));
    ShardFixture fixture = new ShardFixture(options, 0);
    int none = fixture.register(ShardFixture.udp("none", 1));
    int quick = fixture.register(ShardFixture.udp("quick", 2).withProfile("quick", SECOND));
    int slow = fixture.register(ShardFixture.udp("slow", 3).withProfile("slow", SECOND));
    int unknown = fixture.register(ShardFixture.udp("unknown", 4).withProfile("gone", SECOND));
    for (int i = 0; i < 30; i++) {
      fixture.pass(SECOND);
      for (int row : new int[] {none, quick, slow, unknown}) {
        fixture.shard.onBeat(row, -1, fixture.now);
      }
    }
    long noneDead = fixture.shard.snapshot(none, fixture.now).deadInNanos();
    assertThat(fixture.shard.snapshot(quick, fixture.now).deadInNanos()).isLessThan(noneDead);
    assertThat(fixture.shard.snapshot(slow, fixture.now).deadInNanos())
        .isGreaterThanOrEqualTo(60 * SECOND);
    assertThat(fixture.shard.snapshot(unknown, fixture.now).deadInNanos())
        .as("a name that nobody configured counts as none")
        .isBetween(noneDead - SECOND, noneDead + SECOND);
    fixture.pass(59 * SECOND);
    assertThat(fixture.shard.verdict(none)).isEqualTo(Verdict.DEAD);
    assertThat(fixture.shard.verdict(quick)).isEqualTo(Verdict.DEAD);
    assertThat(fixture.shard.verdict(slow)).isEqualTo(Verdict.SUSPECT);
    fixture.pass(5 * SECOND);
    assertThat(fixture.shard.verdict(slow)).isEqualTo(Verdict.DEAD);
  }

  @Test
  void shouldChooseByTheLongestBeginningOfTheIdThenByName() {
    Profiles profiles =
        ProfiledOptions.of(
                ShardFixture.OPTIONS,
                List.of(profile("a", 3, List.of("dev-")), profile("b", 3, List.of("dev-b*", "x"))))
            .allProfiles();
    assertThat(profiles.choose("b", "dev-1")).isEqualTo("a");
    assertThat(profiles.choose("b", "other")).isEqualTo("b");
    assertThat(profiles.choose(null, "dev-1")).isEqualTo("a");
    assertThat(profiles.choose("", "dev-b7")).isEqualTo("b");
    assertThat(profiles.choose("nobody", "dev-1")).isEqualTo("a");
    assertThat(profiles.choose("", "other")).isEmpty();
    assertThat(profiles.choose("", "x/1")).isEqualTo("b");
    assertThat(profiles.choose("", "xy/1")).isEmpty();
    assertThat(profiles.of("nobody").name()).isEqualTo(Profile.DEFAULT_NAME);
  }

  @Test
  void shouldRefuseTwoProfilesOfOneName() {
    Profile one = profile("a", 3, List.of());
    ShardOptions twice = ProfiledOptions.of(ShardFixture.OPTIONS, List.of(one, one));
    assertThatThrownBy(twice::allProfiles).isInstanceOf(IllegalArgumentException.class);
  }

  private static long chosen(int declaredMillis, boolean background, int natSeconds) {
    IntervalPreferences preferences =
        new IntervalPreferences(true, false, declaredMillis, background, natSeconds);
    return IntervalRule.chosenNanos(profile("a", 3, List.of()), preferences, 0, 0);
  }

  @Test
  void shouldChooseTheIntervalTermByTerm() {
    assertThat(chosen(0, false, 0)).as("target / 5").isEqualTo(6 * SECOND);
    assertThat(chosen(10_000, false, 0)).isEqualTo(10 * SECOND);
    assertThat(chosen(1, false, 0)).isEqualTo(SECOND / 4);
    assertThat(chosen(90_000, false, 0)).isEqualTo(60 * SECOND);
    assertThat(chosen(10_000, true, 0)).isEqualTo(120 * SECOND);
    assertThat(chosen(10_000, true, 30)).isEqualTo(27 * SECOND);
  }

  @Test
  void shouldLengthenByTheLoadWhatTheLowerBoundGives() {
    IntervalPreferences hasty = new IntervalPreferences(true, true, 1, false, 0);
    Profile profile = profile("a", 3, List.of());
    assertThat(IntervalRule.chosenNanos(profile, hasty, 0, 1)).isEqualTo(SECOND / 2);
    assertThat(IntervalRule.chosenNanos(profile, hasty, 0, 3)).isEqualTo(2 * SECOND);
    assertThat(IntervalRule.explain(profile, hasty, 0, 1))
        .isEqualTo("profile a: 1ms declared, at least 250ms, x 2 for node overload");
  }

  @Test
  void shouldSpreadFirstBeatsEvenlyOverTheInterval() {
    PhaseSpreader phases = new PhaseSpreader();
    int[] perSecond = new int[30];
    long now = -5;
    for (int i = 0; i < 10_000; i++) {
      now += 100_000;
      long in = phases.firstBeatNanos(30 * SECOND, now);
      assertThat(in).isBetween(0L, 30 * SECOND - 1);
      perSecond[(int) (Math.floorMod(now + in, 30 * SECOND) / SECOND)]++;
    }
    assertThat(java.util.Arrays.stream(perSecond).boxed()).allMatch(n -> n >= 330 && n <= 337);
  }

  @Test
  void shouldNotCountAStarInTheLengthOfAPrefix() {
    Profiles profiles =
        ProfiledOptions.of(
                ShardFixture.OPTIONS,
                List.of(
                    profile("wide", 3, List.of("*", "ESP*")),
                    profile("narrow", 3, List.of("ESP-"))))
            .allProfiles();
    assertThat(profiles.choose("", "ESP-1")).isEqualTo("narrow");
    assertThat(profiles.choose("", "other")).isEqualTo("wide");
  }

  @Test
  void shouldKeepAStoredClientInItsProfileWhenProfilesChange() throws MalformedRecordException {
    Profile quick = profile("quick", 2, List.of());
    Profile slow = profile("slow", 60, List.of());
    ClientSpec spec = ShardFixture.udp("a", 1).withProfile("slow", SECOND);
    byte[] stored =
        ClientRecordCodec.encode(new ClientRecord(spec, "n1", Verdict.ALIVE, 0, new byte[0]));

    assertThat(loaded(stored, quick, slow).spec().profile()).isEqualTo("slow");
    assertThat(loaded(stored, slow, quick).spec().profile()).isEqualTo("slow");
    assertThat(loaded(stored, slow, quick).deadInNanos()).isGreaterThanOrEqualTo(60 * SECOND);
    assertThat(loaded(stored, quick).spec().profile()).isEmpty();
  }

  private static ClientSnapshot loaded(byte[] record, Profile... profiles)
      throws MalformedRecordException {
    ShardFixture fixture =
        new ShardFixture(ProfiledOptions.of(ShardFixture.OPTIONS, List.of(profiles)), 0);
    int row = fixture.register(ClientRecordCodec.decode(record).spec());
    return fixture.shard.snapshot(row, fixture.now);
  }
}
