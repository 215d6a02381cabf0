package io.phial.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class VerdictLogTest {
  private final VerdictLog log = new VerdictLog();

  private static ObservedVerdict observed(String observer, long at) {
    return new ObservedVerdict(
        observer, new VerdictEvent(at, "node", "n3", "", "DEAD", "", ""), at);
  }

  @Test
  void shouldTakeTheFirstMatchOfEachObserverThatHasOne() throws InterruptedException {
    List.of(observed("n1", 1), observed("n1", 5), observed("n1", 9), observed("n2", 6))
        .forEach(log::add);

    assertThat(log.awaitOnEach(List.of("n1", "n2", "n4"), e -> e.atMillis() > 1, Duration.ZERO))
        .extractingFromEntries(e -> e.getKey() + "@" + e.getValue().atMillis())
        .containsExactly("n1@5", "n2@6");
  }

  @Test
  void shouldWakeWhoWaits() throws InterruptedException {
    assertThat(log.await(s -> true, Duration.ZERO)).isEmpty();
    new Thread(() -> log.add(observed("n1", 5))).start();

    assertThat(log.await(s -> true, Duration.ofMinutes(2))).contains(observed("n1", 5));
  }

  @Test
  void shouldForgetTheOlderHalfAtItsBound() throws InterruptedException {
    int max = VerdictLog.VERDICTS_MAX;
    IntStream.rangeClosed(0, max).forEach(i -> log.add(observed("n1", i)));

    assertThat(log.await(s -> true, Duration.ZERO)).contains(log.since(0).get(0));
    assertThat(log.position()).isEqualTo(max + 1L);
    assertThat(log.since(max)).containsExactly(observed("n1", max));
    assertThat(log.since(0)).hasSize(max / 2 + 1);
  }
}
