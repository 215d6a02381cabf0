package io.phial.node.ingress;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.node.sockets.AcceptQueue;
import io.phial.node.sockets.AdmissionBacklog;
import io.phial.node.sockets.BudgetedTransport;
import io.phial.node.sockets.OpenFileBudget;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.ContextInternal;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A port whose event loop stalls during a burst of connections. */
@Timeout(60)
class AcceptQueueTest {
  private static final int BATCH = 16;
  private static final int BURST = 60;

  private final Vertx vertx =
      BudgetedTransport.open(new VertxOptions().setPreferNativeTransport(true));
  private final OpenFileBudget files = OpenFileBudget.of(vertx);
  private final AdmissionBacklog backlog = AdmissionBacklog.of(vertx);
  private final CompletableFuture<Boolean> stallEnds = new CompletableFuture<>();
  private final AtomicInteger refused = new AtomicInteger();
  private final List<Socket> sockets = new ArrayList<>();

  @AfterEach
  void stop() throws Exception {
    stallEnds.complete(true);
    for (Socket socket : sockets) {
      socket.close();
    }
    Await.completed(vertx.close());
  }

  @Test
  void shouldTellACrowdWhenToComeBackWithoutTheEventLoop() throws Exception {
    assumeTrue(vertx.isNativeTransportEnabled());
    var context = (ContextInternal) vertx.getOrCreateContext();
    var server =
        vertx.createNetServer().connectHandler(socket -> socket.end(Buffer.buffer("served")));
    int port = Await.completed(server.listen(0, "127.0.0.1")).actualPort();
    files.acceptThrough(
        port,
        new AcceptQueue(
            context.nettyEventLoop(), backlog, millis -> "" + millis, refused::incrementAndGet));
    context.runOnContext(stall -> stallEnds.join());

    for (int i = 0; i < BURST; i++) {
      connect(port);
    }

    List<Integer> delays = new ArrayList<>();
    for (Socket socket : sockets.subList(BATCH, BURST)) {
      delays.add(Integer.valueOf(answer(socket)));
    }
    assertThat(delays).allMatch(millis -> millis >= 250 && millis <= 8_000);
    assertThat(delays.stream().distinct()).as("they are spread").hasSizeGreaterThan(10);
    Await.until(refused::get, BURST - BATCH);
    Await.until(() -> (int) (files.clientsMax() - files.clientsLeft()), BATCH);

    stallEnds.complete(true);

    for (Socket socket : sockets.subList(0, BATCH)) {
      assertThat(answer(socket)).isEqualTo("served");
    }
    Await.isTrue(() -> backlog.waitingNanos(System.nanoTime()) == 0);
    assertThat(answer(connect(port))).isEqualTo("served");
  }

  private Socket connect(int port) throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), port);
    sockets.add(socket);
    return socket;
  }

  private static String answer(Socket socket) throws IOException {
    return new String(socket.getInputStream().readAllBytes(), US_ASCII);
  }
}
