package io.phial.node.ingress.udp;

import static io.phial.common.Nanos.MILLI;

import io.netty.util.NetUtil;
import io.phial.common.TokenBucket;
import io.phial.core.placement.Slots;
import io.phial.core.report.Reply;
import io.phial.node.datagram.DatagramPort;
import io.phial.node.eventloop.Loop;
import io.phial.node.ingress.IngressCounters;
import io.phial.node.routing.ReportSink;
import io.phial.protocol.ClientIds;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.RegistrationMessage.Challenge;
import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.RegistrationMessage.Refused;
import io.phial.protocol.RegistrationMessage.Welcome;
import io.phial.protocol.SessionMasterSecret;
import io.phial.protocol.SignedRegistration;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;

/**
 * Registers UDP clients. The client first answers a challenge, and under access control it must
 * sign its hello. The owner of its slot then accepts or rejects it. A busy node says "later" at the
 * first datagram. Confined to one event loop.
 */
final class UdpRegistrations {

  private static final int TOKEN_RETRY_MILLIS = 2_000;

  /**
   * A batch gathers for this long for each member of the last one. So batches grow from 100
   * registrations a second on, and every packet, wake-up and transaction behind them is shared.
   */
  private static final long GATHER_NANOS_EACH = 10 * MILLI;

  /** A client repeats its hello after a second. */
  private static final long GATHER_NANOS_MAX = 200 * MILLI;

  /** A hello, and its client's key. */
  private record Request(Hello hello, InetSocketAddress sender, ClientKey key) {}

  private final Loop loop;
  private final SessionIssuer issuer;
  private final SingleUseCookies cookies;
  private final ReportSink sink;
  private final IngressCounters counters;
  private final TokenBucket refusalLog = new TokenBucket(10, 10);
  private final BiConsumer<byte[], InetSocketAddress> answer;

  /** The registrations that wait for their owners. Admission bounds them. */
  private final Set<Long> pending = new HashSet<>();

  /** The next batch. It also waits for the beats that were read with it. */
  private final List<Request> proven = new ArrayList<>();

  private final Queue<Map.Entry<Request, RegistrationMessage>> decided =
      new ConcurrentLinkedQueue<>();
  private final AtomicBoolean isReplyPlanned = new AtomicBoolean();
  private long gatherUntilNanos;

  UdpRegistrations(
      Loop loop,
      SessionIssuer issuer,
      SingleUseCookies cookies,
      ReportSink sink,
      IngressCounters counters,
      BiConsumer<byte[], InetSocketAddress> answer) {
    this.loop = loop;
    this.issuer = issuer;
    this.cookies = cookies;
    this.sink = sink;
    this.counters = counters;
    this.answer = answer;
    gatherUntilNanos = loop.nowNanos();
  }

  void onDatagram(DatagramPort from, byte[] data, int length) {
    if (RegistrationMessage.decode(data, length) instanceof Hello hello) {
      if (issuer.isOpen()) {
        onHello(from, hello, new ClientKey(issuer.secret(), 0));
      } else {
        requireToken(from, hello);
      }
      return;
    }
    Hello signed = SignedRegistration.unverifiedHello(data, length);
    if (signed == null) {
      counters.malformed.increment();
      String id = RegistrationMessage.invalidId(data, length);
      if (id != null) {
        counters.logRefused(
            id, NetUtil.toSocketAddressString(from.sender()), "id " + ClientIds.problem(id));
      }
      return;
    }
    ClientKey key = issuer.isOpen() ? null : issuer.keys().signerOf(signed.id(), data, length);
    if (key == null) {
      counters.badMac.increment();
      requireToken(from, signed);
    } else {
      onHello(from, signed, key);
    }
  }

  private void onHello(DatagramPort from, Hello hello, ClientKey key) {
    if (pending.contains(keyOf(hello))) {
      return;
    } else if (hello.cookie() != 0 && isProven(hello, from.sender(), key.secret())) {
      pending.add(keyOf(hello));
      proven.add(new Request(hello, from.sender(), key));
      if (proven.size() == 1) {
        loop.afterPoll(Math.max(0, gatherUntilNanos - loop.nowNanos()), this::register);
      }
      return;
    }
    Reply.Refused later = sink.screen(hello.id());
    (later == null ? counters.challenges : counters.refused).increment();
    RegistrationMessage reply =
        later == null
            ? new Challenge(hello.nonce(), cookie(hello, from.sender(), key.secret()))
            : new Refused(hello.nonce(), later.retryAfterMillis(), later.reason());
    from.answer(encode(reply, key));
  }

  private long cookie(Hello hello, InetSocketAddress sender, SessionMasterSecret secret) {
    return issuer.isOpen()
        ? secret.cookie(address(sender), hello.id(), loop.epochMillis())
        : cookies.issue(address(sender) + " " + hello.id(), loop.nowNanos());
  }

  private boolean isProven(Hello hello, InetSocketAddress sender, SessionMasterSecret secret) {
    return issuer.isOpen()
        ? secret.isCookie(hello.cookie(), address(sender), hello.id(), loop.epochMillis())
        : cookies.spend(hello.cookie(), address(sender) + " " + hello.id(), loop.nowNanos());
  }

  private void requireToken(DatagramPort from, Hello hello) {
    counters.refused.increment();
    // Even a log line that is suppressed costs more than the rest of this refusal.
    if (refusalLog.tryTake(loop.nowNanos())) {
      counters.logRefused(
          hello.id(), NetUtil.toSocketAddressString(from.sender()), Refused.TOKEN_REQUIRED);
    }
    from.answer(new Refused(hello.nonce(), TOKEN_RETRY_MILLIS, Refused.TOKEN_REQUIRED).encode());
  }

  private void register() {
    gatherUntilNanos =
        loop.nowNanos() + Math.min(GATHER_NANOS_MAX, proven.size() * GATHER_NANOS_EACH);
    for (Request request : proven) {
      try {
        issuer
            .register(
                request.hello(), NetUtil.toSocketAddressString(request.sender()), request.key())
            .onSuccess(outcome -> onDecided(request, outcome.message()));
      } catch (RuntimeException e) {
        // A bug in the node must not stop the others.
        pending.remove(keyOf(request.hello()));
        counters.defect(e);
      }
    }
    proven.clear();
  }

  /** On any thread. The replies of one turn share a task. */
  private void onDecided(Request request, RegistrationMessage reply) {
    decided.add(Map.entry(request, reply));
    if (isReplyPlanned.compareAndSet(false, true)) {
      loop.later(0, this::reply);
    }
  }

  private void reply() {
    isReplyPlanned.set(false);
    for (var next = decided.poll(); next != null; next = decided.poll()) {
      Request request = next.getKey();
      pending.remove(keyOf(request.hello()));
      (next.getValue() instanceof Welcome ? counters.registrations : counters.refused).increment();
      answer.accept(encode(next.getValue(), request.key()), request.sender());
    }
  }

  private byte[] encode(RegistrationMessage reply, ClientKey key) {
    return issuer.isOpen() ? reply.encode() : SignedRegistration.encode(reply, key.key());
  }

  /** Simple clients may all use the same nonce. */
  private static long keyOf(Hello hello) {
    return hello.nonce() + Slots.hash64(hello.id());
  }

  private static String address(InetSocketAddress sender) {
    return sender.getAddress().getHostAddress() + " " + sender.getPort();
  }
}
