package io.phial.node.api;

import static io.phial.node.events.EventJournal.FIRST;
import static io.phial.node.events.EventJournalTest.event;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.auth.Rights;
import io.phial.node.events.EventJournal;
import io.phial.node.events.EventJournal.Start;
import java.util.List;
import org.junit.jupiter.api.Test;

class EventWindowTest {
  /** The id from a node that had not found any of a burst in the log yet. */
  private static final String BEFORE_BURST = "0-00000000-other-1";

  /** Holds the events with the times 500 to 999. */
  private static EventJournal afterBurst() {
    EventJournal journal = new EventJournal(500);
    journal.caughtUp(0);
    for (int i = 0; i < 1000; i++) {
      journal.append(i, event(i), false);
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
        .isEqualTo(new Start(FIRST + 500, 500));
    assertThat(since(990L).resume(afterBurst(), "700-00000000").missed()).isEqualTo(Start.UNKNOWN);

    EventJournal journal = afterBurst();
    journal.appendGap(1000, 7);
    journal.append(1000, event(1), true);
    assertThat(since(2000L).resume(journal, BEFORE_BURST).position()).isEqualTo(FIRST + 1000);
  }

  @Test
  void shouldFindAMomentThatManyLateEventsFollow() {
    EventJournal journal = afterBurst();
    for (int i = 0; i < 400; i++) {
      journal.append(1000 + i, event(i), true);
    }
    assertThat(since(990L).start(journal).position()).isEqualTo(FIRST + 990);
  }

  private static EventWindow since(long millis) {
    return new EventWindow(millis, null, List.of(""), Rights.ALL);
  }
}
