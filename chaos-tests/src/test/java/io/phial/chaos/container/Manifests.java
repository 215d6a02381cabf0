package io.phial.chaos.container;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.node.kubernetes.KeyGenerationJob;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.yaml.snakeyaml.Yaml;

/** The objects rendered by a chart. */
record Manifests(List<JsonNode> objects) {
  static final ObjectMapper JSON = new ObjectMapper();

  static Manifests of(String yaml) {
    List<JsonNode> objects = new ArrayList<>();
    new Yaml().loadAll(yaml).forEach(document -> objects.add(JSON.valueToTree(document)));
    return new Manifests(objects.stream().filter(JsonNode::isObject).toList());
  }

  /** Parses a single document. */
  static JsonNode parse(String yaml) {
    return of(yaml).objects.get(0);
  }

  /** Adds the Secrets and the ConfigMap that the chart's Job creates. */
  Manifests withKeys() throws IOException, InterruptedException {
    List<JsonNode> all = new ArrayList<>(objects);
    KeyGenerationJob.Namespace namespace =
        (method, path, body) -> {
          if (body != null) {
            all.add(JSON.readTree(body.encode()));
          }
          return every("Secret").stream()
              .filter(secret -> path.equals("secrets/" + name(secret)))
              .map(secret -> new JsonObject(secret.toString()))
              .findFirst()
              .orElse(null);
        };
    try {
      new KeyGenerationJob(
              first("Job").at("/spec/template/spec/containers/0/args/0").asText(), namespace)
          .run();
    } catch (GeneralSecurityException e) {
      throw new IOException(e);
    }
    return new Manifests(all);
  }

  List<JsonNode> every(String kind) {
    return objects.stream().filter(object -> object.path("kind").asText().equals(kind)).toList();
  }

  JsonNode first(String kind) {
    return every(kind).get(0);
  }

  /** Returns the pod spec of the StatefulSet or Deployment. */
  JsonNode pod() {
    return template().required("spec");
  }

  JsonNode template() {
    return first(every("StatefulSet").isEmpty() ? "Deployment" : "StatefulSet")
        .at("/spec/template");
  }

  /** Returns the pod's main container. */
  JsonNode container() {
    return pod().requiredAt("/containers/0");
  }

  /** Returns the pod's sidecar. */
  JsonNode agent() {
    return pod().requiredAt("/initContainers/0");
  }

  /** Returns the time between SIGTERM and SIGKILL. Kubernetes' own default is 30 s. */
  int graceSeconds() {
    return pod().path("terminationGracePeriodSeconds").asInt(30);
  }

  /** Returns how long the main container's preStop hook sleeps. */
  int preStopSeconds() {
    return container().at("/lifecycle/preStop/sleep/seconds").asInt();
  }

  /** Returns the DNS names of the services. */
  List<String> serviceNames(String namespace) {
    return every("Service").stream()
        .map(Manifests::name)
        .flatMap(name -> Stream.of(name, name + "." + namespace + ".svc.cluster.local"))
        .toList();
  }

  /** Returns the name of an object, or of a list entry such as a port. */
  static String name(JsonNode object) {
    return (object.has("metadata") ? object.get("metadata") : object).path("name").asText();
  }

  /** Returns the only entry with this name. */
  static JsonNode named(Iterable<JsonNode> entries, String name) {
    List<JsonNode> found = new ArrayList<>();
    entries.forEach(found::add);
    found.removeIf(entry -> !name(entry).equals(name));
    assertEquals(1, found.size(), "entries named " + name);
    return found.get(0);
  }

  static int port(JsonNode container, String name) {
    return named(container.path("ports"), name).path("containerPort").asInt();
  }

  static List<String> strings(JsonNode array) {
    return array.valueStream().map(JsonNode::asText).toList();
  }

  /** Returns the files of a volume by name. An empty directory has none. */
  Map<String, String> filesOf(JsonNode volume) {
    Map<String, String> files = new HashMap<>();
    if (volume.has("projected")) {
      volume.at("/projected/sources").forEach(source -> project(source, files));
    } else if (volume.has("secret")) {
      JsonNode secret = named(every("Secret"), volume.at("/secret/secretName").asText());
      secret.path("stringData").forEachEntry((key, text) -> files.put(key, text.asText()));
      JsonNode data = secret.path("data");
      JsonNode items = volume.at("/secret/items");
      if (items.isMissingNode()) {
        data.forEachEntry((key, encoded) -> files.put(key, decode(encoded)));
      }
      for (JsonNode item : items) {
        files.put(item.path("path").asText(), decode(data.required(item.path("key").asText())));
      }
    } else if (!volume.has("emptyDir")) {
      throw new IllegalStateException("unsupported volume type: " + volume);
    }
    return files;
  }

  /** Adds the service account's token or annotations of the pod. */
  private void project(JsonNode source, Map<String, String> files) {
    if (source.has("serviceAccountToken")) {
      files.put(source.at("/serviceAccountToken/path").asText(), PodTokens.SERVICE_ACCOUNT);
    }
    for (JsonNode item : source.at("/downwardAPI/items")) {
      String annotation = item.at("/fieldRef/fieldPath").asText().split("'", -1)[1];
      String text = template().at("/metadata/annotations").required(annotation).asText();
      files.put(item.path("path").asText(), text);
    }
  }

  private static String decode(JsonNode base64) {
    return new String(Base64.getDecoder().decode(base64.asText()), StandardCharsets.UTF_8);
  }
}
