package io.phial.agent;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.OptionalInt;
import java.util.concurrent.locks.LockSupport;

/**
 * Learns how a process has ended although it is not a child. Since Linux 6.15, a descriptor from
 * pidfd_open(2) keeps the status after the parent has collected it ({@code PIDFD_INFO_EXIT} in
 * {@code linux/pidfd.h}). Used by one thread.
 */
final class ProcessExit implements AutoCloseable {
  /** Knows nothing. */
  static final ProcessExit UNKNOWN = new ProcessExit(-1);

  private static final long SYS_PIDFD_OPEN = 434;
  private static final long PIDFD_GET_INFO = 0xC040FF0BL;
  private static final long PIDFD_INFO_EXIT = 1 << 3;
  private static final int INFO_BYTES = 64;
  private static final int EXIT_CODE_OFFSET = 60;

  /** The status appears when the parent collects it, which most do at once. */
  private static final int TRIES = 10;

  private static final long PAUSE_NANOS = 10_000_000;

  private final int descriptor;

  private ProcessExit(int descriptor) {
    this.descriptor = descriptor;
  }

  /** Begins to follow a running process. */
  static ProcessExit of(long pid) {
    return new ProcessExit(Libc.call("syscall", SYS_PIDFD_OPEN, pid, 0));
  }

  /** Returns the status as wait(2) gives it, or nothing if the kernel does not tell. */
  OptionalInt status() {
    if (descriptor < 0) {
      return OptionalInt.empty();
    }
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment info = arena.allocate(INFO_BYTES, Long.BYTES);
      for (int i = 0; i < TRIES; i++) {
        info.set(JAVA_LONG, 0, PIDFD_INFO_EXIT);
        // The call may also fail while the parent collects the status.
        if (Libc.call("ioctl", descriptor, PIDFD_GET_INFO, info.address()) == 0
            && (info.get(JAVA_LONG, 0) & PIDFD_INFO_EXIT) != 0) {
          return OptionalInt.of(info.get(JAVA_INT, EXIT_CODE_OFFSET));
        }
        LockSupport.parkNanos(PAUSE_NANOS);
      }
      return OptionalInt.empty();
    }
  }

  @Override
  public void close() {
    if (descriptor >= 0) {
      Libc.call("close", descriptor, 0, 0);
    }
  }

  /** One handle serves all three functions, because each handle takes memory. */
  @SuppressWarnings("restricted") // The jar's manifest allows native access.
  private static final class Libc {
    private static final MethodHandle CALL =
        Linker.nativeLinker()
            .downcallHandle(FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG));

    static int call(String name, long first, long second, long third) {
      MemorySegment function = Linker.nativeLinker().defaultLookup().findOrThrow(name);
      try {
        return (int) CALL.invokeExact(function, first, second, third);
      } catch (Throwable e) {
        throw new IllegalStateException("cannot call " + name, e);
      }
    }
  }
}
