package io.phial.node.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class SignatureQueueTest {
  private final SignatureQueue queue = new SignatureQueue();
  private final AtomicInteger forgeriesChecked = new AtomicInteger();

  @AfterEach
  void stop() {
    queue.stop();
  }

  @Test
  void shouldServeOtherAddressesBeforeOneThatSentAForgery() throws Exception {
    List<CompletableFuture<Integer>> flood =
        IntStream.range(0, 5_000).mapToObj(i -> queue.submit("fd00::" + i, this::forgery)).toList();
    assertThat(flood.stream().filter(check -> !check.isDone()))
        .hasSize(SignatureQueue.PER_ADDRESS_MAX);
    List<CompletableFuture<Integer>> good =
        IntStream.range(0, 100)
            .mapToObj(i -> queue.submit("10.0.0.1", forgeriesChecked::get))
            .toList();
    queue.start();
    assertThat(good.get(99).get()).isOne();
    assertThat(flood.stream().filter(check -> !check.isDone()))
        .hasSizeLessThanOrEqualTo(SignatureQueue.PER_THROTTLED_ADDRESS_MAX);
  }

  @Test
  void shouldPauseAfterAForgeryAndThenServeTheSameAddress() throws Exception {
    CompletableFuture<Integer> forged = queue.submit("10.0.0.1", this::forgery);
    CompletableFuture<Long> good = queue.submit("10.0.0.1", System::nanoTime);
    long startNanos = System.nanoTime();
    queue.start();
    assertThat(good.get() - startNanos).isGreaterThanOrEqualTo(20_000_000);
    assertThat(forged).isCompletedExceptionally();
  }

  /** Fails after a millisecond of work. */
  private int forgery() {
    forgeriesChecked.incrementAndGet();
    long startNanos = SignatureQueue.cpuNanos();
    while (SignatureQueue.cpuNanos() - startNanos < 1_000_000) {
      Thread.onSpinWait();
    }
    throw new AuthenticationException("forged");
  }
}
