package io.phial.client;

import static io.phial.client.ProtocolOptions.ACK_TIMEOUT_NANOS_MAX;
import static io.phial.common.Nanos.MILLI;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.client.DurableReport.Kind;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.IntervalCode;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.SessionKey;
import io.phial.protocol.SessionTickets;
import java.util.Arrays;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The UDP client protocol.
 *
 * <p>A client that gets no acks keeps beating, and registers again only when a node asks. Otherwise
 * a slow node would get the registrations of all its clients on top of their beats. A client
 * retries an unacknowledged beat on the next node with the same counter, so the cluster counts it
 * once. It repeats a durable report in the same way, at one node after another.
 */
final class UdpProtocol extends ClientProtocol {
  private static final long NEVER = Long.MAX_VALUE / 4;
  private static final long REPEAT_NANOS = 250 * MILLI;
  private static final long LOST_NANOS_MIN = 10_000 * MILLI;
  private static final int SENT = 16;
  // A little later, the counter has wrapped so far that nodes take new beats for old ones.
  private static final int UNANSWERED_BEATS_MAX = 60_000;
  // For this many beats after a registration, another node may still send the old interval.
  // Ignoring it is safe: nodes repeat a new interval until the client adopts it.
  private static final int BEATS_OF_OLD_INTERVALS = 4;

  private final DrivenClient.Network out;
  private final TicketSender tickets;
  private final UdpRegistration registration;
  private final RoundTripEstimator roundTrip = new RoundTripEstimator();
  private final OwnerSearch search = new OwnerSearch();

  private boolean started;
  private int session;
  private SessionKey key = new SessionKey(0, 0);
  private int counter;
  private int beatsSinceWelcome;
  // The beats since contact was lost. The application is told, but the session remains.
  private long beatsWithoutContact;

  // Acks may arrive late, so keep recent beats, indexed by the 4 bits that an ack echoes.
  private final int[] sentCounter = new int[SENT];
  private final long[] sentNanos = new long[SENT];
  private final boolean[] awaited = new boolean[SENT];

  private boolean pending;
  private boolean repeated;
  private boolean hasWaitedTwice;
  private int pendingNode;
  // The newest beat that requests an ack. On a slow network several can be in flight.
  private int asked;
  private long repeatedNanos;
  private long ackDueNanos;
  private long answeredNanos;
  private int answeredNode;
  // True from a switch to a node that has not answered either, until any node answers.
  private boolean isTouring;

  // A bit mask of the recent datagrams that carry the pending durable report.
  private int carriers;
  // True from the announcement of a silence, or a failure, until the first beat after it.
  private boolean resting;
  private boolean backgroundLater;
  private boolean background;

  // Used to restore the interval that the cluster chose for the foreground.
  private boolean inBackground;
  private long foregroundNanos;

  UdpProtocol(
      ProtocolOptions options,
      ConnectionStatusListener listener,
      RandomGenerator random,
      DrivenClient.Network out) {
    super(options, listener, random);
    this.out = out;
    this.tickets = new TicketSender(out);
    this.registration = new UdpRegistration(options, tracker, schedule, random, out);
    this.foregroundNanos = options.intervalNanos();
    this.inBackground = options.traits().mode() == ClientTraits.Mode.BACKGROUND;
  }

  @Override
  void start(long nowNanos) {
    answeredNanos = nowNanos;
    // A registration counts as a beat, so it waits for the health check.
    if (!durableReports.isIdle()) {
      started = true;
      registration.start(nowNanos);
    }
  }

  @Override
  void onHealth(HealthCheckState health, long nowNanos) {
    resting |= !health.isUp();
    super.onHealth(health, nowNanos);
  }

  @Override
  void sendResultsIfDue(long nowNanos) {
    if (session != 0 && !resting && durableReports.permitsResults() && results.isDue(nowNanos)) {
      sendResults(tracker.node());
    }
  }

  private void sendResults(int node) {
    tickets.sendAside(node, BeatCodec.checks(key, session, counter, takeResults()));
  }

