package io.phial.node.ingress.mqtt;

import static io.phial.node.ingress.mqtt.RawMqtt.connect;
import static io.phial.node.ingress.mqtt.RawMqtt.hex;
import static io.phial.node.ingress.mqtt.RawMqtt.hex16;
import static io.phial.node.ingress.mqtt.RawMqtt.length;
import static io.phial.node.ingress.mqtt.RawMqtt.publish;
import static io.phial.node.ingress.mqtt.RawMqtt.subscribe;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.core.report.Reply;
import io.phial.node.ingress.AlternativeEndpoints;
import io.phial.node.ingress.Await;
import io.phial.node.ingress.ClientConnection;
import io.phial.node.ingress.DeafPeer;
import io.phial.node.ingress.OpenIngress;
import io.phial.node.ingress.RecordingSink;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests MQTT at the byte level. {@code RealClientsTest} covers third-party clients. */
@Timeout(60)
class MqttIngressTest {
  private final Vertx vertx = Vertx.vertx();
  private final RecordingSink sink = new RecordingSink();
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final List<Client> clients = new ArrayList<>();
  private MqttIngress ingress;

  @BeforeEach
  void start() throws Exception {
    MqttIngressOptions options = new MqttIngressOptions("127.0.0.1", 0, 8, 300, 1024, 16, 0);
    ingress = OpenIngress.mqtt(vertx, options, sink, meters);
    Await.completed(ingress.start());
  }

  @AfterEach
  void stop() throws Exception {
    for (Client client : clients) {
      client.socket.close();
    }
    Await.completed(ingress.stop(AlternativeEndpoints.NOWHERE));
    Await.completed(vertx.close());
  }

  @Test
  void shouldServeVersion311() throws Exception {
    Client client = connect311("dev", 5, "");
    assertThat(client.read(4)).isEqualTo("20020000");
    assertThat(sink.specs.get(0).intervalNanos()).isEqualTo(5_000_000_000L);
    assertThat(sink.listeners.get(0).isKeepAlive()).isTrue();
    client.send("c000");
    assertThat(client.read(2)).isEqualTo("d000");
    client.send("e000");
    assertThat(client.atEnd()).isTrue();
    Await.until(() -> sink.calls, List.of("connect dev", "goodbye dev"));
  }

  @Test
  void shouldShortenTheKeepAliveOfVersion5AndNameObservers() throws Exception {
    Client client = new Client();
    // CONNECT, level 5, clean start, keep alive 600, no properties, no id
    client.send("100d00044d51545405020258" + "00" + "0000");
    assertThat(client.packet()).startsWith("20").contains("13012c", hex("observer-"));
    assertThat(sink.calls).isEmpty();
  }

  @Test
  void shouldKnowAnObserverByTheIdThatItWasAssigned() throws Exception {
    Client client = new Client();
    client.send(connect("", 5, 60, ""));
    String told = new String(HexFormat.of().parseHex(client.packet()), StandardCharsets.US_ASCII);
    int begin = told.indexOf("observer-");
    String assigned = told.substring(begin, begin + "observer-".length() + 16);
    connect5(assigned, 60, "").socket.close();
    connect5("observer-7", 60, "");
    assertThat(sink.calls).containsExactly("connect observer-7");
  }

  @Test
  void shouldTellARunOutKeepAlive() throws Exception {
    long begun = System.nanoTime();
    Client client = connect5("dev", 1, "");
    assertThat(client.packet()).startsWith("e0").contains("8d");
    assertThat(System.nanoTime() - begun).isGreaterThan(1_300_000_000L);
    assertThat(client.atEnd()).isTrue();
    Await.until(() -> sink.calls, List.of("connect dev", "lost dev"));
  }

  @Test
  void shouldBearWithAClientThatKeepsItsOwnKeepAlive() throws Exception {
    long begun = System.nanoTime();
    Client client = connect5("1s/dev", 3, "");
    assertThat(sink.specs.get(0).intervalNanos()).isEqualTo(3_000_000_000L);
    assertThat(client.packet()).startsWith("e0").contains("8d");
    assertThat(System.nanoTime() - begun).isGreaterThan(4_000_000_000L);
  }

