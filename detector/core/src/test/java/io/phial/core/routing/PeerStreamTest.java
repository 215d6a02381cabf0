package io.phial.core.routing;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.report.Message;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.membership.wire.StreamPacket;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PeerStreamTest {
  private static final int QUEUE_BYTES = 1 << 20;

  private record Flight(long dueNanos, End to, StreamPacket packet) {}

  private final List<Flight> flights = new ArrayList<>();
  private final List<StreamPacket> recorded = new ArrayList<>();
  private final SplittableRandom random = new SplittableRandom(1);
  private long now;
  private double lossRate;
  private double duplicateRate;
  private int delayMillisMax;
  private boolean isCut;
  private End a = new End("a", 1, 0);
  private End b = new End("b", 1, Long.MAX_VALUE - SECOND);

  private final class End implements PeerStream.Host {
    final long clockNanos;
    final PeerStream stream;
    final List<Delivery> received = new ArrayList<>();
    @Nullable String relay;
    boolean isConnectionStuck;
    int restarts;
    boolean hasLostReports;
    long epoch = 1;

    End(String id, long run, long clockNanos) {
      this.clockNanos = clockNanos;
      stream = new PeerStream(id, id.equals("a") ? "b" : "a", run, QUEUE_BYTES, this, now());
    }

    long now() {
      return now + clockNanos;
    }

    boolean offer(long number) {
      return stream.offer(
          new Delivery("", number, new Report.Beat(new Sender.Named("c"), new byte[200]), now(), 0),
          now());
    }

    List<Long> numbers() {
      return received.stream().map(Delivery::request).toList();
    }

    @Override
    public void transmit(String node, StreamPacket packet) {
      recorded.add(packet);
      boolean isDirect = node.equals(packet.to());
      if (((isCut || isConnectionStuck) && isDirect) || random.nextDouble() < lossRate) {
        return;
      }
      do {
        flights.add(
            new Flight(
                now + random.nextInt(delayMillisMax + 1) * MILLI,
                packet.to().equals("a") ? a : b,
                isDirect ? packet : packet.relayedBy(node)));
      } while (random.nextDouble() < duplicateRate);
    }

    @Override
    public void reconnect(String peer) {
      isConnectionStuck = false;
    }

    @Override
    public @Nullable String onStalled(String peer) {
      return relay;
    }

    @Override
    public void onRestarted(String peer, boolean hasDelivered, long nowNanos) {
      hasLostReports |= hasDelivered;
      restarts++;
    }

    @Override
    public void onMessage(String peer, Message message, long nowNanos) {
      received.add((Delivery) message);
    }

    @Override
    public void onMalformed() {
      throw new AssertionError("malformed message");
    }
  }

  private void pass(long millis) {
    for (long left = millis; left > 0; left -= 10) {
      now += 10 * MILLI;
      List.of(a, b).forEach(end -> end.stream.flush(end.now(), end.epoch, end.now()));
      List<Flight> due = flights.stream().filter(flight -> flight.dueNanos <= now).toList();
      flights.removeIf(flight -> flight.dueNanos <= now);
      due.forEach(flight -> flight.to.stream.onPacket(flight.packet, flight.to.now()));
    }
  }

  @Test
  void shouldSendASlowPeerOnlyItsOldestBatchesAgain() {
    a.offer(0);
    pass(1_000);
    lossRate = 1;
    LongStream.range(1, 1_000).forEach(a::offer);
    pass(500);
    recorded.clear();
    pass(1_000);
    assertThat(recordedBytes()).isBetween(1, 2 * StreamPacket.MESSAGES_BYTES_MAX);
    lossRate = 0;
    pass(2_000);
    assertThat(b.numbers()).isEqualTo(upTo(1_000));
  }

  @Test
  void shouldCollectReportsInFewBatchesWhileOneIsOverdue() {
    a.offer(0);
    pass(1_000);
    lossRate = 1;
    pass(1_500);
    recorded.clear();
    for (int i = 1; i < 200; i++) {
      a.offer(i);
      pass(10);
    }

    assertThat(recorded.stream().map(StreamPacket::batch).filter(Objects::nonNull).distinct())
        .hasSizeLessThan(20);
    lossRate = 0;
    pass(1_500);
    assertThat(b.numbers()).isEqualTo(upTo(200));
  }

  private int recordedBytes() {
    return recorded.stream()
        .map(StreamPacket::batch)
        .filter(Objects::nonNull)
        .mapToInt(batch -> batch.messages().remaining())
        .sum();
  }

  @Test
  void shouldSendNoBurstToAPeerThatHasJustCaughtUp() {
    a.offer(0);
    pass(1_000);
    lossRate = 1;
    LongStream.range(1, 4_000).forEach(a::offer);
    pass(1_500);
    StreamPacket first =
        recorded.stream()
            .filter(it -> it.batch() != null && it.batch().messages().remaining() > 1_000)
            .findFirst()
            .orElseThrow();
    b.stream.onPacket(first, b.now());
    pass(260);
    StreamPacket answer =
        recorded.stream().filter(it -> it.to().equals("a")).reduce((x, y) -> y).orElseThrow();
    recorded.clear();
    a.stream.onPacket(answer, a.now());
    assertThat(recordedBytes()).isBetween(1, 3 * StreamPacket.MESSAGES_BYTES_MAX);
  }

  private static List<Long> upTo(long end) {
    return LongStream.range(0, end).boxed().toList();
  }

  @ParameterizedTest
  @CsvSource({"0, 0, 0", "0.3, 0, 0", "0, 0.5, 0", "0.1, 0.2, 50"})
  void shouldDeliverOnceAndInOrder(double loss, double duplicates, int delayMillis) {
    lossRate = loss;
    duplicateRate = duplicates;
    delayMillisMax = delayMillis;
    for (int i = 0; i < 100; i++) {
      a.offer(i);
      b.offer(i);
      pass(30);
    }
    pass(120_000);
    assertThat(a.numbers()).isEqualTo(b.numbers()).isEqualTo(upTo(100));
    assertThat(a.restarts + b.restarts).isZero();
  }

  @Test
  void shouldTakeADetourAndReturnFromIt() {
    a.offer(0);
    pass(100);
    isCut = true;
    a.relay = "c";
    a.offer(1);
    pass(1_100);
    assertThat(b.numbers()).isEqualTo(upTo(2));
    pass(3_000);
    assertThat(a.stream.stalledNanos(a.now())).isLessThan(SECOND / 2);
    assertThat(b.stream.relay()).isEqualTo("c");
    isCut = false;
    a.offer(2);
    pass(6_000);
    assertThat(a.stream.relay()).isNull();
    assertThat(b.stream.relay()).isNull();
  }

  @Test
  void shouldNotReturnFromADetourToAConnectionThatIsStillStuck() {
    a.relay = "c";
    isCut = true;
    keepOffering(8_000);
    isCut = false;
    a.isConnectionStuck = true;
    assertThat(keepOffering(8_000)).isLessThan(SECOND / 2);
    assertThat(a.stream.relay()).isNull();
  }

  /** Returns the longest lag that the receiver has had meanwhile. */
  private long keepOffering(int millis) {
    long lagNanos = 0;
    for (int i = 0; i < millis; i += 100) {
      a.offer(i);
      pass(100);
      lagNanos = Math.max(lagNanos, b.stream.lagNanos(b.now()));
    }
    return lagNanos;
  }

  @Test
  void shouldReplaceAStuckConnectionThatCarriesOnlyAcknowledgements() {
    a.relay = "c";
    a.offer(0);
    pass(100);
    b.isConnectionStuck = true;
    pass(3_000);
    assertThat(a.stream.isLate(a.now())).isFalse();
    pass(6_000);
    assertThat(a.stream.relay()).isNull();
    pass(3_000);
    assertThat(a.stream.isIdle()).isTrue();
    assertThat(b.stream.isIdle()).isTrue();
  }

  @Test
  void shouldReplaceAStuckConnectionThatCarriesOnlyTheAnswerToAGreeting() {
    b.isConnectionStuck = true;
    a.offer(0);
    pass(1_500);
    assertThat(b.received).hasSize(1);
  }

  @Test
  void shouldShowNoDetourOnceItCarriesNothing() {
    isCut = true;
    a.relay = "c";
    a.offer(0);
    pass(3_000);
    assertThat(a.stream.relay()).isEqualTo("c");
    pass(15_000);
    isCut = false;
    pass(15_000);
    assertThat(a.stream.relay()).isNull();
    assertThat(b.stream.relay()).isNull();
  }

  @Test
  void shouldLoseNothingWithARunThatOnlyALatePacketNamed() {
    b.stream.onPacket(new StreamPacket("a", "b", null, 1, 0, 0, a.now(), 0, null), b.now());
    a = new End("a", 2, 0);
    flights.clear();
    a.offer(0);
    pass(3_000);
    assertThat(b.numbers()).containsExactly(0L);
    assertThat(b.restarts).isOne();
    assertThat(b.hasLostReports).isFalse();
  }

  @Test
  void shouldStartAgainWhenTheOtherEndDoes() {
    a.offer(0);
    b.offer(0);
    pass(100);
    b = new End("b", 2, -5);
    a.offer(1);
    pass(100);
    assertThat(a.restarts).isOne();
    a.offer(2);
    b.offer(3);
    pass(100);
    assertThat(b.numbers()).containsExactly(2L);
    assertThat(a.numbers()).containsExactly(0L, 3L);
    assertThat(a.now() - a.received.get(1).readNanos()).isBetween(0L, 150 * MILLI);
  }

  @Test
  void shouldIgnoreARecordingBeforeAndAfterARestartOfEitherEnd() {
    a.offer(0);
    pass(1_000);
    List<StreamPacket> recording =
        recorded.stream().filter(packet -> packet.to().equals("b")).toList();
    Runnable replay =
        () -> {
          recording.forEach(packet -> b.stream.onPacket(packet, b.now()));
          pass(1_000);
        };
    replay.run();
    a = new End("a", 2, 77);
    pass(1_000);
    replay.run();
    assertThat(b.numbers()).containsExactly(0L);
    b = new End("b", 2, 5);
    replay.run();
    a.offer(1);
    pass(100);
    assertThat(b.numbers()).containsExactly(1L);
  }

  @Test
  void shouldIgnoreALatePacketOfAnEarlierProcessWhoseClockWasAhead() {
    a = new End("a", 9, 0);
    a.offer(0);
    pass(1_000);
    StreamPacket late =
        recorded.stream().filter(it -> it.from().equals("a") && it.batch() != null).toList().get(0);
    a = new End("a", 2, 77);
    b = new End("b", 2, 5);
    a.offer(1);
    pass(1_000);
    b.stream.onPacket(late, b.now());
    a.offer(2);
    pass(100);
    assertThat(b.restarts).isZero();
    assertThat(b.numbers()).containsExactly(1L, 2L);
  }

  @Test
  void shouldMeetARestartedPeerThatHasFirstHeardOfAnEarlierStream() {
    b.offer(0);
    pass(1_000);
    StreamPacket late = recorded.stream().filter(it -> it.from().equals("b")).toList().get(0);
    b = new End("b", 2, 5);
    b.offer(1);
    pass(1_000);
    a = new End("a", 2, 77);
    a.stream.onPacket(late, a.now());
    flights.clear();
    pass(2_000);
    a.offer(2);
    pass(100);
    assertThat(b.numbers()).containsExactly(2L);
  }

  @ParameterizedTest
  @ValueSource(
      longs = {0, Long.MAX_VALUE, Long.MIN_VALUE, Long.MAX_VALUE - 3_000_000_000L, -3_000_000_000L})
  void shouldBracketTheTimeOfAReportOnAnyClock(long clockNanos) {
    b = new End("b", 1, clockNanos);
    delayMillisMax = 20;
    pass(1_000);
    isCut = true;
    long readNanos = b.now();
    a.offer(0);
    pass(5_000);
    isCut = false;
    pass(1_200);
    Delivery report = b.received.get(0);
    assertThat(report.readNanos() - readNanos).isBetween(0L, 50 * MILLI);
    assertThat(readNanos - report.earliestNanos()).isBetween(0L, 50 * MILLI);
  }

  @Test
  void shouldBoundItsQueueAndDeliverWhatItTook() {
    pass(100);
    isCut = true;
    int taken = 0;
    while (!a.stream.isCongested()) {
      a.offer(taken++);
    }
    while (a.offer(taken)) {
      taken++;
    }
    assertThat(taken * 200)
        .isBetween(QUEUE_BYTES / 2, QUEUE_BYTES + StreamPacket.MESSAGES_BYTES_MAX);
    pass(30_000);
    isCut = false;
    pass(1_500);
    assertThat(b.numbers()).isEqualTo(upTo(taken));
    assertThat(a.stream.isCongested()).isFalse();
  }

  @Test
  void shouldLagWhileTicksAreMissingOrFromAnotherView() {
    a.offer(0);
    pass(2_000);
    assertThat(b.stream.lagNanos(b.now())).isLessThan(300 * MILLI);
    isCut = true;
    pass(2_000);
    assertThat(b.stream.lagNanos(b.now())).isBetween(2 * SECOND, 2_300 * MILLI);
    isCut = false;
    pass(1_100);
    assertThat(b.stream.lagNanos(b.now())).isLessThan(300 * MILLI);
    b.epoch++;
    pass(2_000);
    assertThat(b.stream.lagNanos(b.now())).isGreaterThan(SECOND);
  }

  @Test
  void shouldSendNothingOnceItIsIdle() {
    a.offer(0);
    pass(11_000);
    recorded.clear();
    pass(60_000);
    assertThat(recorded).isEmpty();
    assertThat(List.of(a, b))
        .allMatch(end -> end.stream.isIdle() && end.stream.lagNanos(end.now()) == 0);
    a.offer(1);
    pass(10);
    assertThat(b.numbers()).isEqualTo(upTo(2));
  }
}
