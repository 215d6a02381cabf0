package io.phial.agent;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests queries against a fake node. */
class NodeApiClientTest {
  private static final String SOME =
      "{\"total\":5000,\"clients\":[{\"id\":\"g/a\",\"verdict\":\"DEAD\"},"
          + "{\"id\":\"g/b\",\"verdict\":\"DEAD\"},{\"id\":\"g/c\",\"verdict\":\"ALIVE\"}]}";
  private static final String LIVING =
      "{\"total\":2,\"clients\":[{\"id\":\"g/b\",\"verdict\":\"ALIVE\"},"
          + "{\"id\":\"g/z\",\"verdict\":\"ALIVE\"}]}";
  private static final Map<String, String> ANSWERS =
      Map.of(
          "/v1/clients?limit=1000&prefix=g%2F", SOME,
          "/v1/clients?limit=1000&prefix=g%2F&verdict=ALIVE", LIVING,
          "/v1/clients/g%2Fz", "{\"id\":\"g/z\",\"verdict\":\"SUSPECT\",\"beats\":7}");

  private HttpServer node;
  private NodeApiClient client;

  @BeforeEach
  void start() throws IOException {
    node = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 8);
    node.createContext(
        "/",
        exchange -> {
          String answer = ANSWERS.get(exchange.getRequestURI().toString());
          byte[] bytes = String.valueOf(answer).getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(answer == null ? 404 : 200, bytes.length);
          exchange.getResponseBody().write(bytes);
          exchange.close();
        });
    node.start();
    client =
        new NodeApiClient(List.of(new NodeAddress("127.0.0.1", 1, node.getAddress().getPort())));
  }

  @AfterEach
  void stop() {
    node.stop(0);
  }

  @Test
  void shouldNotLoseTheLivingOfALargeGroup() throws IOException {
    GroupSnapshot group = client.ask("g");
    assertThat(group.total()).isEqualTo(5000);
    assertThat(group.peers())
        .extracting(peer -> peer.id() + " " + peer.verdict())
        .containsExactly("g/b ALIVE", "g/z ALIVE", "g/a DEAD");
  }

  @Test
  void shouldAskForOneClient() throws IOException {
    assertThat(client.askFor("g/z").peers())
        .extracting(GroupMember::verdict)
        .containsExactly("SUSPECT");
    assertThat(client.askFor("g/never").peers()).isEmpty();
  }
}
