package io.phial.node.ingress.mqtt;

import static io.phial.common.Nanos.SECOND;

import io.netty.handler.codec.mqtt.MqttConnectMessage;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttConnectVariableHeader;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttProperties.IntegerProperty;
import io.netty.handler.codec.mqtt.MqttProperties.StringProperty;
import io.netty.handler.codec.mqtt.MqttProperties.UserProperty;
import io.phial.Transport;
import io.phial.core.report.Reply.Refused;
import io.phial.core.spec.ClientSpec;
import io.phial.node.ingress.ClientConnection;
import io.phial.node.ingress.ClientProfiles;
import io.phial.node.ingress.Denial;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.ClientTraitsText;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The values negotiated by a CONNECT packet. A client without an id is an observer: it is not
 * monitored. It remains an observer if it reconnects with its assigned id, as many libraries do.
 *
 * @param id the client id, or a generated id for an observer
 * @param isObserver true if the client has no id of its own
 * @param parameters the parameters of this connection
 * @param zone the client's failure domain; may be empty
 * @param machine the host that it runs on; may be empty
 * @param address where its peers can call it; may be empty
 * @param graceNanos above 0 for a fixed timeout
 */
record ConnectOutcome(
    String id,
    boolean isObserver,
    SessionParameters parameters,
    String zone,
    String machine,
    String address,
    long graceNanos) {

  private static final int VERSION_5 = 5;
  private static final String PROPERTY_PREFIX = "phial-";
  private static final String OBSERVER = "observer-";
  private static final Pattern ASSIGNED = Pattern.compile(OBSERVER + "[0-9a-f]{16}");

  /**
   * The response to a CONNECT.
   *
   * @param negotiation null if the client is rejected
   */
  record Outcome(
      MqttConnectReturnCode code, MqttProperties properties, @Nullable ConnectOutcome negotiation) {
    /** Says for the log why the client with this id is rejected. */
    String reason(String id) {
      return switch (code) {
        case CONNECTION_REFUSED_USE_ANOTHER_SERVER, CONNECTION_REFUSED_SERVER_UNAVAILABLE ->
            "this node is shutting down";
        case CONNECTION_REFUSED_CLIENT_IDENTIFIER_NOT_VALID,
            CONNECTION_REFUSED_IDENTIFIER_REJECTED ->
            id.isEmpty()
                ? "a client without an id must ask for a clean session"
                : "id " + ClientIds.problem(id);
        case CONNECTION_REFUSED_BAD_AUTHENTICATION_METHOD ->
            "it names an authentication method; send the token as the password";
        case CONNECTION_REFUSED_TOPIC_NAME_INVALID, CONNECTION_REFUSED_NOT_AUTHORIZED ->
            "the topic of its last will must be a valid topic outside phial/";
        default -> code.name();
      };
    }
  }

  /** Accepts or rejects a CONNECT. */
  static Outcome of(
      MqttConnectMessage connect,
      MqttIngressOptions options,
      ClientProfiles profiles,
      @Nullable List<String> leavingFor) {
    MqttConnectVariableHeader header = connect.variableHeader();
    boolean v5 = header.version() >= VERSION_5;
    if (leavingFor != null) {
      return v5
          ? new Outcome(
              MqttConnectReturnCode.CONNECTION_REFUSED_USE_ANOTHER_SERVER,
              reference(leavingFor),
              null)
          : refused(MqttConnectReturnCode.CONNECTION_REFUSED_SERVER_UNAVAILABLE);
    }
    MqttConnectReturnCode fault = fault(connect, v5);
    return fault == null ? accepted(connect, options, profiles, v5) : refused(fault);
  }

  private static Outcome refused(MqttConnectReturnCode code) {
    return new Outcome(code, MqttProperties.NO_PROPERTIES, null);
  }

  private static @Nullable MqttConnectReturnCode fault(MqttConnectMessage connect, boolean v5) {
    MqttConnectVariableHeader header = connect.variableHeader();
    String id = connect.payload().clientIdentifier();
    boolean keepsSession = !v5 && !header.isCleanSession();
    if (id.isEmpty() ? keepsSession : !ClientIds.isValid(id)) {
      return v5
          ? MqttConnectReturnCode.CONNECTION_REFUSED_CLIENT_IDENTIFIER_NOT_VALID
          : MqttConnectReturnCode.CONNECTION_REFUSED_IDENTIFIER_REJECTED;
    }
    if (v5 && header.properties().getProperty(MqttProperties.AUTHENTICATION_METHOD) != null) {
      return MqttConnectReturnCode.CONNECTION_REFUSED_BAD_AUTHENTICATION_METHOD;
    }
    String topic = connect.payload().willTopic();
    if (header.isWillFlag() && (topic == null || !Topics.isTopic(topic) || Topics.isOwn(topic))) {
      // Wills are never published, but their topic must be valid and not a reserved one.
      return v5
          ? MqttConnectReturnCode.CONNECTION_REFUSED_TOPIC_NAME_INVALID
          : MqttConnectReturnCode.CONNECTION_REFUSED_NOT_AUTHORIZED;
    }
    return null;
  }

  private static Outcome accepted(
      MqttConnectMessage connect, MqttIngressOptions options, ClientProfiles profiles, boolean v5) {
    MqttConnectVariableHeader header = connect.variableHeader();
    MqttProperties requested = header.properties();
    String given = connect.payload().clientIdentifier();
    boolean observer = isObserverId(given);
    String id = given.isEmpty() ? assigned() : given;
    int wanted = header.keepAliveTimeSeconds();
    int longest = options.keepAliveSecondsMax();
    ClientSpec profiled = profiled(observer ? "" : given, requested, wanted, profiles, v5);
    int chosen = (int) ((profiled.intervalNanos() + SECOND - 1) / SECOND);
    int keepAlive = v5 && (chosen == 0 || chosen > longest) ? longest : chosen;
    MqttProperties granted = new MqttProperties();
    if (v5) {
      if (keepAlive != wanted) {
        granted.add(new IntegerProperty(MqttProperties.SERVER_KEEP_ALIVE, keepAlive));
      }
      if (given.isEmpty()) {
        granted.add(new StringProperty(MqttProperties.ASSIGNED_CLIENT_IDENTIFIER, id));
      }
      if (requested.getProperty(MqttProperties.SESSION_EXPIRY_INTERVAL)
              instanceof IntegerProperty expiry
          && expiry.value() != 0) {
        granted.add(new IntegerProperty(MqttProperties.SESSION_EXPIRY_INTERVAL, 0));
      }
      granted.add(
          new IntegerProperty(MqttProperties.MAXIMUM_PACKET_SIZE, options.messageBytesMax()));
      granted.add(new IntegerProperty(MqttProperties.SUBSCRIPTION_IDENTIFIER_AVAILABLE, 0));
      granted.add(new IntegerProperty(MqttProperties.SHARED_SUBSCRIPTION_AVAILABLE, 0));
    }
    ConnectOutcome negotiation =
        new ConnectOutcome(
            id,
            observer,
            new SessionParameters(v5, keepAlive, wanted, profiled.profile()),
            profiled.zone(),
            profiled.machine(),
            profiled.address(),
            profiled.graceNanos());
    return new Outcome(MqttConnectReturnCode.CONNECTION_ACCEPTED, granted, negotiation);
  }

  static boolean isObserverId(String given) {
    return given.isEmpty() || ASSIGNED.matcher(given).matches();
  }

  private static String assigned() {
    return OBSERVER + HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
  }

  /** Only MQTT 5 lets the server override the requested keep-alive. */
  private static ClientSpec profiled(
      String id,
      MqttProperties requested,
      int keepAliveSeconds,
      ClientProfiles profiles,
      boolean v5) {
    ClientSpec spec =
        new ClientSpec(id, 0, 0, Transport.TCP, keepAliveSeconds * SECOND, id.isEmpty());
    ClientTraits traits = ClientTraits.NONE;
    for (MqttProperties.MqttProperty<?> property :
        requested.getProperties(MqttProperties.USER_PROPERTY)) {
      if (property.value() instanceof MqttProperties.StringPair pair
          && pair.key.startsWith(PROPERTY_PREFIX)) {
        String key = pair.key.substring(PROPERTY_PREFIX.length());
        ClientTraits declared = ClientTraitsText.parse(key, pair.value);
        traits = declared == null ? traits : declared.after(traits);
      }
    }
    return id.isEmpty() ? spec : profiles.profiled(spec, traits, v5);
  }

  /** Returns the Server Reference property, or no properties if no other node is known. */
  static MqttProperties reference(@Nullable List<String> others) {
    if (others == null || others.isEmpty()) {
      return MqttProperties.NO_PROPERTIES;
    }
    MqttProperties properties = new MqttProperties();
    properties.add(new StringProperty(MqttProperties.SERVER_REFERENCE, String.join(" ", others)));
    return properties;
  }

  /** Returns the CONNACK that rejects a client for now. */
  static MqttMessage refusal(Refused refused, boolean isV5) {
    return isV5
        ? OutgoingPackets.connAck(
            refused.cause() == Refused.Cause.KIND
                ? MqttConnectReturnCode.CONNECTION_REFUSED_CLIENT_IDENTIFIER_NOT_VALID
                : MqttConnectReturnCode.CONNECTION_REFUSED_SERVER_BUSY,
            retry(refused))
        : OutgoingPackets.connAck(
            MqttConnectReturnCode.CONNECTION_REFUSED_SERVER_UNAVAILABLE,
            MqttProperties.NO_PROPERTIES);
  }

  /** Returns the CONNACK that rejects a client for its credentials. */
  static MqttMessage denial(Denial denial, MqttConnectMessage connect) {
    boolean v5 = connect.variableHeader().version() >= VERSION_5;
    if (denial.kind() == Denial.Kind.BUSY) {
      return refusal(new Refused(denial.reason(), denial.retryAfterMillis()), v5);
    }
    MqttConnectReturnCode invalid =
        v5
            ? MqttConnectReturnCode.CONNECTION_REFUSED_BAD_USERNAME_OR_PASSWORD
            : MqttConnectReturnCode.CONNECTION_REFUSED_BAD_USER_NAME_OR_PASSWORD;
    MqttConnectReturnCode other =
        v5
            ? MqttConnectReturnCode.CONNECTION_REFUSED_NOT_AUTHORIZED_5
            : MqttConnectReturnCode.CONNECTION_REFUSED_NOT_AUTHORIZED;
    MqttProperties properties = new MqttProperties();
    properties.add(new StringProperty(MqttProperties.REASON_STRING, denial.reason()));
    return OutgoingPackets.connAck(
        denial.kind() == Denial.Kind.INVALID ? invalid : other, properties);
  }

  /** Returns the rejection reason and retry delay, as text and as a user property. */
  static MqttProperties retry(Refused refused) {
    MqttProperties properties = new MqttProperties();
    String millis = Integer.toString(refused.retryAfterMillis());

    properties.add(
        new StringProperty(MqttProperties.REASON_STRING, ClientConnection.text(refused)));
    properties.add(new UserProperty(PROPERTY_PREFIX + "retry-after-ms", millis));
    return properties;
  }

  /** Returns the client to register. */
  ClientSpec spec() {
    long intervalMillis =
        parameters.keepAliveSeconds() == 0
            ? ClientIds.INTERVAL_MILLIS_MAX
            : parameters.timeoutSeconds() * 1000L;
    return new ClientSpec(id, 0, 0, Transport.TCP, 0, false)
        .withProfile(parameters.profile(), intervalMillis * 1_000_000L)
        .withZone(zone)
        .withMachine(machine)
        .withAddress(address)
        .withGrace(graceNanos);
  }
}
