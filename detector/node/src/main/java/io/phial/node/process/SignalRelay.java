package io.phial.node.process;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Gives the command each signal that was meant for it and that it has not got, and lets this
 * process stop with it, so that Ctrl-Z returns to the shell.
 */
final class SignalRelay implements Runnable {
  private static final long TICK_MILLIS = 50;

  private final int pid;
  private final GroupWitness witness;
  private final AtomicInteger stoppedBy = new AtomicInteger();
  private volatile boolean hasEnded;
  private boolean isSuspending;

  SignalRelay(int pid, GroupWitness witness) {
    this.pid = pid;
    this.witness = witness;
  }

  /** Takes the signal that has stopped the command, or 0 once it runs again. */
  void onStop(int signal) {
    stoppedBy.set(signal);
  }

  /** After this, the pid may be another process's. */
  void onEnd() {
    hasEnded = true;
  }

  @Override
  public void run() {
    try {
      List<Integer> caught = List.of();
      while (!hasEnded) {
        // Each signal waits for one tick, because systemd signals the rest of a unit afterwards.
        Thread.sleep(TICK_MILLIS);
        if (!caught.isEmpty()) {
          witness.catchUp(pid);
          caught.forEach(this::forward);
        }
        caught = CaughtSignals.take();
        if (caught.isEmpty()) {
          stopWithCommand();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void forward(int signal) {
    isSuspending = signal == Libc.SIGTSTP || (isSuspending && signal != Libc.SIGCONT);
    // Alone, the command would lead the caller's group, and could not have left it.
    boolean hasIt =
        witness.takeSighting(signal) && Libc.call("getpgid", pid) == Libc.call("getpgid", 0);
    if (!hasIt && !hasEnded) {
      Libc.call("kill", pid, signal);
    }
  }

  // Whoever sends SIGSTOP to the command alone will also continue it alone.
  private void stopWithCommand() {
    int signal = stoppedBy.get();
    if (signal != 0
        && (signal != Libc.SIGSTOP || isSuspending)
        && stoppedBy.compareAndSet(signal, 0)) {
      CaughtSignals.suffer(signal);
    }
  }
}
