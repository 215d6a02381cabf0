package io.phial.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.client.DurableReport.Kind;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.SessionKey;
import io.phial.protocol.SessionMasterSecret;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests announced silences over both transports. */
class AnnouncedSilenceTest {
  private static final long SECOND = 1_000_000_000L;
  private static final int SESSION = 77;
  private static final SessionKey KEY = SessionMasterSecret.of(new byte[16]).keyOf(SESSION);
  private static final List<Endpoint> NODES =
      List.of(new Endpoint("127.0.0.1", 1), new Endpoint("127.0.0.1", 2));

  private final Recorder recorder = new Recorder();
  private final List<String> done = new ArrayList<>();
  private final List<byte[]> datagrams = new ArrayList<>();
  private long now = Long.MAX_VALUE - SECOND;
  private long wallMillis = 1_800_000_000_000L;
  private DurableReport last = DurableReport.of(Kind.QUIET, "");
  private int quietMillisMax = BeatCodec.SILENCE_MILLIS_MAX;

  private final UdpProtocol udp =
      new UdpProtocol(
          TestOptions.of("a", NODES, Transport.UDP, SECOND, 5),
          recorder,
          new SplittableRandom(1),
          new DrivenClient.Network() {
            @Override
            public void send(int node, byte[] data) {
              datagrams.add(data);
            }

            @Override
            public boolean isKnown(int node) {
              return true;
            }

            @Override
            public void refresh(int node) {}
          });
  private final TcpProtocol tcp =
      new TcpProtocol(
          TestOptions.of("a", NODES, Transport.TCP, SECOND, 5),
          recorder,
          new SplittableRandom(1),
          new TcpActions() {
            @Override
            public void connect(int node) {
              done.add("connect " + node);
            }

            @Override
            public void learn(Endpoint node) {}

            @Override
            public String network() {
              return "test";
            }

            @Override
            public void write(byte[] bytes) {
              done.add(new String(bytes, StandardCharsets.US_ASCII).trim());
            }

            @Override
            public void disconnect() {
              done.add("disconnect");
            }
          });

  private DurableReport silence(long millis) {
    long until = wallMillis + millis;
    last = DurableReport.silence(Kind.QUIET, () -> until - wallMillis);
    return last;
  }

  /** Advances both clocks to the next wake-up and runs it. */
  private void next(ClientProtocol protocol) {
    long passed = Math.max(0, protocol.wakeAtNanos() - now);
    now += passed;
    wallMillis += passed / 1_000_000;
    protocol.onWake(now);
  }

  private void registered() {
    udp.start(now);
    welcome();
    next(udp);
    answer(datagrams.remove(0), 0);
  }

  private void welcome() {
    var hello =
        (RegistrationMessage.Hello)
            RegistrationMessage.decode(datagrams.get(0), datagrams.get(0).length);
    datagrams.clear();
    byte[] answer =
        new RegistrationMessage.Welcome(hello.nonce(), SESSION, KEY, 1_000)
            .withQuietMillisMax(quietMillisMax)
            .encode();
    udp.onDatagram(0, answer, answer.length, now);
  }

  private void answer(byte[] datagram, int flags) {
    byte[] ack = BeatCodec.ack(KEY, SESSION, BeatCodec.counter(datagram), flags, 0);
    udp.onDatagram(0, ack, ack.length, now);
  }

  private int said(byte[] datagram) {
    return BeatCodec.silenceMillis(KEY, datagram, datagram.length);
  }

  @Test
  void shouldAnnounceItByDatagramsAndBeSilentThen() {
    registered();
    udp.state(silence(600_000), now);
    next(udp);
    assertThat(said(datagrams.get(0))).isBetween(599_000, 600_000);
    answer(datagrams.remove(0), 0);
    assertThat(last.confirmed()).isCompletedWithValue(true);

    long until = wallMillis + 590_000;
    while (wallMillis < until) {
      next(udp);
    }
    assertThat(datagrams).isEmpty();
    for (int i = 0; i < 12 && datagrams.isEmpty(); i++) {
      next(udp);
    }
    assertThat(wallMillis - until).isBetween(9_000L, 11_500L);
    byte[] beat = datagrams.get(0);
    assertThat(BeatCodec.isAuthentic(BeatCodec.Kind.BEAT, KEY, beat, beat.length)).isTrue();
  }

