package io.phial.node.process;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout.PathElement;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Calls the C library of Linux on x86-64 and AArch64. Thread-safe.
 *
 * <p>Both pass integers and pointers in the same registers, and a function ignores those that it
 * does not need. So one signature serves all calls. Linking one for each would delay the command.
 */
@SuppressWarnings("restricted") // The jar's manifest enables native access.
final class Libc {
  static final int SIGKILL = 9;
  static final int SIGCHLD = 17;
  static final int SIGCONT = 18;
  static final int SIGSTOP = 19;
  static final int SIGTSTP = 20;
  static final long SIG_DFL = 0;
  static final long SIG_IGN = 1;

  static final int ENOENT = 2;
  static final int EINTR = 4;
  static final int ENOEXEC = 8;
  static final int EAGAIN = 11;
  static final int EPIPE = 32;

  static final int O_RDWR = 2;
  static final int O_NOCTTY = 0x100;
  static final int O_CLOEXEC = 0x80000;

  private static final int ARGUMENTS_MAX = 6;
  private static final int SIGSET_BYTES = 128;
  private static final Map<String, MemorySegment> FUNCTIONS = new ConcurrentHashMap<>();
  private static final long ERRNO =
      Linker.Option.captureStateLayout().byteOffset(PathElement.groupElement("errno"));
  private static final ThreadLocal<MemorySegment> STATE =
      ThreadLocal.withInitial(() -> Arena.ofAuto().allocate(Linker.Option.captureStateLayout()));
  private static final MethodHandle CALL =
      Linker.nativeLinker()
          .downcallHandle(
              FunctionDescriptor.of(
                  JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
              Linker.Option.captureCallState("errno"));

  private Libc() {}

  /** Calls a function whose result fits an {@code int}. */
  static int call(String name, long... arguments) {
    return (int) callForPointer(name, arguments);
  }

  static long callForPointer(String name, long... arguments) {
    long[] a = Arrays.copyOf(arguments, ARGUMENTS_MAX);
    try {
      return (long)
          CALL.invokeExact(function(name), STATE.get(), a[0], a[1], a[2], a[3], a[4], a[5]);
    } catch (Throwable e) {
      throw new IllegalStateException("cannot call " + name, e);
    }
  }

  static MemorySegment function(String name) {
    return FUNCTIONS.computeIfAbsent(name, Linker.nativeLinker().defaultLookup()::findOrThrow);
  }

  /** Returns the error of this thread's last call. */
  static int errno() {
    return STATE.get().get(JAVA_INT, ERRNO);
  }

  static String describe(int errno) {
    return MemorySegment.ofAddress(callForPointer("strerror", errno))
        .reinterpret(Long.MAX_VALUE)
        .getString(0);
  }

  /** Returns the address of a C string that has one byte for each character. */
  static long string(Arena arena, String bytes) {
    return arena.allocateFrom(bytes, StandardCharsets.ISO_8859_1).address();
  }

  /** Returns the address of a {@code sigset_t}. Bit 0 stands for signal 1. */
  static long signalSet(Arena arena, long bits) {
    MemorySegment set = arena.allocate(SIGSET_BYTES, Long.BYTES);
    set.set(JAVA_LONG, 0, bits);
    return set.address();
  }
}
