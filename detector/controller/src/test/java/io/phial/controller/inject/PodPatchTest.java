package io.phial.controller.inject;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.core.JsonPointer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/** Annotations are written as NAME=VALUE without their prefix, and the rest as YAML. */
class PodPatchTest {
  static final YAMLMapper YAML = new YAMLMapper();
  static final SidecarTemplate TEMPLATE =
      YAML.readValue(
          """
          container:
            name: phial-agent
            securityContext: {runAsUser: 1000}
            resources: {requests: {cpu: 0.01, memory: 40Mi}, limits: {memory: 160Mi}}
          volumes: [{name: phial-agent-access}]
          probes: {readinessProbe: {httpGet: {path: /readyz}}, startupProbe: {exec: {}}}
          route: {httpGet: {path: /probe}, timeoutSeconds: 4}
          preStop: {sleep: {seconds: 5}}
          caAnnotation: ca/phial
          nodesHost: agents
          takesPodUser: true
          """,
          SidecarTemplate.class);
  private static final String PROBED = "containers: [{readinessProbe: {httpGet: {port: 80}}}]";
  private static final String AGENT = "/spec/initContainers/0";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          | | PROBED | false
          | inject=true | PROBED | true
          | inject=true | | true
          | interval=2s | | true
          | htpp=80 | | true
          | inject=false http=80 | | false
          | eject=false start-limit=1m min=2 severity=info agent-cpu-limit=1 agent-cpu-request=x | PROBED | false
          | http=80 | os: {name: windows} | false
          | http=80 | nodeSelector: {kubernetes.io/os: windows} | false
          | http=80 | containers: [{name: phial-agent}] | false
          | http=80 | volumes: [{name: phial-agent-access}] | false
          | inject=true | restartPolicy: Never | false
          | inject=true | restartPolicy: OnFailure, PROBED | true
          | interval=2s | restartPolicy: Never, PROBED | false
          | process=a | restartPolicy: Never | true
          | http=80 htpp=80 | restartPolicy: Never | false
          inject=true | | PROBED | true
          eject=true | eject=false | PROBED | true
          inject=true | | | false
          inject=true | | containers: [{readinessProbe: {exec: {}}}] | false
          inject=true | | restartPolicy: Never | false
          inject=true tcp=80 | | | true
          inject=true | inject=false | PROBED | false
          inject=false | inject=true | PROBED | true
          tcp=80 | | PROBED | false
          """)
  void shouldAddASidecarOnlyWhereItIsWanted(
      String namespace, String own, String spec, boolean hasOne) {
    assertThat(patch(namespace, pod(own, spec)).isEmpty()).isEqualTo(!hasOne);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          | inject=true | PROBED | POD_PROBE | 'HTTP  80 1 '
          | inject=true | | POD_PROBE | none
          | inject=true process=a | | POD_PROBE |
          | inject=true tcp=81 | PROBED | POD_PROBE |
          | inject=true | containers: [{livenessProbe: {tcpSocket: {port: 1}}}, {readinessProbe: {tcpSocket: {port: 2}}}] | POD_PROBE | 'TCP  2 1 '
          | inject=true | containers: [{startupProbe: {tcpSocket: {port: 1}}, livenessProbe: {tcpSocket: {port: 2}}}] | POD_PROBE | 'TCP  2 1 '
          | inject=true | containers: [{ports: [{name: a, containerPort: 9}], readinessProbe: {timeoutSeconds: 3, httpGet: {scheme: HTTPS, host: localhost, port: a, path: /a b}}}] | POD_PROBE | HTTPS localhost 9 3 /a%20b
          | inject=true | containers: [{readinessProbe: {httpGet: {port: a}}}] | POD_PROBE | none
          | inject=true | containers: [{readinessProbe: {httpGet: {port: 1, host: other}}}] | POD_PROBE | none
          | inject=true | containers: [{readinessProbe: {httpGet: {port: 1, httpHeaders: [{name: A, value: "a\\nB: b"}]}}}] | POD_PROBE | none
          | inject=true | containers: [{readinessProbe: {httpGet: {port: 1, path: /$$$(A)}}}] | POD_PROBE | HTTP  1 1 /$$$$$$(A)
          | payload=$(A) | | PHIAL_AGENT_PAYLOAD | $$(A)
          | payload=é | | POD_WRONG_ANNOTATION | phial.io/payload
          | port=80 | | POD_WRONG_ANNOTATION | phial.io/port
          | health-port=65536 | | POD_WRONG_ANNOTATION | phial.io/health-port
          | agent-port=80 | containers: [{ports: [{containerPort: 80}]}] | PHIAL_AGENT_PORT | 0
          | agent-port=7171 | | PHIAL_AGENT_PORT | 7171
          | tcp=80 agent-cpu-limit=x | | POD_WRONG_ANNOTATION |
          | tcp=80 | | PHIAL_AGENT_EXIT_WAIT |
          | tcp=80 | | POD_RUNS_ONCE |
          | tcp=80 | restartPolicy: Never, PROBED | POD_RUNS_ONCE | true
          | tcp=80 | terminationGracePeriodSeconds: 9 | PHIAL_AGENT_EXIT_WAIT | 10s
          | tcp=80 | containers: [{ports: [{containerPort: 1, protocol: UDP}, {containerPort: 2}, {name: http, containerPort: 3}]}] | POD_PORT | 3
          | inject=true | containers: [{ports: [{containerPort: 1}]}, {ports: [{containerPort: 2}], livenessProbe: {tcpSocket: {port: 3}}}] | POD_PORT | 2
          | tcp=80 | initContainers: [{startupProbe: {}}], containers: [{readinessProbe: {initialDelaySeconds: 7}}, {livenessProbe: {initialDelaySeconds: 5}}] | POD_START_SECONDS | 37
          | eject=true | PROBED | POD_READINESS | '3 1 HTTP  80 1 '
          | eject=true | PROBED | POD_MIN_READY_SECONDS | 20
          | inject=true | PROBED | POD_READINESS |
          | eject=true tcp=81 | PROBED | POD_READINESS | none
          | eject=true http=80/other | PROBED | POD_READINESS | '3 1 HTTP  80 1 '
          | eject=true typo=a | PROBED | PHIAL_AGENT_HEALTH_PORT |
          | eject=true | containers: [{livenessProbe: {tcpSocket: {port: 1}}}] | POD_READINESS | none
          | eject=true tcp=7172 agent-port=7173 | initContainers: [{ports: [{containerPort: 7174}]}] | PHIAL_AGENT_HEALTH_PORT | 7175
          eject=true | | PROBED | PHIAL_AGENT_EJECT | true
          eject=true | eject=false | PROBED | POD_READINESS |
          eject=true | | hostNetwork: true, PROBED | PHIAL_AGENT_EJECT |
          interval=2s | tcp=80 | | PHIAL_AGENT_INTERVAL | 2s
          interval=2s | interval=3s | | PHIAL_AGENT_INTERVAL | 3s
          http=81 | tcp=80 | | PHIAL_AGENT_HTTP |
          inject=true typo=a | | PROBED | POD_WRONG_ANNOTATION |
          """)
  void shouldTellTheAgent(String namespace, String own, String spec, String name, String value) {
    Map<String, String> variables = new TreeMap<>();
    for (JsonNode one : patched(namespace, own, spec).requiredAt(AGENT + "/env")) {
      variables.put(one.path("name").asString(), one.path("value").asString());
    }
    assertThat(variables.get(name)).isEqualTo(value);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          eject=true | containers: [{readinessProbe: {tcpSocket: {port: 80}, timeoutSeconds: 2, periodSeconds: 7, initialDelaySeconds: 9}}] | /spec/containers/0/readinessProbe | {httpGet: {path: /probe, port: 7172}, timeoutSeconds: 6, periodSeconds: 7, initialDelaySeconds: 9}
          eject=true tcp=80 | containers: [{readinessProbe: {tcpSocket: {port: 80}}}, {readinessProbe: {tcpSocket: {port: 80}}}] | /spec/containers/1/readinessProbe | {tcpSocket: {port: 80}}
          eject=true health-port=9000 | PROBED | /spec/initContainers/0/readinessProbe | {httpGet: {path: /readyz, port: 9000}}
          eject=true | PROBED | /spec/initContainers/0/startupProbe | {exec: {}}
          eject=true health-port=9 | PROBED | /spec/containers/0/readinessProbe | {httpGet: {port: 80}}
          eject=true tcp=8080 health-port=8080 | | /spec/initContainers/0/startupProbe |
          eject=true | hostNetwork: true, containers: [{readinessProbe: {tcpSocket: {port: 80}}}] | /spec/containers/0/readinessProbe | {tcpSocket: {port: 80}}
          eject=true typo=a | PROBED | /spec/containers/0/readinessProbe | {httpGet: {port: 80}}
          eject=true | | /spec/initContainers/0/readinessProbe |
          inject=true | PROBED | /spec/initContainers/0/startupProbe |
          tcp=80 | initContainers: [{name: own}] | /spec/initContainers/1/name | own
          tcp=80 | volumes: [{name: own}] | /spec/volumes | [{name: own}, {name: phial-agent-access}]
          tcp=80 | | /metadata/annotations/ca~1phial | PEM
          tcp=80 | | /spec/terminationGracePeriodSeconds | 35
          tcp=80 | containers: [{}, {lifecycle: {postStart: {}}}] | /spec/containers/1/lifecycle | {postStart: {}, preStop: {sleep: {seconds: 5}}}
          tcp=80 | containers: [{}, {lifecycle: {preStop: {}}}] | /spec/containers/0/lifecycle |
          tcp=80 | restartPolicy: Never, containers: [{}] | /spec/containers/0/lifecycle |
          tcp=80 | | /spec/initContainers/0/securityContext | {}
          tcp=80 | securityContext: {runAsUser: 0} | /spec/initContainers/0/securityContext/runAsUser | 1000
          tcp=80 | hostNetwork: true | /spec/hostAliases | [{ip: 10.0.0.9, hostnames: [agents]}]
          tcp=80 | hostNetwork: true, dnsPolicy: ClusterFirstWithHostNet | /spec/hostAliases |
          tcp=80 | | /spec/hostAliases |
          process=a | | /spec/shareProcessNamespace | true
          process=a | hostPID: true | /spec/shareProcessNamespace |
          process=a | shareProcessNamespace: false | /spec/shareProcessNamespace | false
          tcp=80 agent-cpu-limit=1 | resources: {} | /spec/initContainers/0/resources |
          """)
  void shouldChangeThePod(String own, String spec, String path, String yaml) {
    assertThat(patched("", own, spec).at(path))
        .isEqualTo(YAML.readTree(YAML.readTree(Objects.toString(yaml, "")).toString()));
  }

  @ParameterizedTest
  @CsvSource({
    "memory-request=64Mi, memory, 64Mi, 160Mi",
    "memory-request=0.2G, memory, 0.2G, 0.2G",
    "memory-request=1Gi agent-memory-limit=100M, memory, 100M, 100M",
    "memory-limit=1Gi, memory, 40Mi, 1Gi",
    "memory-limit=128m, memory, 40Mi, 160Mi",
    "memory-limit=128, memory, 40Mi, 160Mi",
    "memory-request=-1, memory, 40Mi, 160Mi",
    "memory-request=64MB, memory, 40Mi, 160Mi",
    "cpu-limit=500m, cpu, 0.01, 500m",
    "cpu-request=0.6 agent-cpu-limit=500m, cpu, 500m, 500m",
    "cpu-limit=0, cpu, 0.01, ''"
  })
  void shouldKeepTheResourcesValid(String own, String kind, String request, String limit) {
    JsonNode resources = patched("", "tcp=80 agent-" + own, "").at(AGENT + "/resources");
    assertThat(resources.at("/requests/" + kind).asString("")).isEqualTo(request);
    assertThat(resources.at("/limits/" + kind).asString("")).isEqualTo(limit);
  }

  @Test
  void shouldKnowTheOptionsOfTheLibraryChart() throws IOException {
    String options =
        Files.readString(Path.of("../../helm/phial/charts/phial-agent/templates/_agent.tpl"))
            .replaceFirst("(?s).*define \"phial.agent.options\" -}}\n(.*?)\n.*", "$1");
    assertThat(SidecarAnnotations.OPTIONS)
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(options.replace(" port ", " agentPort ").split(" ", -1))
                .map(name -> name.replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT))
                .toList());
  }

  static JsonNode pod(String annotations, String spec) {
    JsonNode pod =
        YAML.readTree("spec: {" + Objects.toString(spec, "").replace("PROBED", PROBED) + "}");
    for (String one : annotations == null ? new String[0] : annotations.split(" ", -1)) {
      String[] pair = one.split("=", 2);
      if (pair.length == 2) {
        pod.withObject("/metadata/annotations").put("phial.io/" + pair[0], pair[1]);
      }
    }
    pod.withObject("/metadata");
    return pod;
  }

  private static ArrayNode patch(String namespace, JsonNode pod) {
    var defaults = SidecarAnnotations.ofNamespace(pod(namespace, ""));
    return PodPatch.of(TEMPLATE, pod, defaults, new NodesContact("PEM", "10.0.0.9"), () -> 20);
  }

  /** Applies the patch, and fails where the API server would. */
  private static JsonNode patched(String namespace, String own, String spec) {
    JsonNode pod = pod(own, spec);
    for (JsonNode step : YAML.readTree(patch(namespace, pod).toString())) {
      JsonPointer path = JsonPointer.compile(step.path("path").asString());
      JsonNode parent = pod.requiredAt(path.head());
      String key = path.last().getMatchingProperty();
      if (parent instanceof ArrayNode list) {
        list.insert(key.equals("-") ? list.size() : Integer.parseInt(key), step.path("value"));
      } else {
        parent.asObject().set(key, step.path("value"));
      }
    }
    return pod;
  }
}
