package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;
import static io.phial.chaos.simulator.SimConnection.WAY_NANOS;

import io.phial.node.datagram.DatagramPort;
import io.vertx.core.Future;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The UDP socket of a simulated node. It drops what does not fit, as the kernel does. */
final class SimUdpSocket implements DatagramPort {
  /** The other threads of a real process get the processor at least this often. */
  private static final long TURN_NANOS = 10 * MILLI;

  private record Datagram(byte[] data, InetSocketAddress sender) {}

  private final SimProcess process;
  private final Inbox.Source socket;
  private final Receiver receiver;
  private final ArrayDeque<Datagram> unread = new ArrayDeque<>();
  private @Nullable Datagram current;
  private long drops;

  SimUdpSocket(SimProcess process, Receiver receiver) {
    this.process = process;
    this.receiver = receiver;
    socket = process.inbox.source();
  }

  /** Returns the address of the client with this number. */
  static InetSocketAddress address(int client) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), client);
  }

  void onArrival(byte[] data, InetSocketAddress sender) {
    if (unread.size() >= process.run.datagramsMax) {
      drops++;
    } else if (unread.add(new Datagram(data, sender)) && unread.size() == 1) {
      socket.arrive(this::read);
    }
  }

  private void read() {
    long endNanos = process.clock() + TURN_NANOS;
    while (!unread.isEmpty() && process.clock() - endNanos < 0) {
      current = unread.remove();
      process.spend(CpuCosts.DATAGRAM, process.run.weight);
      receiver.onDatagram(this, current.data, current.data.length);
    }
    receiver.onBatchEnd();
    if (!unread.isEmpty()) {
      socket.post(this::read);
    }
  }

  @Override
  public int port() {
    return 0;
  }

  @Override
  public long drops() {
    return drops;
  }

  /** No datagram is corrupt here. */
  @Override
  public boolean wasCrowded(long readBytes) {
    return true;
  }

  @Override
  public InetSocketAddress sender() {
    return Objects.requireNonNull(current).sender;
  }

  @Override
  public void answer(byte[] data) {
    send(data, sender());
  }

  @Override
  public void send(byte[] data, InetSocketAddress to) {
    process.cluster.time.later(WAY_NANOS, () -> process.run.toClient(process.node.index, data, to));
  }

  @Override
  public void steer(int mask, int sockets) {}

  @Override
  public Future<Void> close() {
    return Future.succeededFuture();
  }
}
