package io.phial.node.clients;

import static io.phial.node.clients.ShardsFixture.after;
import static io.phial.node.clients.ShardsFixture.idOf;
import static io.phial.node.clients.ShardsFixture.record;
import static io.phial.node.clients.ShardsFixture.tcp;
import static io.phial.node.clients.ShardsFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Verdict;
import io.phial.node.access.BeatSink.Connected;
import io.phial.node.cluster.RecordingStore;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TakeoverTest {
  private static final Duration LONG = Duration.ofSeconds(30);

  private final RecordingStore store = new RecordingStore();
  private final ShardsFixture parts = new ShardsFixture("n1", store);
  private final View both = ShardsFixture.view("n1", "n2");
  private final View alone = after(both, "n1");
  private final String mine = idOf(both, "n1", 0);
  private final String theirs = idOf(both, "n2", 0);

  private void keep(ClientSpec spec, String home, Verdict verdict) {
    store.records.put(spec.id(), record(spec, home, verdict));
  }

  private void begin(View view) {
    parts.adopt(view);
    parts.timers.clear();
  }

  /** Runs the most recent timer. */
  private void fire() {
    parts.timers.removeLast().task().run();
    parts.turn();
  }

  @Test
  void shouldDropTheClientsOfLostSlotsWithoutAWord() {
    parts.adopt(ShardsFixture.view("n1"));
    parts.register(udp(mine));
    parts.register(udp(theirs));
    Connected connection =
        parts.clientRouter.connect(tcp(idOf(both, "n2", 1)), (client, refused) -> {});
    parts.turn();
    parts.events.clear();

    parts.adopt(after(parts.slotOwners.view(), "n1", "n2"));
    assertThat(parts.holds(mine)).isTrue();
    assertThat(parts.holds(theirs)).isFalse();
    assertThat(parts.holds(idOf(both, "n2", 1))).as("judged where its connection is").isTrue();
    assertThat(store.records).containsKeys(mine, theirs);
    assertThat(parts.events).isEmpty();
    connection.dropped();
  }

  @Test
  void shouldCountBeatsThatCameBeforeTheRecords() {
    begin(both);
    keep(udp(theirs), "n2", Verdict.ALIVE);
    int session = store.records.get(theirs).spec().session();
    parts.slotOwners.adopt(alone);
    assertThat(parts.datagramBeat(session, 6)).isTrue();
    parts.turn();
    assertThat(parts.reregistrations.contains(session)).as("the takeover has not begun").isFalse();
    store.holding = true;
    parts.takeover.onView(both, alone);
    parts.turn();
    assertThat(parts.datagramBeat(session, 7)).isTrue();
    parts.pass(Duration.ofMillis(700));
    assertThat(parts.holds(theirs)).isFalse();
    store.answer();
    parts.turn();
    assertThat(parts.told(theirs)).containsExactly("ALIVE UNKNOWN", "UNKNOWN ALIVE");
    parts.datagramBeat(session, 7);
    parts.pass(LONG);
    assertThat(parts.verdict(theirs)).as("a repeat is no beat").isEqualTo(Verdict.DEAD);
    assertThat(parts.datagramBeat(session ^ 0x10000, 1)).isTrue();
    parts.turn();
    assertThat(parts.reregistrations.contains(session ^ 0x10000)).isTrue();
  }

  @Test
  void shouldRestoreTheClientsOfGainedSlotsAsUnknown() {
    begin(both);
    keep(udp(theirs), "n2", Verdict.ALIVE);
    parts.adopt(alone);
    assertThat(parts.verdict(theirs)).isEqualTo(Verdict.UNKNOWN);
    assertThat(parts.told(theirs)).containsExactly("ALIVE UNKNOWN");
    int session = store.records.get(theirs).spec().session();
    assertThat(parts.datagramBeat(session, 7)).isTrue();
    parts.turn();
    assertThat(parts.told(theirs)).containsExactly("ALIVE UNKNOWN", "UNKNOWN ALIVE");
  }

  /** Events for a mass takeover would push the verdicts out of the log. */
  @Test
  void shouldKeepOutOfTheLogWhoWasWellAndBeatsOn() {
    begin(both);
    String doubted = idOf(both, "n2", 1);
    String silent = idOf(both, "n2", 2);
    keep(udp(theirs), "n2", Verdict.ALIVE);
    keep(udp(doubted), "n2", Verdict.SUSPECT);
    keep(udp(silent), "n2", Verdict.ALIVE);
    parts.register(udp(mine));
    parts.adopt(alone);
    parts.datagramBeat(store.records.get(theirs).spec().session(), 7);
    parts.datagramBeat(store.records.get(doubted).spec().session(), 7);
    parts.turn();
    assertThat(parts.told(theirs)).containsExactly("ALIVE UNKNOWN", "UNKNOWN ALIVE");
    assertThat(parts.logged)
        .containsExactly(
            mine + " UNKNOWN ALIVE", doubted + " SUSPECT UNKNOWN", doubted + " UNKNOWN ALIVE");
    parts.pass(LONG);
    assertThat(parts.logged).contains(silent + " UNKNOWN SUSPECT", silent + " SUSPECT DEAD");
  }

  /** The record already exists, and a takeover can move many clients. */
  @Test
  void shouldWriteNothingOfADatagramsClientThatItTakesOver() {
    begin(both);
    keep(udp(theirs), "n3", Verdict.ALIVE);
    ClientRecord before = store.records.get(theirs);
    parts.adopt(alone);
    parts.datagramBeat(before.spec().session(), 7);
    parts.turn();
    assertThat(store.records.get(theirs)).isSameAs(before);
    assertThat(parts.events.get(0).reason()).as("who had it last").contains("from node n2");
    parts.pass(LONG);
    assertThat(store.records.get(theirs).verdict()).as("but its end").isEqualTo(Verdict.DEAD);
  }

  @Test
  void shouldTellTheOwnerOfASlotWhoseClientConnectsElsewhere() {
    begin(both);
    keep(udp(theirs), "n3", Verdict.ALIVE);
    parts.clientRouter.connect(tcp(theirs), (client, refused) -> {});
    parts.turn();
    assertThat(parts.bus.asked).containsExactly("n2 moved");
  }

  @Test
  void shouldGiveAFullGraceBeforeItJudgesTheTakenOver() {
    begin(both);
    keep(udp(theirs), "n2", Verdict.SUSPECT);
    parts.adopt(alone);
    parts.pass(Duration.ofMillis(3900));
    assertThat(parts.told(theirs)).containsExactly("SUSPECT UNKNOWN");
    parts.pass(LONG);
    assertThat(parts.told(theirs))
        .containsExactly("SUSPECT UNKNOWN", "UNKNOWN SUSPECT", "SUSPECT DEAD");
  }

  @Test
  void shouldSayThatItNeverHeardTheTakenOverWhomItCallsDead() {
    begin(both);
    keep(udp(theirs), "n2", Verdict.ALIVE);
    parts.register(udp(mine));
    parts.adopt(alone);
    parts.pass(LONG);
    assertThat(parts.told(mine)).endsWith("SUSPECT DEAD");
    assertThat(parts.told(theirs)).endsWith("SUSPECT DEAD");
    assertThat(parts.guessed).containsExactly(theirs + " SUSPECT", theirs + " DEAD");
  }

  @Test
  void shouldBeSureOfATakenOverClientThatItHasHeard() {
    begin(both);
    keep(udp(theirs), "n2", Verdict.ALIVE);
    parts.adopt(alone);
    int session = store.records.get(theirs).spec().session();
    assertThat(parts.datagramBeat(session, 7)).isTrue();
    parts.turn();
    parts.pass(LONG);
    assertThat(parts.told(theirs)).endsWith("SUSPECT DEAD");
    assertThat(parts.guessed).isEmpty();
  }

  @Test
  void shouldKeepTheVerdictsOfTheDeadAndTheLeftAndPassOverTheForeign() {
    begin(both);
    keep(udp(theirs), "n2", Verdict.DEAD);
    String left = idOf(both, "n2", 1);
    keep(udp(left), "n2", Verdict.LEFT);
    String connected = idOf(both, "n2", 2);
    keep(tcp(connected), "n2", Verdict.DEAD);
    String foreign = idOf(both, "n2", 3);
    keep(tcp(foreign), "n1", Verdict.ALIVE);
    String foreignDead = idOf(both, "n2", 4);
    keep(tcp(foreignDead), "n1", Verdict.DEAD);
    parts.adopt(alone);
    assertThat(parts.events).isEmpty();
    assertThat(parts.holds(theirs)).isTrue();
    assertThat(parts.holds(left)).isTrue();
    assertThat(parts.holds(connected)).isTrue();
    assertThat(parts.verdict(connected)).isEqualTo(Verdict.DEAD);
    assertThat(store.retired).as("for the next one").contains(theirs, left, connected);
    assertThat(parts.holds(foreign)).as("its home lives").isFalse();
    assertThat(parts.holds(foreignDead)).as("its home lives").isFalse();
  }

  @Test
  void shouldLeaveAClientAloneThatIsHereAlready() {
    begin(both);
    keep(tcp(mine), "n2", Verdict.ALIVE);
    parts.clientRouter.connect(tcp(mine), (client, refused) -> {});
    parts.turn();
    keep(tcp(mine), "n2", Verdict.ALIVE);
    parts.adopt(alone);
    assertThat(parts.told(mine)).containsExactly("UNKNOWN ALIVE");
  }

  @Test
  void shouldTakeOverTheConnectionsOfADeadNodeAndKeepItsNameInTheRecord() {
    begin(both);
    keep(tcp(mine), "n2", Verdict.ALIVE);
    parts.adopt(alone);
    assertThat(parts.told(mine)).containsExactly("ALIVE UNKNOWN");
    assertThat(store.records.get(mine).home()).isEqualTo("n2");
    assertThat(parts.timers)
        .singleElement()
        .extracting(ShardsFixture.Timer::millis)
        .isEqualTo(2000L);

    fire();
    assertThat(parts.holds(mine)).as("it named no other home").isTrue();
    assertThat(store.records.get(mine).home()).as("claimed by now").isEqualTo("n1");
    parts.pass(LONG);
    assertThat(parts.told(mine))
        .containsExactly("ALIVE UNKNOWN", "UNKNOWN SUSPECT", "SUSPECT DEAD");
  }

  @Test
  void shouldReleaseAConnectionsClientWhoseRecordNamesAnotherHome() {
    View three = ShardsFixture.view("n1", "n2", "n3");
    String moving = idOf(after(three, "n1", "n3"), "n1", 0);
    begin(three);
    keep(tcp(moving), "n2", Verdict.ALIVE);
    parts.adopt(after(three, "n1", "n3"));
    assertThat(parts.verdict(moving)).isEqualTo(Verdict.UNKNOWN);

    keep(tcp(moving), "n3", Verdict.ALIVE);
    fire();
    assertThat(parts.holds(moving)).isFalse();
    assertThat(parts.told(moving)).containsExactly("ALIVE UNKNOWN", "UNKNOWN ALIVE");
    assertThat(store.records.get(moving).home()).isEqualTo("n3");
  }

  @Test
  void shouldKeepAClientThatCameBackToThisVeryNode() {
    begin(both);
    keep(tcp(mine), "n2", Verdict.ALIVE);
    parts.adopt(alone);
    parts.clientRouter.connect(tcp(mine), (client, refused) -> {});
    parts.turn();
    fire();
    assertThat(parts.verdict(mine)).isEqualTo(Verdict.ALIVE);
    assertThat(store.records.get(mine).home()).isEqualTo("n1");
  }

  /** Two nodes die together, and the first new view still includes one of them. */
  @Test
  void shouldTakeOverTheConnectionsOfADeadNodeWhoseHeirDiedBeforeItClaimedThem() {
    View four = ShardsFixture.view("n1", "n2", "n3", "n4");
    View second = after(four, "n1", "n2", "n4");
    View third = after(second, "n1", "n4");
    String client =
        IntStream.range(0, 100_000)
            .mapToObj(i -> "c" + i)
            .filter(id -> second.owner(Slots.slotOf(id)).id().equals("n2"))
            .filter(id -> third.owner(Slots.slotOf(id)).id().equals("n1"))
            .findFirst()
            .orElseThrow();
    begin(four);
    keep(tcp(client), "n3", Verdict.ALIVE);
    parts.adopt(second);
    assertThat(parts.holds(client)).as("for its heir").isFalse();
    parts.timers.clear();

    parts.adopt(third);
    assertThat(parts.told(client)).containsExactly("ALIVE UNKNOWN");
    fire();
    assertThat(store.records.get(client).home()).as("claimed").isEqualTo("n1");
    parts.pass(LONG);
    assertThat(parts.told(client)).endsWith("UNKNOWN SUSPECT", "SUSPECT DEAD");
  }

  /** A split store merges a few seconds after gossip recovers. */
  @Test
  void shouldFindWhatTheOtherSideOfASplitWroteOfItsClients() {
    begin(both);
    parts.adopt(alone.withEpoch(both.epoch()));
    parts.timers.clear();
    parts.adopt(both);
    keep(udp(mine), "n2", Verdict.ALIVE);
    fire();
    fire();
    assertThat(parts.holds(mine)).as("the store is still split").isFalse();
    store.members = 2;
    fire();
    assertThat(parts.holds(mine)).as("it may be merging").isFalse();
    fire();
    assertThat(parts.timers).isEmpty();
    parts.pass(LONG);
    assertThat(parts.told(mine)).endsWith("UNKNOWN SUSPECT", "SUSPECT DEAD");
  }

  @Test
  void shouldKeepTheEndOfAClientThatCameHereAndLeftDuringTheTakeover() {
    begin(both);
    keep(tcp(mine), "n2", Verdict.ALIVE);
    parts.adopt(alone);
    Connected connection = parts.clientRouter.connect(tcp(mine), (client, refused) -> {});
    parts.turn();
    connection.goodbye();
    parts.turn();
    fire();
    assertThat(parts.holds(mine)).isTrue();
    assertThat(parts.verdict(mine)).isEqualTo(Verdict.LEFT);
  }

  @Test
  void shouldAskAgainUntilTheStoreAnswers() {
    begin(both);
    keep(udp(theirs), "n2", Verdict.ALIVE);
    store.away = true;
    parts.adopt(alone);
    assertThat(parts.timers)
        .singleElement()
        .extracting(ShardsFixture.Timer::millis)
        .isEqualTo(500L);
    fire();
    assertThat(parts.timers).hasSize(1);
    assertThat(parts.holds(theirs)).isFalse();

    store.away = false;
    fire();
    assertThat(parts.verdict(theirs)).isEqualTo(Verdict.UNKNOWN);
  }

  @Test
  void shouldNotRestoreWhatANewerViewTookAway() {
    begin(both);
    keep(udp(theirs), "n2", Verdict.ALIVE);
    store.holding = true;
    parts.adopt(alone);
    parts.slotOwners.adopt(after(alone, "n1", "n2"));
    store.answer();
    parts.turn();
    assertThat(parts.holds(theirs)).isFalse();
    assertThat(parts.events).isEmpty();
  }

  @Test
  void shouldNotRestoreWhatItAskedForBeforeItWasHeldDead() {
    begin(both);
    keep(udp(theirs), "n2", Verdict.ALIVE);
    store.holding = true;
    parts.adopt(alone);
    parts.slotOwners.outdate();
    parts.takeover.forgetAll();
    store.answer();
    parts.turn();
    assertThat(parts.holds(theirs)).isFalse();
    assertThat(parts.clients.ofId(theirs).isLoading(alone)).isFalse();
  }

  @Test
  void shouldStopAskingForWhatItWantedBeforeItWasHeldDead() {
    begin(both);
    store.away = true;
    parts.adopt(alone);
    parts.slotOwners.outdate();
    parts.takeover.forgetAll();
    fire();
    assertThat(parts.timers).isEmpty();
    assertThat(parts.clients.ofId(theirs).isLoading(alone)).isFalse();
  }

  @Test
  void shouldCallNoSessionUnknownWhileItLoads() {
    begin(both);
    keep(udp(theirs), "n2", Verdict.ALIVE);
    ClientRecord kept = store.records.get(theirs);
    int session = kept.spec().session();
    store.holding = true;
    parts.adopt(alone);
    parts.datagramBeat(session, 1);
    parts.turn();
    assertThat(parts.datagramBeat(session, 2)).isTrue();
    store.answer();
    parts.turn();
    int stranger = session + 2 * Slots.COUNT;
    parts.datagramBeat(stranger, 1);
    parts.turn();
    assertThat(parts.datagramBeat(session, 3)).isTrue();
    assertThat(parts.datagramBeat(stranger, 2)).as("a stranger").isFalse();
  }

  @Test
  void shouldLoadItsOwnConnectionsWhenItRestarted() {
    keep(tcp(theirs), "n1", Verdict.ALIVE);
    keep(udp(mine), "n1", Verdict.ALIVE);
    keep(udp(idOf(both, "n2", 1)), "n2", Verdict.ALIVE);
    begin(both);
    assertThat(parts.told(theirs)).containsExactly("ALIVE UNKNOWN");
    assertThat(parts.told(mine)).containsExactly("ALIVE UNKNOWN");
    assertThat(parts.events).hasSize(2);
  }

  @Test
  void shouldTakeUpNothingFromAViewThatLeavesItOut() {
    begin(both);
    parts.takeover.forgetAll();
    keep(tcp(theirs), "n1", Verdict.ALIVE);
    parts.adopt(after(both, "n2"));
    assertThat(parts.holds(theirs)).isFalse();
    assertThat(parts.events).isEmpty();
    parts.adopt(after(parts.slotOwners.view(), "n1", "n2"));
    assertThat(parts.holds(theirs)).isTrue();
  }

  @Test
  void shouldForgetAllWithoutAWordWhenAViewLeavesThisNodeOut() {
    begin(both);
    parts.register(udp(mine));
    parts.clientRouter.connect(tcp(theirs), (client, refused) -> {});
    parts.turn();
    parts.events.clear();
    parts.adopt(after(both, "n2"));
    assertThat(parts.holds(mine)).isFalse();
    assertThat(parts.holds(theirs)).isFalse();
    assertThat(parts.clients.ofId(theirs).connections()).isEmpty();
    assertThat(parts.events).isEmpty();
  }

  @Test
  void shouldLoadItsSlotsAgainWhenItForgotThemAndMissedTheViewWithoutIt() {
    begin(both);
    parts.register(udp(mine));
    // This node was declared dead, n2 took over, and then the slots came back.
    parts.takeover.forgetAll();
    parts.turn();
    keep(udp(mine), "n2", Verdict.UNKNOWN);
    keep(tcp(theirs), "n1", Verdict.ALIVE);
    parts.adopt(after(after(both, "n2"), "n1", "n2"));
    assertThat(parts.verdict(mine)).isEqualTo(Verdict.UNKNOWN);
    assertThat(parts.verdict(theirs)).as("its connection was here").isEqualTo(Verdict.UNKNOWN);
    parts.pass(LONG);
    assertThat(parts.verdict(mine)).isEqualTo(Verdict.DEAD);
    assertThat(parts.verdict(theirs)).isEqualTo(Verdict.DEAD);
  }
}