  @Test
  void shouldNoticeThatTheDeviceSlept() {
    registered();
    udp.state(silence(600_000), now);
    next(udp);
    answer(datagrams.remove(0), 0);
    // Only the wall clock advances while a device sleeps.
    wallMillis += 600_000;
    next(udp);
    assertThat(datagrams).as("within an interval of waking").hasSize(1);
  }

  @Test
  void shouldRepeatAnAnnouncementThatNobodyAcknowledges() {
    registered();
    udp.state(silence(600_000), now);
    for (int i = 0; i < 6; i++) {
      next(udp);
    }
    assertThat(datagrams).hasSizeGreaterThan(2).allMatch(datagram -> said(datagram) > 590_000);
    assertThat(last.confirmed()).isNotDone();
  }

  @Test
  void shouldBeatAgainWhenNobodyConfirmsTheSilenceInTenSeconds() {
    registered();
    long begun = now;
    udp.state(silence(600_000), now);
    while (!last.confirmed().isDone()) {
      next(udp);
    }
    assertThat(now - begun).isEqualTo(10 * SECOND);
    assertThat(last.confirmed()).isCompletedWithValue(false);
    assertThat(recorder.drain()).contains("unconfirmed quiet");
    assertThat(said(datagrams.get(datagrams.size() - 1))).as("a plain beat").isEqualTo(-1);
  }

  @Test
  void shouldAnnounceItAgainAfterARegistration() {
    registered();
    udp.state(silence(600_000), now);
    next(udp);
    answer(datagrams.remove(0), BeatCodec.REGISTER_AGAIN);
    welcome();
    next(udp);
    assertThat(said(datagrams.get(0))).isPositive();
    assertThat(last.confirmed()).isNotDone();
  }

  @Test
  void shouldSayNoGoodbyeInASilence() {
    registered();
    udp.state(silence(600_000), now);
    next(udp);
    udp.goodbye(now);
    assertThat(udp.isDone()).as("while the announcement may be lost").isFalse();
    answer(datagrams.remove(0), 0);
    assertThat(udp.isDone()).isTrue();
    assertThat(datagrams).isEmpty();
  }

  @Test
  void shouldSayGoodbyeWhenASilenceIsOverThatNobodyKnowsOf() {
    registered();
    udp.state(silence(5_000), now);
    next(udp);
    udp.goodbye(now);
    for (int i = 0; i < 100 && !udp.isDone(); i++) {
      next(udp);
    }
    assertThat(udp.isDone()).isTrue();
    byte[] last = datagrams.get(datagrams.size() - 1);
    assertThat(BeatCodec.kindOf(last, last.length)).isEqualTo(BeatCodec.Kind.GOODBYE);
  }

  @Test
  void shouldSayGoodbyeOverAConnectionLikewise() {
    connected();
    tcp.state(silence(5_000), now);
    tcp.goodbye(now);
    for (int i = 0; i < 100 && !tcp.isDone(); i++) {
      next(tcp);
      if (done.get(done.size() - 1).startsWith("connect")) {
        tcp.onConnected(now);
      }
    }
    assertThat(tcp.isDone()).isTrue();
    assertThat(done).contains("BYE");
  }

  @Test
  void shouldEndASilenceEarly() {
    registered();
    udp.state(silence(600_000), now);
    next(udp);
    answer(datagrams.remove(0), 0);
    udp.state(silence(-1), now);
    assertThat(last.confirmed()).isCompletedWithValue(true);
    long before = now;
    next(udp);
    assertThat(now).isEqualTo(before);
    assertThat(said(datagrams.get(0))).as("a plain beat").isEqualTo(-1);
  }

