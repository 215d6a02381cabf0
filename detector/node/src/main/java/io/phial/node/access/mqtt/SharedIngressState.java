package io.phial.node.access.mqtt;

import io.phial.node.access.AlternativeEndpoints;
import io.phial.node.access.BeatSink;
import io.phial.node.access.ConnectionGroup;
import io.phial.node.access.IngressCounters;
import io.phial.node.events.StatusFeed;
import io.phial.node.sockets.ServerSocketSetup;
import io.vertx.core.Vertx;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What all connections of an ingress share; belongs to their event loop. */
final class SharedIngressState {
  /** Kept for others to share; a power of two. */
  private static final int KNOWN_TERMS = 64;

  private final Vertx vertx;
  private final MqttIngressOptions options;
  private final ServerSocketSetup sockets;
  private final BeatSink sink;
  private final StatusFeed feed;
  private final IngressCounters counters;
  private final StatusSubscriber.Turns turns;
  private final SessionParameters[] known = new SessionParameters[KNOWN_TERMS];
  private final PacketCodec unauthenticated;
  private final PacketCodec before5;
  private final PacketCodec from5;
  private final ConnectionGroup<MqttConnection> connections = new ConnectionGroup<>();
  private final Set<MqttConnection> subscribers = new HashSet<>();
  private @Nullable AlternativeEndpoints leavingFor;
  private int sentAway;

  SharedIngressState(
      Vertx vertx,
      MqttIngressOptions options,
      ServerSocketSetup sockets,
      BeatSink sink,
      StatusFeed feed,
      IngressCounters counters,
      StatusSubscriber.Turns turns) {
    this.vertx = vertx;
    this.options = options;
    this.sockets = sockets;
    this.sink = sink;
    this.feed = feed;
    this.counters = counters;
    this.turns = turns;
    this.unauthenticated = new PacketCodec(options.messageBytesMax(), false);
    this.before5 = new PacketCodec(options.messageBytesMax(), false);
    this.from5 = new PacketCodec(options.messageBytesMax(), true);
  }

  void leaving(AlternativeEndpoints others) {
    leavingFor = others;
  }

  /** Where the next client shall go, others come in turn; null while this node stays. */
  @Nullable List<String> leavingFor(boolean isSecure) {
    AlternativeEndpoints others = leavingFor;
    return others == null ? null : others.of(isSecure, sentAway++);
  }

  StatusSubscriber.Turns turns() {
    return turns;
  }

  Vertx vertx() {
    return vertx;
  }

  MqttIngressOptions options() {
    return options;
  }

  ServerSocketSetup sockets() {
    return sockets;
  }

  BeatSink sink() {
    return sink;
  }

  StatusFeed feed() {
    return feed;
  }

  IngressCounters counters() {
    return counters;
  }

  /** The same terms, in the words of an earlier client when there is one. */
  SessionParameters terms(SessionParameters agreed) {
    int at = agreed.hashCode() & KNOWN_TERMS - 1;
    if (!agreed.equals(known[at])) {
      known[at] = agreed;
    }
    return known[at];
  }

  /**
   * What reads and writes the packets of a client.
   *
   * @param terms null before it said its version: the answer to a refused CONNECT is written as
   *     that asks for, when it follows at once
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

  Set<MqttConnection> subscribers() {
    return subscribers;
  }
}
