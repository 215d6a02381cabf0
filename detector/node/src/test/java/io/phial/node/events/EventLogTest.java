package io.phial.node.events;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.node.store.RecordingStore;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests two nodes' outboxes and followers against one log that the test controls. The nodes
 * communicate only through the log unless the test connects them.
 */
class EventLogTest {
  private static final long STEP = TimeUnit.MILLISECONDS.toNanos(20);

  private final RecordingStore store = new RecordingStore();
  private final Side n1 = new Side("n1", 8);
  private final Side n2 = new Side("n2", 8);
  private long now = 1;
  private boolean fit = true;
  private boolean connected;

  /** One node's event log components. */
  private final class Side implements EventOutbox.Host {
    final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    final EventJournal journal = new EventJournal(1_000);
    final EventOutbox outbox;
    final LogFollower follower;

    Side(String id, int waitingMax) {
      outbox = new EventOutbox(id, 7, waitingMax, store, this, meters);
      follower = new LogFollower(store, store::isUsable, journal, outbox, meters);
    }

    @Override
    public void onAppended() {}

    @Override
    public boolean isLogUsable() {
      return store.isUsable();
    }

    @Override
    public boolean isFit() {
      return fit;
    }

    @Override
    public void onDecided(VerdictEvent event) {
      journal.tell(event);
      if (connected) {
        (this == n1 ? n2 : n1).follower.hear(event);
      }
    }

    void say(String client) {
      outbox.offer(event(VerdictEvent.Kind.CLIENT, client, "DEAD"), 3, false);
    }

    double count(String meter) {
      return meters.get(meter).counter().count();
    }

    /** Returns the journal's ids in order, with each gap shown as its size. */
    List<String> read() {
      follower.poll();
      for (int i = 0; i < LogFollower.GAP_PATIENCE_TICKS; i++) {
        follower.tick();
      }
      return journal.read(0, 1_000).items().stream()
          .map(item -> item.event() == null ? "missed " + item.missed() : item.event().id())
          .toList();
    }
  }

  private static VerdictEvent event(VerdictEvent.Kind kind, String id, String to) {
    return new VerdictEvent(5, kind, id, "ALIVE", to, "why", 8, 0);
  }

  @BeforeEach
  void begin() {
    flush();
    n1.follower.poll();
    n2.follower.poll();
  }

  private void flush() {
    now += STEP;
    n1.outbox.flush(now);
    n2.outbox.flush(now);
  }

  private void flushFor(long millis) {
    for (long i = 0; i < millis; i += 20) {
      flush();
    }
  }

  @Test
  void shouldBringEachEventToEachNodeOnce() {
    n1.say("a");
    n2.say("b");
    flush();
    n1.say("c");
    flush();
    assertThat(n1.read()).containsExactly("a", "c", "b");
    assertThat(n2.read()).containsExactly("b", "a", "c");
    assertThat(n1.outbox.size()).isZero();
    assertThat(new Side("n3", 8).read()).as("in the log's order").containsExactly("a", "b", "c");
  }

  @Test
  void shouldLogWhatADeadNodeHasOnlyBroadcast() {
    connected = true;
    n1.say("a");
    n2.follower.onJudgeDied("n1");
    assertThat(n2.read()).containsExactly("a");
    assertThat(new Side("n3", 8).read()).containsExactly("a");
    assertThat(n2.read()).containsExactly("a");
    assertThat(store.log).hasSize(1);
  }

  @Test
  void shouldTellAtOnceWhileTheLogIsAwayAndNotAgainWhenItIsBack() {
    connected = true;
    store.away = true;
    n1.say("a");
    n2.say("b");
    assertThat(n1.read()).containsExactly("a", "b");
    assertThat(n2.read()).containsExactly("a", "b");
    flushFor(5_000);
    store.away = false;
    flushFor(3_000);
    assertThat(store.log).hasSize(2);
    assertThat(n1.read()).containsExactly("a", "b");
    assertThat(n2.read()).containsExactly("a", "b");
    assertThat(n2.journal.awaited()).isZero();
  }

