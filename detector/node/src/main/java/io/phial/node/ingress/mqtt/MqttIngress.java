package io.phial.node.ingress.mqtt;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.Channel;
import io.phial.node.auth.Authenticator;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.ingress.AlternativeEndpoints;
import io.phial.node.ingress.ClientProfiles;
import io.phial.node.ingress.ConnectionGuard;
import io.phial.node.ingress.ConnectionTimingWheel;
import io.phial.node.ingress.IngressCounters;
import io.phial.node.ingress.PlainAndTlsListener;
import io.phial.node.ingress.TimerOnDemand;
import io.phial.node.routing.ReportSink;
import io.phial.node.sockets.DedicatedEventLoop;
import io.phial.node.sockets.ServerSocketSetup;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Serves the subset of MQTT 3.1.1 and 5 (OASIS, 2014 and 2019) described in {@code
 * docs/reference/protocol.md}. One event loop serves all connections. This is not a broker: clients
 * send beats and receive no messages.
 *
 * <p>Netty's codec validates each packet and limits its size. This package handles keep-alives and
 * disconnect reasons.
 */
public final class MqttIngress {
  private static final long STOP_MILLIS = 500;

  private final Vertx vertx;
  private final MqttIngressOptions options;
  private final int tlsPortWanted;
  private final PlainAndTlsListener ports;
  private final SharedIngressState shared;
  private final IngressCounters counters;
  private final ConnectionGuard guard;

  // The fields below are confined to the event loop.
  private final ConnectionTimingWheel<MqttConnection> rounds =
      new ConnectionTimingWheel<>(System.nanoTime());
  private @Nullable Context context;
  private final TimerOnDemand turns;

  /**
   * Creates the ingress without opening its ports.
   *
   * @param tlsPort the TLS port; 0 for any free port, {@link ClientProtocolSettings#OFF} for none
   */
  public MqttIngress(
      Vertx vertx,
      MqttIngressOptions options,
      ServerSocketSetup sockets,
      int tlsPort,
      Authenticator authenticator,
      ReportSink sink,
      ClientProfiles profiles,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.options = options;
    this.tlsPortWanted = tlsPort;
    this.counters = new IngressCounters(meters, "mqtt");
    this.guard =
        new ConnectionGuard(
            vertx, authenticator, options.connectionsMax(), sockets.tlsWeight(), counters);
    this.ports =
        new PlainAndTlsListener(
            vertx, sockets, options.host(), counters, guard, this::onConnection);
    this.turns =
        new TimerOnDemand(
            vertx, ConnectionTimingWheel.TICK_MILLIS, () -> rounds.turn(System.nanoTime()));
    this.shared = new SharedIngressState(options, sockets, sink, profiles, guard, counters);
  }

  /** Opens the ports on a dedicated event loop. Call once. */
  public Future<Void> start() {
    Context own = DedicatedEventLoop.of(vertx);
    context = own;
    Promise<Void> started = Promise.promise();
    own.runOnContext(unused -> ports.open(options.port(), tlsPortWanted).onComplete(started));
    return started.future();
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
   * Starts redirecting new connections.
   *
   * @param others the redirect targets
   */
  public void drain(AlternativeEndpoints others) {
    Context own = context;
    if (own != null) {
      own.runOnContext(unused -> shared.leaving(others));
    }
  }

  /**
   * Redirects all clients and closes the ports. The clients are dropped without a verdict.
   *
   * @param others the redirect targets
   */
  public Future<Void> stop(AlternativeEndpoints others) {
    Context own = context;
    if (own == null) {
      return Future.succeededFuture();
    }
    Promise<Void> stopped = Promise.promise();
    own.runOnContext(unused -> close(others).onComplete(stopped));
    return stopped.future();
  }

  private Future<Void> close(AlternativeEndpoints others) {
    turns.end();
    shared.leaving(others);
    shared.connections().all().forEach(MqttConnection::leave);
    return vertx
        .timer(shared.connections().size() == 0 ? 1 : STOP_MILLIS, TimeUnit.MILLISECONDS)
        .compose(done -> ports.close(shared.connections().all()));
  }

  private void onConnection(Channel channel) {
    if (shared.connections().size() - guard.otherUntrusted() >= options.connectionsMax()) {
      counters.connectionsRefused.increment();
      var unused = channel.close();
      return;
    }
    counters.connectionsOpened.increment();
    long nowNanos = System.nanoTime();
    MqttConnection connection = new MqttConnection(channel, shared, nowNanos);
    shared.connections().add(connection);
    if (guard.isOpen()) {
      connection.takeOver();
    } else {
      connection.takeOver(new PasswordReader(shared));
    }
    rounds.resume(nowNanos);
    rounds.add(connection);
    turns.begin();
  }
}
