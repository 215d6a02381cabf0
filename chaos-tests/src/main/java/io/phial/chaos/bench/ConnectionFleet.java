package io.phial.chaos.bench;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.phial.core.wire.Endpoint;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs many load-test clients on one thread, each with its own connection. Clients reconnect after
 * a backoff with full jitter. Thread-safe; callbacks run on the fleet's thread.
 */
final class ConnectionFleet implements Fleet {
  private static final long TURN_MILLIS = 10;
  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final long BACKOFF_NANOS_MAX = 30 * SECOND_NANOS;
  private static final int STARTS_PER_TURN_MAX = 500;
  private static final int CONNECT_MILLIS = 10_000;
  private static final int UNANSWERED_MAX = 64;
  private static final int SOURCE_CLIENTS = 20_000;

  private final ConnectionFleetOptions options;
  private final LongConsumer roundTripNanos;
  private final LongConsumer lateNanos;
  private final SplittableRandom random;
  private final String payload;
  private final Credentials credentials;
  private final @Nullable SslContext tls;
  private final ResolvedNodes addresses;
  private final MultiThreadIoEventLoopGroup group =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final EventLoop loop = (EventLoop) group.next();

  // The fields below are confined to the event loop, except for totals and stopped.
  private final @Nullable Client[] clients;
  private final AtomicInteger stopped = new AtomicInteger();
  private boolean ending;
  private int started;
  private int registered;
  private long beats;
  private long acknowledged;
  private long registrations;
  private long failed;
  private long beganNanos;
  private double churnOwed;
  private long turnedNanos;
  private volatile Totals totals = new Totals(0, 0, 0, 0, 0, 0);

  /**
   * Creates the fleet without starting it.
   *
   * @param roundTripNanos receives each round-trip time
   * @param lateNanos receives the send delay of each beat
   */
  ConnectionFleet(
      ConnectionFleetOptions options, LongConsumer roundTripNanos, LongConsumer lateNanos) {
    this(options, roundTripNanos, lateNanos, InetAddress::getAllByName, new Credentials());
  }

  ConnectionFleet(
      ConnectionFleetOptions options,
      LongConsumer roundTripNanos,
      LongConsumer lateNanos,
      ResolvedNodes.Lookup lookup,
      Credentials credentials) {
    this.credentials = credentials;
    this.tls = credentials.tls();
    this.addresses = new ResolvedNodes(options.nodes(), lookup);
    this.options = options;
    this.roundTripNanos = roundTripNanos;
    this.lateNanos = lateNanos;
    this.random = new SplittableRandom(options.seed());
    this.payload = "x".repeat(options.payloadBytes());
    this.clients = new Client[options.clients()];
  }

  /** Begins to connect the clients. */
  @Override
  public void start() {
    addresses.start();
    loop.execute(
        () -> {
          beganNanos = System.nanoTime();
          turnedNanos = beganNanos;
          turn();
        });
  }

  /** Starts no more clients, and lets the others say goodbye at the pace of their start. Blocks. */
  @Override
  public void leave() throws InterruptedException {
    int count =
        CompletableFuture.supplyAsync(
                () -> {
                  ending = true;
                  return started;
                },
                loop)
            .orTimeout(1, TimeUnit.MINUTES)
            .join();
    Goodbyes.say(
        count,
        options.startsPerSecond(),
        i -> loop.execute(() -> clients[i].leaveForGood()),
        stopped::get);
  }

  /** Disconnects the clients in this range without a goodbye. */
  @Override
  public void abandon(int from, int until) {
    loop.execute(
        () -> {
          for (int i = Math.max(0, from); i < Math.min(until, clients.length); i++) {
            Client client = clients[i];
            if (client != null) {
              client.abandon();
            }
          }
        });
  }

  /**
   * Drops all connections without a goodbye, so that the clients reconnect.
   *
   * @param lost the number of a node that is gone; -1 for none
   */
  @Override
  public void rejoin(int lost) {
    loop.execute(
        () -> {
          for (int i = 0; i < started; i++) {
            Client client = clients[i];
            if (client != null) {
              client.rejoin(lost);
            }
          }
        });
  }

