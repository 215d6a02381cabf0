package io.phial.chaos.checker;

import io.phial.chaos.checker.ClientLink.Kind;
import io.phial.chaos.checker.ClientLink.Message;
import io.phial.chaos.checker.ClientLink.Outcome;
import io.phial.chaos.checker.History.Act;
import io.phial.chaos.checker.Story.Action;
import io.phial.chaos.checker.Story.Step;
import io.phial.protocol.CheckResults;
import java.util.Iterator;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A client that plays its story by the failover rules of {@code docs/reference/udp.md}, and records
 * what it really did. It waits for one answer at a time.
 */
final class ScriptedClient {
  /** How long a client repeats a durable report. */
  private static final long REPEAT_MILLIS = 10_000;

  /** How long a connection stays open after its client has gone on without it. */
  private static final long ABANDONED_MILLIS = 45_000;

  private final String id;
  private final Iterator<Step> steps;
  private final long endMillis;
  private final Backend backend;
  private final History history;

  /** Those of the regular nodes, and of the spare one. */
  private final int addresses;

  private final RandomGenerator random;

  private @Nullable ClientLink link;
  private Protocol protocol = Protocol.HTTP;
  private DeclaredTiming timing = DeclaredTiming.USUAL;
  private @Nullable Action previous;
  private @Nullable CheckResults results;
  private double lossShare;
  private long incarnation;
  private int node;
  private int misses;
  private int answeredNode;

  /** Until when a UDP client that finds no other node still beats to the one that answered last. */
  private long contactUntilMillis;

  private boolean isTouring;

  /** How often the client was sent away since its last regular beat. */
  private int hurried;

  private long links;
  private long messages;
  private long attempts;

  /** The number of the attempt that awaits its outcome, or 0. */
  private long awaited;

  /** Changes when the client stops beating, or beats anew, which makes older timers stale. */
  private long rhythm;

  private boolean isBeating;
  private @Nullable Runnable onFirstAck;
  private @Nullable Runnable onIdle;

  ScriptedClient(
      Story story, long endMillis, Backend backend, History history, RandomGenerator random) {
    this.id = story.id();
    this.steps = story.steps().iterator();
    this.endMillis = endMillis;
    this.backend = backend;
    this.history = history;
    this.addresses = backend.nodes() + 1;
    this.random = random;
  }

  void nextStep() {
    if (!steps.hasNext() || backend.nowMillis() >= endMillis) {
      return;
    }
    turnTo(steps.next());
  }

  /** Drops a share of its messages from now on. */
  void lose(double share) {
    lossShare = share;
  }

  /** Sends the results of a check, and repeats them with each message while they have a failure. */
  void tell(CheckResults latest) {
    results = latest.failed() == 0 ? null : latest;
    if (link != null && isBeating) {
      link.tell(latest);
    }
  }

  /** Ends the present step, and begins another. */
  void turnTo(Step step) {
    rhythm++;
    isBeating = false;
    if (awaited == 0 || step.action() == Action.CRASH || step.action() == Action.HANG) {
      play(step);
    } else {
      // Otherwise a durable report could overtake the client's own last beat.
      onIdle = () -> play(step);
    }
  }

  private void play(Step step) {
    switch (step.action()) {
      case START, RUN, JOB, FAILURE -> {
        boolean isSameRun = step.action() != Action.RUN && previous == Action.RUN;
        if (step.action() == Action.START || step.timing().isJob()) {
          incarnation = isSameRun ? incarnation : backend.nowMillis() + 1;
          open(step, 0);
        }
      }
      case MOVE, EXPECT, FORGET, GROUP -> open(step, 0);
      case ROAM -> open(step, ABANDONED_MILLIS);
      case RESUME -> {
        if (link == null) {
          open(step, 0);
        }
      }
      default -> {}
    }
    previous = step.action();
    history.begin(id, Act.begun(step, node, backend.nowMillis()));
    switch (step.action()) {
      case START, RESUME, MOVE, ROAM -> {
        isBeating = true;
        onFirstAck = () -> finish(step, Outcome.ACKNOWLEDGED);
        beat(rhythm);
      }
      case CRASH -> {
        close(0);
        backend.later(step.lastsMillis(), this::nextStep);
      }
      case HANG -> backend.later(step.lastsMillis(), this::nextStep);
      case GOODBYE -> state(step, Kind.GOODBYE, 0);
      case FAILURE -> state(step, Kind.FAILURE, 0);
      case QUIET -> state(step, Kind.QUIET, step.silenceMillis());
      case RUN -> state(step, Kind.RUN, 0);
      case JOB -> state(step, Kind.SUCCESS, 0);
      case EXPECT -> state(step, Kind.EXPECT, 0);
      case FORGET -> state(step, Kind.FORGET, 0);
      case GROUP -> state(step, Kind.GROUP, 0);
    }
  }

  private void finish(Step step, Outcome outcome) {
    history.finish(id, outcome, node, backend.nowMillis());
    backend.later(step.lastsMillis(), this::nextStep);
  }

