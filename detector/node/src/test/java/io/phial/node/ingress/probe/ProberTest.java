package io.phial.node.ingress.probe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.node.config.ConfigException;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.Expectation;
import io.phial.node.ingress.Await;
import io.phial.node.ingress.RecordingSink;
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
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class ProberTest {
  private static final int FAILED = 12;

  private final Vertx vertx = Vertx.vertx();
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final RecordingSink sink = new RecordingSink();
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
      Prober prober = probe(List.of(target), 64);

      Await.isTrue(
          () -> meters.get("phial_probes").tag("outcome", "failed").counter().count() >= FAILED);
      assertThat(connecting(deaf.getLocalPort())).isLessThan(FAILED / 2);
      prober.stop();
    }
  }

  @Test
  void shouldTellWorkingPortsFromBrokenOnesAndSayWhy() throws Exception {
    List<Expectation> targets =
        List.of(
            target("proxy tcp", NetSocket::close),
            target("greets tcp", socket -> socket.end(Buffer.buffer("hi"))),
            target("waits tcp", socket -> {}),
            target("hangs http", socket -> {}),
            parse("off tcp://127.0.0.1:1 interval=500ms"));
    probe(targets, 64);

    List<String> expected =
        List.of(
            "proxy: connection accepted but closed at once",
            "greets 500 probe ",
            "waits 500 probe ",
            "hangs: timed out after 500ms",
            "off: connection refused");
    Await.until(() -> expected.stream().filter(sink.calls::contains).toList(), expected);
  }

  @Test
  void shouldKeepRoomForHealthyTargetsWhileOthersHangAndSayThatTheseAreLate() throws Exception {
    List<Expectation> targets = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      targets.add(target("hangs-" + i + " http", socket -> {}));
    }
    targets.add(target("well tcp", socket -> socket.end(Buffer.buffer("hi"))));

    Prober prober = probe(targets, 4);

    Await.isTrue(() -> sink.calls.stream().filter("well 500 probe "::equals).count() >= 5);
    assertThat(prober.problems()).singleElement().asString().startsWith("probes run late");
  }

  private static Expectation parse(String line) {
    try {
      return ConfigLoader.load(null, Map.of("PHIAL_PROBE_TARGETS", line), Map.of())
          .config()
          .expectations()
          .get(0);
    } catch (ConfigException e) {
      throw new IllegalArgumentException(e);
    }
  }

  private Prober probe(List<Expectation> targets, int concurrencyMax) throws Exception {
    var prober = new Prober(vertx, concurrencyMax, false, sink, (id, target, end) -> {}, meters);
    Await.completed(
        prober.follow(
            targets.stream().collect(Collectors.toMap(Expectation::id, Expectation::probe))));
    return prober;
  }

  private Expectation target(String idAndScheme, Consumer<NetSocket> server) throws Exception {
    var listening = vertx.createNetServer().connectHandler(server::accept).listen(0, "127.0.0.1");
    servers.add(Await.completed(listening));
    return parse(
        idAndScheme + "://127.0.0.1:" + listening.result().actualPort() + " interval=500ms");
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
