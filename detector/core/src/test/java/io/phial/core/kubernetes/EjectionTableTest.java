package io.phial.core.kubernetes;

import static io.phial.core.kubernetes.EjectionLimiter.GRANT_NANOS;
import static io.phial.core.kubernetes.EjectionLimiter.PER_TENANT_MAX;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.kubernetes.EjectionLimiter.Decision;
import io.phial.core.kubernetes.EjectionLimiter.Request;
import io.phial.core.kubernetes.EjectionLimiter.State;
import io.phial.core.kubernetes.EjectionTable.Status;
import org.junit.jupiter.api.Test;

class EjectionTableTest {
  private static final Decision GRANT = new Decision(8_000, "", 0);

  private final EjectionTable table = new EjectionTable();

  private boolean changes(String id, State state, Decision decision, long at) {
    return table.put(id, table.after(new Request(id, state, false, false, 0, 0), decision, at), at);
  }

  @Test
  void shouldTakeARenewalForNoChange() {
    assertThat(changes("a/b", State.WELL, new Decision(0, "", 0), 0)).isFalse();
    assertThat(changes("a/b", State.DEAD, GRANT, 1)).isTrue();
    assertThat(changes("a/b", State.FAILING, GRANT, 2)).isFalse();
    assertThat(table.of("a/b"))
        .isEqualTo(new Status("ejected", 1, "it keeps failing between good checks"));
    assertThat(table.expire(GRANT_NANOS + 1)).isEmpty();
    assertThat(table.expire(GRANT_NANOS + 2)).containsExactly("a/b");
  }

  @Test
  void shouldLetNoTenantUseUpTheTable() {
    for (int i = 0; i <= PER_TENANT_MAX; i++) {
      assertThat(changes("flood/" + i, State.DEAD, GRANT, 0)).isEqualTo(i < PER_TENANT_MAX);
    }
    assertThat(changes("shop/a", State.DEAD, GRANT, 0)).isTrue();
    table.expire(GRANT_NANOS);
    assertThat(changes("flood/new", State.DEAD, GRANT, GRANT_NANOS)).isTrue();
  }
}
