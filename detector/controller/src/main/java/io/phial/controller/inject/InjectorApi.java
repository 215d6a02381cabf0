package io.phial.controller.inject;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import java.io.IOException;
import java.util.Base64;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

/** The injector's calls to the API server. All of them block. Thread-safe. */
final class InjectorApi implements PodAdmission.ObjectReader {
  /** Two calls must fit into the webhook's timeout. */
  private static final int TIMEOUT_MILLIS = 2_000;

  private final KubernetesClient client;

  InjectorApi(Config config) {
    config.setRequestTimeout(TIMEOUT_MILLIS);
    config.setConnectionTimeout(TIMEOUT_MILLIS);
    config.setRequestRetryBackoffLimit(0);
    // With HTTP/1.1, a timeout closes the connection, so the next call may reach another server.
    config.setHttp2Disable(true);
    client = new KubernetesClientBuilder().withConfig(config).build();
  }

  @Override
  public JsonNode get(String path) throws IOException {
    try {
      String text = client.raw(path);
      return text == null ? MissingNode.getInstance() : JsonMapper.shared().readTree(text);
    } catch (KubernetesClientException | JacksonException e) {
      throw new IOException("cannot read " + path + ": " + e.getMessage(), e);
    }
  }

  /**
   * Makes the API server trust the injector. The chart cannot, because it renders before the
   * certificate exists. It leaves the field out, so Helm and Argo CD keep what is set here.
   */
  void publish(String webhook, String ca) throws IOException {
    String path = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/" + webhook;
    JsonNode object = get(path);
    if (!(object.at("/webhooks/0/clientConfig") instanceof ObjectNode config)) {
      throw new IOException("the MutatingWebhookConfiguration " + webhook + " is missing");
    }
    String bundle = Base64.getEncoder().encodeToString(ca.getBytes(UTF_8));
    if (!config.path("caBundle").asString("").equals(bundle)) {
      config.put("caBundle", bundle);
      try {
        client.raw(path, "PUT", object.toString());
      } catch (KubernetesClientException e) {
        throw new IOException("cannot update " + path + ": " + e.getMessage(), e);
      }
    }
  }
}
