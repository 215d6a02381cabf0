package io.phial.chaos.load;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketClientProtocolConfig;
import io.netty.handler.codec.http.websocketx.WebSocketClientProtocolHandler;
import io.netty.handler.codec.http.websocketx.WebSocketClientProtocolHandler.ClientHandshakeStateEvent;
import io.netty.handler.codec.mqtt.MqttConnAckVariableHeader;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.ssl.SslHandler;
import io.phial.Endpoint;
import io.phial.client.ConnectionStatus;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * A client with a connection of its own. Like the SDK, it moves to the next node when its
 * connection closes or stays silent, after a backoff with full jitter. Its one timer ends the
 * backoff, limits the wait for a welcome, or sends a beat.
 */
final class ConnectedClient extends Fleet.Client {
  private static final long BACKOFF_NANOS_MAX = 10_000_000_000L;
  private static final int SOURCE_CLIENTS = 20_000;

  private final Fleet fleet;
  private final FleetOptions options;
  private final int index;
  private final String id;
  private final ArrayDeque<Long> sentNanos = new ArrayDeque<>(2);
  private @Nullable Channel channel;

  /** Selects the node and its address. Grows with every connection. */
  private int attempt;

  private int failures;
  private long dueNanos;
  private boolean welcome;
  private boolean leaving;
  private long beats;
  private long acknowledged;
  private long registrations;

  ConnectedClient(Fleet fleet, int index) {
    this.fleet = fleet;
    this.index = index;
    options = fleet.options;
    id = options.idPrefix + index;
    attempt = index;
  }

  private Endpoint node() {
    return options.nodes.get(attempt % options.nodes.size());
  }

  ConnectedClient connect() {
    InetSocketAddress to = fleet.addresses.address(attempt % options.nodes.size(), attempt);
    if (to.isUnresolved()) {
      onEnd(false);
    } else if (options.caFile == null) {
      open(to, null);
    } else {
      Endpoint node = node();
      fleet.handshakes.start(() -> openWithTls(to, node));
    }
    return this;
  }

  /** Runs on the handshake thread, and computes the key shares before any timeout starts. */
  private void openWithTls(InetSocketAddress to, Endpoint node) {
    if (gone) {
      return;
    }
    try {
      SSLEngine engine = options.trust.tlsEngine(node.host(), node.port());
      engine.beginHandshake();
      fleet.loop.execute(() -> open(to, engine));
    } catch (IOException e) {
      fleet.loop.execute(() -> onEnd(false));
    }
  }

  private void open(InetSocketAddress to, @Nullable SSLEngine tls) {
    if (gone) {
      return;
    }
    // A source address has about 28,000 ephemeral ports per destination, so use several.
    boolean crowded = node().host().startsWith("127.") && index >= SOURCE_CLIENTS;
    var from = crowded ? new InetSocketAddress("127.0.1." + (1 + index / SOURCE_CLIENTS), 0) : null;
    Bootstrap bootstrap = new Bootstrap().group(fleet.loop).channel(NioSocketChannel.class);
    ChannelFuture opening = bootstrap.handler(new Setup(tls)).connect(to, from);
    // If no socket can be created, the listener runs on another thread.
    var _ = opening.addListener(done -> fleet.loop.execute(() -> onConnected(opening)));
  }

  private void onConnected(ChannelFuture opening) {
    if (opening.isSuccess()) {
      var _ = opening.channel().closeFuture().addListener(closed -> onEnd(true));
    } else {
      onEnd(false);
    }
  }

  /** The node accepted the client, or acknowledged a beat. */
  private void onAnswer() {
    Long sent = sentNanos.poll();
    if (sent != null) {
      acknowledged++;
      fleet.statistics.onAcknowledged(node(), Duration.ofNanos(System.nanoTime() - sent));
    } else if (channel != null && !welcome) {
      registrations++;
      welcome = true;
      failures = 0;
      dueNanos = System.nanoTime() + 1 + fleet.random.nextLong(options.interval.toNanos());
      fleet.wakeWithJitter(this, dueNanos);
      if (leaving) {
        leave();
      }
    }
  }

  @Override
  void wake(long nowNanos, long lateNanos) {
    if (channel == null) {
      connect();
    } else if (!welcome || isBroken(channel, nowNanos)) {
      disconnect();
    } else if (!leaving && channel.pipeline().last() instanceof Dialect dialect) {
      fleet.statistics.onLate(lateNanos);
      beats++;
      sentNanos.add(nowNanos);
      long interval = options.interval.toNanos();
      dueNanos += ((nowNanos - dueNanos) / interval + 1) * interval;
      fleet.wakeWithJitter(this, dueNanos);
      send(dialect.beat());
    }
  }

