package io.phial.agent;

import static io.phial.testkit.Ports.freePort;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Uses a separate process, because the request timeout is set once per JVM. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
class StalledRequestsTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private final HttpClient client = HttpClient.newHttpClient();

  private int status(int port, String path) throws InterruptedException {
    URI uri = URI.create("http://127.0.0.1:" + port + path);
    HttpRequest request = HttpRequest.newBuilder(uri).timeout(Duration.ofSeconds(30)).build();
    try {
      return client.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
    } catch (IOException e) {
      return 0;
    }
  }

  @Test
  void shouldAnswerWhileOthersNeverFinishTheirRequests() throws Exception {
    int api = freePort();
    int health = freePort();
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classes = System.getProperty("java.class.path");
    List<String> command =
        new ArrayList<>(List.of(java, "-cp", classes, AgentMain.class.getName()));
    command.addAll(List.of("--nodes=127.0.0.1:1", "--group=g", "--name=a"));
    command.addAll(List.of("--port=" + api, "--health-port=" + health));
    Process agent =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    List<Socket> stalled = new ArrayList<>();
    try {
      while (status(health, "/livez") != 200) {
        assertThat(agent.isAlive()).isTrue();
        LockSupport.parkNanos(50_000_000);
      }
      for (int i = 0; i < 30; i++) {
        stalled.add(send(api, "PUT /v1/beat HTTP/1.1\r\ncontent-length: 9\r\n\r\nload"));
        stalled.add(send(health, "GET /livez HT"));
      }
      assertThat(status(api, "/v1/self")).isEqualTo(200);
      assertThat(status(health, "/livez")).isEqualTo(200);
    } finally {
      for (Socket socket : stalled) {
        socket.close();
      }
      agent.destroyForcibly();
    }
  }

  private static Socket send(int port, String text) throws IOException {
    Socket socket = new Socket(LOOPBACK, port);
    socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
    return socket;
  }
}
