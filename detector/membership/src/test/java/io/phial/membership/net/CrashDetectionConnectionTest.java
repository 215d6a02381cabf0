package io.phial.membership.net;

import static io.phial.membership.net.Fixtures.await;
import static io.phial.membership.net.Fixtures.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class CrashDetectionConnectionTest {
  /** An exiting process closes its connections gracefully. A firewall can only reset them. */
  @Test
  void shouldTellAnOrderlyEndFromAReset() throws Exception {
    Vertx vertx = Vertx.vertx();
    List<Boolean> ends = new CopyOnWriteArrayList<>();
    try (ServerSocket server = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      Endpoint to = new Endpoint("127.0.0.1", server.getLocalPort());
      CrashDetectionConnection line =
          new CrashDetectionConnection(
              vertx, vertx.createNetClient(), to, () -> Buffer.buffer("hi"), 60_000, ends::add);
      vertx.getOrCreateContext().runOnContext(v -> line.connect());
      end(server, false);
      until("the first end", () -> ends.size() == 1);
      end(server, true);
      until("the second end", () -> ends.size() == 2);
      assertThat(ends).containsExactly(true, false);
    } finally {
      await(vertx.close());
    }
  }

  private static void end(ServerSocket server, boolean reset) throws Exception {
    try (Socket socket = server.accept()) {
      // Unread data would turn the close into a reset.
      assertThat(socket.getInputStream().readNBytes(2)).hasSize(2);
      socket.setSoLinger(reset, 0);
    }
  }
}