  /**
   * A host that hangs or is gone never closes its connections. A beat waits half as long as a
   * welcome, which gives the SDK's limit of 5 s. It does not wait if the name has moved on.
   */
  private boolean isBroken(Channel open, long nowNanos) {
    Long oldest = sentNanos.peek();
    return oldest != null
        && (nowNanos - oldest > options.welcomeLimit.toNanos() / 2
            || fleet.addresses.indexOf(open.remoteAddress()) < 0);
  }

  private void send(Object message) {
    if (channel != null) {
      var _ = channel.writeAndFlush(message, channel.voidPromise());
    }
  }

  private void disconnect() {
    if (channel != null) {
      var _ = channel.close();
    }
  }

  private void onEnd(boolean wasOpen) {
    fleet.sendsFailed += wasOpen ? 0 : 1;
    gone = gone || (leaving && welcome);
    welcome = false;
    channel = null;
    sentNanos.clear();
    attempt++;
    // Like the SDK, wait for less when no node answered.
    long capNanos =
        wasOpen
            ? Long.MAX_VALUE
            : Math.min(5_000_000_000L, Math.max(2_000_000_000L, options.interval.toNanos()));
    long backoffNanos = Math.min(BACKOFF_NANOS_MAX, 250_000_000L << Math.min(failures++, 7));
    long pauseNanos = fleet.random.nextLong(Math.min(capNanos, backoffNanos));
    fleet.wheel.schedule(this, System.nanoTime() + pauseNanos);
    if (gone) {
      cancel();
    }
  }

  @Override
  void leave() {
    leaving = true;
    if (welcome && channel != null && channel.pipeline().last() instanceof Dialect dialect) {
      send(dialect.goodbye());
    }
  }

  @Override
  void abandon() {
    super.abandon();
    disconnect();
  }

  @Override
  void rejoin(int lost) {
    // Closing moves the client to the next node. Skip that node if it is the lost one.
    attempt += (attempt + 1) % options.nodes.size() == lost ? 1 : 0;
    disconnect();
  }

  @Override
  ConnectionStatus status() {
    Duration interval = options.interval;
    return new ConnectionStatus(welcome, node(), interval, beats, acknowledged, registrations, "");
  }

  /** Returns the interval and the incarnation as parameters. */
  private String declaration(String separator) {
    long millis = options.interval.toMillis();
    return "interval=" + millis + "ms" + separator + "incarnation=" + fleet.incarnation;
  }

  private static ByteBuf ascii(String text) {
    return ByteBufUtil.writeAscii(ByteBufAllocator.DEFAULT, text);
  }

  /** Builds the pipeline of a new connection, and limits the wait for its first answer. */
  private final class Setup extends ChannelInitializer<Channel> {
    private final @Nullable SSLEngine tls;

    Setup(@Nullable SSLEngine tls) {
      this.tls = tls;
    }

    @Override
    protected void initChannel(Channel opening) {
      channel = opening;
      fleet.wheel.schedule(
          ConnectedClient.this, System.nanoTime() + options.welcomeLimit.toNanos());
      ChannelPipeline pipeline = opening.pipeline();
      if (tls != null) {
        pipeline.addLast(new SslHandler(tls, fleet.handshakes::proceed));
      }
      switch (options.protocol) {
        case HTTP -> pipeline.addLast(new HttpResponseDecoder(), new Http());
        case MQTT -> pipeline.addLast(MqttEncoder.INSTANCE, new MqttDecoder(), new Mqtt());
        case WEBSOCKET -> new WebSocket().addTo(pipeline);
        default -> pipeline.addLast(new Tcp());
      }
    }
  }

  /** The client side of a protocol for one connection. */
  private abstract static class Dialect extends SimpleChannelInboundHandler<Object> {
    /** Returns a beat that expects one acknowledgement. */
    abstract Object beat();