  @Test
  void shouldHoldAClientToTheKeepAliveThatItShowsToKeep() throws Exception {
    Client client = connect5("1s/dev", 200, "");
    for (int i = 0; i < 20 && !sink.calls.contains("interval 1s/dev 1000"); i++) {
      // On a slow machine, one pause may be too long to count. A later one will do.
      LockSupport.parkNanos(600_000_000L);
      client.send("c000");
      assertThat(client.read(2)).isEqualTo("d000");
    }
    assertThat(sink.calls).containsExactly("connect 1s/dev", "interval 1s/dev 1000");
    assertThat(client.packet()).as("within 20 s, not 300").startsWith("e0").contains("8d");
  }

  @Test
  void shouldTellASessionThatWasTakenOver() throws Exception {
    Client client = connect5("dev", 60, "");
    sink.listeners.get(0).replaced();
    assertThat(client.packet()).startsWith("e0").contains("8e");
    assertThat(client.atEnd()).isTrue();
    Await.until(() -> sink.calls, List.of("connect dev", "redirected dev"));
  }

  @Test
  void shouldTellInTheConnAckWhenToComeBack() throws Exception {
    sink.full = true;
    Client client = new Client();
    client.send(connect("dev", 5, 60, ""));
    String told = client.packet();
    assertThat(told).startsWith("20").contains(hex("no room, retry after 1500 ms"));
    assertThat(told.substring(6, 8)).as("server busy").isEqualTo("89");
    assertThat(told).contains(hex16("phial-retry-after-ms") + hex16("1500"));
    assertThat(client.atEnd()).isTrue();
    Client old = connect311("dev", 60, "");
    assertThat(old.read(4)).as("server unavailable").isEqualTo("20020003");
    assertThat(old.atEnd()).isTrue();
    assertThat(sink.calls).containsExactly("connect dev", "connect dev");
    assertThat(count("refused")).isEqualTo(2);
  }

  @Test
  void shouldTellAWelcomedClientWhenToComeBack() throws Exception {
    Client client = connect5("dev", 60, "");
    sink.listeners.get(0).refused(new Reply.Refused("node full", 5_000));
    assertThat(client.packet())
        .startsWith("e0")
        .contains("89", hex("node full, retry after 5000 ms"));
    assertThat(client.atEnd()).isTrue();
  }

  @Test
  void shouldSendClientsElsewhereOnLeaving() throws Exception {
    Client client = connect5("dev", 60, "");
    Await.completed(ingress.stop(new AlternativeEndpoints(List.of("10.0.0.2:1883"), List.of())));
    String told = client.packet();
    assertThat(told.substring(4, 6)).isEqualTo("9c");
    assertThat(told).contains(hex("10.0.0.2:1883"));
    assertThat(sink.calls).containsExactly("connect dev", "released dev");
  }

