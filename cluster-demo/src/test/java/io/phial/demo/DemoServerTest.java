package io.phial.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DemoServerTest implements DemoServer.Controls {
  private static final String KILL = " /demo/fault?kind=KILL&target=n1";

  private final Vertx vertx = Vertx.vertx();
  private final List<Fault> faults = new CopyOnWriteArrayList<>();
  private final DemoServer server = new DemoServer(List.of(), this);
  private final int port = server.listen(vertx, null).await();
  private final String host = "Host: localhost:" + port;

  @Override
  public Map<String, Object> state(String clientId) {
    return Map.of();
  }

  @Override
  public void inject(Fault fault) {
    faults.add(fault);
  }

  @Override
  public void heal(Fault fault) {
    faults.remove(fault);
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  private int status(String request, String... headers) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(60_000);
      String text = request + " HTTP/1.1\r\n" + String.join("\r\n", headers) + "\r\n\r\n";
      socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
      return Integer.parseInt(
          new String(socket.getInputStream().readNBytes(12), 9, 3, StandardCharsets.UTF_8));
    }
  }

  @Test
  void shouldBreakAndHealForItsOwnPage() throws IOException {
    assertThat(status("GET /", host)).isEqualTo(200);
    assertThat(status("PUT" + KILL, host, "Origin: http://localhost:" + port)).isEqualTo(200);
    assertThat(faults).containsExactly(new Fault(Fault.Kind.KILL, "n1"));
    assertThat(status("DELETE" + KILL, host)).isEqualTo(200);
    assertThat(status("PUT /demo/fault?kind=MELT", host)).isEqualTo(400);
    assertThat(faults).isEmpty();
  }

  @Test
  void shouldRefuseOtherSites() throws IOException {
    assertThat(status("GET /", "Host: evil.example:" + port)).isEqualTo(403);
    for (String origin : List.of("http://evil.example", "null", "http://localhost:1")) {
      assertThat(status("PUT" + KILL, host, "Origin: " + origin)).isEqualTo(403);
    }
    assertThat(status("GET" + KILL, host)).isEqualTo(404);
    assertThat(faults).isEmpty();
  }

  @Test
  void shouldFallBackOnlyFromTheDefaultPort() {
    Vertx other = Vertx.vertx();
    try {
      assertThat(server.listen(other, null).await()).isNotEqualTo(port);
      assertThatThrownBy(() -> server.listen(other, port).await())
          .hasMessageContaining("--port " + port);
    } finally {
      other.close().await();
    }
  }
}
