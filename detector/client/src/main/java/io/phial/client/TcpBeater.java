package io.phial.client;

import static io.phial.client.BeaterOptions.ACK_TIMEOUT_NANOS_MAX;

import io.phial.client.access.AccessProblems;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.IntervalLine;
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
final class TcpBeater implements Beater {
  private enum State {
    PAUSING,
    CONNECTING,
    OPEN,
    CLOSING,
    DONE
  }

  private static final long MILLI = 1_000_000L;
  private static final long NEVER_NANOS = 365L * 24 * 3_600_000 * MILLI;
  private static final long GOODBYE_TIMEOUT_NANOS = 500 * MILLI;
  private static final long LAST_WORD_NANOS_MAX = 1_500 * MILLI;
  private static final long LAST_WORD_PAUSE_NANOS = 50 * MILLI;
  private static final int LINE_BYTES_MAX = 512;

  private final BeaterOptions options;
  private final RandomGenerator random;
  private final TcpBeaterActions out;
  private final ConnectionStatusTracker tally;
  private final Backoff backoff;
  private final BeatSchedule schedule;
  private final UnacknowledgedBeats waiting = new UnacknowledgedBeats();
  private final ConnectionTimeouts patience = new ConnectionTimeouts();
  private final RedirectPolicy hints = new RedirectPolicy();
  private final StringBuilder line = new StringBuilder();

  private State state = State.PAUSING;
  private long dueNanos;
  private int attempts;
  private long retryAfterNanos;
  // A new connection resends the last manual beat, because the next may be a long way off.
  private boolean wanted;
  private long wantedNanos;
  private String payload = "";
  private final IntervalPolicy pace;
  private final ClientDeclaration declaration;
  private long writtenNanos;
  private long silenceNanos;
  // A node has registered this client, so reconnect if needed to report its end.
  private boolean known;
  // The announced silence, until it ends.
  private @Nullable AnnouncedSilence silence;
  // The announcement has its ACK, but an ERR may still follow before the PONG.
  private boolean confirming;
  private boolean leaving;
  private String closeReason = ""; // Set by a refusal or a line outside the protocol.
  private byte @Nullable [] lastWord;
  private long lastWordDueNanos;

  TcpBeater(
      BeaterOptions options,
      ConnectionStatusListener listener,
      RandomGenerator random,
      TcpBeaterActions out) {
    this.options = options;
    this.random = random;
    this.out = out;
    this.tally = new ConnectionStatusTracker(options.nodes(), listener);
    this.backoff = new Backoff(random);
    this.schedule = new BeatSchedule(options.intervalNanos());
    this.pace = new IntervalPolicy(options);
    this.declaration = new ClientDeclaration(options, pace);
  }

  @Override
  public void background(boolean value, long nowNanos) {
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
  public void quiet(AnnouncedSilence next, long nowNanos) {
    boolean wasSilent = silence != null && silence.isKnown();
    silence = next;
    confirming = false;
    waiting.announcing(false);
    if (next.isOver()) {
      next.ended();
    }
    if (state == State.OPEN) {
      schedule.start(nowNanos);
    } else if (state == State.PAUSING && wasSilent) {
      dueNanos = nowNanos;
    }
  }

  /** True while an acknowledged silence lasts. Cleans up once it has ended. */
  private boolean isSilent() {
    AnnouncedSilence said = silence;
    if (said == null || !said.isOver()) {
      return said != null && said.isKnown();
    }
    silence = null;
    if (state == State.PAUSING) {
      tally.unregistered();
    }
    if (!said.isKnown()) {
      said.ended();
    }
    return false;
  }

  /** Returns the milliseconds of silence to announce, and starts waiting for the ack. */
  private int silenceToSay() {
    int millis = silence == null ? 0 : silence.millisLeft();
    waiting.announcing(millis > 0);
    return millis;
  }

  /** A node acknowledges the beat even if it then refuses the silence, so wait for a PONG. */
  private void confirm(long nowNanos) {
    confirming = true;
    waiting.announcing(true);
    waiting.add(nowNanos);
    out.write(ClientLines.ping());
  }

  /** Disconnects during the silence, because an idle connection might not survive it. */
  private void onPong(long nowNanos) {
    confirming = false;
    if (waiting.acked(nowNanos) < 0 || !waiting.isAnnounced() || silence == null) {
      return;
    }
    silence.acknowledged(1);
    out.disconnect();
    state = leaving ? State.DONE : State.PAUSING;
    // Check once per interval for the end of the silence. Jitter spreads out returning clients.
    dueNanos = nowNanos + 1 + random.nextLong(schedule.intervalNanos());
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
      if (silence == null) {
        schedule.startAtRandom(random, nowNanos);
      }
    }
  }

