package io.phial.client.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Times are seconds on both clocks. Inferred changes end in a question mark. */
class ChangeTrackerTest implements GroupListener {
  private static final long SECOND = 1_000_000_000L;

  private final List<String> reported = new ArrayList<>();
  private final ChangeTracker tracker = new ChangeTracker(4, this);
  private long incarnation = 1;

  @Override
  public void onChange(ClientChange change) {
    reported.add(change.id() + " " + change.to() + (change.inferred() ? "?" : ""));
  }

  @Override
  public void onMissed(OptionalLong count) {
    reported.add("missed");
  }

  private static WatchedClient client(String text) {
    return new WatchedClient(
        text.substring(0, 1), Verdict.valueOf(text.substring(2)), 0, "", 0, null);
  }

  private void event(long at, String text) {
    tracker.onEvent(
        new ResponseParser.Event(
            "n" + at, 1, at * 1_000, true, Verdict.UNKNOWN, client(text), incarnation, false),
        at * SECOND);
  }

  private boolean list(long at, boolean partial, String... texts) {
    List<WatchedClient> clients = Arrays.stream(texts).map(ChangeTrackerTest::client).toList();
    return tracker.onList(
        new ResponseParser.Listing(clients, texts.length, partial, "n"), at * SECOND, at * 1_000);
  }

  @Test
  void shouldReportAnEventOnceWhenAListShowedItFirst() {
    list(2, false, "a DEAD", "b ALIVE", "c DEAD");
    event(1, "a DEAD");
    list(10, false, "a DEAD", "b DEAD", "c DEAD");
    event(9, "b DEAD");
    assertThat(list(20, false, "a DEAD", "b DEAD", "c DEAD")).isTrue();
    assertThat(reported).containsExactly("a DEAD", "b DEAD");
  }

  @Test
  void shouldNotUndoAnEventWithAnOlderList() {
    event(20, "a DEAD");
    list(10, false, "a ALIVE");
    list(19, false, "a ALIVE");
    assertThat(reported).containsExactly("a DEAD");
  }

  @Test
  void shouldRepairWhatTwoListsAgreeOn() {
    list(0, false, "a ALIVE", "b ALIVE", "c DEAD");
    assertThat(list(10, false, "a DEAD", "d ALIVE")).isFalse();
    assertThat(reported).isEmpty();
    assertThat(list(15, false, "a DEAD", "d ALIVE")).isTrue();
    event(9, "a DEAD");
    assertThat(reported).containsExactly("a DEAD?", "d ALIVE?", "b UNKNOWN?");
    assertThat(tracker.all()).hasSize(2);
  }

  @Test
  void shouldBelieveOnlyAliveInPartialLists() {
    list(0, false, "a ALIVE", "b ALIVE", "c SUSPECT");
    list(10, true, "a DEAD", "c ALIVE");
    list(20, true, "a DEAD", "c ALIVE");
    assertThat(reported).containsExactly("c ALIVE?");
  }

  @Test
  void shouldNotReportOldDeathsThatThePartialFirstListLacked() {
    list(0, true);
    list(10, false, "a DEAD");
    list(20, false, "a DEAD");
    assertThat(reported).isEmpty();
  }

  @Test
  void shouldReportEachFailedRunOfADeadJobAndNoRecovery() {
    list(0, false, "a DEAD");
    for (int run = 2; run <= 4; run++) {
      var failed =
          new ResponseParser.Event(
              "n", run, run * 1_000L, true, Verdict.DEAD, client("a DEAD"), run, false);
      tracker.onEvent(failed, run * SECOND);
    }
    list(10, false, "a DEAD");
    assertThat(reported).containsExactly("a DEAD", "a DEAD", "a DEAD");
  }

  @Test
  void shouldHideATakeover() {
    list(0, false, "a ALIVE", "b ALIVE");
    event(5, "b DEAD");
    list(10, false, "a UNKNOWN", "b UNKNOWN");
    assertThat(list(20, false, "a UNKNOWN", "b UNKNOWN")).isFalse();
    event(21, "a ALIVE");
    event(22, "b SUSPECT");
    event(23, "b DEAD");
    assertThat(reported).containsExactly("b DEAD");
  }

  @ParameterizedTest
  @CsvSource({"ALIVE, DEAD", "ALIVE, LEFT", "ALIVE, SUSPECT", "SUSPECT, DEAD"})
  void shouldReportAStartThatDiedWithItsNode(Verdict from, Verdict to) {
    list(0, false);
    tracker.onEvent(
        new ResponseParser.Event("n", 1, 5_000, true, from, client("a " + to), 1, false),
        5 * SECOND);
    assertThat(reported).containsExactly("a ALIVE?", "a " + to);
  }

  @Test
  void shouldInventNoStartForAClientThatTheFirstListMayHaveLacked() {
    list(0, true);
    tracker.onEvent(
        new ResponseParser.Event("n", 1, 5_000, true, Verdict.ALIVE, client("a DEAD"), 1, false),
        5 * SECOND);
    assertThat(reported).containsExactly("a DEAD");
  }

  @Test
  void shouldReportAnOvertakenEventAsMissed() {
    event(2, "a ALIVE");
    event(1, "a DEAD");
    assertThat(reported).containsExactly("a ALIVE", "missed");
  }

  @Test
  void shouldReportTheDeathOfANewIncarnation() {
    event(1, "a DEAD");
    incarnation++;
    event(2, "a DEAD");
    assertThat(reported).containsExactly("a DEAD", "a ALIVE?", "a DEAD");
  }

  @Test
  void shouldStayBoundedWithoutRepeatingEvictedClients() {
    list(0, false);
    Stream.of("a", "b", "c", "d", "e").forEach(id -> event(1, id + " DEAD"));
    assertThat(tracker.all()).hasSize(4);
    list(10, false, "a DEAD");
    list(20, false, "a DEAD");
    assertThat(reported).hasSize(5);
  }

  @Test
  void shouldReportADeathThatOnlyASuspicionOvertook() {
    event(2, "a ALIVE");
    event(4, "a SUSPECT");
    event(1, "a DEAD");
    event(3, "a DEAD");
    assertThat(reported).containsExactly("a ALIVE", "a SUSPECT", "missed", "a DEAD");
  }

  @Test
  void shouldReportADeathWhenTheFirstListWasDatedByAClockThatIsAhead() {
    list(600, false, "a ALIVE");
    event(1, "a SUSPECT");
    event(2, "a DEAD");
    assertThat(reported).containsExactly("a SUSPECT", "a DEAD");
  }
}
