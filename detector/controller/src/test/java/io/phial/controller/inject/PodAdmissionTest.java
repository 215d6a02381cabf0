package io.phial.controller.inject;

import static io.phial.controller.inject.PodPatchTest.YAML;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** A small server plays the API server, and refuses what it does not have. */
class PodAdmissionTest {
  private static final String APPS = "/apis/apps/v1/namespaces/shop/";

  private final Map<String, String> objects = new ConcurrentHashMap<>();
  private final List<String> calls = new CopyOnWriteArrayList<>();
  private HttpServer server;
  private InjectorApi api;
  private PodAdmission admission;

  @BeforeEach
  void start(@TempDir Path dir) throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.createContext(
        "/",
        call -> {
          try (call) {
            String path = call.getRequestURI().getPath();
            calls.add(call.getRequestMethod());
            if (call.getRequestMethod().equals("PUT")) {
              objects.put(path, new String(call.getRequestBody().readAllBytes(), UTF_8));
            }
            call.sendResponseHeaders(objects.containsKey(path) ? 200 : 403, 0);
            String json = YAML.readTree(objects.getOrDefault(path, "{}")).toString();
            call.getResponseBody().write(json.getBytes(UTF_8));
          }
        });
    server.start();
    api =
        new InjectorApi(
            "http://127.0.0.1:" + server.getAddress().getPort(),
            Files.writeString(dir.resolve("token"), "token\n"),
            HttpClient.newBuilder());
    admission = new PodAdmission(PodPatchTest.TEMPLATE, api, () -> new NodesContact("", ""));
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @ParameterizedTest
  @CsvSource({
    "apps/v1, ReplicaSet, web, 20",
    "apps/v1, StatefulSet, web, 0",
    "apps/v1, DaemonSet, web, 600",
    "apps/v1, ReplicaSet, ../replicasets/web, 600",
    "other/v1, ReplicaSet, web, 0"
  })
  void shouldReadTheNamespaceAndTheOwner(String version, String kind, String name, int seconds) {
    objects.put("/api/v1/namespaces/shop", "metadata: {annotations: {phial.io/eject: 'true'}}");
    objects.put(APPS + "replicasets/web", "spec: {minReadySeconds: 20}");
    objects.put(APPS + "statefulsets/web", "spec: {}");
    JsonNode pod = PodPatchTest.pod("", "PROBED");
    pod.withArray("/metadata/ownerReferences")
        .addObject()
        .put("controller", true)
        .put("apiVersion", version)
        .put("kind", kind)
        .put("name", name);
    assertThat(new String(Base64.getDecoder().decode(answer(pod).path("patch").asString()), UTF_8))
        .contains("\"POD_MIN_READY_SECONDS\",\"value\":\"" + seconds + "\"");
  }

  @Test
  void shouldFollowThePodsOwnAnnotationsIfItCannotReadTheNamespace() {
    JsonNode response = answer(PodPatchTest.pod("tcp=80 agent-cpu-limit=x", ""));
    assertThat(response.has("patch")).isTrue();
    assertThat(response.path("warnings").toString()).contains("agent-cpu-limit", "namespaces/shop");
    assertThat(answer(PodPatchTest.pod("", "PROBED")).has("patch")).isFalse();
  }

  @Test
  void shouldKeepTheDefaultsOfANamespaceThroughARefusal() {
    objects.put("/api/v1/namespaces/shop", "metadata: {annotations: {phial.io/eject: 'true'}}");
    JsonNode patch = answer(PodPatchTest.pod("inject=true", "PROBED")).required("patch");
    objects.clear();
    assertThat(answer(PodPatchTest.pod("inject=true", "PROBED")).path("patch")).isEqualTo(patch);
  }

  @Test
  void shouldPublishItsCaOnlyWhenItDiffers() throws IOException {
    String path = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/hook";
    assertThatThrownBy(() -> api.publish("hook", "PEM")).hasMessageContaining("403");
    objects.put(path, "webhooks: [{clientConfig: {service: {}}}]");
    api.publish("hook", "PEM");
    api.publish("hook", "PEM");
    assertThat(objects.get(path)).contains("\"service\":{},\"caBundle\":\"UEVN\"");
    assertThat(calls).containsOnlyOnce("PUT");
  }

  @Test
  void shouldTrustThePreviousCertificateWhileItsReplicasChange() throws IOException {
    String path = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/hook";
    objects.put(path, "webhooks: [{clientConfig: {}}]");
    for (String ca : List.of("first", "old", "new", "old", "new")) {
      api.publish("hook", ca + "\n-----END CERTIFICATE-----\n");
    }
    String bundle = YAML.readTree(objects.get(path)).findValue("caBundle").asString();
    assertThat(new String(Base64.getDecoder().decode(bundle), UTF_8))
        .containsSubsequence("new", "old")
        .doesNotContain("first");
    assertThat(calls).filteredOn("PUT"::equals).hasSize(3);
  }

  private JsonNode answer(JsonNode pod) {
    JsonNode review = YAML.readTree("request: {uid: u, namespace: shop}");
    review.withObject("/request").set("object", pod);
    JsonNode response = admission.answer(review).path("response");
    assertThat(response.path("uid").asString()).isEqualTo("u");
    assertThat(response.path("allowed").asBoolean()).isTrue();
    return response;
  }
}
