package io.phial.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TokenBucketTest {
  @Test
  void shouldRefillEvenlyWhileTheClockWraps() {
    long now = Long.MAX_VALUE - 5;
    TokenBucket bucket = new TokenBucket(4, 4);
    assertThat(IntStream.range(0, 10).filter(i -> bucket.tryTake(now))).hasSize(4);
    assertThat(bucket.tryTake(now + 249_999_999)).isFalse();
    assertThat(bucket.tryTake(now + 250_000_001)).isTrue();
    assertThat(bucket.tryTake(now + 250_000_002)).isFalse();
  }
}