  @Override
  public void start(long nowNanos) {
    if (options.manual()) {
      dueNanos = nowNanos;
    } else {
      connect(nowNanos);
    }
  }

  private boolean mayConnect(long nowNanos) {
    return !options.manual()
        || lastWord != null
        || (wanted && nowNanos - wantedNanos < schedule.intervalNanos());
  }

  @Override
  public void beat(String text, long nowNanos) {
    payload = text.isEmpty() ? payload : text;
    wanted = true;
    wantedNanos = nowNanos;
    if (state == State.OPEN && !waiting.isFull()) {
      send(ClientLines.beat(text), nowNanos);
    } else if (state == State.PAUSING && nowNanos - dueNanos >= 0) {
      connect(nowNanos);
    }
  }

  private void connect(long nowNanos) {
    state = State.CONNECTING;
    long limitNanos = patience.connectNanos(attempts, tally.size(), nowNanos);
    dueNanos = nowNanos + (lastWord == null ? limitNanos : GOODBYE_TIMEOUT_NANOS);
    waiting.clear();
    confirming = false;
    line.setLength(0);
    closeReason = "";
    out.connect(tally.node());
  }

  /** The socket has connected. {@link #onConnected} follows when TLS and the token are ready. */
  void onHandshake(long nowNanos) {
    dueNanos = lastWord == null ? nowNanos + patience.handshakeNanos(nowNanos) : lastWordDueNanos;
  }

  void onConnected(long nowNanos) {
    if (state != State.CONNECTING) {
      return;
    }
    patience.connected(nowNanos);
    if (!mayConnect(nowNanos)) {
      out.disconnect();
      moveOn(nowNanos);
      return;
    }
    state = State.OPEN;
    pace.connected(out.network());
    schedule.interval(pace.intervalNanos(), nowNanos);
    schedule.startAtRandom(random, nowNanos);
    writtenNanos = nowNanos;
    send(declaration.first(payload, silenceToSay()), nowNanos);
    if (lastWord != null) {
      end(lastWord, nowNanos);
    }
  }

  private void send(byte[] bytes, long nowNanos) {
    tally.beat();
    silenceNanos = nowNanos - writtenNanos;
    writtenNanos = nowNanos;
    waiting.add(nowNanos);
    out.write(bytes);
  }

  void onBytes(byte[] data, int length, long nowNanos) {
    for (int i = 0; i < length && (state == State.OPEN || state == State.CLOSING); i++) {
      if (data[i] == '\n') {
        String text = line.toString();
        line.setLength(0);
        onLine(text, nowNanos);
      } else if (line.length() < LINE_BYTES_MAX) {
        line.append((char) (data[i] & 0xff));
      } else {
        fail("sent a line that is too long", nowNanos);
      }
    }
  }

