package io.phial.node.api;

import static io.phial.node.events.EventJournal.FIRST;
import static io.phial.node.events.EventJournalTest.event;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.auth.Rights;
import io.phial.node.events.EventJournal;
import io.phial.node.events.EventJournal.Stamped;
import io.phial.node.events.EventJournal.Start;
import java.util.List;
import org.junit.jupiter.api.Test;

class EventFilterTest {
  /** The id from a node that had none of a burst yet. */
  private static final String BEFORE_BURST = "1-other-1";

  /** Holds the events with the times 500 to 999. */
  private static EventJournal afterBurst() {
    EventJournal journal = new EventJournal(500);
    journal.load(List.of(), 1);
    for (int i = 0; i < 1000; i++) {
      journal.add(List.of(new Stamped(event(i), 10 + i)), 10 + i);
    }
    return journal;
  }

  @Test
  void shouldNotCountEventsFromBeforeTheReaderBeganAsMissed() {
    assertThat(since(990L).resume(afterBurst(), BEFORE_BURST)).isEqualTo(new Start(FIRST + 990, 0));
  }

  @Test
  void shouldReportAGapThatMayHoldWantedEvents() {
    assertThat(since(400L).resume(afterBurst(), BEFORE_BURST))
        .isEqualTo(new Start(FIRST + 500, Start.UNKNOWN));
    assertThat(since(990L).resume(afterBurst(), "700-00000000").missed()).isEqualTo(Start.UNKNOWN);
  }

  @Test
  void shouldFindAMomentThatManyLateEventsFollow() {
    EventJournal journal = afterBurst();
    for (int i = 0; i < 400; i++) {
      journal.add(List.of(new Stamped(event(i), 2000 + i)), 2000 + i);
    }
    assertThat(since(990L).start(journal).position()).isEqualTo(FIRST + 990);
  }

  private static EventFilter since(long millis) {
    return new EventFilter(millis, null, List.of(""), Rights.ALL);
  }
}
