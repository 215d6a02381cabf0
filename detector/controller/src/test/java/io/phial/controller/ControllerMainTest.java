package io.phial.controller;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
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

class ControllerMainTest {
  private static final String TROUBLE = "forbidden";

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