  private void onLine(String text, long nowNanos) {
    if (state == State.CLOSING) {
      shortenHandOver(text);
    } else if (text.equals("ACK")) {
      onAck(nowNanos);
    } else if (text.equals("PONG")) {
      onPong(nowNanos);
    } else if (IntervalLine.decode(text) > 0) {
      follow(IntervalLine.decode(text) * MILLI, nowNanos);
    } else if (RedirectPolicy.isHint(text)) {
      onMoved(confirming ? null : hints.follow(text, tally.endpoint(), nowNanos), nowNanos);
    } else if (text.startsWith("ERR ")) {
      onError(text, nowNanos);
    } else if (closeReason.isEmpty() && !text.isBlank()) {
      closeReason = "not a Phial node, it replied " + text.strip().replaceAll("[^ -~]", "?");
    }
  }

  private void onError(String text, long nowNanos) {
    // If the node also closes the connection, wait the requested time before reconnecting.
    retryAfterNanos = Backoff.askedNanos(text);
    wanted |= options.isJob();
    boolean closes = retryAfterNanos > 0 || AccessProblems.isRefusal(text);
    closeReason = closes ? text.substring(4) : closeReason;
    tally.refused(tally.node(), text.substring(4), retryAfterNanos);
    if (confirming && !closes && silence != null) {
      waiting.announcing(false);
      silence.refuse();
      schedule.start(nowNanos);
    }
  }

  /** Asks for the longest handover that the node allows, if it refused a longer one. */
  private void shortenHandOver(String text) {
    int millis = ClientLines.quietMillisMax(text);
    if (millis > 0 && options.manual()) {
      tally.refused(tally.node(), text.substring(4), 0);
      out.write(ClientLines.quiet(millis));
    }
  }

