package io.phial.node.datagram;

import static io.phial.membership.net.NettyDatagramSocket.READS_PER_TURN;

import io.netty.channel.ChannelException;
import io.netty.channel.IoEvent;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoRegistration;
import io.netty.channel.epoll.EpollIoHandle;
import io.netty.channel.epoll.EpollIoOps;
import io.netty.channel.unix.FileDescriptor;
import io.netty.channel.unix.Socket;
import io.phial.core.shard.ShardOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A socket that uses batch system calls and allocates no objects per datagram.
 *
 * <p>Under load, it turns off readiness notifications and polls every few milliseconds, as network
 * drivers do. Waking a thread costs about as much as handling ten datagrams.
 */
final class NativeDatagramPort implements DatagramPort {
  private static final int BATCH = 64;

  /** A poll should find this many datagrams, so that a node's cost follows its load. */
  private static final int WANTED = 10;

  private static final long REST_NANOS_MIN = 1_000_000L;

  /** The most that polling delays a datagram. Deadlines are no more exact anyway. */
  private static final long REST_NANOS_MAX = ShardOptions.TICK_NANOS;

  /** The rate of datagrams is measured over this time. */
  private static final long WINDOW_NANOS = 100_000_000L;

  /** With fewer datagrams in a window, polling would save little. */
  private static final int BUSY = 30;

  /**
   * A poll that is late by this many of its intervals indicates a busy event loop. Such a loop
   * never sleeps, so polling saves nothing and would queue the next read behind all other work.
   */
  private static final int LATE = 2;

  /** How long polling stays off after a late poll. */
  private static final long AWAKE_NANOS = 100_000_000L;

  private final IoEventLoop loop;
  private final Socket socket;
  private final Receiver receiver;
  private final MessageVector received;
  private final MessageVector answers;
  private final ByteBuffer single;
  private final byte[] data;
  private @Nullable IoRegistration registration;
  private int current;
  private boolean resting;
  private long sinceNanos = System.nanoTime();
  private int arrived;

  /** The polling interval, or 0 while the socket is calm. */
  private long restNanos;

  private long lookNanos;
  private long awakeUntilNanos = System.nanoTime();

  private NativeDatagramPort(
      IoEventLoop loop, Socket socket, int datagramBytesMax, Receiver receiver) {
    this.loop = loop;
    this.socket = socket;
    this.receiver = receiver;
    this.received = new MessageVector(BATCH, datagramBytesMax);
    this.answers = new MessageVector(BATCH, datagramBytesMax);
    this.single = ByteBuffer.allocateDirect(datagramBytesMax);
    this.data = new byte[datagramBytesMax];
  }

  static Future<DatagramPort> open(IoEventLoop loop, PortOptions options, Receiver receiver) {
    try {
      Socket socket = Socket.newSocketDgram();
      try {
        socket.setReusePort(options.shared());
        socket.setReceiveBufferSize(options.receiveBufferBytes());
        socket.setSendBufferSize(options.unsentBytesMax());
        socket.bind(options.address());
      } catch (IOException | ChannelException e) {
        close(socket);
        return Future.failedFuture(e);
      }
      return new NativeDatagramPort(loop, socket, options.datagramBytesMax(), receiver).register();
    } catch (ChannelException e) {
      return Future.failedFuture(e);
    }
  }

  private Future<DatagramPort> register() {
    Promise<DatagramPort> opened = Promise.promise();
    try {
      loop.register(new Handle())
          .addListener(registered -> {
            try {
              registration = (IoRegistration) registered.get();
              registration.submit(EpollIoOps.EPOLLIN);
            } catch (ExecutionException | RuntimeException e) {
              end();
              opened.fail(e);
              return;
            }
            opened.complete(this);
          });
    } catch (RejectedExecutionException e) {
      close(socket);
      opened.fail(e);
    }
    return opened.future();
  }

