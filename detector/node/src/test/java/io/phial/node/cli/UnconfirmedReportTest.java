package io.phial.node.cli;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class UnconfirmedReportTest {
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldSucceedOnlyWhenTheGoodbyeIsConfirmed(boolean confirms) throws Exception {
    CommandLineFixture cli = new CommandLineFixture();
    CompletableFuture<Integer> exitCode;
    try (ServerSocket node = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      String nodes = "--nodes=127.0.0.1:" + node.getLocalPort();
      exitCode =
          CompletableFuture.supplyAsync(
              () -> cli.run("beat", "--id=a", "--transport=tcp", "--count=1", nodes));
      try (Socket socket = node.accept()) {
        var lines = new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
        while (!lines.readLine().equals("BYE")) {
          socket.getOutputStream().write("ACK\n".getBytes(US_ASCII));
        }
        socket.getOutputStream().write((confirms ? "OK\n" : "").getBytes(US_ASCII));
      }
    }
    assertThat(exitCode.get()).isEqualTo(confirms ? Main.OK : Main.FAILED);
    assertThat(cli.err.toString().contains("cannot report a (goodbye not confirmed)"))
        .isEqualTo(!confirms);
  }
}
