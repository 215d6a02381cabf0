package io.phial.core.placement;

import io.phial.Endpoint;
import io.phial.membership.wire.NodeInfo;
import java.util.List;
import java.util.stream.IntStream;

/** Made-up nodes for tests. */
final class Nodes {
  private Nodes() {}

  static NodeInfo node(String id, int capacity) {
    String host = "10.0.0." + (1 + Math.floorMod(id.hashCode(), 250));
    return new NodeInfo(
        id,
        "z" + Math.floorMod(id.hashCode(), 3),
        new Endpoint(host, 7946),
        new Endpoint(host, 7000),
        new Endpoint(host, 7001),
        new Endpoint(host, 8080),
        capacity);
  }

  static NodeInfo in(String zone, NodeInfo node) {
    return new NodeInfo(
        node.id(), zone, node.gossip(), node.tcp(), node.udp(), node.http(), node.capacity());
  }

  static List<NodeInfo> alike(int count) {
    return IntStream.range(0, count).mapToObj(n -> node("n" + n, 1)).toList();
  }
}
