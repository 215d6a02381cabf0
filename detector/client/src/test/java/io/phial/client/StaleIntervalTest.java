package io.phial.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.SessionMasterSecret;
import java.util.ArrayDeque;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * A phone briefly goes to the background. Its old node still sends the long interval after another
 * node has registered it with the short one. Found by seed 2 of {@code SdkSimulation}: the client
 * kept the long interval and was declared DEAD every 30 s.
 */
class StaleIntervalTest {
  private static final SessionMasterSecret SECRET = SessionMasterSecret.of(new byte[16]);
  private static final int SESSION = 77;

  private final ArrayDeque<byte[]> sent = new ArrayDeque<>();
  private final DrivenClient client =
      Phial.builder()
          .id("phone")
          .nodes(List.of(new Endpoint("127.0.0.1", 1)))
          .random(new SplittableRandom(1))
          .driven((node, datagram) -> sent.add(datagram));
  private long now;

  private void answer(byte[] datagram) {
    client.receive(0, datagram, datagram.length, now);
  }

  private void beatAndTell(int intervalMillis) {
    while (sent.isEmpty()) {
      now = Math.max(now + 1, client.wakeAtNanos());
      client.wake(now);
    }
    int counter = BeatCodec.counter(sent.remove());
    answer(BeatCodec.ack(SECRET.keyOf(SESSION), SESSION, counter, 0, intervalMillis));
  }

  @Test
  void shouldNotFollowWhatWasAgreedBeforeItsRegistration() {
    client.start(now);
    long nonce = RegistrationMessage.decode(sent.peek(), sent.remove().length).nonce();
    answer(new RegistrationMessage.Welcome(nonce, SESSION, SECRET.keyOf(SESSION), 1_000).encode());
    for (int beat = 1; beat <= 4; beat++) {
      beatAndTell(30_000);
      assertThat(client.status().interval()).hasSeconds(1);
    }
    beatAndTell(30_000);
    assertThat(client.status().interval()).hasSeconds(30);
  }
}
