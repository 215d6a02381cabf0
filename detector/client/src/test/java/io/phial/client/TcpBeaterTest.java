package io.phial.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.client.Statement.Kind;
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

class TcpBeaterTest {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;

  private final Recorder recorder = new Recorder();
  private final List<String> done = new ArrayList<>();
  private long now = Long.MAX_VALUE - SECOND;
  private TcpBeater beater;
  private List<Endpoint> nodes =
      List.of(new Endpoint("127.0.0.1", 1), new Endpoint("127.0.0.1", 2));

  @BeforeEach
  void start() {
    beater = beater(1);
    beater.start(now);
  }

  private TcpBeater beater(long seed) {
    return beater(seed, false);
  }

  private TcpBeater beater(long seed, boolean manual) {

    TcpBeaterActions outbox =
        new TcpBeaterActions() {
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
    BeaterOptions usual = TestOptions.of("a", nodes, Transport.TCP, SECOND, 5);
    return new TcpBeater(
        TestOptions.with(usual, manual, usual.usage(), usual.backgroundNanosMax(), 1),
        recorder,
        new SplittableRandom(seed),
        outbox);
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "false, true"})
  void shouldRetryItsOnlyAddressQuicklyAndThenBackOff(boolean isRefused, boolean wasRedirected) {
    nodes = nodes.subList(0, 1);
    beater = beater(1);
    beater.start(now);
    beater.onConnected(now);
    bytes(wasRedirected ? "ACK\nMOVED 10.0.0.9:7\n" : "ACK\n");
    beater.onDisconnected("closed", now);
    assertThat(connectsWithin(4 * SECOND, isRefused)).isGreaterThanOrEqualTo(6);
    assertThat(connectsWithin(60 * SECOND, isRefused)).isLessThan(80);
  }

  private long connectsWithin(long nanos, boolean isRefused) {
    drain();
    for (long end = now + nanos; now - end < 0; now += 10 * MILLI) {
      beater.onWake(now);
      if (isRefused) {
        beater.onDisconnected("refused", now);
      }
    }
    return drain().stream().filter("connect 0"::equals).count();
  }

  @Test
  void shouldNameItselfInItsFirstLine() {
    beater.onConnected(now);
    assertThat(drain())
        .containsExactly(
            "connect 0", "HEARTBEAT a interval=1000ms incarnation=5 can=moved,interval");
    assertThat(beater.status().registered()).isFalse();
    bytes("AC");
    bytes("K\n");
    assertThat(recorder.drain()).containsExactly("registered 1 1000", "acknowledged 1 0");
  }

  @Test
  void shouldFollowTheOwnerToANodeThatNobodyConfigured() {
    beater.onConnected(now);
    bytes("ACK\nMOVED 10.0.0.9:7\n");
    assertThat(drain()).endsWith("learn 10.0.0.9:7", "disconnect");
    assertThat(recorder.drain()).endsWith("redirected 1 7");
    now += SECOND;
    beater.onWake(now);
    assertThat(drain()).containsExactly("connect 2");
  }

  @Test
  void shouldFollowTheNextHintToAnotherNodeThatNobodyConfigured() {
    beater.onConnected(now);
    bytes("ACK\nMOVED 10.0.0.9:7\n");
    now += 11 * SECOND;
    beater.onWake(now);
    beater.onConnected(now);
    drain();
    bytes("ACK\nMOVED 10.0.0.8:8\n");
    assertThat(drain()).containsExactly("learn 10.0.0.8:8", "disconnect");
    assertThat(recorder.drain()).endsWith("redirected 7 8");
    now += SECOND;
    beater.onWake(now);
    assertThat(drain()).containsExactly("connect 2");
  }

