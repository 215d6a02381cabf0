package io.phial.client;

import static io.phial.testkit.Ports.freePort;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.client.access.Credentials;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A client that cannot reach the cluster reports a useful reason. */
@Timeout(60)
class ProblemTest {
  private static Phial connect(Transport transport, String host, int port) {
    return Phial.builder()
        .id("a")
        .nodes(List.of(new Endpoint(host, port)))
        .transport(transport)
        .connect();
  }

  private static String problem(Phial phial, String expected) throws InterruptedException {
    // The next attempt may fail for another reason, so keep the text that matched.
    String problem = phial.status().problem();
    while (!problem.contains(expected)) {
      // The test timeout bounds this loop.
      Thread.sleep(10);
      problem = phial.status().problem();
    }
    assertThat(phial.awaitRegistered(Duration.ZERO)).isFalse();
    return problem;
  }

  @Test
  void shouldTellThatNobodyListens() throws Exception {
    int port = freePort();
    try (Phial phial = connect(Transport.TCP, "127.0.0.1", port)) {
      assertThat(problem(phial, "refused"))
          .isEqualTo("127.0.0.1:" + port + ": cannot connect: Connection refused");
    }
    try (Phial phial = connect(Transport.UDP, "127.0.0.1", port)) {
      assertThat(problem(phial, "answer")).isEqualTo("127.0.0.1:" + port + ": no answer");
    }
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldWarnWhenNoNodeEverAnswers(Transport transport) throws Exception {
    var warning = new CompletableFuture<String>();
    Phial.Builder builder = Credentials.warningTo(warning::complete).applyTo(Phial.builder());
    Phial phial = builder.id("a").nodes("127.0.0.1:" + freePort()).transport(transport).connect();
    try {
      assertThat(warning.get()).startsWith("no node accepts a; still trying: 127.0.0.1:");
    } finally {
      phial.abandon();
    }
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldTellThatAHostIsUnknown(Transport transport) throws Exception {
    try (Phial phial = connect(transport, "nowhere.invalid", 7070)) {
      assertThat(problem(phial, "host")).isEqualTo("nowhere.invalid:7070: unknown host");
    }
  }

  @Test
  void shouldTellThatAnotherServerIsThere() throws Exception {
    try (ServerSocket other = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      new Thread(() -> answerAsAWebServer(other)).start();
      try (Phial phial = connect(Transport.TCP, "127.0.0.1", other.getLocalPort())) {
        assertThat(problem(phial, "not a Phial node"))
            .endsWith("not a Phial node, it replied HTTP/1.1 400 Bad Request");
      }
    }
  }

  /** Answers every connection, because the client gives up on one after a second. */
  private static void answerAsAWebServer(ServerSocket server) {
    while (!server.isClosed()) {
      try (Socket socket = server.accept()) {
        socket
            .getOutputStream()
            .write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        socket.shutdownOutput();
        socket.getInputStream().readAllBytes();
      } catch (IOException e) {
        // The client has given up, or the test is over.
      }
    }
  }
}
