package io.phial.core.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.spec.ClientSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class EvictionTest implements VerdictSink {
  private static final ClientSpec JOB = ClientSpec.of("job");

  private final List<String> evicted = new ArrayList<>();
  private final Shard shard = new Shard(ShardFixture.withClientsMax(3), this, 0);

  @Override
  public void onVerdict(int row, VerdictChange change) {}

  @Override
  public void onJobEvicted(String id) {
    evicted.add(id);
  }

  @Test
  void shouldKeepADeadJobUntilItIsRetired() {
    ShardFixture f = new ShardFixture();
    int row = f.shard.declareJob(JOB, f.now);
    f.shard.runs().onFailure(row, "", f.now, f.now);
    f.pass(2 * ShardFixture.OPTIONS.deadRetentionNanos());
    assertThat(f.shard.record(row, "n1", f.now, 1).expires()).isFalse();
  }

  @Test
  void shouldDropADeadJobLastAndAnExpectedClientNever() {
    shard.keepRegistered(Set.of("expected"));
    shard.onMissing("expected", 0);
    shard.runs().onFailure(shard.declareJob(JOB, 0), "", 0, 0);
    shard.onGoodbye(shard.register(ShardFixture.udp("left", 0), 0), 0);

    shard.register(ShardFixture.udp("a", 0), 0);
    assertThat(shard.rowOf("left")).isEqualTo(Shard.NONE);
    assertThat(evicted).isEmpty();

    shard.register(ShardFixture.udp("b", 0), 0);
    assertThat(evicted).containsExactly("job");

    assertThat(shard.register(ShardFixture.udp("c", 0), 0)).isEqualTo(Shard.NONE);
    assertThat(shard.rowOf("expected")).isNotEqualTo(Shard.NONE);
  }
}
