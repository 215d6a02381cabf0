package io.phial.node.sockets;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class BudgetedTransportTest {
  @Test
  void shouldPrintNothingWhenAWorkerOutlivesTheEventLoops() throws Exception {
    List<Thread> failed = new CopyOnWriteArrayList<>();
    Thread.UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();
    Thread.setDefaultUncaughtExceptionHandler((thread, e) -> failed.add(thread));
    try {
      Vertx vertx = BudgetedTransport.open(new VertxOptions().setEventLoopPoolSize(1));
      var worker = new CompletableFuture<Thread>();
      var closed = new CompletableFuture<Boolean>();
      vertx
          .executeBlocking(() -> worker.complete(Thread.currentThread()) && closed.join(), false)
          .onComplete(late -> {});
      Thread thread = worker.get();
      vertx.close().await();
      closed.complete(true);
      thread.join();
      assertThat(failed).doesNotContain(thread);
    } finally {
      Thread.setDefaultUncaughtExceptionHandler(before);
    }
  }
}
