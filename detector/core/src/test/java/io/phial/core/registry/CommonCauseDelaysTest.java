package io.phial.core.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import org.junit.jupiter.api.Test;

class CommonCauseDelaysTest {
  private final ShardFixture fixture = new ShardFixture();

  private void silence(int tenants) {
    for (int i = 1; i <= 500; i++) {
      fixture.register(ShardFixture.udp(i % tenants + "/" + i, i));
      if (i % 100 == 50) {
        fixture.register(ShardFixture.udp("shop/" + i, 0));
      }
    }
    fixture.pass(20 * ShardFixture.SECOND);
    assertThat(fixture.shard.count(Verdict.SUSPECT)).isGreaterThan(300);
  }

  private long deadInShop() {
    return fixture.changes.stream()
        .filter(c -> c.id().startsWith("shop/") && c.to() == Verdict.DEAD)
        .count();
  }

  @Test
  void shouldNotLetOneTenantDelayAnother() {
    silence(1);
    assertThat(deadInShop()).isEqualTo(5);
  }

  @Test
  void shouldDelayAllWhenManyTenantsFallSilent() {
    silence(100);
    assertThat(deadInShop()).isLessThan(5);
  }
}
