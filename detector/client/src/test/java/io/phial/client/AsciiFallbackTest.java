package io.phial.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Transport;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class AsciiFallbackTest {
  @Test
  void shouldRepeatInAsciiAFailureThatAnOlderNodeRefuses() throws Exception {
    try (ServerSocket node = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      Phial client =
          Phial.builder()
              .id("a")
              .nodes("127.0.0.1:" + node.getLocalPort())
              .transport(Transport.TCP)
              .connect();
      var confirmed = CompletableFuture.supplyAsync(() -> client.gone("диск 90%"));

      assertThat(failure(node, "ERR GONE must be followed by at most 100 characters"))
          .isEqualTo("GONE диск 90%");
      assertThat(failure(node, "OK")).isEqualTo("GONE ???? 90%");
      assertThat(confirmed.get()).isTrue();
    }
  }

  @Test
  void shouldNeverChangeAnId() {
    AsciiFallback fallback = new AsciiFallback("é");
    byte[] line = TcpLineEncoder.of("HEARTBEAT é");

    assertThat(fallback.onError("ERR id must be one word of 1 to 128 printable ASCII")).isTrue();
    assertThat(fallback.apply(line)).isEqualTo(line);
  }

  /** Acknowledges beats until a failure comes, and returns that line. */
  private static String failure(ServerSocket node, String reply) throws Exception {
    try (Socket socket = node.accept()) {
      var lines = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
      String line;
      while (!(line = lines.readLine()).startsWith("GONE")) {
        socket.getOutputStream().write(TcpLineEncoder.of("ACK"));
      }
      socket.getOutputStream().write(TcpLineEncoder.of(reply));
      return line;
    }
  }
}
