package io.phial.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.SessionMasterSecret;
import io.phial.protocol.SessionTickets;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class UdpProtocolTest {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;
  private static final SessionMasterSecret SECRET = SessionMasterSecret.of(new byte[16]);
  private static final int SESSION = 77;

  private record Sent(int node, byte[] data) {}

  private static final class Outbox implements DrivenClient.Network {
    final ArrayDeque<Sent> sent = new ArrayDeque<>();
    final Set<Integer> refreshed = new HashSet<>();

    @Override
    public void send(int node, byte[] data) {
      sent.add(new Sent(node, data));
    }

    @Override
    public boolean isKnown(int node) {
      return true;
    }

    @Override
    public void refresh(int node) {
      refreshed.add(node);
    }
  }

  private final Recorder recorder = new Recorder();
  private final Outbox outbox = new Outbox();
  // Start just before the clock wraps, where comparing instants directly would fail.
  private long now = Long.MAX_VALUE - SECOND;
  private UdpProtocol protocol;

  @BeforeEach
  void start() {
    protocol = protocol(1);
    protocol.start(now);
  }

  private UdpProtocol protocol(long seed) {
    return protocol(seed, 1);
  }

  private UdpProtocol protocol(long seed, int answerEvery) {
    return protocol(seed, answerEvery, 3);
  }

  private UdpProtocol protocol(long seed, int answerEvery, int size) {
    List<Endpoint> nodes =
        IntStream.rangeClosed(1, size).mapToObj(port -> new Endpoint("127.0.0.1", port)).toList();
    return new UdpProtocol(
        TestOptions.with(
            TestOptions.of("a", nodes, Transport.UDP, SECOND, 5),
            false,
            ClientTraits.NONE,
            SECOND,
            answerEvery),
        recorder,
        new SplittableRandom(seed),
        outbox);
  }

  @Test
  void shouldRegisterThroughAChallenge() {
    RegistrationMessage.Hello first = nextHello(0);
    assertThat(first.cookie()).isZero();
    assertThat(first.id()).isEqualTo("a");
    assertThat(first.incarnation()).isEqualTo(5);
    assertThat(first.intervalMillis()).isEqualTo(1_000);

    receive(0, new RegistrationMessage.Challenge(first.nonce(), 99).encode());
    RegistrationMessage.Hello second = nextHello(0);
    assertThat(second).isEqualTo(first.withCookie(99));

    welcome(0, second, SESSION, 2_000);
    assertThat(recorder.drain()).containsExactly("registered 1 2000");
    assertThat(protocol.status().registered()).isTrue();
  }

  @Test
  void shouldIgnoreAnswersToSomebodyElse() {
    RegistrationMessage.Hello hello = nextHello(0);
    receive(0, new RegistrationMessage.Challenge(hello.nonce() + 1, 99).encode());
    receive(
        0, new RegistrationMessage.Welcome(hello.nonce() + 1, 4, SECRET.keyOf(4), 1_000).encode());
    assertThat(outbox.sent).isEmpty();
    assertThat(recorder.drain()).isEmpty();
  }

  @Test
  void shouldTryTheNextNodeAndPauseAfterARound() {
    nextHello(0);
    passTime();
    nextHello(1);
    passTime();
    nextHello(2);
    passTime();
    assertThat(outbox.sent).isEmpty();
    assertThat(recorder.drain()).containsExactly("silent 1 1", "silent 2 2", "silent 3 3");
    long before = now;
    passTime();
    assertThat(now - before).isBetween(1L, 250 * MILLI);
    nextHello(0);
  }

  @Test
  void shouldTakeAWelcomeThatComesLate() {
    RegistrationMessage.Hello hello = nextHello(0);
    passTime();
    nextHello(1);
    welcome(0, hello, SESSION, 1_000);
    assertThat(recorder.drain()).containsExactly("silent 1 1", "registered 1 1000");
  }

  @Test
  void shouldAskWhoIsThereSomeTimesAndThenTheNextWithTheSameCookie() {
    receive(0, new RegistrationMessage.Challenge(nextHello(0).nonce(), 99).encode());
    nextHello(0);
    long before = now;
    // The welcome is lost. The node counts each further hello as a beat.
    for (int i = 0; i < 4; i++) {
      passTime();
      assertThat(nextHello(0).cookie()).isEqualTo(99);
    }
    assertThat(now - before).isLessThanOrEqualTo(SECOND);
    for (int node : List.of(0, 1, 1)) {
      before = now;
      passTime();
      assertThat(nextHello(node).cookie()).isEqualTo(99);
      assertThat(now - before).isEqualTo(SECOND / 2);
    }
  }

  @Test
  void shouldPauseWhenRefused() {
    RegistrationMessage.Hello hello = nextHello(0);
    receive(0, new RegistrationMessage.Refused(hello.nonce(), 5_000, "full").encode());
    assertThat(recorder.drain()).containsExactly("refused 1 full 5000");
    long before = now;
    passTime();
    assertThat(now - before).isBetween(5 * SECOND, 5 * SECOND + 250 * MILLI);
    nextHello(1);
  }

  /** The owner may have listed the client, which cannot beat until it has a session. */
  @Test
  void shouldPauseBrieflyAfterANodeHasGivenUpOnTheOwner() {
    refuse(RegistrationMessage.Refused.NOT_REACHED);

    assertThat(longestPauseWhileBusy()).isLessThanOrEqualTo(2_500 * MILLI);
  }

  @Test
  void shouldPauseBrieflyAfterAWelcomeMayHaveBeenLost() {
    receive(0, new RegistrationMessage.Challenge(nextHello(0).nonce(), 99).encode());
    for (int i = 0; i < 4; i++) {
      passTime();
    }

    assertThat(longestPauseWhileBusy()).isLessThanOrEqualTo(2_500 * MILLI);
  }

  @Test
  void shouldPauseLongIfItWasOnlyEverRefused() {
    assertThat(longestPauseWhileBusy()).isBetween(5 * SECOND, 11 * SECOND);
  }

  private long longestPauseWhileBusy() {
    long longest = 0;
    for (int i = 0; i < 30; i++) {
      longest = Math.max(longest, refuse("busy"));
    }
    return longest;
  }

  /** Refuses the last hello, and returns the pause before the next one. */
  private long refuse(String reason) {
    Sent last = outbox.sent.getLast();
    long nonce = RegistrationMessage.decode(last.data, last.data.length).nonce();
    receive(last.node, new RegistrationMessage.Refused(nonce, 500, reason).encode());
    long before = now;
    passTime();
    return now - before;
  }

  @Test
  void shouldBeatOnScheduleFromARandomPhase() {
    register();
    long registered = now;
    passTime();
    int counter = nextBeat(0);
    assertThat(counter).isEqualTo(1);
    assertThat(now - registered).isBetween(1L, SECOND);
    long first = now;
    for (int i = 2; i < 10; i++) {
      now += 3 * MILLI;
      ack(0, i - 1, 0, 0);
      passTime();
      assertThat(nextBeat(0)).isEqualTo(i);
      assertThat(now - first).isEqualTo((i - 1) * SECOND);
    }
    assertThat(recorder.drain()).hasSize(8).allMatch(line -> line.equals("acknowledged 1 3"));
    assertThat(protocol.status().acknowledged()).isEqualTo(8);
  }

  @Test
  void shouldRepeatAnUnacknowledgedBeatToTheNextNode() {
    register();
    passTime();
    int counter = nextBeat(0);
    passTime();
    assertThat(nextBeat(1)).isEqualTo(counter);
    assertThat(recorder.drain()).containsExactly("silent 1 1");
    ack(1, counter, 0, 0);
    assertThat(recorder.drain()).containsExactly("acknowledged 2 500");
  }

  @Test
  void shouldAskForAnAnswerNowAndThen() {
    outbox.sent.clear();
    protocol = protocol(1, 3);
    protocol.start(now);
    register();
    for (int counter = 1; counter < 10; counter++) {
      passTime();
      byte[] data = outbox.sent.element().data;
      if (counter % 3 == 1) {
        assertThat(nextBeat(0)).isEqualTo(counter);
        ack(0, counter, 0, 0);
      } else {
        assertThat(BeatCodec.isQuietBeat(SECRET.keyOf(SESSION), data)).isTrue();
        outbox.sent.remove();
      }
    }
    assertThat(recorder.drain()).hasSize(3).allMatch(line -> line.startsWith("acknowledged 1"));
    // Updates arrive unrequested. After a missing ack, the next beat requests one.
    ack(0, 9, 0, 2_000);
    assertThat(protocol.status().interval().toMillis()).isEqualTo(2_000);
    passUntilBeat(0, SESSION, 10);
    passUntilBeat(1, SESSION, 10);
    passUntilBeat(0, SESSION, 11);
  }

  @Test
  void shouldMoveOnAfterTwoUnacknowledgedBeats() {
    register();
    beatWithoutAck();
    ack(1, 1, 0, 0);
    recorder.drain();
    passUntilBeat(0);
    passTime();
    assertThat(recorder.drain()).containsExactly("silent 1 2", "redirected 1 2");
    nextBeat(1);
    passUntilBeat(1);
    assertThat(protocol.status().node().port()).isEqualTo(2);
  }

  @Test
  void shouldOfferEachBeatToTheNodeThatAnsweredLastWhileNoOtherAnswers() {
    outbox.sent.clear();
    protocol = protocol(1, 1, 5);
    protocol.start(now);
    register();
    while (protocol.status().beats() < 8) {
      passTime();
    }
    assertThat(outbox.sent)
        .extracting(Sent::node)
        .containsExactly(0, 1, 0, 1, 0, 2, 0, 2, 0, 3, 0, 3, 0, 4, 0);

    outbox.sent.clear();
    ack(0, 8, 0, 0);
    passUntilBeat(0);
  }

  @Test
  void shouldStayWithTheFirstNodeThatAnswersAfterTwoHaveFailed() {
    register();
    beatUnanswered(3);
    passUntilBeat(2);
    ack(2, 3, 0, 0);
    passUntilBeat(2);
  }

  @Test
  void shouldMoveOnAtOnceIfTheTimeoutSpannedTwoBeats() {
    register();
    passTime();
    int slow = nextBeat(0);
    now += 450_000_000; // The next timeout is three times as long.
    ack(0, slow, 0, 0);
    passUntilBeat(0);
    passUntilBeat(0);
    passUntilBeat(1); // the retry
    passUntilBeat(1);
  }

  @Test
  void shouldRegisterAgainWhenTold() {
    register();
    passTime();
    ack(0, nextBeat(0), BeatCodec.REGISTER_AGAIN, 0);
    RegistrationMessage.Hello hello = nextHello(0);
    assertThat(hello.incarnation()).isEqualTo(5);
    assertThat(protocol.status().registered()).isFalse();
    welcome(0, hello, SESSION + 1, 1_000);
    passUntilBeat(0, SESSION + 1, 1);
  }

  @Test
  void shouldGoOnCountingInTheSameSession() {
    register();
    passTime();
    ack(0, nextBeat(0), BeatCodec.REGISTER_AGAIN, 0);
    welcome(0, nextHello(0), SESSION, 1_000);
    passUntilBeat(0, SESSION, 2);
  }

  @Test
  void shouldOnlyBeatAndResolveNamesWhenNothingAnswers() {
    register();
    beatUnanswered(15);
    outbox.refreshed.clear();
    beatUnanswered(10);
    assertThat(outbox.refreshed).containsExactlyInAnyOrder(0, 1, 2);
  }

  @Test
  void shouldReportLostContactAndItsReturnWithoutRegistering() {
    register();
    Sent last = beatUnanswered(15);
    assertThat(protocol.status().registered()).isFalse();
    recorder.drain();

    ack(last.node, BeatCodec.counter(last.data), 0, 0);

    assertThat(protocol.status())
        .returns(true, ConnectionStatus::registered)
        .returns("", ConnectionStatus::problem)
        .returns(1L, ConnectionStatus::registrations);
    assertThat(recorder.drain()).contains("registered " + (last.node + 1) + " 1000");
    assertThat(outbox.sent).isEmpty();
  }

  @Test
  void shouldRegisterWhenTheFirstAckAfterAnOutageAsksForIt() {
    register();
    Sent last = beatUnanswered(15);
    recorder.drain();
    ack(last.node, BeatCodec.counter(last.data), BeatCodec.REGISTER_AGAIN, 0);
    ack(last.node, BeatCodec.counter(last.data) - 1, 0, 0);
    assertThat(nextHello(protocol.node())).isNotNull();
    assertThat(protocol.status().registered()).isFalse();
    assertThat(recorder.drain()).noneMatch(call -> call.startsWith("registered"));
  }

  @Test
  void shouldRegisterWhenADistantNodeRejectsAnEarlierBeat() {
    register();
    Sent earlier = beatUnanswered(1);
    beatUnanswered(2);
    receive(earlier.node, SessionTickets.request(earlier.data));
    assertThat(nextHello(protocol.node())).isNotNull();
  }

  @Test
  void shouldRegisterWhenItsCounterHasNearlyLappedTheNodes() {
    register();
    Sent last = beatUnanswered(62_000);
    ack(last.node, BeatCodec.counter(last.data), 0, 0);
    assertThat(nextHello(protocol.node())).isNotNull();
  }

  /** Checks that the client sends nothing but beats, and returns the last one. */
  private Sent beatUnanswered(int beats) {
    long total = protocol.status().beats() + beats;
    while (protocol.status().beats() < total) {
      passTime();
    }
    Sent last = outbox.sent.getLast();
    while (!outbox.sent.isEmpty()) {
      nextBeat(outbox.sent.element().node);
    }
    return last;
  }

  /** After four beats the client follows the interval in acks. */
  private void beatFourTimes() {
    for (int beat = 0; beat < 4; beat++) {
      passTime();
      ack(0, nextBeat(0), 0, 0);
    }
  }

  @Test
  void shouldFindItsOwnerWithCopiesOfABeat() {
    register();
    passTime();
    int beat = nextBeat(0);
    ack(0, beat, BeatCodec.NOT_OWNER, 0);
    assertThat(nextBeat(1)).isEqualTo(beat);
    ack(1, beat, BeatCodec.NOT_OWNER, 0);
    assertThat(nextBeat(2)).isEqualTo(beat);
    ack(2, beat, 0, 0);
    passTime();

    assertThat(nextBeat(2)).isNotEqualTo(beat);
    assertThat(protocol.status().acknowledged()).isOne();
  }

  @Test
  void shouldStayAndSoonRestIfItsOwnerDoesNotAnswer() {
    register();
    int copies = 0;
    for (int i = 0; i < 20; i++) {
      passTime();
      ack(0, nextBeat(0), BeatCodec.NOT_OWNER, 0);
      copies += outbox.sent.size();
      outbox.sent.clear();
    }

    assertThat(copies).isEqualTo(6);
    assertThat(recorder.drain()).noneMatch(line -> line.matches("(silent|redirected).*"));
  }

  @Test
  void shouldFollowTheHintsOfAcks() {
    register();
    beatFourTimes();
    passTime();
    ack(0, nextBeat(0), BeatCodec.GO_ELSEWHERE, 2_000);
    assertThat(recorder.drain()).contains("redirected 1 2");
    assertThat(protocol.status().interval().toMillis()).isEqualTo(2_000);
    passUntilBeat(1);
    long before = now;
    ack(1, 6, 0, 2_000);
    passTime();
    nextBeat(1);
    assertThat(now - before).isEqualTo(2 * SECOND);
  }

  @Test
  void shouldSpreadClientsThatAreToldAnotherIntervalTogether() {
    int[] beatsInTenth = new int[10];
    for (int client = 0; client < 10_000; client++) {
      outbox.sent.clear();
      protocol = protocol(client);
      protocol.start(now);
      register();
      beatFourTimes();
      passTime();
      ack(0, nextBeat(0), 0, 10_000);
      long wait = protocol.wakeAtNanos() - now;
      assertThat(wait).isBetween(1L, 10 * SECOND);
      beatsInTenth[(int) ((wait - 1) / SECOND)]++;
      recorder.drain();
    }
    for (int beats : beatsInTenth) {
      assertThat(beats).as("1,000 with a deviation of 30").isBetween(800, 1_200);
    }
  }

  @Test
  void shouldBeatAsItDeclaredFromTheMomentItIsInTheForeground() {
    welcome(0, nextHello(0), SESSION, 30_000);
    protocol.background(false, now);
    // The reply is lost, but the node still expects one beat per second.
    assertThat(untilBeat()).isLessThanOrEqualTo(SECOND);
  }

  @Test
  void shouldBeatAsBeforeFromTheMomentItIsBackInTheForeground() {
    ProtocolOptions leaving =
        TestOptions.leavingInterval(
            TestOptions.of("a", List.of(new Endpoint("127.0.0.1", 1)), Transport.UDP, SECOND, 5));
    outbox.sent.clear();
    protocol = new UdpProtocol(leaving, recorder, new SplittableRandom(1), outbox);
    protocol.start(now);
    welcome(0, nextHello(0), SESSION, 800);
    protocol.background(true, now);
    welcome(0, nextHello(0), SESSION, 30_000);
    protocol.background(false, now);
    // The reply is lost, but the node still expects the interval it chose.
    assertThat(untilBeat()).isLessThanOrEqualTo(800 * SECOND / 1_000);
  }

  private long untilBeat() {
    long before = now;
    while (outbox.sent.stream().noneMatch(sent -> sent.data.length == 10)) {
      passTime();
    }
    return now - before;
  }

  @Test
  void shouldNotSendABurstAfterAStall() {
    register();
    now += 100 * SECOND;
    protocol.onWake(now);
    protocol.onWake(now);
    protocol.onWake(now);
    assertThat(outbox.sent.stream().filter(sent -> sent.data.length == 10)).hasSize(1);
  }

  @Test
  void shouldIgnoreForgedAndRepeatedAcks() {
    register();
    passTime();
    int counter = nextBeat(0);
    byte[] forged = BeatCodec.ack(SECRET.keyOf(1), SESSION, counter, 0, 0);
    receive(0, forged);
    assertThat(recorder.drain()).isEmpty();
    ack(0, counter, 0, 0);
    ack(0, counter, 0, 0);
    assertThat(recorder.drain()).hasSize(1);
  }

  @Test
  void shouldSayGoodbyeAtEachNodeForTenSeconds() {
    register();
    passTime();
    ack(0, nextBeat(0), 0, 0);
    protocol.goodbye(now);
    long begun = now;
    for (int attempt = 0; now - begun < 10 * SECOND; attempt++) {
      Sent sent = outbox.sent.remove();
      assertThat(sent.node).isEqualTo(attempt % 3);
      assertThat(BeatCodec.kindOf(sent.data, sent.data.length)).isEqualTo(BeatCodec.Kind.GOODBYE);
      assertThat(BeatCodec.counter(sent.data)).isEqualTo(2);
      assertThat(protocol.isDone()).isFalse();
      passTime();
    }
    assertThat(protocol.isDone()).isTrue();
    assertThat(recorder.drain()).endsWith("unconfirmed goodbye");
  }

  @Test
  void shouldNotHoldUpAShutdownWhenItHasLostContact() {
    register();
    now += 11 * SECOND;
    long begun = now;
    protocol.goodbye(now);
    while (!protocol.isDone()) {
      passTime();
    }
    assertThat(now - begun).isEqualTo(SECOND);
  }

  @Test
  void shouldStopUnconfirmedWhenTheOwnerDoesNotKnowTheSession() {
    register();
    protocol.goodbye(now);
    ack(0, 1, BeatCodec.REGISTER_AGAIN, 0);
    assertThat(protocol.isDone()).isTrue();
    assertThat(recorder.drain()).containsExactly("unconfirmed goodbye");
  }

  @Test
  void shouldBeDoneWhenItsGoodbyeIsAcknowledged() {
    register();
    protocol.goodbye(now);
    ack(0, 1, 0, 0);
    assertThat(protocol.isDone()).isTrue();
  }

  @Test
  void shouldBeDoneAtOnceWhenNobodyKnowsIt() {
    protocol.goodbye(now);
    assertThat(protocol.isDone()).isTrue();
  }

  @Test
  void shouldSayGoodbyeWhenItIsRegisteredMeanwhile() {
    RegistrationMessage.Hello hello = provenHello();
    protocol.goodbye(now);
    assertThat(protocol.isDone()).as("a node may be registering it").isFalse();
    welcome(0, hello, SESSION, 1_000);
    Sent sent = outbox.sent.remove();
    assertThat(BeatCodec.kindOf(sent.data, sent.data.length)).isEqualTo(BeatCodec.Kind.GOODBYE);
    assertThat(BeatCodec.session(sent.data)).isEqualTo(SESSION);
    ack(0, 1, 0, 0);
    assertThat(protocol.isDone()).isTrue();
    assertThat(recorder.drain()).isEmpty();
  }

  @Test
  void shouldNotWaitForeverToBeRegistered() {
    RegistrationMessage.Hello hello = provenHello();
    protocol.goodbye(now);
    receive(0, new RegistrationMessage.Challenge(hello.nonce(), 98).encode());
    assertThat(outbox.sent).as("no registration after the end").isEmpty();
    passTime();
    assertThat(protocol.isDone()).isTrue();
  }

  private RegistrationMessage.Hello provenHello() {
    receive(0, new RegistrationMessage.Challenge(nextHello(0).nonce(), 99).encode());
    return nextHello(0);
  }

  @Property(tries = 300, seed = "43")
  void shouldSurviveRandomDatagrams(@ForAll @Size(max = 30) List<byte[]> noise, @ForAll long seed) {
    UdpProtocol other = protocol(seed);
    other.start(now);
    for (byte[] data : noise) {
      other.onDatagram(0, data, data.length, now);
      now += Math.max(1, other.wakeAtNanos() - now);
      other.onWake(now);
    }
    assertThat(other.status().registered()).isFalse();
    assertThat(other.isDone()).isFalse();
  }

  private void register() {
    welcome(0, nextHello(0), SESSION, 1_000);
    recorder.drain();
  }

  private void welcome(int node, RegistrationMessage.Hello hello, int session, int intervalMillis) {
    receive(
        node,
        new RegistrationMessage.Welcome(
                hello.nonce(), session, SECRET.keyOf(session), intervalMillis)
            .encode());
  }

  private void beatWithoutAck() {
    passTime();
    nextBeat(0);
    passTime();
    nextBeat(1);
  }

  private void passUntilBeat(int node) {
    while (outbox.sent.isEmpty()) {
      passTime();
    }
    nextBeat(node);
  }

  private void passUntilBeat(int node, int session, int counter) {
    while (outbox.sent.isEmpty()) {
      passTime();
    }
    assertThat(BeatCodec.session(outbox.sent.element().data)).isEqualTo(session);
    assertThat(nextBeat(node)).isEqualTo(counter);
  }

  /** Moves the time to the next wake-up. */
  private void passTime() {
    assertThat(protocol.wakeAtNanos() - now).isPositive();
    now = protocol.wakeAtNanos();
    protocol.onWake(now);
  }

  private void receive(int node, byte[] data) {
    protocol.onDatagram(node, data, data.length, now);
  }

  private void ack(int node, int counter, int flags, int intervalMillis) {
    receive(node, BeatCodec.ack(SECRET.keyOf(SESSION), SESSION, counter, flags, intervalMillis));
  }

  private RegistrationMessage.Hello nextHello(int node) {
    Sent sent = outbox.sent.remove();
    assertThat(sent.node).isEqualTo(node);
    return (RegistrationMessage.Hello) RegistrationMessage.decode(sent.data, sent.data.length);
  }

  private int nextBeat(int node) {
    Sent sent = outbox.sent.remove();
    assertThat(sent.node).isEqualTo(node);
    BeatCodec.Kind kind = BeatCodec.kindOf(sent.data, sent.data.length);
    assertThat(kind).isEqualTo(BeatCodec.Kind.BEAT);
    var key = SECRET.keyOf(BeatCodec.session(sent.data));
    assertThat(BeatCodec.isAuthentic(kind, key, sent.data, sent.data.length)).isTrue();
    return BeatCodec.counter(sent.data);
  }
}
