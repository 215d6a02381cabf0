package io.phial.core.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class CrashLoopsBoundsTest {
  private static final String ID = "pump";

  private final AtomicInteger dropped = new AtomicInteger();

  @Test
  void shouldKeepALoopWhileMoreClientsCrashThanFit() {
    CrashLoopDetector loops = new CrashLoopDetector(dropped::addAndGet);
    for (int round = 0; round < 3; round++) {
      for (int i = 0; i < CrashLoopDetector.ENTRIES_MAX / 2; i++) {
        loops.onCrash(round + "-" + i, 1, 0);
      }
      loops.onCrash(ID, round, 0);
    }
    loops.sweep(id -> true, 0);

    assertThat(loops.ids()).containsExactly(ID);
    assertThat(dropped.get()).isGreaterThan(CrashLoopDetector.ENTRIES_MAX / 2);
  }

  @Test
  void shouldKeepALoopWhileAnotherTenantFloods() {
    CrashLoopDetector loops = new CrashLoopDetector(dropped::addAndGet);
    for (int round = 0; round < 3; round++) {
      loops.onCrash("quiet/a", round, 0);
      for (int i = 0; i < 6 * CrashLoopDetector.ENTRIES_MAX; i++) {
        loops.onCrash("loud/" + i / 3, i, 0);
      }
    }
    loops.sweep(id -> true, 0);
    assertThat(loops.ids()).contains("quiet/a").hasSize(HealthEvaluator.RESTARTING_MAX);
  }
}
