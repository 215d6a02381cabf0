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
  private void runUntil(ClientProtocol protocol, long untilNanos) {
    while (true) {
      Arrival next = under.peek();
      long wake = protocol.wakeAtNanos();
      if (Math.min(wake, next == null ? wake : next.atNanos()) >= untilNanos) {
        now = untilNanos;
        return;
      }
      if (next != null && next.atNanos() <= wake) {
        now = next.atNanos();
        under.remove().what().run();
      } else {
        now = Math.max(now, wake);
        protocol.onWake(now);
      }
    }
  }

  private long untilRegistered(ClientProtocol protocol) {
    long before = now;
    while (!protocol.status().registered() && now - before < 60 * SECOND) {
      runUntil(protocol, now + MILLI);
    }
    return now - before;
  }

  /** How long the client takes to notice that its node is gone. */
  private long untilItLeaves(ClientProtocol protocol) {
    int port = protocol.status().node().port();
    gone[port - 1] = true;
    long before = now;
    while (protocol.status().node().port() == port && now - before < 60 * SECOND) {
      runUntil(protocol, now + MILLI);
    }
    return now - before;
  }

  private TcpProtocol tcp(long seed, int nodes, long intervalNanos) {
    TcpProtocol[] made = new TcpProtocol[1];
    TcpActions out =
        new TcpActions() {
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
    ProtocolOptions options = TestOptions.of("a", nodes(nodes), Transport.TCP, intervalNanos, 5);
    made[0] = new TcpProtocol(options, recorder, new SplittableRandom(seed), out);
    made[0].start(now);
    return made[0];
  }

  private UdpProtocol udp(long seed, long intervalNanos) {
    UdpProtocol[] made = new UdpProtocol[1];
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
    ProtocolOptions options = TestOptions.of("a", nodes(3), Transport.UDP, intervalNanos, 5);
    made[0] = new UdpProtocol(options, recorder, new SplittableRandom(seed), out);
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
      TcpProtocol protocol = tcp(seed, nodes, SECOND);
      untilRegistered(protocol);
      runUntil(protocol, now + 10 * SECOND);
      connection++;
      protocol.onDisconnected("reset by a proxy", now);
      assertThat(untilRegistered(protocol))
          .as("seed " + seed)
          .isLessThan(RECONNECT_GRACE_NANOS - SECOND / 2);
    }
  }

  @Test
  void shouldGoToTheOthersInTurnWhenTheLastGoodNodeIsGoneToo() {
    TcpProtocol protocol = tcp(1, 4, SECOND);
    untilRegistered(protocol);
    gone[0] = true;
    gone[1] = true;
    gone[2] = true;
    asked.clear();
    connection++;
    protocol.onDisconnected("reset", now);
    untilRegistered(protocol);
    assertThat(asked).containsExactly(1, 0, 2, 3);
  }

  @ParameterizedTest
  @CsvSource({"100, 160", "100, 700", "1000, 700", "1000, 1600", "50, 60"})
  void shouldStayConnectedHoweverFarTheNodeIs(long intervalMillis, long roundTripMillis) {
    roundTripNanos = roundTripMillis * MILLI;
    TcpProtocol protocol = tcp(1, 2, intervalMillis * MILLI);
    untilRegistered(protocol);
    asked.clear();
    runUntil(protocol, now + 60 * SECOND);
    assertThat(asked).isEmpty();
    assertThat(protocol.status().acknowledged())
        .isGreaterThan(Math.min(50_000 / intervalMillis, 15 * 50_000 / roundTripMillis));
    assertThat(untilItLeaves(protocol)).isLessThan(6 * SECOND);
  }

  @ParameterizedTest
  @CsvSource({"100, 160", "100, 700", "1000, 700", "1000, 1600", "50, 60"})
  void shouldSendEachDatagramOnceHoweverFarTheNodeIs(long intervalMillis, long roundTripMillis) {
    roundTripNanos = roundTripMillis * MILLI;
    UdpProtocol protocol = udp(1, intervalMillis * MILLI);
    untilRegistered(protocol);
    runUntil(protocol, now + 10 * SECOND);
    asked.clear();
    recorder.drain();
    long beats = protocol.status().beats();
    runUntil(protocol, now + 60 * SECOND);
    assertThat(asked).hasSize((int) (protocol.status().beats() - beats)).hasSizeGreaterThan(50);
    assertThat(recorder.drain()).allMatch(line -> line.startsWith("acknowledged"));
    assertThat(untilItLeaves(protocol)).isLessThan(6 * SECOND);
  }
}
