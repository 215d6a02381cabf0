package io.phial.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.RegistrationMessage.Refused;
import io.phial.protocol.RegistrationMessage.Welcome;
import io.phial.protocol.SessionKey;
import io.phial.protocol.SessionRequest;
import io.phial.protocol.SessionTickets;
import io.phial.protocol.SignedRegistration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A UDP client under access control, on a simulated clock. */
class ProtectedSessionTest implements DrivenClient.Network {
  private static final long SECOND = 1_000_000_000L;
  private static final int SESSION = 77;
  private static final SessionKey KEY = new SessionKey(1, 2);

  private final List<String> requests = new ArrayList<>();
  private final List<byte[]> sent = new ArrayList<>();
  private final UdpProtocol protocol =
      new UdpProtocol(
          TestOptions.of("a", List.of(new Endpoint("h", 1)), Transport.UDP, SECOND, 5),
          new Recorder(),
          new SplittableRandom(1),
          this);
  private long now;

  @Override
  public void send(int node, byte[] data) {
    sent.add(data);
  }

  @Override
  public boolean isKnown(int node) {
    return true;
  }

  @Override
  public void refresh(int node) {}

  @Override
  public boolean requestsSessions() {
    return true;
  }

  @Override
  public void requestSession(String target) {
    requests.add(target);
  }

  @BeforeEach
  void start() {
    protocol.start(now);
    wake();
  }

  @Test
  void shouldBackOffAndSendNoDatagramWhileTheTokenIsRefused() {
    while (now < 300 * SECOND) {
      protocol.onSessionFailure("unauthorized: expired", Backoff.REFUSED_NANOS, now);
      wake();
    }
    assertThat(requests).hasSizeBetween(10, 70);
    assertThat(sent).isEmpty();
    assertThat(protocol.status().problem()).contains("unauthorized: expired");
  }

  @Test
  void shouldAskAgainSoonIfTheOwnerMayHaveRegisteredIt() {
    for (int i = 0; i < 30; i++) {
      long before = now;
      String reason = i == 0 ? "owner not reached" : "busy";
      protocol.onSessionFailure("no session from a:1: " + reason + ", try again", SECOND, now);
      wake();
      assertThat(now - before).isBetween(SECOND, 3 * SECOND);
    }
    assertThat(requests).hasSize(31);
  }

  @Test
  void shouldSendTheTicketUntilAnAckAndOnceOnRequest() {
    grant(KEY, 9);
    wake();
    assertThat(last()).isEqualTo(SessionTickets.attach(9, BeatCodec.beat(KEY, SESSION, 1)));
    acknowledge(false);
    wake();
    byte[] bare = last();
    assertThat(bare).hasSize(10);
    receive(SessionTickets.request(bare));
    receive(SessionTickets.request(bare));
    assertThat(sent).hasSize(3);
    assertThat(last()).isEqualTo(SessionTickets.attach(9, bare));
  }

  @Test
  void shouldRegisterAgainWhenAskedForATicketThatItNeverHad() {
    grant(KEY, SessionTickets.NONE);
    wake();
    receive(SessionTickets.request(BeatCodec.beat(KEY, SESSION, 2)));
    assertThat(sent).as("the request is for another beat").hasSize(1);
    receive(SessionTickets.request(last()));
    assertThat(RegistrationMessage.decode(last(), last().length)).isInstanceOf(Hello.class);
  }

  @Test
  void shouldRegisterAgainOnlyIfItsTicketIsRejectedAndNoAcksCome() {
    grant(KEY, 9);
    wake();
    byte[] rejection = Arrays.copyOf(last(), SessionTickets.HEADER_BYTES);
    receive(rejection);
    while (now < 60 * SECOND) {
      wake();
      receive(
          SessionTickets.request(BeatCodec.beat(KEY, SESSION, (int) protocol.status().beats())));
      receive(Arrays.copyOf(SessionTickets.attach(8, new byte[10]), SessionTickets.HEADER_BYTES));
    }
    assertThat(sent).allMatch(data -> SessionTickets.read(data, data.length) == 9);

    receive(rejection);
    receive(new Refused(hello().nonce(), 0, Refused.TOKEN_REQUIRED).encode());
    wake();
    assertThat(requests).hasSize(2);
  }

  @Test
  void shouldKeepItsKeyDespiteForgedReplies() {
    grant(KEY, 9);
    protocol.rejoin(0, now);
    long nonce = hello().nonce();
    receive(new Welcome(nonce, 5, new SessionKey(6, 6), 1000).encode());
    receive(new Refused(nonce, 3_600_000, "busy").encode());
    receive(new Refused(nonce, 3_600_000, Refused.TOKEN_REQUIRED).encode());
    assertThat(protocol.status().registered()).isFalse();
    wake();
    assertThat(requests).hasSize(2);
    wake();
    assertThat(sent).hasSize(2);
    receive(SignedRegistration.encode(new Welcome(hello().nonce(), 5, KEY, 1000, -1, 4), KEY));
    assertThat(protocol.status().registered()).isTrue();
  }

  @Test
  void shouldKeepBeatingWhileItRenewsItsKey() {
    grant(KEY, 9);
    while (protocol.status().beats() < 30) {
      wake();
      acknowledge(true);
    }
    assertThat(requests).hasSize(2);
    assertThat(now).isLessThan(31 * SECOND);
    SessionKey next = new SessionKey(3, 4);
    grant(next, 8);
    wake();
    assertThat(last()).isEqualTo(SessionTickets.attach(8, BeatCodec.beat(next, SESSION, 31)));
  }

  @Test
  void shouldNotRenewItsKeyDuringASilence() {
    grant(KEY, 9);
    protocol.state(
        DurableReport.silence(DurableReport.Kind.QUIET, () -> 100_000 - now / 1_000_000), now);
    while (now < 90 * SECOND) {
      wake();
      acknowledge(true);
    }
    assertThat(requests).hasSize(1);
  }

  @Test
  void shouldDeclareAModeThatChangedDuringTheRequest() {
    protocol.background(true, now);
    grant(KEY, 9);
    wake();
    assertThat(hello().traits().mode()).isEqualTo(ClientTraits.Mode.BACKGROUND);
  }

  @Test
  void shouldSayGoodbyeWhenClosedDuringTheRequest() {
    protocol.goodbye(now);
    grant(KEY, 9);
    assertThat(last()).isEqualTo(SessionTickets.attach(9, BeatCodec.goodbye(KEY, SESSION, 1)));
  }

  private void grant(SessionKey key, long ticket) {
    protocol.onSessionResponse(
        SessionRequest.json(new Welcome(0, SESSION, key, 1000, 900, ticket)), now);
  }

  private void acknowledge(boolean renew) {
    int counter = (int) protocol.status().beats();
    receive(BeatCodec.ack(KEY, SESSION, counter, renew ? BeatCodec.RENEW_KEY : 0, 0));
  }

  private void receive(byte[] data) {
    protocol.onDatagram(0, data, data.length, now);
  }

  private void wake() {
    now = Math.max(now, protocol.wakeAtNanos());
    protocol.onWake(now);
  }

  private byte[] last() {
    return sent.get(sent.size() - 1);
  }

  private Hello hello() {
    return (Hello) SignedRegistration.decode(last(), last().length, KEY);
  }
}
