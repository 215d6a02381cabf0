package io.phial.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.node.config.Setting;
import io.phial.node.config.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the charts with a real Helm: lint, rendering, validation, cross-checks and bad values. */
class ChartTest {
  private static final int STACKS_AND_JVM_MEBIBYTES = 64;

  private static Charts charts;

  @BeforeAll
  static void layOut() throws IOException {
    Charts.missing().ifPresent(why -> Assumptions.abort(why));
    charts = new Charts();
  }

  @AfterAll
  static void remove() {
    if (charts != null) {
      charts.close();
    }
  }

  @Test
  void shouldLintAndBeReadStrictlyAndHangTogether() throws IOException {
    List<Path[]> sets = ChartClaims.sets(charts);
    assertThat(sets).hasSizeGreaterThanOrEqualTo(9);
    for (Path[] values : sets) {
      assertThat(charts.lints(charts.nodes(), values)).as("lint %s", (Object) values).isTrue();
      String rendered = charts.render(charts.nodes(), "rel", "ns", values);
      assertThat(ChartReview.of(new Manifests(rendered))).as("%s", (Object) values).isEmpty();
    }
  }

  @Test
  void shouldNoticeWhatDoesNotFit() throws IOException {
    String rendered = charts.render(charts.nodes(), "rel", "ns");
    String broken =
        rendered
            .replace("targetPort: udp", "targetPort: upd")
            .replace("{path: /readyz, port: health}", "{path: /readyz, port: halth}")
            .replace("name: tmp, mountPath", "name: temp, mountPath")
            .replace("minReadySeconds", "minReadySecs")
            .replace("namespaceSelector: {}", "namespaceSelector: {matchLabels: {a: b}}");
    assertThat(ChartReview.of(new Manifests(broken)))
        .anyMatch(problem -> problem.contains("upd"))
        .anyMatch(problem -> problem.contains("halth"))
        .anyMatch(problem -> problem.contains("temp"))
        .anyMatch(problem -> problem.contains("minReadySecs"))
        .anyMatch(problem -> problem.contains("each other's API"));
  }

  @Test
  void shouldRefuseEveryMistypedKeyByItsName() throws IOException {
    assertThat(ChartClaims.typos(charts)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "prometheusRule: {enabled: true, disabled: [PhialDwon]} | disabled has PhialDwon",
        "replicas: many | replicas",
        "networkPolicy: {enabled: 'yes'} | networkPolicy",
        "secrets: {generate: false} | existingSecret is required",
        "node: {config: {webhooks.secret: abc}} | webhooks.secret is managed by the chart",
        "node: {config: {auth.open: true}} | auth.open is managed by the chart",
        "terminationGracePeriodSeconds: 20 | more than node.stopTimeout, 20s",
        "node: {stopTimeout: 1m} | more than node.stopTimeout, 1m",
        "node: {config: {mqtt.port: 1883}} | mqtt.port",
        "node: {config: {node.id: n1}} | node.id is managed by the chart",
        "node: {config: {member.stabilty: 5s}} | 'member.stabilty'",
        "node: {config: {profiles.iot.interval-mni: 5s}} | 'profiles.iot.interval-mni'",
      })
  void shouldRefuseWhatCannotBeMeant(String values, String named) throws IOException {
    Path file = charts.values(values);
    assertThatThrownBy(() -> charts.render(charts.nodes(), "rel", "ns", file))
        .hasMessageContaining(named);
  }

  @Test
  void shouldServeThoseOutsideWhenAServiceIsOpenToThem() throws IOException {
    String inside = charts.render(charts.nodes(), "rel", "ns");
    assertThat(inside).contains("- namespaceSelector: {}").doesNotContain("clients.redirect");
    Path api = charts.values("services: {api: {type: LoadBalancer}}");
    assertThat(charts.render(charts.nodes(), "rel", "ns", api))
        .doesNotContain("namespaceSelector", "clients.redirect");
    Path tcp = charts.values("services: {tcp: {type: NodePort}}");
    assertThat(charts.render(charts.nodes(), "rel", "ns", tcp))
        .contains("- namespaceSelector: {}", "clients.redirect: false");
  }

  @Test
  void shouldInstallAlertsAndDashboardOnlyWhenAsked() {
    assertThat(charts.render(charts.nodes(), "rel", "ns"))
        .doesNotContain("PrometheusRule", "grafana_dashboard");
  }

