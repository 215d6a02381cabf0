package io.phial.node.ingress.udp;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.placement.Slots;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.datagram.DatagramPort;
import io.phial.node.datagram.PortOptions;
import io.phial.node.eventloop.Loop;
import io.phial.node.eventloop.VertxLoop;
import io.phial.node.ingress.IngressCounters;
import io.phial.node.routing.ReportSink;
import io.phial.protocol.SignedRegistration;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Receives beats over UDP, in the format described in {@code docs/reference/udp.md}. Each event
 * loop has its own socket if the platform lets sockets share a port. Otherwise there is one socket.
 *
 * <p>Keys are derived from the secret. The only per-client state is a cache of tickets under access
 * control. Malformed datagrams and invalid MACs get no ack, and no reply is longer than its
 * request.
 */
public final class UdpIngress {
  /** Larger than any valid datagram, so that oversized ones can be detected. */
  private static final int DATAGRAM_BYTES_MAX = SignedRegistration.BYTES_MAX + 2;

  private final UdpIngressOptions options;
  private final SessionIssuer issuer;
  private final SingleUseCookies cookies = new SingleUseCookies();
  private final ReportSink sink;
  private final IngressCounters counters;
  private final List<DatagramHandler> sockets = new CopyOnWriteArrayList<>();
  private volatile int port;
  private volatile boolean draining;

  /** Creates the ingress without opening the port. */
  public UdpIngress(
      UdpIngressOptions options, SessionIssuer issuer, ReportSink sink, MeterRegistry meters) {
    this.options = options;
    this.issuer = issuer;
    this.sink = sink;
    this.counters = new IngressCounters(meters, "udp");
    FunctionCounter.builder("phial_ingress_unread", this, UdpIngress::unread)
        .tag("transport", "udp")
        .register(meters);
  }

  /**
   * Binds the port.
   *
   * @param loops at least one event loop; only the first is used if they cannot share the port.
   *     Ideally, a slot's shard runs on the loop at index slot modulo loop count
   */
  public Future<Void> start(List<Context> loops) {
    boolean shared = loops.size() > 1 && loops.stream().allMatch(DatagramPort::isShareable);
    List<Context> used = shared ? loops : loops.subList(0, 1);
    try {
      InetSocketAddress given = new InetSocketAddress(options.host(), options.port());
      InetSocketAddress wanted = shared ? free(given) : given;
      Future<?> opened = open(used.get(0), wanted, shared);
      for (Context loop : used.subList(1, used.size())) {
        opened =
            opened.compose(
                before -> open(loop, new InetSocketAddress(options.host(), port), shared));
      }
      return opened
          .<Void>map(all -> {
            if (shared) {
              // Steer each datagram to the event loop that runs its client's shard.
              sockets.get(0).port().forEach(one -> one.steer(Slots.COUNT - 1, used.size()));
            }
            return null;
          })
          .recover(e -> stop().transform(stopped -> Future.failedFuture(e)));
    } catch (IOException e) {
      return Future.failedFuture(e);
    }
  }

  // Bind exclusively first. A shared bind succeeds even if another process of the same user holds
  // the port, and the kernel may also pick such a port as a free one.
  private static InetSocketAddress free(InetSocketAddress address) throws IOException {
    try (DatagramSocket alone = new DatagramSocket(null)) {
      alone.setReuseAddress(false);
      alone.bind(address);
      return new InetSocketAddress(address.getAddress(), alone.getLocalPort());
    }
  }

  private Future<Void> open(Context loop, InetSocketAddress address, boolean shared) {
    DatagramHandler socket = newHandler(new VertxLoop(loop));
    PortOptions wanted =
        new PortOptions(
            address,
            shared,
            DATAGRAM_BYTES_MAX,
            options.receiveBufferBytes(),
            options.unsentBytesMax());
    return DatagramPort.open(loop, wanted, socket)
        .map(opened -> {
          socket.bound(opened);
          port = opened.port();
          sockets.add(socket);
          return null;
        });
  }

  /** Creates the handler of one socket. The simulator has a socket of its own. */
  public DatagramHandler newHandler(Loop loop) {
    return new DatagramHandler(loop, issuer, cookies, sink, counters, () -> draining);
  }

  // Called during a metrics scrape, on a thread that may block.
  private double unread() {
    return sockets.stream().flatMap(DatagramHandler::port).mapToLong(DatagramPort::drops).sum();
  }

  /** The bound port, 0 before the start. */
  public int port() {
    return port;
  }

  /** Whether the settings turn the port off. Such an ingress must not be started. */
  public boolean isOff() {
    return options.port() == ClientProtocolSettings.OFF;
  }

  /** Registers the clients of this ingress, also those that ask over HTTP. */
  public SessionIssuer issuer() {
    return issuer;
  }

  /** The counters of this ingress. */
  public IngressCounters counters() {
    return counters;
  }

  /** Sockets in use. */
  int sockets() {
    return sockets.size();
  }

  /** From now on, acknowledgements ask clients to use another node. Thread-safe. */
  public void drain() {
    draining = true;
  }

  /** Closes the sockets. */
  public Future<Void> stop() {
    List<Future<Void>> closing = new ArrayList<>();
    for (DatagramHandler socket : sockets) {
      closing.add(socket.close());
    }
    sockets.clear();
    return Future.join(closing).mapEmpty();
  }
}
