package io.phial.common;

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

  @Test
  void shouldForgetTheLeastRecentlyUsedKey() {
    var buckets = TokenBucket.perKey(2, 1, 1);
    for (String key : new String[] {"a", "b", "a", "c"}) {
      buckets.apply(key).tryTake(0);
    }

    assertThat(buckets.apply("a").tryTake(0)).isFalse();
    assertThat(buckets.apply("b").tryTake(0)).isTrue();
  }

  @Test
  void shouldNotCountTheSameTimeTwice() {
    TokenBucket bucket = new TokenBucket(10, 1);
    bucket.spend(10);
    bucket.left(Nanos.SECOND);
    bucket.left(0);

    assertThat(bucket.left(Nanos.SECOND)).isZero();
  }
}