  @Test
  void shouldAlertOnlyOnTheNodesOfItsRelease() {
    Manifests release = monitored("ns");
    // The operator names the job after the Service that it scrapes.
    assertThat(release.serviceNames("ns")).contains("rel-phial");
    assertThat(release.only("PrometheusRule").toString())
        .contains("PhialDown", "up{job=\"rel-phial\"", "{{ $labels.instance }}")
        .doesNotContain("PhialClientsDied")
        .doesNotContainPattern("job=(?!\"rel-phial\", namespace=\"ns\")");
  }

  @Test
  void shouldGiveEachReleaseItsOwnDashboard() {
    Map<String, Object> one = dashboard("ns");
    assertThat(dashboard("other"))
        .doesNotContainEntry("uid", one.get("uid"))
        .doesNotContainEntry("title", one.get("title"));
    assertThat(one.toString())
        .contains("up{job=\"rel-phial\"", "{{instance}}", "name=datasource")
        .doesNotContain("$job", "name=job")
        .doesNotContainPattern("job=(?!\"rel-phial\", namespace=\"ns\")");
  }

  private static Manifests monitored(String namespace) {
    Path values = charts.nodes().resolve("ci/monitoring-values.yaml");
    return new Manifests(charts.render(charts.nodes(), "rel", namespace, values));
  }

  private static Map<String, Object> dashboard(String namespace) {
    Map<String, Object> files =
        monitored(namespace).every("ConfigMap").stream()
            .filter(map -> map.get("metadata").toString().contains("grafana_dashboard=1"))
            .map(map -> Manifests.map(map.get("data")))
            .findFirst()
            .orElseThrow();
    Map<String, Object> dashboard = Manifests.parse(files.values().iterator().next().toString());
    assertThat(files).containsOnlyKeys(dashboard.get("uid") + ".json");
    return dashboard;
  }

  /** If this test fails, copy the expected value into the schema. */
  @Test
  void shouldKnowTheSettingsThatTheNodeKnows() throws IOException {
    Object schema = Manifests.parse(Files.readString(Path.of("../helm/phial/values.schema.json")));
    for (String key : List.of("properties", "node", "properties", "config")) {
      schema = Manifests.map(schema).get(key);
    }
    Map<String, Object> config = Manifests.map(schema);
    String profiles = Manifests.map(config.get("patternProperties")).keySet().iterator().next();
    List<String> known = Settings.all().stream().map(Setting::name).toList();
    assertThat(Manifests.map(config.get("properties")).keySet())
        .containsExactlyInAnyOrderElementsOf(
            known.stream().filter(name -> !name.matches("profiles\\..*\\..*")).toList());
    assertThat(known.stream().filter(name -> name.startsWith("profiles.iot.")))
        .isNotEmpty()
        .allMatch(name -> name.matches(profiles))
        .allMatch(name -> name.replace("iot", "fleet-2").matches(profiles));
  }

  @Test
  void shouldAddTheAgentToTheExamplesPod() throws IOException {
    assertThat(charts.lints(charts.web(), ca())).isTrue();
    Manifests web = new Manifests(charts.render(charts.web(), "shop", "ns", ca()));
    web.all().forEach(StrictReader::check);
    Map<String, Object> pod = web.podOf("Deployment");
    Map<String, Object> agent = Manifests.list(pod.get("initContainers")).get(0);
    assertThat(agent)
        .containsEntry("restartPolicy", "Always")
        .as("nothing of the agent's keeps the program from starting or from serving")
        .doesNotContainKeys("startupProbe", "readinessProbe");
    assertThat(Manifests.probe(agent, "livenessProbe").port()).isEqualTo(7172);
    assertThat(Manifests.preStop(agent)).isNotEmpty();
    assertThat(pod).containsEntry("shareProcessNamespace", true);
    Map<String, Object> program = Manifests.list(pod.get("containers")).get(0);
    // The hooks start together, and the agent's hook must take effect before the program exits.
    assertThat(Manifests.preStopSeconds(program)).isBetween(3, Manifests.graceSeconds(pod) / 2);
    Object volume = Manifests.list(agent.get("volumeMounts")).get(0).get("name");
    assertThat(Manifests.list(pod.get("volumes"))).anyMatch(v -> volume.equals(v.get("name")));
  }

  @Test
  void shouldGenerateNewKeysAndKeepTheSigningKeyFromTheNodes() throws IOException {
    Path hook = charts.values("node: {config: {webhooks.urls: 'https://example.com/s3cret'}}");
    Manifests one = new Manifests(charts.render(charts.nodes(), "rel", "ns", hook));
    Manifests other = new Manifests(charts.render(charts.nodes(), "rel", "ns"));

    assertThat(one.every("Secret")).hasSize(7).doesNotContainAnyElementsOf(other.every("Secret"));
    assertThat(one.every("ConfigMap").toString()).doesNotContain("s3cret", "PRIVATE");
    assertThat(one.podOf("StatefulSet").toString()).contains("jwks").doesNotContain("token-key");
  }

