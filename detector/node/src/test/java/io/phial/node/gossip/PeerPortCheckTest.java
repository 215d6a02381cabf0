package io.phial.node.gossip;

import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.wire.Announcement;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.config.ConfigLoader;
import io.vertx.core.Future;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PeerPortCheckTest {
  private final Set<Integer> closed = new HashSet<>();
  private final PeerPortCheck check =
      new PeerPortCheck(
          "n1",
          to ->
              closed.contains(to.port())
                  ? Future.failedFuture(new TimeoutException())
                  : Future.succeededFuture());
  private long now = Long.MAX_VALUE - SECOND;

  private List<String> after(int seconds, PeerState state) throws Exception {
    Map<String, String> flags = Map.of("cluster.view", "hazelcast", "node.data-dir", "none");
    Announcement ports =
        PeerPortCheck.announcement(ConfigLoader.load(null, Map.of(), flags).config());
    Endpoint gossip = new Endpoint("10.0.0.2", 7946);
    NodeInfo node = new NodeInfo("n2", "", gossip, gossip, gossip, gossip, 100).with(ports);
    var peer = new PeerStatus(node, 1, state, 0, 0, 0, false, true, false, false, "");
    for (int i = 0; i < seconds; i += 5) {
      now += 5 * SECOND;
      check.look(new GossipLoop.Snapshot(List.of(peer), false, true, 1), now);
    }
    return check.problems();
  }

  @ParameterizedTest
  @CsvSource({"gossip.port,7946", "hazelcast.port,5701", "hazelcast.bus-port,5702"})
  void shouldNameAPortThatStaysClosedAndItsNode(String setting, int port) throws Exception {
    closed.add(port);
    assertThat(after(25, PeerState.ALIVE)).isEmpty();
    assertThat(after(10, PeerState.ALIVE))
        .singleElement()
        .asString()
        .startsWith("cannot reach " + setting + " of node n2 at 10.0.0.2:" + port + " (timed out)");

    closed.clear();
    assertThat(after(5, PeerState.ALIVE)).isEmpty();
  }

  @Test
  void shouldBlameNoPortOfANodeThatIsDown() throws Exception {
    closed.add(5701);
    assertThat(after(120, PeerState.UNREACHABLE)).isEmpty();
  }
}
