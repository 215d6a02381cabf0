package io.phial.chaos.bench;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.phial.core.wire.Endpoint;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Clients that each have their own connection. Like the SDK, a client moves to the next node when
 * its connection closes or stays silent, after a backoff with full jitter.
 */
final class ConnectionFleet extends Fleet<ConnectionFleet.ConnectedClient> {
  private static final long TURN_NANOS = 10_000_000L;
  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final long BACKOFF_NANOS_MAX = 30 * SECOND_NANOS;
  private static final int STARTS_PER_TURN_MAX = 500;
  private static final int SOURCE_CLIENTS = 20_000;

  private final @Nullable SslContext tls;
  private final MultiThreadIoEventLoopGroup group;
  private final EventLoop loop;

  // The fields below are confined to the event loop.
  private int registered;
  private long beats;
  private long acknowledged;
  private long registrations;
  private long failed;

  ConnectionFleet(FleetOptions options) throws IOException {
    super(options);
    tls = options.credentials.tls();
    group = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    loop = group.next();
  }

  @Override
  void begin() {
    execute(this::turn);
  }

  @Override
  void execute(Runnable task) {
    loop.execute(task);
  }

  private void later(long nanos, Runnable task) {
    var unused = loop.schedule(task, nanos, TimeUnit.NANOSECONDS);
  }

  private void turn() {
    startSome(System.nanoTime(), STARTS_PER_TURN_MAX);
    totals = new Totals(clients.size(), registered, beats, acknowledged, registrations, failed);
    later(TURN_NANOS, this::turn);
  }

  @Override
  ConnectedClient startClient(int index, long nowNanos) {
    ConnectedClient client = new ConnectedClient(index);
    client.connect();
    return client;
  }

  /** One client, which outlives its connections. */
  final class ConnectedClient implements Fleet.Client {
    private final int index;
    private final ArrayDeque<Long> sentNanos = new ArrayDeque<>(2);
    private @Nullable ClientHandler connection;

    /** Selects the node and its address. Grows with every connection. */
    private int attempt;

    private int failures;
    private long dueNanos;
    private boolean welcome;
    private boolean leaving;
    private boolean gone;

    ConnectedClient(int index) {
      this.index = index;
      this.attempt = index;
    }

    private Endpoint node() {
      return options.nodes.get(attempt % options.nodes.size());
    }

    private void connect() {
      if (gone) {
        return;
      }
      InetSocketAddress to = addresses.address(attempt % options.nodes.size(), attempt);
      if (to.isUnresolved()) {
        onEnd(false);
        return;
      }
      ChannelFuture opening =
          new Bootstrap()
              .group(loop)
              .channel(NioSocketChannel.class)
              .option(ChannelOption.TCP_NODELAY, true)
              .handler(new Setup())
              .connect(to, source());
      var unused = opening.addListener(done -> onConnected(opening));
    }

    // A source address has about 28,000 ephemeral ports per destination, so use several loopback
    // addresses.
    private @Nullable SocketAddress source() {
      return node().host().startsWith("127.") && index >= SOURCE_CLIENTS
          ? new InetSocketAddress("127.0.1." + (1 + index / SOURCE_CLIENTS), 0)
          : null;
    }

    /** Builds the pipeline of a new connection, and limits the wait for its first answer. */
    private final class Setup extends ChannelInitializer<Channel> {
      @Override
      protected void initChannel(Channel channel) {
        if (tls != null) {
          channel.pipeline().addLast(tls.newHandler(channel.alloc(), node().host(), node().port()));
        }
        String id = options.idPrefix + index;
        var role =
            new ClientHandler.Role(
                id, incarnation, node(), options, ConnectedClient.this::onAnswer);
        connection = ClientHandler.install(role, channel);
        int mine = attempt;
        later(
            options.welcomeLimit.toNanos(),
            () -> {
              if (mine == attempt && !welcome) {
                disconnect();
              }
            });
      }
    }

    private void onConnected(ChannelFuture opening) {
      if (opening.isSuccess()) {
        var unused = opening.channel().closeFuture().addListener(closed -> onEnd(true));
      } else {
        onEnd(false);
      }
    }

    private void onAnswer() {
      ClientHandler open = connection;
      Long sent = sentNanos.poll();
      if (sent != null) {
        acknowledged++;
        statistics.onAcknowledged(node(), Duration.ofNanos(System.nanoTime() - sent));
      } else if (open != null && !welcome) {
        registered++;
        registrations++;
        welcome = true;
        failures = 0;
        dueNanos = System.nanoTime() + 1 + random.nextLong(options.interval.toNanos());
        arm(open);
        if (leaving) {
          open.goodbye();
        }
      }
    }

    private void arm(ClientHandler open) {
      long atNanos = dueNanos + jitterNanos();
      later(atNanos - System.nanoTime(), () -> onDue(open, atNanos));
    }

    private void onDue(ClientHandler open, long atNanos) {
      if (open != connection || leaving) {
        return;
      }
      long nowNanos = System.nanoTime();
      statistics.onLate(nowNanos - atNanos);
      if (isBroken(open, nowNanos)) {
        disconnect();
        return;
      }
      beats++;
      sentNanos.add(nowNanos);
      open.beat();
      long interval = options.interval.toNanos();
      dueNanos += (Math.max(0, nowNanos - dueNanos) / interval + 1) * interval;
      arm(open);
    }

    /**
     * A host that hangs or is gone never closes its connections. A beat waits half as long as a
     * welcome, which gives the SDK's limit of 5 s. It does not wait if the name has moved on.
     */
    private boolean isBroken(ClientHandler open, long nowNanos) {
      Long oldest = sentNanos.peek();
      return oldest != null
          && (nowNanos - oldest > options.welcomeLimit.toNanos() / 2
              || addresses.indexOf(open.channel.remoteAddress()) < 0);
    }

    private void disconnect() {
      if (connection != null) {
        connection.close();
      }
    }

    private void onEnd(boolean wasOpen) {
      boolean left = leaving && welcome;
      failed += wasOpen ? 0 : 1;
      registered -= welcome ? 1 : 0;
      welcome = false;
      connection = null;
      sentNanos.clear();
      if (left || gone) {
        abandon();
        return;
      }
      // Like the SDK, wait at most an interval when no node answered.
      long pauseNanosMax =
          wasOpen ? BACKOFF_NANOS_MAX : Math.max(2 * SECOND_NANOS, options.interval.toNanos());
      long backoffNanos = Math.min(BACKOFF_NANOS_MAX, 250_000_000L << Math.min(failures++, 7));
      attempt++;
      later(1 + random.nextLong(Math.min(pauseNanosMax, backoffNanos)), this::connect);
    }

    @Override
    public void leave() {
      leaving = true;
      if (connection != null && welcome) {
        connection.goodbye();
      }
    }

    @Override
    public void abandon() {
      stopped.addAndGet(gone ? 0 : 1);
      gone = true;
      disconnect();
    }

    @Override
    public void rejoin(int lost) {
      // Closing moves the client to the next node. Skip that node if it is the lost one.
      attempt += (attempt + 1) % options.nodes.size() == lost ? 1 : 0;
      disconnect();
    }
  }

  @Override
  public void close() {
    addresses.close();
    abandon(0, options.clients);
    var unused = group.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly(5_000);
  }
}
