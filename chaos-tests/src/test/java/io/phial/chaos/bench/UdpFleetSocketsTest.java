package io.phial.chaos.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import org.junit.jupiter.api.Test;

class UdpFleetSocketsTest {
  @Test
  void shouldNotShareASendBufferBetweenDestinations() throws Exception {
    try (Selector selector = Selector.open()) {
      UdpFleetSockets sockets = new UdpFleetSockets(selector);
      for (String host : new String[] {"192.0.2.1", "192.0.2.2", "192.0.2.1"}) {
        sockets.socket(new InetSocketAddress(host, 9), 0);
      }
      assertThat(sockets.send(InetSocketAddress.createUnresolved("a", 9), 0, new byte[1]))
          .isFalse();
      assertThat(selector.keys()).hasSize(2);
      sockets.closeIf(address -> true);
      assertThat(selector.keys()).noneMatch(SelectionKey::isValid);
    }
  }
}
