package io.phial.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.Transport;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Connections whose acks come late, or never. */
class LateAckTest {
  private static final long MILLI = 1_000_000L;
  private static final byte[] ACK = "ACK\n".getBytes(StandardCharsets.US_ASCII);

  private final List<String> done = new ArrayList<>();
  private final ArrayDeque<Long> beatsNanos = new ArrayDeque<>();
  private long now = Long.MAX_VALUE - 100 * MILLI;

  private final class Outbox implements TcpActions {
    @Override
    public void connect(int node) {
      done.add("connect " + node);
    }

    @Override
    public void learn(Endpoint node) {}

    @Override
    public String network() {
      return "late";
    }

    @Override
    public void write(byte[] bytes) {
      beatsNanos.add(now);
    }

    @Override
    public void disconnect() {
      done.add("disconnect");
    }
  }

  private TcpProtocol connected(long intervalMillis, long seed) {
    done.clear();
    beatsNanos.clear();
    List<Endpoint> nodes = List.of(new Endpoint("127.0.0.1", 1), new Endpoint("127.0.0.1", 2));
    TcpProtocol protocol =
        new TcpProtocol(
            TestOptions.of("a", nodes, Transport.TCP, intervalMillis * MILLI, 5),
            new Recorder(),
            new SplittableRandom(seed),
            new Outbox());
    protocol.start(now);
    protocol.onConnected(now);
    protocol.onBytes(ACK, ACK.length, now);
    beatsNanos.clear();
    return protocol;
  }

  private void pass(TcpProtocol protocol) {
    assertThat(protocol.wakeAtNanos() - now).isPositive();
    now = protocol.wakeAtNanos();
    protocol.onWake(now);
  }

  @Test
  void shouldLeaveLateAcksToTcp() {
    for (long interval : new long[] {50, 200, 1_000, 30_000}) {
      TcpProtocol protocol = connected(interval, interval);
      for (int acks = 0; acks < 100; ) {
        Long oldest = beatsNanos.peek();
        if (oldest != null && oldest + 400 * MILLI - protocol.wakeAtNanos() < 0) {
          now = oldest + 400 * MILLI;
          beatsNanos.remove();
          protocol.onBytes(ACK, ACK.length, now);
          acks++;
        } else {
          pass(protocol);
        }
      }
      assertThat(done).as("at " + interval + " ms").containsExactly("connect 0");
    }
  }

  @Test
  void shouldReachTheNextNodeSoonWhenNoneComes() {
    long[][] cases = {{50, 500}, {1_000, 1_500}, {2_000, 3_000}, {30_000, 5_000}};
    for (long[] each : cases) {
      for (int seed = 0; seed < 20; seed++) {
        TcpProtocol protocol = connected(each[0], seed);
        while (!done.contains("connect 1")) {
          pass(protocol);
        }
        long waited = (now - beatsNanos.element()) / MILLI;
        assertThat(waited).as("at " + each[0] + " ms").isBetween(each[1], each[1] + 250);
      }
    }
  }
}
