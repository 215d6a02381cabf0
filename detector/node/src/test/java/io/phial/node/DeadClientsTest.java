package io.phial.node;

import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.RecoveryFixture.call;
import static io.phial.node.RecoveryFixture.phial;
import static io.phial.node.RecoveryFixture.phialWith;
import static io.phial.node.RecoveryFixture.status;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.node.cli.CommandLineFixture;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A DEAD client can be found after its retention: in the lists, or else in the history. */
@Timeout(240)
class DeadClientsTest {
  private final RecoveryFixture nodes = new RecoveryFixture();
  @TempDir private Path directory;

  @AfterEach
  void stop() throws Exception {
    nodes.stopAll();
  }

  private PhialNode start(Map<String, String> more) throws Exception {
    Map<String, String> settings = new HashMap<>(more);
    settings.put("node.data-dir", directory.resolve("data").toString());
    settings.put("clients.dead-retention", "5s");
    return nodes.start("n1", settings);
  }

  private static void fail(PhialNode node, String id) throws Exception {
    call(node, "PUT", "/v1/clients/" + id + "/beat?interval=1h");
    call(node, "DELETE", "/v1/clients/" + id + "/beat?failure=valve+stuck");
  }

  /** A member of a group that has its minimum opens no alert, so only its retention keeps it. */
  private static void failWithoutAlert(PhialNode node, String... names) throws Exception {
    call(node, "PUT", "/v1/expectations/pool?min=1");
    call(node, "PUT", "/v1/clients/pool/live-7731/beat?interval=1h");
    for (String name : names) {
      fail(node, "pool/" + name);
    }
    until("the drop", () -> json(node, "/v1/clients?prefix=pool").path("total").asInt() == 1);
  }

  private static List<String> ids(JsonNode page) {
    return page.path("clients").valueStream().map(row -> row.path("id").asText()).toList();
  }

  @Test
  void shouldListAndCountClientsWhileTheirAlertsAreOpen() throws Exception {
    PhialNode node = start(Map.of());
    fail(node, "valve");
    for (int i = 0; i < 30; i++) {
      fail(node, "meters/" + i);
    }
    // This one has failed last, so the retention of the others has ended too.
    failWithoutAlert(node, "last");

    until("alerts", () -> RecoveryFixture.alerts(node).size() == 2);
    assertThat(json(node, "/v1/summary").at("/clients/DEAD").asInt()).isEqualTo(31);
    assertThat(json(node, "/v1/clients/valve").has("former")).isFalse();
    assertThat(phial(node, "alerts")).contains("phial clients 'meters/*' --verdict DEAD");
    assertThat(phial(node, "clients", "meters/*", "--verdict", "DEAD"))
        .contains("meters/17", "valve stuck", "30 of 30 clients");
  }

  @Test
  void shouldFindAFormerClientByItsIdOrAPartOfIt() throws Exception {
    PhialNode first = start(Map.of());
    failWithoutAlert(first, "Valve-7731-zq", "a_7731", "back-7731", "other");
    call(first, "PUT", "/v1/clients/pool/back-7731/beat?interval=1h");
    fail(first, "solo-7731");
    nodes.stopAll();
    PhialNode node = start(Map.of());

    assertThat(phial(node, "explain", "pool/Valve-7731-zq"))
        .startsWith("0 ")
        .contains("DEAD", "valve stuck", "no longer listed");
    assertThat(phial(node, "check", "pool/other")).startsWith("4 ");
    assertThat(phial(node, "clients", "--search", "valve-77")).contains("stuck", "1 of 1 clients");
    assertThat(status(node, "GET", "/v1/clients/pool/other?local=true")).isEqualTo(404);
    assertThat(status(node, "GET", "/v1/clients/pool/never")).isEqualTo(404);

    JsonNode page = json(node, "/v1/clients?search=7731&limit=2");
    assertThat(ids(page)).containsExactly("pool/Valve-7731-zq", "pool/a_7731");
    assertThat(page.path("total").asInt()).isEqualTo(5);
    assertThat(ids(json(node, "/v1/clients?search=7731&after=pool/a_7731")))
        .containsExactly("pool/back-7731", "pool/live-7731", "solo-7731");
    assertThat(ids(json(node, "/v1/clients?search=7731&verdict=DEAD&prefix=pool")))
        .containsExactly("pool/Valve-7731-zq", "pool/a_7731");
    assertThat(ids(json(node, "/v1/clients?search=_7"))).containsExactly("pool/a_7731");
  }

  @Test
  void shouldShowFormerClientsOnlyToThoseWhoMayReadThem() throws Exception {
    failWithoutAlert(start(Map.of()), "gone");
    nodes.stopAll();
    var line = new CommandLineFixture();
    assertThat(line.run("keygen", "--tokens", directory.toString())).isZero();
    PhialNode node = start(Map.of("auth.jwks", directory.resolve("jwks.json").toString()));

    assertThat(phialWith(token("pool/"), node, "clients", "--search", "gone")).contains("1 of 1");
    assertThat(phialWith(token("shop/"), node, "clients", "--search", "gone")).contains("0 of 0");
    assertThat(phialWith(token("shop/"), node, "explain", "pool/gone")).startsWith("1 no client");
  }

  private String token(String prefix) {
    var line = new CommandLineFixture();
    line.run("token", "--key", directory.resolve("token-key.pem").toString(), "--read", prefix);
    return line.output().strip();
  }
}
