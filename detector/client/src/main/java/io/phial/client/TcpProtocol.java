package io.phial.client;

import static io.phial.client.ProtocolOptions.ACK_TIMEOUT_NANOS_MAX;
import static io.phial.common.Nanos.DAY;
import static io.phial.common.Nanos.MILLI;

import io.phial.Endpoint;
import io.phial.client.DurableReport.Kind;
import io.phial.client.access.AccessErrorText;
import io.phial.common.PrintableText;
import io.phial.protocol.ChecksLine;
import io.phial.protocol.FailedCheck;
import io.phial.protocol.IntervalLine;
import io.phial.protocol.RegistrationMessage.Refused;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The TCP client protocol. The first line identifies the client; later beats are bare lines. If the
 * connection closes or an ack takes longer than TCP retransmission explains, the client tries the
 * next node, then the last working one.
 *
 * <p>With manual beats, the client connects only to deliver a recent beat, because the first line
 * counts as one. It drops a beat older than one interval: the program may have died since.
 */
final class TcpProtocol extends ClientProtocol {
  /** A node that has stalled waits this long for the clients that have hung up on it. */
  private static final long PAUSE_NANOS_MAX = 5_000_000_000L;

  private enum State {
    PAUSING,
    CONNECTING,
    OPEN
  }

  private static final long NEVER_NANOS = 365 * DAY;
  private static final int LINE_BYTES_MAX = 512;
  private static final long REVIVAL_NANOS = 100 * MILLI;

  private final TcpActions out;
  private final Backoff backoff;
  private final UnacknowledgedBeats waiting = new UnacknowledgedBeats();
  private final ConnectionTimeouts timeout;
  private final RedirectPolicy hints = new RedirectPolicy();
  private final ByteArrayOutputStream line = new ByteArrayOutputStream();

  private State state = State.PAUSING;
  private long dueNanos;
  private int attempts;
  private long retryAfterNanos;
  // A new connection resends the last manual beat, because the next may be a long way off.
  private boolean wanted;
  private long wantedNanos;
  private final IntervalPolicy pace;
  private final TcpRegistrationLines declaration;
  private long writtenNanos;
  private long silenceNanos;
  // A node may have registered this client, or should, so connect if needed to report its end.
  private boolean known;

  private int quietMillisMax = Integer.MAX_VALUE;

  // After a failure, a node takes a connection's first line for the start of a repeat. Only the
  // second beat makes the client ALIVE, so that one comes early.
  private boolean isReviving;
  // Consecutive attempts at which the connection or the credentials were refused.
  private int refusals;
  private String closeReason = ""; // Set by a refusal or a line outside the protocol.

  TcpProtocol(
      ProtocolOptions options,
      ConnectionStatusListener listener,
      RandomGenerator random,
      TcpActions out) {
    super(options, listener, random);
    this.out = out;
    this.backoff = new Backoff(random);
    this.timeout = new ConnectionTimeouts(options.nodes().size());
    this.pace = new IntervalPolicy(options);
    this.declaration = new TcpRegistrationLines(options, pace);
  }

  @Override
  void background(boolean value, long nowNanos) {
    boolean wasSlower = pace.isSlower();
    pace.background(value);
    if (wasSlower && !value) {
      // Declare even an unchanged interval: the node still assumes background mode.
      declare(nowNanos);
    } else {
      keepInterval(nowNanos);
    }
  }

  /** Adopts the policy's interval if it has changed. */
  private void keepInterval(long nowNanos) {
    if (pace.intervalNanos() != schedule.intervalNanos()) {
      declare(nowNanos);
    }
  }

  /** Makes the next beat declare the policy's interval. */
  private void declare(long nowNanos) {
    declaration.due();
    schedule.interval(pace.intervalNanos(), nowNanos);
    if (state == State.OPEN && !options.manual()) {
      // Beat now, because the node still expects the old interval.
      schedule.start(nowNanos);
    }
  }

  @Override
  void onDurableReport(long nowNanos) {
    if (!mayConnect(nowNanos)) {
      return;
    }
    waiting.unmarkDurableReport();
    refusals = 0;
    known |= durableReports.is(Kind.FAILED_CHECK) || durableReports.isRun();
    // A failure must be reported even if the program never sent a beat.
    if (durableReports.isLast() && !known && !durableReports.is(Kind.FAILURE)) {
      durableReports.fail(tracker.problem(), nowNanos);
    } else if (state == State.PAUSING) {
      backoff.reset();
      connect(nowNanos);
    } else if (state == State.OPEN && !sendEnd(nowNanos)) {
      send(declaration.next(payload, silenceMillis()), nowNanos);
    }
  }

