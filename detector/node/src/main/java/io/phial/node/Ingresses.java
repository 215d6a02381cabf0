package io.phial.node;

import static io.phial.common.Nanos.SECOND;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.Endpoint;
import io.phial.core.placement.View;
import io.phial.membership.wire.FormatLevels;
import io.phial.node.api.ExpectationsApi;
import io.phial.node.api.HttpApi;
import io.phial.node.auth.Authenticator;
import io.phial.node.auth.OriginPolicy;
import io.phial.node.cluster.NodeBus;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.config.ClientProtocolSettings.Ports;
import io.phial.node.config.DerivedLimits;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.phial.node.config.StartException;
import io.phial.node.events.StatusFeed;
import io.phial.node.ingress.AlternativeEndpoints;
import io.phial.node.ingress.ClientProfiles;
import io.phial.node.ingress.broker.BrokerConnector;
import io.phial.node.ingress.http.HttpIngress;
import io.phial.node.ingress.mqtt.MqttIngress;
import io.phial.node.ingress.mqtt.MqttIngressOptions;
import io.phial.node.ingress.tcp.TcpIngress;
import io.phial.node.ingress.tcp.TcpIngressOptions;
import io.phial.node.ingress.udp.ClientKeys;
import io.phial.node.ingress.udp.SessionIssuer;
import io.phial.node.ingress.udp.UdpIngress;
import io.phial.node.ingress.udp.UdpIngressOptions;
import io.phial.node.ingress.websocket.WebSocketIngress;
import io.phial.node.ingress.websocket.WebSocketIngressOptions;
import io.phial.node.routing.ReportSink;
import io.phial.node.sockets.ServerSocketSetup;
import io.phial.node.view.SlotOwners;
import io.phial.protocol.ClientIds;
import io.phial.protocol.SessionMasterSecret;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The servers that receive beats, one for each protocol in use. Opens, drains and closes them. */
final class Ingresses {
  private static final Logger LOG = LoggerFactory.getLogger(Ingresses.class);

  /** The bus operation that returns a node's {@link ClientEndpoints}. */
  private static final String PORTS = "ports";

  private static final Duration ASK = Duration.ofMillis(500);
  private static final long BEAT_GAP_NANOS = 2_000_000;
  private static final int OTHERS_MAX = 8;

  /** A connection must stay open between two beats of the longest interval. */
  private static final Duration TCP_IDLE =
      Duration.ofMillis(ClientIds.INTERVAL_MILLIS_MAX).plusHours(1);

  private static final int TCP_ERRORS_MAX = 8;

  /** A TCP connection without a heartbeat is closed after this time. */
  private static final long TCP_FIRST_BEAT_MILLIS = 60_000;

  /** Time between pings to WebSocket clients that declare no interval. */
  private static final long PING_NANOS = 15 * SECOND;

  /** Longest keep-alive of an MQTT 5 client. */
  private static final int KEEP_ALIVE_SECONDS_MAX = 300;

  private static final int MQTT_PACKET_BYTES_MAX = 65_536;
  private static final int UDP_UNSENT_BYTES_MAX = 1 << 20;

  private final NodeConfig config;
  private final ClientProtocolSettings protocols;
  private final String bind;
  private final NodeBus bus;
  private final ServerSocketSetup sockets;

  private final TcpIngress tcp;
  private final UdpIngress udp;
  private final HttpIngress http;
  private final @Nullable WebSocketIngress webSocket;
  private final @Nullable MqttIngress mqtt;
  private final @Nullable BrokerConnector broker;
  private Future<List<ClientEndpoints>> others = Future.succeededFuture(List.of());

