package io.phial.client;

import static io.phial.client.BeaterOptions.ACK_TIMEOUT_NANOS_MAX;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.phial.core.wire.BeatCodec;
import io.phial.core.wire.ClientTraits;
import io.phial.core.wire.IntervalCode;
import io.phial.core.wire.RegistrationMessage;
import io.phial.core.wire.SessionKey;
import java.util.Arrays;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A client that beats by datagrams.
 *
 * <p>Registration and beats run side by side: a client that hears nothing for long registers again
 * and still beats, since beats may well arrive while only their answers are lost. A beat without an
 * ack is repeated to the next node under the same counter, so that the cluster sees it once.
 */
final class UdpBeater implements Beater {
  private static final long MILLI = 1_000_000L;
  private static final long NEVER = Long.MAX_VALUE / 4;
  private static final int GOODBYES_MAX = 3;
  private static final long GOODBYE_TIMEOUT_NANOS_MAX = 200 * MILLI;
  private static final long LOST_NANOS_MIN = 10_000 * MILLI;
  private static final int SENT = 16;
  // An announcement may get lost between two nodes although one of them acknowledged it, and no
  // beat follows that would make up for it.
  private static final int ANNOUNCEMENTS = 2;
  // Another node may still tell what was agreed before a registration, up to so many beats later.
  // What is new is told after each beat until it is followed.
  private static final int BEATS_OF_OLD_INTERVALS = 4;

  private final BeaterOptions options;
  private final RandomGenerator random;
  private final UdpBeaterActions out;
  private final ConnectionStatusTracker tally;
  private final UdpRegistration registration;
  private final BeatSchedule schedule;
  private final RoundTripEstimator roundTrip = new RoundTripEstimator();

  private int session;
  private SessionKey key = new SessionKey(0, 0);
  private int counter;
  private int beatsSinceWelcome;

  // Acks may come late, so the last few beats are remembered by the 4 bits that an ack echoes.
  private final int[] sentCounter = new int[SENT];
  private final long[] sentNanos = new long[SENT];
  private final boolean[] awaited = new boolean[SENT];

  private boolean pending;
  private boolean repeated;
  private int pendingNode;
  // The newest beat that asks for an answer. Where answers take longer than an interval, several
  // are on their way.
  private int asked;
  private long repeatedNanos;
  private long ackDueNanos;
  private long answeredNanos;

  // What the program announced, until it is over; by slot, which of the last beats said so.
  private @Nullable AnnouncedSilence silence;
  private int announcements;
  private boolean leaving;
  private boolean backgroundLater;
  private boolean background;