  /** Sends the pending goodbye, failure or failed check. Returns false if there is none. */
  private boolean sendEnd(long nowNanos) {
    if (isFailureOfChecks()) {
      sendResults(nowNanos);
    }
    if (isEnding()) {
      waiting.add(nowNanos);
      String how = durableReports.how();
      if (durableReports.isRun()) {
        out.write(declaration.run(how));
      } else if (durableReports.is(Kind.FAILED_CHECK)) {
        out.write(declaration.down(how));
      } else if (durableReports.isFailedCheck()) {
        out.write(declaration.down(new FailedCheck(FailedCheck.State.FAILED, 0, how).encode()));
      } else {
        out.write(TcpLineEncoder.ended(durableReports.is(Kind.GOODBYE) ? "BYE" : "GONE", how));
      }
    }
    return isEnding();
  }

  private boolean isEnding() {
    return durableReports.is(Kind.GOODBYE)
        || durableReports.isRun()
        || durableReports.isFailure()
        || durableReports.is(Kind.FAILED_CHECK);
  }

  private int silenceMillis() {
    return Math.min(durableReports.silenceMillis(), quietMillisMax);
  }

  /** Disconnects during the silence, because an idle connection might not survive it. */
  private void onSilenceConfirmed(long nowNanos) {
    durableReports.confirm();
    tracker.disconnected();
    out.disconnect();
    state = State.PAUSING;
    // Check once per interval for the end of the silence. Jitter spreads out returning clients.
    dueNanos = nowNanos + 1 + random.nextLong(schedule.intervalNanos());
    if (isReviving && !durableReports.isIdle()) {
      dueNanos = nowNanos; // The check has passed meanwhile.
    }
  }

  /** Applies an interval from the cluster, unless a pending declaration will supersede it. */
  private void follow(long nanos, long nowNanos) {
    if (declaration.isDue()) {
      return;
    }
    pace.told(nanos);
    if (pace.intervalNanos() / MILLI != nanos / MILLI) {
      // The background interval takes precedence, and the node does not know it yet.
      declare(nowNanos);
    } else if (pace.intervalNanos() != schedule.intervalNanos()) {
      schedule.interval(pace.intervalNanos(), nowNanos);
      schedule.startAtRandom(random, nowNanos);
    }
  }

  @Override
  void start(long nowNanos) {
    if (!mayConnect(nowNanos)) {
      dueNanos = nowNanos;
    } else {
      connect(nowNanos);
    }
  }

  @Override
  boolean hasRecentBeat(long nowNanos) {
    return wanted && nowNanos - wantedNanos < schedule.intervalNanos();
  }

  private boolean mayConnect(long nowNanos) {
    return durableReports.isPending()
        || (!durableReports.isIdle() && (!options.manual() || hasRecentBeat(nowNanos)));
  }

  @Override
  void beat(String text, long nowNanos) {
    // Even a forbidden beat is noted, so that the client connects as soon as its check passes.
    payload = text.isEmpty() ? payload : text;
    wanted = true;
    wantedNanos = nowNanos;
    if (durableReports.forbidsBeats()) {
      return;
    }
    known = true;

    if (state == State.OPEN && !waiting.isFull()) {
      send(TcpLineEncoder.beat(payload), nowNanos);
    } else if (state == State.PAUSING && nowNanos - dueNanos >= 0) {
      connect(nowNanos);
    }
  }

  private void connect(long nowNanos) {
    state = State.CONNECTING;
    dueNanos = nowNanos + timeout.connectNanos(attempts, tracker.size(), nowNanos);
    waiting.clear();

    line.reset();
    closeReason = "";
    out.connect(tracker.node());
  }

  /** The socket has connected. {@link #onConnected} follows when TLS and the token are ready. */
  void onHandshake(long nowNanos) {
    dueNanos = nowNanos + timeout.handshakeNanos(nowNanos);
  }

  void onConnected(long nowNanos) {
    if (state != State.CONNECTING) {
      return;
    }
    timeout.connected(nowNanos);
    if (!mayConnect(nowNanos)) {
      out.disconnect();
      moveOn(nowNanos);
      return;
    }
    state = State.OPEN;
    pace.connected(out.network());
    schedule.interval(pace.intervalNanos(), nowNanos);
    schedule.startAtRandom(random, nowNanos);
    if (isReviving) {
      schedule.start(nowNanos + Math.min(REVIVAL_NANOS, schedule.intervalNanos()));
    }
    writtenNanos = nowNanos;
    known = true;
    durableReports.unreachable(false);
    if (!durableReports.isFailedCheck() && !durableReports.isRun()) {
      send(declaration.first(payload, silenceMillis()), nowNanos);
    }
    sendEnd(nowNanos);
  }

  private void send(byte[] bytes, long nowNanos) {

    if (durableReports.isPending() && !isEnding()) {
      waiting.markDurableReport();
    }
    tracker.beat();
    silenceNanos = nowNanos - writtenNanos;
    writtenNanos = nowNanos;
    waiting.add(nowNanos);
    out.write(bytes);
    results.onBeat();
    sendResultsIfDue(nowNanos);
  }

