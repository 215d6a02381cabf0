package io.phial.node.cli;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;

/**
 * Runs a typical query against a stub on loopback. {@code bin/phial} records which classes this
 * loads and archives them for class-data sharing, so no node needs to be running.
 */
public final class CdsTraining {
  private static final String ANSWER =
      """
      {"self": "n1", "epoch": 1, "usable": true, "problems": [], "nodes": [
        {"id": "n1", "state": "ALIVE", "phi": 0.5, "silenceMs": 1500, "roundTripMs": 0.5,
         "slots": 4096, "endpoints": {"gossip": "127.0.0.1:1"}, "reason": "joined"}]}
      """;

  private CdsTraining() {}

  /** Ends the process with the query's exit code. */
  public static void main(String[] args) throws IOException {
    HttpServer stub =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    stub.createContext(
        "/",
        exchange -> {
          try (exchange) {
            byte[] body = ANSWER.getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
          }
        });
    stub.start();
    try {
      Main.main(new String[] {"members", "--node", "127.0.0.1:" + stub.getAddress().getPort()});
    } finally {
      stub.stop(0);
    }
  }
}
