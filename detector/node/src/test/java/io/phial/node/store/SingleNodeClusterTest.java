package io.phial.node.store;

import static io.phial.node.store.ClusterFixture.await;
import static io.phial.node.store.ClusterFixture.record;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.vertx.core.Vertx;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SingleNodeClusterTest extends ClusterContract<SingleNodeCluster> {
  @Override
  int eventsMax() {
    return 64;
  }

  @Override
  SingleNodeCluster create(Vertx vertx) {
    return new SingleNodeCluster(SELF, vertx, 10_000, 64, new SimpleMeterRegistry());
  }

  @Test
  void shouldDropAnotherRecordBeyondTheBound() throws Exception {
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    Vertx vertx = Vertx.vertx();
    SingleNodeCluster cluster = new SingleNodeCluster(SELF, vertx, 2, 64, registry);
    await(cluster.start());
    cluster.putRecords(List.of(record("a", "n1", 1), record("b", "n1", 2), record("c", "n1", 3)));
    boolean first = await(ClusterFixture.read(cluster, "a")).isPresent();
    assertThat(await(ClusterFixture.read(cluster, "b")).isPresent()).isNotEqualTo(first);
    assertThat(await(ClusterFixture.read(cluster, "c"))).isPresent();
    assertThat(registry.get("phial_cluster_records_dropped").counter().count()).isEqualTo(1);
    await(vertx.close());
  }
}