  /** Returns the latest totals. */
  @Override
  public Totals totals() {
    return totals;
  }

  private void turn() {
    long nowNanos = System.nanoTime();
    long due = (long) ((nowNanos - beganNanos) / 1e9 * options.startsPerSecond()) + 1;
    // Like real clients, ours must send soon after they connect, even if this thread is behind.
    due = Math.min(due, (long) started + STARTS_PER_TURN_MAX);
    while (!ending && started < Math.min(due, clients.length)) {
      Client client = new Client(started);
      clients[started++] = client;
      client.connect();
    }
    if (!ending) {
      churn(nowNanos);
    }
    totals = new Totals(started, registered, beats, acknowledged, registrations, failed);
    var unused = loop.schedule(this::turn, TURN_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void churn(long nowNanos) {
    churnOwed += (nowNanos - turnedNanos) / 1e9 * options.churnPerSecond();
    turnedNanos = nowNanos;
    for (; churnOwed >= 1; churnOwed--) {
      Client client = started == 0 ? null : clients[random.nextInt(started)];
      if (client != null) {
        client.leave();
      }
    }
  }

  /** One client, which outlives its connections. */
  private final class Client implements ClientHandler.Listener {
    private final int index;
    private final ArrayDeque<Long> sentNanos = new ArrayDeque<>(2);
    private @Nullable ClientHandler speaker;
    private @Nullable ChannelHandlerContext context;
    private long incarnation = options.incarnation();
    private long dueNanos;
    private int attempts;
    private boolean welcome;
    private boolean leaving;
    private boolean gone;
    private boolean staysAway;

    Client(int index) {
      this.index = index;
    }

    void connect() {
      if (gone) {
        return;
      }
      Endpoint node = options.node(index + attempts);
      InetSocketAddress to =
          addresses.address((index + attempts) % options.nodes().size(), index + attempts);
      if (to.isUnresolved()) {
        onUnreachable();
        return;
      }
      ClientHandler next =
          options
              .protocol()
              .speaker(
                  new ClientHandler.Role(
                      options.id(index),
                      incarnation,
                      node,
                      options.interval(),
                      payload,
                      credentials,
                      this));
      speaker = next;
      Bootstrap bootstrap =
          new Bootstrap()
              .group(loop)
              .channel(NioSocketChannel.class)
              .option(ChannelOption.TCP_NODELAY, true)
              .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
              .handler(new Setup(next));
      var unused =
          bootstrap
              .connect(to, source(node, index))
              .addListener(
                  opened -> {
                    if (!opened.isSuccess()) {
                      onUnreachable();
                    }
                  });
    }

    @Override
    public void onWelcome() {
      registered++;
      registrations++;
      welcome = true;
      attempts = 0;
      context = speaker == null ? null : clientContext(speaker);
      dueNanos = System.nanoTime() + 1 + random.nextLong(options.interval().toNanos());
      arm();
      if (staysAway) {
        leave();
      }
    }

    private @Nullable ChannelHandlerContext clientContext(ClientHandler of) {
      Channel channel = channel();
      return channel == null ? null : channel.pipeline().context(of);
    }

    private @Nullable Channel channel;

    private @Nullable Channel channel() {
      return channel;
    }

    private void arm() {
      long jitter = options.jitterNanos() == 0 ? 0 : random.nextLong(options.jitterNanos() + 1);
      long atNanos = dueNanos + jitter;
      ChannelHandlerContext now = context;
      var unused =
          loop.schedule(
              () -> onDue(now, atNanos),
              Math.max(0, atNanos - System.nanoTime()),
              TimeUnit.NANOSECONDS);
    }

    private void onDue(@Nullable ChannelHandlerContext of, long atNanos) {
      if (of == null || of != context || gone || leaving) {
        return;
      }
      long nowNanos = System.nanoTime();
      lateNanos.accept(nowNanos - atNanos);
      if (!sentNanos.isEmpty() && addresses.indexOf(of.channel().remoteAddress()) < 0) {
        // The name has moved on, and a host that is gone never closes its connections.
        var unused = of.close();
        return;
      }
      ClientHandler own = speaker;
      if (own != null
          && sentNanos.size() < UNANSWERED_MAX
          && (options.loss() == 0 || random.nextDouble() >= options.loss())) {
        beats++;
        sentNanos.add(nowNanos);
        own.beat(of);
      }
      long interval = options.interval().toNanos();
      dueNanos += (Math.max(0, nowNanos - dueNanos) / interval + 1) * interval;
      arm();
    }

    @Override
    public void onAck() {
      Long sent = sentNanos.poll();
      if (sent != null) {
        acknowledged++;
        roundTripNanos.accept(System.nanoTime() - sent);
      }
    }

    void leave() {
      ChannelHandlerContext open = context;
      if (open != null && speaker != null && !leaving && !gone) {
        leaving = true;
        incarnation++;
        speaker.goodbye(open);
      }
    }

    void leaveForGood() {
      staysAway = true;
      leave();
    }

    void rejoin(int lost) {
      Channel open = channel;
      if (open != null && !gone) {
        // Closing moves the client to the next node. Skip that node if it is the lost one.
        attempts += (index + attempts + 1) % options.nodes().size() == lost ? 1 : 0;
        var unused = open.close();
      }
    }

    void abandon() {
      stopped.addAndGet(gone ? 0 : 1);
      gone = true;
      Channel open = channel;
      if (open != null) {
        var unused = open.close();
      }
    }

    @Override
    public void onEnd() {
      reconnect(BACKOFF_NANOS_MAX);
    }

    // Like the SDK, wait at most an interval when no node answered.
    private void onUnreachable() {
      failed++;
      reconnect(
          Math.min(BACKOFF_NANOS_MAX, Math.max(2 * SECOND_NANOS, options.interval().toNanos())));
    }

    private void reconnect(long pauseNanosMax) {
      registered -= welcome ? 1 : 0;
      welcome = false;
      context = null;
      channel = null;
      sentNanos.clear();
      boolean left = leaving;
      leaving = false;
      if (left && staysAway) {
        abandon();
      }
      if (gone) {
        return;
      }
      // Full jitter up to 250 ms * 2^(consecutive failures).
      long boundNanos = Math.min(pauseNanosMax, 250_000_000L << Math.min(attempts, 7));
      attempts += left ? 0 : 1;
      var unused =
          loop.schedule(
              this::connect,
              left ? TURN_MILLIS * 1_000_000 : 1 + random.nextLong(boundNanos),
              TimeUnit.NANOSECONDS);
    }

    /** Builds the pipeline of a new connection. */
    private final class Setup extends ChannelInitializer<Channel> {
      private final ClientHandler of;

      Setup(ClientHandler of) {
        this.of = of;
      }

      @Override
      protected void initChannel(Channel opening) {
        channel = opening;
        if (tls != null) {
          Endpoint node = of.role.node();
          opening.pipeline().addLast(tls.newHandler(opening.alloc(), node.host(), node.port()));
        }
        of.prepare(opening.pipeline());
        opening.pipeline().addLast(of);
      }
    }
  }

  // A source address has about 28,000 ephemeral ports per destination, so use several loopback
  // addresses.
  private static java.net.@Nullable SocketAddress source(Endpoint node, int index) {
    boolean loopback = node.host().startsWith("127.");
    return loopback && index >= SOURCE_CLIENTS
        ? new InetSocketAddress("127.0.1." + (1 + index / SOURCE_CLIENTS), 0)
        : null;
  }

  /** Closes all connections without a goodbye. */
  @Override
  public void close() {
    addresses.close();
    loop.execute(
        () -> {
          for (Client client : clients) {
            if (client != null) {
              client.gone = true;
            }
          }
        });
    var unused = group.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly(5_000);
  }
}
