package io.phial.agent;

import io.phial.agent.WatchResult.State;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Turns what the watches see into what the cluster is told: beats while the program lives, nothing
 * while it is silent, LEFT when it ends in order and DEAD evidence when it is gone otherwise.
 *
 * <p>A program ends in order when that was announced before ({@link #leave}): by itself, or by the
 * supervisor that stops the pod. Looks and glances come from one thread, everything else from any;
 * calls may wait while a last word is said, never for a look.
 */
final class LivenessReporter {
  /** How the program stands. */
  enum Phase {
    /** Not seen yet, or not again. */
    WAITING,
    /** It lives and we beat for it. */
    BEATING,
    /** It is silent, and so are we. */
    SILENT,
    /** It was told to be gone. */
    GONE,
    /** It left in order. */
    LEFT
  }

  private final List<ProgramWatch> watches;
  private final @Nullable PushWatch push;
  private final LongFunction<HeartbeatSender> senders;
  private final Log log;
  private final String firstPayload;
  private @Nullable HeartbeatSender sender;
  private Phase phase = Phase.WAITING;
  private boolean leaving;
  private boolean ending;
  private long birth;
  private String detail = "";
  private long lives;
  private boolean stopped;

  /**
   * Creates it; says nothing yet.
   *
   * @param watches all must see the program alive; one that sees it gone is enough
   * @param push among the watches, or null
   * @param senders opens a mouth for a life, whose number grows
   * @param firstPayload said with the first beat of each life
   */
  LivenessReporter(
      List<ProgramWatch> watches,
      @Nullable PushWatch push,
      LongFunction<HeartbeatSender> senders,
      Log log,
      String firstPayload) {
    this.watches = List.copyOf(watches);
    this.push = push;
    this.senders = senders;
    this.log = log;
    this.firstPayload = firstPayload;
  }

  /**
   * What is known now.
   *
   * @param phase how the program stands
   * @param detail what was seen last
   * @param leaving whether its end was announced
   * @param lives how often it was seen to start
   * @param sender how the agent stands with the cluster; null while nothing was said
   */
  record Now(
      Phase phase, String detail, boolean leaving, long lives, @Nullable HeartbeatSender sender) {}

  synchronized Now now() {
    return new Now(phase, detail, leaving || ending, lives, sender);
  }

  /** A full look at the program; call once an interval. */
  void look() {
    // A program that hangs keeps the look waiting, but nobody who asks or says something here.
    WatchResult worst = null;
    long seenBirth = 0;
    for (ProgramWatch watch : watches) {
      WatchResult seen = watch.look();
      seenBirth = Math.max(seenBirth, seen.birth());
      if (worst == null || rank(seen.state()) > rank(worst.state())) {
        worst = seen;
      }
    }
    if (worst != null) {
      take(worst, seenBirth, push == null);
    }
  }

  /** A glance at what can be seen at once; call often. */
  void glance() {
    for (ProgramWatch watch : watches) {
      WatchResult seen = watch.glance();
      if (seen.is(State.GONE)) {
        take(seen, 0, false);
      }
    }
  }

  /** The program pushed a beat. */
  synchronized void push(String payload) {
    if (push == null || stopped) {
      throw new IllegalStateException(
          stopped ? "the agent stops" : "beats are not pushed here: the agent watches by itself");
    }
    push.onPush();
    alive(WatchResult.alive("beat pushed", 0), 0, payload);
  }

  private static int rank(State state) {
    return switch (state) {
      case ALIVE -> 0;
      case SILENT -> 1;
      case ABSENT -> 2;
      case GONE -> 3;
    };
  }

  private synchronized void take(WatchResult seen, long seenBirth, boolean beats) {
    if (stopped) {
      return;
    }
    switch (seen.state()) {
      case ALIVE -> {
        if (beats) {
          alive(seen, seenBirth, "");
        }
      }
      case SILENT, ABSENT -> silent(seen);
      case GONE -> gone(seen);
    }
  }

  private void alive(WatchResult seen, long seenBirth, String payload) {
    boolean another = sender == null || (seenBirth != 0 && birth != 0 && seenBirth != birth);
    if (another) {
      end(leaving || ending, "another process of this name runs");
      lives++;
      leaving = false;
      ending = false;
      sender = senders.apply(lives);
    }
    birth = seenBirth;
    move(Phase.BEATING, seen);
    HeartbeatSender open = sender;
    if (open != null) {
      open.beat(another && payload.isEmpty() ? firstPayload : payload);
    }
  }

  private void silent(WatchResult seen) {
    if (sender != null && push != null && ending) {
      // Nothing else tells that a program which pushes its beats is gone.
      end(true, seen.detail());
      move(Phase.LEFT, seen);
    } else if (sender != null) {
      move(Phase.SILENT, seen);
    } else {
      detail = seen.detail();
    }
  }

  private void gone(WatchResult seen) {
    if (sender == null) {
      detail = seen.detail();
      return;
    }
    boolean inOrder = leaving || ending;
    end(inOrder, seen.detail());
    move(inOrder ? Phase.LEFT : Phase.GONE, seen);
  }

  private void end(boolean inOrder, String how) {
    HeartbeatSender open = sender;
    sender = null;
    if (open == null) {
      return;
    }
    if (inOrder) {
      open.left();
    } else {
      open.gone(how);
    }
  }

  private void move(Phase to, WatchResult seen) {
    detail = seen.detail();
    if (phase != to) {
      log.line("app", "from", phase, "to", to, "reason", detail);
      phase = to;
    }
  }

  /**
   * The program says that it ends now: when that is seen, it is in order. One that pushes its beats
   * has left at once, because nothing else tells when it is gone.
   */
  synchronized void leave() {
    leaving = true;
    log.line("leave announced", "phase", phase);
    if (push != null && sender != null) {
      end(true, "it said so");
      move(Phase.LEFT, WatchResult.gone("it said that it leaves"));
    }
  }

  /**
   * Who runs the program, or this agent, is about to end it: an end that is seen from now on is in
   * order. The program may live on for a while, and its beats count until then.
   */
  synchronized void ending() {
    ending = true;
    log.line("end announced", "phase", phase);
  }

  /** True while the end of the program, if it comes, will be seen. */
  synchronized boolean isWatching() {
    return push == null && sender != null;
  }

  /**
   * The agent stops; nothing is said after that. A program that is seen to outlive it has not left,
   * and the next agent goes on beating for it: the cluster waits for that, unless the program was
   * silent already. Of one that pushed its beats nobody can tell: it has left until it pushes
   * again.
   */
  synchronized void stop() {
    stopped = true;
    HeartbeatSender open = sender;
    if (open == null) {
      return;
    }
    if (push != null || leaving) {
      end(true, "the agent stops");
      move(Phase.LEFT, WatchResult.gone("the agent was told to stop"));
      return;
    }
    sender = null;
    if (phase == Phase.BEATING) {
      open.handedOver();
    } else {
      open.abandoned();
    }
  }
}