  @Test
  void shouldSendClientsToAllOtherNodesInTurn() throws Exception {
    List<Client> leaving = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      leaving.add(connect5("dev-" + i, 60, ""));
    }
    Await.completed(
        ingress.stop(new AlternativeEndpoints(List.of("10.0.0.2:1", "10.0.0.3:1"), List.of())));
    int first = 0;
    for (Client client : leaving) {
      first += client.packet().contains(hex("10.0.0.2:1 10.0.0.3:1")) ? 1 : 0;
    }
    assertThat(first).isEqualTo(4);
  }

  @Test
  void shouldTakePayloadsForItselfOnly() throws Exception {
    Client client = connect311("dev", 60, "");
    client.read(4);
    client.send(publish("phial/beats/dev", 1, "hot"));
    assertThat(client.read(4)).isEqualTo("40020007");
    client.send(publish("phial/beats/other", 1, "cold"));
    client.read(4);
    client.send(publish("some/where", 1, "lost"));
    client.read(4);
    client.send(publish("phial/beats/dev", 1, "a" + "x".repeat(16)));
    client.read(4);
    Await.until(() -> sink.payloads, List.of("hot", "x".repeat(16)));
    assertThat(count("refused")).isEqualTo(2);
    assertThat(count("oversized")).isEqualTo(1);
  }

  @Test
  void shouldKeepTheBeginningOfAPacketApartFromWhatOthersSend() throws Exception {
    Client slow = connect311("slow", 60, "");
    slow.read(4);
    Client other = connect311("other", 60, "");
    other.read(4);
    String beat = publish("phial/beats/slow", 1, "half");
    for (int at = 0; at < beat.length(); at += 2) {
      slow.send(beat.substring(at, at + 2));
      other.send("c000");
      assertThat(other.read(2)).isEqualTo("d000");
    }
    assertThat(slow.read(4)).isEqualTo("40020007");
    assertThat(sink.payloads).containsExactly("half");
  }

  @ParameterizedTest
  @CsvSource({"4, 5", "5, 4"})
  void shouldKeepTheVersionOfAllOthersWhenOneSaysAnother(int level, int other) throws Exception {
    Client present = new Client();
    present.send(connect("present", level, 60, ""));
    present.packet();
    Client rogue = new Client();
    rogue.send(connect("rogue", level, 60, ""));
    String welcome = rogue.packet();
    rogue.send(connect("rogue", other, 60, ""));
    Await.until(() -> count("connections_closed"), 1.0);
    Client next = new Client();
    next.send(connect("next", level, 60, ""));
    assertThat(next.packet()).isEqualTo(welcome);
    String properties = level == 5 ? "00" : "";
    String beat = hex16("phial/beats/present") + properties + hex("hot");
    present.send("30" + length(beat) + beat);
    Await.until(() -> sink.payloads, List.of("hot"));
  }

  @Test
  void shouldAnswerExactlyOnceMessagesOfVersion311() throws Exception {
    Client client = connect311("dev", 60, "");
    client.read(4);
    client.send(publish("phial/beats/dev", 2, "hot"));
    assertThat(client.read(4)).isEqualTo("50020007");
    client.send("62020007");
    assertThat(client.read(4)).isEqualTo("70020007");
  }

  @Test
  void shouldStopReadingWhoNeverReadsItsAnswers() throws Exception {
    Client deaf = connect311("deaf", 2, "");
    deaf.socket.setReceiveBufferSize(1 << 16);
    String pings = "c000".repeat(10_000);
    DeafPeer peer = DeafPeer.asking(() -> deaf.send(pings));
    Await.until(() -> sink.calls, List.of("connect deaf", "lost deaf"));
    assertThat(count("connections_expelled")).isEqualTo(1);
    // Each answer has two bytes. Without a limit, Linux would hold 4 MiB of them.
    assertThat(count("beats")).as("unread answers").isBetween(1_024.0, 250_000.0);
    peer.awaitEnd();
  }

  @Test
  void shouldAnswerAllOfABurst() throws Exception {
    Client client = connect311("dev", 60, "");
    client.read(4);
    String one = publish("phial/beats/dev", 1, "x");
    for (int round = 0; round < 3; round++) {
      client.send(one.repeat(5_000));
      assertThat(client.read(4 * 5_000)).isEqualTo("40020007".repeat(5_000));
    }
  }

  @Test
  void shouldAcceptQos2InVersion5() throws Exception {
    Client client = new Client();
    // CONNECT with a will of QoS 2
    String will = "00" + hex16("a") + hex16("b");
    String connect = hex16("MQTT") + "0516003c00" + hex16("dev") + will;
    client.send("10" + RawMqtt.length(connect) + connect);
    assertThat(client.packet()).matches("20..0000.*");
    String publish = hex16("phial/beats/dev") + "0007" + "00";
    client.send("34" + RawMqtt.length(publish) + publish);
    assertThat(client.packet()).isEqualTo("50020007");
    client.send("62020007");
    assertThat(client.packet()).isEqualTo("70020007");
  }

  @Test
  void shouldAcceptALastWillAndNeverPublishIt() throws Exception {
    Client watcher = connect311("", 60, "");
    watcher.read(4);
    watcher.send(subscribe("lwt/#", 0));
    watcher.packet();
    String will = hex16("lwt/dev") + hex16("gone");
    assertThat(connect311("old", 60, will).read(4)).isEqualTo("20020000");
    // DISCONNECT with reason 0x04 asks for the will at once.
    connect5("new", 60, "00" + will).send("e00104");
    Await.until(() -> sink.calls, List.of("connect old", "connect new", "goodbye new"));
    watcher.send("c000");
    assertThat(watcher.packet()).as("no PUBLISH before the PINGRESP").isEqualTo("d000");
  }

  @Test
  void shouldAnswerSubscriptionsAndKeepTheClient() throws Exception {
    Client client = connect311("dev", 60, "");
    client.read(4);
    client.send(subscribe("cmnd/dev/#", 1));
    assertThat(client.packet()).as("granted").isEqualTo("9003000900");
    client.send(subscribe("phial/clients/+/status", 1));
    assertThat(client.packet()).as("denied").isEqualTo("9003000980");
    client.send("a205" + "0003" + hex16("a"));
    assertThat(client.packet()).isEqualTo("b0020003");
    assertThat(count("beats")).isEqualTo(3);
    assertThat(sink.calls).containsExactly("connect dev");
  }

  @Test
  void shouldAnswerEachFilterOfVersion5() throws Exception {
    Client client = connect5("dev", 60, "");
    String filters = "000900" + hex16("a") + "01" + hex16("phial/#") + "00";
    client.send("82" + length(filters) + filters);
    assertThat(client.packet()).isEqualTo("9005000900" + "0087");
    client.send("a209" + "000300" + hex16("a") + hex16("b"));
    assertThat(client.packet()).isEqualTo("b005000300" + "0000");
    assertThat(sink.calls).containsExactly("connect dev");
  }

  @Test
  void shouldRefuseWhatItCannotServe() throws Exception {
    Client longId = connect311("x".repeat(129), 60, "");
    assertThat(longId.read(4)).isEqualTo("20020002");
    Client forger = connect311("dev", 60, hex16("phial/clients/a/status") + hex16("DEAD"));
    assertThat(forger.read(4)).isEqualTo("20020005");
    Client version = new Client();
    version.send(connect("dev", 9, 60, ""));
    assertThat(version.read(4)).isEqualTo("20020001");
    assertThat(sink.calls).isEmpty();
  }

  @Test
  void shouldEndConnectionsThatBreakTheProtocol() throws Exception {
    Client stranger = new Client();
    stranger.send("c000");
    assertThat(stranger.atEnd()).isTrue();
    Client browser = new Client();
    browser.send(hex("GET / HTTP/1.1"));
    assertThat(browser.atEnd()).isTrue();
    Client twice = connect311("dev", 60, "");
    twice.read(4);
    twice.send(connect("dev", 4, 60, ""));
    assertThat(twice.atEnd()).isTrue();
    Client huge = connect5("big", 60, "");
    huge.send("30ffff7f");
    assertThat(huge.packet()).contains("95");
    assertThat(huge.atEnd()).isTrue();
    for (String nothing : List.of("820200" + "07", "a20200" + "07")) {
      Client aimless = connect311("dev", 60, "");
      aimless.read(4);
      aimless.send(nothing);
      assertThat(aimless.atEnd()).as("subscribed to nothing, or ended that").isTrue();
    }
    Client will = new Client();
    // CONNECT with a will of QoS 3, which is invalid.
    will.send("1014" + hex16("MQTT") + "041e003c" + hex16("dev") + hex16("a") + hex16("b"));
    assertThat(will.atEnd()).isTrue();
  }

  @Test
  void shouldSurviveNonsense() throws Exception {
    SplittableRandom random = new SplittableRandom(11);
    for (int i = 0; i < 200; i++) {
      try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), ingress.port())) {
        byte[] bytes = new byte[random.nextInt(1, 200)];
        random.nextBytes(bytes);
        if (i % 2 == 0) {
          byte[] good = HexFormat.of().parseHex(connect("n" + i, 5, 60, ""));
          socket.getOutputStream().write(good);
        }
        socket.getOutputStream().write(bytes);
      } catch (IOException e) {
        // The server closed the connection before the write finished.
      }
    }
    Await.isTrue(() -> count("connections_opened") + count("connections_refused") >= 200);
    Await.isTrue(() -> count("connections_closed") == count("connections_opened"));
    assertThat(count("errors")).isZero();
    Client client = connect311("dev", 5, "");
    assertThat(client.read(4)).isEqualTo("20020000");
  }

  @ParameterizedTest
  @CsvSource({"1, 40020007", "2, 50020007"})
  void shouldAcknowledgeAQuietMessageOnlyOnceItIsConfirmed(int qos, String ack) throws Exception {
    sink.withholding = true;
    Client client = connect311("dev", 60, "");
    client.read(4);
    String quietAndPing = publish("phial/quiet/dev", qos, "1m") + "c000";
    client.send(quietAndPing);
    sink.reply(Reply.APPLIED);
    assertThat(client.read(6)).isEqualTo(ack + "d000");
    client.send(quietAndPing);
    sink.reply(RecordingSink.NO_ROOM);
    assertThat(client.atEnd()).isTrue();
  }

  /** A device would reconnect without repeating it, and so undo its report. */
  @ParameterizedTest
  @CsvSource({"gone, dry", "quiet, 1m"})
  void shouldStayConnectedIfAReportWithQos0IsNotConfirmed(String topic, String payload)
      throws Exception {
    sink.withholding = true;
    Client client = connect311("dev", 60, "");
    client.read(4);
    client.send(publish("phial/" + topic + "/dev", 0, payload));
    sink.reply(Reply.Status.OUTDATED);
    client.send("c000");
    assertThat(client.read(2)).isEqualTo("d000");
  }

  @Test
  void shouldSayThatTheIdIsAJob() throws Exception {
    String grace = "26" + hex16("phial-grace") + hex16("1m");
    String connect = hex16("MQTT") + "0502003c" + length(grace) + grace + hex16("job");
    Client client = new Client();
    client.send("10" + length(connect) + connect);
    assertThat(client.packet()).as("CONNACK, accepted").matches("20..0000.*");
    assertThat(sink.specs.get(0).hasTimeout()).isTrue();

    sink.listeners.get(0).refused(Reply.Refused.IS_JOB);
    assertThat(client.packet())
        .as("DISCONNECT, administrative action")
        .matches("e0..98.*")
        .contains(hex16(ClientConnection.text(Reply.Refused.IS_JOB)));
  }

  private double count(String name) {
    return meters.get("phial_ingress_" + name).tag("transport", "mqtt").counter().count();
  }

  private Client connect311(String id, int keepAlive, String will) throws IOException {
    Client client = new Client();
    client.send(connect(id, 4, keepAlive, will));
    return client;
  }

  private Client connect5(String id, int keepAlive, String will) throws IOException {
    Client client = new Client();
    client.send(connect(id, 5, keepAlive, will));
    assertThat(client.packet()).startsWith("20");
    return client;
  }

  private final class Client extends RawMqtt {
    Client() throws IOException {
      super(ingress.port());
      clients.add(this);
    }
  }

  @Test
  void shouldReadAGoodbyeThatPrecedesAReset() throws Exception {
    Client client = new Client();
    client.send(connect("hasty", 4, 60, ""));
    client.read(4);
    sink.resetBeforeReply(client.socket, new byte[] {(byte) 0xC0, 0}, new byte[] {(byte) 0xE0, 0});
    Await.until(() -> sink.calls, List.of("connect hasty", "goodbye hasty"));
  }
}
