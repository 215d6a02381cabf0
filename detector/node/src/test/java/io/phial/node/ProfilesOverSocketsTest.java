package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.client.Phial;
import io.phial.core.blind.BlindCause;
import io.phial.node.config.NodeConfig;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.RegistrationMessage;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Clients name their profile over real sockets. */
@Timeout(120)
class ProfilesOverSocketsTest {
  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static final NodeConfig CONFIG = config("n1", Map.of("profiles.iot.ids", "pump-"));
  private static PhialNode node;

  @BeforeAll
  static void start() throws Exception {
    node = new PhialNode(CONFIG, "test");
    await(node.start());
  }

  @AfterAll
  static void stop() throws Exception {
    await(node.stop());
  }

  @Test
  void shouldTellADatagramClientItsIntervalAndFirstBeat() throws Exception {
    RegistrationMessage.Welcome foreground =
        register(
            "udp-1", 1_000, new ClientTraits("im", ClientTraits.Mode.UNSAID, ClientTraits.UNSAID));
    assertThat(foreground.intervalMillis()).as("the shortest of im").isEqualTo(20_000);
    assertThat(foreground.firstBeatMillis()).isBetween(0, 19_999);
    RegistrationMessage.Welcome background =
        register("udp-1", 1_000, new ClientTraits("im", ClientTraits.Mode.BACKGROUND, 100));
    assertThat(background.session()).isEqualTo(foreground.session());
    assertThat(background.intervalMillis()).as("0.9 of the NAT limit").isEqualTo(90_000);
    JsonNode row = client("udp-1");
    assertThat(row.get("profile").asText()).isEqualTo("im");
    assertThat(row.get("intervalMs").asLong()).isEqualTo(90_000);
    assertThat(row.get("verdict").asText()).isEqualTo("ALIVE");
  }

  @Test
  void shouldTakeTheLongestHello() throws Exception {
    String id = "i".repeat(128);
    ClientTraits traits =
        new ClientTraits("p".repeat(16), ClientTraits.Mode.BACKGROUND, 100, "z".repeat(64));
    assertThat(register(id, 60_000, traits).session()).isNotZero();
    assertThat(client(id).get("verdict").asText()).isEqualTo("ALIVE");
  }

  @Test
  void shouldLeaveOldDatagramClientsAsTheyWere() throws Exception {
    RegistrationMessage.Welcome welcome = register("udp-2", 1_500, ClientTraits.NONE);
    assertThat(welcome.intervalMillis()).isEqualTo(1_500);
    assertThat(welcome.firstBeatMillis()).isEqualTo(-1);
    assertThat(client("udp-2").has("profile")).isFalse();
  }

  @Test
  void shouldTakeTheProfileOfALineAndAnswerAsEver() throws Exception {
    Endpoint tcp = node.info().tcp();
    try (Socket socket = new Socket(tcp.host(), tcp.port())) {
      socket
          .getOutputStream()
          .write(
              "HEARTBEAT tcp-1 interval=2s profile=game nat=90s\n"
                  .getBytes(StandardCharsets.US_ASCII));
      assertThat(socket.getInputStream().readNBytes(4)).asString().isEqualTo("ACK\n");
      JsonNode row = client("tcp-1");
      assertThat(row.get("profile").asText()).isEqualTo("game");
      assertThat(row.get("intervalMs").asLong()).isEqualTo(2_000);
      assertThat(row.get("intervalReason").asText()).endsWith("NAT timeout 1m30s");
    }
  }

  @Test
  void shouldTellAnIntervalToALineThatAsksForIt() throws Exception {
    Endpoint tcp = node.info().tcp();
    try (Socket socket = new Socket(tcp.host(), tcp.port())) {
      socket
          .getOutputStream()
          .write("HEARTBEAT tcp-2 profile=im can=interval\n".getBytes(StandardCharsets.US_ASCII));
      String answer = "ACK\nINTERVAL 48000ms\n";
      assertThat(socket.getInputStream().readNBytes(answer.length())).asString().isEqualTo(answer);
      JsonNode row = client("tcp-2");
      assertThat(row.get("intervalMs").asLong()).isEqualTo(48_000);
      assertThat(row.get("intervalReason").asText()).contains("for DEAD within");
    }
  }

  @Test
  void shouldChooseTheIntervalOfTheSdkOverTcp() throws Exception {
    Phial.Builder described =
        Phial.builder().nodes(List.of(node.info().tcp())).transport(Transport.TCP).profile("im");
    try (Phial left = described.id("sdk-1").connect();
        Phial declared = described.id("sdk-2").interval(Duration.ofSeconds(1)).connect()) {
      until("48 s", () -> left.status().interval().toSeconds() == 48);
      until("20 s, the shortest of im", () -> declared.status().interval().toSeconds() == 20);
      assertThat(client("sdk-1").get("intervalMs").asLong()).isEqualTo(48_000);
      assertThat(client("sdk-2").get("intervalMs").asLong()).isEqualTo(20_000);
    }
  }

  @Test
  void shouldGiveTheProfileOfAnIdToWhoNamesNone() throws Exception {
    Endpoint tcp = node.info().tcp();
    try (Socket socket = new Socket(tcp.host(), tcp.port())) {
      socket
          .getOutputStream()
          .write("HEARTBEAT pump-9 interval=2s\n".getBytes(StandardCharsets.US_ASCII));
      assertThat(socket.getInputStream().readNBytes(4)).asString().isEqualTo("ACK\n");
      assertThat(client("pump-9").get("profile").asText()).isEqualTo("iot");
    }
  }

