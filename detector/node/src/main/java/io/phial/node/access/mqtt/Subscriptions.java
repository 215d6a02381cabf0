package io.phial.node.access.mqtt;

import io.netty.handler.codec.mqtt.MqttMessageIdAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttReasonCodes.Disconnect;
import io.netty.handler.codec.mqtt.MqttSubscribeMessage;
import io.netty.handler.codec.mqtt.MqttSubscriptionOption.RetainedHandlingPolicy;
import io.netty.handler.codec.mqtt.MqttTopicSubscription;
import io.netty.handler.codec.mqtt.MqttUnsubscribeMessage;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Handles a connection's subscription packets and outgoing messages. Confined to its event loop.
 */
final class Subscriptions implements StatusSubscriber.Sink {
  private static final int GRANTED_QOS_MAX = 1;
  private static final int FAILURE = 0x80;
  private static final int FILTER_INVALID = 0x8F;
  private static final int QUOTA = 0x97;
  private static final int SHARED_NOT_SUPPORTED = 0x9E;
  private static final short NO_SUBSCRIPTION = 0x11;
  private static final int PACKET_IDS = 65_535;

  private final MqttConnection connection;
  private final SharedIngressState shared;
  private final SessionParameters terms;
  private final Set<Integer> unacked = new HashSet<>();
  private @Nullable StatusSubscriber subscriber;
  private int lastPacketId;

  Subscriptions(MqttConnection connection, SharedIngressState shared, SessionParameters terms) {
    this.connection = connection;
    this.shared = shared;
    this.terms = terms;
  }

  void subscribe(MqttSubscribeMessage packet) {
    MqttMessageIdAndPropertiesVariableHeader header = packet.idAndPropertiesVariableHeader();
    if (header.properties().getProperty(MqttProperties.SUBSCRIPTION_IDENTIFIER) != null) {
      connection.expel(Disconnect.SUBSCRIPTION_IDENTIFIERS_NOT_SUPPORTED);
      return;
    }
    if (packet.payload().topicSubscriptions().isEmpty()) {
      // MQTT 5, section 3.8.3 requires at least one filter.
      connection.expel(Disconnect.PROTOCOL_ERROR);
      return;
    }
    List<Integer> reasons = new ArrayList<>();
    List<Runnable> adding = new ArrayList<>();
    Set<String> asked = new HashSet<>();
    for (MqttTopicSubscription wanted : packet.payload().topicSubscriptions()) {
      int fault = fault(wanted.topicFilter(), asked);
      if (fault == 0) {
        asked.add(wanted.topicFilter());
        int qos = Math.min(GRANTED_QOS_MAX, wanted.option().qos().value());
        reasons.add(qos);
        adding.add(() -> add(wanted, qos));
      } else {
        shared.counters().refused.increment();
        reasons.add(terms.isV5() ? fault : FAILURE);
      }
    }
    connection.answer(OutgoingPackets.subAck(header.messageId(), reasons));
    adding.forEach(Runnable::run);
  }

  private int fault(String filter, Set<String> asked) {
    if (!Topics.isFilter(filter)) {
      return FILTER_INVALID;
    }
    if (filter.startsWith("$share/")) {
      return SHARED_NOT_SUPPORTED;
    }
    int held = subscriber == null ? 0 : subscriber.size();
    boolean first = subscriber == null && asked.isEmpty();
    boolean known = subscriber != null && subscriber.has(filter);
    boolean tooMany = !known && held + asked.size() >= shared.options().subscriptionsMax();
    return tooMany || (first && shared.subscribers().size() >= shared.options().subscribersMax())
        ? QUOTA
        : 0;
  }

  private void add(MqttTopicSubscription wanted, int qos) {
    StatusSubscriber own = subscriber;
    if (own == null) {
      own = new StatusSubscriber(this, shared.feed(), shared.turns(), Vertx.currentContext());
      subscriber = own;
      shared.subscribers().add(connection);
    }
    RetainedHandlingPolicy policy = wanted.option().retainHandling();
    boolean replay =
        policy == RetainedHandlingPolicy.SEND_AT_SUBSCRIBE
            || (policy == RetainedHandlingPolicy.SEND_AT_SUBSCRIBE_IF_NOT_YET_EXISTS
                && !own.has(wanted.topicFilter()));
    own.add(
        new StatusSubscriber.Subscription(
            wanted.topicFilter(), qos, wanted.option().isRetainAsPublished()),
        replay);
  }

  void unsubscribe(MqttUnsubscribeMessage packet) {
    if (packet.payload().topics().isEmpty()) {
      connection.expel(Disconnect.PROTOCOL_ERROR);
      return;
    }
    List<Short> reasons = new ArrayList<>();
    for (String filter : packet.payload().topics()) {
      boolean had = subscriber != null && subscriber.remove(filter);
      reasons.add(had ? (short) 0 : NO_SUBSCRIPTION);
    }
    connection.answer(
        OutgoingPackets.unsubAck(packet.variableHeader().messageId(), reasons, terms.isV5()));
  }

  void acked(int packetId) {
    if (unacked.remove(packetId)) {
      pump();
    }
  }

  /** Sends pending messages while the connection accepts them. */
  void pump() {
    if (subscriber != null) {
      subscriber.pump();
    }
  }

  void close() {
    if (subscriber != null) {
      subscriber.close();
      shared.subscribers().remove(connection);
    }
  }

  @Override
  public boolean isReady() {
    return !connection.isOver() && connection.hasRoom() && unacked.size() < terms.receiveMax();
  }

  @Override
  public void send(Message message) {
    if (OutgoingPackets.publishBytes(message, terms.isV5()) > terms.packetBytesMax()) {
      // MQTT 5, section 3.1.2.11.4: dropped as if it had been sent.
      shared.counters().unsent.increment();
      return;
    }
    int packetId = message.qos() == 0 ? 0 : nextPacketId();
    connection.send(OutgoingPackets.publish(message, packetId));
  }

  private int nextPacketId() {
    do {
      lastPacketId = lastPacketId % PACKET_IDS + 1;
    } while (!unacked.add(lastPacketId));
    return lastPacketId;
  }

  @Override
  public void later(long millis, Runnable task) {
    shared.vertx().setTimer(millis, timer -> task.run());
  }
}
