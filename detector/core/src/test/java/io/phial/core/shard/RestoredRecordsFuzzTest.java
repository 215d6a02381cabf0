package io.phial.core.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Transport;
import io.phial.core.record.ClientRecordCodec;
import io.phial.core.record.MalformedRecordException;
import io.phial.core.spec.ClientSpec;
import io.phial.testkit.Fuzz;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Any record that decodes is safe to restore, whatever its estimate contains. */
class RestoredRecordsFuzzTest {
  private static final long SECOND = 1_000_000_000L;

  // Shared by all tries, because creating a shard costs far more than restoring a record.
  private final Shard shard = new Shard(ShardOptions.defaults(), (row, change) -> {}, SECOND);
  private final byte[] valid = valid();

  private byte[] valid() {
    long now = SECOND;
    int row = shard.register(new ClientSpec("a", 7, 1, Transport.UDP, SECOND, false), now);
    for (int beat = 1; beat <= 30; beat++) {
      now += SECOND + beat * 1_000_000L;
      shard.onTick(now);
      shard.onBeat(row, beat, now);
    }
    byte[] bytes = ClientRecordCodec.encode(shard.record(row, "n1", now, 5_000));
    shard.drop(row);
    return bytes;
  }

  @Property(tries = 20_000)
  void shouldJudgeWhateverItCanRead(@ForAll long seed) {
    Fuzz.check(
        new Fuzz(seed).bytes(List.of(valid)),
        this::live,
        MalformedRecordException.class,
        IllegalArgumentException.class);
  }

  private void live(byte[] bytes) throws MalformedRecordException {
    long now = 60 * SECOND;
    int row = shard.restore(ClientRecordCodec.decode(bytes), SECOND, now, 6_000);
    if (row == Shard.NONE) {
      return;
    }
    try {
      for (int second = 1; second <= 3; second++) {
        now += SECOND;
        assertThat(shard.phi(row, now)).isFinite().isNotNegative();
        shard.onBeat(row, second, now);
        ClientSpec spec = shard.snapshot(row, now).spec();
        assertThat(spec.intervalNanos()).isGreaterThanOrEqualTo(spec.isJob() ? 0 : 1);
      }
      shard.record(row, "n2", now, 9_000);
    } finally {
      shard.drop(row);
    }
  }
}