    /** Returns a goodbye. The node closes then; a reset from our side could discard the goodbye. */
    abstract Object goodbye();

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      var _ = context.channel().close();
    }
  }

  /** Beats are plain lines. Only the first line names the client. */
  private final class Tcp extends Dialect {
    private byte last;

    @Override
    public void channelActive(ChannelHandlerContext context) {
      String auth = fleet.tokens.next().map(token -> "AUTH " + token + "\n").orElse("");
      send(ascii(auth + "HEARTBEAT " + id + " " + declaration(" ") + "\n"));
    }

    @Override
    Object beat() {
      String payload = fleet.payload;
      return ascii(payload.isEmpty() ? "HEARTBEAT\n" : "HEARTBEAT payload=" + payload + "\n");
    }

    @Override
    Object goodbye() {
      return ascii("BYE\n");
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, Object message) {
      for (ByteBuf bytes = (ByteBuf) message; bytes.isReadable(); last = bytes.readByte()) {
        // The end of an ACK line.
        if (last == 'K' && bytes.getByte(bytes.readerIndex()) == '\n') {
          onAnswer();
        }
      }
    }
  }

  /** Beats are requests on a keep-alive connection. The first one registers the client. */
  private final class Http extends Dialect {
    @Override
    public void channelActive(ChannelHandlerContext context) {
      send(beat());
    }

    @Override
    Object beat() {
      return request("PUT", "?" + declaration("&"), "", fleet.payload);
    }

    @Override
    Object goodbye() {
      return request("DELETE", "", "connection: close\r\n", "");
    }

    private ByteBuf request(String method, String query, String header, String body) {
      String line = method + " /v1/clients/" + id.replace("/", "%2F") + "/beat" + query;
      String headers = "host: " + node() + "\r\ncontent-length: " + body.length() + "\r\n";
      String auth = fleet.tokens.next().map(t -> "authorization: Bearer " + t + "\r\n").orElse("");
      return ascii(line + " HTTP/1.1\r\n" + headers + auth + header + "\r\n" + body);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, Object message) {
      if (!(message instanceof HttpResponse answer)) {
        return;
      }
      if (answer.status().code() == 200) {
        onAnswer();
      } else if (!welcome && answer.status().code() == 503) {
        // A new connection would cost the busy node another handshake.
        long seconds = answer.headers().getInt("retry-after", 1);
        fleet.later(TimeUnit.SECONDS.toNanos(seconds), () -> askAgain(context.channel()));
      } else if (!welcome) {
        // Beats start only after a welcome, so a refused client must connect again.
        disconnect();
      }
    }

    private void askAgain(Channel refused) {
      if (refused.isActive()) {
        send(beat());
      }
    }
  }

  /** RFC 6455: text messages are beats; the node's pings are answered as well. */
  private final class WebSocket extends Dialect {
    void addTo(ChannelPipeline pipeline) {
      HttpHeaders headers = new DefaultHttpHeaders();
      fleet.tokens.next().ifPresent(token -> headers.set("authorization", "Bearer " + token));
      WebSocketClientProtocolConfig config =
          WebSocketClientProtocolConfig.newBuilder()
              .webSocketUri("ws://" + node() + "/v1/beat?id=" + id + "&" + declaration("&"))
              .customHeaders(headers)
              .generateOriginHeader(false)
              // Netty would add a close frame to every disconnect, which means goodbye.
              .sendCloseFrame(null)
              .build();
      pipeline.addLast(new HttpClientCodec(), new HttpObjectAggregator(8_192));
      pipeline.addLast(new WebSocketClientProtocolHandler(config), this);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (event == ClientHandshakeStateEvent.HANDSHAKE_COMPLETE) {
        onAnswer();
      }
    }

    @Override
    Object beat() {
      return new TextWebSocketFrame(fleet.payload.isEmpty() ? "HEARTBEAT" : fleet.payload);
    }

    @Override
    Object goodbye() {
      return new CloseWebSocketFrame(1000, "bye");
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, Object message) {
      if (message instanceof TextWebSocketFrame text && text.text().equals("ACK")) {
        onAnswer();
      }
    }
  }

  /** MQTT 3.1.1: PINGREQ is a beat, or PUBLISH with QoS 1 when there is a payload. */
  private final class Mqtt extends Dialect {
    @Override
    public void channelActive(ChannelHandlerContext context) {
      // MQTT uses whole seconds, so round up.
      int seconds = (int) Math.min(65_535, (options.interval.toMillis() + 999) / 1000);
      var hello = MqttMessageBuilders.connect().clientId(id).cleanSession(true).keepAlive(seconds);
      var password = fleet.tokens.next().map(token -> token.getBytes(StandardCharsets.US_ASCII));
      password.ifPresent(bytes -> hello.username("bench").password(bytes));
      send(hello.build());
    }

    @Override
    Object beat() {
      return fleet.payload.isEmpty()
          ? MqttMessage.PINGREQ
          : MqttMessageBuilders.publish()
              .topicName("phial/beats/" + id.replace("/", "%2F"))
              .qos(MqttQoS.AT_LEAST_ONCE)
              .messageId((int) (beats % 65_535) + 1)
              // The builder copies the payload and does not release it.
              .payload(Unpooled.wrappedBuffer(fleet.payload.getBytes(StandardCharsets.US_ASCII)))
              .build();
    }

    @Override
    Object goodbye() {
      return MqttMessage.DISCONNECT;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, Object message) {
      MqttMessage packet = (MqttMessage) message;
      if (packet.decoderResult().isFailure()) {
        disconnect();
      } else if (packet.fixedHeader().messageType() == MqttMessageType.PINGRESP
          || packet.fixedHeader().messageType() == MqttMessageType.PUBACK
          || (packet.variableHeader() instanceof MqttConnAckVariableHeader ack
              && ack.connectReturnCode() == MqttConnectReturnCode.CONNECTION_ACCEPTED)) {
        onAnswer();
      }
    }
  }
}
