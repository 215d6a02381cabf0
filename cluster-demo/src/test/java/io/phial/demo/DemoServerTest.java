package io.phial.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.Socket;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DemoServerTest {
  private static final String KILL = " /demo/fault?kind=KILL&target=n1";

  @AutoClose private final DemoCluster cluster = new DemoCluster(ClusterSpec.defaults());
  @AutoClose private final LossyNetwork network = new LossyNetwork(new SplittableRandom(1));
  @AutoClose private DemoServer server;
  private FaultPanel panel;
  private int port;
  private String host;

  @BeforeEach
  void listen() throws Exception {
    cluster.open();
    panel = new FaultPanel(cluster, network, work -> {});
    server = new DemoServer(panel);
    port = server.listen(null);
    host = "Host: localhost:" + port;
  }

  private int status(String request, String... headers) throws IOException {
    try (Socket socket = new Socket(Sockets.HOST, port)) {
      socket.setSoTimeout(Sockets.LIMIT_MILLIS);
      String text = request + " HTTP/1.1\r\n" + String.join("\r\n", headers) + "\r\n\r\n";
      socket.getOutputStream().write(text.getBytes(UTF_8));
      return Integer.parseInt(new String(socket.getInputStream().readNBytes(12), 9, 3, UTF_8));
    }
  }

  @Test
  void shouldBreakAndHealForItsOwnPageOnceTheNodesRun() throws IOException {
    assertThat(status("GET /", host)).isEqualTo(200);
    assertThat(status("PUT" + KILL, host)).isEqualTo(409);
    network.loop.execute(panel::enable);
    assertThat(status("PUT" + KILL, host, "Origin: http://localhost:" + port)).isEqualTo(200);
    assertThat(panel.faults.state("n1")).isEqualTo(Faults.State.KILLED);
    assertThat(status("DELETE" + KILL, host)).isEqualTo(200);
    assertThat(status("PUT /demo/fault?kind=MELT", host)).isEqualTo(400);
    assertThat(status("PUT /demo/fault?kind=KILL&target=n9", host)).isEqualTo(400);
    assertThat(panel.faults.rows(0)).isEmpty();
  }

  @Test
  void shouldRefuseOtherSites() throws IOException {
    network.loop.execute(panel::enable);
    assertThat(status("GET /", "Host: evil.example:" + port)).isEqualTo(403);
    for (String origin : List.of("http://evil.example", "null", "http://localhost:1")) {
      assertThat(status("PUT" + KILL, host, "Origin: " + origin)).isEqualTo(403);
    }
    assertThat(status("GET" + KILL, host)).isEqualTo(404);
    assertThat(panel.faults.rows(0)).isEmpty();
  }

  @Test
  void shouldFallBackOnlyFromTheDefaultPort() {
    try (DemoServer other = new DemoServer(panel)) {
      assertThat(other.listen(null)).isNotEqualTo(port);
      assertThatThrownBy(() -> other.listen(port)).hasMessageContaining("--port " + port);
    }
  }
}
