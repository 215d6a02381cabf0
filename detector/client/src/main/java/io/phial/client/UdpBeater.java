package io.phial.client;

import static io.phial.client.BeaterOptions.ACK_TIMEOUT_NANOS_MAX;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.phial.core.wire.BeatCodec;
import io.phial.core.wire.ClientTraits;
import io.phial.core.wire.IntervalCode;
import io.phial.core.wire.RegistrationMessage;
import io.phial.core.wire.SessionKey;
import io.phial.core.wire.Tickets;
import java.util.Arrays;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The UDP client protocol.
 *
 * <p>A client that gets no acks for a long time registers again but keeps beating, because only the
 * acks may be getting lost. It retries an unacknowledged beat on the next node with the same
 * counter, so the cluster counts it once.
 */
final class UdpBeater implements Beater {
  private static final long MILLI = 1_000_000L;
  private static final long NEVER = Long.MAX_VALUE / 4;
  private static final int GOODBYES_MAX = 3;
  private static final long GOODBYE_TIMEOUT_NANOS_MAX = 200 * MILLI;
  private static final long LOST_NANOS_MIN = 10_000 * MILLI;
  private static final int SENT = 16;
  // An acknowledged announcement can still be lost between nodes, and no later beat would make up
  // for it.
  private static final int ANNOUNCEMENTS = 2;
  // For this many beats after a registration, another node may still send the old interval.
  // Ignoring it is safe: nodes repeat a new interval until the client adopts it.
  private static final int BEATS_OF_OLD_INTERVALS = 4;

  private final BeaterOptions options;
  private final RandomGenerator random;
  private final UdpBeaterActions out;
  private final TicketSender tickets;
  private final ConnectionStatusTracker tally;
  private final UdpRegistration registration;
  private final BeatSchedule schedule;
  private final RoundTripEstimator roundTrip = new RoundTripEstimator();

  private int session;
  private SessionKey key = new SessionKey(0, 0);
  private int counter;
  private int beatsSinceWelcome;

  // Acks may arrive late, so keep recent beats, indexed by the 4 bits that an ack echoes.
  private final int[] sentCounter = new int[SENT];
  private final long[] sentNanos = new long[SENT];
  private final boolean[] awaited = new boolean[SENT];

  private boolean pending;
  private boolean repeated;
  private int pendingNode;
  // The newest beat that requests an ack. On a slow network several can be in flight.
  private int asked;
  private long repeatedNanos;
  private long ackDueNanos;
  private long answeredNanos;

  // The announced silence, and a bit mask of the recent beats that announced it.
  private @Nullable AnnouncedSilence silence;
  private int announcements;
  private boolean leaving;
  private boolean backgroundLater;
  private boolean background;

  // Used to restore the interval that the cluster chose for the foreground.
  private boolean inBackground;
  private long foregroundNanos;

  private int goodbyes;
  private long goodbyeDueNanos;
  private boolean closing;
  private boolean done;

  UdpBeater(
      BeaterOptions options,
      ConnectionStatusListener listener,
      RandomGenerator random,
      UdpBeaterActions out) {
    this.options = options;
    this.random = random;
    this.out = out;
    this.tickets = new TicketSender(out);
    this.tally = new ConnectionStatusTracker(options.nodes(), listener);
    this.schedule = new BeatSchedule(options.intervalNanos());
    this.registration = new UdpRegistration(options, tally, schedule, random, out);
    this.foregroundNanos = options.intervalNanos();
    this.inBackground = options.usage().mode() == ClientTraits.Mode.BACKGROUND;
  }

  @Override
  public void start(long nowNanos) {
    answeredNanos = nowNanos;
    registration.start(nowNanos);
  }

  /** Returns the index of the current node. */
  int node() {
    return tally.node();
  }

  /** Registers again at this node, as after a network outage. */
  void rejoin(int node, long nowNanos) {
    if (!closing && !done && session != 0) {
      tally.unregistered();
      tally.redirect(node);
      registration.start(nowNanos);
    }
  }

  /** Handles a datagram from the node with this index, which is -1 for an unknown address. */
  void onDatagram(int node, byte[] data, int length, long nowNanos) {
    if (!tickets.hasTicket() && Tickets.isRequest(data, length, session, counter)) {
      rejoin(tally.node(), nowNanos); // An open node restarted with a new secret.
    }
    tickets.onDatagram(data, length);
    if (done || length < BeatCodec.ACK_BYTES) {
      return;
    }
    if (BeatCodec.session(data) == 0) {
      RegistrationMessage answer = registration.decode(data, length);
      if (answer instanceof RegistrationMessage.Welcome welcome
          && registration.isAwaited(welcome)) {
        onWelcome(node, welcome, nowNanos);
      } else if (answer != null && !closing) {
        registration.onAnswer(node, answer, nowNanos);
      }
    } else if (session != 0 && BeatCodec.session(data) == session) {
      onAck(node, data, length, nowNanos);
    }
  }

  void onSessionResponse(String json, long nowNanos) {
    RegistrationMessage.Welcome welcome = registration.onSessionResponse(json, nowNanos);
    if (welcome != null && !done) {
      onWelcome(tally.node(), welcome, nowNanos);
    }
  }

