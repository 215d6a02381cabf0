package io.phial.node.events;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.events.EventJournal.Page;
import io.phial.node.events.EventJournal.Start;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

public class EventJournalTest {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  /** Builds a client event whose sequence number is its timestamp plus one. */
  public static VerdictEvent event(long at) {
    return new VerdictEvent(at, VerdictEvent.Kind.CLIENT, "c", "ALIVE", "DEAD", "because", 1, 0)
        .withOrigin(new EventOrigin("n1", 1, at + 1, 1, false));
  }

  private static VerdictEvent node(String to, EventOrigin origin) {
    return new VerdictEvent(1, VerdictEvent.Kind.NODE, "n3", "ALIVE", to, "why", 8, 0)
        .withOrigin(origin);
  }

  private static EventJournal journal(int capacity) {
    EventJournal journal = new EventJournal(capacity);
    journal.caughtUp(0);
    return journal;
  }

  private static List<Long> times(EventJournal journal, long from) {
    return journal.read(from, 100).items().stream()
        .map(item -> item.event() == null ? -item.missed() : item.event().atEpochMillis())
        .toList();
  }

  private static String lastId(EventJournal journal) {
    List<EventJournal.Item> items = journal.read(0, 100).items();
    return items.get(items.size() - 1).id();
  }

  /** Returns the events for a reader that resumes after this id. */
  private static List<Long> resumed(EventJournal journal, String id) {
    Start start = journal.after(id);
    assertThat(start.missed()).isZero();
    return times(journal, start.position());
  }

  @Property(seed = "11", tries = 200)
  void shouldCountExactlyWhatASlowReaderMissed(
      @ForAll @IntRange(min = 1, max = 20) int capacity,
      @ForAll @IntRange(min = 1, max = 7) int max,
      @ForAll List<@IntRange(min = 0, max = 40) Integer> bursts) {
    EventJournal journal = journal(capacity);
    List<Long> read = new ArrayList<>();
    long told = 0;
    long position = EventJournal.FIRST;
    for (int burst : bursts) {
      for (int i = 0; i < burst; i++) {
        journal.tell(event(told++));
      }
      Page page = journal.read(position, max);
      long first = position - EventJournal.FIRST + page.missed();
      assertThat(page.missed())
          .isEqualTo(Math.max(0, EventJournal.FIRST + told - capacity - position));
      for (int i = 0; i < page.items().size(); i++) {
        assertThat(page.items().get(i).event()).isEqualTo(event(first + i));
        read.add(first + i);
      }
      assertThat(page.items()).hasSizeLessThanOrEqualTo(max);
      position = page.next();
    }
    assertThat(read).isSorted().doesNotHaveDuplicates();
  }

  @Test
  void shouldTellListenersUntilTheyLeave() {
    EventJournal journal = journal(1);
    AtomicInteger told = new AtomicInteger();
    EventJournal.Subscription subscription = journal.subscribe(told::incrementAndGet);
    journal.tell(event(1));
    subscription.close();
    journal.tell(event(2));
    assertThat(told).hasValue(1);
  }

  @Test
  void shouldPutWhatTheLogHeldBeforeWhatIsNew() {
    EventJournal journal = new EventJournal(8);
    journal.tell(event(3));
    journal.append(0, event(1), false);
    assertThat(times(journal, 0)).as("not loaded").isEmpty();
    journal.append(1, event(2), false);
    journal.caughtUp(0);
    assertThat(times(journal, 0)).containsExactly(1L, 2L, 3L);
    assertThat(times(journal, EventJournal.FIRST)).containsExactly(3L);
  }

  @Test
  void shouldGoOnExactlyAtTheSameNodeAndMissNothingAtAnother() {
    EventJournal here = journal(100);
    EventJournal there = journal(100);
    for (int i = 0; i < 3; i++) {
      here.append(i, event(i), false);
      there.append(i, event(i), false);
    }
    here.caughtUp(1);
    there.caughtUp(1);
    here.caughtUp(2);
    here.tell(event(4));
    here.tell(event(5));
    // Use the reverse order, and add an event that the first journal lacks.
    there.tell(event(5));
    there.tell(event(6));
    there.tell(event(4));
    String last = lastId(here);
    assertThat(resumed(here, last)).isEmpty();
    assertThat(resumed(there, last)).containsExactly(5L, 6L, 4L);
    assertThat(there.place(3, event(4))).isTrue();
    assertThat(there.place(3, event(4))).as("a second copy").isFalse();
    assertThat(resumed(there, last)).as("beyond its place").containsExactly(5L, 6L, 4L);
    here.tell(event(6));
    assertThat(resumed(here, last)).containsExactly(6L);
  }

  @Test
  void shouldKnowAnIdOfAnotherLog() {
    EventJournal here = journal(8);
    here.append(0, event(1), false);
    here.caughtUp(1);
    here.caughtUp(2);
    here.tell(event(2));
    EventJournal other = journal(8);
    other.append(0, event(7), false);
    Start start = other.after(lastId(here));
    assertThat(start.missed()).isEqualTo(Start.UNKNOWN);
    assertThat(times(other, start.position())).containsExactly(7L);
    here.logBeganAnew();
    assertThat(resumed(here, "0")).containsExactly(1L, 2L);
    assertThat(here.awaited()).isEqualTo(2);
  }

