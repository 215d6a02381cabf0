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

  private final PeerAuthenticator gate = gate(ClusterFixture.KEY);

  private static PeerAuthenticator gate(String key) {
    return new PeerAuthenticator(
        new ValueSeal("test", ClusterFixture.keys(ClusterFixture.CLUSTER + key)),
        "127.0.0.1",
        new ClusterMeters(new SimpleMeterRegistry()));
  }

  @Test
  void shouldAcceptAGreetingOnlyAtItsAddress() throws Exception {
    PeerAuthenticator caller = gate(ClusterFixture.KEY);
    var deadNode = new InetSocketAddress(InetAddress.getByAddress(new byte[] {10, 0, 0, 9}), 5701);

    assertThat(gate.isGreeting(caller.greeting(PORT), HOST, 5701)).isTrue();
    assertThat(gate.isGreeting(caller.greeting(PORT), HOST, 5702)).isFalse();
    assertThat(gate.isGreeting(caller.greeting(deadNode), HOST, 5701)).isFalse();
  }

  @Test
  void shouldAcceptNoAnswerThatWasRecordedOrEchoed() {
    PeerAuthenticator caller = gate(ClusterFixture.KEY);
    byte[] greeting = caller.greeting(PORT);
    byte[] answer = gate.answer(greeting);
    byte[] last = caller.answer(answer);

    assertThat(caller.isAnswer(answer, greeting, HOST)).isTrue();
    assertThat(gate.isAnswer(last, answer, HOST)).isTrue();
    assertThat(caller.isAnswer(greeting, greeting, HOST)).isFalse();
    assertThat(caller.isAnswer(answer, caller.greeting(PORT), HOST)).isFalse();
    assertThat(gate.isAnswer(last, gate.answer(greeting), HOST)).isFalse();
  }

  @Test
  void shouldRefuseAnotherKeyAndAShortProof() {
    byte[] foreign = gate("7: AQIDBAUGBwgJCgsMDQ4PEA==").greeting(PORT);

    assertThat(gate.isGreeting(foreign, HOST, 5701)).isFalse();
    assertThat(gate.isGreeting(new byte[3], HOST, 5701)).isFalse();
  }

  @Test
  void shouldEvictTheOldestConnectionOfTheBusiestAddress() throws Exception {
    List<String> closed = new ArrayList<>();
    PeerAuthenticator.Waiting waiting = gate.new Waiting(2);
    waiting.add(() -> closed.add("peer"), HOST);
    for (String name : List.of("a", "b", "c")) {
      waiting.add(() -> closed.add(name), InetAddress.getByAddress(new byte[] {10, 0, 0, 9}));
    }

    assertThat(closed).containsExactly("a", "b");
  }
}