  /** Returns the index of the current node. */
  int node() {
    return tracker.node();
  }

  /** Registers again at this node, as after a network outage. */
  void rejoin(int node, long nowNanos) {
    if (!isClosing() && session != 0) {
      carriers = 0;
      beatsWithoutContact = 0;
      tracker.unregistered();
      tracker.redirect(node);
      registration.start(nowNanos);
    }
  }

  /** Handles a datagram from the node with this index, which is -1 for an unknown address. */
  void onDatagram(int node, byte[] data, int length, long nowNanos) {
    if (isKeyRejected(data, length, nowNanos)) {
      rejoin(tracker.node(), nowNanos);
    }
    tickets.onDatagram(data, length);
    if (isDone() || length < BeatCodec.ACK_BYTES) {
      return;
    }
    if (BeatCodec.session(data) == 0) {
      RegistrationMessage answer = registration.decode(data, length);
      if (answer instanceof RegistrationMessage.Welcome welcome
          && registration.isAwaited(welcome)) {
        onWelcome(node, welcome, nowNanos);
      } else if (answer != null && !isClosing()) {
        registration.onAnswer(node, answer, nowNanos);
      }
    } else if (session != 0 && BeatCodec.session(data) == session) {
      onAck(node, data, length, nowNanos);
    }
  }

  /** Rejections have no MAC. Under access control they count only while no acks come. */
  private boolean isKeyRejected(byte[] data, int length, long nowNanos) {
    if (tickets.hasTicket()) {
      return tickets.isRejection(data, length) && isLost(nowNanos);
    }
    for (int slot = 0; length == SessionTickets.REQUEST_BYTES && slot < SENT; slot++) {
      boolean isCurrent = awaited[slot] || sentCounter[slot] == counter;
      if (isCurrent && SessionTickets.isRequest(data, length, session, sentCounter[slot])) {
        return true;
      }
    }
    return false;
  }

  void onSessionResponse(String json, long nowNanos) {
    RegistrationMessage.Welcome welcome = registration.onSessionResponse(json, nowNanos);
    if (welcome != null && !isDone()) {
      onWelcome(tracker.node(), welcome, nowNanos);
    }
  }

  void onSessionFailure(String reason, long retryAfterNanos, long nowNanos) {
    registration.onSessionFailure(reason, retryAfterNanos, nowNanos);
  }

  private void onWelcome(int node, RegistrationMessage.Welcome welcome, long nowNanos) {
    registration.succeed(welcome, nowNanos);
    int from = node < 0 ? registration.node() : node;
    answeredNode = from;
    isTouring = false;
    key = welcome.key();
    tickets.use(welcome.ticket());
    if (session != welcome.session()) {
      // Reset the counter only for a new session, or beats would look like duplicates.
      session = welcome.session();
      counter = 0;
      Arrays.fill(awaited, false);
    }
    pending = false;
    beatsSinceWelcome = 0;
    beatsWithoutContact = 0;
    answeredNanos = nowNanos;
    if (isClosing()) {
      onDurableReport(nowNanos);
      return;
    }
    boolean first = !tracker.isRegistered();
    schedule.interval(welcome.intervalMillis() * MILLI, nowNanos);
    if (welcome.firstBeatMillis() >= 0) {
      schedule.start(nowNanos + 1 + welcome.firstBeatMillis() * MILLI);
    } else if (first) {
      schedule.startAtRandom(random, nowNanos);
    }
    tracker.registered(from, schedule.intervalNanos());
    if (durableReports.isPending()) {
      // The old session may have dropped the durable report, and a registration ends a silence.
      onDurableReport(nowNanos);
    }
  }

