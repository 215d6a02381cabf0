package io.phial.demo;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.client.Phial;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * The client programs in Java: the fleet, and the equivalents of the Python programs for machines
 * without Python. {@link ClientPrograms} builds their arguments.
 */
final class JavaClients {
  /** Spreads out registrations, because the demo is not a load test. */
  private static final long CONNECT_GAP_MILLIS = 5;

  private JavaClients() {}

  /**
   * Runs a program until the harness kills it.
   *
   * @param args {@code seed HOST PORT}, {@code udp ID NODES} or {@code fleet UDP_COUNT UDP_NODES
   *     TCP_COUNT TCP_NODES}, and last the seconds between beats
   */
  public static void main(String[] args) throws IOException, InterruptedException {
    Duration interval =
        Duration.ofMillis(Math.round(1000 * Double.parseDouble(args[args.length - 1])));
    switch (args[0]) {
      case "seed" -> beatOverPlainTcp(args[1], Integer.parseInt(args[2]), interval);
      case "udp" -> connect(Transport.UDP, Stream.of(args[1]), args[2], interval);
      default -> {
        connect(
            Transport.UDP,
            ClientPrograms.fleetIds("udp", Integer.parseInt(args[1])),
            args[2],
            interval);
        connect(
            Transport.TCP,
            ClientPrograms.fleetIds("tcp", Integer.parseInt(args[3])),
            args[4],
            interval);
      }
    }
    Thread.sleep(Long.MAX_VALUE);
  }

  /** Starts SDK clients, each with the next node as its first. */
  private static void connect(
      Transport transport, Stream<String> ids, String addresses, Duration interval)
      throws InterruptedException {
    List<Endpoint> nodes = new ArrayList<>();
    Stream.of(addresses.split(",", -1)).map(Endpoint::parse).forEach(nodes::add);
    for (String id : ids.toList()) {
      Phial.Builder client = Phial.builder().id(id).nodes(List.copyOf(nodes));
      var _ = client.transport(transport).interval(interval).connect();
      Collections.rotate(nodes, -1);
      Thread.sleep(CONNECT_GAP_MILLIS);
    }
  }

  /** Does what {@code seed_client.py} does. Throws when an answer is not {@code ACK}. */
  private static void beatOverPlainTcp(String host, int port, Duration interval)
      throws IOException, InterruptedException {
    byte[] buffer = new byte[1024];
    try (Socket socket = new Socket(host, port)) {
      String own = socket.getLocalAddress().getHostAddress();
      System.out.println("connected from " + own + ":" + socket.getLocalPort());
      while (true) {
        socket.getOutputStream().write("HEARTBEAT".getBytes(US_ASCII));
        int length = socket.getInputStream().read(buffer);
        String answer = new String(buffer, 0, Math.max(0, length), US_ASCII);
        if (!answer.equals("ACK")) {
          throw new IOException("expected ACK, got " + answer);
        }
        Thread.sleep(interval.toMillis());
      }
    }
  }
}