  @Override
  void sendResultsIfDue(long nowNanos) {
    if (state == State.OPEN && durableReports.permitsResults() && results.isDue(nowNanos)) {
      sendResults(nowNanos);
    }
  }

  private void sendResults(long nowNanos) {
    writtenNanos = nowNanos;
    out.write(TcpLineEncoder.of(ChecksLine.encode(takeResults())));
  }

  void onBytes(byte[] data, int length, long nowNanos) {
    for (int i = 0; i < length && state == State.OPEN && !isDone(); i++) {
      if (data[i] == '\n') {
        String text = line.toString(StandardCharsets.UTF_8);
        line.reset();
        onLine(text, nowNanos);
      } else if (line.size() < LINE_BYTES_MAX) {
        line.write(data[i]);
      } else {
        fail("sent a line that is too long", nowNanos);
      }
    }
  }

  private void onLine(String text, long nowNanos) {
    if (text.equals("OK") && durableReports.is(Kind.UNHEALTHY)) {
      isReviving = true;
      onSilenceConfirmed(nowNanos);
    } else if (text.equals("OK") && isEnding()) {
      durableReports.confirm();
    } else if (text.equals("ACK")) {
      onAck(nowNanos);

    } else if (IntervalLine.decode(text) > 0) {
      follow(IntervalLine.decode(text) * MILLI, nowNanos);
    } else if (RedirectPolicy.isHint(text)) {
      boolean stays = durableReports.forbidsBeats();
      onMoved(stays ? null : hints.follow(text, tracker.endpoint(), nowNanos), nowNanos);
    } else if (text.startsWith("ERR ")) {
      onError(text, nowNanos);
    } else if (closeReason.isEmpty() && !text.isBlank()) {
      closeReason = "not a Phial node, it replied " + PrintableText.masked(text.strip(), '?');
    }
  }

  private void onError(String text, long nowNanos) {
    // If the node also closes the connection, wait the requested time before reconnecting.
    retryAfterNanos = Backoff.askedNanos(text);
    if (text.contains(Refused.NOT_REACHED)) {
      backoff.onUnknownResult();
    }

    boolean closes = retryAfterNanos > 0 || AccessErrorText.isRefusal(text);
    closeReason = closes ? text.substring(4) : closeReason;
    tracker.refused(tracker.node(), text.substring(4), retryAfterNanos);
    int limitMillis = TcpLineEncoder.quietMillisMax(text);
    // A silence that is too long gets this line in place of its ACK.
    boolean isSilenceRefused =
        TcpLineEncoder.isQuietRefusal(text)
            && waiting.acked(nowNanos) >= 0
            && waiting.wasDurableReport();
    if (closes && durableReports.isPending()) {
      fail(closeReason, nowNanos);
    } else if (durableReports.isRun()) {
      // The line is invalid or the id is a service, so a repeat would be refused too.
      durableReports.fail(text.substring(4), nowNanos);
    } else if (isSilenceRefused && durableReports.is(Kind.HANDOVER) && limitMillis > 0) {
      quietMillisMax = limitMillis;
      onDurableReport(nowNanos);
    } else if (isSilenceRefused) {
      durableReports.fail(tracker.problem(), nowNanos);
    }
  }

  // The node treats this disconnect as the move it requested.
  private void onMoved(@Nullable Endpoint to, long nowNanos) {
    if (to == null || !out.mayFollow(to)) {
      return;
    }
    if (tracker.follow(to)) {
      out.learn(to);
    }
    out.disconnect();
    state = State.PAUSING;
    // Add jitter, because a leaving node redirects all its clients together.
    long spreadNanos = Math.min(schedule.intervalNanos(), ACK_TIMEOUT_NANOS_MAX) / 2;
    dueNanos = nowNanos + 1 + random.nextLong(Math.max(1, spreadNanos));
  }

  private void onAck(long nowNanos) {
    long roundTripNanos = waiting.acked(nowNanos);
    if (roundTripNanos < 0) {
      return;
    }
    if (!durableReports.isPending()) {
      // A durable report delays the acks, which says nothing about the network.
      timeout.answered(roundTripNanos);
    }
    if (!tracker.isRegistered()) {
      attempts = 0;
      backoff.reset();
      tracker.registered(tracker.node(), schedule.intervalNanos());
    }
    tracker.acknowledged(tracker.node(), roundTripNanos);
    if (waiting.wasDurableReport() && durableReports.isPending()) {
      onSilenceConfirmed(nowNanos);
      return;
    }
    if (waiting.isEmpty()) {
      pace.onAnswered(silenceNanos);
      keepInterval(nowNanos);
    }
  }

