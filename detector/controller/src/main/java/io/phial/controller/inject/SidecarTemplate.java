package io.phial.controller.inject;

import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The parts of the sidecar, as the library chart renders them. Callers copy what they change.
 *
 * @param container without options and probes
 * @param probes those that the container gets with {@code eject}, with any port
 * @param route the handler of a probe that goes through the sidecar, and what its timeout gains
 * @param preStop the hook for the program's containers
 * @param caAnnotation the key from which the volumes take the nodes' CA
 * @param nodesHost the name that the agent calls
 * @param takesPodUser false if the operator has given a security context
 */
record SidecarTemplate(
    ObjectNode container,
    ArrayNode volumes,
    ObjectNode probes,
    ObjectNode route,
    ObjectNode preStop,
    String caAnnotation,
    String nodesHost,
    boolean takesPodUser) {
  static SidecarTemplate parse(String json) {
    return JsonMapper.shared().readValue(json, SidecarTemplate.class);
  }
}
