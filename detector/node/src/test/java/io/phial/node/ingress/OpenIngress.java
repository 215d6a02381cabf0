package io.phial.node.ingress;

import static io.phial.node.auth.Authenticator.OPEN;
import static io.phial.node.config.ClientProtocolSettings.OFF;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.node.auth.OriginPolicy;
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
import io.phial.node.sockets.ServerSocketSetup;
import io.phial.protocol.SessionMasterSecret;
import io.vertx.core.Vertx;
import java.util.List;

/** Creates ingresses without TLS or access control. */
public final class OpenIngress {
  private OpenIngress() {}

  public static TcpIngressOptions tcpOptions(int port) {
    return new TcpIngressOptions(
        "127.0.0.1", port, 100_000, 90_000_000, 60_000, 8, 2_000_000, true);
  }

  public static UdpIngressOptions udpOptions(int port) {
    return new UdpIngressOptions("127.0.0.1", port, 4 << 20, 1 << 20);
  }

  public static TcpIngress tcp(
      Vertx vertx, TcpIngressOptions options, RecordingSink sink, MeterRegistry meters) {
    return new TcpIngress(
        vertx, options, ServerSocketSetup.plain(), OFF, OPEN, sink, sink.profiles, meters);
  }

  public static MqttIngress mqtt(
      Vertx vertx, MqttIngressOptions options, RecordingSink sink, MeterRegistry meters) {
    return new MqttIngress(
        vertx, options, ServerSocketSetup.plain(), OFF, OPEN, sink, sink.profiles, meters);
  }

  public static WebSocketIngress webSocket(
      Vertx vertx, WebSocketIngressOptions options, RecordingSink sink, MeterRegistry meters) {
    var origins = new OriginPolicy(options.host(), List.of(), List::of);
    return new WebSocketIngress(
        vertx, options, ServerSocketSetup.plain(), OFF, OPEN, origins, sink, sink.profiles, meters);
  }

  public static UdpIngress udp(
      UdpIngressOptions options,
      SessionMasterSecret secret,
      RecordingSink sink,
      MeterRegistry meters) {
    var issuer =
        new SessionIssuer(new ClientKeys(() -> secret, 0, () -> true), true, sink, sink.profiles);
    return new UdpIngress(options, issuer, sink, meters);
  }
}
