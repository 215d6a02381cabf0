package io.phial.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.node.config.AlertReceiver;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.JsonSchemas;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Setting;
import io.phial.node.config.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the charts with a real Helm. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ChartTest {
  private static final int STACKS_AND_JVM_MEBIBYTES = 64;
  private static final String CA = "phial: {ca: PEM}";
  private static final String OTHER_JOB = "job=(?!\"rel-phial\", namespace=\"ns\")";

  private Charts charts;

  @BeforeAll
  void copyCharts(@TempDir Path dir) throws IOException {
    charts = new Charts(dir);
  }

  @Test
  void shouldRenderEveryValueSet() throws IOException {
    List<String> sets = new ArrayList<>(List.of("{}"));
    for (String file : charts.valueFiles()) {
      sets.add(charts.read(file));
    }
    List<String> problems = new ArrayList<>();
    for (String values : sets) {
      assertTrue(charts.lints(Charts.NODES, values), "Helm's lint rejects these values: " + values);
      problems.addAll(ChartReview.of(Manifests.of(charts.nodes(values))));
    }
    assertThat(sets).hasSizeGreaterThanOrEqualTo(9);
    assertThat(problems).isEmpty();
  }

  @Test
  void shouldRejectMisspelledValuesByName() throws IOException {
    List<String> accepted = acceptedTypos(Manifests.parse(charts.read("values.yaml")), "%s");
    assertThat(accepted).isEmpty();
  }

  /** Misspells each key in turn. The format puts a value at the place of these defaults. */
  private List<String> acceptedTypos(JsonNode defaults, String format) throws IOException {
    List<String> accepted = new ArrayList<>();
    for (Map.Entry<String, JsonNode> entry : defaults.properties()) {
      String typo = entry.getKey() + "x";
      String values = String.format(Locale.ROOT, format, "{" + typo + ": 1}");
      try {
        charts.nodes(values);
        accepted.add(values);
      } catch (RuntimeException e) {
        if (!String.valueOf(e.getMessage()).contains("'" + typo + "'")) {
          accepted.add(values + ": " + e.getMessage());
        }
      }
      accepted.addAll(
          acceptedTypos(
              entry.getValue(),
              String.format(Locale.ROOT, format, "{" + entry.getKey() + ": %s}")));
    }
    return accepted;
  }

  @Test
  void shouldNoticeWhatDoesNotFit() throws IOException {
    String broken =
        charts
            .nodes()
            .replace("targetPort: udp", "targetPort: upd")
            .replace("{path: /readyz, port: health}", "{path: /readyz, port: halth}")
            .replace("name: tmp, mountPath", "name: temp, mountPath")
            .replace("minReadySeconds", "minReadySecs");
    assertThat(ChartReview.of(Manifests.of(broken)).toString())
        .contains("upd", "halth", "temp", "minReadySecs");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "prometheusRule: {enabled: true, disabled: [PhialDwon]} | disabled has PhialDwon",
        "replicas: many | replicas",
        "networkPolicy: {enabled: 'yes'} | networkPolicy",
        "expectations: [{id: a, mni: 2}] | 'mni'",
        "expectations: [{id: a, grace: 1h}] | the job a needs cron, on-calendar or interval",
        "{alerts: {receivers: [a]}, secrets: {alerts: {existingSecret: b}}} | not both",
        "node: {config: {webhooks.secret: abc}} | webhooks.secret is managed by the chart",
        "node: {config: {auth.open: true}} | auth.open is managed by the chart",
        "terminationGracePeriodSeconds: 20 | more than node.stopTimeout, 20s",
        "node: {stopTimeout: 1m} | more than node.stopTimeout, 1m",
        "node: {config: {mqtt.port: 1883}} | mqtt.port",
        "node: {config: {node.id: n1}} | node.id is managed by the chart",
        "node: {config: {member.stabilty: 5s}} | 'member.stabilty'",
        "node: {config: {profiles.iot.interval-mni: 5s}} | 'profiles.iot.interval-mni'",
      })
  void shouldRefuseWhatCannotBeMeant(String values, String named) {
    assertThatThrownBy(() -> charts.nodes(values)).hasMessageContaining(named);
  }

  @Test
  void shouldServeThoseOutsideWhenAServiceIsOpenToThem() throws IOException {
    assertThat(charts.nodes())
        .contains("- namespaceSelector: {}")
        .doesNotContain("clients.redirect");
    assertThat(charts.nodes("services: {api: {type: LoadBalancer}}"))
        .doesNotContain("- namespaceSelector", "clients.redirect");
    assertThat(charts.nodes("services: {tcp: {type: NodePort}}"))
        .contains("- namespaceSelector: {}", "clients.redirect: false");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "services: {api: {type: ClusterIP}} | true",
        "services: {api: {type: LoadBalancer}} | false",
        "services: {api: {type: NodePort}} | false",
        "services: {api: {type: NodePort, plain: true}} | true",
        "services: {api: {plain: false}} | false",
        "{services: {api: {type: NodePort}}, auth: {open: true}} | true",
        "{services: {api: {type: NodePort}}, tls: {ports: {http: 0}}} | true"
      })
  void shouldExposeThePlainPortBesideTlsOnlyOnRequest(String values, boolean isListed)
      throws IOException {
    String service =
        charts.nodes(values).replaceFirst("(?s).*?name: \\S+-api\\n(.*?)\\n---.*", "$1");

    assertThat(service).doesNotContain("kind:").contains("targetPort: http");
    assertThat(service.contains("{name: http,")).isEqualTo(isListed);
  }

  @Test
  void shouldReadTheReceiversOfAlertsFromASecret() throws IOException {
    assertThat(charts.nodes()).doesNotContain("PHIAL_ALERTS_RECEIVERS_FILE");
    assertThat(charts.nodes("secrets: {alerts: {existingSecret: mine, key: list}}"))
        .contains("value: /etc/phial/alerts/receivers", "mountPath: /etc/phial/alerts")
        .contains("secretName: mine", "{key: list, path: receivers}");
  }

  @Test
  void shouldInstallAlertsAndDashboardOnlyWhenAsked() throws IOException {
    assertThat(charts.nodes()).doesNotContain("PrometheusRule", "grafana_dashboard");
  }

  @Test
  void shouldAlertOnlyOnTheNodesOfItsRelease() throws IOException {
    Manifests release = monitored("ns");
    // The operator names the job after the Service that it scrapes.
    assertThat(release.serviceNames("ns")).contains("rel-phial");
    assertThat(plain(release.first("PrometheusRule")))
        .contains("PhialDown", "up{job=\"rel-phial\"", "{{ $labels.instance }}")
        .doesNotContain("PhialClientsDied")
        .doesNotContainPattern(OTHER_JOB);
  }

  @Test
  void shouldLinkTheRulesToTheRunbookAtThePublicUrl() throws IOException {
    String values =
        "{prometheusRule: {enabled: true}, node: {config: {http.public-url: 'https://a/b/'}}}";
    assertThat(charts.nodes(values)).contains("runbook_url: https://a/b/runbook#a-node-is-lost");
  }

  @Test
  void shouldGiveEachReleaseItsOwnDashboard() throws IOException {
    JsonNode one = dashboard("ns");
    JsonNode other = dashboard("other");
    assertThat(other.path("uid").asText()).isNotEqualTo(one.path("uid").asText());
    assertThat(other.path("title").asText()).isNotEqualTo(one.path("title").asText());
    assertThat(plain(one))
        .contains("up{job=\"rel-phial\"", "{{instance}}", "\"name\":\"datasource\"")
        .doesNotContain("$job", "\"name\":\"job\"")
        .doesNotContainPattern(OTHER_JOB);
  }

  private static String plain(JsonNode json) {
    return json.toString().replace("\\\"", "\"");
  }

  private Manifests monitored(String namespace) throws IOException {
    String values = charts.read("ci/monitoring-values.yaml");
    return Manifests.of(charts.render(Charts.NODES, "rel", namespace, values));
  }

  private JsonNode dashboard(String namespace) throws IOException {
    JsonNode files =
        monitored(namespace).every("ConfigMap").stream()
            .filter(map -> map.at("/metadata/labels/grafana_dashboard").asText().equals("1"))
            .findFirst()
            .orElseThrow()
            .path("data");
    JsonNode dashboard = Manifests.parse(files.iterator().next().asText());
    assertThat(files.fieldNames())
        .toIterable()
        .containsOnly(dashboard.path("uid").asText() + ".json");
    return dashboard;
  }

  /** If this test fails, copy the expected value into the schema. */
  @Test
  void shouldKnowTheSettingsThatTheNodeKnows() throws IOException {
    JsonNode schema = Manifests.parse(charts.read("values.schema.json"));
    JsonNode config = schema.at("/properties/node/properties/config");
    String profiles = config.path("patternProperties").fieldNames().next();
    List<String> known = Settings.all().stream().map(Setting::name).toList();
    assertThat(config.path("properties").fieldNames())
        .toIterable()
        .containsExactlyInAnyOrderElementsOf(
            known.stream().filter(name -> !name.matches("profiles\\..*\\..*")).toList());
    assertThat(known.stream().filter(name -> name.startsWith("profiles.iot.")))
        .isNotEmpty()
        .allMatch(name -> name.matches(profiles))
        .allMatch(name -> name.replace("iot", "fleet-2").matches(profiles));
  }

  @Test
  void shouldAddTheAgentToTheExamplesPod() throws IOException {
    assertThat(charts.lints(Charts.WEB, CA)).isTrue();
    Manifests web = web(CA);
    web.objects().forEach(object -> assertThat(StrictReader.problem(object)).isEmpty());
    JsonNode agent = web.agent();
    assertThat(agent.path("restartPolicy").asText()).isEqualTo("Always");
    // The agent must not keep the program from starting or from serving.
    assertThat(agent.fieldNames()).toIterable().noneMatch(field -> field.endsWith("Probe"));
    assertThat(agent.at("/lifecycle/preStop/exec/command")).isNotEmpty();
    assertThat(web.pod().path("shareProcessNamespace").booleanValue()).isTrue();
    // The hooks start together, and the agent's hook must take effect before the program exits.
    assertThat(web.preStopSeconds()).isBetween(3, web.graceSeconds() / 2);
    assertThat(web.pod().path("volumes"))
        .map(Manifests::name)
        .contains(agent.at("/volumeMounts/0/name").asText());
  }

  @Test
  void shouldGenerateNewKeysAndKeepTheSigningKeyFromTheNodes() throws Exception {
    String hook = "node: {config: {webhooks.urls: 'https://example.com/s3cret'}}";
    Manifests one = Manifests.of(charts.nodes(hook)).withKeys();
    Manifests other = Manifests.of(charts.nodes()).withKeys();

    assertThat(one.every("Secret")).hasSize(8).doesNotContainAnyElementsOf(other.every("Secret"));
    assertThat(one.every("ConfigMap").toString()).doesNotContain("s3cret", "PRIVATE");
    assertThat(one.pod().toString()).contains("jwks").doesNotContain("token-key");
  }

  @Test
  void shouldRenderTheSameEveryTimeAndNoKey() throws IOException {
    String first = charts.nodes();
    assertThat(charts.nodes()).isEqualTo(first);
    assertThat(Manifests.of(first).every("Secret"))
        .map(Manifests::name)
        .containsExactly("rel-phial-config");
  }

  @Test
  void shouldRenameTheJobWhenItsPodChanges() throws IOException {
    assertThat(Manifests.name(Manifests.of(charts.nodes("image: {tag: next}")).first("Job")))
        .isNotEqualTo(Manifests.name(Manifests.of(charts.nodes()).first("Job")));
  }

  @Test
  void shouldKnowTheOptionsOfEntriesThatTheNodeKnows() throws IOException {
    JsonNode chart = Manifests.parse(charts.read("values.schema.json"));
    JsonNode node = new ObjectMapper().valueToTree(JsonSchemas.ofSettings());
    for (String list : List.of("expectations", "mutes", "alerts/properties/receivers")) {
      String options = "/properties/" + list + "/items/properties";
      assertThat(chart.at(options).fieldNames())
          .toIterable()
          .filteredOn(name -> !name.matches("maxRun|pingSecret"))
          .isNotEmpty()
          .containsExactlyInAnyOrderElementsOf(() -> node.at(options).fieldNames());
    }
  }

  @Test
  void shouldPassExpectationsAndReceiversToTheNodes(@TempDir Path folder) throws Exception {
    JsonNode secret =
        Manifests.of(charts.nodes(charts.read("ci/expectations-values.yaml"))).first("Secret");
    Path file =
        Files.writeString(
            folder.resolve("phial.yaml"), secret.at("/stringData/phial.yaml").asText());
    NodeConfig config =
        ConfigLoader.loadWithoutSecrets(file, Map.of(), Map.of("gossip.keys-file", "/mounted"))
            .config();
    assertThat(config.declared().toString())
        .contains(
            "shop/web min=2 {description=The shop: its front, #1, labels=team=shop, severity=warning}")
        .contains("cron=0 3,15 * * 1-5, tz=Europe/Berlin, grace=30m, max-run=2h", "max-run=1h30m")
        .contains("url=https://shop.example.com/", "shop/ {cron=0 2 * * 0, tz=UTC, for=2h}");
    assertThat(config.delivery().receivers())
        .map(AlertReceiver::name)
        .containsExactly("pager", "shop");
    assertThat(charts.nodes("expectations: [{id: a, interval: 1h, pingSecret: {name: s, key: k}}]"))
        .contains("secret-file: /etc/phial/pings/s/k", "mountPath: /etc/phial/pings,", "path: s/k");
  }

  @Test
  void shouldRestartNoNodeForAReceiverOrAnExpectation() throws IOException {
    String values =
        "{alerts: {receivers: ['a http://a']}, expectations: [{id: a, interval: 1h, pingSecret: {name: rel-phial-pings, key: k}}]}";
    JsonNode before = Manifests.of(charts.nodes()).template();
    assertThat(Manifests.of(charts.nodes(values)).template()).isEqualTo(before);
    assertThat(Manifests.of(charts.nodes("node: {zone: a}")).template()).isNotEqualTo(before);
  }

  @Test
  void shouldKeepTheNodesApartBesideTheUsersOwnRules() throws IOException {
    String preferred = "/affinity/podAntiAffinity/preferredDuringSchedulingIgnoredDuringExecution";
    String required = preferred.replace("preferred", "required");
    JsonNode placed = Manifests.of(charts.nodes(charts.read("ci/placement-values.yaml"))).pod();
    assertThat(placed.at(preferred).findValues("matchLabels"))
        .containsExactly(
            Manifests.parse("a: b"),
            placed.at("/topologySpreadConstraints/0/labelSelector/matchLabels"));
    assertThat(placed.at(required)).isEmpty();
    assertThat(placed.toString()).contains("PHIAL_NODE_MACHINE");
    JsonNode strict = Manifests.of(charts.nodes("podAntiAffinity: required")).pod();
    assertThat(strict.at(required + "/0/topologyKey").asText()).isEqualTo("kubernetes.io/hostname");
    assertThat(Manifests.of(charts.nodes("podAntiAffinity: none")).pod().toString())
        .doesNotContain("podAntiAffinity", "PHIAL_NODE_MACHINE");
  }

  @Test
  void shouldFitAnOrdinaryCluster() throws IOException {
    String rendered =
        charts.nodes(
            charts.read("ci/ordinary-cluster-values.yaml"), "darkMachines: {enabled: true}");
    assertThat(rendered)
        .doesNotContain("unAsUser: 1000", "unAsUser\":1000")
        .contains("@sha256:", "HTTPS_PROXY");
    Manifests all = Manifests.of(rendered);
    assertThat(all.objects())
        .allMatch(one -> one.at("/metadata/labels/team").asText().equals("platform"))
        .filteredOn(
            one -> !one.path("kind").asText().matches("Cluster.*|.*Admission.*|.*Webhook.*"))
        .allMatch(one -> one.path("metadata").has("namespace"));
    assertThat(all.every("ClusterRole").toString()).doesNotContain("secrets", "leases", "\"*\"");
    assertThat(web(CA).pod().toString()).doesNotContain("emptyDir");
  }

  @Test
  void shouldRenderTheCronJobExample() throws IOException {
    assertThat(charts.lints("examples/cronjob", "{}")).isTrue();
    String rendered = charts.render("examples/cronjob", "backup", "shop");
    assertThat(StrictReader.problem(Manifests.parse(rendered))).isEmpty();
  }

  @Test
  void shouldGiveTheAgentATokenAndNeverFallBackToPlainText() throws IOException {
    Manifests web = web(CA);
    JsonNode access = web.pod().at("/volumes/0");
    assertThat(access.toString()).contains("\"audience\":\"phial\",\"expirationSeconds\":3600");
    assertThat(web.filesOf(access))
        .containsOnlyKeys("token", "ca.crt")
        .containsEntry("ca.crt", "PEM");
    assertThatThrownBy(this::web).hasMessageContaining("cannot look up the CA");
  }

  @Test
  void shouldTellTheAgentItsZone() throws IOException {
    assertThat(
            Manifests.named(web(CA).agent().path("env"), "POD_ZONE")
                .at("/valueFrom/fieldRef/fieldPath")
                .asText())
        .isEqualTo("metadata.labels['topology.kubernetes.io/zone']");
    assertThat(zone(web(CA, "phial: {zone: rack-7}")).path("value").asText()).isEqualTo("rack-7");
  }

  private static JsonNode zone(Manifests web) {
    return Manifests.named(web.agent().path("env"), "PHIAL_AGENT_ZONE");
  }

  @Test
  void shouldLetNodesCallOnlyEachOtherAndWhatIsListed() throws IOException {
    String values = "networkPolicy: {egress: {enabled: true, rules: [{ports: [{port: 443}]}]}}";
    JsonNode spec = Manifests.of(charts.nodes(values)).every("NetworkPolicy").get(0).path("spec");

    assertThat(spec.path("policyTypes").toString()).contains("Egress");
    assertThat(spec.at("/egress/0/to/0/podSelector")).isEqualTo(spec.path("podSelector"));
    assertThat(spec.path("egress").findValuesAsText("port")).containsExactly("53", "53", "443");
  }

  @Test
  void shouldHandTheSidecarOfTheLibraryToAnInjectorThatNoPodNeeds() throws IOException {
    assertThat(charts.nodes("inject: {enabled: false}")).doesNotContain("Mutating", "-injector");
    Manifests on = Manifests.of(charts.nodes());
    JsonNode webhook = on.first("MutatingWebhookConfiguration").at("/webhooks/0");
    assertThat(webhook.path("failurePolicy").asText()).isEqualTo("Ignore");
    // An upgrade would reset what the injector has put there.
    assertThat(webhook.path("clientConfig").has("caBundle")).isFalse();
    assertThat(on.serviceNames("ns")).contains(webhook.at("/clientConfig/service/name").asText());
    JsonNode files = Manifests.named(on.every("ConfigMap"), "rel-phial-injector").path("data");
    JsonNode sidecar = Manifests.parse(files.path("sidecar.json").asText());
    JsonNode agent = web(CA, "phial: {eject: true}").agent();
    assertThat(sidecar.at("/container/command")).isEqualTo(agent.path("command"));
    assertThat(sidecar.path("probes").fieldNames()).toIterable().hasSize(2).allMatch(agent::has);
    assertThat(sidecar.toString()).contains("tls://rel-phial-agents.ns.svc");
    // By this label, the webhook leaves out Phial's own pods.
    assertThat(on.template().at("/metadata/labels/helm.sh~1chart").asText()).matches("phial-\\d.*");
  }

  @Test
  void shouldRouteTheProbeThroughTheSidecarOnlyForEjection() throws IOException {
    String probe =
        "phial: {minReadySeconds: 20, readinessProbe: {periodSeconds: 7, timeoutSeconds: 2,"
            + " failureThreshold: 5, httpGet: {path: /a b, httpHeaders: [{name: K, value: $(A)}]}}}";
    assertThat(web(CA, probe).container().at("/readinessProbe/httpGet/port").asInt())
        .isEqualTo(8080);
    Manifests web = web(CA, probe, "phial: {eject: true}");
    assertThat(web.container().path("readinessProbe"))
        .isEqualTo(
            Manifests.parse(
                "{httpGet: {path: /probe, port: 7172}, periodSeconds: 7, timeoutSeconds: 6, failureThreshold: 5}"));
    JsonNode env = web.agent().path("env");
    assertThat(Manifests.named(env, "POD_READINESS").path("value").asText())
        .isEqualTo("5 1 HTTP  8080 2 /a%20b\nK: $$(A)");
    assertThat(Manifests.named(env, "POD_MIN_READY_SECONDS").path("value").asText())
        .isEqualTo("20");
    assertThat(web.agent().at("/startupProbe/exec/command").toString()).contains("StartupProbe");
    assertThatThrownBy(() -> web(CA, "phial: {readinessProbe: {httpGet: {port: http}}}"))
        .hasMessageContaining("a number as its port");
  }

  @Test
  void shouldTreatTheMachinesAgentsLikeItsOtherPods() throws IOException {
    Manifests all =
        Manifests.of(
            charts.nodes(
                "{darkMachines: {enabled: true}, commonLabels: {team: a}, podLabels: {team: b},"
                    + " podAnnotations: {mesh: 'off'},"
                    + " networkPolicy: {clientsFrom: [{podSelector: {matchLabels: {a: b}}}]}}"));
    for (String kind : List.of("StatefulSet", "Deployment", "DaemonSet")) {
      JsonNode pod = all.every(kind).get(0).at("/spec/template/metadata");
      assertThat(pod.at("/labels/team").asText()).as(kind).isEqualTo("b");
      assertThat(pod.at("/annotations/mesh").asText()).as(kind).isEqualTo("off");
    }
    assertThat(all.every("NetworkPolicy").get(0).at("/spec/ingress/1/from").toString())
        .contains("machine");
  }

  @Test
  void shouldRefuseAGroupThatThePodsTokenDoesNotCover() {
    assertThatThrownBy(() -> web(CA, "phial: {group: shop}")).hasMessageContaining("WORKLOAD");
  }

  @Test
  void shouldTellTheAgentItsLimits() throws IOException {
    JsonNode env = web(CA, "phial: {startLimit: 5m, failures: 2}").agent().path("env");
    assertThat(Manifests.named(env, "PHIAL_AGENT_FAILURES").path("value").asText()).isEqualTo("2");
    assertThat(Manifests.named(env, "PHIAL_AGENT_START_LIMIT").path("value").asText())
        .isEqualTo("5m");
  }

  @Test
  void shouldRefuseATypoInTheAgentsSettings() {
    assertThatThrownBy(() -> web(CA, "phial: {htpp: 8080/healthz}")).hasMessageContaining("htpp");
  }

  private Manifests web(String... values) throws IOException {
    return Manifests.of(charts.render(Charts.WEB, "shop", "ns", values));
  }

  /** The limits for heap, buffers, classes and code must together fit the container's limit. */
  @Test
  void shouldGiveANodeTheMemoryThatJavaMayTake() throws IOException {
    JsonNode resources = Manifests.of(charts.nodes()).container().path("resources");
    assertThat(resources.at("/requests/memory").asText()).isEqualTo("256Mi");
    double limit =
        1024.0 * Integer.parseInt(resources.at("/limits/memory").asText().replace("Gi", ""));
    String options = Files.readString(Path.of("../image/node.jvm"));
    double heap = limit * number(options, "MaxRAMPercentage=") / 100;
    double rest = number(options, "MaxMetaspaceSize=") + number(options, "ReservedCodeCacheSize=");
    // Java bounds its buffers outside the heap by the size of the heap.
    assertThat(2 * heap + rest + STACKS_AND_JVM_MEBIBYTES).isLessThan(limit);
  }

  private static int number(String text, String after) {
    return Integer.parseInt(text.split(after, 2)[1].split("\\D", 2)[0]);
  }
}
