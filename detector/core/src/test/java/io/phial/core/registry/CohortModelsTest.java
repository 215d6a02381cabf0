package io.phial.core.registry;

import static io.phial.core.registry.ShardFixture.SECOND;
import static io.phial.core.registry.ShardFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class CohortModelsTest {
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

    assertThat(node.shard.zonesRefused()).isEqualTo(300 - 204);
    assertThat(node.shard.spec(node.register(inZone("bank/1", "eu"))).zone()).isEqualTo("eu");
  }

  private static ClientSpec inZone(String id, String zone) {
    return udp(id, 0).withZone(zone);
  }
}
