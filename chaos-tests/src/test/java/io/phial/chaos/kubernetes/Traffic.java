package io.phial.chaos.kubernetes;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/** Sends steady requests to a Service of the namespace shop, each on a new connection. */
final class Traffic implements AutoCloseable {
  private static final AtomicInteger PORTS = new AtomicInteger();

  /** Its answer is empty if none came within a second. */
  record Request(long atMillis, String answer) {
    boolean hasFailed() {
      return !answer.startsWith("HTTP/1.1 200");
    }
  }

  private final Queue<Request> requests = new ConcurrentLinkedQueue<>();
  private final ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();
  private final InetSocketAddress address;
  private final String path;

  Traffic(TestCluster cluster, String service, String path, Duration period) throws Exception {
    int port = cluster.get("-n shop service/" + service).at("/spec/ports/0/nodePort").asInt();
    this.address = new InetSocketAddress(cluster.address(cluster.machines().get(0)), port);
    this.path = path;
    var _ =
        clock.scheduleAtFixedRate(
            () -> Thread.startVirtualThread(this::send), 0, period.toNanos(), TimeUnit.NANOSECONDS);
  }

  private void send() {
    long atMillis = System.currentTimeMillis();
    try (Socket socket = new Socket()) {
      // The machine's connection tracking would send a reused port to the same pod again.
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(10_000 + PORTS.incrementAndGet() % 20_000));
      socket.connect(address, 1_000);
      socket.setSoTimeout(1_000);
      socket.getOutputStream().write(("GET " + path + " HTTP/1.0\r\n\r\n").getBytes(US_ASCII));
      requests.add(
          new Request(atMillis, new String(socket.getInputStream().readAllBytes(), US_ASCII)));
    } catch (IOException e) {
      requests.add(new Request(atMillis, ""));
    }
  }

  List<Request> since(long millis, Predicate<Request> isWanted) {
    return requests.stream().filter(it -> it.atMillis >= millis).filter(isWanted).toList();
  }

  @Override
  public void close() {
    clock.shutdownNow();
  }
}
