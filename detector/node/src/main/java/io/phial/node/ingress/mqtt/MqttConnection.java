package io.phial.node.ingress.mqtt;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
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
import io.phial.core.report.Reply.Refused;
import io.phial.core.report.Report;
import io.phial.core.report.Report.Closed.Cause;
import io.phial.node.ingress.BeatUrlParameters;
import io.phial.node.ingress.Denial;
import io.phial.node.ingress.IngressCounters;
import io.phial.protocol.ClientIds;
import io.phial.protocol.LineParser;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One MQTT connection. Confined to its event loop. */
final class MqttConnection extends RequestReplyConnection {
  // How often to check a connection until its CONNECT sets the keep-alive.
  private static final long STRANGER_NANOS = 500_000_000L;
  private static final int CODE_NOT_AUTHORIZED = 0x87;
  private static final int CODE_PAYLOAD_INVALID = 0x99;

  private final MqttIngress ingress;
  // Both are set by CONNECT.
  private String clientId = "";
  private @Nullable SessionParameters parameters;

  // True once the client has its CONNACK.
  private boolean isAccepted;
  private volatile @Nullable Refused refusal;
  // A partially received packet.
  private @Nullable ByteBuf begun;
  // When the last packet arrived. Initially, when the connection opened.
  private long heardNanos;

  // True once the client is known to use the negotiated keep-alive.
  private boolean isPunctual;
  // True from a quiet announcement until the next beat.
  private boolean silent;

