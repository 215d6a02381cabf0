package io.phial.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.membership.wire.ValueSeal;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PeerAuthenticatorTest {
  private static final InetAddress HOST = InetAddress.getLoopbackAddress();
  private static final InetSocketAddress PORT = new InetSocketAddress(HOST, 5701);

  private final PeerAuthenticator authenticator = authenticator(ClusterFixture.KEY);

  private static PeerAuthenticator authenticator(String key) {
    return new PeerAuthenticator(
        new ValueSeal("test", ClusterFixture.keys(ClusterFixture.CLUSTER + key)),
        "127.0.0.1",
        new ClusterMeters(new SimpleMeterRegistry()));
  }

  @Test
  void shouldAcceptAGreetingOnlyAtItsAddress() throws Exception {
    PeerAuthenticator caller = authenticator(ClusterFixture.KEY);
    var deadNode = new InetSocketAddress(InetAddress.getByAddress(new byte[] {10, 0, 0, 9}), 5701);

    assertThat(authenticator.isGreeting(caller.greeting(PORT), HOST, 5701)).isTrue();
    assertThat(authenticator.isGreeting(caller.greeting(PORT), HOST, 5702)).isFalse();
    assertThat(authenticator.isGreeting(caller.greeting(deadNode), HOST, 5701)).isFalse();
  }

  @Test
  void shouldAcceptNoAnswerThatWasRecordedOrEchoed() {
    PeerAuthenticator caller = authenticator(ClusterFixture.KEY);
    byte[] greeting = caller.greeting(PORT);
    byte[] answer = authenticator.answer(greeting);
    byte[] last = caller.answer(answer);

    assertThat(caller.isAnswer(answer, greeting, HOST)).isTrue();
    assertThat(authenticator.isAnswer(last, answer, HOST)).isTrue();
    assertThat(caller.isAnswer(greeting, greeting, HOST)).isFalse();
    assertThat(caller.isAnswer(answer, caller.greeting(PORT), HOST)).isFalse();
    assertThat(authenticator.isAnswer(last, authenticator.answer(greeting), HOST)).isFalse();
  }

  @Test
  void shouldRefuseAnotherKeyAndAShortProof() {
    byte[] foreign = authenticator("7: AQIDBAUGBwgJCgsMDQ4PEA==").greeting(PORT);

    assertThat(authenticator.isGreeting(foreign, HOST, 5701)).isFalse();
    assertThat(authenticator.isGreeting(new byte[3], HOST, 5701)).isFalse();
  }

  @Test
  void shouldEvictTheOldestConnectionOfTheBusiestAddress() throws Exception {
    List<String> closed = new ArrayList<>();
    PeerAuthenticator.Waiting waiting = authenticator.new Waiting(2);
    waiting.add(() -> closed.add("peer"), HOST);
    for (String name : List.of("a", "b", "c")) {
      waiting.add(() -> closed.add(name), InetAddress.getByAddress(new byte[] {10, 0, 0, 9}));
    }

    assertThat(closed).containsExactly("a", "b");
  }
}