  Ingresses(
      Vertx vertx,
      NodeConfig config,
      ReportSink sink,
      Supplier<SessionMasterSecret> secrets,
      SlotOwners slots,
      StatusFeed feed,
      Supplier<List<String>> nodeUrls,
      NodeBus bus,
      Authenticator authenticator,
      MeterRegistry meters) {
    this.config = config;
    this.protocols = config.protocols();
    this.bind = config.node().bind();
    this.bus = bus;
    ClientProfiles profiles = new ClientProfiles(config, meters);
    sockets =
        ServerSocketSetup.of(vertx, protocols.sockets(), meters)
            .withTlsWeight(config.clients().tlsWeight());
    tcp =
        new TcpIngress(
            vertx,
            tcpOptions(),
            sockets,
            config.get(Settings.TCP_TLS_PORT),
            authenticator,
            sink,
            profiles,
            meters);
    int ticketsMax = authenticator.isOpen() ? 0 : config.clients().max();
    var keys = new ClientKeys(secrets, ticketsMax, () -> allNodesReadRevocableKeys(slots.view()));
    authenticator.onRevoked(id -> keys.revoke(id, System.nanoTime()));
    var sessions = new SessionIssuer(keys, authenticator.isOpen(), sink, profiles);
    udp = new UdpIngress(udpOptions(), sessions, sink, meters);
    int payloadBytesMax = protocols.payloadBytesMax();
    http = new HttpIngress(vertx, sink, profiles, payloadBytesMax, meters);
    var origins = new OriginPolicy(bind, config.http().corsOrigins(), nodeUrls);
    int connectionsMax = config.clients().connectionsMax();
    Ports ws = protocols.webSocket();
    var wsOptions =
        new WebSocketIngressOptions(
            bind, ws.port(), connectionsMax, PING_NANOS, payloadBytesMax, BEAT_GAP_NANOS);
    webSocket =
        ws.isOff()
            ? null
            : new WebSocketIngress(
                vertx,
                wsOptions,
                sockets,
                ws.tlsPort(),
                authenticator,
                origins,
                sink,
                profiles,
                meters);
    Ports m = protocols.mqtt();
    var mqttOptions =
        new MqttIngressOptions(
            bind,
            m.port(),
            connectionsMax,
            KEEP_ALIVE_SECONDS_MAX,
            MQTT_PACKET_BYTES_MAX,
            payloadBytesMax,
            BEAT_GAP_NANOS);
    mqtt =
        m.isOff()
            ? null
            : new MqttIngress(
                vertx, mqttOptions, sockets, m.tlsPort(), authenticator, sink, profiles, meters);
    broker =
        protocols.broker() == null
            ? null
            : new BrokerConnector(vertx, config, slots, feed, sink, profiles, meters);
  }

  private static boolean allNodesReadRevocableKeys(@Nullable View view) {
    return view == null
        || view.nodes().stream()
            .allMatch(node -> node.formats().highest() >= FormatLevels.REVOCABLE_KEYS);
  }

  /**
   * Returns how many extra event loops the optional protocols need, one for each enabled protocol.
   */
  static int loops(ClientProtocolSettings config) {
    int loops = config.broker() == null ? 0 : 1;
    loops += config.webSocket().isOff() ? 0 : 1;
    return loops + (config.mqtt().isOff() ? 0 : 1);
  }

  /** Beats over HTTP share the port of the API. */
  void attachTo(HttpApi api, ExpectationsApi expectations) {
    api.sockets(sockets);
    api.beats(http);
    api.expectations(expectations, http);
    api.sessions(udp);
  }

  /**
   * Opens the ports. Call it before the view store starts.
   *
   * @param loops the event loops that share the datagrams
   */
  Future<Void> start(List<Context> loops) {
    bus.serve(PORTS, request -> Future.succeededFuture(ports().encode()));
    List<Future<Void>> opening = new ArrayList<>();
    opening.add(tcp.start());
    if (!udp.isOff()) {
      opening.add(
          StartException.naming("udp.port", config.get(Settings.UDP_PORT), udp.start(loops)));
    }
    if (webSocket != null) {
      opening.add(webSocket.start());
    }
    if (mqtt != null) {
      opening.add(mqtt.start());
    }
    return Future.all(opening).onSuccess(opened -> logPorts()).mapEmpty();
  }

  /**
   * Connects to the MQTT broker, if there is one, whenever this node is responsible for that
   * connection.
   */
  void startBroker() {
    if (broker != null) {
      broker.start();
    }
  }

  List<String> problems() {
    return broker == null ? List.of() : broker.problems();
  }

  /** Closes the connection to the MQTT broker for good, if this node holds one. */
  Future<Void> leaveBroker() {
    return broker == null ? Future.succeededFuture() : broker.stop();
  }

