package io.phial.controller;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.WatchEvent;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.dsl.base.ResourceDefinitionContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;

class KubernetesWatchTest {
  private static final String ODD =
      """
      {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a", "managedFields": [{"fieldsV1": %s}]},
       "spec": {"volumes": [{"emptyDir": {}, "flexVolume": {"options": {"%s": ""}}}]}}\
      """
          .formatted("{\"f:a\":".repeat(9_000) + "{}" + "}".repeat(9_000), "k".repeat(60_000));

  @Test
  void shouldReadAnyObjectThatTheApiServerAccepts() throws IOException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", KubernetesWatchTest::list);
    server.start();
    Config config = Config.empty();
    config.setMasterUrl("http://127.0.0.1:" + server.getAddress().getPort());
    try (var client = KubernetesWatch.connect(config)) {
      GenericKubernetesResource pod =
          client
              .genericKubernetesResources(
                  new ResourceDefinitionContext.Builder()
                      .withVersion("v1")
                      .withKind("Pod")
                      .withNamespaced(true)
                      .build())
              .inAnyNamespace()
              .list()
              .getItems()
              .get(0);
      assertThat(JsonView.of(pod.getAdditionalProperties()).has("/spec/volumes/0/emptyDir"))
          .isTrue();
      String event = "{\"type\": \"ADDED\", \"object\": " + ODD + "}";
      assertThat(client.getKubernetesSerialization().unmarshal(event, WatchEvent.class).getType())
          .isEqualTo("ADDED");
    } finally {
      server.stop(0);
    }
  }

  /** An HTTP/2 connection outlives its timeouts, and stays stuck after the network is back. */
  @Test
  void shouldNotOfferHttp2() throws IOException {
    Set<String> headers = ConcurrentHashMap.newKeySet();
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          headers.addAll(exchange.getRequestHeaders().keySet());
          exchange.close();
        });
    server.start();
    Config config = Config.empty();
    config.setMasterUrl("http://127.0.0.1:" + server.getAddress().getPort());
    config.setRequestRetryBackoffLimit(0);
    try (var client = KubernetesWatch.connect(config)) {
      assertThatThrownBy(() -> new KubernetesWatch(client, false).read(0))
          .hasMessageContaining("does not answer");
      assertThat(headers).contains("Host").doesNotContain("Upgrade");
    } finally {
      server.stop(0);
    }
  }

  private static void list(HttpExchange exchange) throws IOException {
    try (exchange) {
      exchange.sendResponseHeaders(200, 0);
      exchange.getResponseBody().write(("{\"items\": [" + ODD + "]}").getBytes(UTF_8));
    }
  }
}
