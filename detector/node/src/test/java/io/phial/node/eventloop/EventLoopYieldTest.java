package io.phial.node.eventloop;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.ingress.Await;
import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.net.NetServer;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class EventLoopYieldTest {
  private static final int STEPS = 20;

  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
  private final AtomicInteger heard = new AtomicInteger();
  private final AtomicInteger steps = new AtomicInteger();

  @AfterEach
  void stop() throws Exception {
    Await.completed(vertx.close());
  }

  /** Runs a long job in steps, until a byte is read or the step limit is reached. */
  private void work(Context loop) {
    if (heard.get() == 0 && steps.incrementAndGet() < STEPS) {
      long ends = System.nanoTime() + 10_000_000;
      while (System.nanoTime() < ends) {
        Thread.onSpinWait();
      }
      EventLoopYield.run(loop, 1, () -> work(loop));
    }
  }

  @Test
  void shouldLookAtTheSocketsBetweenTheSteps() throws Exception {
    NetServer server = vertx.createNetServer();
    Promise<Void> accepted = Promise.promise();
    server.connectHandler(socket -> {
      socket.handler(bytes -> heard.incrementAndGet());
      accepted.complete();
    });
    int port = Await.completed(server.listen(0, "127.0.0.1")).actualPort();
    Context loop = vertx.getOrCreateContext();
    try (Socket client = new Socket(InetAddress.getLoopbackAddress(), port)) {
      Await.completed(accepted.future());
      OutputStream out = client.getOutputStream();
      loop.runOnContext(_ -> {
        try {
          // The byte now waits in the socket buffer.
          out.write(1);
        } catch (java.io.IOException e) {
          throw new java.io.UncheckedIOException(e);
        }
        work(loop);
      });
      Await.until(heard::get, 1);
    }
    assertThat(steps.get()).isLessThan(STEPS);
  }
}
