package io.phial.node.clients;

import static io.phial.node.clients.ShardsFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.placement.Slots;
import io.phial.core.registry.Verdict;
import io.phial.node.cluster.RecordingStore;
import java.time.Duration;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the sessions of a client that follows docs/reference/protocol.md. */
class SessionsTest {
  private static final String ID = "device";

  private final RecordingStore store = new RecordingStore();
  private final SplittableRandom random = new SplittableRandom(3);
  private ShardsFixture node = new ShardsFixture("n1", store);
  private int session;
  private int counter;
  private int registrations;

  @BeforeEach
  void start() {
    node.adopt(ShardsFixture.view("n1"));
    register(0);
  }

  /** Registers and may lose the reply. The sequence number continues if the session is the same. */
  private void register(double lossRate) {
    int given = node.register(udp(ID));
    if (random.nextDouble() >= lossRate) {
      counter = given == session ? counter : 0;
      session = given;
      registrations++;
    }
  }

  private void beat(int count, double lossRate) {
    for (int i = 0; i < count; i++) {
      node.pass(Duration.ofSeconds(1));
      counter = counter + 1 & 0xFFFF;
      boolean arrives = random.nextDouble() >= lossRate;
      boolean known = !arrives || node.datagramBeat(session, counter);
      node.turn();
      if (!known && random.nextDouble() >= lossRate) {
        register(lossRate);
      }
    }
  }

  @Test
  void shouldRenewASessionBeforeItsCounterEnds() {
    int first = session;
    beat(70_000, 0);
    assertThat(node.told(ID)).containsExactly("UNKNOWN ALIVE");
    assertThat(registrations).as("a second and a third session").isEqualTo(3);
    for (int old = 1; old < 30_000; old += 1_000) {
      node.pass(Duration.ofSeconds(1));
      node.datagramBeat(first, old);
      node.datagramBeat(session, old % counter);
      node.turn();
    }
    assertThat(node.verdict(ID)).as("recorded beats hide no death").isEqualTo(Verdict.DEAD);
    assertThat(node.clients.ofId(ID).gauges().repeatedSeen()).isPositive();
  }

  @Test
  void shouldRenewThoughBeatsAndAnswersAreLost() {
    beat(70_000, 0.2);
    assertThat(node.told(ID)).noneMatch(change -> change.endsWith("DEAD"));
    assertThat(registrations).isBetween(3, 20);
  }

  @Test
  void shouldHearBothSessionsUntilTheNewOneIsUsed() {
    beat(10, 0);
    int next = node.register(udp(ID));
    assertThat(next).isNotEqualTo(session);
    beat(10, 0);
    assertThat(node.register(udp(ID))).as("the answer was lost").isEqualTo(next);
    int before = session;
    int recorded = counter;
    session = next;
    counter = 0;
    beat(1, 0);
    node.datagramGoodbye(before, recorded + 1);
    node.turn();
    beat(10, 0);
    assertThat(node.told(ID)).containsExactly("UNKNOWN ALIVE");
  }

  @Test
  void shouldHearTheNewSessionFirstAtAnotherNode() {
    beat(10, 0);
    session = node.register(udp(ID));
    counter = 0;
    node = new ShardsFixture("n2", store);
    store.holding = true;
    node.adopt(ShardsFixture.view("n2"));
    beat(1, 0);
    store.answer();
    node.turn();
    assertThat(node.verdict(ID)).as("heard before its record was read").isEqualTo(Verdict.ALIVE);
    beat(10, 0);
    assertThat(node.verdict(ID)).isEqualTo(Verdict.ALIVE);
    assertThat(node.datagramBeat(Slots.sessionBefore(session), 11)).isTrue();
    node.turn();
    assertThat(node.datagramBeat(Slots.sessionBefore(session), 12)).as("over").isFalse();
  }
}
