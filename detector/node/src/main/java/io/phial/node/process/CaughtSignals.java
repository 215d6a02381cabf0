package io.phial.node.process;

import java.lang.foreign.Arena;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Catches the signals that this process gets, so that they can be passed on.
 *
 * <p>No Java code can be a signal handler, and the JDK's own handler serves neither SIGQUIT nor
 * real-time signals. So the handler is the C function sigignore(3), which takes a signal's number
 * and sets it to "ignore". That setting is the flag that the signal has arrived. Like the kernel's
 * flag for a pending signal, it counts to one.
 */
final class CaughtSignals {
  /**
   * SIGILL, SIGTRAP, SIGBUS, SIGFPE and SIGSEGV belong to the JVM, and 62 to its sockets. The C
   * library has 32 to 34. SIGKILL and SIGSTOP cannot be caught, and SIGCHLD is about the command.
   */
  private static final Set<Integer> RESERVED =
      Set.of(4, 5, 7, 8, 11, 62, 32, 33, 34, Libc.SIGKILL, Libc.SIGSTOP, Libc.SIGCHLD);

  /** SIGPIPE, SIGXCPU and SIGXFSZ: this process causes them itself, as by a closed socket. */
  private static final Set<Integer> OWN = Set.of(13, 24, 25);

  private static final int LAST = 64;
  private static final int SIG_SETMASK = 2;

  static final List<Integer> ALL = available().filter(n -> !OWN.contains(n)).boxed().toList();

  private CaughtSignals() {}

  /** Starts to catch them, also those that the caller has blocked or ignored. */
  static void start() {
    var _ = take();
    // If it is ignored, the kernel drops the command's exit status.
    Libc.call("signal", Libc.SIGCHLD, Libc.SIG_DFL);
    try (Arena arena = Arena.ofConfined()) {
      Libc.call("pthread_sigmask", SIG_SETMASK, Libc.signalSet(arena, 0), 0);
    }
  }

  /** Returns the signals that have arrived since the last call. */
  static List<Integer> take() {
    return ALL.stream().filter(CaughtSignals::rearm).toList();
  }

  /** Ignores these signals until {@link #catchAgain}, because only so does a child inherit that. */
  static void ignore(long signals) {
    among(signals).forEach(n -> Libc.call("signal", n, Libc.SIG_IGN));
  }

  static void catchAgain(long signals) {
    among(signals).filter(ALL::contains).forEach(CaughtSignals::rearm);
  }

  /** Lets a signal do to this process what it does by default. */
  static void suffer(int signal) {
    Libc.call("signal", signal, Libc.SIG_DFL);
    Libc.call("raise", signal);
  }

  private static boolean rearm(int signal) {
    long handler = Libc.function("sigignore").address();
    return Libc.callForPointer("signal", signal, handler) == Libc.SIG_IGN;
  }

  private static IntStream among(long signals) {
    return available().filter(n -> (signals >>> (n - 1) & 1) != 0);
  }

  private static IntStream available() {
    return IntStream.rangeClosed(1, LAST).filter(n -> !RESERVED.contains(n));
  }
}
