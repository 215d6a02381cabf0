package io.phial.node.cluster;

import static io.phial.node.cluster.ClusterFixture.allSlots;
import static io.phial.node.cluster.ClusterFixture.await;
import static io.phial.node.cluster.ClusterFixture.fill;
import static io.phial.node.cluster.ClusterFixture.freePorts;
import static io.phial.node.cluster.ClusterFixture.until;
import static io.phial.node.cluster.ClusterFixture.view;
import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.core.HazelcastInstance;
import io.phial.core.placement.View;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Kills or stops several members simultaneously, with two backups configured. */
@Timeout(180)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "it has no SIGKILL")
final class HazelcastClusterLossTest {
  private static final int RECORDS = 4_000;

  @Test
  void shouldLoseNoTimingWhenTwoOfFourAreKilledAtOnce() throws Exception {
    ClusterFixture.quiet();
    Vertx vertx = Vertx.vertx();
    List<Integer> ports = freePorts(4);
    String name = "loss-" + ports.get(0);
    HazelcastCluster first = ClusterFixture.hazelcast("n1", name, ports.get(0), ports, vertx);
    HazelcastCluster second = ClusterFixture.hazelcast("n2", name, ports.get(1), ports, vertx);
    await(first.start());
    await(second.start());
    try (ClusterChild.Handle third = new ClusterChild.Handle("n3", name, ports.get(2), ports);
        ClusterChild.Handle fourth = new ClusterChild.Handle("n4", name, ports.get(3), ports)) {
      assertThat(third.answer()).startsWith("ok");
      assertThat(fourth.answer()).startsWith("ok");
      settled(first, 4);
      assertThat(await(first.writeView(0, view(1)))).isTrue();
      await(fill(first, RECORDS, 1));
      until("written", 60, () -> "4000".equals(third.ask("count")));
      settled(first, 4);

      third.signal("KILL");
      fourth.signal("KILL");
      for (HazelcastCluster node : List.of(first, second)) {
        node.memberDead("n3", ClusterFixture.INCARNATION);
        node.memberDead("n4", ClusterFixture.INCARNATION);
      }
      // There is no time to migrate between the two deaths, so the data depends on the second
      // backups.
      settled(first, 2);
      for (HazelcastCluster node : List.of(first, second)) {
        until("usable", 30, node::isUsable);
        assertThat(await(node.readTimings(allSlots()))).hasSize(RECORDS);
        assertThat(await(node.readView()).map(View::epoch)).contains(1L);
      }
    } finally {
      await(first.stop());
      await(second.stop());
      await(vertx.close());
    }
  }

  @Test
  void shouldReachALiveNodeWhileTheOthersHangWithMostOfTheMaps() throws Exception {
    ClusterFixture.quiet();
    Vertx vertx = Vertx.vertx();
    List<Integer> ports = freePorts(4);
    String name = "hang-" + ports.get(0);
    HazelcastCluster first = ClusterFixture.hazelcast("n1", name, ports.get(0), ports, vertx);
    HazelcastCluster second = ClusterFixture.hazelcast("n2", name, ports.get(1), ports, vertx);
    second.bus().serve("echo", Future::succeededFuture);
    await(first.start());
    await(second.start());
    try (ClusterChild.Handle third = new ClusterChild.Handle("n3", name, ports.get(2), ports);
        ClusterChild.Handle fourth = new ClusterChild.Handle("n4", name, ports.get(3), ports)) {
      assertThat(third.answer()).startsWith("ok");
      assertThat(fourth.answer()).startsWith("ok");
      settled(first, 4);
      third.signal("STOP");
      fourth.signal("STOP");
      try {
        // Hazelcast drops them after 30 s.
        assertThat(
                await(
                    first.bus().request("n2", "echo", Buffer.buffer("hi"), Duration.ofSeconds(20))))
            .hasToString("hi");
      } finally {
        third.signal("CONT");
        fourth.signal("CONT");
      }
    } finally {
      await(first.stop());
      await(second.stop());
      await(vertx.close());
    }
  }

  private static void settled(HazelcastCluster node, int size) throws Exception {
    HazelcastInstance hazelcast = node.hazelcast();
    assertThat(hazelcast).isNotNull();
    until("members", 60, () -> hazelcast.getCluster().getMembers().size() == size);
    until("safe partitions", 60, () -> hazelcast.getPartitionService().isClusterSafe());
  }
}
