package io.phial.agent;

import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class EjectionLeaseTest implements EjectionLease.Nodes {
  private final List<String> asked = new ArrayList<>();
  private final List<Runnable> loops = new ArrayList<>();
  private long nowNanos;
  private long grantMillis = 8_000;
  private final EjectionLease ejection =
      new EjectionLease(
          4,
          this,
          loops::add,
          () -> nowNanos,
          new Log(new PrintStream(OutputStream.nullOutputStream())));

  @Test
  void shouldLeaveOnlyWithAGrantAndReturnWithTheFirstGoodCheck() {
    check(".xxx");
    assertThat(loops).isEmpty();
    check("xx");
    assertThat(loops).hasSize(1);
    assertThat(ejection.isEjected()).isFalse();
    assertThat(ejection.ask()).isTrue();
    assertThat(ejection.isEjected()).isTrue();
    check(".");
    assertThat(ejection.isEjected()).isFalse();
    assertThat(ejection.ask()).isFalse();
    assertThat(asked).containsExactly("dead", "well");
  }

  @Test
  void shouldSayThatItIsEjectedOnlyWhileItsGrantLasts() {
    check(".xxxx");
    ejection.ask();
    ejection.ask();
    nowNanos += 8 * SECOND;
    ejection.ask();
    assertThat(asked).containsExactly("dead", "dead and ejected", "dead");
  }

  @Test
  void shouldStayOutWhileItKeepsFailing() {
    check(".x".repeat(8));
    ejection.ask();
    check("..");
    assertThat(ejection.isEjected()).isTrue();
    check(".".repeat(60));
    assertThat(ejection.isEjected()).isFalse();
    assertThat(asked).containsExactly("failing");
  }

  @Test
  void shouldServeOnceTheNodesRefuseOrTheGrantExpires() {
    check(".xxxx");
    ejection.ask();
    grantMillis = -1;
    nowNanos += 7 * SECOND;
    ejection.ask();
    assertThat(ejection.isEjected()).isTrue();
    nowNanos += SECOND;
    assertThat(ejection.isEjected()).isFalse();
    ejection.ask();
    assertThat(ejection.note()).isEqualTo(EjectionLease.UNANSWERED);
    grantMillis = 8_000;
    ejection.ask();
    grantMillis = 0;
    ejection.ask();
    assertThat(ejection.isEjected()).isFalse();
    assertThat(ejection.note()).isEqualTo(EjectionLease.REFUSED);
  }

  @Test
  void shouldNotAskForAProgramThatIsStillStarting() {
    var starting = new EjectionLease(4, this, loops::add, () -> nowNanos, new Log(System.err));
    for (int i = 0; i < 60; i++) {
      starting.onCheck(false);
    }
    assertThat(loops).isEmpty();
  }

  private void check(String results) {
    results.chars().forEach(one -> ejection.onCheck(one != 'x'));
  }

  @Override
  public EjectionLease.Grant ask(String state, boolean isEjected) throws IOException {
    asked.add(isEjected ? state + " and ejected" : state);
    if (grantMillis < 0) {
      throw new IOException("no answer");
    }
    return new EjectionLease.Grant(grantMillis, 0);
  }
}
