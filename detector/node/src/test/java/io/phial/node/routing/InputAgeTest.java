package io.phial.node.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoop;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class InputAgeTest {
  @Test
  void shouldSeeAStallOfALoopWhoseFirstInputCameWithoutAContext() throws Exception {
    Vertx vertx = Vertx.vertx();
    try {
      EventLoop loop = ((ContextInternal) vertx.getOrCreateContext()).nettyEventLoop();
      InputAge age = new InputAge(System.nanoTime());
      // Datagram ports call their receiver directly from Netty.
      loop.submit(() -> age.waitedNanos(System.nanoTime())).get();

      // The process ticks for the next minute, and the loop does not.
      long nowNanos = System.nanoTime();
      for (int tick = 0; tick < 600; tick++) {
        nowNanos += TimeUnit.MILLISECONDS.toNanos(100);
        age.onTick(nowNanos);
      }

      assertThat(age.longestNanos(nowNanos)).isPositive();
    } finally {
      vertx.close().await();
    }
  }
}
