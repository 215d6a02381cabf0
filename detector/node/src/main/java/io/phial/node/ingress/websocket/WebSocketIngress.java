package io.phial.node.ingress.websocket;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.phial.Transport;
import io.phial.core.spec.ClientSpec;
import io.phial.node.auth.Authenticator;
import io.phial.node.auth.OriginPolicy;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.ingress.AlternativeEndpoints;
import io.phial.node.ingress.BeatUrlParameters;
import io.phial.node.ingress.BeatUrlParameters.InvalidParameterException;
import io.phial.node.ingress.ClientProfiles;
import io.phial.node.ingress.ConnectionIngress;
import io.phial.node.routing.ReportSink;
import io.phial.node.sockets.ServerSocketSetup;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ClientTraits;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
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
public final class WebSocketIngress
    extends ConnectionIngress<WebSocketIngressOptions, WebSocketConnection> {
  static final String PATH = "/v1/beat";

  private static final Set<String> PARAMETERS =
      new TreeSet<>(
          Set.of(
              "id",
              "interval",
              "incarnation",
              "grace",
              "count",
              "profile",
              "mode",
              "nat",
              "zone",
              "machine",
              "address"));
  static final int MESSAGE_BYTES_MAX = 65_536;
  private static final long STOP_MILLIS = 500;
  private static final int STRANGERS_SPARE = 100;

  private final OriginPolicy origins;
  private final ByteBuf page = examplePage();
  private int opening;
  private boolean leaving;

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
    super(vertx, "websocket", options, sockets, tlsPort, authenticator, sink, profiles, meters);
    this.origins = origins;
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

  /**
   * Redirects all clients and closes the ports. The clients are dropped without a verdict.
   *
   * @param others the redirect targets
   */
  public Future<Void> stop(AlternativeEndpoints others) {
    return stop(() -> sendAway(others), STOP_MILLIS);
  }

  private void sendAway(AlternativeEndpoints others) {
    leaving = true;
    int turn = 0;
    for (WebSocketConnection connection : connections().all()) {
      connection.leave(others, turn++);
    }
  }

  @Override
  protected String comeBackAfter(int millis) {
    return "HTTP/1.1 503 Service Unavailable\r\nconnection: close\r\ncontent-length: 0\r\nretry-after: "
        + (millis + 999) / 1_000
        + "\r\n\r\n";
  }

  @Override
  protected void onConnection(Channel channel) {
    if (unnamedConnections() >= options().connectionsMax() + STRANGERS_SPARE) {
      counters().connectionsRefused.increment();
      var _ = channel.close();
      return;
    }
    UpgradeHandler stranger = new UpgradeHandler(channel, this);
    addStranger(stranger, sockets().handshakeNanosMax(), stranger::expel);
    stranger.start();
  }

  OriginPolicy origins() {
    return origins;
  }

  ByteBuf page() {
    return page.duplicate();
  }

  boolean hasRoom() {
    return !leaving && connections().size() + opening < options().connectionsMax();
  }

  /** Adjusts the number of upgrades in progress. */
  void opening(int more) {
    opening += more;
  }

  WebSocketConnection.Claim claim(String path, @Nullable String query, String anonymousId)
      throws InvalidParameterException {
    if (!PATH.equals(path)) {
      throw new InvalidParameterException("path must be " + PATH);
    }
    Map<String, String> parameters = BeatUrlParameters.parameters(query, PARAMETERS);
    String given = parameters.get("id");
    boolean anonymous = given == null;
    String id = given == null ? anonymousId : BeatUrlParameters.id(given);
    String count = parameters.getOrDefault("count", "any");
    if (!count.equals("any") && !count.equals("messages")) {
      throw new InvalidParameterException("count must be any or messages");
    }
    ClientSpec declared = BeatUrlParameters.spec(id, Transport.TCP, parameters);
    if (!ClientIds.isInterval(declared.intervalNanos() / 1_000_000)) {
      throw new InvalidParameterException("interval must be 10ms to 24h over WebSocket");
    }
    ClientSpec spec =
        new ClientSpec(
            id, 0, declared.incarnation(), Transport.TCP, declared.intervalNanos(), anonymous);
    // The node can choose the ping interval, but not how often a page sends messages.
    boolean messagesOnly = count.equals("messages");
    ClientTraits traits = BeatUrlParameters.traits(parameters);
    ClientSpec profiled = profiles().profiled(spec, traits, !messagesOnly);
    if (profiled.intervalNanos() == 0) {
      profiled = profiled.withProfile(profiled.profile(), options().intervalNanos());
    }
    return messagesOnly
        ? new WebSocketConnection.Claim(profiled, true)
        : new WebSocketConnection.Claim(
            profiled.withPreferences(profiled.preferences().following()), false);
  }

  /** Called when an upgrade has completed. */
  void opened(UpgradeHandler stranger, WebSocketConnection connection) {
    removeStranger(stranger);
    add(connection);
    connection.open();
    if (leaving) {
      connection.leave(AlternativeEndpoints.NOWHERE, 0);
    }
  }
}
