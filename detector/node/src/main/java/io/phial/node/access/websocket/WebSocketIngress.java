package io.phial.node.access.websocket;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Transport;
import io.phial.core.wire.ClientIds;
import io.phial.core.wire.ClientTraits;
import io.phial.node.access.AlternativeEndpoints;
import io.phial.node.access.BeatSink;
import io.phial.node.access.BeatUrlParameters;
import io.phial.node.access.BeatUrlParameters.Unreadable;
import io.phial.node.access.ConnectionGroup;
import io.phial.node.access.ConnectionTimingWheel;
import io.phial.node.access.IngressCounters;
import io.phial.node.access.NettyConnection;
import io.phial.node.access.PlainAndTlsListener;
import io.phial.node.access.TimerOnDemand;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.sockets.DedicatedEventLoop;
import io.phial.node.sockets.ServerSocketSetup;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Takes beats over WebSocket (RFC 6455); {@code docs/reference/protocol.md} has the rules. One event loop
 * serves all connections. Plain {@code GET /} answers with an example page.
 *
 * <p>The node pings each client once per interval and answers pings; either is a beat, and so is
 * any message. Compression is off: it costs memory per connection and beats are short.
 *
 * <p>Netty's codecs on connections that Vert.x accepts: its own WebSocket keeps the handshake and
 * several queues, three times what all the rest of an idle client takes.
 */
public final class WebSocketIngress {
  static final String PATH = "/v1/beat";

  private static final Set<String> PARAMETERS =
      new TreeSet<>(
          Set.of("id", "interval", "incarnation", "count", "profile", "mode", "nat", "zone"));
  private static final int FRAME_BYTES_SPARE = 256;
  private static final long STOP_MILLIS = 500;
  private static final int STRANGERS_SPARE = 100;

  private final Vertx vertx;
  private final WebSocketIngressOptions options;
  private final ServerSocketSetup sockets;
  private final int tlsPortWanted;
  private final PlainAndTlsListener ports;
  private final BeatSink sink;
  private final IngressCounters counters;
  private final ByteBuf page;

  // Below: the event loop's own, but for the port.
  private final ConnectionGroup<WebSocketConnection> connections = new ConnectionGroup<>();
  private final ConnectionTimingWheel<WebSocketConnection> rounds =
      new ConnectionTimingWheel<>(System.nanoTime());
  // Connections that are no WebSocket yet, in order of arrival.
  private final LinkedHashSet<UpgradeHandler> unauthenticated = new LinkedHashSet<>();
  private int opening;
  private @Nullable Context context;
  private boolean leaving;
  private final TimerOnDemand turns;

  /** Creates an ingress without TLS; starts nothing. */
  public WebSocketIngress(
      Vertx vertx, WebSocketIngressOptions options, BeatSink sink, MeterRegistry meters) {
    this(vertx, options, ServerSocketSetup.plain(), ClientProtocolSettings.OFF, sink, meters);
  }

  /**
   * Creates the ingress; starts nothing.
   *
   * @param tlsPort a second port, inside TLS; 0 for any free one, {@link
   *     ClientProtocolSettings#OFF} for none
   */
  public WebSocketIngress(
      Vertx vertx,
      WebSocketIngressOptions options,
      ServerSocketSetup sockets,
      int tlsPort,
      BeatSink sink,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.options = options;
    this.sockets = sockets;
    this.tlsPortWanted = tlsPort;
    this.sink = sink;
    this.counters = new IngressCounters(meters, "websocket");
    this.ports =
        new PlainAndTlsListener(vertx, sockets, options.host(), counters, this::onConnection);
    this.page = examplePage();
    this.turns =
        new TimerOnDemand(vertx, ConnectionTimingWheel.TICK_MILLIS, () -> turn(System.nanoTime()));
  }

