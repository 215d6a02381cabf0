package io.phial.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class ActiveFaultsTest {
  private final ActiveFaults faults = new ActiveFaults();

  @Test
  void shouldKeepAClientDownUntilItsLastFaultEnds() {
    Fault kill = new Fault(Fault.Kind.KILL, "trucks/1");
    faults.add(new Fault(Fault.Kind.FREEZE, "trucks/"), 0);
    faults.add(kill, 0);
    assertThat(faults.state("trucks/1")).isEqualTo(Breakable.State.KILLED);
    assertThat(faults.state("trucks/10")).isEqualTo(Breakable.State.FROZEN);
    faults.heal(kill);
    assertThat(faults.expire(19_999)).isFalse();
    assertThat(faults.state("trucks/1")).isEqualTo(Breakable.State.FROZEN);
    assertThat(faults.expire(20_000)).isTrue();
    assertThat(faults.state("trucks/1")).isEqualTo(Breakable.State.RUNNING);
  }

  @Test
  void shouldExtendButNotAddFaultsAtTheLimit() {
    for (int i = 0; i < ActiveFaults.FAULTS_MAX; i++) {
      faults.add(new Fault(Fault.Kind.CUT, "c" + i), 0);
    }
    faults.add(new Fault(Fault.Kind.CUT, "c0"), 5_000);
    assertThat(faults.rows(6_000).get(0).leftMs()).isEqualTo(19_000);
    assertThatThrownBy(() -> faults.add(new Fault(Fault.Kind.CUT, "x"), 0))
        .hasMessageContaining("heal one first");
  }
}
