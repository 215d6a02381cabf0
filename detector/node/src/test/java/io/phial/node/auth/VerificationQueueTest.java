package io.phial.node.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.sockets.AdmissionBacklog;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class VerificationQueueTest {
  private static final int CHECKS_MAX = 4_096;

  private final AdmissionBacklog backlog = new AdmissionBacklog();
  private final VerificationQueue queue =
      new VerificationQueue((long) CHECKS_MAX * VerificationQueue.CHECK_BYTES, backlog);
  private final AtomicInteger forgeriesChecked = new AtomicInteger();

  @AfterEach
  void stop() {
    queue.stop();
  }

  @Test
  void shouldServeOtherAddressesBeforeOneThatSentAForgery() throws Exception {
    List<CompletableFuture<Integer>> flood =
        IntStream.range(0, 5_000).mapToObj(i -> submit("fd00::" + i, 0, this::forgery)).toList();
    assertThat(flood.stream().filter(check -> !check.isDone())).hasSize(CHECKS_MAX / 2);
    List<CompletableFuture<Integer>> good =
        IntStream.range(0, 100)
            .mapToObj(i -> submit("10.0.0.1", 0, forgeriesChecked::get))
            .toList();
    queue.start(1);
    assertThat(good.get(99).get()).isOne();
    assertThat(flood.stream().filter(check -> !check.isDone()))
        .hasSizeLessThanOrEqualTo(VerificationQueue.PER_THROTTLED_ADDRESS_MAX);
  }

  @Test
  void shouldPauseAfterAForgeryAndThenServeTheSameAddress() throws Exception {
    CompletableFuture<Integer> forged = submit("10.0.0.1", 0, this::forgery);
    CompletableFuture<Long> good = submit("10.0.0.1", 0, System::nanoTime);
    long startNanos = System.nanoTime();
    queue.start(1);
    assertThat(good.get() - startNanos).isGreaterThanOrEqualTo(20_000_000);
    assertThat(forged).isCompletedExceptionally();
  }

  @Test
  void shouldCountLongTokensByTheirSizeAndFreeTheirRoom() throws Exception {
    int tokenBytes = 15 * VerificationQueue.CHECK_BYTES;
    List<CompletableFuture<Integer>> waiting =
        IntStream.range(0, CHECKS_MAX)
            .mapToObj(i -> submit("10.0.0.1", tokenBytes, () -> i))
            .filter(check -> !check.isDone())
            .toList();
    assertThat(waiting).hasSize(CHECKS_MAX / 2 / 16);
    queue.start(1);
    waiting.forEach(CompletableFuture::join);
    assertThat(submit("10.0.0.1", tokenBytes, () -> 1).get()).isOne();
  }

  @Test
  void shouldCheckTokensOfOneAddressInParallel() throws Exception {
    CompletableFuture<Integer> second = new CompletableFuture<>();
    CompletableFuture<Integer> first = submit("10.0.0.1", 0, second::join);
    var _ = submit("10.0.0.1", 0, () -> second.complete(2));
    queue.start(2);
    assertThat(first.get()).isEqualTo(2);
  }

  @Test
  void shouldReportABacklogFromItsFirstCheckUntilItsLast() throws Exception {
    assertThat(backlog.waitingNanos(System.nanoTime())).isZero();
    var _ = submit("10.0.0.1", 0, () -> 1);
    long betweenNanos = System.nanoTime();
    CompletableFuture<Integer> last = submit("10.0.0.2", 0, () -> 2);
    assertThat(backlog.waitingNanos(betweenNanos + 1_000)).isGreaterThanOrEqualTo(1_000);
    queue.start(1);
    assertThat(last.get()).isEqualTo(2);
    assertThat(backlog.waitingNanos(System.nanoTime())).isZero();
  }

  @Test
  void shouldReportNoBacklogForAnAddressThatSentAForgery() throws Exception {
    CompletableFuture<Long> waited =
        submit("10.0.0.1", 0, this::forgery)
            .handle((none, failure) -> backlog.waitingNanos(System.nanoTime()));
    var _ = submit("10.0.0.1", 0, this::forgery);
    queue.start(1);
    assertThat(waited.get()).isZero();
  }

  private <T> CompletableFuture<T> submit(String host, int tokenBytes, Supplier<T> work) {
    return queue.submit(host, tokenBytes, () -> true, work);
  }

  /** Fails after a millisecond of work. */
  private int forgery() {
    forgeriesChecked.incrementAndGet();
    long startNanos = VerificationQueue.cpuNanos();
    while (VerificationQueue.cpuNanos() - startNanos < 1_000_000) {
      Thread.onSpinWait();
    }
    throw new AuthenticationException("forged");
  }
}
