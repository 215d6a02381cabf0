package io.phial.node.datagram;

import io.netty.channel.EventLoop;
import io.netty.channel.IoEventLoop;
import io.netty.channel.epoll.EpollIoHandler;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.internal.ContextInternal;
import java.net.InetSocketAddress;

/**
 * One datagram socket on one event loop of Vert.x, read and written in batches. Vert.x's own
 * datagram socket reads one datagram per turn and ties the kernel's buffer to the buffer that it
 * allocates for each, which is why this is built below it. All methods belong to the event loop but
 * those that say otherwise.
 */
public interface DatagramPort {
  /**
   * Datagrams read before others have their turn on the event loop, which may take 100 ms: beats
   * must not wait for several turns behind whatever came before them.
   */
  int TURN = 1_024;

  /** Takes what arrives, on the event loop. */
  interface Receiver {
    /**
     * A datagram. While this runs, the port knows whom it {@link #answer answers}.
     *
     * @param data reused for the next one
     * @param length at {@link PortOptions#datagramBytesMax} the rest may be is missing
     */
    void onDatagram(DatagramPort port, byte[] data, int length);

    /** No more datagrams wait for now. */
    void onBatchEnd();

    /** So many were not sent: there was no room, or the kernel has no way to their address. */
    void onUnsent(int datagrams);

    /** Something went wrong that never should, here or in this receiver; the socket stays open. */
    void onError(Throwable defect);
  }

  /** True when several sockets of one port can share the load on this event loop. */
  static boolean isShareable(Context context) {
    return loopOf(context) instanceof IoEventLoop loop && loop.isIoType(EpollIoHandler.class);
  }

  /** Opens a socket, by the fastest way that this machine has. */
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

  /** The file descriptor of the open socket, or -1 when that is not known; any thread. */
  int descriptor();

  /** Who sent the datagram that is being handled. */
  InetSocketAddress sender();

  /** Answers the datagram that is being handled, at the end of the batch. */
  void answer(byte[] data);

  /** Sends a datagram of at most {@link PortOptions#datagramBytesMax} bytes. */
  void send(byte[] data, InetSocketAddress to);

  /**
   * Asks the kernel to bring datagrams to the event loops that want them, where it can. Those that
   * begin with a number other than 0 (four bytes, the highest first) go to the socket {@code
   * (number & mask) % sockets} of those that share this port, in the order in which they were
   * opened; all others go by their sender's address. Any thread.
   */
  void steer(int mask, int sockets);

  /** Closes the socket; any thread. */
  Future<Void> close();
}