  @Test
  void shouldKeepItsSecretsInAnUpgradeAndLeaveThoseOfOthersAlone() throws IOException {
    try (Charts own = new Charts()) {
      String installed = own.render(own.nodes(), "rel", "ns");
      own.pretendInstalled("rel", new Manifests(installed).every("Secret"));
      assertThat(own.render(own.nodes(), "rel", "ns")).isEqualTo(installed);

      own.pretendInstalled("other", new Manifests(installed).every("Secret"));
      assertThat(new Manifests(own.render(own.nodes(), "rel", "ns")).every("Secret"))
          .singleElement()
          .asString()
          .contains("rel-phial-config");
    }
  }

  @Test
  void shouldRenderTheSameEveryTimeWithExistingSecrets() {
    Path own = charts.nodes().resolve("ci/existing-secrets-values.yaml");
    assertThat(charts.render(charts.nodes(), "rel", "ns", own))
        .isEqualTo(charts.render(charts.nodes(), "rel", "ns", own));
  }

  @Test
  void shouldGiveTheAgentATokenAndNeverFallBackToPlainText() throws IOException {
    Manifests web = new Manifests(charts.render(charts.web(), "shop", "ns", ca()));
    Map<String, Object> access = Manifests.list(web.podOf("Deployment").get("volumes")).get(1);
    assertThat(access.toString()).contains("audience=phial, expirationSeconds=3600");
    assertThat(web.filesOf(access)).containsOnlyKeys("token", "ca.crt");
    assertThat(web.filesOf(access).get("ca.crt")).asString().isEqualTo("PEM");
    assertThatThrownBy(() -> charts.render(charts.web(), "shop", "ns"))
        .hasMessageContaining("cannot look up the CA");
  }

  private static Path ca() throws IOException {
    return charts.values("phial: {ca: PEM}");
  }

  @Test
  void shouldTellTheAgentItsZone() throws IOException {
    assertThat(zone(charts.render(charts.web(), "shop", "ns", ca())))
        .containsEntry(
            "valueFrom",
            Map.of(
                "fieldRef", Map.of("fieldPath", "metadata.labels['topology.kubernetes.io/zone']")));
    Path given = charts.values("phial: {zone: rack-7}");
    assertThat(zone(charts.render(charts.web(), "shop", "ns", ca(), given)))
        .containsEntry("value", "rack-7");
  }

  private static Map<String, Object> zone(String rendered) {
    Map<String, Object> pod = new Manifests(rendered).podOf("Deployment");
    return Manifests.list(Manifests.list(pod.get("initContainers")).get(0).get("env")).stream()
        .filter(entry -> "PHIAL_AGENT_ZONE".equals(entry.get("name")))
        .reduce((one, other) -> Map.of("twice", one))
        .orElseThrow();
  }

  /** The limits for heap, buffers, classes and code must together fit the container's limit. */
  @Test
  void shouldGiveANodeTheMemoryThatJavaMayTake() throws IOException {
    Map<String, Object> pod =
        new Manifests(charts.render(charts.nodes(), "rel", "ns")).podOf("StatefulSet");
    Map<String, Object> node = Manifests.list(pod.get("containers")).get(0);
    Map<String, Object> limits = Manifests.map(Manifests.map(node.get("resources")).get("limits"));
    double limit = Integer.parseInt(String.valueOf(limits.get("memory")).replace("Mi", ""));
    String options = Files.readString(Path.of("../image/node.jvm"));
    double heap = limit * number(options, "MaxRAMPercentage=") / 100;
    double rest = number(options, "MaxMetaspaceSize=") + number(options, "ReservedCodeCacheSize=");
    // Java bounds its buffers outside the heap by the size of the heap.
    assertThat(2 * heap + rest + STACKS_AND_JVM_MEBIBYTES).isLessThan(limit);
  }

  private static int number(String text, String after) {
    return Integer.parseInt(text.split(after, 2)[1].split("\\D", 2)[0]);
  }

  @Test
  void shouldRefuseATypoInTheAgentsSettings() throws IOException {
    Path file = charts.values("phial: {htpp: 8080/healthz}");
    assertThatThrownBy(() -> charts.render(charts.web(), "shop", "ns", ca(), file))
        .hasMessageContaining("htpp");
  }
}
