package io.phial.node.ingress;

import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.util.concurrent.FastThreadLocal;

/**
 * Reads up to one kilobyte at a time. Beats are short, so adaptive buffer sizing would cost more
 * memory than it saves.
 *
 * <p>Netty needs the handle's state only during a read, and an event loop reads one connection at a
 * time. All connections of a loop therefore share one handle, which saves 72 bytes each.
 */
final class FixedReadBufferAllocator implements RecvByteBufAllocator {
  static final FixedReadBufferAllocator INSTANCE = new FixedReadBufferAllocator();

  private static final int BYTES = 1_024;

  private final FastThreadLocal<ExtendedHandle> ofLoop =
      new FastThreadLocal<>() {
        @Override
        protected ExtendedHandle initialValue() {
          return (ExtendedHandle) new FixedRecvByteBufAllocator(BYTES).newHandle();
        }
      };

  private FixedReadBufferAllocator() {}

  /** Called by a connection's event loop before its first read. */
  @Override
  public ExtendedHandle newHandle() {
    return ofLoop.get();
  }
}
