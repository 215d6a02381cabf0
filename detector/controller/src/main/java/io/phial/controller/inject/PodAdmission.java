package io.phial.controller.inject;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.common.LruMap;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Answers the API server's review of a new pod. It never refuses one. Thread-safe. */
final class PodAdmission {
  private static final Logger LOG = LoggerFactory.getLogger(PodAdmission.class);

  /** Too long a time only delays what the agent does beyond the pod's own probe. */
  private static final int UNKNOWN_MIN_READY_SECONDS = 600;

  private static final int NAMESPACES_MAX = 2_000;

  /** Names go into a path. */
  private static final String NAME = "[a-z0-9][a-z0-9.-]{0,252}";

  /** Reads objects from the API server. */
  interface ObjectReader {
    /** Blocks briefly. Returns a missing node if there is no such object. */
    JsonNode get(String path) throws IOException;
  }

  private final SidecarTemplate template;
  private final ObjectReader objects;
  private final Supplier<NodesContact> nodes;
  private final Map<String, SidecarAnnotations> lastRead =
      Collections.synchronizedMap(new LruMap<>(NAMESPACES_MAX));

  PodAdmission(SidecarTemplate template, ObjectReader objects, Supplier<NodesContact> nodes) {
    this.template = template;
    this.objects = objects;
    this.nodes = nodes;
  }

  /** Takes and returns an AdmissionReview. Blocks for at most two reads. */
  ObjectNode answer(JsonNode review) {
    JsonNode pod = review.at("/request/object");
    String namespace = review.at("/request/namespace").asString("");
    List<String> warnings = new ArrayList<>(SidecarAnnotations.ofPod(pod).unreported(pod));
    SidecarAnnotations defaults = defaultsOf(namespace, warnings);
    ArrayNode patch =
        PodPatch.of(
            template, pod, defaults, nodes.get(), () -> minReadySeconds(pod, namespace, warnings));
    ObjectNode answer = JsonNodeFactory.instance.objectNode();
    answer.put("apiVersion", "admission.k8s.io/v1").put("kind", "AdmissionReview");
    ObjectNode response = answer.putObject("response");
    response.put("uid", review.at("/request/uid").asString("")).put("allowed", true);
    warnings.stream().limit(3).forEach(response.putArray("warnings")::add);
    if (!patch.isEmpty()) {
      response.put("patchType", "JSONPatch");
      response.put("patch", Base64.getEncoder().encodeToString(patch.toString().getBytes(UTF_8)));
    }
    return answer;
  }

  /**
   * Always asks, because a namespace may have been annotated just before its pods. A pod keeps its
   * sidecar for good, so one refused request must not cost it the defaults.
   */
  private SidecarAnnotations defaultsOf(String namespace, List<String> warnings) {
    JsonNode object = read("/api/v1/namespaces/", namespace, warnings);
    SidecarAnnotations defaults = SidecarAnnotations.ofNamespace(object);
    if (object.isMissingNode()) {
      return lastRead.getOrDefault(namespace, defaults);
    }
    lastRead.put(namespace, defaults);
    return defaults;
  }

  private int minReadySeconds(JsonNode pod, String namespace, List<String> warnings) {
    for (JsonNode owner : pod.at("/metadata/ownerReferences")) {
      String kind = owner.path("kind").asString("");
      if (owner.path("controller").asBoolean(false)
          && owner.path("apiVersion").asString("").equals("apps/v1")
          && kind.matches("ReplicaSet|StatefulSet|DaemonSet")
          && namespace.matches(NAME)) {
        String folder =
            "/apis/apps/v1/namespaces/" + namespace + "/" + kind.toLowerCase(Locale.ROOT) + "s/";
        JsonNode object = read(folder, owner.path("name").asString(""), warnings);
        return object.isMissingNode()
            ? UNKNOWN_MIN_READY_SECONDS
            : object.at("/spec/minReadySeconds").asInt(0);
      }
    }
    return 0;
  }

  private JsonNode read(String folder, String name, List<String> warnings) {
    try {
      if (name.matches(NAME)) {
        return objects.get(folder + name);
      }
    } catch (IOException e) {
      LOG.warn("{}", e.getMessage());
      warnings.add("Phial's injector cannot read " + folder + name);
    }
    return JsonNodeFactory.instance.missingNode();
  }
}
