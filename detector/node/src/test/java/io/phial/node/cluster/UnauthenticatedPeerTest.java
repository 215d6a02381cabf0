package io.phial.node.cluster;

import static io.phial.node.cluster.ClusterFixture.await;
import static io.phial.node.cluster.ClusterFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.config.Config;
import com.hazelcast.config.ServerSocketEndpointConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Keyless Hazelcast members that know the cluster's name wait at the address of a dead node. */
@Timeout(120)
class UnauthenticatedPeerTest {
  private final Vertx vertx = Vertx.vertx();
  private final List<byte[]> heard = new CopyOnWriteArrayList<>();

  @Test
  void shouldTellAStrangerNothingAndTakeNothingFromIt() throws Exception {
    ClusterFixture.quiet();
    List<Integer> ports = ClusterFixture.freePorts(3);
    HazelcastCluster survivor =
        ClusterFixture.hazelcast("n1", "test", ports.get(0), ports.subList(0, 2), vertx);
    await(survivor.start());
    await(survivor.writeTimings(Map.of(0, new byte[] {7})));
    Config config = new Config().setClusterName(survivor.hazelcast().getConfig().getClusterName());
    config
        .setProperty("hazelcast.phone.home.enabled", "false")
        .setProperty("hazelcast.partition.count", "31");
    config
        .setProperty("hazelcast.local.localAddress", "127.0.0.1")
        .setProperty("hazelcast.socket.bind.any", "false");
    var endpoint =
        new ServerSocketEndpointConfig()
            .setPort(ports.get(2))
            .setPublicAddress("127.0.0.1:" + ports.get(1));
    var join =
        config
            .getAdvancedNetworkConfig()
            .setEnabled(true)
            .setMemberEndpointConfig(endpoint)
            .getJoin();
    join.getAutoDetectionConfig().setEnabled(false);
    join.getTcpIpConfig().setEnabled(true).addMember("127.0.0.1:" + ports.get(1));
    HazelcastInstance stranger = Hazelcast.newHazelcastInstance(config);
    try {
      stranger.getMap(HazelcastSettings.TIMINGS_MAP).put("0", new byte[64]);
      await(
          vertx
              .createNetServer()
              .connectHandler(caller -> relay(caller, ports.get(2)))
              .listen(ports.get(1), "127.0.0.1"));

      until("two calls", 90, () -> heard.size() >= 2);

      assertThat(heard).allMatch(bytes -> bytes.length == PeerAuthenticator.PROOF_BYTES);
      assertThat(stranger.getCluster().getMembers()).hasSize(1);
      assertThat(survivor.members()).isOne();
      assertThat(await(survivor.readTimings(BitSet.valueOf(new long[] {1}))).get(0))
          .containsExactly(7);
    } finally {
      stranger.getLifecycleService().terminate();
      await(survivor.stop());
      await(vertx.close());
    }
  }

  /** Answers the greeting with itself, and passes all that follows to the stranger's member. */
  private void relay(NetSocket caller, int port) {
    Buffer all = Buffer.buffer();
    Future<NetSocket> member = vertx.createNetClient().connect(port, "127.0.0.1");
    member.onSuccess(open -> open.handler(caller::write));
    caller.handler(chunk -> {
      if (all.appendBuffer(chunk).length() > PeerAuthenticator.PROOF_BYTES) {
        heard.add(all.getBytes());
        member.onSuccess(open -> open.write(chunk));
      } else {
        caller.write(chunk);
      }
    });
    caller.closeHandler(end -> heard.add(all.getBytes()));
  }
}
