package io.phial.chaos.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.chaos.checker.ClientLink.Outcome;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.RegistrationMessage.Welcome;
import io.phial.protocol.SessionKey;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class PartitionedLinkTest {
  @Test
  void shouldLoseALateAckOfANodeThatWasCutOffMeanwhile() {
    var sender = new ClientLink.Sender("c", 1, DeclaredTiming.USUAL);
    var udp = new DatagramLink(sender, new SplittableRandom(1), null, node -> {});
    Set<Integer> cutOff = new HashSet<>();
    var backend =
        (Backend)
            Proxy.newProxyInstance(
                Backend.class.getClassLoader(),
                new Class<?>[] {Backend.class},
                (proxy, method, args) -> method.getName().equals("link") ? udp : cutOff);
    var link = new PartitionedLink(backend, Protocol.UDP, sender, false, node -> {});
    var goodbye = new ClientLink.Message(ClientLink.Kind.GOODBYE, 1, 0);
    List<Outcome> outcomes = new ArrayList<>();
    var key = new SessionKey(6, 6);
    link.send(0, goodbye, outcomes::add);
    udp.onDatagram(new Welcome(new SplittableRandom(1).nextLong(), 5, key, 1_000).encode(), 0);
    cutOff.add(0);
    link.send(1, goodbye, outcomes::add);

    byte[] ack = BeatCodec.ack(key, 5, 1, 0, 0);
    udp.onDatagram(ack, 0);
    assertThat(outcomes).isEmpty();
    udp.onDatagram(ack, 1);
    assertThat(outcomes).containsExactly(Outcome.ACKNOWLEDGED);
  }
}
