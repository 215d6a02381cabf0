package io.phial.node.access.mqtt;

import io.phial.node.access.ClientDesk;
import io.phial.node.access.Crowd;
import io.phial.node.access.Elsewhere;
import io.phial.node.access.IngressCounters;
import io.phial.node.events.StatusFeed;
import io.phial.node.sockets.Sockets;
import io.vertx.core.Vertx;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What all connections of an ingress share; belongs to their event loop. */
final class Shared {
  /** Kept for others to share; a power of two. */
  private static final int KNOWN_TERMS = 64;

  private final Vertx vertx;
  private final MqttIngressOptions options;
  private final Sockets sockets;
  private final ClientDesk desk;
  private final StatusFeed feed;
  private final IngressCounters counters;
  private final Subscriber.Turns turns;
  private final Terms[] known = new Terms[KNOWN_TERMS];
  private final PacketCodec strangers;
  private final PacketCodec before5;
  private final PacketCodec from5;
  private final Crowd<MqttConnection> connections = new Crowd<>();
  private final Set<MqttConnection> subscribers = new HashSet<>();
  private @Nullable Elsewhere leavingFor;
  private int sentAway;

  Shared(
      Vertx vertx,
      MqttIngressOptions options,
      Sockets sockets,
      ClientDesk desk,
      StatusFeed feed,
      IngressCounters counters,
      Subscriber.Turns turns) {
    this.vertx = vertx;
    this.options = options;
    this.sockets = sockets;
    this.desk = desk;
    this.feed = feed;
    this.counters = counters;
    this.turns = turns;
    this.strangers = new PacketCodec(options.messageBytesMax(), false);
    this.before5 = new PacketCodec(options.messageBytesMax(), false);
    this.from5 = new PacketCodec(options.messageBytesMax(), true);
  }

  void leaving(Elsewhere others) {
    leavingFor = others;
  }

  /** Where the next client shall go, others come in turn; null while this node stays. */
  @Nullable List<String> leavingFor(boolean isSecure) {
    Elsewhere others = leavingFor;
    return others == null ? null : others.of(isSecure, sentAway++);
  }

  Subscriber.Turns turns() {
    return turns;
  }

  Vertx vertx() {
    return vertx;
  }

  MqttIngressOptions options() {
    return options;
  }

  Sockets sockets() {
    return sockets;
  }

  ClientDesk desk() {
    return desk;
  }

  StatusFeed feed() {
    return feed;
  }

  IngressCounters counters() {
    return counters;
  }

  /** The same terms, in the words of an earlier client when there is one. */
  Terms terms(Terms agreed) {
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
  PacketCodec codec(@Nullable Terms terms) {
    if (terms == null) {
      return strangers;
    }
    return terms.isV5() ? from5 : before5;
  }

  Crowd<MqttConnection> connections() {
    return connections;
  }

  Set<MqttConnection> subscribers() {
    return subscribers;
  }
}
