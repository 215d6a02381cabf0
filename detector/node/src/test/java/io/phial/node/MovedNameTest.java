package io.phial.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.sockets.UnpooledRequest;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.RequestOptions;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class MovedNameTest {
  private volatile byte lastOctet = 2;

  @Test
  void shouldFollowANameThatMovesBeforeItsTtlEnds() throws Exception {
    try (DatagramSocket dns = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      new Thread(() -> answer(dns)).start();
      VertxOptions options = NodeVertx.options(NodeFixture.config("n1", Map.of()));
      options.getAddressResolverOptions().addServer("127.0.0.1:" + dns.getLocalPort());
      Vertx vertx = Vertx.vertx(options);
      try {
        var client = vertx.createHttpClient();
        var server = vertx.createHttpServer().requestHandler(request -> request.response().end());
        NodeFixture.await(server.listen(0, "127.0.0.1"));
        assertThat(isReached(client, server.actualPort())).isFalse();
        lastOctet = 1;
        NodeFixture.until("the new address", () -> isReached(client, server.actualPort()));
      } finally {
        NodeFixture.await(vertx.close());
      }
    }
  }

  private static boolean isReached(HttpClientAgent client, int port) throws Exception {
    var options = new RequestOptions().setAbsoluteURI("http://my_web.test:" + port);
    Future<Void> sent =
        UnpooledRequest.send(client, options, 5000, request -> request.send().mapEmpty());
    return NodeFixture.await(sent.map(true).otherwise(false));
  }

  /** Answers each question with one A record that is valid for an hour (RFC 1035, section 4.1). */
  private void answer(DatagramSocket dns) {
    try {
      while (true) {
        DatagramPacket packet = new DatagramPacket(new byte[512], 512);
        dns.receive(packet);
        ByteBuffer reply = ByteBuffer.wrap(packet.getData()).position(packet.getLength());
        reply.putShort(2, (short) 0x8180).putShort(6, (short) 1);
        reply.putShort((short) 0xC00C).putInt(0x10001).putInt(3600);
        reply.put(new byte[] {0, 4, 127, 0, 0, lastOctet});
        packet.setLength(reply.position());
        dns.send(packet);
      }
    } catch (IOException e) {
      // The test closed the socket.
    }
  }
}
