package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.connect;
import static io.phial.node.NodeFixture.get;
import static io.phial.node.NodeFixture.told;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.client.Phial;
import io.phial.node.config.LogFormat;
import io.phial.node.config.LogLevel;
import io.phial.node.config.NodeConfig;
import io.phial.node.logging.Logging;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.CheckResults;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.SessionKey;
import io.phial.protocol.SessionMasterSecret;
import io.phial.testkit.Fuzz;
import io.phial.testkit.Protocol;
import io.phial.testkit.Talk;
import java.io.IOException;
import java.io.OutputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AfterContainer;
import net.jqwik.api.lifecycle.AfterProperty;
import net.jqwik.api.lifecycle.BeforeContainer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Sends invalid input to every port of a real node. No exception may reach a peer, the log or the
 * error counter, and healthy clients must be unaffected.
 */
class PortsFuzzTest {
  private static final int TRIES = 300;
  private static final NodeConfig CONFIG =
      config("n1", Map.of("mqtt.port", "0", "websocket.port", "0", "clients.grace-min", "25s"));
  private static PhialNode node;
  private static final List<Phial> WITNESSES = new ArrayList<>();
  private static final ListAppender<ILoggingEvent> LOG = new ListAppender<>();
  private static @Nullable Logging logging;

  @BeforeContainer
  static void start() throws Exception {
    NodeConfig.Log usual = new NodeConfig.Log(LogFormat.TEXT, LogLevel.INFO, LogLevel.WARN);
    logging = Logging.configure(usual, OutputStream.nullOutputStream());
    node = new PhialNode(CONFIG, "test");
    await(node.start());
    LOG.start();
    ((Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME)).addAppender(LOG);
    for (Transport transport : Transport.values()) {
      Phial witness = connect("witness-" + transport, transport, Duration.ofSeconds(1), node);
      WITNESSES.add(witness);
      assertThat(witness.awaitRegistered(Duration.ofSeconds(30))).isTrue();
    }
  }

  @AfterContainer
  static void stop() throws Exception {
    WITNESSES.forEach(Phial::abandon);
    WITNESSES.clear();
    ((Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME)).detachAppender(LOG);
    await(node.stop());
    if (logging != null) {
      logging.close();
    }
  }

  @AfterProperty
  void shouldHaveFoundNoDefect() throws Exception {
    List<ILoggingEvent> logged;
    synchronized (LOG) {
      logged = List.copyOf(LOG.list);
    }
    List<String> errors =
        logged.stream()
            .filter(event -> event.getLevel() == Level.ERROR || event.getThrowableProxy() != null)
            .map(event -> event + " " + cause(event))
            .toList();
    assertThat(errors).isEmpty();
    assertThat(get(node, "/metrics").body().lines())
        .filteredOn(line -> line.startsWith("phial_ingress_errors_total"))
        .isNotEmpty()
        .allMatch(line -> line.endsWith(" 0.0"));
    for (Phial witness : WITNESSES) {
      long before = witness.status().acknowledged();
      until("acknowledged", () -> witness.status().acknowledged() > before);
      assertThat(told(node, witness.id())).containsExactly("UNKNOWN ALIVE");
    }
  }

  private static String cause(ILoggingEvent event) {
    return event.getThrowableProxy() == null
        ? ""
        : event.getThrowableProxy().getClassName() + " " + event.getThrowableProxy().getMessage();
  }

  private static void talk(int port, byte[]... said) throws IOException {
    String answer = Talk.over(port, said);
    assertThat(Talk.isTrace(answer)).as(answer).isFalse();
    assertThat(answer.length()).isLessThan(Talk.ANSWER_BYTES_MAX);
  }

  @Property(tries = TRIES)
  void shouldBearAnythingOverTcp(@ForAll long seed) throws IOException {
    talk(node.info().tcp().port(), Protocol.TCP.said(seed));
  }

  @Property(tries = TRIES)
  void shouldBearAnythingOverWebSocket(@ForAll long seed) throws IOException {
    talk(node.ports().webSocket(), Protocol.WEBSOCKET.said(seed));
  }

  @Property(tries = TRIES)
  void shouldBearAnythingOverMqtt(@ForAll long seed) throws IOException {
    talk(node.ports().mqtt(), Protocol.MQTT.said(seed));
  }

  @Property(tries = TRIES)
  void shouldBearAnythingOverHttp(@ForAll long seed) throws IOException {
    talk(node.info().http().port(), Protocol.HTTP.said(seed));
  }

  @Property(tries = TRIES)
  void shouldBearAnythingOnTheGossipPort(@ForAll long seed) throws IOException {
    byte[] frame = new byte[44];
    frame[3] = 40;
    frame[4] = 0x11;
    Fuzz fuzz = new Fuzz(seed);
    talk(node.info().gossip().port(), fuzz.bytes(List.of(frame)));
    send(node.info().gossip(), fuzz.bytes(List.of(frame)));
  }

  @Property(tries = 3_000)
  void shouldBearAnyDatagram(@ForAll long seed) throws IOException {
    send(node.info().udp(), new Fuzz(seed).bytes(datagrams(seed)));
  }

  private static List<byte[]> datagrams(long nonce) {
    SessionKey key = SessionMasterSecret.of(new byte[16]).keyOf(0x12345678);
    ClientTraits traits = new ClientTraits("im", ClientTraits.Mode.BACKGROUND, 240);
    return List.of(
        new RegistrationMessage.Hello(nonce, 0, 7, 1_000, "fuzz-udp", traits).encode(),
        new RegistrationMessage.Challenge(nonce, 3).encode(),
        BeatCodec.beat(key, 0x12345678, 7),
        BeatCodec.beat(key, 0x12345678, 7, new byte[] {1, 2, 3, 4}),
        BeatCodec.announcement(key, 0x12345678, 7, 60_000),
        BeatCodec.checks(key, 0x12345678, 7, new CheckResults(120, 5, 1_000, "503")),
        BeatCodec.goodbye(key, 0x12345678, 8));
  }

  private static void send(Endpoint to, byte[] bytes) throws IOException {
    try (DatagramSocket socket = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      socket.send(
          new DatagramPacket(bytes, bytes.length, new InetSocketAddress(to.host(), to.port())));
    }
  }
}
