package io.phial.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.protocol.RegistrationMessage;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.SocketException;
import java.nio.channels.DatagramChannel;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Clients with a real socket, and a node that only listens. */
@Timeout(60)
class UdpChannelTest {
  private DatagramSocket node;

  @BeforeEach
  void start() throws SocketException {
    node = new DatagramSocket(0, InetAddress.getLoopbackAddress());
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private List<Endpoint> nodes() {
    return List.of(new Endpoint("127.0.0.1", node.getLocalPort()));
  }

  private RegistrationMessage.Hello hello() throws IOException {
    DatagramPacket packet = new DatagramPacket(new byte[512], 512);
    node.receive(packet);
    return (RegistrationMessage.Hello)
        RegistrationMessage.decode(packet.getData(), packet.getLength());
  }

  @Test
  void shouldBeatAsSoonAsThereAreSocketsAgain() throws Exception {
    AtomicInteger wanted = new AtomicInteger();
    BeatLoop loop = BeatLoop.shared();
    UdpChannel channel =
        new UdpChannel(
            loop,
            TestOptions.of("late", nodes(), Transport.UDP, 1_000_000_000L, 5),
            new Recorder(),
            new SplittableRandom(1),
            SessionApi.NONE,
            () -> {
              if (wanted.getAndIncrement() < 2) {
                throw new IOException("too many open files");
              }
              return DatagramChannel.open();
            });
    loop.execute(() -> channel.start(System.nanoTime()));
    assertThat(hello().id()).isEqualTo("late");
    loop.execute(channel::abandon);
  }

  @Test
  void shouldDeclareNoIntervalWhereAProfileSaysWhatIsWanted() throws Exception {
    Phial phial = Phial.builder().id("phone").nodes(nodes()).profile("im").connect();
    assertThat(hello().intervalMillis()).isZero();
    phial.abandon();
  }

  @Test
  void shouldDeclareTheIntervalThatTheProgramGives() throws Exception {
    Duration second = Duration.ofSeconds(1);
    Phial phial =
        Phial.builder().id("phone").nodes(nodes()).profile("im").interval(second).connect();
    assertThat(hello().intervalMillis()).isEqualTo(1_000);
    phial.abandon();
  }

  @Test
  void shouldBeatOnceASecondWithoutAProfile() throws Exception {
    Phial phial = Phial.connect("worker", nodes().get(0).toString());
    assertThat(hello().intervalMillis()).isEqualTo(1_000);
    phial.abandon();
  }
}
