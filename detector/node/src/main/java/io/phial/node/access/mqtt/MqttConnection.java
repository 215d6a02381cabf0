package io.phial.node.access.mqtt;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.mqtt.MqttConnectMessage;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageIdVariableHeader;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttReasonCodeAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttReasonCodes.Disconnect;
import io.netty.handler.codec.mqtt.MqttSubscribeMessage;
import io.netty.handler.codec.mqtt.MqttTopicSubscription;
import io.netty.handler.codec.mqtt.MqttUnacceptableProtocolVersionException;
import io.netty.handler.codec.mqtt.MqttUnsubscribeMessage;
import io.netty.util.ReferenceCountUtil;
import io.phial.core.registry.ClientSpec;
import io.phial.core.wire.ClientIds;
import io.phial.node.access.AnsweringConnection;
import io.phial.node.access.BeatSink;
import io.phial.node.access.BeatSink.Connected;
import io.phial.node.access.BeatSink.Registration.Refused;
import io.phial.node.access.BeatUrlParameters;
import io.phial.node.access.ConnectionTimingWheel;
import io.phial.node.access.Denial;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One MQTT connection. Confined to its event loop. */
final class MqttConnection extends AnsweringConnection
    implements BeatSink.Listener, ConnectionTimingWheel.Item {
  // How often to check a connection until its CONNECT sets the keep-alive.
  private static final long STRANGER_NANOS = 500_000_000L;
  private static final int CODE_NOT_AUTHORIZED = 0x87;
  private static final int CODE_QUOTA = 0x97;
  private static final int CODE_PAYLOAD_INVALID = 0x99;

  private final SharedIngressState shared;
  // Both are set by CONNECT.
  private String clientId = "";
  private @Nullable SessionParameters terms;
  private @Nullable Connected client;
  private volatile @Nullable Refused refusal;
  // A partially received packet.
  private @Nullable ByteBuf begun;
  // When the last packet arrived. Initially, when the connection opened.
  private long heardNanos;
  private long beatNanos;
  private long dueNanos;
  // True once the client is known to use the negotiated keep-alive.
  private boolean isPunctual;
  // True from a quiet announcement until the next beat.
  private boolean silent;
  private boolean ended;

  MqttConnection(Channel channel, SharedIngressState shared, long nowNanos) {
    super(channel);
    this.shared = shared;
    this.heardNanos = nowNanos;
    this.beatNanos = nowNanos;
    this.dueNanos = nowNanos + STRANGER_NANOS;
  }

  @Override
  protected void onMessage(Object message) {
    ByteBuf bytes = PacketCodec.joined(alloc(), begun, (ByteBuf) message);
    begun = null;
    try {
      boolean more = true;
      while (more && !ended) {
        more = takeNext(bytes);
      }
    } catch (RuntimeException e) {
      // A bug in the node must affect only this connection.
      shared.counters().defect(e);
      end(Disconnect.UNSPECIFIED_ERROR);
    }
    if (ended) {
      bytes.release();
    } else {
      begun = PacketCodec.left(bytes);
    }
  }

  private boolean takeNext(ByteBuf bytes) {
    if (terms == null && bytes.isReadable() && !PacketCodec.isConnect(bytes)) {
      // This is not MQTT. Do not wait for the rest of a packet that may never arrive.
      expel(Disconnect.PROTOCOL_ERROR);
      return false;
    }
    // A CONNECT switches the codec's version, so keep it away from the codecs of connected clients.
    SessionParameters agreed = PacketCodec.isConnect(bytes) ? null : terms;
    MqttMessage packet = shared.codec(agreed).read(bytes);
    if (packet == null) {
      return false;
    }
    try {
      long nowNanos = System.nanoTime();
      long idleNanos = nowNanos - heardNanos;
      heardNanos = nowNanos;
      take(packet, idleNanos);
      return true;
    } finally {
      ReferenceCountUtil.release(packet);
    }
  }

  private void take(MqttMessage packet, long idleNanos) {
    if (packet.decoderResult().isFailure()) {
      onMalformed(packet.decoderResult().cause());
    } else if (terms != null) {
      if (chargeMessage()) {
        takeOfClient(packet, idleNanos);
      }
    } else if (packet instanceof MqttConnectMessage connect) {
      onConnect(connect);
    } else {
      expel(Disconnect.PROTOCOL_ERROR);
    }
  }

  private void onMalformed(Throwable cause) {
    boolean tooLong = cause instanceof TooLongFrameException;
    (tooLong ? shared.counters().oversized : shared.counters().malformed).increment();
    if (terms == null) {
      String why = ClientIds.printable(String.valueOf(cause.getMessage()));
      shared.counters().logRefused("", address(), "unreadable CONNECT: " + why);
    }
    if (terms == null && cause instanceof MqttUnacceptableProtocolVersionException) {
      // Use the 3.1.1 code, since the client does not support 5 (MQTT 5, section 3.1.2.2).
      send(
          OutgoingPackets.connAck(
              MqttConnectReturnCode.CONNECTION_REFUSED_UNACCEPTABLE_PROTOCOL_VERSION,
              MqttProperties.NO_PROPERTIES));
    }
    end(tooLong ? Disconnect.PACKET_TOO_LARGE : Disconnect.MALFORMED_PACKET);
  }

  private void onConnect(MqttConnectMessage connect) {
    if (connect.variableHeader().willQos() > MqttQoS.EXACTLY_ONCE.value()) {
      // The codec does not check this.
      expel(Disconnect.PROTOCOL_ERROR);
      return;
    }
    String id = connect.payload().clientIdentifier();
    Denial denial = admit(shared.guard(), ConnectOutcome.isObserverId(id) ? null : id);
    if (denial != null) {
      shared.counters().denied(id, address(), denial);
      send(ConnectOutcome.denial(denial, connect));
      close();
      return;
    }
    ConnectOutcome.Outcome outcome =
        ConnectOutcome.of(connect, shared.options(), shared.sink(), shared.leavingFor(isSsl()));
    ConnectOutcome accepted = outcome.negotiation();
    if (accepted == null) {
      String problem = ClientIds.problem(id);
      if (problem != null) {
        shared.counters().logRefused(id, address(), "id " + problem);
      }
      shared.counters().refused.increment();
      send(OutgoingPackets.connAck(outcome.code(), outcome.properties()));
      close();
      return;
    }
    if (!accepted.isObserver()) {
      Connected speaker = shared.sink().connect(accepted.spec(), this);
      Refused known = refusal;
      if (known != null) {
        // Reject in the CONNACK: many clients reconnect immediately if accepted and then
        // disconnected.
        shared.counters().refused.increment();
        send(ConnectOutcome.refusal(known, accepted.terms().isV5()));
        close();
        return;
      }
      client = speaker;
      shared.counters().registrations.increment();
    }
    clientId = accepted.id();
    terms = shared.terms(accepted.terms());
    suit(shared.sockets(), shared.sink().longestIntervalNanos(accepted.spec()));
    isPunctual = terms.patienceSeconds() == terms.keepAliveSeconds();
    dueNanos = heardNanos + terms.limitNanos();
    send(OutgoingPackets.connAck(outcome.code(), outcome.properties()));
  }

  private void takeOfClient(MqttMessage packet, long idleNanos) {
    switch (packet.fixedHeader().messageType()) {
      case PINGREQ -> {
        beat();
        lookAtPace(idleNanos);
        answer(OutgoingPackets.pingResp());
      }
      case PUBLISH -> onPublish((MqttPublishMessage) packet);
      case PUBREL -> {
        if (!silent) {
          // In a quiet period, PUBREL only completes delivery of the announcement.
          beat();
        }
        int id = ((MqttMessageIdVariableHeader) packet.variableHeader()).messageId();
        answer(OutgoingPackets.reply(MqttMessageType.PUBCOMP, id, 0));
      }
      case SUBSCRIBE -> onSubscribe((MqttSubscribeMessage) packet);
      case UNSUBSCRIBE -> onUnsubscribe((MqttUnsubscribeMessage) packet);
      case DISCONNECT -> onDisconnect(packet);
      default -> expel(Disconnect.PROTOCOL_ERROR);
    }
  }

  // Ping timing shows whether the client adopted a shorter keep-alive than it requested.
  private void lookAtPace(long idleNanos) {
    SessionParameters known = java.util.Objects.requireNonNull(terms);
    if (!isPunctual && known.isTold(idleNanos)) {
      isPunctual = true;
      if (client != null) {
        client.keeps(known.keepAliveSeconds() * 1000);
      }
    }
  }

  private void onPublish(MqttPublishMessage publish) {
    String topic = publish.variableHeader().topicName();
    MqttQoS qos = publish.fixedHeader().qosLevel();
    if (qos == MqttQoS.EXACTLY_ONCE && isV5()) {
      expel(Disconnect.QOS_NOT_SUPPORTED);
      return;
    }
    if (!Topics.isTopic(topic)
        || publish.variableHeader().properties().getProperty(MqttProperties.TOPIC_ALIAS) != null) {
      expel(topic.isEmpty() ? Disconnect.TOPIC_ALIAS_INVALID : Disconnect.TOPIC_NAME_INVALID);
      return;
    }
    int reason = payload(topic, publish);
    int id = publish.variableHeader().packetId();
    if (qos == MqttQoS.AT_LEAST_ONCE) {
      answer(OutgoingPackets.reply(MqttMessageType.PUBACK, id, isV5() ? reason : 0));
    } else if (qos == MqttQoS.EXACTLY_ONCE) {
      // Each payload replaces the previous one, so duplicates are harmless.
      answer(OutgoingPackets.reply(MqttMessageType.PUBREC, id, 0));
    }
  }

  private int payload(String topic, MqttPublishMessage publish) {
    Connected speaker = client;
    int bytes = publish.payload().readableBytes();
    if (speaker != null && clientId.equals(Topics.silenceOf(topic))) {
      return silence(speaker, publish);
    }
    if (!clientId.equals(Topics.beatOf(topic)) || speaker == null) {
      shared.counters().refused.increment();
      beat();
      return CODE_NOT_AUTHORIZED;
    }
    if (bytes > shared.options().payloadBytesMax()) {
      shared.counters().oversized.increment();
      beat();
      return CODE_QUOTA;
    }
    byte[] payload = new byte[bytes];
    publish.payload().getBytes(publish.payload().readerIndex(), payload);
    shared.counters().beats.increment();
    beatNanos = heardNanos;
    silent = false;
    speaker.beat(payload);
    return 0;
  }

  private int silence(Connected speaker, MqttPublishMessage publish) {
    try {
      int millis =
          BeatUrlParameters.silenceMillis(publish.payload().toString(StandardCharsets.US_ASCII));
      speaker.checkQuiet(millis);
      shared.counters().beats.increment();
      beatNanos = heardNanos;
      silent = true;
      speaker.silent(millis);
      return 0;
    } catch (BeatUrlParameters.Unreadable e) {
      shared.counters().malformed.increment();
      beat();
      return CODE_PAYLOAD_INVALID;
    }
  }

  private void beat() {
    silent = false;
    Connected speaker = client;
    if (speaker == null) {
      return;
    }
    shared.counters().beats.increment();
    if (heardNanos - beatNanos < shared.options().beatGapNanosMin()) {
      shared.counters().coalesced.increment();
    } else {
      beatNanos = heardNanos;
      speaker.beat();
    }
  }

  private void onDisconnect(MqttMessage packet) {
    int reason =
        packet.variableHeader() instanceof MqttReasonCodeAndPropertiesVariableHeader header
            ? header.reasonCode() & 0xFF
            : 0;
    if (reason < 0x80) {
      Connected leaving = client;
      client = null;
      if (leaving != null) {
        if (silent) {
          // The client is going to sleep and intends to reconnect.
          leaving.closed();
        } else {
          shared.counters().goodbyes.increment();
          leaving.goodbye();
        }
      }
    }
    close();
  }

  // Nothing is ever delivered. Subscriptions are still granted, because many devices disconnect
  // if their command topic is denied. Phial's own topics are denied, so nobody waits for verdicts.
  private void onSubscribe(MqttSubscribeMessage packet) {
    List<Integer> reasons = new ArrayList<>();
    for (MqttTopicSubscription wanted : packet.payload().topicSubscriptions()) {
      if (Topics.isOwn(wanted.topicFilter())) {
        shared.counters().refused.increment();
        reasons.add(isV5() ? CODE_NOT_AUTHORIZED : MqttQoS.FAILURE.value());
      } else {
        reasons.add(MqttQoS.AT_MOST_ONCE.value());
      }
    }
    if (reasons.isEmpty()) {
      // MQTT 5, section 3.8.3 requires at least one filter.
      expel(Disconnect.PROTOCOL_ERROR);
      return;
    }
    beat();
    answer(OutgoingPackets.subAck(packet.variableHeader().messageId(), reasons));
  }

  private void onUnsubscribe(MqttUnsubscribeMessage packet) {
    int filters = packet.payload().topics().size();
    if (filters == 0) {
      expel(Disconnect.PROTOCOL_ERROR);
      return;
    }
    beat();
    answer(OutgoingPackets.unsubAck(packet.variableHeader().messageId(), filters, isV5()));
  }

  private boolean isV5() {
    return terms != null && terms.isV5();
  }

  private void send(MqttMessage packet) {
    if (!ended) {
      write(shared.codec(terms).write(packet));
    }
  }

  private void answer(MqttMessage packet) {
    if (!ended) {
      writeAnswer(shared.codec(terms).write(packet));
    }
  }

  /** Closes the connection of a misbehaving client. */
  private void expel(Disconnect reason) {
    shared.counters().connectionsExpelled.increment();
    if (reason == Disconnect.PROTOCOL_ERROR || reason == Disconnect.TOPIC_NAME_INVALID) {
      shared.counters().malformed.increment();
    }
    end(reason);
  }

  private void end(Disconnect reason) {
    end(reason, MqttProperties.NO_PROPERTIES);
  }

  // In MQTT 3.1.1 the server cannot send DISCONNECT. It just closes the connection.
  private void end(Disconnect reason, MqttProperties properties) {
    if (isV5()) {
      send(OutgoingPackets.disconnect(reason, properties));
    }
    close();
  }

  private void close() {
    if (!ended) {
      ended = true;
      closeInOrder();
    }
  }

  @Override
  public long dueNanos() {
    return dueNanos;
  }

  @Override
  public void onDue(long nowNanos) {
    SessionParameters known = terms;
    if (known == null) {
      dueNanos = nowNanos + STRANGER_NANOS;
      if (nowNanos - heardNanos >= shared.sockets().handshakeNanosMax()) {
        shared.counters().connectionsExpelled.increment();
        close();
      }
      return;
    }
    if (known.keepAliveSeconds() == 0) {
      dueNanos = nowNanos + known.limitNanos();
      return;
    }
    long toldNanos = known.limitNanos();
    long limitNanos = isPunctual ? toldNanos : known.patienceNanos();
    long leftNanos = limitNanos - (nowNanos - heardNanos);
    // Check early, because the client may turn out to use the shorter keep-alive.
    dueNanos = nowNanos + Math.min(toldNanos, leftNanos);
    if (leftNanos <= 0) {
      shared.counters().connectionsExpelled.increment();
      end(Disconnect.KEEP_ALIVE_TIMEOUT);
    }
  }

  @Override
  public boolean isOver() {
    return ended;
  }

  @Override
  public String protocol() {
    return "mqtt";
  }

  @Override
  public boolean isKeepAlive() {
    return true;
  }

  @Override
  public void refused(ClientSpec refused, Refused told) {
    refusal = told;
    later(
        () -> {
          if (client != null) {
            // The CONNACK was already sent.
            shared.counters().refused.increment();
            client = null;
            end(Disconnect.SERVER_BUSY, ConnectOutcome.retry(told));
          }
        });
  }

  @Override
  public void takenOver() {
    later(
        () -> {
          client = null;
          end(Disconnect.SESSION_TAKEN_OVER);
        });
  }

  /** Redirects the client without a verdict because this node is leaving. */
  void leave() {
    Connected dropped = client;
    client = null;
    if (dropped != null) {
      dropped.dropped();
    }
    end(Disconnect.USE_ANOTHER_SERVER, ConnectOutcome.reference(shared.leavingFor(isSsl())));
  }

  @Override
  protected void onUnsent() {
    shared.counters().unsent.increment();
  }

  @Override
  protected void onClosed() {
    shared.counters().connectionsClosed.increment();
    shared.connections().remove(this);
    ended = true;
    ReferenceCountUtil.release(begun);
    begun = null;
    Connected gone = client;
    client = null;
    if (gone != null) {
      gone.closed();
    }
  }
}
