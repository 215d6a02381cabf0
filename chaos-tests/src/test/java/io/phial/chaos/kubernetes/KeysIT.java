package io.phial.chaos.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Installs the chart in every way, and checks that its keys stay the same. */
@OnKubernetes
class KeysIT {
  private static final String ONE = "replicas: 1\nservices: {api: {type: NodePort, plain: true}}\n";
  private TestCluster cluster;

  @BeforeAll
  void connect(@TempDir Path dir) throws Exception {
    cluster = new TestCluster(dir);
  }

  @Test
  void shouldKeepTheKeysHoweverTheChartIsApplied() throws Exception {
    apply(ONE);
    Map<String, String> first = versions();
    assertThat(first).hasSize(7);
    apply(ONE);
    String changed = apply(ONE + "podLabels: {changed: 'yes'}");
    assertThat(versions()).isEqualTo(first);
    assertThat(cluster.kubectl("-n phial auth can-i --list --as system:serviceaccount:phial:phial"))
        .doesNotContain("secrets");

    cluster.kubectl("-n phial delete -f", changed);
    upgrade(ONE);
    cluster.helm("uninstall phial -n phial");
    cluster.install(ONE);
    assertThat(cluster.kubectl("-n phial get roles -o name")).doesNotContain("keys");

    assertThatThrownBy(() -> upgrade(ONE + "tls: {extraNames: [phial.example]}"))
        .hasMessageContaining("does not name [phial.example]: delete the Secret phial-tls");
    assertThat(versions()).isEqualTo(first);

    JsonNode tls = cluster.get("-n phial secret/phial-tls").path("data");
    cluster.apply(
        "apiVersion: v1\nkind: Secret\nmetadata: {name: mine, namespace: phial}\ndata: " + tls);
    cluster.kubectl("-n phial delete configmap/phial-ca");
    upgrade(ONE + "tls: {existingSecret: mine}");
    byte[] ca = Base64.getDecoder().decode(tls.path("ca.crt").asText());
    assertThat(cluster.get("-n phial configmap/phial-ca").at("/data/ca.crt").asText())
        .isEqualTo(new String(ca, StandardCharsets.UTF_8));
  }

  private void upgrade(String values) throws Exception {
    cluster.helm("upgrade --install phial -n phial", TestCluster.CHART, "-f", cluster.file(values));
  }

  /** Returns the file of the manifests, once their Job has ended. */
  private String apply(String values) throws Exception {
    String manifests =
        cluster.file(
            cluster.helm("template phial -n phial", TestCluster.CHART, "-f", cluster.file(values)));
    cluster.kubectl("-n phial apply -f", manifests);
    cluster.kubectl("-n phial wait --for condition=complete --timeout 4m jobs --all");
    return manifests;
  }

  private Map<String, String> versions() throws Exception {
    Map<String, String> versions = new TreeMap<>();
    for (JsonNode item : cluster.get("-n phial secrets,configmaps").path("items")) {
      String name = item.at("/metadata/name").asText();
      if (name.matches("phial-(gossip|clients|webhooks|jwks|token-key|tls|ca)")) {
        versions.put(name, item.at("/metadata/resourceVersion").asText());
      }
    }
    return versions;
  }

  @AfterAll
  void clean() throws Exception {
    cluster.clean();
  }
}