  private void logPorts() {
    ClientEndpoints ports = ports();
    String open =
        Stream.of(
                "tcp=" + ports.tcp(),
                "udp=" + udpPort(),
                "websocket=" + ports.webSocket(),
                "mqtt=" + ports.mqtt(),
                "tcp-tls=" + ports.tcpTls(),
                "websocket-tls=" + ports.webSocketTls(),
                "mqtt-tls=" + ports.mqttTls())
            .filter(port -> !port.endsWith("=0"))
            .collect(Collectors.joining(" "));
    LOG.info("listening for clients on {} {}", config.node().bind(), open);
  }

  ClientEndpoints ports() {
    return new ClientEndpoints(
        config.node().advertise(),
        webSocket == null ? 0 : webSocket.port(),
        mqtt == null ? 0 : mqtt.port(),
        tcp.port(),
        tcp.tlsPort(),
        webSocket == null ? 0 : webSocket.tlsPort(),
        mqtt == null ? 0 : mqtt.tlsPort());
  }

  int udpPort() {
    return udp.port();
  }

  /**
   * Tells clients that this node is leaving. If redirects are on, points them to the given peers.
   */
  void drain(List<String> peers) {
    List<Future<@Nullable ClientEndpoints>> answers =
        peers.stream()
            .limit(config.get(Settings.CLIENTS_REDIRECT) ? OTHERS_MAX : 0)
            .map(peer -> bus.request(peer, PORTS, Buffer.buffer(), ASK))
            .map(answer -> answer.map(ClientEndpoints::decode).otherwiseEmpty())
            .toList();
    others =
        Future.join(answers)
            .map(done -> answers.stream().map(Future::result).filter(Objects::nonNull).toList());
    udp.drain();
    others.onSuccess(
        known -> tcp.drain(alternatives(known, ClientEndpoints::tcp, ClientEndpoints::tcpTls)));
    if (mqtt != null) {
      others.onSuccess(known -> mqtt.drain(toMqtt(known)));
    }
  }

  Future<Void> stop() {
    return Future.join(tcp.stop(), udp.stop())
        .eventually(() -> others.compose(this::stop))
        .mapEmpty();
  }

  private Future<Void> stop(List<ClientEndpoints> known) {
    List<Future<Void>> stopping = new ArrayList<>();
    if (webSocket != null) {
      stopping.add(
          webSocket.stop(
              alternatives(known, ClientEndpoints::webSocket, ClientEndpoints::webSocketTls)));
    }
    if (mqtt != null) {
      stopping.add(mqtt.stop(toMqtt(known)));
    }
    return Future.join(stopping).mapEmpty();
  }

  private static AlternativeEndpoints toMqtt(List<ClientEndpoints> known) {
    return alternatives(known, ClientEndpoints::mqtt, ClientEndpoints::mqttTls);
  }

  private static AlternativeEndpoints alternatives(
      List<ClientEndpoints> known,
      ToIntFunction<ClientEndpoints> plain,
      ToIntFunction<ClientEndpoints> secure) {
    return new AlternativeEndpoints(references(known, plain), references(known, secure));
  }

  private static List<String> references(
      List<ClientEndpoints> known, ToIntFunction<ClientEndpoints> port) {
    return known.stream()
        .filter(node -> port.applyAsInt(node) > 0)
        .map(node -> new Endpoint(node.host(), port.applyAsInt(node)).toString())
        .toList();
  }

  private TcpIngressOptions tcpOptions() {
    return new TcpIngressOptions(
        bind,
        config.get(Settings.TCP_PORT),
        config.clients().connectionsMax(),
        TCP_IDLE.toMillis(),
        TCP_FIRST_BEAT_MILLIS,
        TCP_ERRORS_MAX,
        BEAT_GAP_NANOS,
        config.get(Settings.CLIENTS_REDIRECT));
  }

  private UdpIngressOptions udpOptions() {
    return new UdpIngressOptions(
        bind, config.get(Settings.UDP_PORT), DerivedLimits.byHeap(4 << 20), UDP_UNSENT_BYTES_MAX);
  }
}