  private void onAck(int node, byte[] data, int length, long nowNanos) {
    int slot = BeatCodec.counter(data) >> 12;
    if (!awaited[slot]) {
      if (search.isAwaited(node)) {
        onAckOfCopy(node, BeatCodec.readAck(key, counter, data, length), nowNanos);
      }
      return;
    }
    BeatCodec.Ack ack = BeatCodec.readAck(key, sentCounter[slot], data, length);
    if (ack == null) {
      return;
    }
    awaited[slot] = false;
    answeredNanos = nowNanos;
    boolean latest = sentCounter[slot] == counter;
    boolean isDurable = isCarrier(sentCounter[slot]) && durableReports.isPending();
    if (isClosing()) {
      if (isDurable) {
        onGoodbyeAck(ack, nowNanos);
      }
      return;
    }
    int from = node >= 0 ? node : latest && pending ? pendingNode : tracker.node();
    answeredNode = from;
    if (isTouring) {
      isTouring = false;
      tracker.redirect(from);
    }
    // The ack may be for the retry. Use the shorter sample to avoid inflating the timeout.
    boolean again = latest && repeated && from == pendingNode;
    if (!isDurable) {
      roundTrip.took(nowNanos - (again ? repeatedNanos : sentNanos[slot]));
    }
    pending = pending && sentCounter[slot] != asked;
    if (pending && !repeated && from == tracker.node()) {
      hasWaitedTwice = false;
      ackDueNanos = sentNanos[asked & (SENT - 1)] + ackTimeoutNanos();
    }
    tickets.onAck(from);
    tracker.acknowledged(from, nowNanos - sentNanos[slot]);
    follow(ack, nowNanos);
    if (beatsWithoutContact > UNANSWERED_BEATS_MAX) {
      rejoin(tracker.node(), nowNanos);
    } else if (beatsWithoutContact > 0) {
      beatsWithoutContact = 0;
      tracker.resumed(from, schedule.intervalNanos());
    }
    if (ack.notOwner() && latest && from == tracker.node()) {
      askForOwner(nowNanos);
    }
    if (isDurable && !ack.registerAgain()) {
      durableReports.confirm();
      carriers = 0;
      if (durableReports.isSilent()) {
        // Check once per interval for the end of the silence. Jitter spreads out returning clients.
        schedule.startAtRandom(random, nowNanos);
        pending = false;
      }
    }
  }

  private void askForOwner(long nowNanos) {
    boolean isPlainBeat = !durableReports.isPending() && !resting;
    int next =
        isPlainBeat ? search.next(tracker.node(), tracker.size(), nowNanos) : OwnerSearch.NONE;
    if (next != OwnerSearch.NONE) {
      if (!out.isKnown(next)) {
        out.refresh(next);
      }
      tickets.sendWithTicket(next, latest());
    }
  }

  private void onAckOfCopy(int node, BeatCodec.@Nullable Ack ack, long nowNanos) {
    if (ack == null || isClosing()) {
      return;
    }
    search.end();
    if (ack.notOwner()) {
      askForOwner(nowNanos);
    } else if (ack.isPlain()) {
      tickets.onAck(node);
      tracker.redirect(node);
    }
  }

  private void onGoodbyeAck(BeatCodec.Ack ack, long nowNanos) {
    pending = false;
    if (!ack.registerAgain()) {
      durableReports.confirm();
    } else if (registration.isProven()) {
      durableReports.unreachable(true); // Wait briefly for the new session.
    } else {
      durableReports.fail("the cluster no longer knows this session", nowNanos);
    }
  }

  private boolean isCarrier(int sent) {
    return (carriers >> (sent & (SENT - 1)) & 1) != 0;
  }

  @Override
  void onDurableReport(long nowNanos) {
    carriers = 0;
    pending = false;
    if (registration.refuseIfTooLong(durableReports, nowNanos)) {
      return;
    }
    resting |= isUndoneByRegistration();
    if (!started && !isClosing()) {
      start(nowNanos);
    }
    durableReports.unreachable(session == 0 || isLost(nowNanos));
    if (!isClosing()) {
      schedule.start(nowNanos);
    } else if (session != 0) {
      send(nowNanos);
    } else if (!registration.isProven()) {
      durableReports.fail(tracker.problem(), nowNanos);
    }
  }

