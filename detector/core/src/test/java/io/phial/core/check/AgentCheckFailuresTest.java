package io.phial.core.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.record.Evidence;
import io.phial.core.shard.ClientSnapshot;
import io.phial.core.shard.Shard;
import io.phial.core.shard.ShardOptions;
import io.phial.core.shard.VerdictChange;
import io.phial.core.spec.ClientSpec;
import io.phial.protocol.FailedCheck;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class AgentCheckFailuresTest {
  private static final long SECOND = 1_000_000_000L;
  private static final ClientSpec DB = new ClientSpec("db", 0, 0, Transport.UDP, SECOND, false);

  private final List<VerdictChange> changes = new ArrayList<>();
  private final ShardOptions options = ShardOptions.defaults();
  private final Shard shard = new Shard(options, (row, change) -> changes.add(change), 0);
  private long now;

  @Test
  void shouldDeclareAProgramThatNeverAnswersDeadOnce() {
    fail();
    assertThat(snapshot().verdict()).isEqualTo(Verdict.UNKNOWN);
    assertThat(snapshot().reason()).isEqualTo("its agent's check fails: db:1: refused");

    while (now < 2 * options.deadRetentionNanos()) {
      fail();
    }

    assertThat(changes)
        .extracting(VerdictChange::to)
        .containsExactly(Verdict.SUSPECT, Verdict.DEAD);
    assertThat(changes.get(1).reason()).containsOnlyOnce("db:1: refused");
    assertThat(snapshot().reason()).containsOnlyOnce("db:1: refused");
  }

  @Test
  void shouldForgetTheFailureAfterASuccess() {
    fail();
    shard.onBeat(shard.rowOf("db"), -1, now);
    pass(60 * SECOND);

    assertThat(changes.get(0).evidence()).isEqualTo(Evidence.REGISTERED);
    assertThat(snapshot().verdict()).isEqualTo(Verdict.DEAD);
    assertThat(snapshot().reason()).doesNotContain("refused");
  }

  @Test
  void shouldNotWaitForAStartLongerThanForAnAnnouncedSilence() {
    ShardOptions strict =
        new ShardOptions(
            100,
            SECOND / 100,
            SECOND / 4,
            4,
            8,
            4,
            2 * SECOND,
            3 * SECOND,
            30 * SECOND,
            600 * SECOND,
            List.of(),
            10 * SECOND);
    Shard limited = new Shard(strict, (row, change) -> {}, now);
    limited.onProbeFailed(DB, new FailedCheck(FailedCheck.State.STARTING, 3_600_000, "404"), now);
    for (long end = now + 21 * SECOND; now < end; now += strict.tickNanos()) {
      limited.onTick(now);
    }
    assertThat(limited.verdict(limited.rowOf("db"))).isEqualTo(Verdict.DEAD);
  }

  @Test
  void shouldShowTheFirstFailureOfAClientThatIsStillAlive() {
    shard.register(DB, now);
    pass(SECOND / 2);
    fail();
    assertThat(snapshot().verdict()).isEqualTo(Verdict.ALIVE);
    assertThat(snapshot().reason()).endsWith("; last check: db:1: refused");
  }

  private void fail() {
    shard.onProbeFailed(DB, new FailedCheck(FailedCheck.State.SILENT, 0, "db:1: refused"), now);
    pass(SECOND);
  }

  private void pass(long nanos) {
    for (long end = now + nanos; now < end; now += options.tickNanos()) {
      shard.onTick(now);
    }
  }

  private ClientSnapshot snapshot() {
    return shard.snapshot(shard.rowOf("db"), now);
  }
}
