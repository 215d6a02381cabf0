package io.phial.node.access.websocket;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Transport;
import io.phial.core.wire.ClientIds;
import io.phial.core.wire.Usage;
import io.phial.node.access.BareConnection;
import io.phial.node.access.BeatText;
import io.phial.node.access.BeatText.Unreadable;
import io.phial.node.access.ClientDesk;
import io.phial.node.access.ClientPorts;
import io.phial.node.access.Crowd;
import io.phial.node.access.Elsewhere;
import io.phial.node.access.IngressCounters;
import io.phial.node.access.Rounds;
import io.phial.node.access.TimerOnDemand;
import io.phial.node.config.Protocols;
import io.phial.node.sockets.OwnLoop;
import io.phial.node.sockets.Sockets;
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
 * Takes beats over WebSocket (RFC 6455); {@code docs/protocol.md} has the rules. One event loop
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
  private final Sockets sockets;
  private final int tlsPortWanted;
  private final ClientPorts ports;
  private final ClientDesk desk;
  private final IngressCounters counters;
  private final ByteBuf page;

  // Below: the event loop's own, but for the port.
  private final Crowd<WebSocketConnection> connections = new Crowd<>();
  private final Rounds<WebSocketConnection> rounds = new Rounds<>(System.nanoTime());
  // Connections that are no WebSocket yet, in order of arrival.
  private final LinkedHashSet<Opening> strangers = new LinkedHashSet<>();
  private int opening;
  private @Nullable Context context;
  private boolean leaving;
  private final TimerOnDemand turns;

  /** Creates an ingress without TLS; starts nothing. */
  public WebSocketIngress(
      Vertx vertx, WebSocketIngressOptions options, ClientDesk desk, MeterRegistry meters) {
    this(vertx, options, Sockets.plain(), Protocols.OFF, desk, meters);
  }

  /**
   * Creates the ingress; starts nothing.
   *
   * @param tlsPort a second port, inside TLS; 0 for any free one, {@link Protocols#OFF} for none
   */
  public WebSocketIngress(
      Vertx vertx,
      WebSocketIngressOptions options,
      Sockets sockets,
      int tlsPort,
      ClientDesk desk,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.options = options;
    this.sockets = sockets;
    this.tlsPortWanted = tlsPort;
    this.desk = desk;
    this.counters = new IngressCounters(meters, "websocket");
    this.ports = new ClientPorts(vertx, sockets, options.host(), counters, this::onConnection);
    this.page = examplePage();
    this.turns = new TimerOnDemand(vertx, Rounds.TICK_MILLIS, () -> turn(System.nanoTime()));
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
    context = OwnLoop.of(vertx);
    return OwnLoop.call(context, () -> ports.open(options.port(), tlsPortWanted));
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
  public Future<Void> stop(Elsewhere others) {
    return OwnLoop.callIfStarted(context, () -> close(others));
  }

  private Future<Void> close(Elsewhere others) {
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
    List<BareConnection> left = new ArrayList<>(strangers);
    left.addAll(connections.all());
    return ports.close(left);
  }

  private boolean turn(long nowNanos) {
    Iterator<Opening> oldest = strangers.iterator();
    while (oldest.hasNext()) {
      Opening stranger = oldest.next();
      if (nowNanos - stranger.openedNanos() < sockets.handshakeNanosMax()) {
        break;
      }
      oldest.remove();
      counters.connectionsExpelled.increment();
      stranger.expel();
    }
    return rounds.turn(nowNanos) || !strangers.isEmpty();
  }

  private void onConnection(Channel channel) {
    if (strangers.size() >= options.connectionsMax() + STRANGERS_SPARE) {
      counters.connectionsRefused.increment();
      var unused = channel.close();
      return;
    }
    long nowNanos = System.nanoTime();
    Opening stranger = new Opening(channel, this, nowNanos);
    rounds.turn(nowNanos);
    strangers.add(stranger);
    turns.begin();
    stranger.start();
  }

  WebSocketIngressOptions options() {
    return options;
  }

  ClientDesk desk() {
    return desk;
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
      throw new BeatText.Unreadable("path must be " + PATH);
    }
    Map<String, String> parameters = BeatText.parameters(query, PARAMETERS);
    String given = parameters.get("id");
    boolean anonymous = given == null;
    String id = anonymous ? anonymousId : given;
    if (!anonymous && !ClientIds.isValid(id)) {
      throw new BeatText.Unreadable("id is out of bounds");
    }
    String count = parameters.getOrDefault("count", "any");
    if (!count.equals("any") && !count.equals("messages")) {
      throw new BeatText.Unreadable("count must be any or messages");
    }
    ClientSpec declared = BeatText.spec(id, Transport.TCP, parameters);
    long interval =
        declared.intervalNanos() > 0 ? declared.intervalNanos() : options.intervalNanos();
    ClientSpec spec =
        new ClientSpec(id, 0, declared.incarnation(), Transport.TCP, interval, anonymous);
    // The node pings, so it may choose; but a page's own messages follow the page's clock.
    boolean messagesOnly = count.equals("messages");
    Usage usage = BeatText.usage(parameters);
    ClientSpec profiled = desk.profiled(spec, usage, !messagesOnly);
    return messagesOnly
        ? new WebSocketConnection.Claim(profiled, true)
        : new WebSocketConnection.Claim(profiled.withTerms(profiled.terms().following()), false);
  }

  /** A connection has become a WebSocket. */
  void opened(Opening stranger, WebSocketConnection connection) {
    strangers.remove(stranger);
    counters.connectionsOpened.increment();
    connections.add(connection);
    connection.open(desk, sockets);
    rounds.add(connection);
    if (leaving) {
      connection.leave(Elsewhere.NOWHERE, 0);
    }
  }

  /** A connection is closed that never became one. */
  void ended(Opening stranger) {
    strangers.remove(stranger);
  }

  /** A WebSocket is closed. */
  void ended(WebSocketConnection connection) {
    connections.remove(connection);
  }
}
