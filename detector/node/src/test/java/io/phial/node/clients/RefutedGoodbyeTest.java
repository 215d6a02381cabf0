package io.phial.node.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Transport;
import io.phial.core.registry.Verdict;
import io.phial.node.access.BeatSink;
import io.phial.node.cluster.RecordingStore;
import io.phial.node.events.VerdictEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests clients that beat although a goodbye was received for their id. */
class RefutedGoodbyeTest {
  private static final String ID = "pump";
  private final RecordingStore store = new RecordingStore();
  private final ShardsFixture node = new ShardsFixture("n1", store);
  private final SessionlessBeats http =
      new SessionlessBeats(node.clients, node.slotOwners, node.clientRouter);

  @BeforeEach
  void start() {
    node.adopt(ShardsFixture.view("n1"));
  }

  private static ClientSpec life(Transport transport, long incarnation) {
    return new ClientSpec(ID, 0, incarnation, transport, 1_000_000_000L, false);
  }

  private BeatSink.Connected connect(long incarnation) {
    BeatSink.Connected connection =
        node.clientRouter.connect(life(Transport.TCP, incarnation), (spec, refusal) -> {});
    node.turn();
    return connection;
  }

  private void expect(Verdict verdict) {
    node.turn();
    assertThat(node.verdict(ID)).isEqualTo(verdict);
  }

  private void expectRefutedBy(Runnable beat) {
    http.goodbye(ID);
    expect(Verdict.LEFT);
    beat.run();
    expect(Verdict.ALIVE);
    node.pass(Duration.ofSeconds(40));
    expect(Verdict.DEAD);
  }

  @Test
  void shouldWatchAConnectedClientWhoseClockWentBack() {
    connect(900).goodbye();
    BeatSink.Connected rebooted = connect(5);
    expect(Verdict.ALIVE);
    rebooted.gone("");
    expect(Verdict.DEAD);
    connect(4);
    expect(Verdict.ALIVE);
  }

  @Test
  void shouldWatchAnHttpClientWhoseClockWentBack() {
    http.beat(life(Transport.UDP, 900), "http", new byte[0]);
    expectRefutedBy(() -> http.beat(life(Transport.UDP, 5), "http", new byte[0]));
  }

  @Test
  void shouldBelieveTheNextBeatOfAConnection() {
    BeatSink.Connected connection = connect(1);
    expectRefutedBy(connection::beat);
    expectRefutedBy(() -> connection.silent(1000));
  }

  @Test
  void shouldBelieveTheNextDatagram() {
    int session = node.register(life(Transport.UDP, 1));
    expectRefutedBy(() -> node.datagramBeat(session, 1));
    expectRefutedBy(() -> node.datagramWord(session, 2, "ok"));
    expectRefutedBy(() -> node.datagramSilence(session, 3, 1000));
  }

  @Test
  void shouldAskForANewSessionWhenABeatAfterATakeoverMayBeAReplay() {
    int session = node.register(life(Transport.UDP, 1));
    http.goodbye(ID);
    node.turn();
    ShardsFixture next = new ShardsFixture("n2", store);
    next.adopt(ShardsFixture.view("n2"));
    next.datagramBeat(session, 1);
    next.turn();
    assertThat(next.verdict(ID)).isEqualTo(Verdict.LEFT);
    assertThat(next.datagramBeat(session, 2)).isFalse();
    next.datagramBeat(next.register(life(Transport.UDP, 1)), 1);
    next.turn();
    assertThat(next.verdict(ID)).isEqualTo(Verdict.ALIVE);
  }

  @Test
  void shouldRefuteAGoodbyeAtAnotherNodeOnlyAfterABeat() {
    BeatSink.Connected connection = connect(2);
    List<VerdictEvent> refuted = new ArrayList<>();
    VerdictEvent left =
        new VerdictEvent(1, VerdictEvent.Kind.CLIENT, ID, "ALIVE", "LEFT", "said goodbye", 0, 1);
    node.clientRouter.claims().onDoubt("n2", left, refuted::add);
    node.pass(Duration.ofSeconds(1));
    connection.beat();
    node.pass(Duration.ofSeconds(1));
    assertThat(refuted).extracting(VerdictEvent::to).containsExactly("ALIVE");
    connection.beat();
    node.clientRouter.claims().onDoubt("n2", left, refuted::add);
    node.pass(Duration.ofSeconds(2));
    assertThat(refuted).hasSize(1);
  }

