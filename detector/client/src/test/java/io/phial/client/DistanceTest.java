package io.phial.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.SessionMasterSecret;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests distant and failed nodes over both transports, in virtual time. */
class DistanceTest {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;
  private static final int SESSION = 77;
  private static final SessionMasterSecret SECRET = SessionMasterSecret.of(new byte[16]);

  /** The time from a disconnect until the node declares the client DEAD. */
  private static final long RECONNECT_GRACE_NANOS = 3 * SECOND;

  private record Arrival(long atNanos, Runnable what) {}

  private final PriorityQueue<Arrival> under =
      new PriorityQueue<>(Comparator.comparingLong(Arrival::atNanos));
  private final Recorder recorder = new Recorder();
  private final List<Integer> asked = new ArrayList<>();
  private final boolean[] gone = new boolean[4];
  private long roundTripNanos = 20 * MILLI;
  private long now;
  private int connection;
  private int connected;

  private void later(Runnable what) {
    under.add(new Arrival(now + roundTripNanos, what));
  }

  private static List<Endpoint> nodes(int count) {
    List<Endpoint> nodes = new ArrayList<>();
    for (int port = 1; port <= count; port++) {
      nodes.add(new Endpoint("127.0.0.1", port));
    }
    return nodes;
  }

  /** Runs everything that is due before this time. */
  private void runUntil(Beater beater, long untilNanos) {
    while (true) {
      Arrival next = under.peek();
      long wake = beater.wakeAtNanos();
      if (Math.min(wake, next == null ? wake : next.atNanos()) >= untilNanos) {
        now = untilNanos;
        return;
      }
      if (next != null && next.atNanos() <= wake) {
        now = next.atNanos();
        under.remove().what().run();
      } else {
        now = Math.max(now, wake);
        beater.onWake(now);
      }
    }
  }

  private long untilRegistered(Beater beater) {
    long before = now;
    while (!beater.status().registered() && now - before < 60 * SECOND) {
      runUntil(beater, now + MILLI);
    }
    return now - before;
  }

  /** How long the client takes to notice that its node is gone. */
  private long untilItLeaves(Beater beater) {
    int port = beater.status().node().port();
    gone[port - 1] = true;
    long before = now;
    while (beater.status().node().port() == port && now - before < 60 * SECOND) {
      runUntil(beater, now + MILLI);
    }
    return now - before;
  }

  private TcpBeater tcp(long seed, int nodes, long intervalNanos) {
    TcpBeater[] made = new TcpBeater[1];
    TcpBeaterActions out =
        new TcpBeaterActions() {
          @Override
          public void connect(int node) {
            int mine = ++connection;
            connected = node;
            asked.add(node);
            if (!gone[node]) {
              later(() -> ifOpen(mine, () -> made[0].onConnected(now)));
            }
          }

          @Override
          public void learn(Endpoint node) {}

          @Override
          public String network() {
            return "distance";
          }

          @Override
          public void write(byte[] bytes) {
            int mine = connection;
            if (!gone[connected]) {
              byte[] ack = "ACK\n".getBytes(StandardCharsets.US_ASCII);
              later(() -> ifOpen(mine, () -> made[0].onBytes(ack, ack.length, now)));
            }
          }

          @Override
          public void disconnect() {
            connection++;
          }

          private void ifOpen(int mine, Runnable what) {
            if (mine == connection) {
              what.run();
            }
          }
        };
    BeaterOptions options = TestOptions.of("a", nodes(nodes), Transport.TCP, intervalNanos, 5);
    made[0] = new TcpBeater(options, recorder, new SplittableRandom(seed), out);
    made[0].start(now);
    return made[0];
  }

