package io.phial.node.owner;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Test;

class LatestPayloadsTest {
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final LatestPayloads payloads = new LatestPayloads(512, meters);

  @Test
  void shouldForgetWhoSpokeLongestAgo() {
    payloads.put("a", "http", new byte[] {1}, 1);
    payloads.put("b", "http", new byte[] {2}, 2);
    payloads.put("a", "http", new byte[] {3}, 3);
    payloads.put("c", "http", new byte[] {4}, 4);
    assertThat(payloads.of("b")).isNull();
    assertThat(payloads.of("a").bytes()).containsExactly(3);
    assertThat(payloads.size()).isEqualTo(2);
    assertThat(meters.get("phial.payloads.forgotten").counter().count()).isEqualTo(1);
  }

  @Test
  void shouldKeepFewerPayloadsWhenTheyAreLonger() {
    payloads.put("a", "http", new byte[1], 1);
    payloads.put("b", "http", new byte[1], 2);
    payloads.put("c", "http", new byte[300], 3);
    assertThat(payloads.size()).isEqualTo(1);
    payloads.sweep(id -> false);
    payloads.put("a", "http", new byte[1], 4);
    payloads.put("b", "http", new byte[1], 5);
    assertThat(payloads.size()).isEqualTo(2);
  }

  @Test
  void shouldSweepOutThoseThatAreGone() {
    payloads.put("a", "http", new byte[0], 1);
    payloads.put("b", "http", new byte[0], 2);
    payloads.sweep("b"::equals);
    assertThat(payloads.of("a")).isNull();
    assertThat(payloads.of("b")).isNotNull();
  }

  @Test
  void shouldNotLetOneTenantDisplaceAnother() {
    LatestPayloads shared = new LatestPayloads(4_096, meters);
    shared.put("bank/backup", "http", new byte[1_000], 1);
    for (int i = 0; i < 100; i++) {
      shared.put("shop/" + i, "http", new byte[1_000], 2);
    }

    assertThat(shared.of("bank/backup")).isNotNull();
    assertThat(shared.size()).isEqualTo(4);
  }
}