  MqttConnection(Channel channel, MqttIngress ingress, long nowNanos) {
    super(channel);
    this.ingress = ingress;
    this.heardNanos = nowNanos;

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
      counters().defect(e);
      end(Disconnect.UNSPECIFIED_ERROR);
    }
    if (ended) {
      bytes.release();
    } else {
      begun = PacketCodec.left(bytes);
    }
  }

  private boolean takeNext(ByteBuf bytes) {
    if (parameters == null && bytes.isReadable() && !PacketCodec.isConnect(bytes)) {
      // This is not MQTT. Do not wait for the rest of a packet that may never arrive.
      expel(Disconnect.PROTOCOL_ERROR);
      return false;
    }
    // A CONNECT switches the codec's version, so keep it away from the codecs of connected clients.
    SessionParameters agreed = PacketCodec.isConnect(bytes) ? null : parameters;
    MqttMessage packet = ingress.codec(agreed).read(bytes);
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
    } else if (parameters != null) {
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
    (tooLong ? counters().oversized : counters().malformed).increment();
    if (parameters == null) {
      String why = ClientIds.printable(String.valueOf(cause.getMessage()));
      counters().logRefused("", address(), "unreadable CONNECT: " + why);
    }
    if (parameters == null && cause instanceof MqttUnacceptableProtocolVersionException) {
      // Use the 3.1.1 code, since the client does not support 5 (MQTT 5, section 3.1.2.2).
      send(
          OutgoingPackets.connAck(
              MqttConnectReturnCode.CONNECTION_REFUSED_UNACCEPTABLE_PROTOCOL_VERSION,
              MqttProperties.NO_PROPERTIES));
    }
    end(tooLong ? Disconnect.PACKET_TOO_LARGE : Disconnect.MALFORMED_PACKET);
  }

  private void onConnect(MqttConnectMessage connect) {
    String id = connect.payload().clientIdentifier();
    if (connect.variableHeader().willQos() > MqttQoS.EXACTLY_ONCE.value()) {
      // The codec does not check this.
      counters().logRefused(id, address(), "the QoS of its last will must be 0 to 2");
      expel(Disconnect.PROTOCOL_ERROR);
      return;
    }
    Denial denial = admit(ingress.guard(), ConnectOutcome.isObserverId(id) ? null : id);
    if (denial != null) {
      counters().denied(id, address(), denial);
      send(ConnectOutcome.denial(denial, connect));
      close();
      return;
    }
    ConnectOutcome.Outcome outcome =
        ConnectOutcome.of(
            connect, ingress.options(), ingress.profiles(), ingress.leavingFor(isSsl()));
    ConnectOutcome accepted = outcome.negotiation();
    if (accepted == null) {
      counters().logRefused(id, address(), outcome.reason(id));
      counters().refused.increment();
      send(OutgoingPackets.connAck(outcome.code(), outcome.properties()));
      close();
      return;
    }
    parameters = ingress.parameters(accepted.parameters());
    clientId = accepted.id();
    if (!accepted.isObserver()) {
      if (!declare(ingress.sink(), ingress.profiles(), accepted.spec())) {
        return;
      }
      Refused known = refusal;
      if (known != null) {
        // Reject in the CONNACK: many clients reconnect immediately if accepted and then
        // disconnected.
        refuse(known);
        return;
      }
      counters().registrations.increment();
    }

    suit(ingress.sockets(), ingress.profiles().longestIntervalNanos(accepted.spec()));
    isPunctual = parameters.timeoutSeconds() == parameters.keepAliveSeconds();
    dueNanos = heardNanos + parameters.limitNanos();
    isAccepted = !isHolding();
    MqttMessage connAck = OutgoingPackets.connAck(outcome.code(), outcome.properties());
    var _ =
        written(ingress.codec(parameters).write(connAck)).addListener(sent -> isAccepted = true);
  }

  private void takeOfClient(MqttMessage packet, long idleNanos) {
    switch (packet.fixedHeader().messageType()) {
      case PINGREQ -> {
        beat(NO_PAYLOAD);
        lookAtPace(idleNanos);
        answer(OutgoingPackets.pingResp());
      }
      case PUBLISH -> onPublish((MqttPublishMessage) packet);
      case PUBREL -> {
        if (!silent) {
          // In a quiet period, PUBREL only completes delivery of the announcement.
          beat(NO_PAYLOAD);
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
    SessionParameters known = Objects.requireNonNull(parameters);
    if (!isPunctual && known.isTold(idleNanos)) {
      isPunctual = true;
      report(from -> new Report.Interval(from, known.keepAliveSeconds() * 1000));
    }
  }

  private void onPublish(MqttPublishMessage publish) {
    String topic = publish.variableHeader().topicName();
    MqttQoS qos = publish.fixedHeader().qosLevel();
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
      answer(OutgoingPackets.reply(MqttMessageType.PUBREC, id, isV5() ? reason : 0));
    }
  }

  private int payload(String topic, MqttPublishMessage publish) {
    if (hasClient() && clientId.equals(Topics.silenceOf(topic))) {
      return silence(publish);
    }
    if (hasClient() && clientId.equals(Topics.failureOf(topic))) {
      counters().gone.increment();
      String reason = LineParser.reason(publish.payload().toString(StandardCharsets.UTF_8));
      // Stay connected. Most libraries would reconnect at once, and that counts as a beat.
      if (isNeverRepeated(publish)) {
        var _ = release(from -> new Report.Failure(from, reason));
      } else {
        reportLast(from -> new Report.Failure(from, reason));
      }
      return 0;
    }
    if (!clientId.equals(Topics.beatOf(topic)) || !hasClient()) {
      counters().refused.increment();
      beat(NO_PAYLOAD);
      return CODE_NOT_AUTHORIZED;
    }
    int ofProfile =
        ingress.profiles().payloadBytesMax(Objects.requireNonNull(parameters).profile());
    int bytesMax = Math.min(ingress.options().payloadBytesMax(), ofProfile);
    beat(counters().shortened(ByteBufUtil.getBytes(publish.payload()), bytesMax));
    return 0;
  }

  /** Refusing such a message would only make its client reconnect, which undoes the report. */
  private static boolean isNeverRepeated(MqttPublishMessage publish) {
    return publish.fixedHeader().qosLevel() == MqttQoS.AT_MOST_ONCE;
  }

  private int silence(MqttPublishMessage publish) {
    try {
      String duration = publish.payload().toString(StandardCharsets.US_ASCII);
      int millis =
          ingress.profiles().quietMillis(Objects.requireNonNull(parameters).profile(), duration);
      counters().beats.increment();
      silent = true;
      if (isNeverRepeated(publish)) {
        reportQuietWithoutAck(millis);
      } else {
        reportQuiet(millis);
      }
      return 0;
    } catch (BeatUrlParameters.InvalidParameterException e) {
      counters().malformed.increment();
      beat(NO_PAYLOAD);
      return CODE_PAYLOAD_INVALID;
    }
  }

  private void beat(byte[] payload) {
    silent = false;
    if (hasClient()) {
      counters().beats.increment();
      reportBeat(payload, heardNanos, ingress.options().beatGapNanosMin());
    }
  }

  private void onDisconnect(MqttMessage packet) {
    int reason =
        packet.variableHeader() instanceof MqttReasonCodeAndPropertiesVariableHeader header
            ? header.reasonCode() & 0xFF
            : 0;
    // A client in a quiet period is going to sleep and intends to reconnect.
    if (reason < 0x80 && hasClient() && !silent) {
      counters().goodbyes.increment();
      var _ = release(from -> new Report.Goodbye(from, ""));
    }
    close();
  }

  // Nothing is ever delivered. Subscriptions are still granted, because many devices disconnect
  // if their command topic is denied. Phial's own topics are denied, so nobody waits for verdicts.
  private void onSubscribe(MqttSubscribeMessage packet) {
    List<Integer> reasons = new ArrayList<>();
    for (MqttTopicSubscription wanted : packet.payload().topicSubscriptions()) {
      if (Topics.isOwn(wanted.topicFilter())) {
        counters().refused.increment();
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
    beat(NO_PAYLOAD);
    answer(OutgoingPackets.subAck(packet.variableHeader().messageId(), reasons));
  }

  private void onUnsubscribe(MqttUnsubscribeMessage packet) {
    int filters = packet.payload().topics().size();
    if (filters == 0) {
      expel(Disconnect.PROTOCOL_ERROR);
      return;
    }
    beat(NO_PAYLOAD);
    answer(OutgoingPackets.unsubAck(packet.variableHeader().messageId(), filters, isV5()));
  }

  private boolean isV5() {
    return parameters != null && parameters.isV5();
  }

  private void send(MqttMessage packet) {
    if (!ended) {
      write(ingress.codec(parameters).write(packet));
    }
  }

  private void answer(MqttMessage packet) {
    if (!ended) {
      writeAnswer(ingress.codec(parameters).write(packet));
    }
  }

  /** Closes the connection of a misbehaving client. */
  private void expel(Disconnect reason) {
    counters().connectionsExpelled.increment();
    if (reason == Disconnect.PROTOCOL_ERROR || reason == Disconnect.TOPIC_NAME_INVALID) {
      counters().malformed.increment();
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
  public void onDue(long nowNanos) {
    SessionParameters known = parameters;
    if (known == null) {
      dueNanos = nowNanos + STRANGER_NANOS;
      if (nowNanos - heardNanos >= ingress.sockets().handshakeNanosMax()) {
        counters().connectionsExpelled.increment();
        close();
      }
      return;
    }
    if (known.keepAliveSeconds() == 0) {
      dueNanos = nowNanos + known.limitNanos();
      return;
    }
    long agreedNanos = known.limitNanos();
    long limitNanos = isPunctual ? agreedNanos : known.timeoutNanos();
    long leftNanos = limitNanos - (nowNanos - heardNanos);
    // Check early, because the client may turn out to use the shorter keep-alive.
    dueNanos = nowNanos + Math.min(agreedNanos, leftNanos);
    if (leftNanos <= 0) {
      counters().connectionsExpelled.increment();
      end(Disconnect.KEEP_ALIVE_TIMEOUT);
    }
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
  public void refused(Refused refused) {
    refusal = refused;
    super.refused(refused);
  }

  @Override
  protected void onRefused(Refused refused) {
    // This packet replaces the output that was held back, which may include the close.
    ended = false;
    if (isAccepted) {
      boolean isJob = refused.cause() == Refused.Cause.KIND;
      end(
          isJob ? Disconnect.ADMINISTRATIVE_ACTION : Disconnect.SERVER_BUSY,
          ConnectOutcome.retry(refused));
    } else {
      // The superclass has logged an id of the wrong kind.
      if (refused.cause() != Refused.Cause.KIND) {
        counters().logRefused(clientId, address(), refused.reason());
      }
      send(ConnectOutcome.refusal(refused, isV5()));
      close();
    }
  }

  /** Unlike "not authorized", this code says that a new connection may succeed. */
  @Override
  protected void onDismissed(String why) {
    end(Disconnect.MAXIMUM_CONNECT_TIME);
  }

  @Override
  public void replaced() {
    later(() -> {
      reportClosed(Cause.REDIRECTED);
      end(Disconnect.SESSION_TAKEN_OVER);
    });
  }

  /** Redirects the client without a verdict because this node is leaving. */
  void leave() {
    reportClosed(Cause.RELEASED);
    end(Disconnect.USE_ANOTHER_SERVER, ConnectOutcome.reference(ingress.leavingFor(isSsl())));
  }

  @Override
  protected IngressCounters counters() {
    return ingress.counters();
  }

  @Override
  protected void onClosed() {
    ingress.ended(this);
    ended = true;
    ReferenceCountUtil.release(begun);
    begun = null;
    reportClosed(Cause.LOST);
  }
}
