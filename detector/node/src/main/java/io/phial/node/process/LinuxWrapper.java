package io.phial.node.process;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a command with all that this process has inherited, in the caller's process group. Only its
 * process id and its parent differ from those that it would have alone.
 */
final class LinuxWrapper implements Wrapper {
  private static final int OUT = 1;
  private static final int ERR = 2;
  private static final int WUNTRACED = 2;
  private static final int WCONTINUED = 8;
  private static final int F_GETFD = 1;
  private static final int F_GETFL = 3;
  private static final int O_ACCMODE = 3;
  private static final int PR_SET_DUMPABLE = 4;

  private final Inheritance inheritance;

  LinuxWrapper(Inheritance inheritance) {
    this.inheritance = inheritance;
  }

  @Override
  public WaitStatus run(
      List<String> command, Consumer<Map<String, String>> withhold, @Nullable OutputTail tail)
      throws NotStartedException, InterruptedException {
    Map<Integer, OutputRelay> relays = tail == null ? Map.of() : openRelays();
    Map<Integer, Integer> descriptors = new HashMap<>();
    inheritance.descriptors().forEach(number -> descriptors.put(number, number));
    relays.forEach((number, relay) -> descriptors.put(number, relay.commandEnd()));
    long ignored = inheritance.ignoredSignals();
    Spawn spawn =
        new Spawn(
            inheritance.rawEnvironmentWithout(withhold),
            descriptors,
            ignored,
            inheritance.blockedSignals());

    WaitStatus status;
    CaughtSignals.start();
    try (GroupWitness witness = new GroupWitness()) {
      witness.start();
      CaughtSignals.ignore(ignored);
      int pid = spawn.start(inheritance.raw(command));
      CaughtSignals.catchAgain(ignored);
      witness.catchUp(pid);
      if (tail != null) {
        Set.copyOf(relays.values()).forEach(relay -> relay.start(tail));
      }
      releaseDescriptorsExcept(relays.keySet());
      status = await(pid, new SignalRelay(pid, witness));
    }
    for (OutputRelay relay : relays.values()) {
      relay.finish();
    }
    return status;
  }

  /** Two outputs to the same file share a relay, which keeps their order. */
  private Map<Integer, OutputRelay> openRelays() {
    Map<Integer, OutputRelay> relays = new HashMap<>();
    for (int number : List.of(OUT, ERR)) {
      if (inheritance.descriptors().contains(number)) {
        boolean isShared = relays.containsKey(OUT) && isOutputOneFile();
        relays.computeIfAbsent(number, _ -> isShared ? relays.get(OUT) : OutputRelay.to(number));
      }
    }
    return relays;
  }

  private static boolean isOutputOneFile() {
    try {
      return Files.isSameFile(
          Inheritance.DESCRIPTORS.resolve("" + OUT), Inheritance.DESCRIPTORS.resolve("" + ERR));
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * When the command closes a pipe, its other end must see that. This process still needs stderr,
   * and may read a token from a descriptor such as {@code /dev/fd/63}.
   */
  private void releaseDescriptorsExcept(Set<Integer> relayed) {
    try (Arena arena = Arena.ofConfined()) {
      int nothing = Libc.call("open", Libc.string(arena, "/dev/null"), Libc.O_RDWR);
      for (int number : inheritance.descriptors()) {
        boolean isJavas = Libc.call("fcntl", number, F_GETFD) != 0;
        boolean isInput = number > ERR && (Libc.call("fcntl", number, F_GETFL) & O_ACCMODE) == 0;
        if (number != ERR && !relayed.contains(number) && !isJavas && !isInput) {
          Libc.call("dup2", nothing, number);
        }
      }
      Libc.call("close", nothing);
    }
  }

  // The bits of the status are those of wait(2).
  private static WaitStatus await(int pid, SignalRelay signals) {
    Thread.ofPlatform().daemon().name("phial-run-signals").start(signals);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment result = arena.allocate(JAVA_INT);
      while (true) {
        if (Libc.call("waitpid", pid, result.address(), WUNTRACED | WCONTINUED) < 0) {
          if (Libc.errno() == Libc.EINTR) {
            continue;
          }
          throw new IllegalStateException("cannot wait: " + Libc.describe(Libc.errno()));
        }
        int status = result.get(JAVA_INT, 0);
        int low = status & 0x7F;
        int high = status >> 8 & 0xFF;
        if (low != 0x7F) {
          return low == 0 ? WaitStatus.exited(high) : WaitStatus.killed(low);
        }
        signals.onStop(status == 0xFFFF ? 0 : high);
      }
    } finally {
      signals.onEnd();
    }
  }

  @Override
  public int endLike(WaitStatus status) {
    if (status.signal() != 0) {
      // A core file of Java would replace that of the command.
      Libc.call("prctl", PR_SET_DUMPABLE, 0);
      CaughtSignals.suffer(status.signal());
    }
    return status.code();
  }
}
