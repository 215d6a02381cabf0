package io.phial.node.ingress.mqtt;

import io.phial.node.ingress.AlternativeEndpoints;
import io.phial.node.ingress.ClientProfiles;
import io.phial.node.ingress.ConnectionGroup;
import io.phial.node.ingress.ConnectionGuard;
import io.phial.node.ingress.IngressCounters;
import io.phial.node.routing.ReportSink;
import io.phial.node.sockets.ServerSocketSetup;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** State shared by all connections of an ingress. Confined to their event loop. */
final class SharedIngressState {
  /** The size of the session parameter cache; a power of two. */
  private static final int KNOWN_TERMS = 64;

  private final MqttIngressOptions options;
  private final ServerSocketSetup sockets;
  private final ReportSink sink;
  private final ClientProfiles profiles;
  private final ConnectionGuard guard;
  private final IngressCounters counters;
  private final SessionParameters[] known = new SessionParameters[KNOWN_TERMS];
  private final PacketCodec unauthenticated;
  private final PacketCodec before5;
  private final PacketCodec from5;
  private final ConnectionGroup<MqttConnection> connections = new ConnectionGroup<>();
  private @Nullable AlternativeEndpoints leavingFor;
  private int sentAway;

  SharedIngressState(
      MqttIngressOptions options,
      ServerSocketSetup sockets,
      ReportSink sink,
      ClientProfiles profiles,
      ConnectionGuard guard,
      IngressCounters counters) {
    this.options = options;
    this.sockets = sockets;
    this.sink = sink;
    this.profiles = profiles;
    this.guard = guard;
    this.counters = counters;
    this.unauthenticated = new PacketCodec(options.messageBytesMax(), false);
    this.before5 = new PacketCodec(options.messageBytesMax(), false);
    this.from5 = new PacketCodec(options.messageBytesMax(), true);
  }

  void leaving(AlternativeEndpoints others) {
    leavingFor = others;
  }

  /** Returns redirect targets, rotated on each call, or null unless this node is leaving. */
  @Nullable List<String> leavingFor(boolean isSecure) {
    AlternativeEndpoints others = leavingFor;
    return others == null ? null : others.of(isSecure, sentAway++);
  }

  MqttIngressOptions options() {
    return options;
  }

  ServerSocketSetup sockets() {
    return sockets;
  }

  ClientProfiles profiles() {
    return profiles;
  }

  ReportSink sink() {
    return sink;
  }

  ConnectionGuard guard() {
    return guard;
  }

  IngressCounters counters() {
    return counters;
  }

  /** Returns an equal cached instance if there is one, to save memory. */
  SessionParameters terms(SessionParameters agreed) {
    int at = agreed.hashCode() & KNOWN_TERMS - 1;
    if (!agreed.equals(known[at])) {
      known[at] = agreed;
    }
    return known[at];
  }

  /**
   * Returns the codec for a client.
   *
   * @param terms null until CONNECT is accepted. A rejection is encoded in the CONNECT's version
   *     only if it is written immediately
   */
  PacketCodec codec(@Nullable SessionParameters terms) {
    if (terms == null) {
      return unauthenticated;
    }
    return terms.isV5() ? from5 : before5;
  }

  ConnectionGroup<MqttConnection> connections() {
    return connections;
  }
}
