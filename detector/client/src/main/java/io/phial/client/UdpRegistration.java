package io.phial.client;

import static io.phial.client.BeaterOptions.ACK_TIMEOUT_NANOS_MAX;

import io.phial.core.wire.ClientTraits;
import io.phial.core.wire.RegistrationMessage;
import io.phial.core.wire.RegistrationMessage.Hello;
import java.util.random.RandomGenerator;

/**
 * How a datagram client gets its session: one node after the other, a pause after each round. Every
 * registration has one nonce, so that an answer slower than our patience still counts.
 */
final class UdpRegistration {
  /**
   * A node that asked for the cookie soon gets it so often in quick succession. It may have
   * registered the client, and only its answer was lost: it expects beats then, which a client
   * without a session cannot send.
   */
  private static final int COOKIES = 4;

  private static final int ROUND_TRIPS = 4;
  private static final long PATIENCE_NANOS_MIN = 200_000_000L;

  private final BeaterOptions options;
  private final ConnectionStatusTracker tally;
  private final RandomGenerator random;
  private final UdpBeaterActions out;
  private final Backoff backoff;

  private ClientTraits usage;
  private boolean running;
  private boolean pausing;
  private boolean proven;
  // The node answered the last attempt, but not to the end.
  private boolean there;
  private int cookiesLeft;
  private long cookieNanos;
  private long sentNanos;
  private Hello hello;
  private int node;
  private int attempts;
  private long dueNanos;

  UdpRegistration(
      BeaterOptions options,
      ConnectionStatusTracker tally,
      RandomGenerator random,
      UdpBeaterActions out) {
    this.options = options;
    this.tally = tally;
    this.random = random;
    this.out = out;
    this.backoff = new Backoff(random);
    this.usage = options.usage();
    this.hello = newHello();
  }

  private Hello newHello() {
    return new Hello(
        random.nextLong(), 0, options.incarnation(), options.declaredMillis(), options.id(), usage);
  }

  /** Registers anew with what has changed; a registration under way begins again. */
  void changed(ClientTraits now, long nowNanos) {
    usage = now.after(usage);
    running = false;
    start(nowNanos);
  }

  boolean isRunning() {
    return running;
  }

  /** True when a node may be registering the client by now: the cookie was sent, no answer came. */
  boolean isProven() {
    return running && proven;
  }

  int node() {
    return node;
  }

  long dueNanos() {
    return dueNanos;
  }

  /** Begins with the node in use; does nothing while a registration is under way. */
  void start(long nowNanos) {
    if (running) {
      return;
    }
    running = true;
    proven = false;
    there = false;
    hello = newHello();
    node = tally.node();
    attempts = 0;
    attempt(nowNanos);
  }

  private void attempt(long nowNanos) {
    pausing = false;
    cookiesLeft = 0;
    sentNanos = nowNanos;
    dueNanos = nowNanos + ACK_TIMEOUT_NANOS_MAX;
    out.refresh(node);
    out.datagram(node, hello.encode());
  }

  void onWake(long nowNanos) {
    if (!running || nowNanos - dueNanos < 0) {
      return;
    }
    if (!pausing && cookiesLeft > 0) {
      cookiesLeft--;
      dueNanos = nowNanos + cookieNanos;
      out.datagram(node, hello.encode());
      return;
    }
    if (!pausing) {
      attempts++;
      tally.unreachable(node, attempts, out.isKnown(node) ? "no answer" : "unknown host");
      // A node that asked for the cookie lives: only a datagram was lost, and behind a NAT no other
      // node sees this client at the address that the cookie is for.
      node = there ? node : tally.after(node);
      there = false;
      if (attempts % tally.size() == 0) {
        pause(backoff.nextNanos(), nowNanos);
        return;
      }
    }
    attempt(nowNanos);
  }

  private void pause(long nanos, long nowNanos) {
    pausing = true;
    dueNanos = nowNanos + nanos;
  }

  boolean isAwaited(RegistrationMessage answer) {
    return running && answer.nonce() == hello.nonce();
  }

  void onAnswer(int from, RegistrationMessage answer, long nowNanos) {
    if (!isAwaited(answer)) {
      return;
    }
    int answerer = from < 0 ? node : from;
    if (answer instanceof RegistrationMessage.Challenge challenge) {
      proven = true;
      there = answerer == node;
      if (!pausing) {
        cookieNanos = Math.max(ROUND_TRIPS * (nowNanos - sentNanos), PATIENCE_NANOS_MIN);
        // Not where answers take long: a node in a storm has enough to do.
        boolean quick = there && COOKIES * cookieNanos <= ACK_TIMEOUT_NANOS_MAX;
        cookiesLeft = quick ? COOKIES - 1 : 0;
        dueNanos = nowNanos + (quick ? cookieNanos : ACK_TIMEOUT_NANOS_MAX);
      }
      // Also good at other nodes that see the same address.
      hello = hello.withCookie(challenge.cookie());
      out.datagram(answerer, hello.encode());
    } else if (answer instanceof RegistrationMessage.Refused refused && !pausing) {
      proven = false;
      long retryNanos =
          Math.min(refused.retryAfterMillis() * 1_000_000L, BeaterOptions.RETRY_AFTER_NANOS_MAX);
      tally.refused(answerer, refused.reason(), retryNanos);
      node = tally.after(node);
      pause(retryNanos + backoff.nextNanos(), nowNanos);
    }
  }

  void succeed() {
    running = false;
    backoff.reset();
  }
}
