package io.phial.node.datagram;

import io.netty.channel.EventLoop;
import io.netty.channel.IoEventLoop;
import io.netty.channel.epoll.EpollIoHandler;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.internal.ContextInternal;
import java.net.InetSocketAddress;

/**
 * A datagram socket that reads and writes in batches on one Vert.x event loop. Vert.x's own socket
 * reads one datagram per loop iteration and ties the kernel buffer size to the per-datagram buffer
 * size, so this one bypasses it. Call methods on the event loop unless noted otherwise.
 */
public interface DatagramPort {
  /** Callbacks for the socket, run on the event loop. */
  interface Receiver {
    /**
     * Handles a datagram. During this call, {@link #answer} replies to its sender.
     *
     * @param data a buffer that is reused for the next datagram
     * @param length if equal to {@link PortOptions#datagramBytesMax}, the datagram may be truncated
     */
    void onDatagram(DatagramPort port, byte[] data, int length);

    /** Called at the end of a batch. */
    void onBatchEnd();

    /**
     * Reports datagrams dropped because the send buffer was full or the address was unreachable.
     */
    void onUnsent(int datagrams);

    /** Reports an unexpected error in the port or this receiver. The socket stays open. */
    void onError(Throwable defect);
  }

  /** Returns true if this event loop's transport lets several sockets share a port. */
  static boolean isShareable(Context context) {
    return loopOf(context) instanceof IoEventLoop loop && loop.isIoType(EpollIoHandler.class);
  }

  /** Opens a socket with the fastest available implementation. */
  static Future<DatagramPort> open(Context context, PortOptions options, Receiver receiver) {
    EventLoop loop = loopOf(context);
    return isShareable(context) && SocketCalls.AVAILABLE
        ? NativeDatagramPort.open((IoEventLoop) loop, options, receiver)
        : NettyDatagramPort.open(loop, isShareable(context), options, receiver);
  }

  private static EventLoop loopOf(Context context) {
    return ((ContextInternal) context).nettyEventLoop();
  }

  /** The port in use. */
  int port();

  /** Returns how many datagrams were corrupt or found no room, or 0 if unknown. Thread-safe. */
  long drops();

  /**
   * Returns whether the socket may have been full before datagrams that took this much of its
   * buffer were read.
   */
  boolean wasCrowded(long readBytes);

  /** Returns the sender of the current datagram. */
  InetSocketAddress sender();

  /** Queues a reply to the current datagram. It is sent by the end of the batch. */
  void answer(byte[] data);

  /** Sends a datagram of at most {@link PortOptions#datagramBytesMax} bytes. */
  void send(byte[] data, InetSocketAddress to);

  /**
   * Asks the kernel, if supported, to steer datagrams among the sockets that share this port. A
   * datagram that starts with a non-zero 32-bit big-endian number goes to socket {@code (number &
   * mask) % sockets}, counted in opening order. Other datagrams are distributed by sender address.
   * Thread-safe.
   */
  void steer(int mask, int sockets);

  /** Closes the socket. Thread-safe. */
  Future<Void> close();
}