  /** A failure does not count, because the client must register if necessary to report it. */
  private boolean isClosing() {
    return (durableReports.isLast() && !durableReports.isFailure()) || isDone();
  }

  private boolean isUndoneByRegistration() {
    return durableReports.is(Kind.QUIET) || durableReports.isFailure();
  }

  private void follow(BeatCodec.Ack ack, long nowNanos) {
    int code = beatsSinceWelcome > BEATS_OF_OLD_INTERVALS ? ack.intervalCode() : IntervalCode.NONE;
    int inUse = IntervalCode.encode((int) (schedule.intervalNanos() / MILLI));
    if (IntervalCode.decode(code) > 0 && code != inUse) {
      schedule.interval(IntervalCode.decode(code) * MILLI, nowNanos);
      schedule.startAtRandom(random, nowNanos);
    }
    if (ack.renewKey()) {
      registration.renewKey(nowNanos);
    }
    if (ack.goElsewhere()) {
      tracker.redirect(tracker.after(tracker.node()));
    }
    if (ack.registerAgain()) {
      rejoin(tracker.node(), nowNanos);
    }
  }

  @Override
  void onWake(long nowNanos) {
    durableReports.onWake(nowNanos);
    if (!isClosing()) {
      registration.onWake(resting && session != 0, nowNanos);
    }
    if (!isDone() && pending && nowNanos - ackDueNanos >= 0) {
      onUnacknowledged(nowNanos);
    }
    if (!isClosing() && session != 0 && nowNanos - schedule.nextNanos() >= 0) {
      schedule.advance(nowNanos);
      if (!durableReports.isIdle()) {
        beat(nowNanos);
      }
    }
  }

  private void onUnacknowledged(long nowNanos) {
    pending = false;
    if (durableReports.isIdle() || (repeated && !durableReports.isPending())) {
      return;
    }
    int next = tracker.after(repeated ? pendingNode : tracker.node());
    if (!repeated && !isClosing()) {
      tracker.silent();
      // After slow acks the timeout may span two beats. Then both have been missed.
      if (tracker.unanswered() >= 2 || hasWaitedTwice) {
        isTouring = next != answeredNode && !hasWaitedTwice;
        tracker.redirect(next);
      }
    }
    out.refresh(next);
    repeated = true;
    repeatedNanos = nowNanos;
    pending = true;
    pendingNode = next;
    asked = counter;
    ackDueNanos = nowNanos + ackTimeoutNanos();
    if (isFailureOfChecks()) {
      sendResults(next);
    }
    tickets.sendWithTicket(next, latest());
  }

  private boolean isLost(long nowNanos) {
    long answersNanos = options.answerEvery() * schedule.intervalNanos();
    return !resting && nowNanos - answeredNanos > Math.max(3 * answersNanos, LOST_NANOS_MIN);
  }

  private void beat(long nowNanos) {
    if (resting && !durableReports.forbidsBeats()) {
      resting = false;
      answeredNanos = nowNanos;
      if (backgroundLater) {
        backgroundLater = false;
        background(background, nowNanos);
      }
    }
    if (isLost(nowNanos) && !registration.isRunning()) {
      beatsWithoutContact++;
      tracker.unregistered();
    }

    if (!durableReports.isFailure()) {
      tracker.beat();
    }
    beatsSinceWelcome++;
    if (isFailureOfChecks()) {
      sendResults(tracker.node());
    }
    send(nowNanos);
    results.onBeat();
    sendResultsIfDue(nowNanos);
  }

  private void send(long nowNanos) {
    remember(nowNanos);
    // A registration that is under way would undo the durable report, so repeat it afterwards.
    boolean registers = registration.isRunning() || registration.isProven();
    if (durableReports.isPending() && !(registers && isUndoneByRegistration())) {
      carriers |= 1 << (counter & (SENT - 1));
    }
    boolean waits = pending && !repeated;
    hasWaitedTwice = waits;
    repeated = false;
    pendingNode = tracker.node();
    pending = waits || asksForAnswer();
    if (!asksForAnswer()) {
      tickets.send(pendingNode, BeatCodec.quietBeat(key, session, counter));
      return;
    }
    if (triesAnsweredNodeFirst(nowNanos)) {
      pendingNode = answeredNode;
    }
    asked = counter;
    if (!waits) {
      ackDueNanos = nowNanos + ackTimeoutNanos();
    }
    if (durableReports.isPending()) {
      tickets.sendWithTicket(pendingNode, latest());
    } else {
      tickets.send(pendingNode, latest());
    }
  }

