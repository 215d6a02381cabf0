package io.phial.agent;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RedirectsTest {
  private static final Map<String, String> LOCATIONS =
      Map.of(
          "/sick", "sick/",
          "/well", "/well/",
          "/loop", "/loop",
          "/away", "http://login.invalid/",
          "/closed", "http://localhost:1/");

  @ParameterizedTest
  @CsvSource({
    "/sick,SILENT,answers 503",
    "/well,ALIVE,answers 200",
    "/loop,SILENT,redirects 10 times in a row",
    "/away,ALIVE,answers 301",
    "/closed,SILENT,redirects to an address that does not work"
  })
  void shouldJudgeThePageThatALocalRedirectLeadsTo(
      String path, WatchResult.State state, String detail) throws Exception {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          String asked = exchange.getRequestURI().getPath();
          String next = LOCATIONS.getOrDefault(asked, "");
          exchange.getResponseHeaders().add("Location", next);
          exchange.sendResponseHeaders(
              asked.equals("/sick/") ? 503 : next.isEmpty() ? 200 : 301, -1);
          exchange.close();
        });
    server.start();
    try {
      WatchResult seen =
          new PortWatch(
                  server.getAddress().getPort(), path, Duration.ofSeconds(20), true, PodProbe.NONE)
              .look();

      assertThat(seen.state()).isEqualTo(state);
      assertThat(seen.detail()).endsWith(detail);
    } finally {
      server.stop(0);
    }
  }
}
