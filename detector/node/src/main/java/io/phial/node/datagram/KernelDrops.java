package io.phial.node.datagram;

import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Counts datagrams that the kernel silently dropped because a socket's buffer was full, or their
 * checksum wrong. Linux 4.12 and later exposes the count through {@code SO_MEMINFO}.
 */
final class KernelDrops {
  private static final int SOL_SOCKET = 1;
  private static final int SO_MEMINFO = 55;

  // The offsets of SK_MEMINFO_RMEM_ALLOC, _RCVBUF and _DROPS among nine 32-bit values.
  private static final int USED_AT = 0;
  private static final int SIZE_AT = Integer.BYTES;
  private static final int DROPS_AT = 8 * Integer.BYTES;

  private static final ThreadLocal<ByteBuffer> TOLD =
      ThreadLocal.withInitial(
          () -> ByteBuffer.allocateDirect(DROPS_AT + Integer.BYTES).order(ByteOrder.nativeOrder()));

  private KernelDrops() {}

  /** Returns the drops since a socket was opened. Thread-safe. */
  static long of(int descriptor) {
    return Integer.toUnsignedLong(ask(descriptor).getInt(DROPS_AT));
  }

  /** Implements {@link DatagramPort#wasCrowded}. Thread-safe. */
  static boolean wasCrowded(int descriptor, long readBytes) {
    ByteBuffer told = ask(descriptor);
    return told.getInt(USED_AT) + readBytes >= told.getInt(SIZE_AT) / 4;
  }

  private static ByteBuffer ask(int descriptor) {
    ByteBuffer told = TOLD.get().clear().putInt(DROPS_AT, 0);
    try {
      new Socket(descriptor).getRawOpt(SOL_SOCKET, SO_MEMINFO, told);
    } catch (IOException e) {
      // The socket was just closed or the system lacks this option. Report 0.
    }
    return told;
  }
}