  /**
   * The node that answered last may be the only live one, and a tour of the others can outlast the
   * client's deadline. So that node still gets each beat, and the retries make the tour.
   */
  private boolean triesAnsweredNodeFirst(long nowNanos) {
    boolean getsRetry = tracker.after(tracker.node()) == answeredNode;
    return isTouring && !getsRetry && !durableReports.isPending() && !isLost(nowNanos);
  }

  /** Encodes the latest datagram: the pending durable report or a beat. */
  private byte[] latest() {
    if (durableReports.is(Kind.GOODBYE)) {
      return BeatCodec.goodbye(key, session, counter);
    }
    if (durableReports.isFailure()) {
      return BeatCodec.failure(key, session, counter, durableReports.how());
    }
    if (durableReports.is(Kind.QUIET) && isCarrier(counter)) {
      return BeatCodec.announcement(key, session, counter, durableReports.silenceMillis());
    }
    return payload.isEmpty()
        ? BeatCodec.beat(key, session, counter)
        : BeatCodec.beat(key, session, counter, payload.getBytes(UTF_8));
  }

  /** While an answer is missing, each beat asks for one. */
  private boolean asksForAnswer() {
    return (counter - 1) % options.answerEvery() == 0
        || tracker.unanswered() > 0
        || isTouring
        || durableReports.isPending()
        || !tracker.isRegistered();
  }

  private void remember(long nowNanos) {
    search.end();
    counter = (counter + 1) & 0xffff;
    int slot = counter & (SENT - 1);
    carriers &= ~(1 << slot);
    sentCounter[slot] = counter;
    sentNanos[slot] = nowNanos;
    awaited[slot] = true;
  }

  private long ackTimeoutNanos() {
    long usualNanos = Math.min(schedule.intervalNanos() / 2, ACK_TIMEOUT_NANOS_MAX);
    return Math.max(
        durableReports.forbidsBeats() ? REPEAT_NANOS : usualNanos, roundTrip.timeoutNanos());
  }

  @Override
  void background(boolean value, long nowNanos) {
    ClientTraits.Mode mode = value ? ClientTraits.Mode.BACKGROUND : ClientTraits.Mode.FOREGROUND;
    if (isClosing()) {
      return;
    }
    if (resting) {
      // Sending the change now would end the silence.
      background = value;
      backgroundLater = true;
      return;
    }
    if (value && !inBackground) {
      foregroundNanos = schedule.intervalNanos();
    }
    inBackground = value;
    long wantedNanos = options.leavesInterval() ? foregroundNanos : options.intervalNanos();
    if (!value && schedule.intervalNanos() > wantedNanos) {
      // Speed up now: the node will expect the shorter interval even if its reply is lost.
      schedule.interval(wantedNanos, nowNanos);
      beatsSinceWelcome = 0;
    }
    registration.changed(new ClientTraits("", mode, ClientTraits.UNSAID), nowNanos);
  }

  @Override
  long wakeAtNanos() {
    if (isClosing()) {
      return durableReports.wakeAtNanos(pending ? ackDueNanos : answeredNanos + NEVER);
    }
    // Use times relative to the last ack, so comparisons survive clock wraparound.
    long in = registration.dueNanos(answeredNanos + NEVER) - answeredNanos;
    if (session != 0) {
      in = Math.min(in, schedule.nextNanos() - answeredNanos);
    }
    if (pending) {
      in = Math.min(in, ackDueNanos - answeredNanos);
    }
    return durableReports.wakeAtNanos(answeredNanos + in);
  }
}
