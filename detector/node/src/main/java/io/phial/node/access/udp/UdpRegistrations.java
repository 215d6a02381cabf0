package io.phial.node.access.udp;

import io.netty.util.NetUtil;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Transport;
import io.phial.core.wire.ClientIds;
import io.phial.core.wire.RegistrationMessage;
import io.phial.core.wire.RegistrationMessage.Challenge;
import io.phial.core.wire.RegistrationMessage.Hello;
import io.phial.core.wire.RegistrationMessage.Refused;
import io.phial.core.wire.RegistrationMessage.Welcome;
import io.phial.core.wire.SessionKey;
import io.phial.core.wire.SessionMasterSecret;
import io.phial.node.access.BeatSink;
import io.phial.node.access.BeatSink.Registration.Accepted;
import io.phial.node.access.IngressCounters;
import io.phial.node.sockets.EventLoopYield;
import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.net.InetSocketAddress;
import java.util.function.BiConsumer;

/**
 * Registers UDP clients. The client first answers a stateless challenge. The owner of its slot then
 * accepts or rejects it. Confined to one event loop.
 */
final class UdpRegistrations implements RegistrationQueue.Sink {
  private static final long MILLI = 1_000_000L;

  private final Context loop;
  private final UdpIngressOptions options;
  private final SessionMasterSecret secret;
  private final BeatSink sink;
  private final IngressCounters counters;
  private final BiConsumer<byte[], InetSocketAddress> answer;
  private final RateLimit rate;
  private final RegistrationQueue waiting;
  private int pending;

  UdpRegistrations(
      Context loop,
      UdpIngressOptions options,
      SessionMasterSecret secret,
      BeatSink sink,
      IngressCounters counters,
      BiConsumer<byte[], InetSocketAddress> answer) {
    this.loop = loop;
    this.options = options;
    this.secret = secret;
    this.sink = sink;
    this.counters = counters;
    this.answer = answer;
    this.rate = new RateLimit(options.registrationsPerSecondMax(), System.nanoTime());
    this.waiting =
        new RegistrationQueue(
            options.registrationsWaitingMax(),
            this,
            (nanos, task) -> EventLoopYield.run(loop, nanos, task),
            System::nanoTime);
  }

  void onDatagram(byte[] data, int length, InetSocketAddress sender) {
    if (!(RegistrationMessage.decode(data, length) instanceof Hello hello)) {
      counters.malformed.increment();
      String id = RegistrationMessage.invalidId(data, length);
      if (id != null) {
        counters.logRefused(id, NetUtil.toSocketAddressString(sender), ClientIds.ASCII_WORD_RULE);
      }
      return;
    }
    String address = sender.getAddress().getHostAddress() + " " + sender.getPort();
    long nowEpochMillis = System.currentTimeMillis();
    if (!secret.isCookie(hello.cookie(), address, hello.id(), nowEpochMillis)) {
      counters.challenges.increment();
      long cookie = secret.cookie(address, hello.id(), nowEpochMillis);
      answer.accept(new Challenge(hello.nonce(), cookie).encode(), sender);
    } else {
      waiting.add(hello, sender);
    }
  }

  @Override
  public void onHello(Hello hello, InetSocketAddress sender) {
    try {
      if (pending >= options.registrationsPendingMax() || !rate.permits(System.nanoTime())) {
        refuse(hello, "busy", options.retryAfterMillis(), sender);
      } else {
        register(hello, sender);
      }
    } catch (RuntimeException e) {
      // A bug in the node must not stop the queue.
      counters.defect(e);
    }
  }

  @Override
  public void onDropped() {
    counters.dropped.increment();
  }

  @Override
  public boolean isBusy() {
    return pending >= options.registrationsBusy();
  }

  private void register(Hello hello, InetSocketAddress sender) {
    ClientSpec declared =
        new ClientSpec(
            hello.id(),
            0,
            hello.incarnation(),
            Transport.UDP,
            hello.intervalMillis() * MILLI,
            false);
    ClientSpec profiled = sink.profiled(declared, hello.usage(), true);
    // A client that declares traits also understands intervals in acknowledgements.
    ClientSpec spec =
        hello.usage().isSaid() ? profiled.withTerms(profiled.terms().following()) : profiled;
    Future<BeatSink.Registration> decision =
        sink.register(spec, NetUtil.toSocketAddressString(sender));
    if (decision.succeeded() && decision.result() instanceof BeatSink.Registration.Refused no) {
      // This rejection was cheap. Refund it, so that one tenant's burst cannot starve the others.
      rate.giveBack();
      refuse(hello, no.reason(), no.retryAfterMillis(), sender);
      return;
    }
    pending++;
    decision.onComplete(
        decided -> loop.runOnContext(unused -> onDecided(hello, spec, decided, sender)));
  }

  private void onDecided(
      Hello hello,
      ClientSpec spec,
      AsyncResult<BeatSink.Registration> decided,
      InetSocketAddress sender) {
    pending--;
    if (decided.failed()) {
      // The slot's owner was unreachable. The client will retry.
      refuse(hello, "no answer from the owner", options.retryAfterMillis(), sender);
    } else if (decided.result() instanceof Accepted accepted) {
      counters.registrations.increment();
      welcome(hello, spec, accepted, sender);
    } else if (decided.result() instanceof BeatSink.Registration.Refused refused) {
      refuse(hello, refused.reason(), refused.retryAfterMillis(), sender);
    }
  }

  private void welcome(Hello hello, ClientSpec spec, Accepted accepted, InetSocketAddress sender) {
    int session = accepted.session();
    int chosenMillis = accepted.intervalMillis();
    int millis = chosenMillis > 0 ? chosenMillis : sink.intervalMillis(spec.intervalNanos());
    int intervalMillis =
        Math.min(Math.max(millis, ClientIds.INTERVAL_MILLIS_MIN), ClientIds.INTERVAL_MILLIS_MAX);
    SessionKey key = secret.keyOf(session);
    // A client that declares no traits may be too old to parse the longer reply.
    int firstBeatMillis = hello.usage().isSaid() ? sink.firstBeatMillis(intervalMillis) : -1;
    answer.accept(
        new Welcome(hello.nonce(), session, key, intervalMillis, firstBeatMillis).encode(), sender);
  }

  private void refuse(Hello hello, String reason, int retryAfterMillis, InetSocketAddress sender) {
    counters.refused.increment();
    answer.accept(new Refused(hello.nonce(), retryAfterMillis, reason).encode(), sender);
  }
}
