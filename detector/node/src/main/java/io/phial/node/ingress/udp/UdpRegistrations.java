package io.phial.node.ingress.udp;

import io.netty.util.NetUtil;
import io.phial.common.TokenBucket;
import io.phial.node.ingress.IngressCounters;
import io.phial.node.memory.Loop;
import io.phial.protocol.ClientIds;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.RegistrationMessage.Challenge;
import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.RegistrationMessage.Refused;
import io.phial.protocol.RegistrationMessage.Welcome;
import io.phial.protocol.SessionMasterSecret;
import io.phial.protocol.SignedRegistration;
import io.vertx.core.Future;
import java.net.InetSocketAddress;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Registers UDP clients. The client first answers a challenge. Under access control it must also
 * sign its hello, or it uses neither the queue nor the rate limit. The owner of its slot then
 * accepts or rejects it. Confined to one event loop.
 */
final class UdpRegistrations implements RegistrationQueue.Sink {

  /** A hello, and the secret of its client's key. */
  private record Request(Hello hello, InetSocketAddress sender, SessionMasterSecret secret) {}

  private final Loop loop;
  private final UdpIngressOptions options;
  private final SessionIssuer issuer;
  private final SingleUseCookies cookies;
  private final IngressCounters counters;
  private final BiConsumer<byte[], InetSocketAddress> answer;
  private final TokenBucket rate;
  private final TokenBucket refusalLog = new TokenBucket(10, 10);
  private final RegistrationQueue waiting;
  private int pending;

  UdpRegistrations(
      Loop loop,
      UdpIngressOptions options,
      SessionIssuer issuer,
      SingleUseCookies cookies,
      IngressCounters counters,
      BiConsumer<byte[], InetSocketAddress> answer) {
    this.loop = loop;
    this.options = options;
    this.issuer = issuer;
    this.cookies = cookies;
    this.counters = counters;
    this.answer = answer;
    this.rate =
        new TokenBucket(options.registrationsPerSecondMax(), options.registrationsPerSecondMax());
    this.waiting =
        new RegistrationQueue(
            options.registrationsWaitingMax(), this, loop::afterPoll, loop::nowNanos);
  }

  void onDatagram(byte[] data, int length, InetSocketAddress sender) {
    if (RegistrationMessage.decode(data, length) instanceof Hello hello) {
      if (issuer.isOpen()) {
        onPlain(hello, sender);
      } else {
        requireToken(hello, sender);
      }
      return;
    }
    Hello signed = SignedRegistration.unverifiedHello(data, length);
    if (signed == null) {
      counters.malformed.increment();
      String id = RegistrationMessage.invalidId(data, length);
      if (id != null) {
        counters.logRefused(id, NetUtil.toSocketAddressString(sender), ClientIds.ASCII_WORD_RULE);
      }
      return;
    }
    SessionMasterSecret secret = issuer.isOpen() ? null : signer(signed.id(), data, length);
    if (secret == null) {
      counters.badMac.increment();
      requireToken(signed, sender);
    } else {
      onSigned(new Request(signed, sender, secret));
    }
  }

  private void onPlain(Hello hello, InetSocketAddress sender) {
    SessionMasterSecret secret = issuer.secret();
    String address = address(sender);
    long nowEpochMillis = loop.epochMillis();
    if (!secret.isCookie(hello.cookie(), address, hello.id(), nowEpochMillis)) {
      counters.challenges.increment();
      long cookie = secret.cookie(address, hello.id(), nowEpochMillis);
      answer.accept(new Challenge(hello.nonce(), cookie).encode(), sender);
    } else {
      waiting.add(hello, sender);
    }
  }

  /** Returns the accepted secret that gave this id the key of the signature, or null. */
  private @Nullable SessionMasterSecret signer(String id, byte[] data, int length) {
    SessionMasterSecret first = issuer.secret();
    for (int i = 0; i <= first.others().size(); i++) {
      SessionMasterSecret secret = i == 0 ? first : first.others().get(i - 1);
      if (SignedRegistration.isAuthentic(data, length, secret.keyOfId(id))) {
        return secret;
      }
    }
    return null;
  }

  private void onSigned(Request request) {
    Hello hello = request.hello();
    String sender = address(request.sender()) + " " + hello.id();
    if (cookies.spend(hello.cookie(), sender, loop.nowNanos())) {
      waiting.add(hello.nonce(), () -> admit(request));
    } else {
      counters.challenges.increment();
      send(request, new Challenge(hello.nonce(), cookies.issue(sender, loop.nowNanos())));
    }
  }

  private void requireToken(Hello hello, InetSocketAddress sender) {
    counters.refused.increment();
    // Even a log line that is suppressed costs more than the rest of this refusal.
    long nowNanos = loop.nowNanos();
    if (refusalLog.tryTake(nowNanos)) {
      counters.logRefused(
          hello.id(), NetUtil.toSocketAddressString(sender), Refused.TOKEN_REQUIRED);
    }
    answer.accept(
        new Refused(hello.nonce(), options.retryAfterMillis(), Refused.TOKEN_REQUIRED).encode(),
        sender);
  }

  @Override
  public void onHello(Hello hello, InetSocketAddress sender) {
    admit(new Request(hello, sender, issuer.secret()));
  }

  @Override
  public void onDropped() {
    counters.dropped.increment();
  }

  @Override
  public boolean isBusy() {
    return pending >= options.registrationsBusy();
  }

  private void admit(Request request) {
    try {
      if (pending >= options.registrationsPendingMax() || !rate.tryTake(loop.nowNanos())) {
        finish(request, refusal(request, "busy"));
      } else {
        register(request);
      }
    } catch (RuntimeException e) {
      // A bug in the node must not stop the queue.
      counters.defect(e);
    }
  }

  private void register(Request request) {
    String address = NetUtil.toSocketAddressString(request.sender());
    Future<RegistrationMessage> decision =
        issuer
            .register(request.hello(), address, request.secret())
            .map(SessionIssuer.Outcome::message);
    if (decision.result() instanceof Refused refused) {
      // This rejection was cheap. Refund it, so that one tenant's burst cannot starve the others.
      rate.spend(-1);
      finish(request, refused);
      return;
    }
    pending++;
    decision.onSuccess(
        reply ->
            loop.later(
                0,
                () -> {
                  pending--;
                  finish(request, reply);
                }));
  }

  private Refused refusal(Request request, String reason) {
    return new Refused(request.hello().nonce(), options.retryAfterMillis(), reason);
  }

  private void finish(Request request, RegistrationMessage reply) {
    (reply instanceof Welcome ? counters.registrations : counters.refused).increment();
    send(request, reply);
  }

  private void send(Request request, RegistrationMessage reply) {
    byte[] data =
        issuer.isOpen()
            ? reply.encode()
            : SignedRegistration.encode(reply, request.secret().keyOfId(request.hello().id()));
    answer.accept(data, request.sender());
  }

  private static String address(InetSocketAddress sender) {
    return sender.getAddress().getHostAddress() + " " + sender.getPort();
  }
}
