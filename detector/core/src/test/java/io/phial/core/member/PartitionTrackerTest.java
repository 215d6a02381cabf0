package io.phial.core.member;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class PartitionTrackerTest {
  private final PartitionTracker partitions = new PartitionTracker();

  private PartitionTracker.Step sees(MemberState b, MemberState c) {
    return partitions.onStates(Map.of("b", b, "c", c));
  }

  @Test
  void shouldBeginACutWithTheFirstDoubt() {
    assertThat(sees(MemberState.ALIVE, MemberState.ALIVE).isChange()).isFalse();
    PartitionTracker.Step doubt = sees(MemberState.SUSPECT, MemberState.ALIVE);
    assertThat(doubt).isEqualTo(new PartitionTracker.Step(true, false, false, false));
    assertThat(sees(MemberState.UNREACHABLE, MemberState.ALIVE).isChange()).isFalse();
    assertThat(sees(MemberState.DEAD, MemberState.ALIVE).isChange()).isFalse();
    assertThat(partitions.isWhole()).isFalse();
  }

  @Test
  void shouldTellAReturnFromADoubtThatIsGone() {
    sees(MemberState.SUSPECT, MemberState.DEAD);
    assertThat(sees(MemberState.ALIVE, MemberState.DEAD))
        .isEqualTo(new PartitionTracker.Step(false, false, true, false));
    assertThat(sees(MemberState.ALIVE, MemberState.ALIVE))
        .isEqualTo(new PartitionTracker.Step(false, true, true, true));
  }

  @Test
  void shouldNotWaitForWhoLeftOrIsForgotten() {
    sees(MemberState.DEAD, MemberState.UNREACHABLE);
    assertThat(sees(MemberState.LEFT, MemberState.UNREACHABLE).back()).isFalse();
    assertThat(partitions.onStates(Map.of()).back()).isFalse();
    assertThat(partitions.isWhole()).isTrue();
  }

  @Test
  void shouldBeginAnotherCutWithAnotherNode() {
    sees(MemberState.DEAD, MemberState.ALIVE);
    assertThat(sees(MemberState.DEAD, MemberState.SUSPECT).cut()).isTrue();
    assertThat(sees(MemberState.ALIVE, MemberState.SUSPECT).whole()).isFalse();
  }

  @Test
  void shouldBeSureOnlyOnFirmFooting() {
    assertThat(new PartitionTracker.Footing(true, true, true).isPartial(false)).isFalse();
    assertThat(new PartitionTracker.Footing(true, true, true).isPartial(true)).isTrue();
    assertThat(new PartitionTracker.Footing(false, true, true).isPartial(false)).isTrue();
    assertThat(new PartitionTracker.Footing(true, false, true).isPartial(false)).isTrue();
    assertThat(new PartitionTracker.Footing(true, true, false).isPartial(false)).isTrue();
  }
}