  private void leftElsewhere(long incarnation, Duration ago) {
    long at = System.currentTimeMillis() - ago.toMillis();
    VerdictEvent left =
        new VerdictEvent(at, VerdictEvent.Kind.CLIENT, ID, "ALIVE", "LEFT", "bye", 0, incarnation);
    node.clientRouter.claims().onDoubt("n2", left, refuted -> {});
    node.pass(Duration.ofSeconds(40));
  }

  @Test
  void shouldReportACrashDespiteALateGoodbyeWithAHigherIncarnation() {
    connect(5).closed();
    leftElsewhere(900, Duration.ofSeconds(10));
    assertThat(node.told(ID)).endsWith("SUSPECT DEAD");
  }

  @Test
  void shouldRetireAJobAfterAGoodbyeWithALowerIncarnation() {
    ClientSpec job = life(Transport.TCP, 900).withGrace(Duration.ofHours(1).toNanos());
    node.clientRouter.connect(job, (spec, refusal) -> {}).closed();
    node.pass(Duration.ofMinutes(1));
    expect(Verdict.ALIVE);
    leftElsewhere(5, Duration.ZERO);
    assertThat(node.holds(ID)).isFalse();
  }

  private List<VerdictEvent> refutationsOfGoodbye() {
    List<VerdictEvent> refuted = new ArrayList<>();
    VerdictEvent left =
        new VerdictEvent(1, VerdictEvent.Kind.CLIENT, ID, "ALIVE", "LEFT", "bye", 0, 1);
    node.clientRouter.claims().onDoubt("n2", left, refuted::add);
    node.turn();
    assertThat(refuted).isEmpty();
    return refuted;
  }

  @Test
  void shouldRefuteAGoodbyeAtAnotherNodeOnceWithTheNextSignOfLife() {
    BeatSink.Connected connection = connect(2);
    List<Runnable> signs =
        List.of(
            connection::beat,
            () -> http.beat(life(Transport.UDP, 2), "http", new byte[0]),
            () -> connection.keeps(2000),
            () -> connection.silent(1000),
            () -> connect(2));
    for (Runnable sign : signs) {
      List<VerdictEvent> refuted = refutationsOfGoodbye();
      sign.run();
      sign.run();
      node.turn();
      assertThat(refuted).extracting(VerdictEvent::to).containsExactly("ALIVE");
    }
  }

  @Test
  void shouldRefuteAGoodbyeAtAnotherNodeAfterAnAnnouncedSilence() {
    BeatSink.Connected connection = connect(2);
    connection.silent(30_000);
    List<VerdictEvent> refuted = refutationsOfGoodbye();
    node.pass(Duration.ofSeconds(20));
    assertThat(refuted).isEmpty();
    connection.beat();
    node.turn();
    assertThat(refuted).hasSize(1);
  }

  @Test
  void shouldNotRefuteAGoodbyeThatANewerVerdictReplaced() {
    BeatSink.Connected connection = connect(2);
    List<VerdictEvent> refuted = refutationsOfGoodbye();
    connection.beat();
    connection.goodbye();
    expect(Verdict.LEFT);
    assertThat(refuted).isEmpty();
  }

  @Test
  void shouldReportACrashDespiteAnEarlierGoodbyeWithoutAnIncarnation() {
    for (long incarnation : new long[] {0, 5}) {
      connect(incarnation).closed();
      leftElsewhere(0, Duration.ofSeconds(10));
      assertThat(node.told(ID)).endsWith("SUSPECT DEAD");
    }
  }

  @Test
  void shouldAcceptALaterGoodbyeWithoutAnIncarnation() {
    connect(0).moving();
    leftElsewhere(0, Duration.ofMinutes(-1));
    assertThat(node.told(ID)).containsExactly("UNKNOWN ALIVE");
  }
}
