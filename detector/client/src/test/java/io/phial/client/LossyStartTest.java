package io.phial.client;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.SessionKey;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Starts UDP clients on a link that loses 40 % in each direction, in virtual time. */
class LossyStartTest {
  private static final int SESSION = 77;
  private static final SessionKey KEY = new SessionKey(1, 2);
  private static final List<Endpoint> NODES =
      IntStream.rangeClosed(1, 3).mapToObj(port -> new Endpoint("127.0.0.1", port)).toList();

  /** When a new client with an interval of 1 s is DEAD. */
  private static final long DEAD_NANOS = 8_300 * MILLI;

  @Test
  void shouldRarelyMissItsFirstDeadline() {
    assertThat(IntStream.range(0, 10_000).filter(seed -> new Run(seed).missesDeadline()).count())
        .isLessThanOrEqualTo(1);
  }

  private static final class Run implements DrivenClient.Network {
    private final PriorityQueue<Map.Entry<Long, Runnable>> arrivals =
        new PriorityQueue<>(Map.Entry.comparingByKey());
    private final SplittableRandom random;
    private final UdpProtocol protocol;
    private long nowNanos;
    private long deadlineNanos = Long.MAX_VALUE;
    private int beats;

    Run(int seed) {
      random = new SplittableRandom(seed);
      ProtocolOptions options = TestOptions.of("a", NODES, Transport.UDP, SECOND, 5);
      protocol = new UdpProtocol(options, new ConnectionStatusListener() {}, random.split(), this);
    }

    boolean missesDeadline() {
      protocol.start(nowNanos);
      while (beats < 10) {
        long arrivalNanos = arrivals.isEmpty() ? Long.MAX_VALUE : arrivals.element().getKey();
        nowNanos = Math.max(nowNanos, Math.min(arrivalNanos, protocol.wakeAtNanos()));
        if (nowNanos > deadlineNanos) {
          return true;
        } else if (nowNanos == arrivalNanos) {
          arrivals.remove().getValue().run();
        } else {
          protocol.onWake(nowNanos);
        }
      }
      return false;
    }

    @Override
    public void send(int node, byte[] data) {
      carry(() -> {
        byte[] answer = answer(data);
        carry(() -> protocol.onDatagram(node, answer, answer.length, nowNanos));
      });
    }

    private void carry(Runnable arrival) {
      if (random.nextDouble() >= 0.4) {
        long delayNanos = (long) (random.nextExponential() * 30 * MILLI);
        arrivals.add(Map.entry(nowNanos + delayNanos, arrival));
      }
    }

    private byte[] answer(byte[] data) {
      var hello = (RegistrationMessage.Hello) RegistrationMessage.decode(data, data.length);
      if (hello != null && hello.cookie() == 0) {
        return new RegistrationMessage.Challenge(hello.nonce(), 99).encode();
      }
      deadlineNanos = nowNanos + DEAD_NANOS;
      if (hello != null) {
        return new RegistrationMessage.Welcome(hello.nonce(), SESSION, KEY, 1_000).encode();
      }
      beats++;
      return BeatCodec.ack(KEY, SESSION, BeatCodec.counter(data), 0, 0);
    }
  }
}
