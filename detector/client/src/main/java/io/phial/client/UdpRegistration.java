package io.phial.client;

import static io.phial.client.BeaterOptions.ACK_TIMEOUT_NANOS_MAX;

import io.phial.core.wire.ClientTraits;
import io.phial.core.wire.RegistrationMessage;
import io.phial.core.wire.RegistrationMessage.Hello;
import java.util.random.RandomGenerator;

/**
 * Obtains a session for a UDP client. Tries the nodes in turn and backs off after each round. All
 * attempts of a registration share one nonce, so a late reply still counts.
 */
final class UdpRegistration {
  /**
   * How often to send the cookie in quick succession to a responsive node. If only the welcome was
   * lost, the node already expects beats, which the client cannot send without a session.
   */
  private static final int COOKIES = 4;

  private static final int ROUND_TRIPS = 4;
  private static final long PATIENCE_NANOS_MIN = 200_000_000L;

  private final BeaterOptions options;
  private final ConnectionStatusTracker tally;
  private final RandomGenerator random;
  private final UdpBeaterActions out;
  private final Backoff backoff;
  private final BeatSchedule schedule;

  private ClientTraits usage;
  private boolean running;
  private boolean pausing;
  private boolean proven;
  // The node answered the last attempt, but the handshake did not finish.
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
      BeatSchedule schedule,
      RandomGenerator random,
      UdpBeaterActions out) {
    this.options = options;
    this.tally = tally;
    this.random = random;
    this.out = out;
    this.schedule = schedule;
    this.backoff = new Backoff(random);
    this.usage = options.usage();
    this.hello = newHello();
  }

  private Hello newHello() {
    return new Hello(
        random.nextLong(), 0, options.incarnation(), options.declaredMillis(), options.id(), usage);
  }

  /** Registers again with changed traits, restarting any registration in progress. */
  void changed(ClientTraits now, long nowNanos) {
    usage = now.after(usage);
    running = false;
    start(nowNanos);
  }

  boolean isRunning() {
    return running;
  }

  /** True if the cookie was sent but not answered, so a node may have registered the client. */
  boolean isProven() {
    return running && proven;
  }

  int node() {
    return node;
  }

  long dueNanos() {
    return dueNanos;
  }

  /** Starts with the current node, unless a registration is in progress. */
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
      // Stay with a node that sent a challenge, because it is alive. Behind a NAT, its cookie may
      // not match the address that other nodes see.
      node = there ? node : tally.after(node);
      there = false;
      if (attempts % tally.size() == 0) {
        pause(backoff.nextNanos(0, schedule.intervalNanos()), nowNanos);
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
        // Skip fast retries if the node is slow, because it may be overloaded.
        boolean quick = there && COOKIES * cookieNanos <= ACK_TIMEOUT_NANOS_MAX;
        cookiesLeft = quick ? COOKIES - 1 : 0;
        dueNanos = nowNanos + (quick ? cookieNanos : ACK_TIMEOUT_NANOS_MAX);
      }
      // The cookie is also valid at other nodes that see the same address.
      hello = hello.withCookie(challenge.cookie());
      out.datagram(answerer, hello.encode());
    } else if (answer instanceof RegistrationMessage.Refused refused && !pausing) {
      proven = false;
      long retryNanos =
          Math.min(refused.retryAfterMillis() * 1_000_000L, BeaterOptions.RETRY_AFTER_NANOS_MAX);
      tally.refused(answerer, refused.reason(), retryNanos);
      node = tally.after(node);
      pause(backoff.nextNanos(retryNanos, schedule.intervalNanos()), nowNanos);
    }
  }

  void succeed() {
    running = false;
    backoff.reset();
  }
}
