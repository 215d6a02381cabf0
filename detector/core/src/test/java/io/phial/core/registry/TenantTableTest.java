package io.phial.core.registry;

import static io.phial.core.registry.ShardFixture.SECOND;
import static io.phial.core.registry.ShardFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TenantTableTest {
  private int overflowed;

  private ShardFixture withCohorts(int max) {
    SharedCapacity capacity =
        new SharedCapacity() {
          @Override
          public boolean take() {
            return true;
          }

          @Override
          public void giveBack() {}

          @Override
          public int tenantCohortsMax() {
            return max;
          }

          @Override
          public void onNoTenantCohort() {
            overflowed++;
          }
        };
    return new ShardFixture(ShardFixture.OPTIONS, capacity, 0);
  }

  /** Returns a punctual client's time to DEAD next to clients that drop most of their beats. */
  private long deadInNanos(int cohortsMax, String prefix, int lossy) {
    ShardFixture node = withCohorts(cohortsMax);
    node.register(udp("bank/first", 0));
    int[] rows = new int[20 + lossy];
    for (int i = 0; i < rows.length; i++) {
      rows[i] = node.register(udp((i < 20 ? prefix : "shop/") + i, 0));
    }
    SplittableRandom random = new SplittableRandom(1);
    for (int second = 1; second <= 200; second++) {
      node.pass(SECOND);
      for (int i = 0; i < rows.length; i++) {
        if (i < 20 || random.nextInt(10) == 0) {
          node.shard.onBeat(rows[i], second, node.now);
        }
      }
    }
    return node.shard.snapshot(rows[0], node.now).deadInNanos();
  }

  @Test
  void shouldKeepOneTenantsLossFromOthers() {
    long alone = deadInNanos(0, "bank/", 0);

    assertThat(deadInNanos(0, "bank/", 200)).as("open node").isGreaterThan(3 * alone);
    assertThat(deadInNanos(2, "bank/", 200)).isEqualTo(alone);
    assertThat(overflowed).isZero();
  }

  @Test
  void shouldKeepTenantsWithoutRoomAwayFromOthers() {
    long alone = deadInNanos(0, "bank/", 0);

    assertThat(deadInNanos(1, "bank/", 200)).isEqualTo(alone);
    assertThat(overflowed).isEqualTo(200);
    assertThat(deadInNanos(1, "no-tenant-", 200)).isEqualTo(alone);
  }

  @Test
  void shouldKeepACohortUntilItsLastClientIsRemoved() {
    ShardFixture node = withCohorts(1);
    for (int i = 0; i < 3 * RowStorage.PAGE_ROWS; i++) {
      node.register(udp("filler" + i, 0));
    }
    node.register(udp("bank/1", 0));
    int before = node.register(udp("bank/1", 0));
    // One client stays in each page, so that only moving them frees memory.
    node.shard.forEachRow(
        row -> {
          if (row % RowStorage.PAGE_ROWS != 0) {
            node.shard.drop(row);
          }
        });
    node.pass(SECOND);
    assertThat(node.shard.rowOf("bank/1")).isBetween(0, before - 1);

    node.shard.drop(node.register(udp("shop/1", 0)));
    assertThat(overflowed).isOne();
    node.shard.drop(node.shard.rowOf("bank/1"));
    node.register(udp("shop/1", 0));
    assertThat(overflowed).isOne();
  }

  @Test
  void shouldLeaveZoneNamesForOtherTenants() {
    ShardFixture node = withCohorts(2);
    for (int i = 0; i < 300; i++) {
      node.register(inZone("shop/" + i, "z" + i));
    }

    assertThat(node.shard.zonesRefused()).isEqualTo(300 - TenantTable.ZONES_MAX);
    assertThat(node.shard.spec(node.register(inZone("bank/1", "eu"))).zone()).isEqualTo("eu");
  }

  @Test
  void shouldGiveATenantZonesWhenOthersHaveFilledTheShard() {
    ShardFixture node = withCohorts(2);
    for (int i = 0; i < TenantTable.SHARD_ZONES_MAX + 100; i++) {
      node.register(inZone(i % 20 + "/" + i, "z" + i));
    }
    assertThat(node.shard.zonesRefused()).isEqualTo(100);

    for (int i = 0; i < TenantTable.ZONES_GUARANTEED; i++) {
      int row = node.register(inZone("bank/" + i, "eu" + i));
      assertThat(node.shard.spec(row).zone()).isEqualTo("eu" + i);
    }
  }

  /** The field report: a tenant closes 30 connections together and opens them again. */
  @ParameterizedTest
  @ValueSource(strings = {"", "eu"})
  void shouldNeitherDelayNorCountAnotherTenant(String zone) {
    // One model is not enough for both, which must not matter.
    ShardFixture node = withCohorts(1);
    int[] bank = connect(node, "bank/", 20, zone);
    for (int row : connect(node, "shop/", 30, zone)) {
      node.shard.onClosed(row, node.now);
    }
    node.pass(4 * SECOND);
    assertThat(node.shard.count(Verdict.DEAD)).isZero();
    assertThat(node.shard.snapshot(node.shard.rowOf("shop/0"), node.now).reason())
        .contains("30 of 30");
    connect(node, "shop/", 30, zone);

    node.shard.onClosed(bank[0], node.now);
    node.pass(4 * SECOND);

    assertThat(node.shard.verdict(bank[0])).isEqualTo(Verdict.DEAD);
  }

  @Test
  void shouldNotLetSeveralTenantsTogetherDelayAnother() {
    ShardFixture node = withCohorts(2);
    for (String tenant : List.of("a/", "b/", "c/", "bank/")) {
      for (int row : connect(node, tenant, tenant.equals("bank/") ? 1 : 30, "")) {
        node.shard.onClosed(row, node.now);
      }
    }
    node.shard.holdVerdicts(1);
    node.pass(4 * SECOND);

    assertThat(node.changes)
        .filteredOn(change -> change.to() == Verdict.DEAD)
        .extracting(VerdictChange::id)
        .containsExactly("bank/0");
  }

  @Test
  void shouldTellTenantsWithoutRoomNoNumbers() {
    ShardFixture node = withCohorts(1);
    for (int i = 0; i < TenantTable.TENANTS_PER_MODEL + 30; i++) {
      node.shard.onClosed(connect(node, i + "/", 1, "")[0], node.now);
    }
    node.pass(4 * SECOND);

    assertThat(node.shard.snapshot(node.shard.rowOf("40/0"), node.now).reason())
        .endsWith("; a common cause is likely, so DEAD verdicts are delayed");
  }

  /** Such ids have many holders: the right {@code shop0} covers one of them. */
  @Test
  void shouldTellAnIdWithoutASlashNoNumbers() {
    ShardFixture node = withCohorts(1);
    for (int row : connect(node, "pump-", 30, "")) {
      node.shard.onClosed(row, node.now);
    }
    node.shard.onClosed(connect(node, "shop", 1, "")[0], node.now);
    node.pass(4 * SECOND);

    assertThat(node.shard.snapshot(node.shard.rowOf("shop0"), node.now).reason())
        .endsWith("; a common cause is likely, so DEAD verdicts are delayed");
  }

  @Test
  void shouldWaitForASmallTenantThatQueuesBehindTheCrowdOfALostNode() {
    ShardFixture node = withCohorts(2);
    int closed = node.register(ShardFixture.tcp("bank/closed", false, SECOND));
    for (int i = 0; i <= 50; i++) {
      int row = node.register(ShardFixture.tcp(i < 50 ? "shop/" + i : "bank/0", false, SECOND));
      node.shard.onAccessNodeLost(row, "n2", node.now);
    }
    node.shard.onClosed(closed, node.now);
    for (int second = 0; second < 25; second++) {
      node.shard.holdVerdicts(SECOND);
      node.pass(SECOND);
    }
    assertThat(node.verdicts("bank/0")).endsWith(Verdict.SUSPECT);
    assertThat(node.verdicts("bank/closed")).endsWith(Verdict.DEAD);

    node.shard.holdVerdicts(0);
    node.pass(15 * SECOND);
    assertThat(node.verdicts("bank/0")).endsWith(Verdict.DEAD);
  }

  private static int[] connect(ShardFixture node, String prefix, int count, String zone) {
    return IntStream.range(0, count)
        .map(i -> node.register(ShardFixture.tcp(prefix + i, false, 3600 * SECOND).withZone(zone)))
        .toArray();
  }

  private static ClientSpec inZone(String id, String zone) {
    return udp(id, 0).withZone(zone);
  }
}
