package io.phial.agent;

import io.phial.agent.WatchResult.State;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports watch results to the cluster: beats and the result of each check while the program runs,
 * a goodbye on a clean exit, and GONE on any other exit. The sender decides when failed checks are
 * a failure. {@link FailedCheckReporter} reports on a program that does not run.
 *
 * <p>An exit is clean if the program ({@link #leave}) or its supervisor ({@link #ending}) announced
 * it, or if the supervisor does so shortly afterwards, as the kubelet does when a Job ends. It is
 * never clean if the exit status shows a failure, unless the pod is being deleted. Call {@link
 * #look} and {@link #glance} from one thread; the other methods are thread-safe. They may block
 * while a final message is sent, but never wait for a check.
 */
final class LivenessReporter {
  /** The state of the program. */
  enum Phase {
    /** The program has not been seen yet. */
    WAITING,
    /** The program is alive and the agent sends beats. */
    BEATING,
    /** The program has failed its latest check. */
    FAILING,
    /** The program has stopped pushing beats. */
    SILENT,
    /** The agent has reported the program as gone. */
    GONE,
    /** The program exited after an announcement, or with its pod. */
    LEFT
  }

  private static final String ENDED_WITH_POD = "ended with its pod, exit code unknown";

  private final List<ProgramWatch> watches;
  private final @Nullable PushedBeatWatch push;
  private final LongFunction<HeartbeatSender> senders;
  private final Log log;
  private final String firstPayload;
  private final long exitWaitNanos;
  private final LongSupplier clock;
  private volatile @Nullable HeartbeatSender sender;
  private volatile Phase phase = Phase.WAITING;
  private volatile boolean leaving;
  private volatile boolean ending;
  private volatile BooleanSupplier isPodEnding = () -> false;
  private volatile Consumer<WatchResult> onCheck = seen -> {};
  private volatile boolean isBeatingApart;
  private volatile boolean isFailureWaiting;
  private long birth;
  private volatile String detail = "not checked yet";
  private volatile long incarnations;
  private boolean stopped;
  // An unannounced exit that is not reported yet, because the pod may be ending.
  private volatile @Nullable WatchResult exit;
  private long exitNanos;

  /**
   * Creates the reporter without sending anything.
   *
   * @param watches all must see the program alive; one that sees it gone is enough
   * @param push the push watch in {@code watches}, or null
   * @param senders creates a sender for each start of the program, given the start count
   * @param firstPayload sent with the first beat of each incarnation
   * @param exitWaitNanos how long an unannounced exit waits for {@link #ending}
   * @param clock monotonic, in nanoseconds
   */
  LivenessReporter(
      List<ProgramWatch> watches,
      @Nullable PushedBeatWatch push,
      LongFunction<HeartbeatSender> senders,
      Log log,
      String firstPayload,
      long exitWaitNanos,
      LongSupplier clock) {
    this.watches = List.copyOf(watches);
    this.push = push;
    this.senders = senders;
    this.log = log;
    this.firstPayload = firstPayload;
    this.exitWaitNanos = exitWaitNanos;
    this.clock = clock;
  }

  /**
   * A snapshot of the reporter's state.
   *
   * @param phase the state of the program
   * @param detail the latest observation
   * @param leaving whether an exit was announced
   * @param incarnations the number of starts observed
   * @param sender the current sender; null between incarnations
   */
  record Status(
      Phase phase,
      String detail,
      boolean leaving,
      long incarnations,
      @Nullable HeartbeatSender sender) {}

  /** Takes no lock, so that health probes do not wait for a final message. */
  Status now() {
    return new Status(
        phase, detail, leaving || ending || isPodEnding.getAsBoolean(), incarnations, sender);
  }

  /**
   * Says how to find out that the pod is ending. Its program is then LEFT at once, although it may
   * drain for minutes: no peer may pick it, and it counts for no minimum.
   */
  void podEndsWhen(BooleanSupplier condition) {
    isPodEnding = condition;
  }

  /**
   * Lets an exit with a failing status wait for the pod's end too. The deletion of a pod may kill
   * its program before the agent learns of it.
   */
  void letFailuresWait() {
    isFailureWaiting = true;
  }

  /** Names who else gets the result of each full check. It must not block. */
  void alsoTell(Consumer<WatchResult> listener) {
    onCheck = listener;
  }

  /** Says that another thread calls {@link #beat}, because a check may outlast the interval. */
  void beatApart() {
    isBeatingApart = true;
  }

  /** Runs a full check. Call once per interval. */
  void look() {
    if (!isBeatingApart) {
      beat();
    }
    // Check without the lock, so a hung program does not block API calls.
    WatchResult seen = ProgramWatch.lookAtAll(watches);
    onCheck.accept(seen);
    take(seen, seen.birth());
  }

  /** A beat only shows that the agent is there, so it does not wait for a slow check. */
  synchronized void beat() {
    HeartbeatSender open = sender;
    if (open != null && push == null) {
      open.beat("");
    }
  }

  /** Runs the quick checks for an exit. Call frequently. */
  void glance() {
    for (ProgramWatch watch : watches) {
      WatchResult seen = watch.glance();
      if (seen.is(State.GONE) || seen.is(State.CRASHED)) {
        take(seen, 0);
      }
    }
    settleExit(false);
  }

  /** The program pushed a beat. */
  synchronized void push(String payload) {
    if (push == null || stopped) {
      throw new IllegalStateException(
          stopped
              ? "the agent is stopping"
              : "cannot push heartbeats: the agent watches the program itself");
    }
    push.onPush();
    if (!isPodEnding.getAsBoolean()) {
      alive(WatchResult.alive("heartbeat pushed", 0), 0, payload);
    }
  }

  private synchronized void take(WatchResult seen, long seenBirth) {
    if (stopped) {
      return;
    }
    if (seen.is(State.CRASHED) && sender != null) {
      exitNanos = exit == null ? clock.getAsLong() : exitNanos;
      exit = seen;
      settleExit(false);
      return;
    }
    settleExit((seenBirth != 0 && seenBirth != birth) || seen.is(State.ALIVE));
    if (isPodEnding.getAsBoolean()) {
      leaveWithPod();
      return;
    } else if (exit != null) {
      return;
    }
    switch (seen.state()) {
      case ALIVE -> {
        if (push == null) {
          alive(seen, seenBirth, "");
        }
      }
      case SILENT, ABSENT -> silent(seen);
      case GONE, CRASHED -> gone(seen);
    }
  }

  private synchronized void alive(WatchResult seen, long seenBirth, String payload) {
    boolean another = sender == null;
    // A successor continues the incarnation, but not its predecessor's announcements.
    if (another || (seenBirth != 0 && birth != 0 && seenBirth != birth)) {
      incarnations++;
      leaving = false;
      ending = false;
    }
    if (another) {
      sender = senders.apply(incarnations);
    }
    birth = seenBirth;
    move(Phase.BEATING, seen);
    HeartbeatSender open = sender;
    if (open != null && (another || push != null)) {
      open.beat(another && payload.isEmpty() ? firstPayload : payload);
    }
    if (open != null && push == null) {
      open.checked("");
    }
  }

  private void silent(WatchResult seen) {
    HeartbeatSender open = sender;
    if (open == null) {
      move(phase, seen);
    } else if (push == null && !leaving) {
      open.checked(seen.detail());
      move(Phase.FAILING, seen);
    } else if (ending || push == null) {
      // A program that has announced its exit may answer 503 while it drains. In push mode,
      // silence is the only sign of an exit.
      end(true, seen.detail());
      move(Phase.LEFT, seen);
    } else {
      move(Phase.SILENT, seen);
    }
  }

  private void gone(WatchResult seen) {
    if (sender == null) {
      move(phase, seen);
      return;
    }
    if (leaving || ending) {
      end(true, seen.detail());
      move(Phase.LEFT, seen);
    } else {
      exit = seen;
      exitNanos = clock.getAsLong();
      detail = seen.detail();
      settleExit(false);
    }
  }

  /** Reports a waiting exit once it is clear whether the pod ends too. */
  private synchronized void settleExit(boolean restarted) {
    WatchResult seen = exit;
    HeartbeatSender open = sender;
    if (seen == null || open == null) {
      return;
    }
    boolean isFailure = seen.is(State.CRASHED) && !isFailureWaiting;
    if (!isFailure && leaveWithPod()) {
      return;
    }
    if (isFailure || restarted || clock.getAsLong() - exitNanos >= exitWaitNanos) {
      exit = null;
      end(false, seen.detail());
      move(Phase.GONE, seen);
    } else if (ending && !seen.is(State.CRASHED)) {
      endWithPod(open);
    }
  }

  /** Reports LEFT if the pod is ending, and returns whether it did. */
  private boolean leaveWithPod() {
    HeartbeatSender open = sender;
    if (open == null || !isPodEnding.getAsBoolean()) {
      return false;
    }
    endWithPod(open);
    return true;
  }

  private void endWithPod(HeartbeatSender open) {
    exit = null;
    sender = null;
    open.left(ENDED_WITH_POD);
    move(Phase.LEFT, WatchResult.gone(ENDED_WITH_POD));
  }

  private void end(boolean inOrder, String how) {
    HeartbeatSender open = sender;
    sender = null;
    if (open == null) {
      return;
    }
    if (inOrder) {
      open.left("");
    } else {
      open.gone(how);
    }
  }

  private void move(Phase to, WatchResult seen) {
    boolean isNews = !detail.equals(seen.detail());
    detail = seen.detail();
    if (phase != to) {
      log.line("app", "from", phase, "to", to, "reason", detail);
      phase = to;
    } else if (isNews && to != Phase.BEATING && to != Phase.LEFT) {
      log.line("check failed", "phase", phase, "reason", detail);
    }
  }

  /**
   * Records that the program announced its own exit. In push mode it becomes LEFT immediately,
   * because the agent cannot observe the exit.
   */
  synchronized void leave() {
    leaving = true;
    log.line("leave announced", "phase", phase);
    if (push != null && sender != null) {
      end(true, "the program announced its exit");
      move(Phase.LEFT, WatchResult.gone("the program announced its exit"));
    }
  }

  /**
   * Records that a supervisor is about to stop the program or the agent. Beats continue, and any
   * later exit counts as clean.
   */
  synchronized void ending() {
    ending = true;
    log.line("end announced", "phase", phase);
    settleExit(false);
  }

  /** True while an exit is not reported yet. A {@link #glance} after the wait reports it. */
  boolean isExitWaiting() {
    return exit != null;
  }

  /** True while the agent can observe the program's exit. */
  synchronized boolean isWatching() {
    return push == null && sender != null;
  }

  /**
   * Stops reporting. If the program is still healthy, the cluster waits for the next agent to take
   * over. In push mode the program's state is unknown, so it is LEFT until its next push.
   */
  synchronized void stop() {
    stopped = true;
    HeartbeatSender open = sender;
    if (open == null || leaveWithPod()) {
      return;
    }
    if (push != null || leaving) {
      end(true, "the agent is stopping");
      move(Phase.LEFT, WatchResult.gone("the agent was stopped"));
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