  @Test
  void shouldFindInTheLogWhatItDidNotHear() {
    connected = true;
    n1.say("a");
    connected = false;
    n1.say("lost");
    connected = true;
    n1.say("c");
    assertThat(n2.read()).containsExactly("a", "c");
    flush();
    assertThat(n2.read()).containsExactly("a", "c", "lost");
    List<EventJournal.Item> items = n2.journal.read(0, 9).items();
    assertThat(items).extracting(EventJournal.Item::late).containsExactly(false, false, true);
  }

  @Test
  void shouldQueueWhileTheLogIsAwayAndCatchUpInOrder() {
    store.away = true;
    n1.say("a");
    flushFor(60_000);
    n1.say("b");
    flushFor(1_000);
    store.away = false;
    flushFor(3_000);
    assertThat(n2.read()).containsExactly("a", "b");
    assertThat(n1.count("phial.events.dropped")).isZero();
  }

  /** A Hazelcast write can time out and still succeed. */
  @Test
  void shouldShowAnEventOnceThatWasAppendedTwice() {
    n1.say("a");
    flush();
    n1.say("b");
    flush();
    store.log.addAll(List.copyOf(store.log));
    assertThat(n2.read()).containsExactly("a", "b");
    assertThat(n2.count("phial.events.doubled")).isEqualTo(2);
    assertThat(n1.read()).containsExactly("a", "b");
  }

  @Test
  void shouldSendAFailedBatchAgainAsItWasBeforeAnyOther() {
    store.holding = true;
    n1.say("a");
    flush();
    n1.say("b");
    store.away = true;
    flushFor(500);
    assertThat(store.appends).hasSize(1);
    store.away = false;
    store.answer();
    flushFor(3_000);
    assertThat(n1.read()).containsExactly("a", "b");
  }

  /** If the node that wrote the lost entries has died, no later sequence number reveals the gap. */
  @Test
  void shouldTellWhatWasOverwrittenBeforeItWasRead() {
    Side reader = new Side("n3", 8);
    n1.say("a");
    flush();
    assertThat(reader.read()).containsExactly("a");
    n1.say("b");
    n1.say("c");
    flush();
    n2.say("d");
    flush();
    store.overwritten = 3;
    assertThat(reader.read()).containsExactly("a", "missed 2", "d");
    n1.say("e");
    flush();
    assertThat(reader.read()).as("told once").containsExactly("a", "missed 2", "d", "e");
    store.away = true;
    for (int i = 0; i < 10; i++) {
      n1.say("f" + i);
    }
    store.away = false;
    flushFor(100);
    assertThat(reader.read()).as("and later gaps as ever").contains("missed 2", "f9").hasSize(13);
  }

  @Test
  void shouldDropTheOldestBeyondTheBoundAndTellTheGap() {
    n1.say("first");
    flush();
    store.away = true;
    for (int i = 0; i < 11; i++) {
      n1.say("c" + i);
    }
    store.away = false;
    flushFor(100);
    assertThat(n1.count("phial.events.dropped")).isEqualTo(3);
    assertThat(n2.read())
        .containsExactly("first", "c3", "c4", "c5", "c6", "c7", "c8", "c9", "c10", "missed 3");
  }

  @Test
  void shouldHoldBackAfterAStallUntilItIsFitAndForgetWhatOthersDecide() {
    n1.say("stale");
    now += TimeUnit.SECONDS.toNanos(30);
    fit = false;
    flushFor(5_000);
    assertThat(store.log).isEmpty();
    n1.outbox.fence();
    fit = true;
    flushFor(100);
    n1.say("fresh");
    flush();
    assertThat(n2.read()).containsExactly("fresh");
    assertThat(n1.count("phial.events.fenced")).isEqualTo(1);
  }

  /** Whether such a batch was written is known only later. */
  @Test
  void shouldForgetWhatWasUnderWayWhenItWasHeldDead() {
    n1.say("old");
    flush();
    store.holding = true;
    n1.say("stale");
    flush();
    n1.outbox.fence();
    store.log.subList(1, store.log.size()).clear();
    store.answer();
    n1.outbox.resend(n1.journal.awaitedFrom(any -> true));
    n1.say("fresh");
    flushFor(3_000);
    assertThat(n2.read()).containsExactly("old", "fresh");
  }

  @Test
  void shouldNotRepeatAFailedBatchFromBeforeItWasHeldDead() {
    n1.say("old");
    flush();
    store.holding = true;
    n1.say("stale");
    store.failing = true;
    flush();
    n1.outbox.fence();
    store.failing = false;
    store.answer();
    n1.say("fresh");
    flushFor(3_000);
    assertThat(n2.read()).as("no gap either").containsExactly("old", "fresh");
  }

