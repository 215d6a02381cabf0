package io.phial.node.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Shard;
import io.phial.core.registry.ShardOptions;
import io.phial.core.registry.Transport;
import org.junit.jupiter.api.Test;

class ShardBeatBatchTest {
  private static final long SECOND = 1_000_000_000L;

  private final Shard shard = new Shard(ShardOptions.defaults(), (row, change) -> {}, 0);
  private final ShardBeatBatch run = new ShardBeatBatch();

  private int register(int session) {
    return shard.register(
        new ClientSpec("c" + session, session, 1, Transport.UDP, SECOND, false), 0);
  }

  @Test
  void shouldGiveKnownBeatsToTheShardAndTellTheOthers() {
    int a = register(7);
    int b = register(9);
    run.add(5, 50);
    run.add(7, 1);
    run.add(6, 60);
    run.add(9, 1);
    run.add(7, 2);
    run.add(7, 2);
    assertThat(run.take(shard, 0)).isEqualTo(2);
    assertThat(run.session(0)).isEqualTo(5);
    assertThat(run.sequence(0)).isEqualTo(50);
    assertThat(run.session(1)).isEqualTo(6);
    assertThat(run.sequence(1)).isEqualTo(60);
    assertThat(shard.snapshot(a, 0).beats()).isEqualTo(2);
    assertThat(shard.snapshot(b, 0).beats()).isEqualTo(1);
    assertThat(run.take(shard, 0)).isZero();
  }

  @Test
  void shouldBeFullAtItsBound() {
    for (int i = 0; i < ShardBeatBatch.BEATS_MAX; i++) {
      assertThat(run.isFull()).isFalse();
      run.add(i + 1, 0);
    }
    assertThat(run.isFull()).isTrue();
    assertThat(run.take(shard, 0)).isEqualTo(ShardBeatBatch.BEATS_MAX);
    assertThat(run.isFull()).isFalse();
  }
}
