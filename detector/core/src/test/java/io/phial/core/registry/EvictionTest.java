package io.phial.core.registry;

import static io.phial.core.registry.ShardFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class EvictionTest implements VerdictSink {
  private static final ClientSpec JOB = ShardFixture.udp("job", 0).withGrace(SECOND);

  private final List<String> evicted = new ArrayList<>();
  private final Shard shard = new Shard(ShardFixture.withClientsMax(3), this, 0);

  @Override
  public void onVerdict(int row, VerdictChange change) {}

  @Override
  public void onJobEvicted(String id) {
    evicted.add(id);
  }

  @Test
  void shouldKeepADeadJobForThirtyDays() {
    assertThat(Duration.ofNanos(JOB.retentionNanos(Verdict.DEAD, SECOND))).hasDays(30);
    assertThat(JOB.retentionNanos(Verdict.LEFT, SECOND)).isEqualTo(SECOND);
  }

  @Test
  void shouldDropADeadJobLastAndAnExpectedClientNever() {
    shard.keepListed(Set.of("expected"));
    shard.onMissing("expected", 0);
    shard.onGone(shard.register(JOB, 0), "", 0);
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