  @Test
  void shouldBeatFurtherApartInTheBackgroundAndSayIt() {
    beater = beater(99);
    beater.start(now);
    beater.onConnected(now);
    bytes("ACK\n");
    drain();
    beater.background(true, now);
    List<String> declared = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      now = beater.wakeAtNanos();
      beater.onWake(now);
      bytes("ACK\n");
      declared.addAll(drain());
    }
    assertThat(declared)
        .contains("HEARTBEAT", "HEARTBEAT interval=30875ms mode=background")
        .doesNotContain("disconnect");
    long slow = beater.status().interval().toMillis();
    assertThat(slow).isGreaterThan(60_000);
    beater.background(false, now);
    beater.onWake(now);
    assertThat(drain()).containsExactly("HEARTBEAT interval=1000ms mode=foreground");
    assertThat(beater.status().interval().toMillis()).isEqualTo(1_000);
  }

  @Test
  void shouldLearnFromAProxyThatEndsIdleConnections() {
    beater = beater(98);
    beater.start(now);
    beater.onConnected(now);
    bytes("ACK\n");
    beater.background(true, now);
    while (beater.status().interval().toMillis() <= 90_000) {
      now = beater.wakeAtNanos();
      beater.onWake(now);
      bytes("ACK\n");
    }
    for (int i = 0; i < 2; i++) {
      now += 60 * SECOND;
      beater.onDisconnected("closed by the peer", now);
      now = beater.wakeAtNanos();
      beater.onWake(now);
      beater.onConnected(now);
      bytes("ACK\n");
    }
    long found = beater.status().interval().toMillis();
    assertThat(found).isBetween(1_000L, 59_999L);
    assertThat(drain())
        .as("and says so")
        .anyMatch(
            line -> line.startsWith("HEARTBEAT a") && line.endsWith(" nat=" + found / 1_000 + "s"));
    List<String> declared = new ArrayList<>();
    for (int i = 0; i < 110; i++) {
      now = beater.wakeAtNanos();
      beater.onWake(now);
      bytes("ACK\n");
      declared.addAll(drain());
    }
    assertThat(declared).as("the proxy is gone").anyMatch(line -> line.endsWith(" nat=0s"));
  }

  @Test
  void shouldNotBeSentToAndFro() {
    beater.onConnected(now);
    bytes("ACK\nMOVED 127.0.0.1:2\n");
    now += SECOND;
    beater.onWake(now);
    beater.onConnected(now);
    assertThat(drain()).contains("disconnect", "connect 1");
    bytes("ACK\nMOVED 127.0.0.1:1\n");
    assertThat(drain()).isEmpty();
    now += 10 * SECOND;
    bytes("MOVED 127.0.0.1:1\n");
    assertThat(drain()).containsExactly("disconnect");
  }

  @Test
  void shouldStayWhenItIsSentNowhere() {
    beater.onConnected(now);
    drain();
    bytes("ACK\nMOVED\nMOVED x\nMOVED host:7\nMOVED 127.0.0.1:1\n");
    assertThat(drain()).isEmpty();
  }

  @Test
  void shouldSayGoodbyeOverANewConnectionWhenItHasNone() {
    beater.onConnected(now);
    bytes("ACK\n");
    beater.onDisconnected("closed", now);
    drain();
    beater.goodbye(now);
    assertThat(drain()).containsExactly("connect 1");
    beater.onDisconnected("closed", now);
    now = beater.wakeAtNanos();
    beater.onWake(now);
    beater.onConnected(now);
    assertThat(drain())
        .containsExactly(
            "connect 0", "HEARTBEAT a interval=1000ms incarnation=5 can=moved,interval", "BYE");
    bytes("OK\n");
    assertThat(beater.isDone()).isTrue();
  }

  @Test
  void shouldGiveUpItsGoodbyeWhenNobodyIsThere() {
    beater.onConnected(now);
    bytes("ACK\n");
    beater.onDisconnected("closed", now);
    beater.state(Statement.of(Kind.FAILURE, "killed"), now);
    for (int i = 0; i < 1000 && !beater.isDone(); i++) {
      now = beater.wakeAtNanos();
      beater.onWake(now);
      if (i % 2 == 0) {
        beater.onDisconnected("closed", now + 10 * MILLI);
      }
    }
    assertThat(beater.isDone()).isTrue();
  }

  private TcpBeater manual() {
    TcpBeater manual = beater(1, true);
    beater = manual;
    manual.start(now);
    done.clear();
    return manual;
  }

  @Test
  void shouldSendNothingByItselfWhenBeatsAreManual() {
    TcpBeater manual = manual();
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
    TcpBeater manual = manual();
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
    TcpBeater manual = manual();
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
    TcpBeater manual = manual();
    manual.beat("", now);
    manual.onConnected(now);
    bytes("ACK\n");
    drain();
    manual.state(Statement.silence(Kind.HANDOVER, () -> 30_000), now);
    assertThat(drain()).containsExactly("HEARTBEAT quiet=30000ms");
    bytes("ACK\n");
    assertThat(manual.isDone()).isTrue();
  }

  @Test
  void shouldShortenAHandOverToTheLimitOfTheNode() {
    TcpBeater manual = manual();
    manual.beat("", now);
    manual.onConnected(now);
    bytes("ACK\n");
    drain();
    manual.state(Statement.silence(Kind.HANDOVER, () -> 300_000), now);
    bytes("ERR quiet is above profiles.shop.silence-max of 1m30s\n");
    assertThat(drain()).containsExactly("HEARTBEAT quiet=300000ms", "HEARTBEAT quiet=90000ms");
  }

  @Test
  void shouldAnnounceThatSilenceAlsoBetweenTwoConnections() {
    TcpBeater manual = manual();
    manual.beat("", now);
    manual.onConnected(now);
    bytes("ACK\n");
    manual.onDisconnected("reset", now);
    drain();
    manual.state(Statement.silence(Kind.HANDOVER, () -> 30_000), now);
    manual.onConnected(now);
    assertThat(drain())
        .containsExactly(
            "connect 1", "HEARTBEAT a interval=1000ms incarnation=5 can=moved quiet=30000ms");
  }

  @Test
  void shouldSayThatTheProgramIsGone() {
    TcpBeater manual = manual();
    manual.beat("", now);
    manual.onConnected(now);
    drain();
    manual.state(Statement.of(Kind.FAILURE, "process 7 is gone"), now);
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
    beater.onDisconnected("closed", now);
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
    beater.onConnected(now);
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
    beater.onConnected(now);
    bytes("ERR full, retry after 2000 ms\n");
    assertThat(recorder.drain()).containsExactly("refused 1 full, retry after 2000 ms 2000");
    beater.onDisconnected("closed", now);
    long before = now;
    passTime();
    assertThat(now - before).isGreaterThanOrEqualTo(2 * SECOND);
  }

  /** The owner may have listed the client, so its deadline may be running. */
  @Test
  void shouldPauseBrieflyAfterANodeHasGivenUpOnTheOwner() {
    for (int i = 0; i < 30; i++) {
      beater.onConnected(now);
      bytes("ERR " + (i == 0 ? "owner not reached" : "busy") + ", retry after 500 ms\n");
      beater.onDisconnected("closed", now);
      long before = now;
      passTime();
      assertThat(now - before).isBetween(SECOND / 2, 5 * SECOND / 2);
    }
  }

  @Test
  void shouldSayGoodbyeAndWaitForTheEnd() {
    connected();
    beater.goodbye(now);
    assertThat(drain()).containsExactly("BYE");
    assertThat(beater.isDone()).isFalse();
    bytes("OK\n");
    assertThat(beater.isDone()).isTrue();
  }

  @Test
  void shouldRepeatAGoodbyeAtEachNodeUntilOneSaysOk() {
    connected();
    Statement goodbye = state(Kind.GOODBYE);
    beater.onDisconnected("closed", now);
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
  void shouldGiveUpAStatementAfterTenSeconds(Kind kind) {
    connected();
    long begun = now;
    Statement statement = state(kind);
    while (!statement.confirmed().isDone()) {
      passTime();
      beater.onConnected(now);
    }
    assertThat(now - begun).isEqualTo(10 * SECOND);
    assertThat(statement.confirmed()).isCompletedWithValue(false);
    assertThat(drain()).contains("connect 1", "connect 0");
    assertThat(recorder.drain())
        .filteredOn(told -> told.startsWith("unconfirmed"))
        .hasSize(kind == Kind.FAILED_CHECK ? 0 : 1);
    assertThat(beater.isDone()).isEqualTo(statement.isLast());
  }

  @ParameterizedTest
  @CsvSource({"GOODBYE, 1", "HANDOVER, 1", "FAILURE, 10"})
  void shouldNotHoldUpAShutdownWhenEveryNodeRefusesTheConnection(Kind kind, int seconds) {
    connected();
    beater.onDisconnected("closed", now);
    long begun = now;
    Statement statement = state(kind);
    while (!statement.confirmed().isDone()) {
      beater.onDisconnected("connection refused", now);
      passTime();
    }
    assertThat(now - begun).isEqualTo(seconds * SECOND);
  }

  private Statement state(Kind kind) {
    boolean isSilence = kind == Kind.QUIET || kind == Kind.HANDOVER;
    Statement statement =
        isSilence ? Statement.silence(kind, () -> 60_000) : Statement.of(kind, "");
    beater.state(statement, now);
    return statement;
  }

  private void reconnect() {
    while (!done.get(done.size() - 1).startsWith("connect")) {
      passTime();
    }
    beater.onConnected(now);
  }

  @Property(tries = 300, seed = "47")
  void shouldSurviveRandomBytes(@ForAll @Size(max = 30) List<byte[]> noise, @ForAll long seed) {
    TcpBeater other = beater(seed);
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
    beater.onConnected(now);
    bytes("ACK\n");
    drain();
  }

  private void passTime() {
    assertThat(beater.wakeAtNanos() - now).isPositive();
    now = beater.wakeAtNanos();
    beater.onWake(now);
  }

  private void bytes(String text) {
    byte[] data = text.getBytes(StandardCharsets.US_ASCII);
    beater.onBytes(data, data.length, now);
  }

  private List<String> drain() {
    List<String> result = List.copyOf(done);
    done.clear();
    return result;
  }

  @Test
  void shouldStayRegisteredDuringARedirectUnlessItFails() {
    beater.onConnected(now);
    bytes("ACK\nMOVED 10.0.0.9:7\n");
    assertThat(beater.status().registered()).isTrue();
    now += SECOND;
    beater.onWake(now);
    beater.onDisconnected("no route", now);
    assertThat(beater.status().registered()).isFalse();
  }

  @Test
  void shouldRetrySoonAfterALongOutage() {
    for (int i = 0; i < 50; i++) {
      beater.onDisconnected("no route", now);
      assertThat(beater.wakeAtNanos() - now).isBetween(1L, 2 * SECOND);
      now = beater.wakeAtNanos();
      beater.onWake(now);
    }
  }

  @Test
  void shouldWaitAMinuteWhenItsIdIsAJob() {
    connected();
    bytes("ERR this id is a job, which takes only runs, retry after 60000 ms\n");
    beater.onDisconnected("closed", now);

    assertThat(beater.wakeAtNanos() - now).isGreaterThanOrEqualTo(60 * SECOND);
  }
}