  private void open(Step step, long closeOldMillis) {
    close(closeOldMillis);
    protocol = step.protocol();
    timing = step.timing();
    node = step.node();
    contactUntilMillis = 0;
    isTouring = false;
    misses = 0;
    ClientLink.Sender sender = new ClientLink.Sender(id, incarnation, timing);
    boolean isWithMinority = Story.isWithMinority(id) && !step.action().isByOperator();
    long number = ++links;
    link =
        new PartitionedLink(
            backend, protocol, sender, isWithMinority, from -> onSentAway(number, from));
  }

  private void close(long afterMillis) {
    if (link != null) {
      backend.later(afterMillis, link::close);
      link = null;
    }
  }

  private void onSentAway(long linkNumber, int from) {
    if (linkNumber == links && from == node) {
      history.sentAway(id, backend.nowMillis());
      node = after(from);
      // A node that acknowledges a beat and then refuses the client must not make it spin.
      if (isBeating && awaited == 0 && ++hurried < addresses) {
        beat(++rhythm);
      }
    }
  }

  private void beatRegularly(long ofRhythm) {
    if (ofRhythm == rhythm) {
      hurried = 0;
      beat(ofRhythm);
    }
  }

  /** Sends a beat, tries other nodes for an interval at most, and schedules the next beat. */
  private void beat(long ofRhythm) {
    if (ofRhythm != rhythm) {
      return;
    }
    long dueMillis = backend.nowMillis() + timing.intervalMillis();
    Consumer<Outcome> then =
        outcome -> {
          Runnable first = onFirstAck;
          if (outcome == Outcome.ACKNOWLEDGED && first != null) {
            onFirstAck = null;
            first.run();
          }
          backend.later(
              Math.max(0, dueMillis - backend.nowMillis()), () -> beatRegularly(ofRhythm));
        };
    new Delivery(new Message(Kind.BEAT, ++messages, 0), dueMillis, then).attempt(node);
  }

  private void state(Step step, Kind kind, long quietMillis) {
    Consumer<Outcome> then =
        outcome -> {
          // Without an acknowledgement, give the node time to read the durable report and to close.
          close(outcome == Outcome.SENT ? 1_000 : 0);
          finish(step, outcome);
        };
    Message message = new Message(kind, ++messages, quietMillis);
    new Delivery(message, backend.nowMillis() + REPEAT_MILLIS, then).attempt(node);
  }

  private void onAck(int from) {
    answeredNode = from;
    contactUntilMillis = backend.nowMillis() + Math.max(3 * timing.intervalMillis(), 10_000);
    if (isTouring) {
      isTouring = false;
      node = from;
      misses = 0;
    }
  }

  private int after(int node) {
    return (node + 1) % addresses;
  }

  /** Offers one message to one node after the other, until one takes it or the time is up. */
  private final class Delivery {
    private final long ofRhythm = rhythm;
    private final Message message;
    private final long untilMillis;
    private final Consumer<Outcome> then;
    private int failures;

    Delivery(Message message, long untilMillis, Consumer<Outcome> then) {
      this.message = message;
      this.untilMillis = untilMillis;
      this.then = then;
    }

    void attempt(int inTurn) {
      if (ofRhythm != rhythm) {
        return;
      }
      boolean isNewBeat = message.kind() == Kind.BEAT && failures == 0;
      boolean goesBack = isTouring && isNewBeat && backend.nowMillis() < contactUntilMillis;
      int target = goesBack && after(inTurn) != answeredNode ? answeredNode : inTurn;
      long attempt = ++attempts;
      long sentMillis = backend.nowMillis();
      awaited = attempt;
      Consumer<Outcome> once =
          outcome -> {
            if (awaited == attempt) {
              awaited = 0;
              if (outcome == Outcome.ACKNOWLEDGED && message.kind() == Kind.BEAT) {
                history.add(id, new History.Beat(target, sentMillis, backend.nowMillis()));
                onAck(target);
              }
              onOutcome(inTurn, outcome);
            }
          };
      if (lossShare == 0 || random.nextDouble() >= lossShare) {
        Objects.requireNonNull(link).send(target, message.with(results), once);
      }
      backend.later(protocol.timeoutMillis(timing), () -> once.accept(Outcome.UNANSWERED));
    }

    private void onOutcome(int target, Outcome outcome) {
      boolean hasFailed = outcome == Outcome.UNANSWERED;
      if (target == node) {
        misses = hasFailed ? misses + 1 : 0;
        if (misses >= (protocol == Protocol.UDP ? 2 : 1)) {
          node = after(node);
          isTouring = protocol == Protocol.UDP && node != answeredNode;
          misses = 0;
        }
      }
      Runnable waiting = onIdle;
      if (waiting != null) {
        onIdle = null;
        waiting.run();
      }
      if (ofRhythm != rhythm) {
        return;
      }
      if (!hasFailed || backend.nowMillis() >= untilMillis) {
        then.accept(outcome);
      } else {
        boolean isRoundOver = ++failures % addresses == 0;
        backend.later(isRoundOver ? random.nextLong(500) : 0, () -> attempt(after(target)));
      }
    }
  }
}
