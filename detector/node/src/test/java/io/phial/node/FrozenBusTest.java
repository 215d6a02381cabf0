package io.phial.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.alert.Alert;
import io.phial.core.alert.NodeProblem;
import io.phial.core.alert.NotificationScheduler;
import io.phial.core.blind.BlindCause;
import io.phial.core.health.Health;
import io.phial.core.kubernetes.DarkMachineRules;
import io.phial.node.api.Json;
import io.phial.testkit.Frozen;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The questions and answers between nodes. To rename a record's component changes its JSON. */
class FrozenBusTest {
  private static final Frozen FROZEN = Frozen.read("bus-0.3.0.txt");
  private static final Map<String, String> JSON =
      new TreeMap<>(Frozen.read("json-0.3.0.txt").examples());

  static {
    JSON.putAll(Frozen.read("json-0.4.0.txt").examples());
  }

  @Test
  void shouldKeepEveryFieldAndSkipUnknownOnes() throws Exception {
    for (Map.Entry<String, String> example : JSON.entrySet()) {
      Class<?> type = Class.forName("io.phial." + example.getKey());
      String longer = "{\"later\":[{}]," + example.getValue().substring(1);
      Buffer written = Buffer.buffer(Json.encode(Json.decode(longer.getBytes(UTF_8), type)));
      assertKept(
          example.getKey(),
          new JsonObject(example.getValue()).getMap(),
          written.toJsonObject().getMap());
    }
  }

  /** Allows added fields. */
  private static void assertKept(String path, Object frozen, Object written) {
    if (frozen instanceof Map<?, ?> before && written instanceof Map<?, ?> now) {
      before.forEach((key, value) -> assertKept(path + "." + key, value, now.get(key)));
    } else if (frozen instanceof List<?> before
        && written instanceof List<?> now
        && before.size() == now.size()) {
      for (int i = 0; i < before.size(); i++) {
        assertKept(path, before.get(i), now.get(i));
      }
    } else {
      assertThat(written).as(path).isEqualTo(frozen);
    }
  }

  /** An older node cannot read JSON with a new constant, so that needs a format level. */
  @Test
  void shouldKeepTheNamesOfConstants() {
    FROZEN.check("alert-kinds", List.of(Alert.Kind.values()));
    FROZEN.check("news", List.of(NotificationScheduler.Update.values()));
    FROZEN.check("alert-bases", List.of(Alert.Basis.values()));
    FROZEN.check("alert-endings", List.of(Alert.Ending.values()));
    FROZEN.check("blind-causes", List.of(BlindCause.values()));
    FROZEN.check("healths", List.of(Health.values()));
    FROZEN.check(
        "problem-causes", EnumSet.complementOf(EnumSet.of(NodeProblem.Cause.SHARED_MACHINE)));
    FROZEN.check("probes", List.of(DarkMachineRules.KubeletReachability.values()));
  }

  @Test
  void shouldKeepThePortsOfANode() {
    var ports = new ClientEndpoints("10.0.0.1", 1, 2, 3, 4, 5, 6);
    FROZEN.check("ports", ports.encode());
    assertThat(ClientEndpoints.decode(ports.encode().appendString(" later"))).isEqualTo(ports);
  }

  @Test
  void shouldKnowEveryOperationAndDecodedType() throws IOException {
    Set<String> operations = new TreeSet<>();
    Set<String> types = new TreeSet<>();
    try (Stream<Path> files = Files.walk(Path.of("src/main/java"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String source = Files.readString(file);
        constants("(?:serve|listen)", source).forEach(operations::add);
        find("(?:decode|serve|request)\\([^;]*?(\\w+)\\.class", source).forEach(types::add);
      }
    }
    types.remove("Boolean");
    String added = Frozen.read("bus-0.4.0.txt").examples().getOrDefault("operations", "");
    find("([a-z-]+)", added).forEach(name -> assertThat(operations.remove(name)).as(name).isTrue());
    FROZEN.check("operations", operations);
    assertThat(JSON.keySet()).map(name -> name.replaceAll(".*[.$]", "")).hasSameElementsAs(types);
  }

  private static Stream<String> constants(String method, String source) {
    return find("\\b" + method + "\\(\\s*([A-Z_]+)[,)]", source)
        .flatMap(name -> find("String " + name + " = \"(.*)\"", source));
  }

  private static Stream<String> find(String regex, String source) {
    return Pattern.compile(regex).matcher(source).results().map(match -> match.group(1));
  }
}