  private void end() {
    IoRegistration registered = registration;
    if (registered != null) {
      registered.cancel();
    }
    close(socket);
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // The descriptor is released even on error; see close(2).
    }
  }

  /** Connects this socket to the event loop. */
  private final class Handle implements EpollIoHandle {
    @Override
    public FileDescriptor fd() {
      return socket;
    }

    @Override
    public void handle(IoRegistration from, IoEvent event) {
      if (!resting) {
        read();
      }
    }

    @Override
    public void close() {
      NativeDatagramPort.close(socket);
    }
  }

  private void read() {
    if (!socket.isOpen()) {
      return;
    }
    int total = 0;
    try {
      int count;
      do {
        count = received.receive(socket.intValue());
        for (current = 0; current < count; current++) {
          int length = received.read(current, data);
          receiver.onDatagram(this, data, length);
        }
        total += Math.max(0, count);
      } while (count == BATCH && total < READS_PER_TURN);
      if (count < 0 && count != SocketCalls.AGAIN) {
        receiver.onError(new IOException("recvmmsg: errno " + -count));
      }
    } catch (Throwable e) {
      // A bug in the node must not stop the event loop or leave the socket unread.
      receiver.onError(e);
    } finally {
      endBatch(total);
    }
  }

  private void endBatch(int total) {
    try {
      receiver.onBatchEnd();
      answers.send(socket.intValue(), receiver);
    } catch (Throwable e) {
      receiver.onError(e);
    } finally {
      next(total);
    }
  }

  private void next(int total) {
    long now = System.nanoTime();
    if (resting && now - lookNanos > LATE * restNanos) {
      awakeUntilNanos = now + AWAKE_NANOS;
    }
    boolean awake = now - awakeUntilNanos < 0;
    count(total, now);
    boolean busy = !awake && restNanos > 0;
    if (busy != resting && registration != null) {
      resting = busy;
      registration.submit(busy ? EpollIoOps.EPOLLERR : EpollIoOps.EPOLLIN);
    }
    if (busy) {
      // If there is a backlog, yield to other work and then continue without a pause.
      long nanos = total < READS_PER_TURN ? restNanos : 1;
      lookNanos = now + nanos;
      var _ = loop.schedule(this::read, nanos, TimeUnit.NANOSECONDS);
    }
  }

  private void count(int total, long now) {
    arrived += total;
    long nanos = now - sinceNanos;
    if (nanos >= WINDOW_NANOS) {
      boolean isBusy = arrived * WINDOW_NANOS >= BUSY * nanos;
      restNanos =
          isBusy ? Math.max(REST_NANOS_MIN, Math.min(REST_NANOS_MAX, WANTED * nanos / arrived)) : 0;
      sinceNanos = now;
      arrived = 0;
    }
  }

  @Override
  public int port() {
    return socket.localAddress().getPort();
  }

  @Override
  public long drops() {
    return socket.isOpen() ? KernelDrops.of(socket.intValue()) : 0;
  }

  @Override
  public boolean wasCrowded(long readBytes) {
    return socket.isOpen() && KernelDrops.wasCrowded(socket.intValue(), readBytes);
  }

  @Override
  public InetSocketAddress sender() {
    return received.sender(current);
  }

  @Override
  public void answer(byte[] answer) {
    answers.addAnswer(received, current, answer);
    if (answers.isFull()) {
      answers.send(socket.intValue(), receiver);
    }
  }

  @Override
  public void send(byte[] datagram, InetSocketAddress to) {
    single.clear().put(datagram);
    try {
      if (socket.sendTo(single, 0, datagram.length, to.getAddress(), to.getPort()) <= 0) {
        receiver.onUnsent(1);
      }
    } catch (IOException e) {
      // Port 0, a firewall, no route.
      receiver.onUnsent(1);
    }
  }

  @Override
  public void steer(int mask, int sockets) {
    try {
      ReusePortSteering.attach(socket, mask, sockets);
    } catch (IOException | ChannelException e) {
      // Steering is unavailable. Each event loop forwards beats for other shards instead.
    }
  }

  @Override
  public Future<Void> close() {
    Promise<Void> closed = Promise.promise();
    try {
      loop.execute(() -> {
        end();
        closed.complete();
      });
    } catch (RejectedExecutionException e) {
      // The event loop has ended, and closed all of its handles.
      closed.complete();
    }
    return closed.future();
  }
}
