package io.phial.chaos.scenario;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.phial.chaos.scenario.Scenario.Kind;
import io.phial.chaos.scenario.Scenario.Step;
import io.vertx.core.json.JsonObject;
import io.vertx.json.schema.Draft;
import io.vertx.json.schema.JsonSchema;
import io.vertx.json.schema.JsonSchemaOptions;
import io.vertx.json.schema.OutputFormat;
import io.vertx.json.schema.OutputUnit;
import io.vertx.json.schema.Validator;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.YAMLException;

/** Reads and checks scenario files. */
public final class ScenarioFile {
  /** The names of the scenarios in the jar. */
  public static final List<String> SHIPPED =
      List.of(
          "address-reuse",
          "flip-flop-link",
          "frozen-node",
          "frozen-pair",
          "hard-times",
          "hazelcast-hung",
          "inbound-loss",
          "kill-and-hang",
          "most-members-lost",
          "rolling-restart",
          "slow-nodes",
          "storm",
          "whole-cluster-restart",
          "zone-partition");

  private static final ObjectMapper JSON =
      new ObjectMapper().enable(DeserializationFeature.READ_ENUMS_USING_TO_STRING);

  private ScenarioFile() {}

  /**
   * Reads a shipped scenario or a file.
   *
   * @throws IllegalArgumentException with the file and the place, if it is missing or wrong
   */
  public static Scenario read(String name) throws IOException {
    boolean isShipped = SHIPPED.contains(name);
    require(
        isShipped || Files.isRegularFile(Path.of(name)),
        "SCENARIO must be a file or one of " + String.join(", ", SHIPPED) + ", was " + name);
    try {
      return parse(isShipped ? resource(name + ".yaml") : Files.readString(Path.of(name)));
    } catch (CharacterCodingException e) {
      throw new IllegalArgumentException(name + ": must be text in UTF-8", e);
    } catch (YAMLException | IllegalArgumentException e) {
      throw new IllegalArgumentException(name + ": " + e.getMessage(), e);
    }
  }

  private static String resource(String name) throws IOException {
    try (InputStream in = ScenarioFile.class.getResourceAsStream(name)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  static Scenario parse(String yaml) throws IOException {
    LoaderOptions strict = new LoaderOptions();
    strict.setAllowDuplicateKeys(false);
    strict.setMaxAliasesForCollections(0); // they can form a loop
    JsonNode tree = JSON.valueToTree(new Yaml(new SafeConstructor(strict)).load(yaml));
    require(tree.isObject(), "a scenario must be a YAML mapping");
    validate(tree);
    ObjectNode file = (ObjectNode) tree;
    file.withArrayProperty("clients").forEach(group -> setDefault(group, "interval", 1));
    setDefault(file, "description", "");
    setDefault(file, "warmUp", 10);
    file.withObjectProperty("expect");
    List<String> nodes = Scenario.nodeNames(file.at("/cluster/nodes").asInt());
    List<JsonNode> steps = new ArrayList<>();
    for (JsonNode step : file.path("faults")) {
      List<String> rest = new ArrayList<>(nodes);
      step.path("members").forEach(member -> rest.remove(member.asText()));
      setDefault(step, "others", rest);
      for (int i = 0; i < step.path("repeat").path("times").asInt(1); i++) {
        double at = step.path("at").asDouble() + i * step.path("repeat").path("every").asDouble();
        steps.add(step.<ObjectNode>deepCopy().put("at", at).without("repeat"));
      }
    }
    steps.sort(Comparator.comparingDouble(step -> step.path("at").asDouble()));
    ((ArrayNode) file.path("faults")).removeAll().addAll(steps);
    Scenario scenario = JSON.treeToValue(file, Scenario.class);
    require(
        Set.copyOf(scenario.names()).size() == scenario.names().size(),
        "names must be unique, were " + scenario.names());
    require(
        !scenario.clients().isEmpty()
            || scenario.expect().keySet().stream().noneMatch(key -> key.contains("Client")),
        "expectations about clients need clients");
    for (int i = 0; i < steps.size(); i++) {
      check(scenario, scenario.faults().get(i), scenario.faults().subList(0, i));
    }
    return scenario;
  }

  private static void setDefault(JsonNode object, String field, Object value) {
    ((ObjectNode) object).putIfAbsent(field, JSON.valueToTree(value));
  }

  private static void validate(JsonNode tree) throws IOException {
    JsonSchemaOptions options =
        new JsonSchemaOptions()
            .setDraft(Draft.DRAFT202012)
            .setBaseUri("app:///")
            .setOutputFormat(OutputFormat.Basic);
    JsonSchema schema = JsonSchema.of(new JsonObject(resource("scenario.schema.json")));
    OutputUnit result = Validator.create(schema, options).validate(new JsonObject(tree.toString()));
    if (!result.getValid()) {
      // The other errors only say that an enclosing part is wrong.
      OutputUnit deepest =
          Collections.max(
              result.getErrors(),
              Comparator.<OutputUnit>comparingInt(e -> e.getInstanceLocation().length())
                  .thenComparingInt(e -> e.getKeywordLocation().length()));
      String error =
          deepest.getError().replace("does not match additional properties schema", "is unknown");
      throw new IllegalArgumentException(deepest.getInstanceLocation() + ": " + error);
    }
  }

  /** Checks what the schema cannot express. */
  private static void check(Scenario scenario, Step step, List<Step> earlier) {
    String where = step + " at " + step.at() + " s: ";
    Kind kind = step.fault();
    boolean hitsClients = kind == Kind.KILL || kind == Kind.FREEZE;
    List<String> allowed = hitsClients ? scenario.names() : scenario.nodes();
    require(allowed.containsAll(step.members()), where + "members must be among " + allowed);
    require(step.at() < scenario.duration(), where + "must begin before the scenario ends");
    if (kind.cutsLinks() || !step.others().isEmpty()) {
      require(
          !step.others().isEmpty()
              && scenario.nodes().containsAll(step.others())
              && Collections.disjoint(step.members(), step.others()),
          where + "others must be nodes that are not among the members, were " + step.others());
    }
    for (Step before : earlier) {
      boolean isShared = !Collections.disjoint(before.members(), step.members());
      boolean isAlike =
          kind.stopsProcess() ? before.fault().stopsProcess() : before.fault() == kind;
      require(
          !(isShared && isAlike && !kind.cutsLinks() && before.end() >= step.at()),
          where + "must begin after the end of " + before);
      require(!(isShared && before.fault() == Kind.REPLACE), where + "a replaced node is gone");
    }
  }

  private static void require(boolean holds, String message) {
    if (!holds) {
      throw new IllegalArgumentException(message);
    }
  }
}
