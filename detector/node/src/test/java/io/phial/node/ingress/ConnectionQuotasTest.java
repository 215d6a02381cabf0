package io.phial.node.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ConnectionQuotasTest {
  private final ConnectionQuotas quotas = new ConnectionQuotas(100);

  private static long accepted(IntPredicate attempt) {
    return IntStream.range(0, 200).filter(attempt).count();
  }

  @Test
  void shouldStopATenantWithManySubjects() {
    assertThat(accepted(i -> quotas.take("s" + i, "shop", 1, Long.MAX_VALUE) == null))
        .isEqualTo(89);
    assertThat(quotas.take("teller", "bank", 10, Long.MAX_VALUE)).isNull();
    assertThat(quotas.take("", "", 10, Long.MAX_VALUE)).isNotNull();
    assertThat(quotas.take("", "", 1, Long.MAX_VALUE)).isNull();
  }

  @Test
  void shouldLeaveOpenFilesForOthers() {
    assertThat(accepted(i -> quotas.take("till", "shop", 1, 50L - i) == null)).isEqualTo(40);
  }
}
