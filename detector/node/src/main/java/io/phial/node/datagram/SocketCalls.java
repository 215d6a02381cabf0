package io.phial.node.datagram;

import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Direct bindings for the two Linux system calls that transfer batches of datagrams using
 * preallocated memory. Netty's {@code recvmmsg} calls back into Java about ten times per datagram,
 * which costs more than the datagram itself.
 */
final class SocketCalls {
  /** {@code MSG_DONTWAIT}. */
  static final int DONT_WAIT = 0x40;

  /** {@code EAGAIN}: there is nothing to read, or the send buffer is full. */
  static final int AGAIN = 11;

  /** {@code EBADF}: there is no such socket. */
  static final int NOT_OPEN = 9;

  private static final Logger LOG = LoggerFactory.getLogger(SocketCalls.class);

  /** False on unsupported systems and when JNA fails to load. */
  static final boolean AVAILABLE = load();

  private SocketCalls() {}

  private static boolean load() {
    // JNA defaults to the home directory, which may be read-only or mounted noexec.
    String temporary =
        System.getProperty("io.netty.native.workdir", System.getProperty("java.io.tmpdir"));
    preset("jna.tmpdir", temporary);
    // No library is loaded by name, so keep JNA from starting a process to list them.
    preset("jna.platform.library.path", "");
    try {
      Native.register(SocketCalls.class, NativeLibrary.getProcess());
      if (Native.POINTER_SIZE == Long.BYTES && new MessageVector(1, 1).isAllowed()) {
        return true;
      }
      LOG.info("recvmmsg is unavailable, reading datagrams with Netty");
    } catch (RuntimeException | Error e) {
      LOG.info("JNA failed to load, reading datagrams with Netty: {}", e.toString());
    }
    return false;
  }

  private static void preset(String property, String value) {
    if (System.getProperty(property) == null) {
      System.setProperty(property, value);
    }
  }

  /**
   * See {@code recvmmsg(2)}. Pointers are passed as longs. Returns -1 on error; see {@link
   * #lastError}.
   */
  static native int recvmmsg(int socket, long messages, int count, int flags, long timeout);

  /** See {@code sendmmsg(2)}. */
  static native int sendmmsg(int socket, long messages, int count, int flags);

  /** {@code errno} of this thread's last call. */
  static int lastError() {
    return Native.getLastError();
  }
}