  /** Such an id names no log entry, because its node had read the log only while it was empty. */
  @Test
  void shouldTellARestartFromASwitchOfNodesByAnIdFromTheFirstSeconds() {
    EventJournal here = journal(8);
    String beforeAnyEvent = here.idAtEnd(here.end());
    here.tell(event(1));
    EventJournal there = journal(8);
    there.append(0, event(1), false);
    there.append(1, event(2), false);
    assertThat(resumed(there, lastId(here))).containsExactly(1L, 2L);

    EventJournal restarted = journal(8);
    assertThat(restarted.after(lastId(here)).missed()).isEqualTo(Start.UNKNOWN);
    restarted.append(0, event(7), false);
    assertThat(restarted.after(lastId(here)).missed()).isEqualTo(Start.UNKNOWN);
    assertThat(restarted.after(beforeAnyEvent).missed()).isEqualTo(Start.UNKNOWN);
    assertThat(resumed(restarted, "0")).containsExactly(7L);
  }

  /** Otherwise a reader that switches nodes would receive all later events again. */
  @Test
  void shouldGiveUpWhatTheLogNeverGets() {
    EventJournal journal = journal(8);
    journal.tell(event(1));
    journal.append(0, event(2), false);
    for (int i = 1; i < 130; i++) {
      journal.caughtUp(i * SECOND);
    }
    assertThat(journal.awaited()).isZero();
    journal.tell(event(3));
    journal.caughtUp(131 * SECOND);
    journal.caughtUp(600 * SECOND);
    assertThat(journal.awaited()).as("the log was away").isEqualTo(1);
  }

  /** Gossip may deliver DEAD without the earlier SUSPECT that the log's writer saw. */
  @Test
  void shouldNotTellAnOlderVerdictOfANodeAfterTheOneItSawItself() {
    EventJournal journal = journal(8);
    journal.tell(node("DEAD", new EventOrigin("n2", 7, -1, 1, false)));
    VerdictEvent dead = node("DEAD", new EventOrigin("n1", 5, 2, 1, false));
    journal.append(0, node("SUSPECT", new EventOrigin("n1", 5, 1, 1, false)), false);
    assertThat(journal.place(1, dead)).isTrue();
    assertThat(journal.read(0, 9).items())
        .extracting(EventJournal.Item::event)
        .containsExactly(dead);
  }

  @Test
  void shouldMarkAnEntryLateWhenAnotherJudgeToldANewerVerdictOfTheClient() {
    EventJournal journal = journal(8);
    journal.tell(event(5).withOrigin(new EventOrigin("n2", 7, 1, 1, false)));
    journal.append(0, event(3), false);
    journal.append(1, event(4), false);
    journal.append(2, event(6), false);
    assertThat(journal.read(0, 9).items())
        .extracting(EventJournal.Item::late)
        .containsExactly(false, true, true, false);
  }

  @Test
  void shouldKnowInTheLogWhatItSawOfANodeItself() {
    EventJournal journal = journal(8);
    EventOrigin sight = new EventOrigin("n2", 7, -1, 1, false);
    EventOrigin logged = new EventOrigin("n1", 5, 12, 1, false);
    journal.tell(node("DEAD", sight));
    journal.tell(node("DEAD", new EventOrigin("n2", 7, -2, 1, false)));
    assertThat(journal.place(0, node("DEAD", logged))).isTrue();
    assertThat(journal.read(0, 9).items()).hasSize(1);
    assertThat(journal.read(0, 9).items().get(0).event()).isEqualTo(node("DEAD", logged));
    assertThat(journal.append(1, node("DEAD", new EventOrigin("n4", 1, 1, 1, false)), false))
        .as("two nodes wrote it")
        .isFalse();
    assertThat(journal.append(2, node("ALIVE", new EventOrigin("n4", 1, 2, 1, false)), false))
        .as("not seen here")
        .isTrue();
  }

  @Test
  void shouldReportNoGapToAReaderWhoseNodeHadReadFurtherInTheLog() {
    EventJournal ahead = new EventJournal(8);
    EventJournal behind = new EventJournal(8);
    ahead.append(0, event(1), false);
    ahead.append(1, event(2), false);
    ahead.caughtUp(0);
    behind.append(0, event(1), false);
    behind.caughtUp(0);
    behind.tell(event(2));
    behind.tell(event(3));

    EventJournal.Start start = behind.after(ahead.idAtEnd(ahead.end()));

    assertThat(start.missed()).isZero();
    assertThat(behind.read(start.position(), 8).items())
        .extracting(EventJournal.Item::event)
        .containsExactly(event(2), event(3));
  }

  @Test
  void shouldResumeAfterANodeVerdictThatItDroppedAsADuplicate() {
    VerdictEvent second = node("ALIVE", new EventOrigin("n2", 7, 1, 1, false));
    EventJournal there = new EventJournal(2);
    there.append(1, second, false);
    there.caughtUp(0);
    EventJournal here = journal(2);
    here.append(0, node("ALIVE", new EventOrigin("n4", 5, 1, 1, false)), false);
    assertThat(here.place(1, second) || here.append(1, second, false)).isFalse();
    here.append(2, event(2), false);

    assertThat(resumed(here, lastId(there))).containsExactly(2L);

    here.append(3, event(3), false);
    here.append(4, event(4), false);
    assertThat(here.after(lastId(there)).missed()).isEqualTo(1);
  }
}
