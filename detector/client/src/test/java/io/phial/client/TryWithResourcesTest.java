package io.phial.client;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.Transport;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class TryWithResourcesTest {
  private final FutureTask<String> lastLine = new FutureTask<>(this::serve);
  private ServerSocket node;

  @BeforeEach
  void listen() throws IOException {
    node = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
    Thread.ofVirtual().start(lastLine);
  }

  @AfterEach
  void stop() throws IOException {
    node.close();
  }

  /** Acknowledges the beats, and returns the line that ends the client. */
  private String serve() throws IOException {
    while (true) {
      try (Socket client = node.accept()) {
        var lines = new BufferedReader(new InputStreamReader(client.getInputStream(), US_ASCII));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
          boolean isBeat = line.startsWith("HEARTBEAT");
          client.getOutputStream().write((isBeat ? "ACK\n" : "OK\n").getBytes(US_ASCII));
          if (!isBeat) {
            return line;
          }
        }
      }
    }
  }

  private Phial connect() throws InterruptedException {
    Phial phial =
        Phial.builder()
            .id("a")
            .nodes("127.0.0.1:" + node.getLocalPort())
            .transport(Transport.TCP)
            .connect();
    assertThat(phial.awaitRegistered(Duration.ofSeconds(30))).isTrue();
    return phial;
  }

  private String work(boolean throwsOut) throws Exception {
    try (Phial phial = connect();
        var _ = new Socket()) {
      if (throwsOut) {
        throw new IOException("disk full");
      }
      return phial.id();
    }
  }

  @Test
  void shouldReportAnExceptionThatLeavesTheBlock() throws Exception {
    assertThatThrownBy(() -> work(true)).hasMessage("disk full").hasNoSuppressedExceptions();

    assertThat(lastLine.get())
        .startsWith("GONE an exception left the try block at TryWithResourcesTest.java:");
  }

  @Test
  void shouldReportAnErrorInALambdaThatKnowsOnlyTheInterface() throws Exception {
    assertThatThrownBy(
            () -> {
              try (AutoCloseable _ = connect()) {
                throw new StackOverflowError();
              }
            })
        .isInstanceOf(StackOverflowError.class);

    assertThat(lastLine.get()).startsWith("GONE");
  }

  @Test
  void shouldSayGoodbyeWhenTheBlockReturns() throws Exception {
    assertThat(work(false)).isEqualTo("a");

    assertThat(lastLine.get()).isEqualTo("BYE");
  }

  @Test
  void shouldSayGoodbyeWhenTheBlockCatchesItsException() throws Exception {
    try (Phial _ = connect()) {
      assertThatThrownBy(() -> Integer.parseInt("x")).isInstanceOf(NumberFormatException.class);
    }

    assertThat(lastLine.get()).isEqualTo("BYE");
  }

  @Test
  void shouldSayGoodbyeWhenACallerOnlyCollectsFailuresOfClosing() throws Exception {
    var failures = new IOException();
    Phial phial = connect();
    try {
      phial.close();
    } catch (RuntimeException e) {
      failures.addSuppressed(e);
    }

    assertThat(lastLine.get()).isEqualTo("BYE");
  }
}
