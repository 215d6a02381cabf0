package io.phial.node;

import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.RecoveryFixture.phial;
import static io.phial.node.RecoveryFixture.phialWith;
import static io.phial.node.RecoveryFixture.status;
import static io.phial.node.RecoveryFixture.untilVerdict;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.node.cli.CommandLineFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The commands apply and export, against a real node. */
@Timeout(180)
class ApplyTest {
  private final RecoveryFixture nodes = new RecoveryFixture();
  private final ReceiverFixture receiver = new ReceiverFixture();
  @TempDir private Path folder;

  @AfterEach
  void stop() throws Exception {
    nodes.stopAll();
    receiver.close();
  }

  private PhialNode start(Map<String, String> more) throws Exception {
    Map<String, String> settings = new HashMap<>(more);
    settings.put("node.data-dir", folder.resolve("data").toString());
    settings.put("alerts.receivers", receiver.url("/api/v2/alerts"));
    PhialNode node = nodes.start("n1", settings);
    until("ready", () -> NodeFixture.get(node, "/readyz").statusCode() == 200);
    return node;
  }

  private String write(String name, String text) throws IOException {
    Path file = folder.resolve("git").resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text).toString();
  }

  @Test
  void shouldAdoptChangeAndPruneAcrossARestart() throws Exception {
    PhialNode node = start(Map.of());
    String ping = RecoveryFixture.declareJob(node, "shop/backup");
    String git = folder.resolve("git").toString();
    write(
        "jobs/a.yml",
        "set: shop\nexpectations:\n  - {id: shop/backup, on-calendar: daily, severity: info, labels: {team: shop}}");
    write(
        "b.yaml", "set: shop\nexpectations:\n  - {id: shop/sync, interval: 1h, secret-file: key}");
    write(".github/ci.yml", "on: push");

    assertThat(phial(node, "apply", "-f", git, "--dry-run"))
        .startsWith("3 ")
        .contains("~ job shop/backup", "+ job shop/sync");
    assertThat(phial(node, "apply", "-f", git))
        .startsWith("2 ")
        .contains("b.yaml:3: shop/sync: secret-file must be");
    write("key", "a".repeat(22) + "\n");
    assertThat(phial(node, "apply", "-f", git)).startsWith("0 ").contains("1 added, 1 changed");
    assertThat(phial(node, "apply", "-f", git, "--dry-run"))
        .startsWith("0 ")
        .contains("2 unchanged");

    assertThat(status(node, "POST", "/ping/" + "a".repeat(22))).isEqualTo(200);
    assertThat(status(node, "POST", ping + "/fail")).isEqualTo(200);
    receiver.untilHeard("shop/backup", "open");
    assertThat(receiver.last("shop/backup").path("labels").toString())
        .contains("\"team\":\"shop\"", "\"severity\":\"info\"");

    JsonNode labels = receiver.last("shop/backup").path("labels");
    String exported = phial(node, "export");
    nodes.stop(node);
    receiver.requests.clear();
    PhialNode again = start(Map.of());
    assertThat(phial(again, "export")).isEqualTo(exported);
    until("a repeat of the alert", () -> receiver.requests.toString().contains("shop/backup"));
    assertThat(phial(again, "apply", "-f", git + "/b.yaml", "--prune"))
        .startsWith("0 ")
        .contains("- job shop/backup");
    untilVerdict(again, "shop/backup", "LEFT");
    receiver.untilHeard("shop/backup", "closed");
    assertThat(receiver.last("shop/backup").path("labels"))
        .as("the same alert ends")
        .isEqualTo(labels);
    assertThat(status(again, "POST", ping)).isEqualTo(404);
  }

  @Test
  void shouldActWithTheRightsOfItsTokenAndNameItsAuthor() throws Exception {
    var command = new CommandLineFixture();
    command.run("keygen", "--tokens", folder.toString());
    PhialNode node = start(Map.of("auth.jwks", folder.resolve("jwks.json").toString()));
    String ci = token("--subject=shop-ci", "--expect=shop/", "--read=shop/");
    String reader = token("--subject=reviewer", "--read=shop/");
    String own = write("own.yaml", "expectations: [{id: shop/web, min: 2}]");
    String foreign = write("foreign.yaml", "expectations:\n  - {id: bank/web}");

    assertThat(phialWith(ci, node, "apply", "-f", own, "-f", foreign))
        .startsWith("1 ")
        .contains("foreign.yaml:2: bank/web: this needs the expect right", "Nothing was changed");
    assertThat(phialWith(reader, node, "apply", "-f", own, "--dry-run"))
        .startsWith("3 ")
        .contains("+ group shop/web");
    assertThat(phialWith(reader, node, "apply", "-f", own)).startsWith("1 ");
    assertThat(phialWith(ci, node, "apply", "-f", own, "--set", "shop")).startsWith("0 ");
    assertThat(phialWith(reader, node, "history", "shop/", "-o", "json"))
        .contains("shop-ci", "expects shop/web min=2");
  }

  private String token(String... rights) {
    var command = new CommandLineFixture();
    Stream<String> start = Stream.of("token", "--key", folder.resolve("token-key.pem").toString());
    assertThat(command.run(Stream.concat(start, Stream.of(rights)).toArray(String[]::new)))
        .as(command.errors())
        .isZero();
    return command.output().strip();
  }

  @Test
  void shouldNeitherTakeOverALiveServiceNorReadAFileForACaller() throws Exception {
    PhialNode node = start(Map.of());
    RecoveryFixture.call(node, "PUT", "/v1/clients/web/beat?interval=1h");
    String file = write("a.yaml", "expectations: [{id: web, interval: 1h}]");
    assertThat(phial(node, "apply", "-f", file)).startsWith("1 ").contains("a.yaml:1: web: ");
    assertThat(phial(node, "apply", "-f", file, "--replace")).startsWith("0 ");

    byte[] body =
        "expectations: [{id: p, url: 'http://127.0.0.1:1/', secret-file: /etc/hostname}]"
            .getBytes(UTF_8);
    assertThat(RecoveryFixture.send(node, "POST", "/v1/apply", body).body())
        .contains("reads no secret-file");
    assertThat(RecoveryFixture.send(node, "POST", "/v1/apply", "a: [".getBytes(UTF_8)).statusCode())
        .isEqualTo(400);
  }

  @Test
  void shouldHoldBackAlertsWhileARecurringMuteCoversThem() throws Exception {
    PhialNode node = start(Map.of());
    // Each window begins before the last has ended, except on one weekday that is far away.
    int farDay = (Instant.now().atZone(ZoneOffset.UTC).getDayOfWeek().getValue() + 3) % 7;
    String days =
        IntStream.range(0, 7)
            .filter(day -> day != farDay)
            .mapToObj(Integer::toString)
            .collect(Collectors.joining(","));
    String cron = "--cron=0 * * * " + days;
    assertThat(phial(node, "mute", "shop/", cron, "--tz=UTC", "--for=2h"))
        .startsWith("0 ")
        .contains("and again at");
    RecoveryFixture.call(node, "PUT", "/v1/clients/shop/a/beat?interval=1h");
    RecoveryFixture.call(node, "DELETE", "/v1/clients/shop/a/beat?failure=broken");
    until(
        "a muted alert",
        () ->
            json(node, "/v1/alerts").findValues("mutedUntil").stream()
                .anyMatch(JsonNode::isNumber));
    assertThat(receiver.last("shop/a").isMissingNode()).isTrue();

    assertThat(phial(node, "mute", "shop/", "--end"))
        .startsWith("1 ")
        .contains("only with its times");
    assertThat(phial(node, "mute", "shop/", "--end", cron, "--tz=UTC")).startsWith("0 ");
    receiver.untilHeard("shop/a", "open");
  }
}
