package io.phial.agent;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import io.phial.agent.WatchResult.State;
import io.phial.client.access.DaemonThreads;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** In the answers, ~ ends a line, @ is the server's address, and * stands for 1,000 bytes. */
@Timeout(60)
class HttpCheckTest {
  private static final String OK = "HTTP/1.1 200 OK~Content-Length: 2~~ok";

  private final List<List<String>> requests = new CopyOnWriteArrayList<>();

  /** What the server does after its answer. */
  enum Then {
    CLOSES,
    HANGS,
    DRIPS,
    FLOODS
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          HTTP/1.1 103 Hints~Link: a~~HTTP/1.1 100 Go~~HTTP/1.1 204 No~~|HANGS|ALIVE|answers 204
          HTTP/1.1 103 Hints~~HTTP/1.1 503 Busy~~|HANGS|SILENT|answers 503
          HTTP/1.1 103 Hints~~|HANGS|SILENT|within 500ms
          HTTP/1.1 200 OK~Content-Length: 2~~|HANGS|SILENT|within 500ms
          HTTP/1.1 200 OK~Content-Length: 2~~ok|HANGS|ALIVE|answers 200
          HTTP/1.1 200 OK~Content-Length: 2~Content-Length: 2~~ok|HANGS|ALIVE|answers 200
          HTTP/1.1 200 OK~Content-Length: 9~~ok|CLOSES|SILENT|does not finish its answer
          HTTP/1.1 200 OK~Transfer-Encoding: chunked~~2~ok~|CLOSES|SILENT|does not finish its answer
          HTTP/1.1 200 OK~Transfer-Encoding: chunked~~2~ok~0~~|HANGS|ALIVE|answers 200
          HTTP/1.1 200 OK~~|DRIPS|SILENT|within 500ms
          HTTP/1.1 200 OK~A:|DRIPS|SILENT|within 500ms
          HTTP/1.1 200 OK~A:|FLOODS|SILENT|sends too many headers
          HTTP/1.1 200 OK~~|FLOODS|ALIVE|answers 200
          HTTP/1.1 200 OK~~**********|HANGS|SILENT|within 500ms
          HTTP/1.1 200 OK~~***********|HANGS|ALIVE|answers 200
          HTTP/1.0 200~A: ********************~~ok|CLOSES|ALIVE|answers 200
          HTTP/1.1 300 Choose~Location: /a~~|CLOSES|ALIVE|answers 300
          HTTP/1.1 302 Nowhere~~|CLOSES|ALIVE|answers 302
          HTTP/1.1 302 Away~Location: mailto:a~~|CLOSES|ALIVE|answers 302
          HTTP/1.1 302 Odd~Location: ftp://@/~~|CLOSES|SILENT|does not work
          SSH-2.0-x~|CLOSES|SILENT|did not send an HTTP response
          ''|CLOSES|SILENT|without an answer
          """)
  void shouldJudgeAnAnswerAsTheKubeletDoes(String answer, Then then, State state, String detail)
      throws IOException {
    try (ServerSocket server = serve("127.0.0.1", then, answer)) {
      Duration timeout = Duration.ofMillis(detail.endsWith("500ms") ? 500 : 20_000);
      WatchResult seen =
          new PortWatch(server.getLocalPort(), "/", timeout, true, PodProbe.NONE).look();

      assertThat(seen.detail()).endsWith(detail);
      assertThat(seen.state()).isEqualTo(state);
    }
  }

  @Test
  void shouldKeepTheHostOfAProbeOnlyThroughRelativeRedirects() throws IOException {
    var probe = new PodProbe("127.0.0.1", false, List.of("host: shop", "Accept: ", "A: 1", "A: 2"));
    String moved = "HTTP/1.1 302 Moved~Location: ";
    try (ServerSocket server =
        serve("127.0.0.1", Then.HANGS, moved + "?b c~~", moved + "http://@/d#e~~", OK)) {
      int port = server.getLocalPort();
      assertThat(watch(port, "/x/a", probe).look().state()).isEqualTo(State.ALIVE);

      assertThat(requests.get(0))
          .containsExactly(
              "GET /x/a HTTP/1.1",
              "Host: shop",
              "A: 1",
              "A: 2",
              "User-Agent: kube-probe/phial",
              "Connection: close");
      assertThat(requests.get(1)).startsWith("GET /x/a?b%20c HTTP/1.1", "Host: shop");
      assertThat(requests.get(2)).startsWith("GET /d HTTP/1.1", "Host: 127.0.0.1:" + port, "A: 1");
    }
  }

  @Test
  void shouldFindAProgramOnTheLoopbackAddressOfIpv6() throws IOException {
    ServerSocket server;
    try {
      server = serve("::1", Then.HANGS, OK);
    } catch (IOException e) {
      server = abort("this machine has no IPv6");
    }
    PortWatch http = watch(server.getLocalPort(), "/", PodProbe.NONE);
    try (var _ = server) {
      assertThat(http.look().state()).isEqualTo(State.ALIVE);
      assertThat(watch(server.getLocalPort(), null, PodProbe.NONE).look().state())
          .isEqualTo(State.ALIVE);
    }
  }

  private static PortWatch watch(int port, String path, PodProbe probe) {
    return new PortWatch(port, path, Duration.ofSeconds(20), true, probe);
  }

  private ServerSocket serve(String address, Then then, String... answers) throws IOException {
    ServerSocket server = new ServerSocket(0, 8, InetAddress.getByName(address));
    DaemonThreads.start(
        "program",
        () -> {
          for (int i = 0; !server.isClosed(); i++) {
            try (Socket socket = server.accept()) {
              answer(socket, answers[Math.min(i, answers.length - 1)], then);
            } catch (IOException _) {
              // The check or the test is over.
            }
          }
        });
    return server;
  }

  private void answer(Socket socket, String answer, Then then) throws IOException {
    var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
    requests.add(in.lines().takeWhile(line -> !line.isEmpty()).toList());
    String text =
        answer
            .replace("~", "\r\n")
            .replace("@", "127.0.0.1:" + socket.getLocalPort())
            .replace("*", "x".repeat(1_000));
    socket.getOutputStream().write(text.getBytes(ISO_8859_1));
    while (then == Then.DRIPS || then == Then.FLOODS) {
      socket
          .getOutputStream()
          .write("x".repeat(then == Then.DRIPS ? 1 : 4_096).getBytes(ISO_8859_1));
      LockSupport.parkNanos(then == Then.DRIPS ? 20_000_000 : 0);
    }
    if (then == Then.HANGS) {
      assertThat(in.read()).isNegative();
    }
  }
}
