package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.freePort;
import static io.phial.node.NodeFixture.get;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.auth.AccessControl;
import io.phial.node.config.AuthSettings;
import io.phial.node.metrics.Metrics;
import io.phial.node.sockets.Reloader;
import io.phial.testkit.ReferencePage;
import io.vertx.core.Vertx;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.ResourceBundle;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Generates the metrics reference from a node with every feature enabled. */
class MetricsReferenceTest {
  @Test
  void shouldDescribeEveryMetric(@TempDir Path directory) throws Exception {
    String scrape = scrapeNode(directory) + scrapeFailureMeters();
    Map<String, String> rows = new TreeMap<>();
    matches("^# TYPE (phial_\\w+) (\\w+)", scrape)
        .forEach(type -> rows.put(type.group(1), row(type.group(1), type.group(2), scrape)));

    assertThat(
            rows.keySet().stream()
                .map(name -> name.replaceAll("_(total|seconds|seconds_max)$", "")))
        .as("the node's metrics and the keys of help.properties")
        .hasSameElementsAs(
            ResourceBundle.getBundle("io.phial.node.metrics.help", Locale.ROOT).keySet());
    // The page chooses its rows. The others are explained only by their HELP line.
    String page = Files.readString(Path.of("../../docs/reference/metrics.md"));
    rows.keySet().removeIf(name -> !page.contains("|`" + name + "`|"));
    String header = "|Metric|Type|Labels|Meaning|\n|---|---|---|---|\n";
    ReferencePage.check("metrics.md", "metrics", header + String.join("", rows.values()));
  }

  private static String row(String name, String type, String scrape) {
    String help =
        matches("^# HELP " + name + " (.*)", scrape)
            .map(line -> line.group(1))
            .findFirst()
            .orElse("");
    assertThat(help).as("the entry for %s in help.properties", name).isNotBlank();
    String labels =
        matches("^" + name + "(_count)?\\{.*", scrape)
            .flatMap(sample -> matches("(\\w+)=\"", sample.group()))
            .map(label -> "`" + label.group(1) + "`")
            .distinct()
            .sorted()
            .collect(joining(", "));
    return "|" + String.join("|", "`" + name + "`", type, labels, help) + "|\n";
  }

  private static Stream<MatchResult> matches(String regex, String text) {
    return Pattern.compile(regex, Pattern.MULTILINE).matcher(text).results();
  }

  /** Returns the meters that a node registers only after a failure, or with certain settings. */
  private static String scrapeFailureMeters() {
    try (Metrics metrics = new Metrics("test", "n1")) {
      metrics.registry().counter("phial_cluster_frames_dropped", "reason", "any").increment();
      new Reloader(metrics.registry(), "phial.settings.reloads", "the settings");
      var keys =
          new AuthSettings(
              List.of("jwks.json"), List.of(), List.of(), List.of(), "", List.of(), false, "", "");
      Vertx vertx = Vertx.vertx();
      new AccessControl(vertx, keys, metrics.registry()).stop();
      vertx.close().await();
      return metrics.scrape();
    }
  }

  static String scrapeNode(Path directory) throws Exception {
    Map<String, String> settings = allFeatures(directory);
    PhialNode node = new PhialNode(config("n1", settings), "test");
    try {
      await(node.start());
      // Each HTTP port registers its request counters on first use.
      URI health = URI.create("http://127.0.0.1:" + settings.get("health.port") + "/livez");
      try (InputStream body = health.toURL().openStream()) {
        assertThat(body).isNotEmpty();
      }
      get(node, "/v1/nodes");
      get(node, "/v1/expectations");
      HttpResponse<String> scrape = get(node, "/metrics");
      assertThat(scrape.statusCode()).as(scrape.body()).isEqualTo(200);
      return scrape.body();
    } finally {
      await(node.stop());
    }
  }

  private static Map<String, String> allFeatures(Path directory) throws Exception {
    Map<String, String> settings = new HashMap<>(certificate(directory));
    List.of("websocket.port", "mqtt.port", "tcp.tls-port").forEach(port -> settings.put(port, "0"));
    settings.put("cluster.view", "hazelcast");
    // The first scrape loads many classes, which takes long on a busy machine.
    settings.put("http.query-timeout", "30s");
    settings.put("hazelcast.port", Integer.toString(freePort()));
    settings.put("health.port", Integer.toString(freePort()));
    settings.put("node.data-dir", directory.toString());
    settings.put("mqtt.broker.url", "mqtt://127.0.0.1:1");
    settings.put("expect.ids", "shop/web min=2");
    settings.put("probe.targets", "db tcp://127.0.0.1:1");
    settings.put("webhooks.urls", "http://127.0.0.1:1/");
    Path secret = Files.writeString(directory.resolve("secret"), "ab".repeat(16));
    settings.put("webhooks.secret-file", secret.toString());
    return settings;
  }

  private static Map<String, String> certificate(Path directory) throws Exception {
    Program.need("openssl", "openssl");
    String key = directory.resolve("key.pem").toString();
    String cert = directory.resolve("cert.pem").toString();
    List<String> command =
        List.of(
            "openssl", "req", "-x509", "-nodes", "-subj", "/CN=test", "-keyout", key, "-out", cert);
    try (Program openssl = Program.start(command)) {
      assertThat(openssl.exit()).as(openssl.output()).isZero();
    }
    return Map.of("tls.key", key, "tls.cert", cert);
  }
}
