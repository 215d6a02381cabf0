package io.phial.core.health;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Transport;
import io.phial.core.shard.Shard;
import io.phial.core.shard.ShardOptions;
import io.phial.core.shard.VerdictChange;
import io.phial.core.spec.ClientSpec;
import org.junit.jupiter.api.Test;

/** A client without an incarnation loses its connection three times. */
class LostConnectionsTest {
  private static final ClientSpec SPEC = new ClientSpec("c", 0, 0, Transport.TCP, SECOND, false);

  private final Shard shard = new Shard(ShardOptions.defaults(), (row, to) -> onVerdict(to), 0);
  private final HealthEvaluator health =
      new HealthEvaluator(shard, id -> null, id -> new byte[0], dropped -> {});
  private long intervalNanos = SECOND;
  private long nowNanos;

  @Test
  void shouldNotBlameAClientThatGaveUpOnAStalledNode() {
    assertThat(afterThreeLostConnections(8_000)).isEqualTo(Health.WELL);
    assertThat(afterThreeLostConnections(0))
        .as("once the stall is over")
        .isEqualTo(Health.RESTARTING);
  }

  @Test
  void shouldNotLetAShortStallHideACrashLoop() {
    assertThat(afterThreeLostConnections(800)).isEqualTo(Health.RESTARTING);
  }

  @Test
  void shouldNotBlameAFastClientThatGaveUpDuringAShortStall() {
    intervalNanos = 200 * MILLI;
    assertThat(afterThreeLostConnections(800)).isEqualTo(Health.WELL);
  }

  private Health afterThreeLostConnections(long stalledMillis) {
    for (int i = 0; i < 3; i++) {
      shard.blind().onClose(stalledMillis * MILLI, intervalNanos, nowNanos);
      shard.onClosed(shard.register(SPEC, nowNanos), nowNanos);
      pass(100);
    }
    return health.of(shard.register(SPEC, nowNanos), SPEC.id(), nowNanos);
  }

  private void pass(int millis) {
    for (int i = 0; i < millis / 10; i++) {
      nowNanos += 10 * MILLI;
      shard.onTick(nowNanos);
    }
  }

  private void onVerdict(VerdictChange change) {
    health.onVerdict(change, 0, nowNanos);
  }
}
