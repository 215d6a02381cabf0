package io.phial.node.cluster;

import static io.phial.node.cluster.ClusterFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class PeerJoinerTest {
  @Test
  void shouldStartWithoutAMemberThatHangsDuringTheJoin() throws Exception {
    ClusterFixture.quiet();
    List<Integer> ports = ClusterFixture.freePorts(2);
    ClusterOptions options =
        ClusterFixture.options("n2", "c", "127.0.0.1", ports.get(1), ClusterFixture.members(ports));
    AtomicBoolean heard = new AtomicBoolean(true);
    Vertx vertx = Vertx.vertx();
    HazelcastCluster node =
        new HazelcastCluster(
            options, () -> 1, any -> heard.get(), vertx, null, new SimpleMeterRegistry());
    try (ServerSocket hung = new ServerSocket(ports.get(0), 50, InetAddress.getLoopbackAddress())) {
      hung.setSoTimeout(60_000);
      Future<Void> started = node.start();
      while (heard.get()) {
        try (Socket caller = hung.accept()) {
          // The election only checks the port. Hazelcast sends bytes.
          if (caller.getInputStream().read() >= 0) {
            heard.set(false);
            await(started);
          }
        }
      }

      assertThat(node.memberIds()).containsExactly("n2");
    } finally {
      await(node.stop());
      await(vertx.close());
    }
  }
}
