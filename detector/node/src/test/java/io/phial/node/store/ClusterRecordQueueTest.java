package io.phial.node.store;

import static io.phial.node.store.ClusterFixture.record;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class ClusterRecordQueueTest {
  private final RecordQueue queue = new RecordQueue(3);

  private static RecordChange put(String id, long lastSeen) {
    return RecordChange.put(record(id, "n1", lastSeen));
  }

  @Test
  void shouldKeepOnlyTheLatestOfAnId() {
    queue.offer("a", put("a", 1));
    queue.offer("b", put("b", 2));
    queue.offer("a", RecordChange.REMOVE);
    assertThat(queue.take(10)).hasSize(2).containsEntry("a", RecordChange.REMOVE);
  }

  @Test
  void shouldDropTheOldestOfAnotherIdBeyondTheBound() {
    queue.offer("a", put("a", 1));
    queue.offer("b", put("b", 1));
    queue.offer("c", put("c", 1));
    assertThat(queue.offer("a", put("a", 2))).isZero();
    assertThat(queue.offer("d", put("d", 1))).isEqualTo(1);
    assertThat(queue.take(Integer.MAX_VALUE).keySet()).containsExactly("b", "c", "d");
  }

  @Test
  void shouldHandOutOneBatchAtATimeOldestFirst() {
    queue.offer("a", put("a", 1));
    queue.offer("b", put("b", 1));
    assertThat(queue.take(1)).containsOnlyKeys("a");
    assertThat(queue.take(1)).isEmpty();
    assertThat(queue.size()).isEqualTo(2);
    queue.done();
    assertThat(queue.take(1)).containsOnlyKeys("b");
  }

  @Test
  void shouldShowWhatIsUnderWayUntilItIsDone() {
    queue.offer("a", put("a", 1));
    queue.take(1);
    assertThat(queue.pending()).containsKey("a");
    queue.offer("a", RecordChange.REMOVE);
    assertThat(queue.pending()).containsEntry("a", RecordChange.REMOVE);
    queue.done();
    assertThat(queue.pending()).containsEntry("a", RecordChange.REMOVE);
  }

  @Test
  void shouldWriteAnAwaitedChangeFirstAndNeverDropIt() {
    queue.offer("a", put("a", 1));
    queue.offer("b", put("b", 1));
    queue.offer("c", put("c", 1));
    var first = queue.whenWritten("a");
    var third = queue.whenWritten("c");
    assertThat(queue.offer("d", put("d", 1))).isEqualTo(1);
    assertThat(queue.take(2)).containsOnlyKeys("a", "c");
    assertThat(first).isNotDone();
    queue.done();
    assertThat(first).isCompleted();
    assertThat(third).isCompleted();
    assertThat(queue.whenWritten("a")).isCompleted();
  }

  @Test
  void shouldStayBoundedWhenEveryChangeIsAwaited() {
    for (int i = 0; i < 20; i++) {
      queue.offer("c" + i, put("c" + i, 1));
      assertThat(queue.whenWritten("c" + i)).isNotDone();
    }
    assertThat(queue.size()).isEqualTo(3);
  }

  @Test
  void shouldNotTakeAnEarlierWriteForTheAwaitedOne() {
    queue.offer("a", put("a", 1));
    queue.take(1);
    var earlier = queue.whenWritten("a");
    queue.offer("a", put("a", 2));
    var later = queue.whenWritten("a");
    queue.done();
    assertThat(earlier).isCompleted();
    assertThat(later).isNotDone();
  }

  @Test
  void shouldKeepAwaitingAcrossAFailedWrite() {
    queue.offer("a", put("a", 1));
    queue.offer("b", put("b", 1));
    var replaced = queue.whenWritten("a");
    var repeated = queue.whenWritten("b");
    queue.take(2);
    List.of("a", "c", "d").forEach(id -> queue.offer(id, put(id, 2)));
    var later = queue.whenWritten("a");
    assertThat(queue.giveBack()).isZero();
    assertThat(List.of(replaced, repeated, later)).noneMatch(CompletableFuture::isDone);
    assertThat(queue.take(2)).containsOnlyKeys("a", "b");
    queue.done();
    assertThat(List.of(replaced, repeated, later)).allMatch(CompletableFuture::isDone);
  }

  @Test
  void shouldNotCallADiscardedChangeWritten() {
    queue.offer("a", put("a", 1));
    var written = queue.whenWritten("a");
    queue.take(1);
    queue.clear();
    queue.done();
    assertThat(written).isNotDone();
  }

  @Test
  void shouldNotOverwriteNewerChangesWithABatchThatFailed() {
    queue.offer("a", put("a", 1));
    queue.offer("b", put("b", 1));
    queue.take(2);
    queue.offer("a", put("a", 2));
    assertThat(queue.giveBack()).isZero();
    assertThat(queue.take(5).get("a").record().orElseThrow().lastSeenEpochMillis()).isEqualTo(2);
  }

  @Test
  void shouldCountWhatFindsNoRoomAnyMore() {
    queue.offer("a", put("a", 1));
    queue.offer("b", put("b", 1));
    queue.take(2);
    queue.offer("c", put("c", 1));
    queue.offer("d", put("d", 1));
    assertThat(queue.giveBack()).isEqualTo(1);
    assertThat(queue.size()).isEqualTo(3);
  }
}
