package io.phial.demo;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.harness.Cluster;
import io.phial.harness.Isolation;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.RegistrationMessage.Challenge;
import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.RegistrationMessage.Welcome;
import io.phial.protocol.SessionKey;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the Python and Java client programs against fake nodes that use the real codecs. */
@Timeout(120)
@ParameterizedClass
@ValueSource(strings = {"python3", ClusterSpec.NO_PYTHON})
class ClientProgramsTest {
  private static final int INTERVAL_MILLIS = 200;
  private static final Duration QUICK = Duration.ofMillis(INTERVAL_MILLIS);
  private static final SessionKey KEY = new SessionKey(0x0123456789abcdefL, -2);
  private static final long COOKIE = 0x5ca1ab1eL;
  private static final int SESSION = 0x80000abc;

  @Parameter String python;
  @AutoClose private final DatagramSocket one = Sockets.udp(0);
  @AutoClose private final DatagramSocket two = Sockets.udp(0);
  @AutoClose private Cluster cluster;
  private ClientPrograms programs;

  ClientProgramsTest() throws IOException {}

  @BeforeEach
  void prepare(@TempDir Path directory) throws Exception {
    cluster = Cluster.open(1, Isolation.PROCESSES, directory);
    programs = new ClientPrograms(cluster, directory, python);
    assumeTrue(programs.isPython || python.equals(ClusterSpec.NO_PYTHON), "no Python 3 here");
  }

  @Test
  void shouldBeatOverPlainTcpAndTakeNothingButAck() throws Exception {
    try (ServerSocket server = Sockets.tcp(0)) {
      DemoClient client = programs.seed(Sockets.endpoint(server.getLocalPort()), QUICK);
      try (Socket socket = server.accept()) {
        assertThat(client.id()).isEqualTo("tcp:127.0.0.1:" + socket.getPort());
        for (String answer : List.of("ACK", "ACK", "ACK\n")) {
          assertThat(socket.getInputStream().readNBytes(9))
              .asString(US_ASCII)
              .isEqualTo("HEARTBEAT");
          socket.getOutputStream().write(answer.getBytes(US_ASCII));
        }
        assertThat(client.process().awaitExit(Sockets.LIMIT)).isTrue();
        assertThat(client.process().exitCode()).isOne();
      }
    }
  }

  @Test
  void shouldRegisterBeatAndRegisterAgainWhenToldTo() throws IOException {
    programs.udp("program-1", List.of(Sockets.endpoint(one.getLocalPort())), QUICK);

    Hello hello = register(0);
    assertThat(hello.id()).isEqualTo("program-1");
    assertThat(hello.intervalMillis()).isEqualTo(INTERVAL_MILLIS);
    assertThat(hello.incarnation()).isGreaterThan(1_700_000_000_000L);
    for (int counter = 1; counter <= 4; counter++) {
      DatagramPacket beat = beatAfter(one, counter - 1);
      assertThat(BeatCodec.counter(beat.getData())).isEqualTo(counter);
      acknowledge(beat, 0);
    }
    assertThat(register(BeatCodec.REGISTER_AGAIN).id()).isEqualTo("program-1");
  }

  @Test
  void shouldRepeatAnUnansweredBeatToTheNextNode() throws IOException {
    var nodes = Stream.of(one, two).map(node -> Sockets.endpoint(node.getLocalPort())).toList();
    programs.udp("program-1", nodes, QUICK);
    register(0);
    int unanswered = BeatCodec.counter(beatAfter(one, 0).getData());

    // Without a round-trip estimate, the client waits longer and retries its latest beat.
    assertThat(BeatCodec.counter(beatAfter(two, 0).getData())).isGreaterThanOrEqualTo(unanswered);
  }

  /** Completes a registration, acknowledging any earlier beats with these flags. */
  private Hello register(int flags) throws IOException {
    while (true) {
      DatagramPacket packet = Sockets.receive(one);
      if (!(RegistrationMessage.decode(packet.getData(), packet.getLength())
          instanceof Hello hello)) {
        acknowledge(packet, flags);
      } else if (hello.cookie() != COOKIE) {
        Sockets.send(one, packet.getPort(), new Challenge(hello.nonce(), COOKIE).encode());
      } else {
        Welcome welcome = new Welcome(hello.nonce(), SESSION, KEY, INTERVAL_MILLIS);
        Sockets.send(one, packet.getPort(), welcome.encode());
        return hello;
      }
    }
  }

  /** Receives authentic beats until the counter changes. */
  private static DatagramPacket beatAfter(DatagramSocket node, int last) throws IOException {
    while (true) {
      DatagramPacket packet = Sockets.receive(node);
      byte[] data = packet.getData();
      if (BeatCodec.kindOf(data, data.length) == BeatCodec.Kind.BEAT) {
        assertThat(BeatCodec.session(data)).isEqualTo(SESSION);
        assertThat(BeatCodec.isAuthentic(BeatCodec.Kind.BEAT, KEY, data, data.length)).isTrue();
        if (BeatCodec.counter(data) != last) {
          return packet;
        }
      }
    }
  }

  private void acknowledge(DatagramPacket beat, int flags) throws IOException {
    int counter = BeatCodec.counter(beat.getData());
    Sockets.send(one, beat.getPort(), BeatCodec.ack(KEY, SESSION, counter, flags, INTERVAL_MILLIS));
  }
}
