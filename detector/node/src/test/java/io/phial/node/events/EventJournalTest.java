package io.phial.node.events;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.events.EventJournal.Page;
import io.phial.node.events.EventJournal.Stamped;
import io.phial.node.events.EventJournal.Start;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

public class EventJournalTest {
  /** Builds a client event whose sequence number is its timestamp plus one. */
  public static VerdictEvent event(long at) {
    return new VerdictEvent(at, VerdictEvent.Kind.CLIENT, "c", "ALIVE", "DEAD", "because", 1, 0)
        .withOrigin(new EventOrigin("n1", 1, at + 1, 1, false));
  }

  /** Returns an event about a client of its own, whose time and clock are the same. */
  private static Stamped at(long clock) {
    return about(VerdictEvent.Kind.CLIENT, "c" + clock, "DEAD", clock);
  }

  private static Stamped about(VerdictEvent.Kind kind, String id, String to, long clock) {
    return new Stamped(new VerdictEvent(clock, kind, id, "SUSPECT", to, "why", 8, 0), clock);
  }

  private static EventJournal journal(int capacity) {
    EventJournal journal = new EventJournal(capacity);
    journal.load(List.of(), 0);
    return journal;
  }

  /** Adds events that reach the node without delay. */
  private static void add(EventJournal journal, long... clocks) {
    for (long clock : clocks) {
      journal.add(List.of(at(clock)), clock);
    }
  }

  private static List<Long> times(EventJournal journal, long from) {
    return journal.read(from, 100).items().stream()
        .map(item -> item.event().atEpochMillis())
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

  @Test
  void shouldEndWithTheSameEventOnAllNodesWhenTwoHaveTheSameClock() {
    Stamped alive = about(VerdictEvent.Kind.CLIENT, "c", "ALIVE", 5);
    Stamped suspect = about(VerdictEvent.Kind.CLIENT, "c", "SUSPECT", 5);
    for (List<Stamped> arrivals : List.of(List.of(alive, suspect), List.of(suspect, alive))) {
      EventJournal journal = journal(8);
      arrivals.forEach(one -> journal.add(List.of(one), 6));
      assertThat(journal.newestAbout("c")).isEqualTo(suspect.event());
    }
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
        add(journal, told++);
      }
      Page page = journal.read(position, max);
      long first = position - EventJournal.FIRST + page.missed();
      assertThat(page.missed())
          .isEqualTo(Math.max(0, EventJournal.FIRST + told - capacity - position));
      for (int i = 0; i < page.items().size(); i++) {
        assertThat(page.items().get(i).event()).isEqualTo(at(first + i).event());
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
    add(journal, 1);
    subscription.close();
    add(journal, 2);
    assertThat(told).hasValue(1);
  }

  @Test
  void shouldPutWhatTheHistoryHeldBeforeWhatIsNew() {
    EventJournal journal = new EventJournal(8);
    add(journal, 3);
    assertThat(times(journal, 0)).as("not loaded").isEmpty();
    journal.load(List.of(at(1), at(2)), 4);
    assertThat(times(journal, 0)).containsExactly(1L, 2L, 3L);
    assertThat(times(journal, EventJournal.FIRST)).containsExactly(3L);
  }

  @Test
  void shouldGoOnExactlyAtTheSameNodeAndMissNothingAtAnother() {
    EventJournal here = journal(100);
    EventJournal there = journal(100);
    add(here, 1, 2);
    add(there, 1, 2);
    here.onComplete(3);
    add(here, 4, 5);
    // Use the reverse order, and add an event that the first journal lacks.
    add(there, 5, 6);
    there.add(List.of(at(4)), 7);
    String last = lastId(here);
    assertThat(resumed(here, last)).isEmpty();
    assertThat(resumed(there, last)).containsExactly(5L, 6L, 4L);
    add(here, 6);
    assertThat(resumed(here, last)).containsExactly(6L);
  }

  @Test
  void shouldResumeAfterARestartOnlyIfTheHistoryReachesBackToTheId() {
    EventJournal before = journal(8);
    add(before, 10);
    before.onComplete(15);
    String last = before.idAtEnd(before.end());

    EventJournal restarted = new EventJournal(8);
    restarted.load(List.of(at(10), at(20)), 30);
    assertThat(resumed(restarted, last)).containsExactly(20L);

    EventJournal emptied = new EventJournal(8);
    emptied.load(List.of(), 30);
    add(emptied, 40);
    assertThat(emptied.after(last)).isEqualTo(new Start(EventJournal.FIRST, Start.UNKNOWN));
    assertThat(resumed(emptied, "0")).containsExactly(40L);
  }

  @Test
  void shouldTellAReaderFromAnotherNodeOnceItsNextEventIsOverwritten() {
    EventJournal here = journal(2);
    EventJournal there = journal(2);
    here.onComplete(15);
    String last = here.idAtEnd(here.end());
    add(there, 10, 20, 30);
    assertThat(resumed(there, last)).containsExactly(20L, 30L);
    add(there, 40);
    assertThat(there.after(last).missed()).isEqualTo(Start.UNKNOWN);
  }

  @Test
  void shouldNotVouchForWhatAReaderSawWhileThisNodeWasCutOff() {
    EventJournal here = journal(8);
    EventJournal there = journal(8);
    here.onComplete(15);
    there.onCutOff(20);
    assertThat(there.after(here.idAtEnd(here.end())).missed()).isEqualTo(Start.UNKNOWN);
  }

  @Test
  void shouldKeepItsIdWhileNothingHappens() {
    EventJournal journal = journal(8);
    add(journal, 1);
    journal.onComplete(2);
    String id = journal.idAtEnd(journal.end());
    journal.onComplete(3);
    assertThat(journal.idAtEnd(journal.end())).isEqualTo(id);
  }

  @Test
  void shouldMarkAnOlderVerdictLateAndRepeatTheNewest() {
    EventJournal journal = journal(8);
    journal.add(List.of(about(VerdictEvent.Kind.CLIENT, "c", "ALIVE", 5)), 5);
    journal.add(
        List.of(
            about(VerdictEvent.Kind.CLIENT, "c", "ALIVE", 2),
            about(VerdictEvent.Kind.CLIENT, "c", "SUSPECT", 3),
            about(VerdictEvent.Kind.CLIENT, "c", "DEAD", 4)),
        6);
    assertThat(times(journal, 0)).containsExactly(5L, 3L, 4L, 5L);
    assertThat(journal.read(0, 9).items())
        .extracting(EventJournal.Item::late)
        .containsExactly(false, true, true, false);
  }

  @Test
  void shouldTellOfANodeOnceWhatTheHistoryHasAlready() {
    EventJournal journal = new EventJournal(8);
    journal.add(List.of(about(VerdictEvent.Kind.NODE, "n3", "ALIVE", 3)), 3);
    journal.load(
        List.of(
            about(VerdictEvent.Kind.NODE, "n3", "ALIVE", 1),
            about(VerdictEvent.Kind.NODE, "n3", "ALIVE", 2)),
        4);
    journal.add(List.of(about(VerdictEvent.Kind.NODE, "n3", "DEAD", 5)), 5);
    assertThat(times(journal, 0)).containsExactly(1L, 5L);
  }
}
