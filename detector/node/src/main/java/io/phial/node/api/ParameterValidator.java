package io.phial.node.api;

import io.phial.node.ingress.BeatUrlParameters;
import io.phial.node.ingress.BeatUrlParameters.Unreadable;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.json.schema.JsonSchema;
import io.vertx.json.schema.SchemaRepository;
import io.vertx.json.schema.Validator;
import io.vertx.openapi.contract.Location;
import io.vertx.openapi.contract.Operation;
import io.vertx.openapi.contract.Parameter;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks the path and query parameters of one operation against their schemas in the document.
 *
 * <p>The router's own validator would send every request, and so every beat, through the worker
 * pool. It also ignores unknown parameters, and a misspelled filter would return the wrong clients.
 */
final class ParameterValidator {
  private final Map<String, Rule> rules = new HashMap<>();
  private final Set<String> queryNames = new LinkedHashSet<>();
  private final Map<String, Integer> itemsMax = new HashMap<>();
  private final Map<String, String> defaults = new HashMap<>();

  ParameterValidator(Operation operation, SchemaRepository schemas) {
    for (Parameter parameter : operation.getParameters()) {
      String name = parameter.getName();
      JsonObject schema = parameter.getOpenAPIModel().getJsonObject("schema");
      if (schema.containsKey("items")) {
        itemsMax.put(name, schema.getInteger("maxItems"));
        schema = schema.getJsonObject("items");
      }
      List<String> words =
          schema.getJsonArray("enum", new JsonArray()).stream().map(String::valueOf).toList();
      rules.put(name, new Rule(schema, words, schemas.validator(JsonSchema.of(schema))));
      if (parameter.getIn() == Location.QUERY) {
        queryNames.add(name);
      }
      if (schema.containsKey("default")) {
        defaults.put(name, schema.getString("default"));
      }
    }
  }

  /**
   * Returns the decoded parameters by name, with the document's defaults for absent ones. The items
   * of an array come one per line.
   *
   * @param path the path parameters, still percent-encoded
   * @param query the text after the question mark, or null
   */
  Map<String, String> validate(Map<String, String> path, @Nullable String query) throws Unreadable {
    var given = new HashMap<>(BeatUrlParameters.lists(query, queryNames, itemsMax.keySet()));
    for (Map.Entry<String, String> part : path.entrySet()) {
      given.put(part.getKey(), List.of(BeatUrlParameters.segment(part.getKey(), part.getValue())));
    }
    Map<String, String> values = new HashMap<>();
    for (Map.Entry<String, List<String>> texts : given.entrySet()) {
      String name = texts.getKey();
      if (texts.getValue().size() > itemsMax.getOrDefault(name, 1)) {
        throw new Unreadable(name + " must be given at most " + itemsMax.get(name) + " times");
      }
      for (String text : texts.getValue()) {
        values.merge(name, rules.get(name).check(name, text), (all, next) -> all + "\n" + next);
      }
    }
    defaults.forEach(values::putIfAbsent);
    return values;
  }

  private record Rule(JsonObject schema, List<String> words, Validator validator) {
    String check(String name, String text) throws Unreadable {
      Object value = typed(text);
      if (!validator.validate(value).getValid()) {
        throw new Unreadable(name, schema.getString("x-must-be", allowed()), text);
      }
      return value.toString();
    }

    /** Text that does not have the schema's type stays text, which the schema then refuses. */
    private Object typed(String text) {
      return switch (schema.getString("type")) {
        case "integer" -> text.matches("-?[0-9]{1,18}") ? Long.valueOf(text) : text;
        case "boolean" -> text.matches("true|false") ? Boolean.valueOf(text) : text;
        default -> words.stream().filter(text::equalsIgnoreCase).findAny().orElse(text);
      };
    }

    private String allowed() {
      return switch (schema.getString("type")) {
        case "integer" -> schema.getValue("minimum") + " to " + schema.getValue("maximum");
        case "boolean" -> "true or false";
        default -> "one of " + String.join(", ", words);
      };
    }
  }
}
