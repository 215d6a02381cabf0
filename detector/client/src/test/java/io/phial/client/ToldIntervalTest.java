package io.phial.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.Transport;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests how TCP clients follow an interval assigned by the cluster. */
class ToldIntervalTest {
  private static final long SECOND = 1_000_000_000L;
  private static final ProtocolOptions DECLARED =
      TestOptions.of("a", List.of(new Endpoint("127.0.0.1", 1)), Transport.TCP, SECOND, 5);

  private static final AtomicInteger NETWORKS = new AtomicInteger();

  private final List<String> done = new ArrayList<>();
  private long now = Long.MAX_VALUE - SECOND;
  private String network = "";
  private TcpProtocol protocol = connected(DECLARED, 1);

  private final class Outbox implements TcpActions {
    @Override
    public void connect(int node) {}

    @Override
    public void learn(Endpoint node) {}

    @Override
    public String network() {
      return network;
    }

    @Override
    public void write(byte[] bytes) {
      done.add(new String(bytes, StandardCharsets.US_ASCII).strip());
    }

    @Override
    public void disconnect() {
      done.add("disconnect");
    }
  }

  private TcpProtocol connected(ProtocolOptions options, long seed) {
    // Use a unique network, because probe results are shared across the process.
    network = "told " + NETWORKS.incrementAndGet();
    protocol = new TcpProtocol(options, new Recorder(), new SplittableRandom(seed), new Outbox());
    protocol.start(now);
    protocol.onConnected(now);
    return protocol;
  }

  private void hear(String lines) {
    byte[] data = lines.getBytes(StandardCharsets.US_ASCII);
    protocol.onBytes(data, data.length, now);
  }

  /** Advances to the next beat, acknowledges it and returns it. */
  private String beat() {
    done.clear();
    while (done.isEmpty()) {
      assertThat(protocol.wakeAtNanos() - now).isNotNegative();
      now = protocol.wakeAtNanos();
      protocol.onWake(now);
    }
    hear("ACK\n");
    return done.get(0);
  }

  private long keptMillis() {
    return protocol.status().interval().toMillis();
  }

  @Test
  void shouldKeepItFromARandomPhaseOn() {
    hear("ACK\nINTERVAL 20s\n");
    long told = now;
    assertThat(beat()).isEqualTo("HEARTBEAT");
    assertThat(now - told).isBetween(1L, 20 * SECOND);
    for (int i = 0; i < 3; i++) {
      long before = now;
      now += SECOND;
      hear("INTERVAL 20000ms\n");
      assertThat(beat()).isEqualTo("HEARTBEAT");
      assertThat(now - before).as("told again, which is no news").isEqualTo(20 * SECOND);
    }
  }

  @Test
  void shouldSpreadClientsThatAreToldTogether() {
    int[] beatsInTenth = new int[10];
    for (int client = 0; client < 2_000; client++) {
      connected(DECLARED, client);
      hear("ACK\nINTERVAL 10s\n");
      beatsInTenth[(int) ((protocol.wakeAtNanos() - now - 1) / SECOND)]++;
    }
    for (int beats : beatsInTenth) {
      assertThat(beats).isBetween(130, 270);
    }
  }

  @Test
  void shouldLeaveTheFirstOneToTheClusterAndDeclareItFromThenOn() {
    done.clear();
    connected(TestOptions.leavingInterval(DECLARED), 1);
    assertThat(done).containsExactly("HEARTBEAT a incarnation=5 can=moved,interval");
    assertThat(keptMillis()).isEqualTo(1_000);
    hear("ACK\nINTERVAL 48s\n");
    beat();
    hear("INTERVAL 96s\n");
    assertThat(keptMillis()).isEqualTo(96_000);
    protocol.onDisconnected("reset", now);
    done.clear();
    now = protocol.wakeAtNanos();
    protocol.onWake(now);
    protocol.onConnected(now);
    assertThat(done)
        .containsExactly("HEARTBEAT a interval=48000ms incarnation=5 can=moved,interval");
    assertThat(keptMillis()).as("another node knows of no load").isEqualTo(48_000);
  }

