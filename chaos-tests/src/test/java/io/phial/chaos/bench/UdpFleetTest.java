package io.phial.chaos.bench;

import static io.phial.chaos.bench.FleetTest.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.wire.BeatCodec;
import io.phial.core.wire.RegistrationMessage;
import io.phial.core.wire.SessionKey;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the fleet against a UDP socket that imitates a node. */
@Timeout(60)
class UdpFleetTest {
  private static final int CLIENTS = 300;

  private final Set<String> ids = ConcurrentHashMap.newKeySet();
  private final Map<Integer, AtomicLong> beats = new ConcurrentHashMap<>();
  private final Set<BeatCodec.Kind> kinds = ConcurrentHashMap.newKeySet();
  private DatagramChannel socket;
  private Thread node;

  @BeforeEach
  void start() throws Exception {
    socket = DatagramChannel.open();
    socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    node = new Thread(this::serve);
    node.start();
  }

  @AfterEach
  void stop() throws Exception {
    socket.close();
    node.join();
  }

  private static SessionKey keyOf(int session) {
    return new SessionKey(session, 31L * session);
  }

  private void serve() {
    Map<String, Integer> sessions = new HashMap<>();
    ByteBuffer in = ByteBuffer.allocate(512);
    try {
      while (true) {
        in.clear();
        var from = socket.receive(in);
        byte[] answer = answer(Arrays.copyOf(in.array(), in.position()), sessions);
        if (answer.length > 0) {
          socket.send(ByteBuffer.wrap(answer), from);
        }
      }
    } catch (IOException e) {
      // Closed by the test.
    }
  }

  private byte[] answer(byte[] data, Map<String, Integer> sessions) {
    int session = BeatCodec.session(data);
    if (session == 0) {
      if (!(RegistrationMessage.decode(data, data.length)
          instanceof RegistrationMessage.Hello hello)) {
        return new byte[0];
      }
      if (hello.cookie() == 0) {
        return new RegistrationMessage.Challenge(hello.nonce(), 77).encode();
      }
      ids.add(hello.id());
      int given = sessions.computeIfAbsent(hello.id(), id -> sessions.size() + 1);
      return new RegistrationMessage.Welcome(hello.nonce(), given, keyOf(given), 100).encode();
    }
    kinds.add(BeatCodec.kindOf(data, data.length));
    beats.computeIfAbsent(session, s -> new AtomicLong()).incrementAndGet();
    return BeatCodec.ack(keyOf(session), session, BeatCodec.counter(data), 0, 0);
  }

  @Test
  void shouldKeepManyClientsRegisteredAndBeatingOverAFewSockets() throws Exception {
    String nodes = "--nodes=127.0.0.1:" + socket.socket().getLocalPort();
    String args = " --id-prefix=f- --interval=100ms --jitter=1ms --payload=8 --clients=" + CLIENTS;
    try (Fleet<?> fleet = Fleet.start(FleetTest.options(nodes + args))) {
      until(() -> fleet.totals.registered() == CLIENTS);
      until(() -> fleet.totals.acknowledged() >= 3 * CLIENTS);
      assertThat(ids).hasSize(CLIENTS).contains("f-0", "f-299");
      assertThat(kinds).containsExactly(BeatCodec.Kind.PAYLOAD_BEAT);
      fleet.abandon(0, 100);
      until(() -> fleet.totals.registered() == CLIENTS - 100);
      Map<Integer, Long> before = new HashMap<>();
      beats.forEach((session, count) -> before.put(session, count.get()));
      Set<Integer> still = new HashSet<>();
      until(
          () -> {
            beats.forEach(
                (session, count) -> {
                  if (count.get() > before.getOrDefault(session, 0L) + 2) {
                    still.add(session);
                  }
                });
            return still.size() == CLIENTS - 100;
          });
    }
  }
}
