package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.until;

import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a real node whose event loops share one client limit. */
@Timeout(60)
class FullNodeTest {
  private static final int CLIENTS = 1_001;

  @Test
  void shouldTakeEveryClientThatItHasRoomFor() throws Exception {
    Map<String, String> options =
        Map.of("clients.max", Integer.toString(CLIENTS), "node.event-loops", "4");
    PhialNode node = new PhialNode(config("n1", options), "test");
    await(node.start());
    try (UdpClients clients = new UdpClients()) {
      clients.connect(node, CLIENTS, "c", Duration.ofSeconds(5));
      until("all to be registered", () -> clients.registered() == CLIENTS);
    } finally {
      await(node.stop());
    }
  }
}
