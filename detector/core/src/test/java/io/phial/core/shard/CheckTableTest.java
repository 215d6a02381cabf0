package io.phial.core.shard;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.record.SavedChecks;
import io.phial.protocol.CheckResults;
import java.util.List;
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
  void shouldDateResultsThatHaveWaitedInAStallByTheirCount() {
    assertThat(failuresAfterStall(13 * SECOND)).containsExactly(0L, 1_000L, 2_000L);
  }

  @Test
  void shouldDateNoResultsBeforeTheyCanHaveBeenSent() {
    assertThat(failuresAfterStall(0)).containsExactly(0L, 13_000L, 14_000L);
    assertThat(failuresAfterStall(5 * SECOND)).containsExactly(0L, 8_000L, 9_000L);
  }

  /** A check fails, and the results of two more are read 13 s later. */
  private List<Long> failuresAfterStall(long waitedNanos) {
    long epochMillis = 1_800_000_000_000L;
    long startNanos = f.now;
    f.shard.timeOfDay(nanos -> epochMillis + (nanos - startNanos) / MILLI);
    int row = f.register(ShardFixture.tcp("site/" + waitedNanos, false, 100 * SECOND));
    f.shard.onChecks(row, new CheckResults(10, 1, 1_000, "503"), f.now, 0, f.now);
    f.pass(13 * SECOND);
    f.shard.onChecks(row, new CheckResults(11, 3, 1_000, "503"), f.now, waitedNanos, f.now);
    f.shard.onChecks(row, new CheckResults(12, 7, 1_000, "503"), f.now, waitedNanos, f.now);
    List<Long> millis = f.shard.checks().saved(row).unflushedMillis();
    return millis.stream().map(it -> it - millis.get(0)).toList();
  }

  @Test
  void shouldNotBeSureOfAnOutageInAStallInWhichTheClientStoodStillToo() {
    f.shard.timeOfDay(nanos -> 1_800_000_000_000L + nanos / MILLI);
    int row = f.register(ShardFixture.tcp("site", false, 100 * SECOND));
    f.shard.onChecks(row, new CheckResults(100, 1 << 20, 1_000, "503"), f.now, 0, f.now);
    f.pass(31 * SECOND);
    f.shard.onChecks(
        row, new CheckResults(101, 1 << 21 | 1, 1_000, "503"), f.now, 31 * SECOND, f.now);
    assertThat((f.now - f.shard.checks().of(row).failingSinceNanos()) / MILLI).isLessThan(2_000);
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
