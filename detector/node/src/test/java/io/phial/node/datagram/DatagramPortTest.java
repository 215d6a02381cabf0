package io.phial.node.datagram;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.EventLoop;
import io.netty.channel.IoEventLoop;
import io.phial.node.ingress.Await;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(60)
class DatagramPortTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final byte DEFECT = 99;
  private static final byte[] SIX_LOOPBACK = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1};

  /** The port implementations. */
  enum Way {
    KERNEL,
    EPOLL,
    NIO
  }

  /** A received datagram and its sender. */
  private record Datagram(byte[] data, InetSocketAddress sender, int socket) {}

  private static final int DATAGRAM_BYTES_MAX = 256;

  private final AtomicInteger errors = new AtomicInteger();
  private final AtomicInteger unsent = new AtomicInteger();
  private final BlockingQueue<Datagram> received = new LinkedBlockingQueue<>();
  private final List<DatagramPort> ports = new ArrayList<>();
  private final List<EventLoop> loops = new ArrayList<>();
  private final List<Vertx> machines = new ArrayList<>();
  private DatagramSocket client;

  /** Echoes each datagram unless it starts with 0. */
  private final class Echo implements DatagramPort.Receiver {
    private final int socket;

    Echo(int socket) {
      this.socket = socket;
    }

    @Override
    public void onDatagram(DatagramPort port, byte[] data, int length) {
      if (length > 0 && data[0] == DEFECT) {
        throw new AssertionError("a defect of the receiver");
      }
      received.add(new Datagram(Arrays.copyOf(data, length), port.sender(), socket));
      if (length > 0 && data[0] != 0) {
        port.answer(Arrays.copyOf(data, length));
      }
    }

    @Override
    public void onBatchEnd() {}

    @Override
    public void onUnsent(int datagrams) {
      unsent.addAndGet(datagrams);
    }

    @Override
    public void onError(Throwable defect) {
      errors.incrementAndGet();
    }
  }

  @BeforeEach
  void connect() throws Exception {
    client = new DatagramSocket(0, LOOPBACK);
    client.setSoTimeout(20_000);
  }

  @AfterEach
  void close() throws Exception {
    client.close();
    for (DatagramPort port : ports) {
      Await.completed(port.close());
    }
    for (Vertx machine : machines) {
      Await.completed(machine.close());
    }
  }

  private Vertx machine(Way way) {
    Vertx vertx = Vertx.vertx(new VertxOptions().setPreferNativeTransport(way != Way.NIO));
    machines.add(vertx);
    assumeTrue(way == Way.NIO || vertx.isNativeTransportEnabled(), "needs Linux's epoll");
    assumeTrue(way != Way.KERNEL || SocketCalls.AVAILABLE, "needs the calls of Linux");
    return vertx;
  }

  private DatagramPort open(Way way) throws Exception {
    return open(way, machine(way), new InetSocketAddress(LOOPBACK, 0), false);
  }

  private DatagramPort open(Way way, Vertx vertx, InetSocketAddress address, boolean shared)
      throws Exception {
    Context context = ((VertxInternal) vertx).createEventLoopContext();
    EventLoop loop = ((ContextInternal) context).nettyEventLoop();
    loops.add(loop);
    PortOptions options = new PortOptions(address, shared, DATAGRAM_BYTES_MAX, 4 << 20, 1 << 20);
    Echo echo = new Echo(ports.size());
    Future<DatagramPort> opened =
        way == Way.KERNEL
            ? NativeDatagramPort.open((IoEventLoop) loop, options, echo)
            : NettyDatagramPort.open(loop, way == Way.EPOLL, options, echo);
    DatagramPort port = Await.completed(opened);
    ports.add(port);
    return port;
  }

  private void send(DatagramPort port, byte... data) throws IOException {
    client.send(new DatagramPacket(data, data.length, LOOPBACK, port.port()));
  }

  private byte[] answer() throws IOException {
    DatagramPacket packet = new DatagramPacket(new byte[1_000], 1_000);
    client.receive(packet);
    return Arrays.copyOf(packet.getData(), packet.getLength());
  }

  private Datagram next() throws InterruptedException {
    return received.poll(20, TimeUnit.SECONDS);
  }

  @ParameterizedTest
  @EnumSource
  void shouldAnswerWhoSent(Way way) throws Exception {
    DatagramPort port = open(way);
    for (byte i = 1; i < 20; i++) {
      send(port, i, (byte) 7);
      assertThat(answer()).containsExactly(i, 7);
    }
    assertThat(next().sender()).isEqualTo(client.getLocalSocketAddress());
  }

  @ParameterizedTest
  @EnumSource
  void shouldSendWithoutBeingAsked(Way way) throws Exception {
    DatagramPort port = open(way);
    send(port, (byte) 0);
    InetSocketAddress sender = next().sender();
    loops.get(0).execute(() -> port.send(new byte[] {4, 2}, sender));
    assertThat(answer()).containsExactly(4, 2);
  }

  @ParameterizedTest
  @EnumSource
  void shouldCutWhatIsTooLong(Way way) throws Exception {
    DatagramPort port = open(way);
    send(port, new byte[1_400]);
    send(port);
    send(port, (byte) 0);
    assertThat(next().data()).hasSize(DATAGRAM_BYTES_MAX);
    assertThat(next().data()).isEmpty();
    assertThat(next().data()).hasSize(1);
  }

  @ParameterizedTest
  @EnumSource
  void shouldGoOnAfterABurst(Way way) throws Exception {
    DatagramPort port = open(way);
    for (int burst = 1; burst <= 3; burst++) {
      for (int i = 0; i < 2_000; i++) {
        send(port, (byte) 0, (byte) burst);
      }
      // The kernel may have dropped some datagrams. This one marks the end of the burst.
      byte last = (byte) burst;
      do {
        send(port, last);
        client.setSoTimeout(500);
      } while (!isAnswered(last));
    }
    assertThat(received).hasSizeGreaterThan(100);
  }

  private boolean isAnswered(byte last) throws IOException {
    try {
      return answer()[0] == last;
    } catch (java.net.SocketTimeoutException e) {
      return false;
    }
  }

  @ParameterizedTest
  @EnumSource
  void shouldOutliveADefectOfWhoReceives(Way way) throws Exception {
    DatagramPort port = open(way);
    send(port, DEFECT);
    Await.until(errors::get, 1);
    send(port, (byte) 1);
    assertThat(answer()).containsExactly(1);
  }

  /** A datagram can come from port 0, where no reply can go. That must not count as a bug. */
  @ParameterizedTest
  @EnumSource
  void shouldCountAsUnsentWhatGoesNowhere(Way way) throws Exception {
    DatagramPort port = open(way);
    loops.get(0).execute(() -> port.send(new byte[] {1}, new InetSocketAddress(LOOPBACK, 0)));
    Await.until(unsent::get, 1);
    send(port, (byte) 1);
    assertThat(answer()).containsExactly(1);
    assertThat(errors).hasValue(0);
  }

  @ParameterizedTest
  @EnumSource
  void shouldSaySoWhenAPortIsTaken(Way way) throws Exception {
    DatagramPort port = open(way);
    InetSocketAddress taken = new InetSocketAddress(LOOPBACK, port.port());
    assertThatThrownBy(() -> open(way, machine(way), taken, false)).hasMessageContaining("in use");
  }

  @Test
  void shouldReadTheAddressOfASenderByIpVersion6() throws Exception {
    InetAddress six = InetAddress.getByAddress(SIX_LOOPBACK);
    Vertx vertx = machine(Way.KERNEL);
    try (DatagramSocket other = new DatagramSocket(new InetSocketAddress(six, 0))) {
      DatagramPort port = open(Way.KERNEL, vertx, new InetSocketAddress(six, 0), false);
      other.send(new DatagramPacket(new byte[] {1}, 1, six, port.port()));
      assertThat(next().sender()).isEqualTo(other.getLocalSocketAddress());
      other.setSoTimeout(20_000);
      other.receive(new DatagramPacket(new byte[1], 1));
    } catch (java.net.BindException e) {
      assumeTrue(false, "needs IPv6");
    }
  }

  @Test
  void shouldBringDatagramsToTheSocketThatWantsThem() throws Exception {
    Vertx vertx = machine(Way.KERNEL);
    int count = 3;
    DatagramPort first = open(Way.KERNEL, vertx, new InetSocketAddress(LOOPBACK, 0), true);
    for (int i = 1; i < count; i++) {
      open(Way.KERNEL, vertx, new InetSocketAddress(LOOPBACK, first.port()), true);
    }
    first.steer(0xff, count);
    for (int number = 1; number < 40; number++) {
      send(first, (byte) 0, (byte) 1, (byte) 2, (byte) number);
      assertThat(next().socket()).isEqualTo(number % count);
    }
    int own = -1;
    for (int i = 0; i < 5; i++) {
      send(first, (byte) 0, (byte) 0, (byte) 0, (byte) 0, (byte) i);
      int socket = next().socket();
      assertThat(socket).isEqualTo(own < 0 ? socket : own);
      own = socket;
    }
  }

  @Test
  void shouldGoOnWhereSteeringIsRefused() throws Exception {
    DatagramPort port = open(Way.KERNEL);
    // The kernel rejects a program that divides by 0.
    port.steer(0xff, 0);
    send(port, (byte) 1);
    assertThat(answer()).containsExactly(1);
  }

  @Test
  void shouldBeSafeToAskAndToCloseOnceItIsClosed() throws Exception {
    DatagramPort port = open(Way.KERNEL);
    assertThat(port.drops()).isZero();
    Await.completed(port.close());
    assertThat(port.drops()).isZero();
    // Closing twice is harmless.
    Await.completed(port.close());
  }
}
