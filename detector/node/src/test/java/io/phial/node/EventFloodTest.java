package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.OutputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EventFloodTest {
  private final HttpClient http = HttpClient.newHttpClient();

  private void send(PhialNode node, String method, String path) throws Exception {
    URI uri = URI.create("http://" + node.info().http() + "/v1/clients/" + path);
    var request = HttpRequest.newBuilder(uri).method(method, HttpRequest.BodyPublishers.noBody());
    assertThat(http.send(request.build(), HttpResponse.BodyHandlers.discarding()).statusCode())
        .isEqualTo(200);
  }

  @Test
  void shouldKeepADeathAndShowTheFloodOfAnotherTenant() throws Exception {
    PhialNode node = new PhialNode(NodeFixture.config("n1", Map.of("events.capacity", "128")), "t");
    await(node.start());
    try (Socket socket = new Socket(node.info().tcp().host(), node.info().tcp().port())) {
      OutputStream out = socket.getOutputStream();
      out.write("HEARTBEAT bank/1 interval=1h\n".getBytes(StandardCharsets.UTF_8));
      NodeFixture.untilLast(node, "bank/1", "ALIVE");
      out.write("GONE crashed\n".getBytes(StandardCharsets.UTF_8));
      NodeFixture.untilLast(node, "bank/1", "DEAD");
      for (int i = 0; i < 70; i++) {
        send(node, "PUT", "shop/x/beat");
        send(node, "DELETE", "shop/x/beat");
      }
      send(node, "PUT", "shop/last/beat?interval=1h");
      NodeFixture.untilLast(node, "shop/last", "ALIVE");
      NodeFixture.untilLast(node, "shop/x", "LEFT");
      assertThat(NodeFixture.told(node, "bank/1")).contains("ALIVE DEAD");
      until(
          "a problem",
          () -> NodeFixture.get(node, "/v1/nodes").body().contains("delays its events"));
    } finally {
      await(node.stop());
    }
  }
}
