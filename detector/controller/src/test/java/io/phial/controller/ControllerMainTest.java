package io.phial.controller;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.client.Config;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ControllerMainTest {
  private static final String TROUBLE = "forbidden";

  /** A pod that Kubernetes has deleted can run on for a while, beside its successor. */
  @ParameterizedTest
  @CsvSource({"401, 0", "403, 1"})
  void aControllerReportsNoFailureIfItsPodMayHaveBeenReplaced(int status, int failures)
      throws IOException {
    List<String> reports = new CopyOnWriteArrayList<>();
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          String path = exchange.getRequestURI().getPath();
          if (path.endsWith("/beat")) {
            reports.add(exchange.getRequestMethod());
          }
          exchange.sendResponseHeaders(path.startsWith("/v1/") ? 200 : status, 2);
          exchange.getResponseBody().write(new byte[] {'{', '}'});
          exchange.close();
        });
    server.start();
    String url = "http://127.0.0.1:" + server.getAddress().getPort();
    Config config = Config.empty();
    config.setMasterUrl(url);
    try (var kubernetes = KubernetesWatch.connect(config)) {
      var seconds = new AtomicLong();
      var main =
          new ControllerMain(
              new HttpPhialApi(url, "", ""),
              new KubernetesWatch(kubernetes, false),
              Map.of(),
              () -> TimeUnit.SECONDS.toNanos(seconds.get()));

      main.beat(main.work());
      seconds.set(60);
      main.beat(main.work());
      assertThat(reports).hasSize(failures).doesNotContain("PUT");
    } finally {
      server.stop(0);
    }
  }

  @Test
  void aControllerThatWasCutOffReportsItsTroubleOnlyIfThatLasts() throws IOException {
    var isCutOff = new AtomicBoolean(true);
    List<String> reports = new CopyOnWriteArrayList<>();
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          if (!isCutOff.get()) {
            if (!exchange.getRequestMethod().equals("GET")) {
              reports.add(exchange.getRequestURI().getQuery());
            }
            exchange.sendResponseHeaders(200, 2);
            exchange.getResponseBody().write(new byte[] {'{', '}'});
          }
          exchange.close();
        });
    server.start();
    try {
      var nodes = new HttpPhialApi("http://127.0.0.1:" + server.getAddress().getPort(), "", "");
      var seconds = new AtomicLong();
      var main =
          new ControllerMain(
              nodes,
              null,
              Map.of("PHIAL_MACHINE", "m1"),
              () -> TimeUnit.SECONDS.toNanos(seconds.get()));

      seconds.set(600);
      main.beat(TROUBLE);
      seconds.set(640);
      main.beat(TROUBLE);
      isCutOff.set(false);
      seconds.set(650);
      main.beat(TROUBLE);
      assertThat(reports).isEmpty();

      seconds.set(686);
      main.beat(TROUBLE);
      assertThat(reports).singleElement().asString().contains(TROUBLE);
    } finally {
      server.stop(0);
    }
  }
}