  private UdpBeater udp(long seed, long intervalNanos) {
    UdpBeater[] made = new UdpBeater[1];
    DrivenClient.Network out =
        new DrivenClient.Network() {
          @Override
          public void send(int node, byte[] data) {
            asked.add(node);
            byte[] answer = gone[node] ? null : answer(data, intervalNanos);
            if (answer != null) {
              later(() -> made[0].onDatagram(node, answer, answer.length, now));
            }
          }

          @Override
          public boolean isKnown(int node) {
            return true;
          }

          @Override
          public void refresh(int node) {}
        };
    BeaterOptions options = TestOptions.of("a", nodes(3), Transport.UDP, intervalNanos, 5);
    made[0] = new UdpBeater(options, recorder, new SplittableRandom(seed), out);
    made[0].start(now);
    return made[0];
  }

  private static byte[] answer(byte[] data, long intervalNanos) {
    if (BeatCodec.session(data) != 0) {
      return BeatCodec.ack(SECRET.keyOf(SESSION), SESSION, BeatCodec.counter(data), 0, 0);
    }
    long nonce =
        ((RegistrationMessage.Hello) RegistrationMessage.decode(data, data.length)).nonce();
    int millis = (int) (intervalNanos / MILLI);
    return new RegistrationMessage.Welcome(nonce, SESSION, SECRET.keyOf(SESSION), millis).encode();
  }

  @Test
  void shouldComeBackInTimeThoughTheOtherNodesAreGone() {
    for (int seed = 0; seed < 100; seed++) {
      int nodes = 2 + seed % 3;
      gone[0] = true;
      gone[2] = true;
      gone[3] = true;
      TcpBeater beater = tcp(seed, nodes, SECOND);
      untilRegistered(beater);
      runUntil(beater, now + 10 * SECOND);
      connection++;
      beater.onDisconnected("reset by a proxy", now);
      assertThat(untilRegistered(beater))
          .as("seed " + seed)
          .isLessThan(RECONNECT_GRACE_NANOS - SECOND / 2);
    }
  }

  @Test
  void shouldGoToTheOthersInTurnWhenTheLastGoodNodeIsGoneToo() {
    TcpBeater beater = tcp(1, 4, SECOND);
    untilRegistered(beater);
    gone[0] = true;
    gone[1] = true;
    gone[2] = true;
    asked.clear();
    connection++;
    beater.onDisconnected("reset", now);
    untilRegistered(beater);
    assertThat(asked).containsExactly(1, 0, 2, 3);
  }

  @ParameterizedTest
  @CsvSource({"100, 160", "100, 700", "1000, 700", "1000, 1600", "50, 60"})
  void shouldStayConnectedHoweverFarTheNodeIs(long intervalMillis, long roundTripMillis) {
    roundTripNanos = roundTripMillis * MILLI;
    TcpBeater beater = tcp(1, 2, intervalMillis * MILLI);
    untilRegistered(beater);
    asked.clear();
    runUntil(beater, now + 60 * SECOND);
    assertThat(asked).isEmpty();
    assertThat(beater.status().acknowledged())
        .isGreaterThan(Math.min(50_000 / intervalMillis, 15 * 50_000 / roundTripMillis));
    assertThat(untilItLeaves(beater)).isLessThan(6 * SECOND);
  }

  @ParameterizedTest
  @CsvSource({"100, 160", "100, 700", "1000, 700", "1000, 1600", "50, 60"})
  void shouldSendEachDatagramOnceHoweverFarTheNodeIs(long intervalMillis, long roundTripMillis) {
    roundTripNanos = roundTripMillis * MILLI;
    UdpBeater beater = udp(1, intervalMillis * MILLI);
    untilRegistered(beater);
    runUntil(beater, now + 10 * SECOND);
    asked.clear();
    recorder.drain();
    long beats = beater.status().beats();
    runUntil(beater, now + 60 * SECOND);
    assertThat(asked).hasSize((int) (beater.status().beats() - beats)).hasSizeGreaterThan(50);
    assertThat(recorder.drain()).allMatch(line -> line.startsWith("acknowledged"));
    assertThat(untilItLeaves(beater)).isLessThan(6 * SECOND);
  }
}