  @Test
  void shouldTellAnHttpClientItsIntervalAndShortenTooLongAPayload() throws Exception {
    HttpResponse<String> answer = put("http-1?interval=1s&profile=im", "x");
    assertThat(answer.statusCode()).isEqualTo(200);
    assertThat(new ObjectMapper().readTree(answer.body()).get("intervalMs").asLong())
        .isEqualTo(20_000);
    assertThat(client("http-1").get("profile").asText()).isEqualTo("im");
    assertThat(client("http-1").get("transport").asText()).isEqualTo("TCP");
    HttpResponse<String> tooLong = put("http-2?interval=1s&profile=game", "x".repeat(65));
    assertThat(tooLong.statusCode()).isEqualTo(200);
    assertThat(client("http-2").get("payload").asText()).hasSize(64);
    assertThat(put("http-2?profile=GAME", "").statusCode()).isEqualTo(400);
  }

  @Test
  void shouldCountANameThatNobodyKnowsAndJudgeAsWithout() throws Exception {
    assertThat(put("http-3?interval=1s&profile=nobody", "").statusCode()).isEqualTo(200);
    assertThat(client("http-3").has("profile")).isFalse();
    Endpoint http = node.info().http();
    HttpResponse<String> metrics = get("http://" + http + "/metrics");
    assertThat(metrics.body().lines().filter(l -> l.startsWith("phial_profiles_unknown_total")))
        .singleElement()
        .satisfies(line -> assertThat(line).doesNotEndWith(" 0.0"));
  }

  @Test
  void shouldDoubtThatMostServicesDiedAtOnce() throws Exception {
    ClientTraits rack = ClientTraits.NONE.withZone("rack-7");
    int clients = 120;
    for (int n = 0; n < clients; n++) {
      if (n % 2 == 0) {
        int status = put("server-" + n + "?interval=1s&zone=rack-7", "").statusCode();
        assertThat(status).isEqualTo(200);
      } else {
        register("server-" + n, 1_000, rack);
      }
    }
    String reason = "";
    long giveUp = System.nanoTime() + 90_000_000_000L;
    for (int n = 0;
        !reason.contains(BlindCause.CROWD.text()) && System.nanoTime() - giveUp < 0;
        n++) {
      reason = client("server-" + n % clients).get("reason").asText();
    }
    assertThat(reason).contains(BlindCause.CROWD.text());
  }

  /** Asks again after a refusal, which a node that has just stalled may give. */
  private static RegistrationMessage.Welcome register(
      String id, int intervalMillis, ClientTraits traits) throws Exception {
    AtomicReference<RegistrationMessage> answer = new AtomicReference<>();
    until(
        "a welcome for " + id,
        () -> {
          answer.set(sayHello(id, intervalMillis, traits));
          return answer.get() instanceof RegistrationMessage.Welcome;
        });
    return (RegistrationMessage.Welcome) answer.get();
  }

  private static RegistrationMessage sayHello(String id, int intervalMillis, ClientTraits traits)
      throws Exception {
    try (DatagramSocket socket = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      socket.setSoTimeout(20_000);
      var hello = new RegistrationMessage.Hello(42, 0, 7, intervalMillis, id, traits);
      RegistrationMessage first = ask(socket, hello.encode());
      return first instanceof RegistrationMessage.Challenge challenge
          ? ask(socket, hello.withCookie(challenge.cookie()).encode())
          : first;
    }
  }

  private static RegistrationMessage ask(DatagramSocket socket, byte[] data) throws Exception {
    Endpoint udp = node.info().udp();
    InetSocketAddress to = new InetSocketAddress(udp.host(), udp.port());
    socket.send(new DatagramPacket(data, data.length, to));
    DatagramPacket answer = new DatagramPacket(new byte[256], 256);
    socket.receive(answer);
    byte[] received = Arrays.copyOf(answer.getData(), answer.getLength());
    return RegistrationMessage.decode(received, received.length);
  }

  /** Repeats a beat that gets 503, as a client would. */
  private static HttpResponse<String> put(String idAndQuery, String body) throws Exception {
    int query = idAndQuery.indexOf('?');
    String path = "/v1/clients/" + idAndQuery.substring(0, query) + "/beat";
    URI uri = URI.create("http://" + node.info().http() + path + idAndQuery.substring(query));
    HttpRequest request =
        HttpRequest.newBuilder(uri).PUT(HttpRequest.BodyPublishers.ofString(body)).build();
    AtomicReference<HttpResponse<String>> answer = new AtomicReference<>();
    until(
        "an answer to " + idAndQuery,
        () -> {
          answer.set(HTTP.send(request, HttpResponse.BodyHandlers.ofString()));
          return answer.get().statusCode() != 503;
        });
    return answer.get();
  }

  /** Waits for the client, because a line is acknowledged before its owner has it. */
  private static JsonNode client(String id) throws Exception {
    String uri = "http://" + node.info().http() + "/v1/clients/" + id;
    until("the client " + id, () -> get(uri).statusCode() == 200);
    return new ObjectMapper().readTree(get(uri).body());
  }

  private static HttpResponse<String> get(String uri) throws Exception {
    return HTTP.send(
        HttpRequest.newBuilder(URI.create(uri)).build(), HttpResponse.BodyHandlers.ofString());
  }
}
