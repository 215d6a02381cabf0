package io.phial.membership.net;

import static io.phial.membership.net.Fixtures.await;
import static io.phial.membership.net.Fixtures.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.phial.Endpoint;
import io.phial.common.MalformedFrameException;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.FrameCodec;
import io.phial.testkit.Ports;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Unauthenticated peers must not lock out other nodes. */
@Timeout(60)
class GossipTcpConnectionsTest {
  private static final int CONNECTIONS_MAX = 64;

  private final Vertx vertx = Vertx.vertx();
  private final Context loop = vertx.getOrCreateContext();
  private final GossipCounts counts = new GossipCounts();
  private final List<Frame> frames = new CopyOnWriteArrayList<>();
  private final List<Socket> sockets = new ArrayList<>();
  private final Promise<byte[]> handedOver = Promise.promise();
  private GossipTcpConnections streams;
  private int port;

  @BeforeEach
  void start() throws Exception {
    Promise<NetServer> started = Promise.promise();
    loop.runOnContext(nothing -> open().onComplete(started));
    port = await(started.future()).actualPort();
  }

  private Future<NetServer> open() {
    streams =
        new GossipTcpConnections(
            vertx,
            CONNECTIONS_MAX,
            60_000,
            new FrameCodec("test"),
            counts,
            (from, frame) -> frames.add(frame),
            new StreamListener());
    return streams.start(new Endpoint("127.0.0.1", Ports.freePort()));
  }

  @AfterEach
  void stop() throws Exception {
    for (Socket socket : sockets) {
      socket.close();
    }
    await(vertx.close());
  }

  private Socket connect() throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    sockets.add(socket);
    return socket;
  }

  private long refused() {
    return counts.refused.get();
  }

  private void shouldHearANode() throws Exception {
    byte[] frame = streams.encode(new Frame.Hello(false)).getBytes();
    connect().getOutputStream().write(frame);
    until("the frame of a node", () -> frames.size() == 1);
  }

  @Test
  void shouldMakeRoomForNodesWhenStrangersOnlyConnect() throws Exception {
    for (int i = 0; i < 2 * CONNECTIONS_MAX; i++) {
      connect();
    }
    long begun = System.nanoTime();
    shouldHearANode();
    assertThat(System.nanoTime() - begun)
        .as("not only when the strangers' time is over")
        .isLessThan(GossipTcpConnections.STRANGER_MILLIS * 1_000_000 / 2);
    assertThat(refused()).isGreaterThanOrEqualTo(CONNECTIONS_MAX);
  }

  @Test
  void shouldRefuseLargeFramesFromAnAddressThatSentGarbage() throws Exception {
    byte[] garbage = ByteBuffer.allocate(400_004).putInt(400_000).array();
    for (int i = 0; i < 10 && refused() == 0; i++) {
      try (Socket socket = connect()) {
        socket.getOutputStream().write(garbage);
        socket.shutdownOutput();
        assertThat(socket.getInputStream().read()).isNegative();
      } catch (IOException e) {
        // The connection closed during the write.
      }
    }
    assertThat(refused()).isPositive();
    shouldHearANode();
  }

  @Test
  void shouldKeepLittleOfWhatStrangersSend() throws Exception {
    byte[] half = new byte[FrameCodec.STREAM_BYTES_MAX / 2];
    ByteBuffer.wrap(half).putInt(FrameCodec.STREAM_BYTES_MAX);
    int unauthenticated = 50;
    for (int i = 0; i < unauthenticated; i++) {
      try {
        connect().getOutputStream().write(half);
      } catch (IOException e) {
        // The connection closed during the write.
      }
    }
    int kept = 8 * 1024 * 1024 / half.length;
    until("some to be closed", () -> refused() >= unauthenticated - kept);
    shouldHearANode();
  }

  @Test
  void shouldHandOverAConnectionOfReportsWithItsUnreadBytes() throws Exception {
    byte[] rest = {0, 0, 0, 9, 1};
    connect()
        .getOutputStream()
        .write(streams.encode(new Frame.Hello(true)).appendBytes(rest).getBytes());
    assertThat(await(handedOver.future())).isEqualTo(rest);
    assertThat(frames).isEmpty();
  }

  private final class StreamListener implements GossipTransport.Listener {
    @Override
    public void onStream(Channel channel, byte[] unread) {
      handedOver.complete(unread);
    }

    @Override
    public void onFrame(Endpoint from, Frame frame) {}

    @Override
    public void onConnectionLost(String nodeId, boolean closed) {}

    @Override
    public void onRefused(Endpoint from, MalformedFrameException.Kind reason, boolean byOther) {}
  }
}
