package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.connect;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.metric;
import static io.phial.node.NodeFixture.told;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.NodeFixture.untilLast;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.Transport;
import io.phial.client.Phial;
import io.phial.core.placement.Slots;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;

/** Tests two nodes with a real store. The second node leaves in the last test. */
@Timeout(120)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class TwoNodesTest {
  private static final Duration INTERVAL = Duration.ofMillis(250);

  private static PhialNode first = new PhialNode(config("n1", Map.of()), "test");
  private static PhialNode second = first;
  private static boolean secondLeft;

  private final List<Phial> clients = new ArrayList<>();

  @BeforeAll
  static void start() throws Exception {
    List<PhialNode> both = NodeFixture.two(Map.of());
    first = both.get(0);
    second = both.get(1);
  }

  @AfterAll
  static void stop() throws Exception {
    if (!secondLeft) {
      await(second.stop());
    }
    await(first.stop());
  }

  @AfterEach
  void abandon() {
    clients.forEach(Phial::abandon);
  }

  private Phial client(String id, Transport transport, Duration interval, PhialNode... nodes) {
    Phial phial = connect(id, transport, interval, nodes);
    clients.add(phial);
    return phial;
  }

  /** Returns a client of the first node that stays ALIVE when its beats are late. */
  private Phial patientClient(String id) {
    Phial phial = NodeFixture.connectWithGrace(id, Transport.UDP, INTERVAL, first);
    clients.add(phial);
    return phial;
  }

  /** Returns an id whose slot the given node owns. */
  private static String idAt(PhialNode owner, String prefix) {
    for (int i = 0; ; i++) {
      String id = prefix + i;
      if (owner.isOwnerOf(Slots.slotOf(id))) {
        return id;
      }
    }
  }

  @Test
  @Order(1)
  void shouldJudgeAtTheOwnerWhatBeatsAtTheOtherNode() throws Exception {
    String id = idAt(second, "forwarded");
    double before = metric(first, "phial_routing_total{outcome=\"forwarded\"}");
    Phial phial = patientClient(id);
    for (PhialNode node : List.of(first, second)) {
      untilLast(node, id, "ALIVE");
    }
    until(
        "forwarding",
        () -> metric(first, "phial_routing_total{outcome=\"forwarded\"}") >= before + 5);
    JsonNode row = json(first, "/v1/clients/" + id);
    assertThat(row.at("/home").asText()).isEqualTo("n2");
    until("beats at the owner", () -> json(second, "/v1/clients/" + id).at("/beats").asInt() >= 5);
    assertThat(phial.status().registrations()).isEqualTo(1);

    phial.close();
    for (PhialNode node : List.of(first, second)) {
      untilLast(node, id, "LEFT");
      assertThat(told(node, id)).startsWith("UNKNOWN ALIVE").doesNotHaveDuplicates();
    }
  }

  /** Reads ids and events after the given id, until the client reaches the given verdict. */
  private static List<String> log(PhialNode node, String after, String client, String verdict)
      throws Exception {
    List<String> lines = new ArrayList<>();
    try (BufferedReader stream = NodeFixture.stream(node, "/v1/events?after=" + after)) {
      for (String line = stream.readLine(); line != null; line = stream.readLine()) {
        if (line.isEmpty() && lines.size() % 2 == 1) {
          lines.remove(lines.size() - 1); // an id without an event
        }
        if (line.startsWith("id: ") || line.startsWith("data: ")) {
          lines.add(line);
        }
        if (line.contains("\"id\":\"" + client + "\"") && line.contains("\"to\":\"" + verdict)) {
          return lines;
        }
      }
    }
    throw new IllegalStateException("the stream ended");
  }

  @Test
  @Order(2)
  void shouldServeOneLogOnEveryNodeAndResumeItOnTheOther() throws Exception {
    String id = idAt(second, "logged");
    Phial phial = patientClient(id);
    untilLast(second, id, "ALIVE");
    List<String> upToAlive = log(first, "0", id, "ALIVE");
    assertThat(upToAlive).anyMatch(line -> line.contains("\"kind\":\"node\",\"id\":\"n2\""));
    String last = upToAlive.get(upToAlive.size() - 2).substring(4);
    assertThat(upToAlive.get(upToAlive.size() - 1)).contains("\"judge\":\"n2\"");
    phial.close();
    assertThat(log(first, last, id, "LEFT"))
        .as("exactly there")
        .noneMatch(line -> line.contains("\"to\":\"ALIVE\"") && line.contains(id));
    List<String> resumed = log(second, last, id, "LEFT");
    assertThat(resumed).noneMatch(line -> line.contains("{\"missed\""));
    List<String> whole = log(second, "0", id, "LEFT");
    assertThat(whole).doesNotHaveDuplicates().noneMatch(line -> line.contains("{\"missed\""));
    assertThat(whole).containsAll(ofClients(upToAlive)).containsAll(ofClients(resumed));
  }

  private static List<String> ofClients(List<String> lines) {
    return lines.stream().filter(line -> line.contains("\"kind\":\"client\"")).toList();
  }

  @Test
  @Order(2)
  void shouldRegisterAgainWhenTheOwnerForgotTheSession() throws Exception {
    String id = idAt(second, "forgotten");
    Phial phial = patientClient(id);
    untilLast(second, id, "ALIVE");
    second.forgetClients();
    until("registered again", () -> phial.status().registrations() >= 2);
    until(
        "judged again",
        () -> json(second, "/v1/clients/" + id).at("/verdict").asText().equals("ALIVE"));
    until("acknowledged", () -> phial.status().registered());
  }

  @Test
  @Order(3)
  void shouldKnowAProgramThatWasGoneAndCameBackToTheOtherNode() throws Exception {
    try (Socket before = say(first, "HEARTBEAT returning interval=1s\nGONE exit code 1\n")) {
      untilVerdict("returning", "DEAD");
      // A node that has just stalled cannot date a connection, and asks its client to try again.
      until(
          "the return",
          () -> {
            try (Socket after = say(second, "HEARTBEAT returning interval=1s\n")) {
              after.setSoTimeout(30_000);
              return after.getInputStream().read() == 'A'
                  && json(first, "/v1/clients/returning").at("/verdict").asText().equals("ALIVE")
                  && json(second, "/v1/clients/returning").at("/verdict").asText().equals("ALIVE");
            }
          });
      assertThat(before.isClosed()).isFalse();
    }
  }

  private static Socket say(PhialNode node, String lines) throws IOException {
    Socket socket = new Socket(node.info().tcp().host(), node.info().tcp().port());
    socket.getOutputStream().write(lines.getBytes(StandardCharsets.US_ASCII));
    return socket;
  }

  private static void untilVerdict(String id, String verdict) throws Exception {
    for (PhialNode node : List.of(first, second)) {
      until(
          verdict + " at " + node.info().id(),
          () -> json(node, "/v1/clients/" + id).at("/verdict").asText().equals(verdict));
    }
  }

  @Test
  @Order(3)
  void shouldListTheClientsOfBoth() throws Exception {
    List<String> ids = new ArrayList<>();
    for (PhialNode owner : List.of(first, second)) {
      String udp = idAt(owner, "listed");
      String tcp = "connected-" + owner.info().id();
      patientClient(udp);
      client(tcp, Transport.TCP, INTERVAL, owner);
      ids.addAll(List.of(udp, tcp));
    }
    for (PhialNode node : List.of(first, second)) {
      // A list is partial if the other node takes a second to answer.
      AtomicReference<JsonNode> last = new AtomicReference<>();
      until(
          "a whole list of all",
          () -> {
            last.set(json(node, "/v1/clients?verdict=ALIVE"));
            return !last.get().at("/partial").asBoolean()
                && last.get().at("/clients").findValuesAsText("id").containsAll(ids);
          });
      JsonNode answer = last.get();
      assertThat(answer.at("/clients").findValuesAsText("home")).contains("n1", "n2");
      assertThat(answer.at("/clients").findValuesAsText("id")).isSorted().doesNotHaveDuplicates();
    }
    assertThat(json(first, "/v1/clients?local=true").at("/clients").findValuesAsText("home"))
        .containsOnly("n1");
    for (String id : ids) {
      assertThat(told(first, id)).as(id).containsOnlyOnce("UNKNOWN ALIVE");
      assertThat(told(second, id)).as(id).containsOnlyOnce("UNKNOWN ALIVE");
    }
  }

  @Test
  @Order(4)
  void shouldHandItsClientsOverWhenItLeaves() throws Exception {
    List<String> ids = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      String udp = idAt(second, "handed-" + i + "-");
      String tcp = "moving-" + i;
      client(udp, Transport.UDP, Duration.ofSeconds(1), second, first);
      client(tcp, Transport.TCP, Duration.ofSeconds(1), second, first);
      ids.addAll(List.of(udp, tcp));
    }
    for (String id : ids) {
      untilLast(first, id, "ALIVE");
    }
    await(second.stop());
    secondLeft = true;
    for (String id : ids) {
      until(
          id + " judged by the other node",
          () -> {
            JsonNode row = json(first, "/v1/clients/" + id + "?local=true");
            return row.at("/verdict").asText().equals("ALIVE");
          });
      List<String> told = told(first, id);
      assertThat(told).as(id).startsWith("UNKNOWN ALIVE");
      assertThat(told).as(id).noneMatch(words -> words.endsWith("SUSPECT"));
      assertThat(told).as(id).noneMatch(words -> words.endsWith("DEAD"));
      assertThat(told).as("a new judge is no news").doesNotContain("ALIVE UNKNOWN");
    }
    JsonNode nodes = json(first, "/v1/nodes");
    assertThat(nodes.at("/nodes/0/slots").asInt()).isEqualTo(4096);
  }
}
