package io.phial.node.datagram;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.IoEventLoop;
import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.phial.node.ingress.Await;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

/**
 * Compares the event loop's processor time per datagram for {@link NativeDatagramPort} and {@link
 * NettyDatagramPort}, in alternating rounds. Runs only when asked for by name;
 * docs/contributing/decisions.md has the command and the results.
 */
class DatagramPortBenchmark {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final PortOptions OPTIONS =
      new PortOptions(new InetSocketAddress(LOOPBACK, 0), false, 256, 4 << 20, 1 << 20);
  private static final int WARM_ROUNDS = 4;
  private static final int ROUNDS = 9;
  private static final long ROUND_NANOS = 400_000_000L;
  private static final int BEAT_BYTES = 16;
  private static final int BACKLOG = 128;

  private enum Load {
    /** Datagrams queue while the loop is blocked: both ports read full batches. */
    FULL_BATCHES(100_000, false),
    BUSY(100_000, false),
    BUSY_ANSWERED(100_000, true),
    /** Below the rate at which NativeDatagramPort rests between reads. */
    CALM_ANSWERED(10_000, true);

    final long gapNanos;
    final boolean isAnswered;

    Load(int perSecond, boolean isAnswered) {
      this.gapNanos = 1_000_000_000L / perSecond;
      this.isAnswered = isAnswered;
    }
  }

  @Test
  void shouldPrintProcessorTimePerDatagram() throws Exception {
    assumeTrue(Epoll.isAvailable() && SocketCalls.AVAILABLE, "needs Linux");
    IoEventLoopGroup group = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    try {
      for (Load load : Load.values()) {
        compare(group.next(), load);
      }
    } finally {
      group.shutdownGracefully(0, 1, TimeUnit.SECONDS).get();
    }
  }

  private static void compare(IoEventLoop loop, Load load) throws Exception {
    CountingReceiver receiver = new CountingReceiver(load);
    DatagramPort kernel = Await.completed(NativeDatagramPort.open(loop, OPTIONS, receiver));
    DatagramPort channel = Await.completed(NettyDatagramPort.open(loop, true, OPTIONS, receiver));
    long[] kernelNanos = new long[WARM_ROUNDS + ROUNDS];
    long[] channelNanos = new long[WARM_ROUNDS + ROUNDS];
    for (int round = 0; round < kernelNanos.length; round++) {
      kernelNanos[round] = nanosPerDatagram(loop, kernel, receiver);
      channelNanos[round] = nanosPerDatagram(loop, channel, receiver);
    }
    Await.completed(kernel.close());
    Await.completed(channel.close());
    assertThat(receiver.failures).isZero();
    System.out.printf(
        Locale.ROOT,
        "%s: NativeDatagramPort %s, NettyDatagramPort %s%n",
        load,
        summary(kernelNanos),
        summary(channelNanos));
  }

  private static String summary(long[] nanos) {
    long[] sorted = Arrays.stream(nanos).skip(WARM_ROUNDS).sorted().toArray();
    return String.format(
        Locale.ROOT, "%d ns (%d to %d)", sorted[ROUNDS / 2], sorted[0], sorted[ROUNDS - 1]);
  }

  private static long nanosPerDatagram(
      IoEventLoop loop, DatagramPort port, CountingReceiver receiver) throws Exception {
    try (DatagramChannel sender = DatagramChannel.open()) {
      sender.connect(new InetSocketAddress(LOOPBACK, port.port()));
      long received = loop.submit(() -> receiver.received).get();
      long usedNanos = processorNanos(loop);
      send(loop, sender, receiver.load);
      return (processorNanos(loop) - usedNanos)
          / (loop.submit(() -> receiver.received).get() - received);
    }
  }

  private static long processorNanos(IoEventLoop loop) throws Exception {
    return loop.submit(() -> ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime()).get();
  }

  private static void send(IoEventLoop loop, DatagramChannel sender, Load load) throws Exception {
    ByteBuffer beat = ByteBuffer.allocateDirect(BEAT_BYTES);
    long startNanos = System.nanoTime();
    long sent = 0;
    while (System.nanoTime() - startNanos < ROUND_NANOS) {
      LockSupport.parkNanos(startNanos + sent * load.gapNanos - System.nanoTime());
      if (load == Load.FULL_BATCHES) {
        sendBacklog(loop, sender, beat);
        sent += BACKLOG;
      } else {
        sender.write(beat.clear());
        sent++;
      }
    }
  }

  private static void sendBacklog(IoEventLoop loop, DatagramChannel sender, ByteBuffer beat)
      throws Exception {
    Semaphore queued = new Semaphore(0);
    loop.execute(queued::acquireUninterruptibly);
    try {
      for (int i = 0; i < BACKLOG; i++) {
        sender.write(beat.clear());
      }
    } finally {
      queued.release();
    }
    // Give the port time to read, even if this thread is behind schedule.
    LockSupport.parkNanos(300_000);
  }

  private static final class CountingReceiver implements DatagramPort.Receiver {
    private final byte[] ack = new byte[BEAT_BYTES];
    private final Load load;
    private long received;
    private int failures;

    CountingReceiver(Load load) {
      this.load = load;
    }

    @Override
    public void onDatagram(DatagramPort port, byte[] data, int length) {
      received++;
      if (load.isAnswered) {
        port.answer(ack);
      }
    }

    @Override
    public void onBatchEnd() {}

    @Override
    public void onUnsent(int datagrams) {
      failures += datagrams;
    }

    @Override
    public void onError(Throwable defect) {
      failures++;
    }
  }
}
