package io.phial.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.SessionMasterSecret;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class DrivenClientTest {
  private static final long SECOND = 1_000_000_000L;
  private static final SessionMasterSecret SECRET = SessionMasterSecret.of(new byte[16]);
  private static final int SESSION = 77;

  private static Phial.Builder described() {
    return Phial.builder()
        .id("driven")
        .nodes(List.of(new Endpoint("127.0.0.1", 1)))
        .interval(Duration.ofSeconds(1))
        .random(new SplittableRandom(1));
  }

  private static byte[] answer(byte[] said) {
    if (RegistrationMessage.decode(said, said.length) instanceof RegistrationMessage.Hello hello) {
      return hello.cookie() == 0
          ? new RegistrationMessage.Challenge(hello.nonce(), 5).encode()
          : new RegistrationMessage.Welcome(hello.nonce(), SESSION, SECRET.keyOf(SESSION), 1_000)
              .encode();
    }
    return BeatCodec.ack(SECRET.keyOf(SESSION), SESSION, BeatCodec.counter(said), 0, 0);
  }

  @Test
  void shouldRepeatAFailureThatIsLostOrMeetsANodeWithoutItsSession() {
    ArrayDeque<byte[]> sent = new ArrayDeque<>();
    DrivenClient client = described().driven((node, datagram) -> sent.add(datagram));
    client.start(0);
    client.gone("disk full", 0);
    int failures = 0;
    for (long now = 0; !client.isOver(); now += SECOND / 100) {
      client.wake(now);
      while (!sent.isEmpty()) {
        byte[] said = sent.remove();
        byte[] answer = answer(said);
        if (BeatCodec.session(said) == SESSION) {
          assertThat(BeatCodec.reason(said)).isEqualTo("disk full");
          int flags = ++failures == 2 ? BeatCodec.REGISTER_AGAIN : 0;
          answer = BeatCodec.ack(SECRET.keyOf(SESSION), SESSION, BeatCodec.counter(said), flags, 0);
        }
        if (failures != 1) {
          client.receive(0, answer, answer.length, now);
        }
      }
    }
    assertThat(failures).isEqualTo(3);
    assertThat(client.status().registrations()).isEqualTo(2);
    assertThat(client.status().beats()).as("a failure is no beat").isZero();
  }

  @Test
  void shouldRegisterBeatAndLeaveOnTheClockOfItsCaller() {
    ArrayDeque<byte[]> sent = new ArrayDeque<>();
    DrivenClient client = described().driven((node, datagram) -> sent.add(datagram));
    // The clock wraps during the test.
    long now = Long.MAX_VALUE - 3 * SECOND;
    client.start(now);
    for (int i = 0; i < 40; i++) {
      while (!sent.isEmpty()) {
        byte[] answer = answer(sent.remove());
        client.receive(DrivenClient.ANY_NODE, answer, answer.length, now);
      }
      now += Math.max(0, client.wakeAtNanos() - now);
      client.wake(now);
    }
    assertThat(client.status().registered()).isTrue();
    assertThat(client.status().beats()).isGreaterThan(30);
    assertThat(client.isOver()).isFalse();
    client.leave(now);
    byte[] goodbye = answer(sent.removeLast());
    client.receive(0, goodbye, goodbye.length, now);
    assertThat(client.isOver()).isTrue();
  }

  private static long incarnation(Phial.Builder builder) {
    ArrayDeque<byte[]> sent = new ArrayDeque<>();
    builder.driven((node, datagram) -> sent.add(datagram)).start(1);
    byte[] hello = sent.remove();
    RegistrationMessage said =
        Objects.requireNonNull(RegistrationMessage.decode(hello, hello.length));
    return ((RegistrationMessage.Hello) said).incarnation();
  }

  @Test
  void shouldBeginAHigherIncarnationWithEachConnectOfAnId() {
    Phial.Builder once = described();
    long before = System.currentTimeMillis();
    long last = 0;
    for (int i = 0; i < 50; i++) {
      long next = incarnation(i % 2 == 0 ? once : described());
      assertThat(next).isGreaterThan(last).isGreaterThanOrEqualTo(before);
      last = next;
    }
    assertThat(incarnation(once.incarnation(7))).isEqualTo(7);
  }

  @Test
  void shouldRefuseToDriveAConnection() {
    assertThatThrownBy(() -> described().transport(Transport.TCP).driven((node, data) -> {}))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("transport must be UDP, was TCP");
  }
}