  // Where the cluster chooses: what it chose before the client went to the background.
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
    this.tally = new ConnectionStatusTracker(options.nodes(), listener);
    this.registration = new UdpRegistration(options, tally, random, out);
    this.schedule = new BeatSchedule(options.intervalNanos());
    this.foregroundNanos = options.intervalNanos();
    this.inBackground = options.usage().mode() == ClientTraits.Mode.BACKGROUND;
  }

  @Override
  public void start(long nowNanos) {
    answeredNanos = nowNanos;
    registration.start(nowNanos);
  }

  /** The index of the node that it beats to. */
  int node() {
    return tally.node();
  }

  /** Registers anew, at this node, as after an outage of the whole network. */
  void rejoin(int node, long nowNanos) {
    if (!closing && !done && session != 0) {
      tally.unregistered();
      tally.redirect(node);
      registration.start(nowNanos);
    }
  }

  /**
   * A datagram arrived.
   *
   * @param node the index of the node whose address it came from, or -1
   */
  void onDatagram(int node, byte[] data, int length, long nowNanos) {
    if (done || length < BeatCodec.ACK_BYTES) {
      return;
    }
    if (BeatCodec.session(data) == 0) {
      RegistrationMessage answer = RegistrationMessage.decode(data, length);
      if (answer instanceof RegistrationMessage.Welcome welcome
          && registration.isAwaited(welcome)) {
        if (closing) {
          onLateWelcome(welcome, nowNanos);
        } else {
          onWelcome(node, welcome, nowNanos);
        }
      } else if (answer != null && !closing) {
        registration.onAnswer(node, answer, nowNanos);
      }
    } else if (session != 0 && BeatCodec.session(data) == session) {
      onAck(node, data, length, nowNanos);
    }
  }

  private void onWelcome(int node, RegistrationMessage.Welcome welcome, long nowNanos) {
    int from = node < 0 ? registration.node() : node;
    registration.succeed();
    key = welcome.key();
    if (session != welcome.session()) {
      // A new session begins at 1; the same one goes on, or its beats would look like repeats.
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
      startSomewhere(nowNanos);
    }
    if (silence != null) {
      // A registration counts as a beat, which would end what was announced before.
      schedule.start(nowNanos);
    }
    tally.registered(from, schedule.intervalNanos());
  }

  /** It was registered while it said goodbye, or had no session to say it with. */
  private void onLateWelcome(RegistrationMessage.Welcome welcome, long nowNanos) {
    registration.succeed();
    if (session != welcome.session()) {
      session = welcome.session();
      key = welcome.key();
      counter = 0;
      goodbyes = 0;
      Arrays.fill(awaited, false);
      remember(nowNanos);
      sendGoodbye(nowNanos);
    }
  }

  /** A random phase keeps a crowd apart that starts, or changes its interval, together. */
  private void startSomewhere(long nowNanos) {
    schedule.start(nowNanos + 1 + random.nextLong(schedule.intervalNanos()));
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
    // It may answer the repetition, and a guess that is too long would make the next one longer.
    boolean again = latest && repeated && from == pendingNode;
    roundTrip.took(nowNanos - (again ? repeatedNanos : sentNanos[slot]));
    pending = pending && sentCounter[slot] != asked;
    if (pending && !repeated && from == tally.node()) {
      ackDueNanos = sentNanos[asked & (SENT - 1)] + ackTimeoutNanos();
    }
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
      // From here it looks once an interval whether the silence is over; a crowd that announced its
      // own together comes back spread.
      startSomewhere(nowNanos);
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
    if (next.isOver()) {
      next.ended();
    }
    if (session != 0) {
      schedule.start(nowNanos);
    }
  }

  /** True while nothing is to be sent; sees to what follows the end of a silence. */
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
      startSomewhere(nowNanos);
    }
    if (ack.goElsewhere()) {
      tally.redirect(tally.after(tally.node()));
    }
    if (ack.registerAgain()) {
      tally.unregistered();
      registration.start(nowNanos);
    }
  }

  @Override
  public void onWake(long nowNanos) {
    if (done) {
      return;
    }
    if (leaving && silence != null && silence.isOver()) {
      // Nobody knows of the silence that the program ended in.
      silence = null;
      goodbye(nowNanos);
    }
    if (closing) {
      if (nowNanos - goodbyeDueNanos >= 0) {
        sendGoodbye(nowNanos);
      }
      return;
    }
    registration.onWake(nowNanos);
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
    out.datagram(next, latest());
  }

  private void beat(long nowNanos) {
    long answersNanos = options.answerEvery() * schedule.intervalNanos();
    long lostNanos = Math.max(3 * answersNanos, LOST_NANOS_MIN);
    if (nowNanos - answeredNanos > lostNanos && !registration.isRunning()) {
      tally.unregistered();
      registration.start(nowNanos);
    }
    tally.beat();
    beatsSinceWelcome++;
    remember(nowNanos);
    if (silence != null && !registration.isRunning()) {
      announcements |= 1 << (counter & (SENT - 1));
    }
    boolean waits = pending && !repeated;
    repeated = false;
    pendingNode = tally.node();
    pending = waits || asksForAnswer();
    if (!asksForAnswer()) {
      out.datagram(pendingNode, BeatCodec.quietBeat(key, session, counter));
      return;
    }
    asked = counter;
    if (!waits) {
      ackDueNanos = nowNanos + ackTimeoutNanos();
    }
    out.datagram(pendingNode, latest());
  }

  /** The latest beat, which is an announcement while there is something to announce. */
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
  public void beat(String payload, long nowNanos) {
    throw new IllegalStateException("datagrams beat by themselves");
  }

  @Override
  public void gone(String how, long nowNanos) {
    throw new IllegalStateException("there is no datagram that says gone");
  }

  @Override
  public void handOver(int millis, long nowNanos) {
    throw new IllegalStateException("beats by datagrams are never manual");
  }

  @Override
  public void background(boolean value, long nowNanos) {
    ClientTraits.Mode mode = value ? ClientTraits.Mode.BACKGROUND : ClientTraits.Mode.FOREGROUND;
    if (closing || done) {
      return;
    }
    if (silence != null) {
      // To say it now would end the silence.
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
      // The node expects more beats as soon as it reads this; its answer may get lost.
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
      // It is expected back: no goodbye, only the announcement must have arrived.
      leaving = true;
      done = silence.isKnown() || (session == 0 && !registration.isProven());
      return;
    }
    closing = true;
    if (session != 0) {
      remember(nowNanos);
      sendGoodbye(nowNanos);
    } else if (registration.isProven()) {
      // Gone without a word, it would be held DEAD.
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
    out.datagram(node, BeatCodec.goodbye(key, session, counter));
  }

  @Override
  public long wakeAtNanos() {
    if (closing) {
      return goodbyeDueNanos;
    }
    // Relative to the last answer, so that instants compare right wherever the clock stands.
    long in = registration.isRunning() ? registration.dueNanos() - answeredNanos : NEVER;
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
