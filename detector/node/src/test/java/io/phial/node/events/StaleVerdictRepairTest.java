package io.phial.node.events;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StaleVerdictRepairTest {
  private final EventJournal journal = new EventJournal(16);
  private final MeterRegistry meters = new SimpleMeterRegistry();
  private final List<String> corrections = new ArrayList<>();
  private Future<StatusFeed.Present> answer = Future.succeededFuture(present("ALIVE"));
  private final StaleVerdictRepair repair =
      new StaleVerdictRepair(
          journal,
          2,
          id -> answer,
          e -> corrections.add(e.id() + " " + e.from() + " " + e.to()),
          meters);
  private long number;

  @Test
  void shouldCorrectAPartialVerdictOnceTheClusterIsWhole() {
    tell("a", "DEAD", true);
    tell("b", "DEAD", false);
    tenTicks(false);
    assertThat(corrections).isEmpty();
    tenTicks(true);
    assertThat(corrections).containsExactly("a DEAD ALIVE");
  }

  @Test
  void shouldCorrectASuspicionFromBeforeThisNodeWasDeclaredDead() {
    tell("a", "SUSPECT", false);
    tell("b", "DEAD", false);
    tenTicks(true);
    assertThat(corrections).isEmpty();
    repair.onOwnDeath();
    tenTicks(true);
    assertThat(corrections).containsExactly("a SUSPECT ALIVE");
  }

  @Test
  void shouldLeaveAConfirmedDeathToItsJudge() {
    tell("a", "DEAD", true);
    answer = Future.succeededFuture(present("DEAD"));
    for (int i = 0; i < 6; i++) {
      tenTicks(true);
    }
    answer = Future.succeededFuture(present("ALIVE"));
    tenTicks(true);
    assertThat(corrections).isEmpty();
  }

  @Test
  void shouldAskAgainUntilSomebodyKnows() {
    tell("a", "SUSPECT", true);
    answer = Future.failedFuture("busy");
    tenTicks(true);
    answer = Future.succeededFuture(present("DEAD"));
    tenTicks(true);
    answer = Future.succeededFuture(present("UNKNOWN"));
    tenTicks(true);
    assertThat(corrections).isEmpty();
    answer = Future.succeededFuture(present("ALIVE"));
    tenTicks(true);
    assertThat(corrections).containsExactly("a SUSPECT ALIVE");
  }

  @Test
  void shouldNotOverruleAnEventThatCameWhileItAsked() {
    Promise<StatusFeed.Present> slow = Promise.promise();
    answer = slow.future();
    tell("a", "DEAD", true);
    tenTicks(true);
    tell("a", "LEFT", false);
    slow.complete(present("ALIVE"));
    assertThat(corrections).isEmpty();
  }

  @Test
  void shouldCountClientsThatItHasNoRoomFor() {
    List.of("a", "b", "c").forEach(id -> tell(id, "DEAD", true));
    tenTicks(true);
    assertThat(corrections).hasSize(2);
    assertThat(meters.counter("phial.events.unchecked").count()).isEqualTo(1);
  }

  private void tenTicks(boolean isWhole) {
    for (int i = 0; i < 10; i++) {
      repair.tick(isWhole);
    }
  }

  private void tell(String id, String to, boolean partial) {
    journal.caughtUp(0);
    EventOrigin origin = new EventOrigin("n2", 1, ++number, 1, partial);
    journal.tell(
        new VerdictEvent(number, VerdictEvent.Kind.CLIENT, id, "ALIVE", to, "", 9, 1, origin));
  }

  private static StatusFeed.Present present(String verdict) {
    return new StatusFeed.Present(List.of(new StatusFeed.Status("a", verdict, 0, "")), true);
  }
}
