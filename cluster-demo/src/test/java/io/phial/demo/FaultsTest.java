package io.phial.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.demo.Faults.Fault;
import io.phial.demo.Faults.Kind;
import io.phial.demo.Faults.State;
import org.junit.jupiter.api.Test;

class FaultsTest {
  private final Faults faults = new Faults();

  @Test
  void shouldKeepALastingFaultUntilItIsHealed() {
    Fault fail = new Fault(Kind.FAIL, "job");
    faults.addLasting(fail);
    assertThat(faults.expire(Long.MAX_VALUE - 1)).isFalse();
    assertThat(faults.rows(0).get(0).totalMs()).isZero();
    faults.heal(fail);
    assertThat(faults.rows(0)).isEmpty();
  }

  @Test
  void shouldKeepAClientDownUntilItsLastFaultEnds() {
    Fault kill = new Fault(Kind.KILL, "trucks/1");
    faults.add(new Fault(Kind.FREEZE, "trucks/"), 0);
    faults.add(kill, 0);
    assertThat(faults.state("trucks/1")).isEqualTo(State.KILLED);
    assertThat(faults.state("trucks/10")).isEqualTo(State.FROZEN);
    faults.heal(kill);
    assertThat(faults.expire(19_999)).isFalse();
    assertThat(faults.state("trucks/1")).isEqualTo(State.FROZEN);
    assertThat(faults.expire(20_000)).isTrue();
    assertThat(faults.state("trucks/1")).isEqualTo(State.RUNNING);
  }

  @Test
  void shouldExtendButNotAddFaultsAtTheLimit() {
    for (int i = 0; i < Faults.FAULTS_MAX; i++) {
      faults.add(new Fault(Kind.CUT, "c" + i), 0);
    }
    faults.add(new Fault(Kind.CUT, "c0"), 5_000);
    assertThat(faults.rows(6_000).get(0).leftMs()).isEqualTo(19_000);
    assertThatThrownBy(() -> faults.add(new Fault(Kind.CUT, "x"), 0))
        .hasMessageContaining("heal one first");
  }
}
