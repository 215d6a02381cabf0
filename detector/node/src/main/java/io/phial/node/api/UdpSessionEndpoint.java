package io.phial.node.api;

import io.netty.util.NetUtil;
import io.phial.Transport;
import io.phial.core.spec.ClientSpec;
import io.phial.node.auth.OriginPolicy;
import io.phial.node.auth.Rights;
import io.phial.node.ingress.BeatUrlParameters;
import io.phial.node.ingress.BeatUrlParameters.InvalidParameterException;
import io.phial.node.ingress.IngressCounters;
import io.phial.node.ingress.udp.SessionIssuer;
import io.phial.node.ingress.udp.UdpIngress;
import io.phial.protocol.ClientIds;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.RegistrationMessage.Refused;
import io.phial.protocol.RegistrationMessage.Welcome;
import io.phial.protocol.SessionRequest;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.SocketAddress;
import java.util.Map;

/** Answers {@code POST /v1/sessions}, after the routes have checked the right for the id. */
final class UdpSessionEndpoint {
  private static final String NEEDS_TLS =
      "session keys are sent only over TLS or to a loopback address; use http.tls-port";

  private final UdpIngress udp;
  private final SessionIssuer issuer;
  private final IngressCounters counters;
  private final HttpResponses answers;

  UdpSessionEndpoint(UdpIngress udp, HttpResponses answers) {
    this.udp = udp;
    this.issuer = udp.issuer();
    this.counters = udp.counters();
    this.answers = answers;
  }

  void take(HttpServerRequest request, Map<String, String> parameters, Rights rights)
      throws InvalidParameterException {
    if (udp.isOff()) {
      throw new InvalidParameterException(
          "this node's udp.port is off; send heartbeats over TCP or HTTP");
    }
    Hello hello = hello(parameters);
    String tooLong = issuer.ceilingProblem(hello);
    if (tooLong != null) {
      throw new InvalidParameterException(tooLong);
    }
    SocketAddress sender = request.connection().remoteAddress();
    String address = NetUtil.toSocketAddressString(sender.hostAddress(), sender.port());
    if (issuer.isOpen() || request.isSSL() || OriginPolicy.isLoopback(sender.hostAddress())) {
      answers.later(
          request,
          issuer.register(hello, address, rights.credential().id()),
          outcome -> answer(request, outcome));
    } else {
      counters.refused.increment();
      counters.logRefused(hello.id(), address, NEEDS_TLS);
      answers.error(request, 403, NEEDS_TLS);
    }
  }

  private static Hello hello(Map<String, String> parameters) throws InvalidParameterException {
    String id = BeatUrlParameters.id(parameters.getOrDefault("id", ""));
    ClientSpec spec = BeatUrlParameters.spec(id, Transport.UDP, parameters);
    long millis = spec.intervalNanos() / 1_000_000;
    if (!ClientIds.isInterval(millis)) {
      throw new InvalidParameterException(
          "interval", "10ms to 24h", String.valueOf(parameters.get("interval")));
    }
    return new Hello(
        0, 0, spec.incarnation(), (int) millis, id, BeatUrlParameters.traits(parameters));
  }

  private void answer(HttpServerRequest request, SessionIssuer.Outcome outcome) {
    RegistrationMessage reply = outcome.message();
    if (reply instanceof Welcome welcome) {
      counters.registrations.increment();
      answers.send(request, 200, HttpResponses.JSON, Buffer.buffer(SessionRequest.json(welcome)));
    } else if (reply instanceof Refused refused) {
      counters.refused.increment();
      int seconds = Math.max(1, (refused.retryAfterMillis() + 999) / 1000);
      request.response().putHeader(HttpHeaders.RETRY_AFTER, Integer.toString(seconds));
      if (outcome.isJob()) {
        answers.error(request, 409, refused.reason());
      } else {
        answers.error(request, 503, refused.reason() + ", try again");
      }
    }
  }
}