  void onSessionFailure(String reason, long retryAfterNanos, long nowNanos) {
    registration.onSessionFailure(reason, retryAfterNanos, nowNanos);
  }

  private void onWelcome(int node, RegistrationMessage.Welcome welcome, long nowNanos) {
    registration.succeed(welcome, nowNanos);
    if (closing) {
      onLateWelcome(welcome, nowNanos);
      return;
    }
    int from = node < 0 ? registration.node() : node;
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
    answeredNanos = nowNanos;
    boolean first = !tally.isRegistered();
    schedule.interval(welcome.intervalMillis() * MILLI, nowNanos);
    if (welcome.firstBeatMillis() >= 0) {
      schedule.start(nowNanos + 1 + welcome.firstBeatMillis() * MILLI);
    } else if (first) {
      schedule.startAtRandom(random, nowNanos);
    }
    if (silence != null) {
      // A registration counts as a beat and ends the silence, so announce it again.
      schedule.start(nowNanos);
    }
    tally.registered(from, schedule.intervalNanos());
    registration.refuseIfTooLong(silence);
  }

  /** Handles a registration that completes while the client is closing. */
  private void onLateWelcome(RegistrationMessage.Welcome welcome, long nowNanos) {
    if (session != welcome.session()) {
      session = welcome.session();
      key = welcome.key();
      tickets.use(welcome.ticket());
      counter = 0;
      goodbyes = 0;
      Arrays.fill(awaited, false);
      remember(nowNanos);
      sendGoodbye(nowNanos);
    }
  }

  private void onAck(int node, byte[] data, int length, long nowNanos) {
    int slot = BeatCodec.counter(data) >> 12;
    if (!awaited[slot]) {
      return;
    }
    BeatCodec.Ack ack = BeatCodec.readAck(key, sentCounter[slot], data, length);
    if (ack == null) {
      return;
    }
    awaited[slot] = false;
    answeredNanos = nowNanos;
    boolean latest = sentCounter[slot] == counter;
    if (closing) {
      done = latest && !registration.isProven();
      return;
    }
    int from = node >= 0 ? node : latest && pending ? pendingNode : tally.node();
    // The ack may be for the retry. Use the shorter sample to avoid inflating the timeout.
    boolean again = latest && repeated && from == pendingNode;
    roundTrip.took(nowNanos - (again ? repeatedNanos : sentNanos[slot]));
    pending = pending && sentCounter[slot] != asked;
    if (pending && !repeated && from == tally.node()) {
      ackDueNanos = sentNanos[asked & (SENT - 1)] + ackTimeoutNanos();
    }
    tickets.onAck(from);
    tally.acknowledged(from, nowNanos - sentNanos[slot]);
    follow(ack, nowNanos);
    if (isAnnouncement(sentCounter[slot]) && !ack.registerAgain()) {
      onAnnounced(nowNanos);
    }
  }

  private void onAnnounced(long nowNanos) {
    AnnouncedSilence said = silence;
    if (said == null || said.isKnown()) {
      return;
    }
    said.acknowledged(ANNOUNCEMENTS);
    if (said.isKnown()) {
      // Check once per interval for the end of the silence. Jitter spreads out returning clients.
      schedule.startAtRandom(random, nowNanos);
      pending = false;
      done = leaving;
    } else {
      schedule.start(nowNanos);
    }
  }

  private boolean isAnnouncement(int sent) {
    return (announcements >> (sent & (SENT - 1)) & 1) != 0;
  }

  @Override
  public void quiet(AnnouncedSilence next, long nowNanos) {
    if (closing || done) {
      return;
    }
    announcements = 0;
    silence = next;
    registration.refuseIfTooLong(next);
    if (next.isOver()) {
      next.ended();
    }
    if (session != 0) {
      schedule.start(nowNanos);
    }
  }

