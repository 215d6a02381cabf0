package io.phial.node.ingress.websocket;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Transport;
import io.phial.core.wire.ClientIds;
import io.phial.core.wire.ClientTraits;
import io.phial.node.auth.Authenticator;
import io.phial.node.auth.OriginPolicy;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.ingress.AlternativeEndpoints;
import io.phial.node.ingress.BeatUrlParameters;
import io.phial.node.ingress.BeatUrlParameters.Unreadable;
import io.phial.node.ingress.ClientProfiles;
import io.phial.node.ingress.ConnectionGroup;
import io.phial.node.ingress.ConnectionGuard;
import io.phial.node.ingress.ConnectionTimingWheel;
import io.phial.node.ingress.IngressCounters;
import io.phial.node.ingress.NettyConnection;
import io.phial.node.ingress.PlainAndTlsListener;
import io.phial.node.ingress.TimerOnDemand;
import io.phial.node.routing.ReportSink;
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
 * Receives beats over WebSocket (RFC 6455), as described in {@code docs/reference/protocol.md}. One
 * event loop serves all connections. A plain {@code GET /} returns an example page.
 *
 * <p>The node pings each client once per interval. Pings, pongs and messages from the client count
 * as beats. Compression is off, because it costs memory per connection and beats are short.
 *
 * <p>The ingress uses Netty's codecs directly. A Vert.x WebSocket retains the handshake and several
 * queues, three times the memory of an idle client's other state.
 */
public final class WebSocketIngress {
  static final String PATH = "/v1/beat";

  private static final Set<String> PARAMETERS =
      new TreeSet<>(
          Set.of(
              "id", "interval", "incarnation", "grace", "count", "profile", "mode", "nat", "zone"));
  private static final int FRAME_BYTES_SPARE = 256;
  private static final long STOP_MILLIS = 500;
  private static final int STRANGERS_SPARE = 100;

  private final Vertx vertx;
  private final WebSocketIngressOptions options;
  private final ServerSocketSetup sockets;
  private final int tlsPortWanted;
  private final PlainAndTlsListener ports;
  private final ReportSink sink;
  private final ClientProfiles profiles;
  private final IngressCounters counters;
  private final ConnectionGuard guard;
  private final OriginPolicy origins;
  private final ByteBuf page;

  // The fields below are confined to the event loop.
  private final ConnectionGroup<WebSocketConnection> connections = new ConnectionGroup<>();
  private final ConnectionTimingWheel<WebSocketConnection> rounds =
      new ConnectionTimingWheel<>(System.nanoTime());
  // Connections that have not upgraded yet, in arrival order.
  private final LinkedHashSet<UpgradeHandler> unauthenticated = new LinkedHashSet<>();
  private int opening;
  private @Nullable Context context;
  private boolean leaving;
  private final TimerOnDemand turns;

  /**
   * Creates the ingress without opening its ports.
   *
   * @param tlsPort the TLS port; 0 for any free port, {@link ClientProtocolSettings#OFF} for none
   */
  public WebSocketIngress(
      Vertx vertx,
      WebSocketIngressOptions options,
      ServerSocketSetup sockets,
      int tlsPort,
      Authenticator authenticator,
      OriginPolicy origins,
      ReportSink sink,
      ClientProfiles profiles,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.options = options;
    this.sockets = sockets;
    this.tlsPortWanted = tlsPort;
    this.sink = sink;
    this.profiles = profiles;
    this.origins = origins;
    this.counters = new IngressCounters(meters, "websocket");
    this.guard =
        new ConnectionGuard(
            vertx, authenticator, options.connectionsMax(), sockets.tlsWeight(), counters);
    this.ports =
        new PlainAndTlsListener(
            vertx, sockets, options.host(), counters, guard, this::onConnection);
    this.page = examplePage();
    this.turns =
        new TimerOnDemand(vertx, ConnectionTimingWheel.TICK_MILLIS, () -> turn(System.nanoTime()));
  }

  private static ByteBuf examplePage() {
    try (InputStream in = WebSocketIngress.class.getResourceAsStream("beat.html")) {
      byte[] bytes = Objects.requireNonNull(in, "beat.html").readAllBytes();
      // A heap buffer does not need to be released.
      return Unpooled.unreleasableBuffer(Unpooled.wrappedBuffer(bytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Opens the ports on a dedicated event loop. Call once. */
  public Future<Void> start() {
    context = DedicatedEventLoop.of(vertx);
    return DedicatedEventLoop.call(context, () -> ports.open(options.port(), tlsPortWanted));
  }

  /** Returns the plain port, or 0 if it is not bound. */
  public int port() {
    return ports.port();
  }

  /** Returns the TLS port, or 0 if it is not bound. */
  public int tlsPort() {
    return ports.tlsPort();
  }

  /**
   * Redirects all clients and closes the ports. The clients are dropped without a verdict.
   *
   * @param others the redirect targets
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
    rounds.resume(nowNanos);
    unauthenticated.add(stranger);
    turns.begin();
    stranger.start();
  }

  WebSocketIngressOptions options() {
    return options;
  }

  ClientProfiles profiles() {
    return profiles;
  }

  ReportSink sink() {
    return sink;
  }

  OriginPolicy origins() {
    return origins;
  }

  ConnectionGuard guard() {
    return guard;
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

  /** Adjusts the number of upgrades in progress. */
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
      throw new BeatUrlParameters.Unreadable("id " + ClientIds.problem(id));
    }
    String count = parameters.getOrDefault("count", "any");
    if (!count.equals("any") && !count.equals("messages")) {
      throw new BeatUrlParameters.Unreadable("count must be any or messages");
    }
    ClientSpec declared = BeatUrlParameters.spec(id, Transport.TCP, parameters);
    if (!ClientIds.isInterval(declared.intervalNanos() / 1_000_000)) {
      throw new Unreadable("interval must be 10ms to 24h over WebSocket");
    }
    long interval =
        declared.intervalNanos() > 0 ? declared.intervalNanos() : options.intervalNanos();
    ClientSpec spec =
        new ClientSpec(id, 0, declared.incarnation(), Transport.TCP, interval, anonymous);
    // The node can choose the ping interval, but not how often a page sends messages.
    boolean messagesOnly = count.equals("messages");
    ClientTraits usage = BeatUrlParameters.usage(parameters);
    ClientSpec profiled = profiles.profiled(spec, usage, !messagesOnly);
    return messagesOnly
        ? new WebSocketConnection.Claim(profiled, true)
        : new WebSocketConnection.Claim(profiled.withTerms(profiled.terms().following()), false);
  }

  /** Called when an upgrade has completed. */
  void opened(UpgradeHandler stranger, WebSocketConnection connection) {
    unauthenticated.remove(stranger);
    counters.connectionsOpened.increment();
    connections.add(connection);
    connection.open(sockets);
    rounds.add(connection);
    if (leaving) {
      connection.leave(AlternativeEndpoints.NOWHERE, 0);
    }
  }

  /** Called when a connection closes before its upgrade. */
  void ended(UpgradeHandler stranger) {
    unauthenticated.remove(stranger);
  }

  void ended(WebSocketConnection connection) {
    connections.remove(connection);
  }
}
