package io.phial.harness.junit.example;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * A service that is not Phial. It polls its peers with a fixed timeout and lists those that answer
 * at {@code GET /peers}. Arguments: its address, its port, then {@code NAME=URL} for each peer.
 */
public final class PeerMonitor {
  private static final int TIMEOUT_MILLIS = 1_000;
  private static final Set<String> ALIVE = ConcurrentHashMap.newKeySet();

  private PeerMonitor() {}

  public static void main(String[] args) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(args[0], Integer.parseInt(args[1])), 0);
    server.createContext(
        "/peers",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(200, 0);
            exchange
                .getResponseBody()
                .write(String.join(",", ALIVE).getBytes(StandardCharsets.UTF_8));
          }
        });
    server.setExecutor(Executors.newCachedThreadPool());
    server.start();
    for (int i = 2; i < args.length; i++) {
      String[] peer = args[i].split("=", 2);
      var _ =
          Executors.newSingleThreadScheduledExecutor()
              .scheduleWithFixedDelay(() -> poll(peer[0], peer[1]), 0, 200, TimeUnit.MILLISECONDS);
    }
  }

  private static void poll(String name, String url) {
    try {
      var request = (HttpURLConnection) URI.create(url).toURL().openConnection(Proxy.NO_PROXY);
      request.setConnectTimeout(TIMEOUT_MILLIS);
      request.setReadTimeout(TIMEOUT_MILLIS);
      request.getInputStream().close();
      ALIVE.add(name);
    } catch (IOException e) {
      ALIVE.remove(name);
    }
  }
}