  private static ByteBuf examplePage() {
    try (InputStream in = WebSocketIngress.class.getResourceAsStream("beat.html")) {
      byte[] bytes = Objects.requireNonNull(in, "beat.html").readAllBytes();
      // On the heap, so that nobody has to release it.
      return Unpooled.unreleasableBuffer(Unpooled.wrappedBuffer(bytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Opens the port; on an event loop of its own. Call once. */
  public Future<Void> start() {
    context = DedicatedEventLoop.of(vertx);
    return DedicatedEventLoop.call(context, () -> ports.open(options.port(), tlsPortWanted));
  }

  /** The bound port, 0 before the start and when there is none. */
  public int port() {
    return ports.port();
  }

  /** The bound port inside TLS, 0 when there is none. */
  public int tlsPort() {
    return ports.tlsPort();
  }

  /**
   * Closes the port and all connections, and tells their clients where else to go. Nobody gets a
   * verdict for that: the clients are dropped.
   *
   * @param others where else to go
   */
  public Future<Void> stop(AlternativeEndpoints others) {
    return DedicatedEventLoop.callIfStarted(context, () -> close(others));
  }

  private Future<Void> close(AlternativeEndpoints others) {
    turns.end();
    leaving = true;
    int turn = 0;
    for (WebSocketConnection connection : connections.all()) {
      connection.leave(others, turn++);
    }
    return vertx
        .timer(connections.size() == 0 ? 1 : STOP_MILLIS, TimeUnit.MILLISECONDS)
        .compose(done -> closePorts());
  }

  private Future<Void> closePorts() {
    List<NettyConnection> left = new ArrayList<>(unauthenticated);
    left.addAll(connections.all());
    return ports.close(left);
  }

  private boolean turn(long nowNanos) {
    Iterator<UpgradeHandler> oldest = unauthenticated.iterator();
    while (oldest.hasNext()) {
      UpgradeHandler stranger = oldest.next();
      if (nowNanos - stranger.openedNanos() < sockets.handshakeNanosMax()) {
        break;
      }
      oldest.remove();
      counters.connectionsExpelled.increment();
      stranger.expel();
    }
    return rounds.turn(nowNanos) || !unauthenticated.isEmpty();
  }

  private void onConnection(Channel channel) {
    if (unauthenticated.size() >= options.connectionsMax() + STRANGERS_SPARE) {
      counters.connectionsRefused.increment();
      var unused = channel.close();
      return;
    }
    long nowNanos = System.nanoTime();
    UpgradeHandler stranger = new UpgradeHandler(channel, this, nowNanos);
    rounds.turn(nowNanos);
    unauthenticated.add(stranger);
    turns.begin();
    stranger.start();
  }

  WebSocketIngressOptions options() {
    return options;
  }

  BeatSink sink() {
    return sink;
  }

  IngressCounters counters() {
    return counters;
  }

  int messageBytesMax() {
    return options.payloadBytesMax() + FRAME_BYTES_SPARE;
  }

  ByteBuf page() {
    return page.duplicate();
  }

  boolean hasRoom() {
    return !leaving && connections.size() + opening < options.connectionsMax();
  }

  /** So many more connections are being made WebSockets. */
  void opening(int more) {
    opening += more;
  }

  WebSocketConnection.Claim claim(String path, @Nullable String query, String anonymousId)
      throws Unreadable {
    if (!PATH.equals(path)) {
      throw new BeatUrlParameters.Unreadable("path must be " + PATH);
    }
    Map<String, String> parameters = BeatUrlParameters.parameters(query, PARAMETERS);
    String given = parameters.get("id");
    boolean anonymous = given == null;
    String id = anonymous ? anonymousId : given;
    if (!anonymous && !ClientIds.isValid(id)) {
      throw new BeatUrlParameters.Unreadable("id is out of bounds");
    }
    String count = parameters.getOrDefault("count", "any");
    if (!count.equals("any") && !count.equals("messages")) {
      throw new BeatUrlParameters.Unreadable("count must be any or messages");
    }
    ClientSpec declared = BeatUrlParameters.spec(id, Transport.TCP, parameters);
    long interval =
        declared.intervalNanos() > 0 ? declared.intervalNanos() : options.intervalNanos();
    ClientSpec spec =
        new ClientSpec(id, 0, declared.incarnation(), Transport.TCP, interval, anonymous);
    // The node pings, so it may choose; but a page's own messages follow the page's clock.
    boolean messagesOnly = count.equals("messages");
    ClientTraits usage = BeatUrlParameters.usage(parameters);
    ClientSpec profiled = sink.profiled(spec, usage, !messagesOnly);
    return messagesOnly
        ? new WebSocketConnection.Claim(profiled, true)
        : new WebSocketConnection.Claim(profiled.withTerms(profiled.terms().following()), false);
  }

  /** A connection has become a WebSocket. */
  void opened(UpgradeHandler stranger, WebSocketConnection connection) {
    unauthenticated.remove(stranger);
    counters.connectionsOpened.increment();
    connections.add(connection);
    connection.open(sink, sockets);
    rounds.add(connection);
    if (leaving) {
      connection.leave(AlternativeEndpoints.NOWHERE, 0);
    }
  }

  /** A connection is closed that never became one. */
  void ended(UpgradeHandler stranger) {
    unauthenticated.remove(stranger);
  }

  /** A WebSocket is closed. */
  void ended(WebSocketConnection connection) {
    connections.remove(connection);
  }
}
