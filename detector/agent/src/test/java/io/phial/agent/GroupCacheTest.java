package io.phial.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the cache with a manual clock and nodes that respond, freeze and recover. */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
class GroupCacheTest {
  private final AtomicLong now = new AtomicLong();
  private final AtomicLong asked = new AtomicLong();
  private final AtomicLong askedForSelf = new AtomicLong();
  private final ExecutorService asker = Executors.newSingleThreadExecutor();
  private volatile CountDownLatch frozen = new CountDownLatch(0);
  private volatile List<GroupMember> listed =
      List.of(new GroupMember("own/a", "ALIVE", 0, 0, null));

  private final GroupCache peers =
      new GroupCache(
          new NodeApiClient(List.of()) {
            @Override
            GroupSnapshot ask(String group) throws IOException {
              asked.incrementAndGet();
              try {
                frozen.await();
              } catch (InterruptedException e) {
                throw new IOException(e);
              }
              return new GroupSnapshot(listed, asked.get(), false, now.get(), "n");
            }

            @Override
            GroupSnapshot askFor(String id) {
              askedForSelf.incrementAndGet();
              return new GroupSnapshot(listed, 1, false, now.get(), "n");
            }
          },
          "own",
          "own/a",
          TimeUnit.SECONDS.toNanos(1),
          now::get,
          asker);

  @AfterEach
  void stop() {
    asker.shutdownNow();
  }

  private void pass(long millis) {
    now.addAndGet(TimeUnit.MILLISECONDS.toNanos(millis));
  }

  @Test
  void shouldMarkTheFirstAnswerAfterTheNodesWentAway() throws InterruptedException {
    assertThat(peers.of("own")).matches(known -> !known.stale() && known.group().total() == 1);
    frozen = new CountDownLatch(1);
    pass(GroupCache.FRESH_MILLIS + 1);
    assertThat(peers.of("own")).matches(known -> known.stale() && known.group().total() == 1);
    frozen.countDown();
    while (peers.of("own").stale()) {
      Thread.onSpinWait();
    }
    assertThat(peers.of("own")).matches(known -> known.group().total() == 2);
  }

  @Test
  void shouldAskTheNodesOnceForManyQuestions() throws InterruptedException {
    for (int i = 0; i < 100; i++) {
      assertThat(peers.of("own").stale()).isFalse();
    }
    assertThat(asked.get()).isEqualTo(1);
    pass(GroupCache.FRESH_MILLIS + 1);
    assertThat(peers.of("own").ageNanos()).isZero();
    assertThat(asked.get()).isEqualTo(2);
  }

  @Test
  void shouldNotCallWhatIsPolledStaleWithoutAsking() throws InterruptedException {
    peers.self();
    pass(1_000);
    assertThat(peers.lastOfSelf().stale()).isFalse();
    pass(1_000);
    assertThat(peers.lastOfSelf().stale()).isTrue();
  }

  /** Polls once a second and returns the number of group queries. */
  private long askedIn(int seconds) throws Exception {
    long before = asked.get();
    for (int i = 0; i < seconds; i++) {
      pass(1_000);
      peers.poll();
      // The executor has one thread, so this waits for all earlier queries.
      asker.submit(() -> {}).get();
    }
    return asked.get() - before;
  }

  @Test
  void shouldLeaveTheNodesInPeaceWhileNobodyAsks() throws Exception {
    assertThat(askedIn(60)).as("nobody has asked yet").isEqualTo(2);
    peers.of("own");
    assertThat(askedIn(9)).isEqualTo(9);
    peers.lastOfSelf();
    assertThat(askedIn(60)).as("what was known last was read").isEqualTo(2);
    assertThat(askedForSelf.get()).isBetween(4L, 5L);
  }

  @Test
  void shouldRenewSeveralGroups() throws Exception {
    peers.of("other");
    assertThat(askedIn(5)).isGreaterThanOrEqualTo(5);
    peers.of("own");
    assertThat(askedIn(4)).isEqualTo(8);
  }

  @Test
  void shouldLookSoonForAProgramThatIsNotListedYet() throws Exception {
    listed = List.of();
    assertThat(askedIn(9)).isEqualTo(3);
    listed = List.of(new GroupMember("own/a", "ALIVE", 0, 0, null));
    assertThat(askedIn(3)).isEqualTo(1);
    assertThat(askedIn(20)).isZero();
    GroupCache.Known self = peers.lastOfSelf();
    assertThat(self).isNotNull();
    assertThat(self.group().of("own/a")).isNotNull();
  }

  @Test
  void shouldAskAgainWhenNobodyAnsweredLongAgo() throws Exception {
    peers.of("own");
    frozen = new CountDownLatch(1);
    pass(GroupCache.FRESH_MILLIS + 1);
    assertThat(peers.of("own").stale()).isTrue();
    frozen.countDown();
    asker.submit(() -> {}).get();
    pass(20_000);
    assertThat(peers.of("own").stale()).isFalse();
  }
}
