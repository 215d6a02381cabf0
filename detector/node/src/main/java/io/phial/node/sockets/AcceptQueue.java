package io.phial.node.sockets;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.epoll.EpollSocketChannel;
import io.phial.common.Nanos;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/**
 * Gives a port's event loop new connections only as fast as it takes them, and the newest first. In
 * their order, a node that is behind would serve only clients that have given up already (Maurer,
 * "Fail at Scale", ACM Queue, 2015). Those that wait for too long are told when to come back,
 * without the loop. Confined to the accepting thread.
 */
public final class AcceptQueue {
  /** The loop reads the beats of its other connections between two batches. */
  private static final int BATCH = 16;

  /** Between two batches while the node is behind. Its owners would only refuse the clients. */
  private static final long PAUSE_MILLIS = 320;

  private static final long WAIT_NANOS_MAX = SECOND;

  /** A client that cannot be told a delay would be back at once, so it is kept waiting instead. */
  private static final long UNTOLD_WAIT_NANOS_MAX = 10 * SECOND;

  /** This is also the longest delay. Those who are refused return at about this many a second. */
  private static final long RETURN_NANOS_MAX = 8 * SECOND;

  private static final long RETURNS_PER_SECOND = 150;

  /** After this long, a client may have hung up and connected again. */
  private static final long FRESH_NANOS = 250 * MILLI;

  private static final int TCP_ESTABLISHED = 1;

  private record Waiting(Channel channel, long sinceNanos) {}

  private final EventLoop loop;
  private final AdmissionBacklog backlog;
  private final IntFunction<String> refusal;
  private final Runnable onRefused;
  private final long waitNanosMax;
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(2_048);
  private int room = BATCH;
  private long returnNanos = System.nanoTime();
  private boolean isWatching;
  private Runnable onClosed = () -> {};

  /**
   * Creates the queue of one port.
   *
   * @param refusal says "come back after this many milliseconds" in ASCII; empty if the protocol
   *     cannot
   */
  public AcceptQueue(
      EventLoop loop, AdmissionBacklog backlog, IntFunction<String> refusal, Runnable onRefused) {
    this.loop = loop;
    this.backlog = backlog;
    this.refusal = refusal;
    this.onRefused = onRefused;
    waitNanosMax = refusal.apply(1).isEmpty() ? UNTOLD_WAIT_NANOS_MAX : WAIT_NANOS_MAX;
  }

  /** Sets what runs when this queue has closed a connection. Its close future does not complete. */
  void onClosed(Runnable listener) {
    onClosed = listener;
  }

  void offer(ChannelHandlerContext server, Channel connection) {
    waiting.add(new Waiting(connection, System.nanoTime()));
    serve(server);
  }

  private void serve(ChannelHandlerContext server) {
    long nowNanos = System.nanoTime();
    while (!waiting.isEmpty()
        && (nowNanos - waiting.element().sinceNanos > waitNanosMax || !server.channel().isOpen())) {
      refuse(waiting.remove().channel, nowNanos);
    }
    while (room > 0 && !waiting.isEmpty()) {
      Waiting next = waiting.removeLast();
      if (nowNanos - next.sinceNanos > FRESH_NANOS && hasHungUp(next.channel)) {
        refuse(next.channel, nowNanos);
      } else {
        server.fireChannelRead(next.channel);
        if (--room == 0) {
          // A timer runs only after the loop has read its sockets.
          var _ =
              loop.schedule(
                  () -> onTaken(server),
                  backlog.isNodeBehind() ? PAUSE_MILLIS : 1,
                  TimeUnit.MILLISECONDS);
        }
      }
    }
    if (!isWatching && (!waiting.isEmpty() || returnNanos - nowNanos > 0)) {
      isWatching = true;
      var _ = server.executor().schedule(() -> watch(server), FRESH_NANOS, TimeUnit.NANOSECONDS);
    }
  }

  private void onTaken(ChannelHandlerContext server) {
    server
        .executor()
        .execute(() -> {
          room = BATCH;
          serve(server);
        });
  }

  /** The clients that wait, here or to come back, are not silent of their own accord. */
  private void watch(ChannelHandlerContext server) {
    isWatching = false;
    serve(server);
    backlog.report(this, isWatching ? 1 : 0);
  }

  private static boolean hasHungUp(Channel connection) {
    try {
      return connection instanceof EpollSocketChannel socket
          && socket.tcpInfo().state() != TCP_ESTABLISHED;
    } catch (ChannelException closed) {
      return true;
    }
  }

  private void refuse(Channel connection, long nowNanos) {
    long nextNanos = Nanos.later(returnNanos, nowNanos + FRESH_NANOS) + SECOND / RETURNS_PER_SECOND;
    boolean isFull = nextNanos - nowNanos > RETURN_NANOS_MAX;
    returnNanos = isFull ? nowNanos + RETURN_NANOS_MAX : nextNanos;
    long nanos =
        isFull
            ? ThreadLocalRandom.current().nextLong(RETURN_NANOS_MAX / 4, RETURN_NANOS_MAX)
            : nextNanos - nowNanos;
    // Only the native transport can write before the channel has an event loop.
    if (connection instanceof EpollSocketChannel socket) {
      try {
        // Unread input would turn the close into a reset, which may overtake the answer.
        socket.fd().read(buffer.clear(), 0, buffer.capacity());
        buffer.clear().put(refusal.apply((int) (nanos / MILLI)).getBytes(US_ASCII));
        socket.fd().write(buffer, 0, buffer.position());
      } catch (IOException hasGone) {
        // Nobody is left to tell.
      }
    }
    connection.unsafe().closeForcibly();
    onClosed.run();
    onRefused.run();
  }
}
