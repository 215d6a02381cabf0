package io.phial.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.client.DurableReport.Kind;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class TcpProtocolTest {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;

  private final Recorder recorder = new Recorder();
  private final List<String> done = new ArrayList<>();
  private long now = Long.MAX_VALUE - SECOND;
  private TcpProtocol protocol;
  private List<Endpoint> nodes =
      List.of(new Endpoint("127.0.0.1", 1), new Endpoint("127.0.0.1", 2));

  @BeforeEach
  void start() {
    protocol = protocol(1);
    protocol.start(now);
  }

  private TcpProtocol protocol(long seed) {
    return protocol(seed, false);
  }

  private TcpProtocol protocol(long seed, boolean manual) {

    TcpActions outbox =
        new TcpActions() {
          @Override
          public void connect(int node) {
            done.add("connect " + node);
          }

          @Override
          public void learn(Endpoint node) {
            done.add("learn " + node);
          }

          @Override
          public String network() {
            return "test-" + seed;
          }

          @Override
          public void write(byte[] bytes) {
            done.add(new String(bytes, StandardCharsets.US_ASCII).trim());
          }

          @Override
          public void disconnect() {
            done.add("disconnect");
          }
        };
    ProtocolOptions usual = TestOptions.of("a", nodes, Transport.TCP, SECOND, 5);
    return new TcpProtocol(
        TestOptions.with(usual, manual, usual.traits(), usual.backgroundNanosMax(), 1),
        recorder,
        new SplittableRandom(seed),
        outbox);
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "false, true"})
  void shouldRetryItsOnlyAddressQuicklyAndThenBackOff(boolean isRefused, boolean wasRedirected) {
    nodes = nodes.subList(0, 1);
    protocol = protocol(1);
    protocol.start(now);
    protocol.onConnected(now);
    bytes(wasRedirected ? "ACK\nMOVED 10.0.0.9:7\n" : "ACK\n");
    protocol.onDisconnected("closed", now);
    assertThat(connectsWithin(4 * SECOND, isRefused)).isGreaterThanOrEqualTo(6);
    assertThat(connectsWithin(60 * SECOND, isRefused)).isLessThan(80);
  }

  private long connectsWithin(long nanos, boolean isRefused) {
    drain();
    for (long end = now + nanos; now - end < 0; now += 10 * MILLI) {
      protocol.onWake(now);
      if (isRefused) {
        protocol.onDisconnected("refused", now);
      }
    }
    return drain().stream().filter("connect 0"::equals).count();
  }

  @Test
  void shouldNameItselfInItsFirstLine() {
    protocol.onConnected(now);
    assertThat(drain())
        .containsExactly(
            "connect 0", "HEARTBEAT a interval=1000ms incarnation=5 can=moved,interval");
    assertThat(protocol.status().registered()).isFalse();
    bytes("AC");
    bytes("K\n");
    assertThat(recorder.drain()).containsExactly("registered 1 1000", "acknowledged 1 0");
  }

  @Test
  void shouldFollowTheOwnerToANodeThatNobodyConfigured() {
    protocol.onConnected(now);
    bytes("ACK\nMOVED 10.0.0.9:7\n");
    assertThat(drain()).endsWith("learn 10.0.0.9:7", "disconnect");
    assertThat(recorder.drain()).endsWith("redirected 1 7");
    now += SECOND;
    protocol.onWake(now);
    assertThat(drain()).containsExactly("connect 2");
  }

  @Test
  void shouldFollowTheNextHintToAnotherNodeThatNobodyConfigured() {
    protocol.onConnected(now);
    bytes("ACK\nMOVED 10.0.0.9:7\n");
    now += 11 * SECOND;
    protocol.onWake(now);
    protocol.onConnected(now);
    drain();
    bytes("ACK\nMOVED 10.0.0.8:8\n");
    assertThat(drain()).containsExactly("learn 10.0.0.8:8", "disconnect");
    assertThat(recorder.drain()).endsWith("redirected 7 8");
    now += SECOND;
    protocol.onWake(now);
    assertThat(drain()).containsExactly("connect 2");
  }

  @Test
  void shouldBeatFurtherApartInTheBackgroundAndSayIt() {
    protocol = protocol(99);
    protocol.start(now);
    protocol.onConnected(now);
    bytes("ACK\n");
    drain();
    protocol.background(true, now);
    List<String> declared = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      now = protocol.wakeAtNanos();
      protocol.onWake(now);
      bytes("ACK\n");
      declared.addAll(drain());
    }
    assertThat(declared)
        .contains("HEARTBEAT", "HEARTBEAT interval=30875ms mode=background")
        .doesNotContain("disconnect");
    long slow = protocol.status().interval().toMillis();
    assertThat(slow).isGreaterThan(60_000);
    protocol.background(false, now);
    protocol.onWake(now);
    assertThat(drain()).containsExactly("HEARTBEAT interval=1000ms mode=foreground");
    assertThat(protocol.status().interval().toMillis()).isEqualTo(1_000);
  }

  @Test
  void shouldLearnFromAProxyThatEndsIdleConnections() {
    protocol = protocol(98);
    protocol.start(now);
    protocol.onConnected(now);
    bytes("ACK\n");
    protocol.background(true, now);
    while (protocol.status().interval().toMillis() <= 90_000) {
      now = protocol.wakeAtNanos();
      protocol.onWake(now);
      bytes("ACK\n");
    }
    for (int i = 0; i < 2; i++) {
      now += 60 * SECOND;
      protocol.onDisconnected("closed by the peer", now);
      now = protocol.wakeAtNanos();
      protocol.onWake(now);
      protocol.onConnected(now);
      bytes("ACK\n");
    }
    long found = protocol.status().interval().toMillis();
    assertThat(found).isBetween(1_000L, 59_999L);
    assertThat(drain())
        .as("and says so")
        .anyMatch(
            line -> line.startsWith("HEARTBEAT a") && line.endsWith(" nat=" + found / 1_000 + "s"));
    List<String> declared = new ArrayList<>();
    for (int i = 0; i < 110; i++) {
      now = protocol.wakeAtNanos();
      protocol.onWake(now);
      bytes("ACK\n");
      declared.addAll(drain());
    }
    assertThat(declared).as("the proxy is gone").anyMatch(line -> line.endsWith(" nat=0s"));
  }

  @Test
  void shouldNotBeSentToAndFro() {
    protocol.onConnected(now);
    bytes("ACK\nMOVED 127.0.0.1:2\n");
    now += SECOND;
    protocol.onWake(now);
    protocol.onConnected(now);
    assertThat(drain()).contains("disconnect", "connect 1");
    bytes("ACK\nMOVED 127.0.0.1:1\n");
    assertThat(drain()).isEmpty();
    now += 10 * SECOND;
    bytes("MOVED 127.0.0.1:1\n");
    assertThat(drain()).containsExactly("disconnect");
  }

  @Test
  void shouldStayWhenItIsSentNowhere() {
    protocol.onConnected(now);
    drain();
    bytes("ACK\nMOVED\nMOVED x\nMOVED host:7\nMOVED 127.0.0.1:1\n");
    assertThat(drain()).isEmpty();
  }

  @Test
  void shouldSayGoodbyeOverANewConnectionWhenItHasNone() {
    protocol.onConnected(now);
    bytes("ACK\n");
    protocol.onDisconnected("closed", now);
    drain();
    protocol.goodbye(now);
    assertThat(drain()).containsExactly("connect 1");
    protocol.onDisconnected("closed", now);
    now = protocol.wakeAtNanos();
    protocol.onWake(now);
    protocol.onConnected(now);
    assertThat(drain())
        .containsExactly(
            "connect 0", "HEARTBEAT a interval=1000ms incarnation=5 can=moved,interval", "BYE");
    bytes("OK\n");
    assertThat(protocol.isDone()).isTrue();
  }

  @Test
  void shouldGiveUpItsGoodbyeWhenNobodyIsThere() {
    protocol.onConnected(now);
    bytes("ACK\n");
    protocol.onDisconnected("closed", now);
    protocol.state(DurableReport.of(Kind.FAILURE, "killed"), now);
    for (int i = 0; i < 1000 && !protocol.isDone(); i++) {
      now = protocol.wakeAtNanos();
      protocol.onWake(now);
      if (i % 2 == 0) {
        protocol.onDisconnected("closed", now + 10 * MILLI);
      }
    }
    assertThat(protocol.isDone()).isTrue();
  }

  private TcpProtocol manual() {
    TcpProtocol manual = protocol(1, true);
    protocol = manual;
    manual.start(now);
    done.clear();
    return manual;
  }

  @Test
  void shouldSendNothingByItselfWhenBeatsAreManual() {
    TcpProtocol manual = manual();
    for (int i = 0; i < 10; i++) {
      now += SECOND;
      manual.onWake(now);
    }
    assertThat(drain()).isEmpty();
    assertThat(manual.wakeAtNanos() - now).isGreaterThan(3_600 * SECOND);
    manual.beat("", now);
    manual.onConnected(now + 1);
    manual.onWake(now + 3 * SECOND / 10);
    assertThat(drain())
        .containsExactly("connect 0", "HEARTBEAT a interval=1000ms incarnation=5 can=moved");
    bytes("ACK\n");
    now += 5 * SECOND;
    manual.onWake(now);
    assertThat(drain()).isEmpty();
    assertThat(manual.wakeAtNanos() - now).isPositive();
    manual.beat("ok=1", now);
    manual.beat("", now);
    assertThat(drain()).containsExactly("HEARTBEAT payload=ok=1", "HEARTBEAT payload=ok=1");
  }

  @Test
  void shouldNotTellOfALifeThatMayBeOver() {
    TcpProtocol manual = manual();
    manual.beat("", now);
    assertThat(drain()).containsExactly("connect 0");
    now += 2 * SECOND;
    manual.onConnected(now);
    assertThat(drain()).containsExactly("disconnect");
    now += 10 * SECOND;
    manual.onWake(now);
    assertThat(drain()).isEmpty();
    manual.beat("p", now);
    assertThat(drain()).containsExactly("connect 1");
    manual.onConnected(now);
    assertThat(drain())
        .containsExactly("HEARTBEAT a interval=1000ms incarnation=5 payload=p can=moved");
  }

  @Test
  void shouldReplaceAConnectionThatEndsBetweenTwoManualBeats() {
    TcpProtocol manual = manual();
    manual.beat("", now);
    manual.onConnected(now);
    bytes("ACK\n");
    now += 5 * SECOND;
    manual.beat("", now);
    bytes("ACK\n");
    drain();
    now += SECOND / 2;
    manual.onDisconnected("reset", now);
    long before = now;
    passTime();
    assertThat(now - before).isBetween(1L, 250 * MILLI);
    manual.onConnected(now);
    assertThat(drain())
        .containsExactly("connect 1", "HEARTBEAT a interval=1000ms incarnation=5 can=moved");
    bytes("ACK\n");
    now += SECOND;
    manual.onDisconnected("reset", now);
    passTime();
    assertThat(drain()).as("the program may be over").isEmpty();
    assertThat(manual.wakeAtNanos() - now).isGreaterThan(3_600 * SECOND);
  }

  @Test
  void shouldAnnounceASilenceWhenItLeavesALivingProgram() {
    TcpProtocol manual = manual();
    manual.beat("", now);
    manual.onConnected(now);
    bytes("ACK\n");
    drain();
    manual.state(DurableReport.silence(Kind.HANDOVER, () -> 30_000), now);
    assertThat(drain()).containsExactly("HEARTBEAT quiet=30000ms");
    bytes("ACK\n");
    assertThat(manual.isDone()).isTrue();
  }

  @Test
  void shouldShortenAHandOverToTheLimitOfTheNode() {
    TcpProtocol manual = manual();
    manual.beat("", now);
    manual.onConnected(now);
    bytes("ACK\n");
    drain();
    manual.state(DurableReport.silence(Kind.HANDOVER, () -> 300_000), now);
    bytes("ERR quiet is above profiles.shop.silence-max of 1m30s\n");
    assertThat(drain()).containsExactly("HEARTBEAT quiet=300000ms", "HEARTBEAT quiet=90000ms");
  }

  @Test
  void shouldAnnounceThatSilenceAlsoBetweenTwoConnections() {
    TcpProtocol manual = manual();
    manual.beat("", now);
    manual.onConnected(now);
    bytes("ACK\n");
    manual.onDisconnected("reset", now);
    drain();
    manual.state(DurableReport.silence(Kind.HANDOVER, () -> 30_000), now);
    manual.onConnected(now);
    assertThat(drain())
        .containsExactly(
            "connect 1", "HEARTBEAT a interval=1000ms incarnation=5 can=moved quiet=30000ms");
  }

  @Test
  void shouldSayThatTheProgramIsGone() {
    TcpProtocol manual = manual();
    manual.beat("", now);
    manual.onConnected(now);
    drain();
    manual.state(DurableReport.of(Kind.FAILURE, "process 7 is gone"), now);
    assertThat(drain()).containsExactly("GONE process 7 is gone");
    assertThat(manual.isDone()).isFalse();
    bytes("OK\n");
    assertThat(manual.isDone()).isTrue();
  }

  @Test
  void shouldBeatOnSchedule() {
    connected();
    passTime();
    assertThat(drain()).containsExactly("HEARTBEAT");
    long first = now;
    for (int i = 1; i < 5; i++) {
      bytes("ACK\n");
      passTime();
      assertThat(drain()).containsExactly("HEARTBEAT");
      assertThat(now - first).isEqualTo(i * SECOND);
    }
  }

  @Test
  void shouldMoveOnWhenRefusedOrReset() {
    protocol.onDisconnected("closed", now);
    assertThat(recorder.drain()).containsExactly("silent 1 1", "redirected 1 2");
    long before = now;
    passTime();
    assertThat(now - before).isBetween(1L, 250 * MILLI);
    assertThat(drain()).containsExactly("connect 0", "connect 1");
  }

  @Test
  void shouldMoveOnAfterTwoBeatsWithoutAck() {
    connected();
    recorder.drain();
    passTime();
    drain();
    passTime();
    assertThat(recorder.drain()).containsExactly("silent 1 1");
    passTime();
    assertThat(drain()).containsExactly("HEARTBEAT");
    passTime();
    assertThat(recorder.drain()).containsExactly("silent 1 2", "redirected 1 2");
    assertThat(drain()).containsExactly("disconnect");
    passTime();
    assertThat(drain()).containsExactly("connect 1");
  }

  @Test
  void shouldNotWaitLongForAConnectionThatNeverAnswered() {
    protocol.onConnected(now);
    long before = now;
    while (!done.contains("disconnect")) {
      passTime();
    }
    assertThat(now - before).isLessThanOrEqualTo(SECOND);
  }

  @Test
  void shouldGiveUpAttemptsThatHangSoonerWhileOthersWereNotTried() {
    for (int attempt = 0; attempt < 5; attempt++) {
      long before = now;
      passTime();
      assertThat(now - before).isEqualTo((attempt < 3 ? 1 : 3) * SECOND);
      assertThat(drain()).containsExactly("connect " + attempt % 2, "disconnect");
      passTime();
    }
  }

  @Test
  void shouldTellRefusals() {
    protocol.onConnected(now);
    bytes("ERR full, retry after 2000 ms\n");
    assertThat(recorder.drain()).containsExactly("refused 1 full, retry after 2000 ms 2000");
    protocol.onDisconnected("closed", now);
    long before = now;
    passTime();
    assertThat(now - before).isGreaterThanOrEqualTo(2 * SECOND);
  }

  /** The owner may have listed the client, so its deadline may be running. */
  @Test
  void shouldPauseBrieflyAfterANodeHasGivenUpOnTheOwner() {
    for (int i = 0; i < 30; i++) {
      protocol.onConnected(now);
      bytes("ERR " + (i == 0 ? "owner not reached" : "busy") + ", retry after 500 ms\n");
      protocol.onDisconnected("closed", now);
      long before = now;
      passTime();
      assertThat(now - before).isBetween(SECOND / 2, 5 * SECOND / 2);
    }
  }

  @Test
  void shouldSayGoodbyeAndWaitForTheEnd() {
    connected();
    protocol.goodbye(now);
    assertThat(drain()).containsExactly("BYE");
    assertThat(protocol.isDone()).isFalse();
    bytes("OK\n");
    assertThat(protocol.isDone()).isTrue();
  }

  @Test
  void shouldRepeatAGoodbyeAtEachNodeUntilOneSaysOk() {
    connected();
    DurableReport goodbye = state(Kind.GOODBYE);
    protocol.onDisconnected("closed", now);
    reconnect();
    bytes("ACK\nERR busy, retry after 100 ms\n");
    reconnect();
    String name = "HEARTBEAT a interval=1000ms incarnation=5 can=moved,interval";
    assertThat(drain())
        .containsExactly("BYE", "connect 1", name, "BYE", "disconnect", "connect 0", name, "BYE");
    bytes("ACK\n");
    assertThat(goodbye.confirmed()).isNotDone();
    bytes("OK\n");
    assertThat(goodbye.confirmed()).isCompletedWithValue(true);
  }

  @ParameterizedTest
  @EnumSource(Kind.class)
  void shouldGiveUpADurableReportAfterTenSeconds(Kind kind) {
    connected();
    long begun = now;
    DurableReport durableReport = state(kind);
    while (!durableReport.confirmed().isDone()) {
      passTime();
      protocol.onConnected(now);
    }
    assertThat(now - begun).isEqualTo(10 * SECOND);
    assertThat(durableReport.confirmed()).isCompletedWithValue(false);
    assertThat(drain()).contains("connect 1", "connect 0");
    assertThat(recorder.drain())
        .filteredOn(told -> told.startsWith("unconfirmed"))
        .hasSize(kind == Kind.FAILED_CHECK ? 0 : 1);
    assertThat(protocol.isDone()).isEqualTo(durableReport.isLast());
  }

  @ParameterizedTest
  @CsvSource({"GOODBYE, 1", "HANDOVER, 1", "FAILURE, 10"})
  void shouldNotHoldUpAShutdownWhenEveryNodeRefusesTheConnection(Kind kind, int seconds) {
    connected();
    protocol.onDisconnected("closed", now);
    long begun = now;
    DurableReport durableReport = state(kind);
    while (!durableReport.confirmed().isDone()) {
      protocol.onDisconnected("connection refused", now);
      passTime();
    }
    assertThat(now - begun).isEqualTo(seconds * SECOND);
  }

  private DurableReport state(Kind kind) {
    boolean isSilence = kind == Kind.QUIET || kind == Kind.HANDOVER;
    DurableReport durableReport =
        isSilence ? DurableReport.silence(kind, () -> 60_000) : DurableReport.of(kind, "");
    protocol.state(durableReport, now);
    return durableReport;
  }

  private void reconnect() {
    while (!done.get(done.size() - 1).startsWith("connect")) {
      passTime();
    }
    protocol.onConnected(now);
  }

  @Property(tries = 300, seed = "47")
  void shouldSurviveRandomBytes(@ForAll @Size(max = 30) List<byte[]> noise, @ForAll long seed) {
    TcpProtocol other = protocol(seed);
    other.start(now);
    for (byte[] data : noise) {
      other.onConnected(now);
      other.onBytes(data, data.length, now);
      now += Math.max(1, other.wakeAtNanos() - now);
      other.onWake(now);
    }
    assertThat(other.isDone()).isFalse();
  }

  private void connected() {
    protocol.onConnected(now);
    bytes("ACK\n");
    drain();
  }

  private void passTime() {
    assertThat(protocol.wakeAtNanos() - now).isPositive();
    now = protocol.wakeAtNanos();
    protocol.onWake(now);
  }

  private void bytes(String text) {
    byte[] data = text.getBytes(StandardCharsets.US_ASCII);
    protocol.onBytes(data, data.length, now);
  }

  private List<String> drain() {
    List<String> result = List.copyOf(done);
    done.clear();
    return result;
  }

  @Test
  void shouldStayRegisteredDuringARedirectUnlessItFails() {
    protocol.onConnected(now);
    bytes("ACK\nMOVED 10.0.0.9:7\n");
    assertThat(protocol.status().registered()).isTrue();
    now += SECOND;
    protocol.onWake(now);
    protocol.onDisconnected("no route", now);
    assertThat(protocol.status().registered()).isFalse();
  }

  @Test
  void shouldRetrySoonAfterALongOutage() {
    for (int i = 0; i < 50; i++) {
      protocol.onDisconnected("no route", now);
      assertThat(protocol.wakeAtNanos() - now).isBetween(1L, 2 * SECOND);
      now = protocol.wakeAtNanos();
      protocol.onWake(now);
    }
  }

  @Test
  void shouldWaitAMinuteWhenItsIdIsAJob() {
    connected();
    bytes("ERR this id is a job, which takes only runs, retry after 60000 ms\n");
    protocol.onDisconnected("closed", now);

    assertThat(protocol.wakeAtNanos() - now).isGreaterThanOrEqualTo(60 * SECOND);
  }
}