  /** Handles a closed connection or a failed attempt, with a short reason. */
  void onDisconnected(String why, long nowNanos) {
    if (state == State.PAUSING || isDone()) {
      return;
    }
    boolean timedOut = nowNanos - dueNanos >= 0;
    boolean refused = state == State.OPEN ? AccessErrorText.isRefusal(closeReason) : !timedOut;
    refusals = refused ? refusals + 1 : 0;
    durableReports.unreachable(refusals >= tracker.size());
    unanswered(nowNanos);
    attempts++;
    tracker.unreachable(tracker.node(), attempts, closeReason.isEmpty() ? why : closeReason);
    moveOn(nowNanos);
  }

  private void fail(String why, long nowNanos) {
    out.disconnect();
    onDisconnected(why, nowNanos);
  }

  private void moveOn(long nowNanos) {
    // A durable report has time for few attempts, so it visits every node before it returns to one.
    boolean hurries = durableReports.isPending();
    tracker.unregistered();
    int next = hurries ? tracker.after(tracker.node()) : tracker.next();
    if (timeout.retriesQuickly(attempts)) {
      backoff.reset();
      // The target of an earlier redirect may be long gone, so it gets only one of these attempts.
      next = attempts > 2 ? 0 : next;
    }
    tracker.redirect(next);
    state = State.PAUSING;
    long capNanos = hurries ? 0 : Math.min(schedule.intervalNanos(), PAUSE_NANOS_MAX);
    dueNanos = nowNanos + backoff.nextNanos(retryAfterNanos, capNanos);
    retryAfterNanos = 0;
  }

  @Override
  void onWake(long nowNanos) {
    durableReports.onWake(nowNanos);
    if (isDone() || (state != State.OPEN && nowNanos - dueNanos < 0)) {
      return;
    }
    if (state == State.OPEN) {
      onWakeOpen(nowNanos);
    } else if (state == State.CONNECTING) {
      fail("no answer", nowNanos);
    } else if (durableReports.isIdle()) {
      dueNanos = nowNanos + schedule.intervalNanos();
    } else if (mayConnect(nowNanos)) {
      connect(nowNanos);
    } else {
      wanted = false;
    }
  }

  private void onWakeOpen(long nowNanos) {
    // Give up sooner if the connection never got an ack, or the next beat is a long way off.
    boolean hasty = !tracker.isRegistered() || pace.isBackground();
    boolean late = waiting.isLate(ackTimeoutNanos(), nowNanos);
    if (late) {
      tracker.silent();
    }
    if ((late && hasty) || nowNanos - brokenNanos(nowNanos + 1) >= 0) {
      refusals = 0;
      unanswered(nowNanos);
      if (durableReports.isPending()) {
        out.disconnect();
      } else {
        // After a partition, the kernel would deliver the old beats and then the close. The client
        // would be ALIVE, even if it has died meanwhile, and at once SUSPECT.
        out.reset();
      }
      moveOn(nowNanos);
      return;
    }
    if (nowNanos - schedule.nextNanos() >= 0) {
      schedule.advance(nowNanos);
      if ((isReviving || !options.manual())
          && !durableReports.forbidsBeats()
          && !waiting.isFull()) {
        isReviving = false;
        send(declaration.next(payload, 0), nowNanos);
      }
    }
  }

  private void unanswered(long nowNanos) {
    if (state == State.OPEN) {
      pace.onUnanswered(waiting.isEmpty() ? nowNanos - writtenNanos : silenceNanos);
      keepInterval(nowNanos);
    }
  }

  private long brokenNanos(long otherwiseNanos) {
    long usualNanos = timeout.brokenNanos(schedule.intervalNanos());
    return waiting.waitedNanos(
        durableReports.isPending() ? timeout.durableReportNanos() : usualNanos, otherwiseNanos);
  }

  private long ackTimeoutNanos() {
    if (durableReports.isPending()) {
      return timeout.durableReportNanos();
    }
    long usualNanos = Math.min(schedule.intervalNanos() / 2, ACK_TIMEOUT_NANOS_MAX);
    return timeout.answerNanos(tracker.isRegistered() ? usualNanos : ACK_TIMEOUT_NANOS_MAX);
  }

  @Override
  long wakeAtNanos() {
    if (state == State.PAUSING && options.manual() && !wanted && !durableReports.isPending()) {
      // The next beat wakes it.
      return durableReports.wakeAtNanos(dueNanos + NEVER_NANOS);
    }
    if (state != State.OPEN) {
      return durableReports.wakeAtNanos(dueNanos);
    }
    long broken = brokenNanos(schedule.nextNanos());
    long next = broken - schedule.nextNanos() < 0 ? broken : schedule.nextNanos();
    long ackDue = waiting.dueNanos(ackTimeoutNanos(), next);
    return durableReports.wakeAtNanos(ackDue - next < 0 ? ackDue : next);
  }
}
