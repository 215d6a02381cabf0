package io.phial.node.process;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Copies one output of the command to where it would have gone, and to the tail. The command writes
 * to a terminal if the target is one, and otherwise to a pipe.
 */
final class OutputRelay {
  private static final int TIOCGWINSZ = 0x5413;
  private static final int TIOCSWINSZ = 0x5414;
  private static final int TIOCGPTPEER = 0x5441;
  private static final int TERMIOS_BYTES = 256;
  private static final int OUTPUT_FLAGS_AT = 4;
  private static final int POLLIN = 1;
  private static final int POLLOUT = 4;
  private static final int TICK_MILLIS = 50;
  private static final int CHUNK_BYTES = 65_536;

  /** What a pipe can hold. Whatever follows it is from a process that the command has left. */
  private static final int REST_BYTES_MAX = 1 << 20;

  private final int source;
  private final int commandEnd;
  private final int target;
  private final boolean isTerminal;
  private @Nullable Thread copier;
  private volatile boolean hasCommandEnded;

  private OutputRelay(int source, int commandEnd, int target, boolean isTerminal) {
    this.source = source;
    this.commandEnd = commandEnd;
    this.target = target;
    this.isTerminal = isTerminal;
  }

  /** Returns null if this process has no descriptors left. */
  static @Nullable OutputRelay to(int target) {
    try (Arena arena = Arena.ofConfined()) {
      OutputRelay terminal = Libc.call("isatty", target) == 1 ? terminal(target, arena) : null;
      MemorySegment ends = arena.allocate(JAVA_INT, 2);
      if (terminal != null || Libc.call("pipe2", ends.address(), Libc.O_CLOEXEC) != 0) {
        return terminal;
      }
      return new OutputRelay(
          ends.getAtIndex(JAVA_INT, 0), ends.getAtIndex(JAVA_INT, 1), target, false);
    }
  }

  private static @Nullable OutputRelay terminal(int target, Arena arena) {
    int flags = Libc.O_RDWR | Libc.O_NOCTTY | Libc.O_CLOEXEC;
    int source = Libc.call("posix_openpt", flags);
    Libc.call("unlockpt", source);
    int commandEnd = Libc.call("ioctl", source, TIOCGPTPEER, flags);
    if (commandEnd < 0) {
      Libc.call("close", source);
      return null;
    }
    // The real terminal turns line feeds into CR LF. This one must not do it too.
    MemorySegment settings = arena.allocate(TERMIOS_BYTES, Long.BYTES);
    Libc.call("tcgetattr", target, settings.address());
    settings.set(JAVA_INT, OUTPUT_FLAGS_AT, 0);
    Libc.call("tcsetattr", commandEnd, 0, settings.address());
    OutputRelay relay = new OutputRelay(source, commandEnd, target, true);
    relay.copyWindowSize(settings);
    return relay;
  }

  /** Returns the descriptor that the command writes to. */
  int commandEnd() {
    return commandEnd;
  }

  /** Call once the command has its copy of {@link #commandEnd}. */
  void start(OutputTail tail) {
    Libc.call("close", commandEnd);
    copier = Thread.ofPlatform().daemon().name("phial-run-output").start(() -> copy(tail));
  }

  /** Waits until all that the command wrote is passed on. */
  void finish() throws InterruptedException {
    hasCommandEnded = true;
    if (copier != null) {
      copier.join();
    }
  }

  private void copy(OutputTail tail) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment chunk = arena.allocate(CHUNK_BYTES, Long.BYTES);
      MemorySegment scratch = arena.allocate(Long.BYTES, Long.BYTES);
      for (long restBytes = 0; ; ) {
        boolean isRest = hasCommandEnded;
        boolean isReadable = poll(scratch, source, POLLIN, isRest ? 0 : TICK_MILLIS);
        copyWindowSize(scratch);
        if (isRest && (!isReadable || restBytes > REST_BYTES_MAX)) {
          leaveToCat();
          return;
        } else if (isReadable) {
          int count = Libc.call("read", source, chunk.address(), CHUNK_BYTES);
          if (count <= 0 || !pass(chunk.asSlice(0, count), scratch, tail)) {
            return;
          }
          restBytes += isRest ? count : 0;
        }
      }
    } finally {
      // If nobody reads the target any more, this tells the command, as the target would have.
      Libc.call("close", source);
    }
  }

  private boolean pass(MemorySegment bytes, MemorySegment scratch, OutputTail tail) {
    tail.append(bytes.toArray(JAVA_BYTE));
    for (long done = 0; done < bytes.byteSize(); ) {
      int count = Libc.call("write", target, bytes.address() + done, bytes.byteSize() - done);
      int errno = Libc.errno();
      if (count >= 0) {
        done += count;
      } else if (errno == Libc.EAGAIN || errno == Libc.EINTR) {
        poll(scratch, target, POLLOUT, TICK_MILLIS);
      } else {
        if (errno != Libc.EPIPE) {
          tail.fail(Libc.describe(errno));
        }
        return false;
      }
    }
    return true;
  }

  /** A process that the command has left running must not lose its output when this one ends. */
  private void leaveToCat() {
    try {
      var _ = new Spawn(List.of(), Map.of(0, source, 1, target), 0, 0).start(List.of("/bin/cat"));
    } catch (NotStartedException e) {
      // That process gets SIGPIPE then.
    }
  }

  private void copyWindowSize(MemorySegment scratch) {
    if (isTerminal && Libc.call("ioctl", target, TIOCGWINSZ, scratch.address()) == 0) {
      Libc.call("ioctl", source, TIOCSWINSZ, scratch.address());
    }
  }

  private static boolean poll(MemorySegment request, int descriptor, int event, int millis) {
    request.setAtIndex(JAVA_INT, 0, descriptor);
    request.setAtIndex(JAVA_INT, 1, event);
    return Libc.call("poll", request.address(), 1, millis) > 0;
  }
}
