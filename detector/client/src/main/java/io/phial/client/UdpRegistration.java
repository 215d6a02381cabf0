package io.phial.client;

import static io.phial.client.ProtocolOptions.ACK_TIMEOUT_NANOS_MAX;

import io.phial.common.DurationText;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.RegistrationMessage.Refused;
import io.phial.protocol.RegistrationMessage.Welcome;
import io.phial.protocol.SessionKey;
import io.phial.protocol.SessionRequest;
import io.phial.protocol.SessionTickets;
import io.phial.protocol.SignedRegistration;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Obtains a session for a UDP client. Tries the nodes in turn and backs off after each round. All
 * attempts of a registration share one nonce, so a late reply still counts.
 *
 * <p>Under access control, the first session and the key come over HTTP. Later registrations are
 * signed with that key, and need HTTP again only when the nodes replace their secret.
 */
final class UdpRegistration {
  /**
   * How often to send the cookie in quick succession to a responsive node. If only the welcome was
   * lost, the node already expects beats, which the client cannot send without a session.
   */
  private static final int COOKIES = 4;

  private static final int ROUND_TRIPS = 4;
  private static final long TIMEOUT_NANOS_MIN = 200_000_000L;
  private static final int RENEWAL_INTERVALS = 16;
  private static final long RENEWAL_NANOS_MAX = 60_000_000_000L;

  private final ProtocolOptions options;
  private final ConnectionStatusTracker tracker;
  private final RandomGenerator random;
  private final DrivenClient.Network out;
  private final Backoff backoff;
  private final BeatSchedule schedule;
  // Null if the client does not use HTTP.
  private final @Nullable SessionRequestSchedule requests;

  // Null with open nodes.
  private @Nullable SessionKey signingKey;
  private boolean welcomed;
  private Hello requested;
  private int quietMillisMax = BeatCodec.SILENCE_MILLIS_MAX;

