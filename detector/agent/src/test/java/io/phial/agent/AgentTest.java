package io.phial.agent;

import static io.phial.testkit.Ports.freePort;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a complete agent against a fake node. */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
class AgentTest {
  private static final String ANSWER =
      "{\"total\":3,\"partial\":false,\"later\":{\"x\":[1]},\"clients\":["
          + "{\"id\":\"g/dead\",\"verdict\":\"DEAD\",\"phi\":99.5,\"silenceMs\":9},"
          + "{\"id\":\"g/b\",\"verdict\":\"ALIVE\",\"phi\":0.5,\"silenceMs\":3},"
          + "{\"id\":\"g/a\",\"verdict\":\"ALIVE\",\"phi\":0.1,\"silenceMs\":1,\"payload\":\"x\"}]}";

  private static final String SELF = "{\"id\":\"g/a\",\"verdict\":\"ALIVE\",\"phi\":0.1}";

  private final HttpClient client = HttpClient.newHttpClient();

  private HttpResponse<String> send(String method, int port, String path, String body)
      throws Exception {
    return client.send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  @Test
  void shouldBeatForTheProgramAndAnswerFromItsLastKnowledge() throws Exception {
    HttpServer api =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 8);
    api.createContext(
        "/v1/clients",
        exchange -> {
          String path = exchange.getRequestURI().toString();
          boolean one = path.equals("/v1/clients/g%2Fa");
          byte[] bytes = (one ? SELF : ANSWER).getBytes(StandardCharsets.UTF_8);
          boolean asked = one || path.contains("prefix=g%2F");
          exchange.sendResponseHeaders(asked ? 200 : 400, bytes.length);
          exchange.getResponseBody().write(bytes);
          exchange.close();
        });
    api.start();
    try (ServerSocket beats = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      String nodes = "127.0.0.1:" + beats.getLocalPort() + ":" + api.getAddress().getPort();
      AgentConfig config =
          AgentConfig.load(
              List.of(
                  "--nodes",
                  nodes,
                  "--group=g",
                  "--name=a",
                  "--port=0",
                  "--poll=100ms",
                  "--interval=1m"),
              Map.of("PHIAL_AGENT_PROFILE", "service"));
      ByteArrayOutputStream log = new ByteArrayOutputStream();
      try (Agent agent =
          new Agent(
              config,
              Path.of("/proc"),
              new Log(new PrintStream(log, true, StandardCharsets.UTF_8)))) {
        agent.start();
        int port = agent.port();
        try (Socket first = beats.accept()) {
          var in = new InputStreamReader(first.getInputStream(), StandardCharsets.US_ASCII);
          assertThat(new BufferedReader(in).readLine())
              .matches("DOWN g/a .* state=starting wait=\\d+ms reason=no heartbeat was pushed yet");
          first.getOutputStream().write("OK\n".getBytes(StandardCharsets.US_ASCII));
        }
        assertThat(send("PUT", port, "/v1/beat", "load=3").statusCode()).isEqualTo(200);
        try (Socket connection = acceptBeats(beats);
            BufferedReader lines =
                new BufferedReader(
                    new InputStreamReader(
                        connection.getInputStream(), StandardCharsets.US_ASCII))) {
          assertThat("H" + lines.readLine())
              .matches(
                  "HEARTBEAT g/a interval=60000ms incarnation=\\d+ payload=load=3 can=moved profile=service");
          connection.getOutputStream().write("ACK\n".getBytes(StandardCharsets.US_ASCII));
          send("PUT", port, "/v1/beat", "load=4");
          assertThat(lines.readLine()).isEqualTo("HEARTBEAT payload=load=4");
          connection.getOutputStream().write("ACK\n".getBytes(StandardCharsets.US_ASCII));
          send("PUT", port, "/v1/beat", "x".repeat(500) + " two words");
          assertThat(lines.readLine())
              .isEqualTo("HEARTBEAT payload=" + "x".repeat(54) + "_two_words");
          connection.getOutputStream().write("ACK\n".getBytes(StandardCharsets.US_ASCII));
          shouldListTheLivingFirst(port);
          // An answer is stale if the node has taken a quarter of a second.
          assertThat(awaitBody(port, "/v1/self", "\"stale\":false"))
              .contains("\"verdict\":\"ALIVE\"", "\"problem\":\"\"");
          shouldPickAndStream(api, port);
          api.stop(0);
          awaitBody(port, "/v1/peers", "\"stale\":true");
          shouldListTheLivingFirst(port);
          var leave = new FutureTask<>(() -> send("PUT", port, "/v1/leave", ""));
          new Thread(leave).start();
          assertThat(lines.readLine()).isEqualTo("BYE");
          connection.getOutputStream().write("OK\n".getBytes(StandardCharsets.US_ASCII));
          assertThat(leave.get().statusCode()).isEqualTo(200);
        }
        assertThat(send("GET", port, "/v1/self", "").body())
            .contains("\"id\":\"g/a\"", "\"phase\":\"LEFT\"", "\"verdict\":\"ALIVE\"");
        assertThat(send("GET", port, "/v1/other", "").statusCode()).isEqualTo(404);
        assertProblem(send("GET", port, "/v1/beat", ""), 405, "method must be PUT");
        assertThat(send("GET", port, "/v1/peers?grp=x", "").statusCode()).isEqualTo(400);
        assertThat(send("GET", port, "/v1/peers?group=never", "").statusCode()).isEqualTo(503);
        assertThat(send("PUT", port, "/v1/ending", "").statusCode()).isEqualTo(200);
      }
    }
  }