  // The node treats this disconnect as the move it requested.
  private void onMoved(@Nullable Endpoint to, long nowNanos) {
    if (to == null || !out.mayFollow(to)) {
      return;
    }
    if (tally.follow(to)) {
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
    known = true;
    // Repeating a delivered beat on a later connection would move the deadline of a job.
    wanted &= !(options.isJob() && waiting.isEmpty());
    patience.answered(roundTripNanos);
    if (!tally.isRegistered()) {
      attempts = 0;
      backoff.reset();
      tally.registered(tally.node(), schedule.intervalNanos());
    }
    tally.acknowledged(tally.node(), roundTripNanos);
    if (waiting.isAnnounced() && silence != null) {
      confirm(nowNanos);
      return;
    }
    if (waiting.isEmpty()) {
      pace.onAnswered(silenceNanos);
      keepInterval(nowNanos);
    }
  }

  /** Handles a closed connection or a failed attempt, with a short reason. */
  void onDisconnected(String why, long nowNanos) {
    if (state == State.CLOSING) {
      state = State.DONE;
    } else if (state == State.OPEN || state == State.CONNECTING) {
      unanswered(nowNanos);
      attempts++;
      tally.unreachable(tally.node(), attempts, closeReason.isEmpty() ? why : closeReason);
      moveOn(nowNanos);
    }
  }

  private void fail(String why, long nowNanos) {
    out.disconnect();
    onDisconnected(why, nowNanos);
  }

  private void finish() {
    out.disconnect();
    state = State.DONE;
  }

  private void moveOn(long nowNanos) {
    tally.unregistered();
    tally.redirect(tally.next());
    state = State.PAUSING;
    long pauseNanos = backoff.nextNanos(retryAfterNanos, schedule.intervalNanos());
    dueNanos = nowNanos + (lastWord == null ? pauseNanos : LAST_WORD_PAUSE_NANOS);
    retryAfterNanos = 0;
  }

  @Override
  public void onWake(long nowNanos) {
    if (leaving && silence != null && silence.isOver()) {
      // The client is closing and its silence expired unacknowledged.
      silence = null;
      end(ClientLines.goodbye(), nowNanos);
    }
    boolean ending = state == State.PAUSING || state == State.CONNECTING;
    if (ending && lastWord != null && nowNanos - lastWordDueNanos >= 0) {
      finish();
    }
    switch (state) {
      case PAUSING -> {
        if (nowNanos - dueNanos >= 0) {
          if (isSilent()) {
            dueNanos = nowNanos + schedule.intervalNanos();
          } else if (mayConnect(nowNanos)) {
            connect(nowNanos);
          } else {
            wanted = false;
          }
        }
      }
      case CONNECTING -> {
        if (nowNanos - dueNanos >= 0) {
          fail("no answer", nowNanos);
        }
      }
      case OPEN -> onWakeOpen(nowNanos);
      case CLOSING -> {
        if (nowNanos - dueNanos >= 0) {
          finish();
        }
      }
      case DONE -> {}
    }
  }

  private void onWakeOpen(long nowNanos) {
    // Give up sooner if the connection never got an ack, or the next beat is a long way off.
    boolean hasty = !tally.isRegistered() || pace.isBackground() || waiting.isAnnouncing();
    boolean late = waiting.isLate(ackTimeoutNanos(), nowNanos);
    if (late) {
      tally.silent();
    }
    if ((late && hasty) || nowNanos - brokenNanos(nowNanos + 1) >= 0) {
      unanswered(nowNanos);
      out.disconnect();
      moveOn(nowNanos);
      return;
    }
    if (nowNanos - schedule.nextNanos() >= 0) {
      schedule.advance(nowNanos);
      // Any beat after the announcement would end the silence.
      boolean waits = !isSilent() && silence != null && waiting.isAnnouncing();
      if (!options.manual() && !waits && !waiting.isFull()) {
        send(declaration.next(silenceToSay()), nowNanos);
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
    return waiting.waitedNanos(patience.brokenNanos(schedule.intervalNanos()), otherwiseNanos);
  }

  private long ackTimeoutNanos() {
    long usualNanos = Math.min(schedule.intervalNanos() / 2, ACK_TIMEOUT_NANOS_MAX);
    return patience.answerNanos(tally.isRegistered() ? usualNanos : ACK_TIMEOUT_NANOS_MAX);
  }

  @Override
  public void goodbye(long nowNanos) {
    if (silence != null && !silence.isOver()) {
      // The client will return, so send no goodbye. Only wait for the announcement's ack.
      leaving = true;
      if (silence.isKnown() || (state != State.OPEN && !known)) {
        finish();
      }
      return;
    }
    end(ClientLines.goodbye(), nowNanos);
  }

  @Override
  public void gone(String how, long nowNanos) {
    end(ClientLines.ended("GONE", how), nowNanos);
  }

  @Override
  public void left(String how, long nowNanos) {
    end(ClientLines.ended("BYE", how), nowNanos);
  }

  @Override
  public void handOver(int millis, long nowNanos) {
    end(ClientLines.quiet(millis), nowNanos);
  }

  private void end(byte[] word, long nowNanos) {
    if (state == State.OPEN) {
      state = State.CLOSING;
      dueNanos = nowNanos + GOODBYE_TIMEOUT_NANOS;
      out.write(word);
    } else if (known && (state == State.PAUSING || state == State.CONNECTING)) {
      // Reconnect to send the final line, or the exit would look like a crash.
      if (lastWord == null) {
        lastWord = word;
        lastWordDueNanos = nowNanos + LAST_WORD_NANOS_MAX;
      }
      if (state == State.PAUSING) {
        connect(nowNanos);
      }
    } else if (state != State.CLOSING) {
      finish();
    }
  }

  @Override
  public long wakeAtNanos() {
    if (state == State.PAUSING && options.manual() && !wanted && lastWord == null) {
      // The next beat wakes it.
      return dueNanos + NEVER_NANOS;
    }
    if (state != State.OPEN) {
      return dueNanos;
    }
    long broken = brokenNanos(schedule.nextNanos());
    long next = broken - schedule.nextNanos() < 0 ? broken : schedule.nextNanos();
    long ackDue = waiting.dueNanos(ackTimeoutNanos(), next);
    return ackDue - next < 0 ? ackDue : next;
  }

  @Override
  public boolean isDone() {
    return state == State.DONE;
  }

  @Override
  public ConnectionStatus status() {
    return tally.status(schedule.intervalNanos());
  }
}