  private ClientTraits traits;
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
      ProtocolOptions options,
      ConnectionStatusTracker tracker,
      BeatSchedule schedule,
      RandomGenerator random,
      DrivenClient.Network out) {
    this.options = options;
    this.tracker = tracker;
    this.random = random;
    this.out = out;
    this.schedule = schedule;
    this.backoff = new Backoff(random);
    this.traits = options.traits();
    this.hello = newHello();
    this.requested = hello;
    this.requests = out.requestsSessions() ? new SessionRequestSchedule(random) : null;
  }

  private Hello newHello() {
    return new Hello(
        random.nextLong(),
        0,
        options.incarnation(),
        options.declaredMillis(),
        options.id(),
        traits);
  }

  /** Registers again with changed traits, restarting any registration in progress. */
  void changed(ClientTraits now, long nowNanos) {
    traits = now.after(traits);
    running = false;
    start(nowNanos);
  }

  boolean isRunning() {
    return running;
  }

  /**
   * True if the cookie or an HTTP request is unanswered, so a node may have registered the client.
   */
  boolean isProven() {
    return (running && proven) || (requests != null && requests.isSent());
  }

  int node() {
    return node;
  }

  long dueNanos(long otherwiseNanos) {
    long nanos = running ? dueNanos : otherwiseNanos;
    boolean isSooner = requests != null && requests.isWaiting() && requests.dueNanos() - nanos < 0;
    return isSooner ? Objects.requireNonNull(requests).dueNanos() : nanos;
  }

  /** Starts with the current node, unless a registration is in progress. */
  void start(long nowNanos) {
    if (running) {
      return;
    }
    if (requests != null && !welcomed) {
      requests.plan(nowNanos);
    } else {
      prepare();
      attempt(nowNanos);
    }
  }

  private void prepare() {
    running = true;
    proven = false;
    there = false;
    hello = newHello();
    node = tracker.node();
    attempts = 0;
  }

  private void attempt(long nowNanos) {
    pausing = false;
    sentNanos = nowNanos;
    awaitReply(nowNanos);
    out.refresh(node);
    out.send(node, encodedHello());
  }

  /** Repeats go to the same node, which ignores them while it works on the first hello. */
  private void awaitReply(long nowNanos) {
    cookiesLeft = (int) ((ACK_TIMEOUT_NANOS_MAX - 1) / gapNanosMax());
    cookieNanos = ACK_TIMEOUT_NANOS_MAX / (cookiesLeft + 1);
    dueNanos = nowNanos + cookieNanos;
  }

  /**
   * If the first welcome was lost, the deadline is running and hellos are the client's only beats.
   * So it sends them as often as unacknowledged beats, unless a node has refused it.
   */
  private long gapNanosMax() {
    return proven && !welcomed
        ? Math.max(schedule.intervalNanos() / 2, TIMEOUT_NANOS_MIN)
        : Long.MAX_VALUE;
  }

  private byte[] encodedHello() {
    return signingKey == null ? hello.encode() : SignedRegistration.encode(hello, signingKey);
  }

  /** Reads a reply. With a key, the only unsigned one that counts is the hint to use the token. */
  @Nullable RegistrationMessage decode(byte[] data, int length) {
    RegistrationMessage plain = RegistrationMessage.decode(data, length);
    return signingKey == null || isTokenRequired(plain)
        ? plain
        : SignedRegistration.decode(data, length, signingKey);
  }

  private static boolean isTokenRequired(@Nullable RegistrationMessage answer) {
    return answer instanceof Refused refused && refused.reason().equals(Refused.TOKEN_REQUIRED);
  }

  /** Plans the request for a new key. The delay is random, because all clients are told at once. */
  void renewKey(long nowNanos) {
    if (requests != null && !requests.isWaiting()) {
      long spreadNanos = Math.min(RENEWAL_INTERVALS * schedule.intervalNanos(), RENEWAL_NANOS_MAX);
      requests.plan(nowNanos + random.nextLong(spreadNanos));
    }
  }

  /** Returns the session in the response, or null if it has none. */
  @Nullable Welcome onSessionResponse(String json, long nowNanos) {
    Welcome welcome = SessionRequest.welcome(requested.nonce(), json);
    if (welcome == null || requests == null || !requests.isSent()) {
      onSessionFailure("the session URL is not the HTTP API of a Phial node", 0, nowNanos);
      return null;
    }
    requests.onSuccess();
    hello = requested;
    return welcome;
  }

  void onSessionFailure(String reason, long askedNanos, long nowNanos) {
    if (requests == null || !requests.isSent()) {
      return;
    }
    long retryNanos = Math.min(askedNanos, ProtocolOptions.RETRY_AFTER_NANOS_MAX);
    boolean isUnknown = reason.contains(Refused.NOT_REACHED);
    requests.onFailure(isUnknown, retryNanos, schedule.intervalNanos(), nowNanos);
    if (retryNanos > 0) {
      tracker.refused(tracker.node(), reason, retryNanos);
    } else {
      tracker.unreachable(tracker.node(), 1, reason);
    }
  }

  private void requestIfDue(boolean isSilent, long nowNanos) {
    if (requests == null || !requests.isWaiting() || nowNanos - requests.dueNanos() < 0) {
      return;
    }
    if (isSilent && !running) {
      // The request would end the announced silence. The next ack asks for a new key again.
      requests.cancel();
    } else {
      requests.onSent();
      requested = newHello();
      out.requestSession(SessionRequest.target(requested));
    }
  }

  void onWake(boolean isSilent, long nowNanos) {
    requestIfDue(isSilent, nowNanos);
    if (!running || nowNanos - dueNanos < 0) {
      return;
    }
    if (!pausing && cookiesLeft > 0) {
      cookiesLeft--;
      dueNanos = nowNanos + cookieNanos;
      out.send(node, encodedHello());
      return;
    }
    if (!pausing) {
      attempts++;
      if (proven) {
        backoff.onUnknownResult();
      }
      tracker.unreachable(node, attempts, out.isKnown(node) ? "no answer" : "unknown host");
      // Stay with a node that sent a challenge, because it is alive. Behind a NAT, its cookie may
      // not match the address that other nodes see.
      node = there ? node : tracker.after(node);
      there = false;
      if (attempts % tracker.size() == 0) {
        pause(Math.min(backoff.nextNanos(0, schedule.intervalNanos()), gapNanosMax()), nowNanos);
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
        cookieNanos = Math.max(ROUND_TRIPS * (nowNanos - sentNanos), TIMEOUT_NANOS_MIN);
        // Skip fast retries if the node is slow, because it may be overloaded.
        if (there && COOKIES * cookieNanos <= ACK_TIMEOUT_NANOS_MAX) {
          cookiesLeft = COOKIES - 1;
          dueNanos = nowNanos + cookieNanos;
        } else {
          awaitReply(nowNanos);
        }
      }
      // The cookie of an open node is also valid at others that see the same address.
      hello = hello.withCookie(challenge.cookie());
      out.send(answerer, encodedHello());
    } else if (requests != null && isTokenRequired(answer)) {
      // This may be forged, so keep the key, ignore the delay and go on with the next node.
      requests.plan(nowNanos);
      if (!pausing) {
        node = tracker.after(node);
        pause(backoff.nextNanos(0, schedule.intervalNanos()), nowNanos);
      }
    } else if (answer instanceof Refused refused && !pausing) {
      proven = false;
      if (refused.reason().equals(Refused.NOT_REACHED)) {
        backoff.onUnknownResult();
      }
      long retryNanos =
          Math.min(refused.retryAfterMillis() * 1_000_000L, ProtocolOptions.RETRY_AFTER_NANOS_MAX);
      String reason = isTokenRequired(refused) ? "unauthorized: token required" : refused.reason();
      tracker.refused(answerer, reason, retryNanos);
      node = tracker.after(node);
      pause(backoff.nextNanos(retryNanos, schedule.intervalNanos()), nowNanos);
    }
  }

  /** Refuses a silence above the limit in the last welcome, because nodes would shorten it. */
  boolean refuseIfTooLong(DurableReportRetries durableReports, long nowNanos) {
    boolean isTooLong = durableReports.silenceMillis() > quietMillisMax;
    if (isTooLong) {
      String limit = DurationText.exact(quietMillisMax * 1_000_000L);
      tracker.refused(tracker.node(), "quiet is above silence-max of " + limit, 0);
      durableReports.fail(tracker.problem(), nowNanos);
    }
    return isTooLong;
  }

  void succeed(Welcome welcome, long nowNanos) {
    running = false;
    backoff.reset();
    welcomed = true;
    quietMillisMax = welcome.quietMillisMax();
    signingKey = welcome.ticket() == SessionTickets.NONE ? null : welcome.key();
    if (requests != null) {
      requests.cancel();
    }
    if (!hello.traits().equals(traits)) {
      // The traits changed during the HTTP request.
      prepare();
      pause(0, nowNanos);
    }
  }
}
