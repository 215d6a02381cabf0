package io.phial.node.datagram;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemoryLayout.PathElement;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Direct bindings for the two Linux system calls that transfer batches of datagrams using
 * preallocated memory. Netty's {@code recvmmsg} calls back into Java about ten times per datagram,
 * which costs more than the datagram itself. Neither call waits. Not thread-safe.
 */
final class SocketCalls {
  /** {@code -EAGAIN}: there is nothing to read, or the send buffer is full. */
  static final int AGAIN = -11;

  /** {@code -EBADF}: there is no such socket. */
  private static final int NOT_OPEN = -9;

  /** {@code MSG_DONTWAIT}. */
  private static final int DONT_WAIT = 0x40;

  private static final int NO_SOCKET = -1;
  private static final long NULL = 0;
  private static final Logger LOG = LoggerFactory.getLogger(SocketCalls.class);

  /** False on unsupported systems, and if the JVM or a sandbox forbids the calls. */
  static final boolean AVAILABLE = load();

  private final MemorySegment callState =
      Arena.ofAuto().allocate(Linker.Option.captureStateLayout());

  /** A class of its own, so that {@link #load} can catch a failure to link. */
  private static final class Libc {
    static final MethodHandle RECVMMSG =
        link("recvmmsg", JAVA_INT, JAVA_LONG, JAVA_INT, JAVA_INT, JAVA_LONG);
    static final MethodHandle SENDMMSG = link("sendmmsg", JAVA_INT, JAVA_LONG, JAVA_INT, JAVA_INT);
    static final long ERRNO_AT =
        Linker.Option.captureStateLayout().byteOffset(PathElement.groupElement("errno"));

    @SuppressWarnings("restricted") // The jar's manifest enables native access.
    private static MethodHandle link(String name, MemoryLayout... arguments) {
      Linker linker = Linker.nativeLinker();
      return linker.downcallHandle(
          linker.defaultLookup().findOrThrow(name),
          FunctionDescriptor.of(JAVA_INT, arguments),
          Linker.Option.captureCallState("errno"));
    }
  }

  private static boolean load() {
    try {
      if (ValueLayout.ADDRESS.byteSize() == Long.BYTES && new SocketCalls().areAllowed()) {
        return true;
      }
      LOG.info("recvmmsg is unavailable, reading datagrams with Netty");
    } catch (RuntimeException | LinkageError e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      LOG.info("recvmmsg is unavailable, reading datagrams with Netty: {}", cause.toString());
    }
    return false;
  }

  /** A sandbox may block the calls, and a port would then receive nothing. */
  private boolean areAllowed() {
    return receive(NO_SOCKET, NULL, 1) == NOT_OPEN && send(NO_SOCKET, NULL, 1) == NOT_OPEN;
  }

  /**
   * Calls {@code recvmmsg(2)}.
   *
   * @param messages the address of {@code count} headers
   * @return the number of datagrams, or the negated {@code errno}
   */
  int receive(int socket, long messages, int count) {
    try {
      return orError(
          (int) Libc.RECVMMSG.invokeExact(callState, socket, messages, count, DONT_WAIT, NULL));
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new AssertionError("recvmmsg threw a checked exception", e);
    }
  }

  /** Calls {@code sendmmsg(2)}, with the arguments and the result of {@link #receive}. */
  int send(int socket, long messages, int count) {
    try {
      return orError(
          (int) Libc.SENDMMSG.invokeExact(callState, socket, messages, count, DONT_WAIT));
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new AssertionError("sendmmsg threw a checked exception", e);
    }
  }

  private int orError(int result) {
    return result >= 0 ? result : -callState.get(JAVA_INT, Libc.ERRNO_AT);
  }
}
