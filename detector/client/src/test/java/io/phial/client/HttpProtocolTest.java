package io.phial.client;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.client.HttpProtocol.Answer;
import io.phial.client.HttpProtocol.Request;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** The client has one address, as behind a reverse proxy. */
class HttpProtocolTest {
  private final Queue<Request> requests = new ArrayDeque<>();
  private final HttpProtocol protocol =
      new HttpProtocol(
          TestOptions.of("a", List.of(new Endpoint("127.0.0.1", 1)), Transport.TCP, SECOND, 5),
          new Recorder(),
          new SplittableRandom(1),
          requests::add);
  private long now;

  @Test
  void shouldRepeatAGoodbyeWhileNodesBehindTheProxyHang() {
    protocol.start(now);
    protocol.goodbye(now);
    failAfter(SECOND);
    failAfter(5 * SECOND);

    assertThat(protocol.isDone()).isFalse();
    assertThat(requests).extracting(Request::method).containsExactly("DELETE");
  }

  @Test
  void shouldGiveUpAGoodbyeAfterASecondOfRefusedConnections() {
    protocol.start(now);
    protocol.goodbye(now);
    while (!protocol.isDone()) {
      failAfter(MILLI);
    }

    assertThat(now).isBetween(SECOND, 2 * SECOND);
  }

  private void failAfter(long nanos) {
    requests.remove();
    now += nanos;
    protocol.onAnswer(new Answer(0, "no answer", 0), now);
    while (requests.isEmpty() && !protocol.isDone()) {
      now += 10 * MILLI;
      protocol.onWake(now);
    }
  }
}
