package io.phial.node.datagram;

import io.netty.channel.ChannelException;
import io.netty.channel.IoEvent;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoRegistration;
import io.netty.channel.epoll.EpollIoHandle;
import io.netty.channel.epoll.EpollIoOps;
import io.netty.channel.unix.FileDescriptor;
import io.netty.channel.unix.Socket;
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
 * A socket that is read and written by the kernel's own calls for many datagrams, without an object
 * for any of them.
 *
 * <p>While much arrives, the kernel is not asked to wake the event loop for each bit of it: the
 * socket is looked at once in a millisecond, as network drivers do it. A thread that is woken costs
 * as much as some ten datagrams.
 */
final class NativeDatagramPort implements DatagramPort {
  private static final int BATCH = 64;

  /** Between two looks at a busy socket. */
  private static final long REST_NANOS = 1_000_000L;

  /** A socket is busy when so many datagrams came within a rest. */
  private static final int BUSY = 32;

  /** It is so no longer when fewer than these waited after a rest. */
  private static final int CALM = 8;

  /**
   * A look that ends later than this after its time belongs to a loop with much else to do. That
   * one does not sleep, so a rest saves nothing, and would put the next look behind all other work.
   */
  private static final long LATE_NANOS = 2_000_000L;

  /** For so long there is no rest then. */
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
          .addListener(
              registered -> {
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
      // The descriptor is gone all the same: close(2).
    }
  }

  /** What the event loop knows of this. */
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
      } while (count == BATCH && total < TURN);
      int error = count < 0 ? SocketCalls.lastError() : SocketCalls.AGAIN;
      if (error != SocketCalls.AGAIN) {
        receiver.onError(new IOException("recvmmsg: errno " + error));
      }
    } catch (Throwable e) {
      // A defect on our side must not end the event loop, nor leave the socket unread.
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
    if (resting && now - lookNanos > LATE_NANOS) {
      awakeUntilNanos = now + AWAKE_NANOS;
    }
    boolean awake = now - awakeUntilNanos < 0;
    boolean busy = !awake && (resting ? total >= CALM : isBusy(total, now));
    if (busy != resting && registration != null) {
      resting = busy;
      registration.submit(busy ? EpollIoOps.EPOLLERR : EpollIoOps.EPOLLIN);
    }
    if (busy) {
      // More than one turn waits: others have theirs, then it goes on.
      long nanos = total < TURN ? REST_NANOS : 1;
      lookNanos = now + nanos;
      var unused = loop.schedule(this::read, nanos, TimeUnit.NANOSECONDS);
    }
  }

  private boolean isBusy(int total, long now) {
    if (now - sinceNanos > REST_NANOS) {
      sinceNanos = now;
      arrived = 0;
    }
    arrived += total;
    return arrived >= BUSY;
  }

  @Override
  public int port() {
    return socket.localAddress().getPort();
  }

  @Override
  public int descriptor() {
    return socket.isOpen() ? socket.intValue() : -1;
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
      // Not allowed here: every loop passes on what is not its own.
    }
  }

  @Override
  public Future<Void> close() {
    Promise<Void> closed = Promise.promise();
    try {
      loop.execute(
          () -> {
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
