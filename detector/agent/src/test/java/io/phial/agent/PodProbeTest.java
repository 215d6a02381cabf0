package io.phial.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PodProbeTest {
  @Test
  void shouldTakeTheTimeoutAndTheStartLimitUnlessTheyAreGiven() throws Exception {
    AgentConfig config = load("POD_PROBE", "TCP  81 3 ", "POD_START_SECONDS", "300");
    assertThat(config.tcpPort()).isEqualTo(81);
    assertThat(config.interval()).isEqualTo(Duration.ofSeconds(1));
    assertThat(config.timeout()).isEqualTo(Duration.ofSeconds(3));
    assertThat(config.startLimit()).isEqualTo(Duration.ofMinutes(7));
    config =
        load(
            "POD_PROBE",
            "TCP  81 3 ",
            "POD_START_SECONDS",
            "300",
            "PHIAL_AGENT_TIMEOUT",
            "1s",
            "PHIAL_AGENT_START_LIMIT",
            "9s");
    assertThat(List.of(config.interval(), config.timeout())).containsOnly(Duration.ofSeconds(1));
    assertThat(config.startLimit()).isEqualTo(Duration.ofSeconds(9));
    assertThatThrownBy(() -> load("POD_PROBE", "none")).hasMessageContaining("set phial.io/http");
  }

  @Test
  void shouldGivePeersTheBestPortThatItKnows() throws Exception {
    assertThat(load("PHIAL_AGENT_HTTP", "81/a").address()).isEqualTo("127.0.0.2:81");
    assertThat(load("PHIAL_AGENT_TCP", "82", "POD_IP", "fd00::1").address())
        .isEqualTo("[fd00::1]:82");
    assertThat(load("PHIAL_AGENT_TCP", "82", "POD_PORT", "80").address()).endsWith(":80");
    assertThat(load("POD_PORT", "80", "PHIAL_AGENT_PEER_PORT", "83").address()).endsWith(":83");
    assertThat(load("PHIAL_AGENT_PROCESS", "a").address()).isEmpty();
  }

  @Test
  void shouldCallThePodsAddressWithTheHeadersOfTheProbe() throws Exception {
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.2", 0), 0);
    server.createContext(
        "/ready",
        exchange -> {
          boolean isRight =
              exchange.getRequestHeaders().get("Host").equals(List.of("shop"))
                  && "a b".equals(exchange.getRequestHeaders().getFirst("X-Key"));
          EmbeddedHttpServer.respond(exchange, isRight ? 200 : 400, "-");
        });
    server.createContext(
        "/to/",
        exchange -> {
          String host = exchange.getRequestURI().getPath().substring(4);
          exchange
              .getResponseHeaders()
              .set("Location", "http://" + host + ":" + server.getAddress().getPort() + "/ready");
          EmbeddedHttpServer.respond(exchange, 308, "-");
        });
    server.start();
    try {
      String probe = "HTTP  " + server.getAddress().getPort() + " 20 ready\nhost: shop\nX-Key: a b";
      ProgramWatch watch = Agent.watches(load("POD_PROBE", probe), Path.of("/proc"), null).get(0);
      assertThat(watch.look().detail()).endsWith("answers 200");
      // The kubelet follows a redirect only to the host that it has called.
      for (var one : Map.of("127.0.0.2", "400", "localhost", "308").entrySet()) {
        probe = "HTTP  " + server.getAddress().getPort() + " 20 /to/" + one.getKey();
        watch = Agent.watches(load("POD_PROBE", probe), Path.of("/proc"), null).get(0);
        assertThat(watch.look().detail()).endsWith("answers " + one.getValue());
      }
    } finally {
      server.stop(0);
    }
  }

  @Test
  void shouldAnswerAProbeBesideHundredsOfSilentConnections() throws Exception {
    List<Socket> silent = new ArrayList<>();
    try (var port =
        new StatusHttpServer(
            "127.0.0.1",
            0,
            Map.of(
                "/readyz",
                StatusHttpServer.Handler.of(() -> new StatusHttpServer.Answer(200, "ok"))))) {
      port.start();
      for (int i = 0; i < 600; i++) {
        silent.add(new Socket(InetAddress.getLoopbackAddress(), port.port()));
        silent.get(i).getOutputStream().write('G');
      }
      try (var answer =
          URI.create("http://127.0.0.1:" + port.port() + "/readyz").toURL().openStream()) {
        assertThat(answer).hasContent("ok");
      }
    } finally {
      for (Socket socket : silent) {
        socket.close();
      }
    }
  }

  private static AgentConfig load(String... more) throws AgentConfig.Refused {
    Map<String, String> environment =
        new HashMap<>(
            Map.of(PodIdentity.MACHINE, "m", "POD_NAMESPACE", "shop", "POD_IP", "127.0.0.2"));
    for (int i = 0; i < more.length; i += 2) {
      environment.put(more[i], more[i + 1]);
    }
    return AgentConfig.load(List.of("--node=localhost", "--name=web-0"), environment);
  }
}
