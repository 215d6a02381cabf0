package io.phial.chaos.notices;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.JavaCommand;
import io.phial.harness.ChildProcess;
import io.phial.harness.Poll;
import io.phial.harness.PortBlock;
import io.phial.harness.Tool;
import io.phial.harness.Warden;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows a job from its ping URL to Alertmanager, with Debian's programs as they are. */
class BackupAlertsIT {
  private static final Duration LIMIT = Duration.ofSeconds(100);
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Deque<AutoCloseable> OPENED = new ArrayDeque<>();

  @TempDir private static Path dir;
  private static String node;
  private static String alertmanager;

  @BeforeAll
  static void start() throws Exception {
    assumeTrue(has("prometheus-alertmanager") && has("curl"), "needs Alertmanager and curl");
    String address = "127.0.0.1:" + open(PortBlock.reserve(1, new SplittableRandom())).first();
    alertmanager = "http://" + address + "/api/v2/alerts";
    List<String> settings = List.of("alerts.receivers=" + alertmanager, "alerts.close-after=1s");
    var cluster = open(new DemoCluster(ClusterSpec.defaults().withNodes(1).withSettings(settings)));
    cluster.start();
    node = cluster.nodes().get(0).ports().url();
    Path config =
        Files.writeString(
            dir.resolve("alertmanager.yml"),
            """
            route:
              receiver: nobody
              routes:
                - {matchers: [alertname=Watchdog], receiver: phial, group_wait: 0s, group_interval: 1s, repeat_interval: 1s}
            receivers:
              - name: nobody
              - name: phial
                webhook_configs:
                  - {url: 'PING', send_resolved: false}
            """
                .replace("PING", expect("watchdog", "--every", "2s", "--grace", "4s")));
    List<String> command =
        List.of(
            "prometheus-alertmanager",
            "--config.file=" + config,
            "--storage.path=" + dir.resolve("alertmanager"),
            "--web.listen-address=" + address,
            "--cluster.listen-address=");
    Path log = dir.resolve("alertmanager.log");
    Warden warden = open(Warden.start());
    ChildProcess child =
        ChildProcess.start("alertmanager", command, Map.of(), log, line -> {}, warden);
    OPENED.push(() -> child.end(Duration.ZERO));
    await(alertmanager, JsonNode::isArray);
  }

  @AfterAll
  static void stop() throws Exception {
    while (!OPENED.isEmpty()) {
      OPENED.pop().close();
    }
  }

  @Test
  void shouldAlertWithTheLogOfAFailedBackupUntilTheNextGoodOne() throws Exception {
    assumeTrue(has("borgmatic") && has("borg"), "needs borgmatic");
    String url = expect("backup", "--cron", "0 3 * * 1-5");
    Path files = Files.createDirectory(dir.resolve("files"));
    // Their names make the log as long as borgmatic allows.
    for (int i = 0; i < 1_000; i++) {
      Files.createFile(files.resolve("a-long-name-".repeat(10) + i));
    }
    Files.writeString(
        dir.resolve("borgmatic.yaml"),
        """
        location: {source_directories: ['DIR/files'], repositories: ['DIR/repository']}
        hooks:
          after_backup: ['test -e DIR/disk || { echo the disk is $((90 + 9))% full; exit 1; }']
          healthchecks: {ping_url: 'PING'}
        """
            .replace("DIR", dir.toString())
            .replace("PING", url));
    assertThat(borgmatic("init", "--encryption", "none")).isZero();

    assertThat(borgmatic("create", "--files", "--monitoring-verbosity", "2")).isNotZero();
    JsonNode alert = awaitAlert("backup");
    assertThat(alert.at("/annotations/reason").asText()).contains("run failed after");
    assertThat(alert.at("/annotations/details").asText())
        .contains("the disk is 99% full", "/ping/***");
    assertThat(alert.toString()).doesNotContain(url.substring(url.lastIndexOf('/') + 1));

    Files.createFile(dir.resolve("disk"));
    assertThat(borgmatic("create")).isZero();
    await(alertsOf("backup"), JsonNode::isEmpty);
  }

  @Test
  void shouldShowTheExitCodeThatCurlSends() throws Exception {
    String url = expect("report", "--every", "30d");

    Tool.run("curl", "-fsS", "--retry", "9", url + "/42?rid=7");
    assertThat(awaitAlert("report").at("/annotations/reason").asText()).contains("exit code 42");

    Tool.run("curl", "-fsSI", "--retry", "9", url + "/0");
    await(alertsOf("report"), JsonNode::isEmpty);
  }

  @Test
  void shouldTakeAnAlertThatAlwaysFiresAsAHeartbeat() throws Exception {
    fireWatchdogUntil(Instant.now().plusSeconds(3_600));
    await(
        node + "/v1/clients/watchdog",
        job ->
            job.path("verdict").asText().equals("ALIVE")
                && job.path("beats").asInt() >= 3
                && job.path("payload").asText().contains("Watchdog"));
    await(alertsOf("watchdog"), JsonNode::isEmpty);

    fireWatchdogUntil(Instant.now());
    awaitAlert("watchdog");
  }

  /** Does what Prometheus does for a rule. */
  private static void fireWatchdogUntil(Instant end) throws Exception {
    var alert =
        Map.of(
            "labels",
            Map.of("alertname", "Watchdog"),
            "startsAt",
            Instant.EPOCH.toString(),
            "endsAt",
            end.toString());
    String body = JSON.writeValueAsString(List.of(alert));
    Tool.run("curl", "-fsS", "-H", "content-type: application/json", "-d", body, alertmanager);
  }

  /** Runs {@code phial expect}, and returns the URL that it prints. */
  private static String expect(String... options) throws Exception {
    List<String> args = new ArrayList<>(List.of("expect", "--node", node));
    args.addAll(List.of(options));
    String output =
        Tool.attempt(LIMIT, JavaCommand.of("io.phial.node.cli.Main", 64, args)).output();
    assertThat(output).contains(node + "/ping/");
    return output.lines().filter(line -> line.startsWith(node)).findFirst().orElseThrow();
  }

  private static int borgmatic(String... action) throws Exception {
    List<String> command = new ArrayList<>(List.of("env", "HOME=" + dir, "borgmatic"));
    command.addAll(List.of(action));
    command.addAll(List.of("--config", dir + "/borgmatic.yaml"));
    return Tool.attempt(LIMIT, command).exitCode();
  }

  private static String alertsOf(String id) {
    return alertmanager + "?filter=id%3D" + id;
  }

  private static JsonNode awaitAlert(String id) throws InterruptedException {
    return await(alertsOf(id), alerts -> !alerts.isEmpty()).get(0);
  }

  private static JsonNode await(String url, Predicate<JsonNode> condition)
      throws InterruptedException {
    var last = new AtomicReference<JsonNode>();
    Poll.Question holds =
        () -> {
          try (var body = URI.create(url).toURL().openStream()) {
            last.set(JSON.readTree(body));
            return condition.test(last.get());
          } catch (IOException notYet) {
            return false;
          }
        };
    assertThat(Poll.until(LIMIT, holds)).as(() -> url + " answered " + last).isTrue();
    return last.get();
  }

  private static <T extends AutoCloseable> T open(T resource) {
    OPENED.push(resource);
    return resource;
  }

  private static boolean has(String program) throws Exception {
    return Tool.attempt(LIMIT, List.of("sh", "-c", "command -v " + program)).exitCode() == 0;
  }
}
