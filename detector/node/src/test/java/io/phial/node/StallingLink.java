package io.phial.node;

import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** A TCP proxy on loopback that can stop reading what the server sends. */
final class StallingLink implements AutoCloseable {
  private final Vertx vertx = Vertx.vertx();
  private final NetClient client = vertx.createNetClient();
  private final List<NetSocket> toServer = new CopyOnWriteArrayList<>();
  private final AtomicInteger bytesSent = new AtomicInteger();
  private final int port;

  StallingLink(int serverPort) throws Exception {
    var server =
        vertx
            .createNetServer()
            .connectHandler(near -> {
              near.pause();
              client.connect(serverPort, "127.0.0.1").onSuccess(far -> join(near, far));
            });
    port = NodeFixture.await(server.listen(0, "127.0.0.1")).actualPort();
  }

  private void join(NetSocket near, NetSocket far) {
    toServer.add(far);
    far.handler(near::write);
    near.handler(bytes -> {
      bytesSent.addAndGet(bytes.length());
      far.write(bytes);
    });
    near.resume();
  }

  int port() {
    return port;
  }

  void stall() {
    toServer.forEach(NetSocket::pause);
    bytesSent.set(0);
  }

  int bytesSentInStall() {
    return bytesSent.get();
  }

  void resume() {
    toServer.forEach(NetSocket::resume);
  }

  @Override
  public void close() {
    vertx.close().await();
  }
}
