package io.phial.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.membership.wire.ValueSeal;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PeerGateTest {
  private static final InetAddress HOST = InetAddress.getLoopbackAddress();
  private static final InetSocketAddress PORT = new InetSocketAddress(HOST, 5701);

  private final PeerGate gate = gate(ClusterFixture.KEY);

  private static PeerGate gate(String key) {
    return new PeerGate(
        new ValueSeal("test", ClusterFixture.keys(ClusterFixture.CLUSTER + key)),
        new ClusterMeters(new SimpleMeterRegistry()));
  }

  @Test
  void shouldAcceptAProofOnceAndOnlyAtItsAddress() {
    byte[] proof = gate(ClusterFixture.KEY).proof(PORT);

    assertThat(gate.admits(proof, HOST, new InetSocketAddress(HOST, 5702))).isFalse();
    assertThat(gate.admits(proof, HOST, PORT)).isTrue();
    assertThat(gate.admits(proof, HOST, PORT)).isFalse();
  }

  @Test
  void shouldRefuseAnotherKeyAndAShortProof() {
    assertThat(gate.admits(gate("7: AQIDBAUGBwgJCgsMDQ4PEA==").proof(PORT), HOST, PORT)).isFalse();
    assertThat(gate.admits(new byte[3], HOST, PORT)).isFalse();
  }

  @Test
  void shouldEvictTheOldestConnectionOfTheBusiestAddress() throws Exception {
    List<String> closed = new ArrayList<>();
    PeerGate.Waiting waiting = gate.new Waiting(2);
    waiting.add(() -> closed.add("peer"), HOST);
    for (String name : List.of("a", "b", "c")) {
      waiting.add(() -> closed.add(name), InetAddress.getByAddress(new byte[] {10, 0, 0, 9}));
    }

    assertThat(closed).containsExactly("a", "b");
  }
}
