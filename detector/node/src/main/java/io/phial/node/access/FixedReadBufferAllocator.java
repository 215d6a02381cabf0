package io.phial.node.access;

import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.util.concurrent.FastThreadLocal;

/**
 * How connections are read: up to a kilobyte at a time. Beats are short, and to learn how much each
 * client sends would take more memory than it saves.
 *
 * <p>What Netty notes during a read means nothing after it, and an event loop reads one connection
 * at a time. So all of a loop share one place for these notes, which saves 72 bytes for each.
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
