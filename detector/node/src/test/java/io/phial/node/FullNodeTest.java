package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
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

  @Test
  void shouldCountStartingProgramsTowardsTheLimit() throws Exception {
    PhialNode node = new PhialNode(config("n1", Map.of("clients.max", "1")), "test");
    await(node.start());
    try {
      until("the first to be listed", () -> starting(node, "a").equals("OK"));
      assertThat(starting(node, "b")).startsWith("ERR node full");
    } finally {
      await(node.stop());
    }
  }

  private static String starting(PhialNode node, String id) throws IOException {
    try (Socket socket = new Socket(node.info().tcp().host(), node.info().tcp().port())) {
      String line = "DOWN " + id + " interval=1s state=starting wait=1h reason=404\n";
      socket.getOutputStream().write(line.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII).strip();
    }
  }
}
