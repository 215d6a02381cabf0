package io.phial.node.sockets;

import com.sun.management.UnixOperatingSystemMXBean;
import io.micrometer.core.instrument.Counter;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.channel.ServerChannel;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.shareddata.Shareable;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Keeps accepted connections from using up the process's open files. As files run short, the client
 * ports refuse connections first. Next, the HTTP ports close an idle connection for each new one.
 * The rest is reserved for health checks, other nodes and outgoing connections. Thread-safe.
 *
 * <p>Counts on the accepting thread, so a burst or unfinished TLS handshakes cannot get past it.
 */
public final class OpenFileBudget implements Shareable {
  private static final Logger LOG = LoggerFactory.getLogger(OpenFileBudget.class);
  private static final String KEY = OpenFileBudget.class.getName();
  private static final String ADVICE =
      "raise the limit on open files (ulimit -n, LimitNOFILE, --ulimit nofile)";
  private static final int RESERVE_FILES = 512;
  private static final int ACCEPT_BATCH_MAX = 256;
  private static final long PAUSE_MILLIS = 50;
  private static final long WARNING_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final AtomicInteger open = new AtomicInteger();
  private final ChannelFutureListener onClosed = closed -> open.decrementAndGet();
  private final Map<Integer, Counter> clientPorts = new ConcurrentHashMap<>();
  private final Map<Integer, Consumer<Channel>> hooks = new ConcurrentHashMap<>();
  private final Map<Integer, AcceptQueue> queues = new ConcurrentHashMap<>();
  private volatile long files = Long.MAX_VALUE;
  private volatile long reserve;
  private volatile long warnedNanos = System.nanoTime() - WARNING_NANOS;

  /** Returns the budget of a Vert.x instance. It is unlimited until {@link #fitToProcess}. */
  public static OpenFileBudget of(Vertx vertx) {
    return vertx
        .sharedData()
        .<String, OpenFileBudget>getLocalMap(KEY)
        .computeIfAbsent(KEY, key -> new OpenFileBudget());
  }

  /**
   * Sets the budget to the files that the process can still open, and says if they are too few.
   *
   * @param connectionsMax the configured limit on client connections
   * @param probesMax the limit on concurrent probes
   * @param level of that message
   */
  public void fitToProcess(int connectionsMax, int probesMax, Level level) {
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
        && system.getMaxFileDescriptorCount() > 0) {
      long limit = system.getMaxFileDescriptorCount();
      fit(limit - system.getOpenFileDescriptorCount(), probesMax);
      if (clientsMax() < connectionsMax) {
        LOG.atLevel(level)
            .log(
                "{} open files leave room for {} client connections, although the heap and the"
                    + " settings allow {}; if you need more, {}",
                limit,
                clientsMax(),
                connectionsMax,
                ADVICE);
      }
    }
  }

  void fit(long freeFiles, int probesMax) {
    files = freeFiles;
    reserve = Math.min(freeFiles / 4, RESERVE_FILES + (long) probesMax);
  }

  /** Makes a port one of the first to refuse connections, which it counts with this counter. */
  public void addClientPort(int port, Counter refused) {
    clientPorts.put(port, refused);
  }

  /**
   * Makes a port wait for its event loop after each batch of connections, so that a flood queues in
   * the kernel and not ahead of beats. Call on that event loop.
   *
   * @param room how many connections the port keeps; one batch must not evict its own members
   * @param hook sees each connection on the accepting thread, before it has an event loop
   */
  public void acceptInBatches(int port, int room, Consumer<Channel> hook) {
    int batch = Math.max(1, Math.min(ACCEPT_BATCH_MAX, room / 4));
    EventLoop loop = ContextInternal.current().nettyEventLoop();
    AtomicInteger accepted = new AtomicInteger();
    hooks.put(
        port,
        channel -> {
          hook.accept(channel);
          if (accepted.incrementAndGet() % batch == 0) {
            var server = channel.parent().config().setAutoRead(false);
            var _ = loop.schedule(() -> server.setAutoRead(true), 1, TimeUnit.MILLISECONDS);
          }
        });
  }

  /** Makes the connections of a port wait in a queue until its event loop has time for them. */
  public void acceptThrough(int port, AcceptQueue queue) {
    queue.onClosed(open::decrementAndGet);
    queues.put(port, queue);
  }

  /** Returns how many connections may be open before the client ports refuse more. */
  public long clientsMax() {
    return files - 2 * reserve;
  }

  /** Returns how many more connections the client ports accept; may be negative. */
  public long clientsLeft() {
    return clientsMax() - open.get();
  }

  /** Returns whether connections have begun to use the reserve. */
  boolean isShort() {
    return open.get() > files - reserve;
  }

  /** Counts the connections of a listening socket. */
  void guard(ServerChannel server) {
    server.pipeline().addFirst(new AcceptHandler());
  }

  private void warn(String problem) {
    long nowNanos = System.nanoTime();
    if (nowNanos - warnedNanos >= WARNING_NANOS) {
      warnedNanos = nowNanos;
      LOG.warn("{}, with {} connections open: {}", problem, open.get(), ADVICE);
    }
  }

  private final class AcceptHandler extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext server, Object accepted) {
      Channel connection = (Channel) accepted;
      Counter refused = open.get() < clientsMax() ? null : clientPorts.get(port(server));
      if (refused != null) {
        // The channel has no event loop yet, which a normal close needs.
        connection.unsafe().closeForcibly();
        refused.increment();
        warn("refusing clients on port " + port(server));
        return;
      }
      connection.closeFuture().addListener(onClosed);
      if (open.incrementAndGet() > files - reserve / 2) {
        // Give the port's event loop time to close idle connections.
        pause(server);
      }
      if (isShort()) {
        warn("few open files are left for port " + port(server));
      }
      hooks.getOrDefault(port(server), none -> {}).accept(connection);
      AcceptQueue queue = queues.get(port(server));
      if (queue == null) {
        server.fireChannelRead(connection);
      } else {
        queue.offer(server, connection);
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext server, Throwable cause) {
      if (cause instanceof IOException) {
        warn("cannot accept on port " + port(server) + " (" + cause.getMessage() + ")");
        pause(server);
      } else {
        server.fireExceptionCaught(cause);
      }
    }
  }

  private static int port(ChannelHandlerContext server) {
    return ((InetSocketAddress) server.channel().localAddress()).getPort();
  }

  private static void pause(ChannelHandlerContext server) {
    var config = server.channel().config();
    if (config.isAutoRead()) {
      config.setAutoRead(false);
      var _ =
          server
              .executor()
              .schedule(() -> config.setAutoRead(true), PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }
  }
}
