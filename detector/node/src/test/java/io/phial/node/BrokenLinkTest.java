package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.freePort;
import static io.phial.node.NodeFixture.until;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.core.member.MemberEvent;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.ForwardedBeats;
import io.phial.core.wire.Frame;
import io.phial.core.wire.NodeInfo;
import io.phial.node.gossip.GossipLoop;
import io.phial.node.gossip.GossipService;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.datagram.DatagramSocket;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Runs the gossip of three nodes over real sockets. No datagram of n1 reaches n2. */
class BrokenLinkTest implements GossipLoop.Listener {
  private static final String HOST = "127.0.0.1";

  private final Vertx vertx = Vertx.vertx();
  private final Set<Frame> received = ConcurrentHashMap.newKeySet();
  private final int seed = freePort();

  @AfterEach
  void stop() throws Exception {
    await(vertx.close());
  }

  @Test
  void shouldForwardBeatsThroughTheThirdNode() throws Exception {
    start("n3", seed, seed);
    int firstPort = freePort();
    GossipService first = start("n1", firstPort, firstPort);
    DatagramSocket filter = await(vertx.createDatagramSocket().listen(freePort(), HOST));
    int secondPort = filter.localAddress().port();
    int hiddenPort = freePort();
    filter.handler(
        packet -> {
          if (packet.sender().port() == seed) {
            filter.send(packet.data(), hiddenPort, HOST).otherwiseEmpty();
          }
        });
    // A refused TCP port would make n2 look crashed.
    await(vertx.createNetServer().connectHandler(socket -> {}).listen(secondPort, HOST));
    start("n2", secondPort, hiddenPort);

    Frame beat = new ForwardedBeats("n1", new int[] {1}, new char[] {1}, new boolean[] {false});
    until(
        "the beat reaches n2",
        () -> {
          first.send(new Endpoint(HOST, secondPort), beat);
          return received.contains(beat);
        });
  }

  private GossipService start(String id, int port, int bindPort) throws Exception {
    Map<String, String> settings =
        Map.of(
            "join",
            HOST + ":" + seed,
            "gossip.seal",
            "plain",
            "gossip.port",
            Integer.toString(port),
            "gossip.bind-port",
            Integer.toString(bindPort));
    var gossip = new GossipService(vertx, config(id, settings), new SimpleMeterRegistry());
    Endpoint at = new Endpoint(HOST, port);
    await(gossip.open(new NodeInfo(id, "", at, at, at, at, 100), 0, null, this));
    await(gossip.discover(List.of()));
    gossip.join(() -> 1, Set::of, nanos -> Future.succeededFuture(false));
    return gossip;
  }

  @Override
  public void onMemberEvent(MemberEvent event) {}

  @Override
  public void onSnapshot(GossipLoop.Snapshot snapshot) {}

  @Override
  public void onOtherFrame(Endpoint from, Frame frame) {
    received.add(frame);
  }
}