  @Test
  void shouldAppendAgainOnlyItsOwnEventsThatAreNotQueued() {
    connected = true;
    n1.say("lost");
    n2.say("foreign");
    flush();
    n1.say("queued");
    EventOrigin unlogged = new EventOrigin("n1", 7, -1, 3, false);
    n1.journal.tell(event(VerdictEvent.Kind.CLIENT, "repaired", "ALIVE").withOrigin(unlogged));
    store.log.clear();
    n1.outbox.resend(n1.journal.awaitedFrom(any -> true));
    flush();
    assertThat(store.log).hasSize(2);
    assertThat(new Side("n3", 8).read()).containsExactly("lost", "queued");
  }

  /** After a merge, a node may append a new event before it notices that older ones are lost. */
  @Test
  void shouldNotReportEventsAsMissedThatTheirJudgeAppendsAgain() {
    n1.say("a");
    n1.say("b");
    flush();
    n1.follower.poll();
    store.log.remove(1);
    n1.say("c");
    flush();
    n2.follower.poll();
    n1.follower.poll();
    flush();
    assertThat(n2.read()).containsExactly("a", "c", "b");
  }

  @Test
  void shouldAppendAgainWhatALogThatBeganAnewHasLost() {
    n1.say("a");
    n1.say("b");
    flush();
    n2.say("x");
    flush();
    assertThat(n1.read()).containsExactly("a", "b", "x");
    assertThat(n2.read()).containsExactly("x", "a", "b");
    store.log.clear();
    n1.say("c");
    flush();
    for (int i = 0; i < 3; i++) {
      n1.follower.poll();
      n2.follower.poll();
      flushFor(100);
    }
    List<String> log = new ArrayList<>();
    store.log.forEach(
        entry -> log.add(EventLine.decode(new String(entry, StandardCharsets.UTF_8)).id()));
    assertThat(log).contains("a", "b", "c", "x");
    assertThat(n1.read()).containsExactly("a", "b", "x", "c");
    assertThat(n2.read()).containsExactly("x", "a", "b", "c");
    assertThat(n1.count("phial.events.log.restarts")).isGreaterThanOrEqualTo(1);
  }

  /** This order occurs after a key rotation and in a log that was restarted. */
  @Test
  void shouldReadOlderEventsThatFollowANewerOneInTheLog() {
    n1.say("a");
    n1.say("b");
    n1.say("c");
    flush();
    store.log.add(0, store.log.remove(2));
    assertThat(new Side("n3", 8).read()).containsExactly("c", "a", "b");
  }

  @Test
  void shouldSayOfANodeOnceWhatTwoNodesSaid() {
    n1.outbox.offer(event(VerdictEvent.Kind.NODE, "n3", "DEAD"), 3, false);
    n2.outbox.offer(event(VerdictEvent.Kind.NODE, "n3", "DEAD"), 3, false);
    flush();
    n2.outbox.offer(event(VerdictEvent.Kind.NODE, "n3", "ALIVE"), 3, false);
    flush();
    assertThat(n1.read()).containsExactly("n3", "n3");
    VerdictEvent last = n1.follower.nodeVerdict("n3");
    assertThat(last).isNotNull();
    assertThat(last.to()).isEqualTo("ALIVE");
  }

  @Test
  void shouldReportNoGapIfTheLogBeginsWithANodeVerdictThatItAlreadyHas() {
    n2.outbox.offer(event(VerdictEvent.Kind.NODE, "n3", "ALIVE"), 3, false);
    n1.outbox.offer(event(VerdictEvent.Kind.NODE, "n3", "ALIVE"), 3, false);
    flush();
    assertThat(n2.read()).containsExactly("n3");
    assertThat(n2.journal.after("0").missed()).isZero();
  }

  @Test
  void shouldPassOverWhatIsNoEvent() {
    store.log.add("{}".getBytes(StandardCharsets.UTF_8));
    store.log.add(new byte[] {1, 2});
    n1.say("a");
    flush();
    assertThat(n2.read()).containsExactly("a");
    assertThat(n2.count("phial.events.malformed")).isEqualTo(2);
  }
}