  @Test
  void shouldBeatNoMoreOftenInTheBackgroundAndAskAnewAfterIt() {
    hear("ACK\nINTERVAL 20s\n");
    protocol.background(true, now);
    assertThat(keptMillis()).isEqualTo(20_000);
    String line = beat();
    while (line.equals("HEARTBEAT")) {
      line = beat();
    }
    assertThat(line).isEqualTo("HEARTBEAT interval=47500ms mode=background");
    hear("INTERVAL 47500ms\n");
    protocol.background(false, now);
    hear("INTERVAL 47500ms\n");
    done.clear();
    protocol.onWake(now);
    assertThat(done).containsExactly("HEARTBEAT interval=1000ms mode=foreground");
    assertThat(keptMillis()).isEqualTo(1_000);
    hear("ACK\nINTERVAL 20s\n");
    assertThat(keptMillis()).isEqualTo(20_000);
  }

  private String reconnected() {
    done.clear();
    protocol.onDisconnected("closed by the peer", now);
    now = protocol.wakeAtNanos();
    protocol.onWake(now);
    protocol.onConnected(now);
    hear("ACK\n");
    return done.get(0);
  }

  /** A proxy closes idle connections after one minute, but the cluster assigns four minutes. */
  @Test
  void shouldTellTheClusterHowLongItsConnectionsLast() {
    hear("ACK\nINTERVAL 240s\n");
    beat();
    now += 60 * SECOND;
    assertThat(reconnected()).as("a node may have ended").doesNotContain("nat=");
    hear("INTERVAL 240s\n");
    now += 60 * SECOND;
    assertThat(reconnected()).endsWith(" nat=45s");
    hear("INTERVAL 40500ms\n");
    for (int i = 0; i < 101; i++) {
      assertThat(beat()).isEqualTo("HEARTBEAT");
    }
    assertThat(reconnected()).as("tried again").doesNotContain("nat=");
  }

  @Test
  void shouldSayThatItIsBackInTheForegroundAlsoWhenItsIntervalStays() {
    long wish = 30 * SECOND;
    ProtocolOptions options =
        TestOptions.with(
            TestOptions.of("a", DECLARED.nodes(), Transport.TCP, wish, 5),
            false,
            DECLARED.traits(),
            wish,
            1);
    connected(options, 7);
    hear("ACK\nINTERVAL 10s\n");
    protocol.background(true, now);
    while (keptMillis() < 30_000) {
      beat();
    }
    beat();
    protocol.background(false, now);
    done.clear();
    protocol.onWake(now);
    assertThat(done).hasSize(1).first().asString().endsWith(" mode=foreground");
  }

  /** The node uses only the limit and does not know that the client is in the background. */
  @Test
  void shouldInsistOnWhatItsConnectionBearsInTheBackground() {
    hear("ACK\nINTERVAL 48s\n");
    protocol.background(true, now);
    while (keptMillis() <= 70_000) {
      beat();
    }
    long good = keptMillis();
    hear("INTERVAL 43200ms\n");
    assertThat(keptMillis()).isEqualTo(good);
    assertThat(beat()).isEqualTo("HEARTBEAT interval=" + good + "ms mode=background");
    hear("INTERVAL " + good + "ms\n");
    assertThat(beat()).as("and that is the end of it").isEqualTo("HEARTBEAT");
  }

  @Test
  void shouldSayThatItIsInTheBackgroundOverTheNextConnection() {
    hear("ACK\n");
    protocol.background(true, now);
    while (keptMillis() == 1_000) {
      beat();
    }
    beat();
    protocol.onDisconnected("reset", now);
    done.clear();
    now = protocol.wakeAtNanos();
    protocol.onWake(now);
    protocol.onConnected(now);
    assertThat(done)
        .containsExactly(
            "HEARTBEAT a interval=30875ms incarnation=5 can=moved,interval mode=background");
  }

  @Test
  void shouldNotFollowWhenTheProgramBeats() {
    connected(
        TestOptions.with(DECLARED, true, DECLARED.traits(), DECLARED.backgroundNanosMax(), 1), 1);
    protocol.beat("", now);
    protocol.onConnected(now);
    hear("ACK\nINTERVAL 20s\n");
    assertThat(keptMillis()).isEqualTo(1_000);
  }
}
