package io.phial.node.probe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.node.config.Entries;
import io.phial.node.config.Expectation;
import io.phial.node.ingress.Await;
import io.phial.node.outbound.ProbeAllowList;
import io.phial.protocol.ProbeResult;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class PortProbesTest {
  private static final int FAILED = 12;

  private final Vertx vertx = Vertx.vertx();

  private final List<NetServer> servers = new ArrayList<>();
  private final List<Socket> waiting = new ArrayList<>();

  @AfterEach
  void stop() throws Exception {
    for (Socket socket : waiting) {
      socket.close();
    }
    servers.forEach(NetServer::close);
    Await.completed(vertx.close());
  }

  @ParameterizedTest
  @ValueSource(strings = {"tcp", "http", "grpc"})
  void shouldGiveUpConnectingWithTheProbe(String scheme) throws Exception {
    assumeTrue(Files.isReadable(Path.of("/proc/net/tcp")), "Linux tells who is connecting");
    try (ServerSocket deaf = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      fill(deaf.getLocalPort());
      Expectation target =
          parse(
              "db "
                  + scheme
                  + "://127.0.0.1:"
                  + deaf.getLocalPort()
                  + " interval=100ms timeout=100ms");
      for (int i = 0; i < FAILED; i++) {
        assertThat(call(target).outcome()).isEqualTo(ProbeResult.Outcome.NO_ANSWER);
      }

      assertThat(connecting(deaf.getLocalPort())).isLessThan(FAILED / 2);
    }
  }

  @Test
  void shouldTellWorkingPortsFromBrokenOnesAndSayWhy() throws Exception {
    Expectation proxy = target("proxy tcp", NetSocket::close);
    // On a slow machine, a close may come too late to count as immediate.
    ProbeResult closed = call(proxy);
    for (int tries = 1; closed.equals(ProbeResult.PASSED) && tries < 100; tries++) {
      closed = call(proxy);
    }
    assertThat(closed.cause()).isEqualTo("connection accepted but closed at once");
    assertThat(call(target("greets tcp", socket -> socket.end(Buffer.buffer("hi")))))
        .isEqualTo(ProbeResult.PASSED);
    assertThat(call(target("waits tcp", socket -> {}))).isEqualTo(ProbeResult.PASSED);
    assertThat(call(target("hangs http", socket -> {})).cause()).isEqualTo("timed out after 5s");
    assertThat(call(parse("off tcp://127.0.0.1:1")).outcome())
        .isEqualTo(ProbeResult.Outcome.PORT_CLOSED);
  }

  private static Expectation parse(String line) {
    return Entries.probe(line);
  }

  private ProbeResult call(Expectation target) throws Exception {
    return Await.completed(
        new ProbeExecutor(vertx, new ProbeAllowList(false, List.of()))
            .call("", target.probe(), first -> first, end -> {}));
  }

  private Expectation target(String idAndScheme, Consumer<NetSocket> server) throws Exception {
    var listening = vertx.createNetServer().connectHandler(server::accept).listen(0, "127.0.0.1");
    servers.add(Await.completed(listening));
    return parse(idAndScheme + "://127.0.0.1:" + listening.result().actualPort());
  }

  /** Fills the port's accept queue, so that the kernel drops further attempts. */
  private void fill(int port) throws IOException {
    while (true) {
      Socket socket = new Socket();
      waiting.add(socket);
      try {
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 200);
      } catch (SocketTimeoutException e) {
        return;
      }
    }
  }

  /** Counts unanswered connection attempts to a port (state 02 in proc(5)). */
  private static long connecting(int port) throws IOException {
    String to = String.format(Locale.ROOT, ":%04X 02 ", port);
    long count = 0;
    for (String table : List.of("/proc/net/tcp", "/proc/net/tcp6")) {
      if (Files.isReadable(Path.of(table))) {
        count += Files.readAllLines(Path.of(table)).stream().filter(l -> l.contains(to)).count();
      }
    }
    return count;
  }
}
