package io.phial.node.clients;

import static io.phial.node.clients.ShardsFixture.idOf;
import static io.phial.node.clients.ShardsFixture.record;
import static io.phial.node.clients.ShardsFixture.tcp;
import static io.phial.node.clients.ShardsFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Transport;
import io.phial.core.registry.Verdict;
import io.phial.node.access.BeatSink.Connected;
import io.phial.node.access.BeatSink.Listener;
import io.phial.node.access.BeatSink.Registration;
import io.phial.node.cluster.RecordingStore;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ClientRouterTest {
  private final RecordingStore store = new RecordingStore();
  private final ShardsFixture first = new ShardsFixture("n1", store);
  private final ShardsFixture second = new ShardsFixture("n2", store);
  private final View view = ShardsFixture.view("n1", "n2");
  private final String mine = idOf(view, "n1", 0);
  private final String theirs = idOf(view, "n2", 0);

  @BeforeEach
  void start() {
    first.adopt(view);
    second.adopt(view);
    first.bus.others.put("n2", second.bus);
    second.bus.others.put("n1", first.bus);
  }

  private static Connected connect(ShardsFixture parts, String id) {
    Connected connection = parts.clientRouter.connect(tcp(id), (client, refused) -> {});
    parts.turn();
    return connection;
  }

  private Registration registerAtFirst(ClientSpec spec) {
    Future<Registration> answer = first.clientRouter.register(spec);
    first.turn();
    second.turn();
    return answer.result();
  }

  private static String refusal(Registration registration) {
    return ((Registration.Refused) registration).reason();
  }

  @Test
  void shouldRefuseBeforeTheFirstView() {
    ShardsFixture young = new ShardsFixture("n3", store);
    assertThat(young.clientRouter.register(udp(mine)).result())
        .isEqualTo(new Registration.Refused("starting", 500));
  }

  @Test
  void shouldGiveASessionThatCarriesTheSlotAndKeepIt() {
    int session = first.register(udp(mine));
    assertThat(session).isNotZero();
    assertThat(Slots.slotOfSession(session)).isEqualTo(Slots.slotOf(mine));
    assertThat(first.register(udp(mine))).isEqualTo(session);
    assertThat(store.records.get(mine).spec().session()).isEqualTo(session);
    assertThat(first.register(udp(idOf(view, "n1", 1)))).isNotEqualTo(session);
  }

  @Test
  void shouldNotDoubtAClientForTheTimeThatItWasToldToWait() {
    connect(first, mine).closed();
    first.turn();
    ClientRouter narrow = first.narrow("connectsPerSecondMax");
    List<Registration.Refused> refused = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      narrow.connect(tcp("crowd-" + i), (client, refusal) -> refused.add(refusal));
    }
    refused.clear();
    first.events.clear();
    narrow.connect(tcp(mine), (client, refusal) -> refused.add(refusal));
    int waitMillis = refused.get(0).retryAfterMillis();
    assertThat(waitMillis).isGreaterThan(15_000);
    first.pass(Duration.ofMillis(waitMillis));
    assertThat(first.told(mine)).containsExactly("SUSPECT ALIVE");
    first.pass(Duration.ofSeconds(60));
    assertThat(first.verdict(mine)).as("it never came back").isEqualTo(Verdict.DEAD);
  }

  private void passAtBoth(Duration time) {
    for (long millis = 0; millis < time.toMillis(); millis += 50) {
      first.pass(Duration.ofMillis(50));
      second.pass(Duration.ofMillis(50));
    }
  }

  /**
   * Makes the second node reject a client of the first for lack of capacity. Returns the retry
   * delay.
   */
  private Duration sendAwayFromSecond(String id) {
    first.publisher.present(Set.of("n1", "n2"));
    ClientRouter narrow = second.narrow("connectsPerSecondMax");
    narrow.serve();
    List<Registration.Refused> refused = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      narrow.connect(tcp("crowd-" + i), (client, no) -> {});
    }
    narrow.connect(tcp(id), (client, refusal) -> refused.add(refusal));
    second.turn();
    return Duration.ofMillis(refused.get(0).retryAfterMillis());
  }

  @Test
  void shouldNotDeclareAClientThatWasToldToWaitElsewhere() {
    connect(first, mine).closed();
    Duration wait = sendAwayFromSecond(mine);
    assertThat(wait).isGreaterThan(Duration.ofSeconds(15));
    passAtBoth(wait);
    assertThat(first.told(mine)).isNotEmpty().noneMatch(change -> change.endsWith("DEAD"));
    assertThat(first.verdict(mine)).isEqualTo(Verdict.ALIVE);
    passAtBoth(Duration.ofSeconds(60));
    assertThat(first.verdict(mine)).as("it never came back").isEqualTo(Verdict.DEAD);
    assertThat(first.told(mine)).last().isEqualTo("SUSPECT DEAD");
  }

  @Test
  void shouldDeclareAClientThatCameBackSinceItWasToldToWaitElsewhere() {
    connect(first, mine).closed();
    sendAwayFromSecond(mine);
    passAtBoth(Duration.ofSeconds(2));
    Connected back = connect(first, mine);
    passAtBoth(Duration.ofSeconds(1));
    back.closed();
    passAtBoth(Duration.ofSeconds(8));
    assertThat(first.told(mine)).last().isEqualTo("SUSPECT DEAD");
  }

  @Test
  void shouldLetAClientWithAKeepAliveRestAfterABurst() {
    Listener keepAlive =
        new Listener() {
          @Override
          public void refused(ClientSpec client, Registration.Refused refusal) {}

          @Override
          public boolean isKeepAlive() {
            return true;
          }
        };
    Connected connection = first.clientRouter.connect(tcp(mine), keepAlive);
    for (int i = 0; i < 6; i++) {
      first.pass(Duration.ofMillis(50));
      connection.beat();
      first.turn();
    }
    first.pass(Duration.ofMillis(950));
    assertThat(first.told(mine)).containsExactly("UNKNOWN ALIVE");
    first.pass(Duration.ofSeconds(20));
    assertThat(first.verdict(mine)).isEqualTo(Verdict.DEAD);
  }

  @Test
  void shouldSendNobodyAwayWhoseConnectionIsKnown() {
    ClientRouter narrow = first.narrow("connectsPerSecondMax");
    List<Registration.Refused> refused = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      narrow.connect(tcp("crowd-" + i), (client, refusal) -> refused.add(refusal));
    }
    assertThat(refused).isNotEmpty();
    refused.clear();
    narrow.connect(
        tcp(mine),
        new Listener() {
          @Override
          public void refused(ClientSpec client, Registration.Refused refusal) {
            refused.add(refusal);
          }

          @Override
          public boolean isKnown() {
            return true;
          }
        });
    assertThat(refused).isEmpty();
  }

  @Test
  void shouldGoOnHearingTheSessionOfAClientTakenOver() {
    store.records.put(mine, record(udp(mine), "n2", Verdict.ALIVE));
    int session = store.records.get(mine).spec().session();
    ShardsFixture restarted = new ShardsFixture("n1", store);
    restarted.adopt(view);
    assertThat(restarted.register(udp(mine)))
        .as("the client may have beaten in its own")
        .isEqualTo(Slots.sessionAfter(session));
    restarted.datagramBeat(session, 900);
    restarted.turn();
    assertThat(restarted.verdict(mine)).isEqualTo(Verdict.ALIVE);
    assertThat(restarted.datagramBeat(session, 901)).isTrue();
  }

  /** Beats must never wait for Hazelcast, so any call to it fails this test. */
  @Test
  void shouldNeverAskTheStoreNorTheBusOnABeatsPath() {
    int session = first.register(udp(mine));
    String named = idOf(view, "n1", 1);
    var connection = first.clientRouter.connect(tcp(named), (client, refused) -> {});
    first.turn();
    int forwarded = ((Registration.Accepted) registerAtFirst(udp(theirs))).session();
    int before = store.calls;
    int asked = first.bus.asked.size();
    for (int beat = 1; beat <= 1_000; beat++) {
      first.nowNanos += 1_000_000_000L;
      first.datagramBeat(session, beat);
      first.datagramBeat(forwarded, beat);
      connection.beat();
      first.turn();
    }
    assertThat(first.verdict(mine)).isEqualTo(Verdict.ALIVE);
    assertThat(first.verdict(named)).isEqualTo(Verdict.ALIVE);
    assertThat(store.calls).isEqualTo(before);
    assertThat(first.bus.asked).hasSize(asked);
    assertThat(first.bus.published).isEmpty();
    first.clientRouter.register(udp(idOf(view, "n1", 2)));
    first.turn();
    assertThat(store.calls).as("the count counts").isGreaterThan(before);
  }

  @Test
  void shouldRegisterAtTheOwnerOfTheSlot() {
    Registration answer = registerAtFirst(udp(theirs));
    int session = ((Registration.Accepted) answer).session();
    assertThat(Slots.slotOfSession(session)).isEqualTo(Slots.slotOf(theirs));
    assertThat(first.bus.asked).containsExactly("n2 register");
    assertThat(second.verdict(theirs)).isEqualTo(Verdict.ALIVE);
    assertThat(first.holds(theirs)).isFalse();
    assertThat(store.records.get(theirs).home()).isEqualTo("n2");
  }

  @Test
  void shouldForgetThatASessionWasUnknownOnceItIsRegistered() {
    int session = ((Registration.Accepted) registerAtFirst(udp(theirs))).session();
    first.reregistrations.add(session, first.nowNanos);
    assertThat(first.datagramBeat(session, 1)).isFalse();
    registerAtFirst(udp(theirs));
    assertThat(first.datagramBeat(session, 2)).isTrue();
  }

  @Test
  void shouldRefuseWhenTheOwnerIsNotReachedOrChanging() {
    second.slotOwners.adopt(ShardsFixture.after(view, "n1"));
    assertThat(refusal(registerAtFirst(udp(theirs)))).isEqualTo("owner changing");
    first.bus.others.clear();
    assertThat(refusal(registerAtFirst(udp(theirs)))).isEqualTo("owner not reached");
    assertThat(second.holds(theirs)).isFalse();
  }

  @Test
  void shouldRefuseWhenTheNodeIsFull() {
    int room = 2;
    ShardsFixture small = new ShardsFixture("n1", store, ShardsFixture.roomFor(room));
    small.adopt(ShardsFixture.view("n1"));
    List<String> refused = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      Future<Registration> answer = small.clientRouter.register(udp("u" + i));
      small.turn();
      if (answer.result() instanceof Registration.Refused no) {
        refused.add(no.reason());
      }
      small.clientRouter.connect(tcp("t" + i), (client, no) -> refused.add(no.reason()));
      small.turn();
    }
    assertThat(refused).hasSize(6 - room).containsOnly("node full");
    int connections =
        small.clients.all().stream().mapToInt(shard -> shard.connections().size()).sum();
    assertThat(connections).isLessThanOrEqualTo(room);
  }

  @Test
  void shouldFillTheNodeWhicheverShardItsClientsBelongTo() {
    ShardsFixture small = new ShardsFixture("n1", store, ShardsFixture.roomFor(20));
    small.adopt(ShardsFixture.view("n1"));
    ClientShard one = small.clients.ofId("c0");
    List<String> ids = new ArrayList<>();
    for (int i = 0; ids.size() < 21; i++) {
      if (small.clients.ofId("c" + i) == one) {
        ids.add("c" + i);
      }
    }
    for (String id : ids.subList(0, 20)) {
      assertThat(small.register(udp(id))).isNotZero();
    }
    Future<Registration> last = small.clientRouter.register(udp(ids.get(20)));
    small.turn();
    assertThat(refusal(last.result())).isEqualTo("node full");
    one.shard().drop(one.shard().rowOf("c0"));
    assertThat(small.register(udp(ids.get(20)))).isNotZero();
  }

  @Test
  void shouldTellTheNodeThatJudgedAClientBeforeThatItMoved() {
    Connected old = connect(first, mine);
    assertThat(store.records.get(mine).home()).isEqualTo("n1");

    connect(second, mine);
    first.turn();
    assertThat(second.bus.asked).containsExactly("n1 moved");
    assertThat(first.holds(mine)).isFalse();
    assertThat(store.withdrawn).as("or it would overwrite the newer one").containsExactly(mine);
    assertThat(first.told(mine)).containsExactly("UNKNOWN ALIVE");
    assertThat(second.verdict(mine)).isEqualTo(Verdict.ALIVE);
    assertThat(store.records.get(mine).home()).isEqualTo("n2");

    old.closed();
    first.turn();
    assertThat(first.told(mine)).containsExactly("UNKNOWN ALIVE");
    assertThat(store.records.get(mine).home()).isEqualTo("n2");
  }

  @Test
  void shouldTellTheFormerNodeHoweverSoonTheShardRuns() {
    connect(first, mine);
    store.beforeRead = second::turn;
    connect(second, mine);
    assertThat(second.bus.asked).containsExactly("n1 moved");
  }

  @Test
  void shouldTellTheFormerNodeThoughTheStoreReadsAfterItCouldWrite() {
    connect(first, mine);
    store.holding = true;
    store.readsLate = true;
    connect(second, mine);
    new RecordCheckpointer(second.clients, store, "n2").writeAll();
    second.turn();
    store.answer();
    second.turn();
    assertThat(second.bus.asked).containsExactly("n1 moved");
    assertThat(store.records.get(mine).home()).isEqualTo("n2");
  }

  @Test
  void shouldNotHaveANewerHomeForgetAClientForAnAnswerThatCameLate() {
    store.holding = true;
    store.readsLate = true;
    connect(first, mine).moving();
    first.turn();
    connect(second, mine);
    // Simulate the write by the second node, which got its reply first.
    store.records.put(mine, ShardsFixture.record(tcp(mine), "n2", Verdict.ALIVE));
    store.answer();
    first.turn();
    second.turn();
    assertThat(first.bus.asked).isEmpty();
    assertThat(second.holds(mine)).isTrue();
  }

  @Test
  void shouldRecordThatAClientLeftBeforeItsFormerRecordWasRead() {
    connect(first, mine);
    store.holding = true;
    store.readsLate = true;
    connect(second, mine).goodbye();
    second.turn();
    store.answer();
    second.turn();
    assertThat(second.bus.asked).containsExactly("n1 moved");
    assertThat(store.records.get(mine).verdict()).isEqualTo(Verdict.LEFT);
    assertThat(store.retired).containsExactly(mine);
  }

  @Test
  void shouldClaimAClientEvenWhenItsFormerNodeDoesNotAnswer() {
    store.records.put(mine, record(tcp(mine), "n9", Verdict.ALIVE));
    connect(first, mine);
    assertThat(first.bus.asked).containsExactly("n9 moved");
    assertThat(store.records.get(mine).home()).isEqualTo("n1");
  }

  @Test
  void shouldNotAskTheStoreAgainForAClientThatDeclaresAnotherInterval() {
    connect(first, mine);
    List<String> reads = new ArrayList<>();
    store.beforeRead = () -> reads.add(mine);
    for (int seconds = 2; seconds < 10; seconds++) {
      long interval = seconds * 1_000_000_000L;
      first.clientRouter.connect(
          new ClientSpec(mine, 0, 1, Transport.TCP, interval, false), (client, refused) -> {});
      first.turn();
      assertThat(store.records.get(mine).spec().intervalNanos()).isEqualTo(interval);
    }
    assertThat(reads).isEmpty();
  }

  @Test
  void shouldHearOfTheEndOfAConnectionThoughTheQueueIsFull() {
    Connected well = connect(first, mine);
    ClientShard shard = first.clients.ofId(mine);
    while (shard.offer((clients, now) -> {})) {
      // Fill to capacity.
    }
    well.goodbye();
    well.beat();
    while (first.verdict(mine) != Verdict.LEFT) {
      first.turn();
    }
    for (int i = 0; i < 20; i++) {
      first.turn();
    }
    assertThat(first.verdict(mine)).isEqualTo(Verdict.LEFT);
    assertThat(shard.connection(mine)).isNull();
  }

  @Test
  void shouldHearAProgramAgainThatWasGoneAndStartedOverTheSameConnection() {
    Connected watcher = connect(first, mine);
    watcher.gone("process 7 is gone");
    first.turn();
    assertThat(first.verdict(mine)).isEqualTo(Verdict.DEAD);
    watcher.beat();
    first.turn();
    assertThat(first.verdict(mine)).isEqualTo(Verdict.ALIVE);
  }

  @Test
  void shouldClaimNothingForAConnectionThatEndedMeanwhile() {
    store.holding = true;
    Connected connection = connect(first, mine);
    connection.dropped();
    first.turn();
    store.records.put(mine, record(tcp(mine), "n2", Verdict.ALIVE));
    store.answer();
    first.turn();
    assertThat(store.records.get(mine).home()).isEqualTo("n2");
  }

  @Test
  void shouldListenToTheNewestConnectionOfAClientOnly() {
    Connected old = connect(first, mine);
    Connected current = connect(first, mine);
    first.pass(Duration.ofMillis(1500));
    old.beat();
    old.closed();
    old.goodbye();
    old.dropped();
    first.turn();
    assertThat(first.told(mine)).containsExactly("UNKNOWN ALIVE");
    assertThat(silenceMillis()).isGreaterThanOrEqualTo(1500);

    current.beat();
    first.turn();
    assertThat(silenceMillis()).isZero();
    current.closed();
    first.turn();
    assertThat(first.told(mine)).containsExactly("UNKNOWN ALIVE", "ALIVE SUSPECT");
  }

  private long silenceMillis() {
    ClientShard shard = first.clients.ofId(mine);
    int row = shard.shard().rowOf(mine);
    return shard.shard().snapshot(row, first.nowNanos).silenceNanos() / 1_000_000;
  }

  @Test
  void shouldForgetADroppedConnectionWithoutAWord() {
    Connected connection = connect(first, mine);
    connection.dropped();
    first.turn();
    assertThat(first.holds(mine)).isFalse();
    assertThat(first.told(mine)).containsExactly("UNKNOWN ALIVE");
  }

  @Test
  void shouldTakeAClientBackThatBeatsAfterItWasForgotten() {
    Connected connection = connect(first, mine);
    first.takeover.forgetAll();
    first.turn();
    assertThat(first.holds(mine)).isFalse();
    store.records.clear();

    connection.beat();
    first.turn();
    assertThat(first.verdict(mine)).isEqualTo(Verdict.ALIVE);
    assertThat(store.records.get(mine).home()).isEqualTo("n1");
  }

  @Test
  void shouldJudgeByDatagramsWhenAClientChangesItsTransport() {
    Connected connection = connect(first, mine);
    int session = first.register(udp(mine));
    connection.closed();
    first.turn();
    assertThat(first.told(mine)).containsExactly("UNKNOWN ALIVE");
    assertThat(store.records.get(mine).spec().transport()).isEqualTo(Transport.UDP);
    assertThat(session).isNotZero();
  }

  @Test
  void shouldKeepTheIntervalWithinItsBounds() {
    assertThat(first.clientRouter.intervalMillis(0)).isEqualTo(1000);
    assertThat(first.clientRouter.intervalMillis(1)).isEqualTo(50);
    assertThat(first.clientRouter.intervalMillis(250_000_000)).isEqualTo(250);
    assertThat(first.clientRouter.intervalMillis(Long.MAX_VALUE)).isEqualTo(86_400_000);
  }

  @Test
  void shouldNameTheNodeThatJudgesAClientUnlessItsAddressLeadsNowhereForClients() {
    assertThat(first.clientRouter.elsewhere(mine)).isNull();
    assertThat(first.clientRouter.elsewhere(theirs))
        .isEqualTo(ShardsFixture.node("n2").tcp().toString());
    assertThat(first.with("clients.redirect", "false").elsewhere(theirs)).isNull();
  }

  @Test
  void shouldFindAClientsShardWhereverItIsAskedFrom() {
    int session = first.register(udp(mine));
    assertThat(first.clients.ofSession(session)).isSameAs(first.clients.ofId(mine));
    assertThat(first.clients.ofSlot(Slots.slotOf(mine))).isSameAs(first.clients.ofId(mine));
  }
}
