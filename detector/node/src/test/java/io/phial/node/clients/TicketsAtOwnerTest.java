package io.phial.node.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Transport;
import io.phial.core.registry.Verdict;
import io.phial.core.wire.TicketedFrame;
import io.phial.node.cluster.RecordingStore;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An attacker has valid tickets of its own for the sessions that now belong to the victim. */
class TicketsAtOwnerTest {
  private static final String ATTACKER = "shop/attacker";
  private static final View VIEW = ShardsFixture.view("n1", "n2");
  private static final String VICTIM = ShardsFixture.idOf(VIEW, "n1", 0);

  private final RecordingStore store = new RecordingStore();
  private ShardsFixture owner = new ShardsFixture("n1", store);
  private final ShardsFixture other = new ShardsFixture("n2", store);
  private int session;

  @BeforeEach
  void register() {
    owner.adopt(VIEW);
    other.adopt(VIEW);
    session = owner.register(ShardsFixture.udp(VICTIM));
  }

  @Test
  void shouldChangeNothingForAnEarlierHolderOfTheSession() {
    beat(owner, 1);
    attack(owner);
    attack(other);
    owner.pass(Duration.ofMinutes(1));
    attack(owner);
    attack(other);
    assertThat(owner.told(VICTIM))
        .containsExactly("UNKNOWN ALIVE", "ALIVE SUSPECT", "SUSPECT DEAD");
    assertThat(owner.reregistrations.contains(session)).as("the sender is told").isTrue();

    beat(owner, 2);
    assertThat(owner.verdict(VICTIM)).isEqualTo(Verdict.ALIVE);
    other.datagrams().goodbye(session, ticket(VICTIM, session), 3);
    deliver();
    assertThat(owner.verdict(VICTIM)).isEqualTo(Verdict.LEFT);
  }

  @Test
  void shouldCountOnlyTheClientsOwnEarlyBeats() {
    for (Verdict expected : List.of(Verdict.UNKNOWN, Verdict.ALIVE)) {
      owner = new ShardsFixture("n3", store);
      store.holding = true;
      owner.adopt(ShardsFixture.view("n3"));
      attack(owner);
      if (expected == Verdict.ALIVE) {
        beat(owner, 1);
      }
      owner.turn();
      store.answer();
      owner.turn();
      assertThat(owner.verdict(VICTIM)).isEqualTo(expected);
    }
  }

  @Test
  void shouldNotReviveADeadClientWithRecordedDatagramsAfterATakeover() {
    beat(owner, 5);
    owner = new ShardsFixture("n3", store);
    owner.adopt(ShardsFixture.view("n3"));
    owner.pass(Duration.ofMinutes(1));
    assertThat(owner.verdict(VICTIM)).isEqualTo(Verdict.DEAD);

    owner.datagrams().silent(session, ticket(VICTIM, session), 4, 3_600_000);
    beat(owner, 5);
    assertThat(owner.verdict(VICTIM)).isEqualTo(Verdict.DEAD);

    assertThat(owner.reregistrations.contains(session)).as("a live client is told").isTrue();
    owner.register(ShardsFixture.udp(VICTIM));
    assertThat(owner.verdict(VICTIM)).isEqualTo(Verdict.ALIVE);
  }

  @Test
  void shouldNotEndASilenceWithRecordedDatagramsAfterATakeover() {
    beat(owner, 1);
    announce(2, 1_000);
    beat(owner, 3);
    announce(4, 3_600_000);
    takeOver();

    beat(owner, 1);
    announce(2, 1_000);
    owner.datagrams().beat(session, ticket(VICTIM, session), 3, new byte[] {'x'});
    owner.pass(Duration.ofMinutes(1));
    assertThat(owner.told(VICTIM)).containsExactly("ALIVE UNKNOWN");

    beat(owner, 5);
    assertThat(owner.verdict(VICTIM)).isEqualTo(Verdict.ALIVE);
    assertThat(owner.reregistrations.contains(session)).isFalse();
  }

  @Test
  void shouldNotEndASilenceWithABeatThatIsReplayedWhileRecordsLoad() {
    beat(owner, 1);
    announce(2, 3_600_000);
    store.holding = true;
    takeOver();
    beat(owner, 1);
    store.answer();
    owner.turn();
    owner.pass(Duration.ofMinutes(1));
    assertThat(owner.told(VICTIM)).containsExactly("ALIVE UNKNOWN");
  }

  @Test
  void shouldNotHideADeathWithDatagramsFromBeforeTheCheckpoint() {
    beat(owner, 100);
    checkpoint();
    takeOver();
    checkpoint();
    takeOver();

    announce(1, 3_600_000);
    for (int counter = 2; counter <= 100; counter++) {
      beat(owner, counter);
      owner.pass(Duration.ofSeconds(1));
    }
    assertThat(owner.told(VICTIM)).endsWith("SUSPECT DEAD").noneMatch(to -> to.endsWith(" ALIVE"));
  }

  @Test
  void shouldNotReviveADeadClientWithABeatFromAfterTheCheckpoint() {
    beat(owner, 5);
    checkpoint();
    beat(owner, 6);
    takeOver();
    owner.pass(Duration.ofMinutes(1));
    beat(owner, 6);
    assertThat(owner.verdict(VICTIM)).isEqualTo(Verdict.DEAD);
    assertThat(owner.register(ShardsFixture.udp(VICTIM))).isEqualTo(Slots.sessionAfter(session));
  }

  @Test
  void shouldNotApplyTheCounterOfAnEarlierSession() {
    beat(owner, 100);
    session = owner.register(new ClientSpec(VICTIM, 0, 2, Transport.UDP, 1_000_000_000L, false));
    takeOver();
    beat(owner, 1);
    assertThat(owner.verdict(VICTIM)).isEqualTo(Verdict.ALIVE);
  }

  @Test
  void shouldForwardFewerBeatsPerFrameWithTickets() {
    for (int i = 1; i <= TicketedFrame.BEATS_MAX; i++) {
      other.datagrams().beat(session, ticket(VICTIM, session), i);
    }
    assertThat(other.frames).hasSize(1);
  }

  private void takeOver() {
    owner = new ShardsFixture("n3", store);
    owner.adopt(ShardsFixture.view("n3"));
  }

  private void checkpoint() {
    var written = new RecordCheckpointer(owner.clients, store, owner.id).writeAll();
    owner.turn();
    assertThat(written.succeeded()).isTrue();
  }

  private void announce(int counter, int millis) {
    owner.datagrams().silent(session, ticket(VICTIM, session), counter, millis);
    owner.turn();
  }

  private void attack(ShardsFixture node) {
    for (int held : List.of(session, Slots.sessionAfter(session))) {
      DatagramDispatcher datagrams = node.datagrams();
      long ticket = ticket(ATTACKER, held);
      datagrams.beat(held, ticket, 10);
      datagrams.beat(held, ticket, 11, new byte[] {'x'});
      datagrams.silent(held, ticket, 12, 3_600_000);
      datagrams.goodbye(held, ticket, 13);
      datagrams.flush();
    }
    deliver();
  }

  private void beat(ShardsFixture node, int counter) {
    DatagramDispatcher datagrams = node.datagrams();
    datagrams.beat(session, ticket(VICTIM, session), counter);
    datagrams.flush();
    deliver();
  }

  private void deliver() {
    other.forwarder.flush();
    other.frames.forEach(sent -> owner.relay.onFrame(sent.to(), sent.frame()));
    other.frames.clear();
    owner.turn();
  }

  private long ticket(String id, int held) {
    return owner.clientRouter.secrets().get().ticket(id, held);
  }
}
