package io.phial.core.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.record.SavedChecks;
import io.phial.protocol.CheckResults;
import org.junit.jupiter.api.Test;

class CheckTableTest {
  private final ShardFixture f = new ShardFixture();

  private SavedChecks failHalf(String id) {
    int row = f.register(ShardFixture.tcp(id, false, 10_000_000_000L));
    var results = new CheckResults(64, 0x2AAA_AAAA_AAAA_AAAAL, 10_000, "x".repeat(100));
    f.shard.onChecks(row, results, f.now, 0, f.now);
    return f.shard.checks().saved(row);
  }

  @Test
  void shouldKeepLittleOfEachServiceOfATenantWithVeryManyThatFail() {
    f.shard.timeOfDay(nanos -> 1_800_000_000_000L);
    for (int i = 0; i < 600; i++) {
      failHalf("shop/" + i);
    }

    SavedChecks lean = failHalf("shop/last");
    assertThat(lean.keepsFailing()).isTrue();
    assertThat(lean.unflushedMillis()).isEmpty();
    assertThat(lean.results().cause()).hasSize(40);
    SavedChecks full = failHalf("bank/db");
    assertThat(full.unflushedMillis()).hasSize(31);
    assertThat(full.results().cause()).hasSize(100);
  }
}