  @Test
  void shouldKeepBeatingWhenASilenceExceedsTheLimitInTheWelcome() {
    quietMillisMax = 10_000;
    registered();
    DurableReport tooLong = silence(10_001);
    udp.state(tooLong, now);
    assertThat(tooLong.confirmed()).isCompletedWithValue(false);
    next(udp);
    assertThat(said(datagrams.remove(0))).as("a plain beat").isEqualTo(-1);

    udp.state(silence(10_000), now);
    next(udp);
    assertThat(said(datagrams.remove(0))).isEqualTo(10_000);
  }

  @Test
  void shouldRefuseASilenceThatBeganBeforeTheWelcome() {
    quietMillisMax = 10_000;
    DurableReport tooLong = silence(60_000);
    udp.start(now);
    udp.state(tooLong, now);
    welcome();
    assertThat(tooLong.confirmed()).isCompletedWithValue(false);
    next(udp);
    assertThat(said(datagrams.get(0))).as("a plain beat").isEqualTo(-1);
  }

  @Test
  void shouldKeepBeatingWhenTheSilenceIsRefused() {
    connected();
    DurableReport tooLong = silence(60_000);
    tcp.state(tooLong, now);
    refusal();

    assertThat(tooLong.confirmed()).isCompletedWithValue(false);
    assertThat(done).containsExactly("HEARTBEAT quiet=60000ms", "HEARTBEAT");
  }

  @Test
  void shouldSayGoodbyeWhenTheSilenceOfAClosingClientIsRefused() {
    connected();
    tcp.state(silence(60_000), now);
    tcp.goodbye(now);
    refusal();
    assertThat(done).endsWith("BYE");
  }

  @Test
  void shouldNotApplyARefusalToTheNextSilence() {
    connected();
    tcp.state(silence(60_000), now);
    DurableReport shorter = silence(5_000);
    tcp.state(shorter, now);
    refusal();
    line("ACK");

    assertThat(shorter.confirmed()).isCompletedWithValue(true);
  }

  private void refusal() {
    line("ERR quiet is above clients.silence-max of 10s");
  }

  private void line(String text) {
    byte[] bytes = (text + "\n").getBytes(StandardCharsets.US_ASCII);
    tcp.onBytes(bytes, bytes.length, now);
  }

  private void connected() {
    tcp.start(now);
    tcp.onConnected(now);
    line("ACK");
    done.clear();
  }

  @Test
  void shouldLeaveItsConnectionForASilence() {
    connected();
    tcp.state(silence(60_000), now);
    assertThat(done).containsExactly("HEARTBEAT quiet=60000ms");
    line("ACK");

    assertThat(last.confirmed()).isCompletedWithValue(true);
    assertThat(done).endsWith("disconnect");
    done.clear();
    long begun = wallMillis;
    while (done.isEmpty()) {
      next(tcp);
    }
    assertThat(done).containsExactly("connect 0");
    assertThat(wallMillis - begun).isBetween(60_000L, 61_100L);
    tcp.onConnected(now);
    assertThat(done).endsWith("HEARTBEAT a interval=1000ms incarnation=5 can=moved,interval");
  }

  @Test
  void shouldSendNothingBehindAnAnnouncementButGoToTheNextNodeWithIt() {
    connected();
    tcp.state(silence(60_000), now);
    while (!done.contains("connect 1")) {
      next(tcp);
    }
    assertThat(done).containsExactly("HEARTBEAT quiet=60000ms", "disconnect", "connect 1");
    tcp.onConnected(now);
    assertThat(done.get(3)).startsWith("HEARTBEAT a interval=1000ms").contains(" quiet=");
  }

  @Test
  void shouldEndWithoutAGoodbyeInASilence() {
    connected();
    tcp.state(silence(60_000), now);
    tcp.goodbye(now);
    assertThat(tcp.isDone()).isFalse();
    line("ACK");

    assertThat(tcp.isDone()).isTrue();
    assertThat(done).doesNotContain("BYE");
  }
}