  /** True while an acknowledged silence lasts. Cleans up once it has ended. */
  private boolean isSilent(long nowNanos) {
    AnnouncedSilence said = silence;
    if (said == null) {
      return false;
    }
    if (!said.isOver()) {
      return said.isKnown();
    }
    silence = null;
    announcements = 0;
    answeredNanos = nowNanos;
    if (!said.isKnown()) {
      said.ended();
    }
    if (backgroundLater) {
      backgroundLater = false;
      background(background, nowNanos);
    }
    return false;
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
      tally.redirect(tally.after(tally.node()));
    }
    if (ack.registerAgain()) {
      rejoin(tally.node(), nowNanos);
    }
  }

  @Override
  public void onWake(long nowNanos) {
    if (done) {
      return;
    }
    if (leaving && silence != null && silence.isOver()) {
      // The client is closing and its silence expired unacknowledged.
      silence = null;
      goodbye(nowNanos);
    }
    if (closing) {
      if (nowNanos - goodbyeDueNanos >= 0) {
        sendGoodbye(nowNanos);
      }
      return;
    }
    registration.onWake(silence != null && session != 0, nowNanos);
    if (pending && nowNanos - ackDueNanos >= 0) {
      onUnacknowledged(nowNanos);
    }
    if (session != 0 && nowNanos - schedule.nextNanos() >= 0) {
      schedule.advance(nowNanos);
      if (!isSilent(nowNanos)) {
        beat(nowNanos);
      }
    }
  }

  private void onUnacknowledged(long nowNanos) {
    pending = false;
    if (repeated) {
      return;
    }
    tally.silent();
    int next = tally.after(tally.node());
    if (tally.unanswered() >= 2) {
      tally.redirect(next);
    }
    out.refresh(next);
    repeated = true;
    repeatedNanos = nowNanos;
    pending = true;
    pendingNode = next;
    asked = counter;
    ackDueNanos = nowNanos + ackTimeoutNanos();
    tickets.sendWithTicket(next, latest());
  }

  private void beat(long nowNanos) {
    long answersNanos = options.answerEvery() * schedule.intervalNanos();
    long lostNanos = Math.max(3 * answersNanos, LOST_NANOS_MIN);
    if (nowNanos - answeredNanos > lostNanos && !registration.isRunning()) {
      rejoin(tally.node(), nowNanos);
    }
    tally.beat();
    beatsSinceWelcome++;
    remember(nowNanos);
    if (silence != null && !registration.isRunning() && !registration.isProven()) {
      announcements |= 1 << (counter & (SENT - 1));
    }
    boolean waits = pending && !repeated;
    repeated = false;
    pendingNode = tally.node();
    pending = waits || asksForAnswer();
    if (!asksForAnswer()) {
      tickets.send(pendingNode, BeatCodec.quietBeat(key, session, counter));
      return;
    }
    asked = counter;
    if (!waits) {
      ackDueNanos = nowNanos + ackTimeoutNanos();
    }
    if (silence == null) {
      tickets.send(pendingNode, latest());
    } else {
      tickets.sendWithTicket(pendingNode, latest());
    }
  }

  /** Encodes the latest beat, as an announcement if one is pending. */
  private byte[] latest() {
    if (silence != null && isAnnouncement(counter)) {
      return BeatCodec.announcement(key, session, counter, silence.millisLeft());
    }
    return options.payload().isEmpty()
        ? BeatCodec.beat(key, session, counter)
        : BeatCodec.beat(key, session, counter, options.payload().getBytes(US_ASCII));
  }

  /** While an answer is missing, each beat asks for one. */
  private boolean asksForAnswer() {
    return (counter - 1) % options.answerEvery() == 0
        || tally.unanswered() > 0
        || silence != null
        || !tally.isRegistered();
  }

  private void remember(long nowNanos) {
    counter = (counter + 1) & 0xffff;
    int slot = counter & (SENT - 1);
    announcements &= ~(1 << slot);
    sentCounter[slot] = counter;
    sentNanos[slot] = nowNanos;
    awaited[slot] = true;
  }

  private long ackTimeoutNanos() {
    long usualNanos = Math.min(schedule.intervalNanos() / 2, ACK_TIMEOUT_NANOS_MAX);
    return Math.max(usualNanos, roundTrip.patienceNanos());
  }

  @Override
  public void background(boolean value, long nowNanos) {
    ClientTraits.Mode mode = value ? ClientTraits.Mode.BACKGROUND : ClientTraits.Mode.FOREGROUND;
    if (closing || done) {
      return;
    }
    if (silence != null) {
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
  public void goodbye(long nowNanos) {
    if (closing || done) {
      return;
    }
    if (silence != null && !silence.isOver()) {
      // The client will return, so send no goodbye. Only wait for the announcement's ack.
      leaving = true;
      done = silence.isKnown() || (session == 0 && !registration.isProven());
      return;
    }
    closing = true;
    if (session != 0) {
      remember(nowNanos);
      sendGoodbye(nowNanos);
    } else if (registration.isProven()) {
      // Wait for the session. Without a goodbye the client would be declared DEAD.
      goodbyeDueNanos = nowNanos + ACK_TIMEOUT_NANOS_MAX;
    } else {
      done = true;
    }
  }

  private void sendGoodbye(long nowNanos) {
    if (goodbyes == GOODBYES_MAX || session == 0) {
      done = true;
      return;
    }
    int node = (tally.node() + goodbyes) % tally.size();
    goodbyes++;
    goodbyeDueNanos = nowNanos + GOODBYE_TIMEOUT_NANOS_MAX;
    tickets.sendWithTicket(node, BeatCodec.goodbye(key, session, counter));
  }

  @Override
  public long wakeAtNanos() {
    if (closing) {
      return goodbyeDueNanos;
    }
    // Use times relative to the last ack, so comparisons survive clock wraparound.
    long in = registration.dueNanos(answeredNanos + NEVER) - answeredNanos;
    if (session != 0) {
      in = Math.min(in, schedule.nextNanos() - answeredNanos);
    }
    if (pending) {
      in = Math.min(in, ackDueNanos - answeredNanos);
    }
    return answeredNanos + in;
  }

  @Override
  public boolean isDone() {
    return done;
  }

  @Override
  public ConnectionStatus status() {
    return tally.status(schedule.intervalNanos());
  }
}
