package io.phial.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.Transport;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class AwaitRegisteredTest {
  @Test
  void shouldAgreeWithTheStatusWhenTheListenerIsSlow() throws Exception {
    ConnectionStatusListener slow =
        new ConnectionStatusListener() {
          @Override
          public void onRegistered(Endpoint node, Duration interval) {
            LockSupport.parkNanos(200_000_000);
          }
        };
    try (ServerSocket node = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
        Phial phial =
            Phial.builder()
                .id("a")
                .nodes(List.of(new Endpoint("127.0.0.1", node.getLocalPort())))
                .transport(Transport.TCP)
                .interval(Duration.ofHours(24))
                .listener(slow)
                .connect()) {
      // On a slow machine the client may give up on a connection and open another.
      while (true) {
        try (Socket connection = node.accept()) {
          connection.getOutputStream().write("ACK\n".getBytes(StandardCharsets.US_ASCII));
          // Short waits, so that some begin while the listener runs.
          for (int i = 0; i < 45; i++) {
            if (phial.awaitRegistered(Duration.ofMillis(20))) {
              assertThat(phial.status().registered()).isTrue();
              phial.abandon();
              return;
            }
          }
        }
      }
    }
  }

  @Test
  void shouldNotWaitForAClosedClient() throws Exception {
    Phial phial = Phial.connect("a", "127.0.0.1:9");
    phial.close();
    assertThat(phial.awaitRegistered(Duration.ofDays(365_000))).isFalse();
  }
}
