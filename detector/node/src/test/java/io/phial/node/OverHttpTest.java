package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.NodeFixture.untilLast;
import static io.phial.node.RecoveryFixture.call;
import static io.phial.node.RecoveryFixture.phial;
import static io.phial.node.RecoveryFixture.status;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.client.FailedChecks;
import io.phial.client.Phial;
import io.phial.node.config.NodeConfig;
import io.phial.protocol.FailedCheck;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Clients, commands and pings that have nothing but the node's URL. */
@Timeout(120)
class OverHttpTest {
  private static PhialNode node;

  @BeforeAll
  static void start() throws Exception {
    Map<String, String> settings =
        Map.of("http.public-url", "https://example.com/phial/", "node.data-dir", "none");
    node = new PhialNode(NodeFixture.config("n1", settings), "test");
    await(node.start());
    RecoveryFixture.untilWhole(node, "n1");
  }

  @AfterAll
  static void stop() throws Exception {
    await(node.stop());
  }

  /** The first address is that of a node that is down. */
  private static Phial.Builder client(String id) {
    return Phial.builder()
        .id(id)
        .nodes("http://127.0.0.1:1", node.info().url())
        .interval(Duration.ofMillis(500));
  }

  private static String shown(String id) throws Exception {
    return json(node, "/v1/clients/" + id).toString();
  }

  @Test
  void shouldBeatAndSayGoodbye() throws Exception {
    try (Phial phial = client("shop/a").payload("v7").zone("z1").profile("service").connect()) {
      until("acks", () -> phial.status().acknowledged() >= 2);
      assertThat(shown("shop/a")).contains("ALIVE", "v7", "z1", "\"http\"");
    }
    untilLast(node, "shop/a", "LEFT");
  }

  @Test
  void shouldReportFailuresAndSilences() throws Exception {
    var starting = new FailedCheck(FailedCheck.State.STARTING, 60_000, "port 80 answers 503");
    // With a long interval, the single beat below neither expires nor leaves the client SUSPECT.
    Phial.Builder manual = client("b").interval(Duration.ofMinutes(1)).manual();
    assertThat(FailedChecks.report(manual.connect(), starting)).isTrue();
    assertThat(shown("b")).contains("UNKNOWN", "port 80 answers 503");

    Phial agent = manual.connect();
    agent.beat();
    untilLast(node, "b", "ALIVE");
    assertThat(agent.handOver(Duration.ofSeconds(30))).isTrue();
    assertThat(manual.connect().gone("no disk & no luck")).isTrue();
    assertThat(shown("b")).contains("DEAD", "no disk & no luck");
  }

  @Test
  void shouldNeitherMendNorRetireAFailedJobWithTheBeatsOfAService() throws Exception {
    assertThat(client("c").interval(Duration.ofHours(1)).startRun().end(3, "disk full")).isTrue();

    try (Phial service = client("c").connect()) {
      until("a refusal", () -> service.status().problem().contains("refused: "));
    }

    assertThat(shown("c")).contains("DEAD", "exit code 3", "disk full");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "the command needs sh")
  void shouldSendTheEndOfTheOutputOnlyOfAFailedCommand() throws Exception {
    String failing = "echo the last words >&2; exit 4";
    assertThat(
            phial(
                node,
                "run",
                "d",
                "--cron",
                "0 0 29 2 *",
                "--send-output",
                "--",
                "sh",
                "-c",
                failing))
        .isEqualTo("4 ");
    assertThat(shown("d")).contains("DEAD", "the last words");

    assertThat(phial(node, "run", "d", "--send-output", "--", "sh", "-c", "echo private >&2"))
        .isEqualTo("0 ");
    assertThat(shown("d")).contains("ALIVE", "-02-29").doesNotContain("private");
  }

  @Test
  void shouldAskTheNextNodeIfOneIsDown() {
    assertThat(phial(node, "members", "--node", "127.0.0.1:1," + node.info().url()))
        .startsWith("0 ");
  }

  @ParameterizedTest
  @CsvSource({
    "/KILL,DEAD,killed by SIGKILL",
    "/SIGTERM,DEAD,killed by SIGTERM",
    "/-9,DEAD,exit code -9",
    "/3221225477,DEAD,exit code 3221225477",
    "?status=down,DEAD,status=down",
    "/0?status=timeout,DEAD,status=timeout",
    "/24?status=success,ALIVE,",
    "/USR1?status=success,ALIVE,",
    "/TERM?status=success,DEAD,killed by SIGTERM",
    "/fail?status=success,DEAD,",
    "/24?status=up,DEAD,exit code 24",
    "/1?status=exit-code,DEAD,status=exit-code",
    "/0?status=protocol,DEAD,status=protocol",
    "/0?status=watchdog,DEAD,status=watchdog",
    "/0?status=oom-kill,DEAD,status=oom-kill",
    "/?status=resources,DEAD,status=resources",
    "/1?status=exec-condition,UNKNOWN,",
    "?status=up,ALIVE,",
    "/0?status=success,ALIVE,"
  })
  void shouldReadSignalsAndStatusesInPings(String suffix, String verdict, @Nullable String reason)
      throws Exception {
    String id = "ping" + suffix.replaceAll("\\W", "");

    assertThat(call(node, "GET", RecoveryFixture.declareJob(node, id) + suffix)).isEqualTo("OK");

    JsonNode job = json(node, "/v1/clients/" + id);
    assertThat(job.path("verdict").asText()).isEqualTo(verdict);
    assertThat(job.path("reason").asText()).contains(Objects.toString(reason, ""));
  }

  @Test
  void shouldNotTakeThePreviewOfALinkForARun() throws Exception {
    String printed = phial(node, "expect", "e", "--every", "1h", "--post-only");
    assertThat(printed).contains("\nhttps://example.com/phial/ping/");
    String path = printed.substring(printed.indexOf("/ping/")).strip();
    assertThat(phial(node, "expect", "e", "--every", "2h")).contains("post-only true");
    call(node, "POST", path + "/1");

    assertThat(status(node, "GET", path)).isEqualTo(405);
    assertThat(status(node, "HEAD", path)).isEqualTo(405);
    assertThat(shown("e")).contains("\"verdict\":\"DEAD\"");
  }

  @Test
  void shouldAllowTheOriginOfThePublicUrl() {
    NodeConfig config =
        NodeFixture.config("n", Map.of("http.public-url", "https://Example.com:443/a/b"));

    assertThat(config.http().corsOrigins()).containsExactly("https://example.com");
  }
}
