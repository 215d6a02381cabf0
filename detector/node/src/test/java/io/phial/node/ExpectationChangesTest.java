package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.RecoveryFixture.call;
import static io.phial.node.RecoveryFixture.phial;
import static io.phial.node.RecoveryFixture.status;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a declaration, a change or a mute replaces, through the API and the commands. */
@Timeout(120)
class ExpectationChangesTest {
  private static final String ALL = "/v1/expectations";
  private static PhialNode node;

  @BeforeAll
  static void start() throws Exception {
    node = new PhialNode(NodeFixture.config("n1", Map.of("node.data-dir", "none")), "test");
    await(node.start());
    RecoveryFixture.untilWhole(node, "n1");
  }

  @AfterAll
  static void stop() throws Exception {
    await(node.stop());
  }

  private static JsonNode stored(String id) throws Exception {
    return json(node, ALL + "?prefix=" + id).at("/expectations/0");
  }

  @Test
  void shouldLetAGroupAndAClientReplaceEachOtherOnlyIfAsked() throws Exception {
    phial(node, "expect", "swap/web", "--min", "3", "--description", "shop");
    assertThat(phial(node, "expect", "swap/web/", "--min", "2"))
        .contains("This replaces: swap/web min=3");
    assertThat(phial(node, "expect", "swap/web", "--min", "2")).doesNotContain("replaces");

    for (String id : List.of("swap/web", "swap/web/")) {
      assertThat(phial(node, "expect", id, "--runbook", "https://wiki.example/"))
          .startsWith("1 ")
          .contains("as a group with a minimum of 2", "--replace");
    }
    assertThat(stored("swap/web/").path("description").asText()).isEqualTo("shop");

    assertThat(call(node, "PUT", ALL + "/swap/web?replace=true")).contains("\"replacedMin\":2");
    assertThat(status(node, "PUT", ALL + "/swap/web/?min=1")).isEqualTo(409);
  }

  @Test
  void shouldTakeOverALiveServiceOnlyIfAsked() throws Exception {
    call(node, "PUT", "/v1/clients/live/beat?interval=1h");
    call(node, "PUT", ALL + "/live");

    assertThat(phial(node, "expect", "live", "--every", "1h")).contains("count as a run");
    assertThat(status(node, "PUT", ALL + "/live?url=tcp://127.0.0.1:1")).isEqualTo(409);
    assertThat(stored("live").path("kind").asText()).isEqualTo("client");

    assertThat(phial(node, "expect", "live", "--every", "1h", "--replace")).contains("/ping/");
  }

  @Test
  void shouldGiveAScheduleButNoProbeToAJobThatReportsAlready() throws Exception {
    call(node, "PUT", "/v1/clients/wrapped/beat?interval=1h&exit=0");

    assertThat(status(node, "PUT", ALL + "/wrapped?url=tcp://127.0.0.1:1")).isEqualTo(409);
    assertThat(status(node, "PUT", ALL + "/wrapped?interval=2h&replace=false")).isEqualTo(409);
    assertThat(phial(node, "expect", "wrapped", "--every", "2h")).contains("grace 1h (default)");
  }

  @Test
  void shouldKeepEachOfManyChangesThatArriveTogether() throws Exception {
    call(node, "PUT", ALL + "/edited?interval=1d");
    List<Callable<String>> changes =
        List.of("grace=7m", "max-run=8m", "post-only=true", "description=nine", "cron=@hourly")
            .stream()
            .<Callable<String>>map(it -> () -> call(node, "PATCH", ALL + "/edited?" + it))
            .toList();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var done : threads.invokeAll(changes)) {
        assertThat(done.get()).doesNotContain("pingPath");
      }
    }
    assertThat(stored("edited").toString())
        .contains("7m", "8m", "post-only", "nine", "@hourly")
        .doesNotContain("interval", "defaulted");

    assertThat(call(node, "PATCH", ALL + "/edited?grace=")).contains("\"grace\":\"30m\"");
  }

  @Test
  void shouldNeitherCreateNorChangeTheKindWithAChange() throws Exception {
    call(node, "PUT", ALL + "/plain");

    assertThat(status(node, "PATCH", ALL + "/absent?description=x")).isEqualTo(404);
    assertThat(status(node, "PATCH", ALL + "/plain?interval=1h")).isEqualTo(409);
    assertThat(status(node, "PATCH", ALL + "/plain?min=2")).isEqualTo(409);
  }

  @Test
  void shouldStoreNoMaskAndMoveNoSecretToAnotherOrigin() throws Exception {
    String path = ALL + "/secret?url=http://127.0.0.1:1/";
    RecoveryFixture.send(node, "PUT", path + "%3Fk&with-secrets=true", "A: b".getBytes(UTF_8));

    for (String method : List.of("PUT", "PATCH")) {
      assertThat(call(node, method, path + "x%3F******")).contains("\"secrets\"");
      assertThat(status(node, method, path + "%3F******%26more")).isEqualTo(400);
      assertThat(status(node, method, path.replace(":1/", ":2/%3F******"))).isEqualTo(400);
    }
    assertThat(status(node, "PUT", path.replace("secret", "new") + "%3F******")).isEqualTo(400);

    call(node, "PATCH", path.replace(":1/", ":2/"));
    assertThat(stored("secret").path("probe").has("secrets")).isFalse();
    call(node, "DELETE", ALL + "/secret");
  }

  @Test
  void shouldSayWhatAMuteReplacesOrThatItCoversNothing() throws Exception {
    call(node, "PUT", "/v1/clients/fleet/1/beat?interval=1h");

    assertThat(phial(node, "mute", "flee")).startsWith("0 Muted").contains("Check its spelling");
    assertThat(phial(node, "mute", "fleet")).doesNotContain("spelling", "replaces");
    assertThat(phial(node, "mute", "fleet", "--for", "5m")).contains("This replaces the mute by");
  }
}