  @Test
  void shouldKeepNoPortWhenTheOtherIsTaken() throws Exception {
    int free = freePort();
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      AgentConfig config =
          AgentConfig.load(
              List.of(
                  "--nodes=127.0.0.1",
                  "--name=a",
                  "--port=" + free,
                  "--health-port=" + taken.getLocalPort()),
              Map.of());
      assertThatThrownBy(() -> new Agent(config, Path.of("/proc"), new Log(System.err)))
          .isInstanceOf(IOException.class);
    }
    new ServerSocket(free, 1, InetAddress.getLoopbackAddress()).close();
  }

  private String awaitBody(int port, String path, String part) throws Exception {
    while (true) {
      String body = send("GET", port, path, "").body();
      if (body.contains(part)) {
        return body;
      }
      LockSupport.parkNanos(20_000_000);
    }
  }

  /** Skips repeats of a failed check, and consumes the first byte of the first beat. */
  private static Socket acceptBeats(ServerSocket beats) throws IOException {
    Socket connection = beats.accept();
    while (connection.getInputStream().read() != 'H') {
      connection.close();
      connection = beats.accept();
    }
    return connection;
  }

  private static void assertProblem(HttpResponse<String> response, int status, String detail) {
    assertThat(response.statusCode()).isEqualTo(status);
    assertThat(response.headers().firstValue("content-type")).contains("application/problem+json");
    assertThat(response.body()).contains("\"detail\":\"" + detail);
  }

  private void shouldListTheLivingFirst(int port) throws Exception {
    String body = send("GET", port, "/v1/peers?group=g", "").body();
    assertThat(body.indexOf("g/a")).isPositive().isLessThan(body.indexOf("g/b"));
    assertThat(body.indexOf("g/b")).isLessThan(body.indexOf("g/dead"));
    assertThat(body).contains("\"phi\":99.5", "\"payload\":\"x\"", "\"total\":3");
  }

  private void shouldPickAndStream(HttpServer node, int port) throws Exception {
    assertThat(send("GET", port, "/v1/pick", "").body()).contains("g/a").doesNotContain("g/b");
    assertThat(send("GET", port, "/v1/pick?group=g/&count=3", "").body())
        .contains("g/a", "g/b")
        .doesNotContain("g/dead");
    assertThat(send("GET", port, "/v1/pick?count=0", "").statusCode()).isEqualTo(400);
    AtomicReference<String> events = new AtomicReference<>("");
    node.createContext(
        "/v1/events",
        exchange -> EmbeddedHttpServer.respond(exchange, 200, "retry: 1\n\n" + events.get()));
    HttpRequest watch =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/v1/watch")).build();
    try (Stream<String> body = client.send(watch, HttpResponse.BodyHandlers.ofLines()).body()) {
      Iterator<String> data =
          body.filter(line -> line.startsWith("data:") && !line.contains("connected")).iterator();
      assertThat(data.next()).contains("g/a", "g/dead");
      events.set(
          """
          event: verdict
          data: {"kind":"client","id":"g/dead","to":"LEFT","phi":99.5}

          event: missed
          data: {"missed":3}

          """);
      assertThat(data.next()).contains("g/dead", "\"to\":\"LEFT\"");
      assertThat(data.next()).isEqualTo("data: {\"missed\":3}");
    }
  }
}
