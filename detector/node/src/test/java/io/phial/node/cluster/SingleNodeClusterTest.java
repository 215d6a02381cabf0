package io.phial.node.cluster;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.vertx.core.Vertx;

final class SingleNodeClusterTest extends ClusterContract<SingleNodeCluster> {
  @Override
  SingleNodeCluster create(Vertx vertx) {
    return new SingleNodeCluster(SELF, vertx, new SimpleMeterRegistry());
  }

  @Override
  NodeBus busOf(SingleNodeCluster cluster) {
    return cluster.bus();
  }
}
