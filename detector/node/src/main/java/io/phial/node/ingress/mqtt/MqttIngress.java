package io.phial.node.ingress.mqtt;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.Channel;
import io.phial.node.auth.Authenticator;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.ingress.AlternativeEndpoints;
import io.phial.node.ingress.ClientProfiles;
import io.phial.node.ingress.ConnectionIngress;
import io.phial.node.routing.ReportSink;
import io.phial.node.sockets.ServerSocketSetup;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serves the subset of MQTT 3.1.1 and 5 (OASIS, 2014 and 2019) described in {@code
 * docs/reference/protocol.md}. One event loop serves all connections. This is not a broker: clients
 * send beats and receive no messages.
 *
 * <p>Netty's codec validates each packet and limits its size. This package handles keep-alives and
 * disconnect reasons.
 */
public final class MqttIngress extends ConnectionIngress<MqttIngressOptions, MqttConnection> {
  /** An unauthenticated caller may not occupy as much memory as a client. */
  private static final int CONNECT_BYTES_MAX = Authenticator.HEADER_BYTES_MAX;

  private static final long STOP_MILLIS = 500;

  /** The size of the session parameter cache; a power of two. */
  private static final int CACHED_PARAMETERS = 64;

  private final SessionParameters[] known = new SessionParameters[CACHED_PARAMETERS];
  private final PacketCodec unauthenticated;
  private final PacketCodec before5;
  private final PacketCodec from5;
  private @Nullable AlternativeEndpoints leavingFor;
  private int sentAway;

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
    super(vertx, "mqtt", options, sockets, tlsPort, authenticator, sink, profiles, meters);
    unauthenticated =
        new PacketCodec(Math.min(CONNECT_BYTES_MAX, options.messageBytesMax()), false);
    before5 = new PacketCodec(options.messageBytesMax(), false);
    from5 = new PacketCodec(options.messageBytesMax(), true);
  }

  /**
   * Starts redirecting new connections.
   *
   * @param others the redirect targets
   */
  public void drain(AlternativeEndpoints others) {
    onLoop(() -> leavingFor = others);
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
    leavingFor = others;
    connections().all().forEach(MqttConnection::leave);
  }

  @Override
  protected void onConnection(Channel channel) {
    if (isFull()) {
      counters().connectionsRefused.increment();
      var _ = channel.close();
      return;
    }
    MqttConnection connection = new MqttConnection(channel, this, System.nanoTime());
    add(connection);
    if (guard().isOpen()) {
      connection.takeOver();
    } else {
      connection.takeOver(new PasswordReader(this));
    }
  }

  /** Returns redirect targets, rotated on each call, or null unless this node is leaving. */
  @Nullable List<String> leavingFor(boolean isSecure) {
    return leavingFor == null ? null : leavingFor.of(isSecure, sentAway++);
  }

  /** Returns an equal cached instance if there is one, to save memory. */
  SessionParameters parameters(SessionParameters agreed) {
    int at = agreed.hashCode() & CACHED_PARAMETERS - 1;
    if (!agreed.equals(known[at])) {
      known[at] = agreed;
    }
    return known[at];
  }

  /**
   * Returns the codec for a client.
   *
   * @param parameters null until CONNECT is accepted. A rejection is encoded in the CONNECT's
   *     version only if it is written immediately
   */
  PacketCodec codec(@Nullable SessionParameters parameters) {
    if (parameters == null) {
      return unauthenticated;
    }
    return parameters.isV5() ? from5 : before5;
  }
}
