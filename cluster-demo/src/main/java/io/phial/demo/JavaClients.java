package io.phial.demo;

import io.phial.client.Phial;
import io.phial.core.registry.Transport;
import io.phial.core.wire.Endpoint;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The client programs in Java: the fleet, and the equivalents of the Python programs for machines
 * without Python. {@link Programs} builds their arguments.
 */
final class JavaClients {
  private static final int CONNECT_MILLIS_MAX = 10_000;

  /** Spreads out registrations, because the demo is not a load test. */
  private static final long CONNECT_GAP_MILLIS = 5;

  private static final int GOODBYES_AT_ONCE = 32;
  private static final long GOODBYES_SECONDS_MAX = 5;

  private final List<Phial> clients = new CopyOnWriteArrayList<>();
  private final Duration interval;

  private JavaClients(Duration interval) {
    this.interval = interval;
  }

  /**
   * Runs a program until standard input closes, which means that the demo has ended.
   *
   * @param args {@code seed HOST PORT}, {@code udp ID NODES} or {@code fleet UDP_COUNT UDP_NODES
   *     TCP_COUNT TCP_NODES}, and last the seconds between beats
   */
  public static void main(String[] args) throws IOException, InterruptedException {
    long millis = Math.round(1000 * Double.parseDouble(args[args.length - 1]));
    JavaClients program = new JavaClients(Duration.ofMillis(millis));
    Thread input = new Thread(JavaClients::exitAtEndOfInput, "input");
    input.setDaemon(true);
    input.start();
    switch (args[0]) {
      case "seed" -> {
        program.beatOverPlainTcp(new InetSocketAddress(args[1], Integer.parseInt(args[2])));
        System.exit(1);
      }
      case "udp" -> program.connect(Transport.UDP, List.of(args[1]), args[2]);
      default -> {
        Runtime.getRuntime().addShutdownHook(new Thread(program::sayGoodbye, "goodbye"));
        program.connect(Transport.UDP, Fleet.idsOf("udp", Integer.parseInt(args[1])), args[2]);
        program.connect(Transport.TCP, Fleet.idsOf("tcp", Integer.parseInt(args[3])), args[4]);
      }
    }
    input.join();
  }

  private static void exitAtEndOfInput() {
    try {
      System.in.transferTo(OutputStream.nullOutputStream());
    } catch (IOException e) {
      // A broken pipe is an end of input, too.
    }
    System.exit(0);
  }

  /** Starts SDK clients, each with the next node as its first. */
  private void connect(Transport transport, List<String> ids, String addresses)
      throws InterruptedException {
    List<Endpoint> nodes = new ArrayList<>();
    Stream.of(addresses.split(",", -1)).map(Endpoint::parse).forEach(nodes::add);
    for (String id : ids) {
      Phial.Builder client = Phial.builder().id(id).nodes(List.copyOf(nodes));
      clients.add(client.transport(transport).interval(interval).connect());
      Collections.rotate(nodes, -1);
      Thread.sleep(CONNECT_GAP_MILLIS);
    }
  }

  /** Sends goodbyes in parallel, because each blocks until its ack. Gives up after a timeout. */
  private void sayGoodbye() {
    ExecutorService pool = Executors.newFixedThreadPool(GOODBYES_AT_ONCE);
    clients.forEach(client -> pool.execute(client::close));
    pool.shutdown();
    try {
      if (!pool.awaitTermination(GOODBYES_SECONDS_MAX, TimeUnit.SECONDS)) {
        System.err.println("not every goodbye was answered");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Does what {@code seed_client.py} does. Returns when an answer is not {@code ACK}. */
  private void beatOverPlainTcp(InetSocketAddress node) throws IOException, InterruptedException {
    byte[] buffer = new byte[1024];
    try (Socket socket = new Socket()) {
      socket.connect(node, CONNECT_MILLIS_MAX);
      String host = socket.getLocalAddress().getHostAddress();
      System.out.println("connected from " + host + ":" + socket.getLocalPort());
      while (true) {
        socket.getOutputStream().write("HEARTBEAT".getBytes(StandardCharsets.US_ASCII));
        int length = socket.getInputStream().read(buffer);
        String answer = new String(buffer, 0, Math.max(0, length), StandardCharsets.US_ASCII);
        if (!answer.equals("ACK")) {
          System.err.println("expected ACK, got " + answer);
          return;
        }
        Thread.sleep(interval.toMillis());
      }
    }
  }
}
