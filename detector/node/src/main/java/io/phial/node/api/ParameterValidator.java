package io.phial.node.api;

import io.phial.node.api.OpenApiDocument.Operation;
import io.phial.node.ingress.BeatUrlParameters;
import io.phial.node.ingress.BeatUrlParameters.InvalidParameterException;
import io.phial.protocol.ClientIds;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Checks the path and query parameters of one operation against their schemas in the document. It
 * refuses unknown ones, because a misspelled filter would return the wrong clients. Not
 * thread-safe.
 */
final class ParameterValidator {
  private static final int REMEMBERED_MAX = 32;

  private final Map<String, Rule> rules = new HashMap<>();
  private final Set<String> queryNames = new LinkedHashSet<>();
  private final Map<String, Integer> itemsMax = new HashMap<>();
  private final Map<String, String> defaults = new HashMap<>();

  /** The clients of a fleet all send the same query. */
  private final Map<@Nullable String, Map<String, String>> validQueries = new HashMap<>();

  ParameterValidator(Operation operation) {
    for (JsonObject parameter : operation.parameters()) {
      String name = parameter.getString("name");
      JsonObject schema = parameter.getJsonObject("schema");
      if (schema.containsKey("items")) {
        itemsMax.put(name, schema.getInteger("maxItems"));
        schema = schema.getJsonObject("items");
      }
      rules.put(name, new Rule(name, schema));
      if (parameter.getString("in").equals("query")) {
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
   * @param id the id in the path, still percent-encoded; empty if the path has none
   * @param query the text after the question mark, or null
   */
  Map<String, String> validate(String id, @Nullable String query) throws InvalidParameterException {
    Map<String, String> known = validQueries.get(query);
    if (known == null) {
      known = read(query);
      if (validQueries.size() == REMEMBERED_MAX) {
        validQueries.clear();
      }
      validQueries.put(query, known);
    }
    Map<String, String> values = new HashMap<>(known);
    if (!id.isEmpty()) {
      values.put(
          "id", Objects.requireNonNull(rules.get("id")).check(BeatUrlParameters.segment("id", id)));
    }
    return values;
  }

  private Map<String, String> read(@Nullable String query) throws InvalidParameterException {
    Map<String, String> values = new HashMap<>(2);
    for (var texts : BeatUrlParameters.lists(query, queryNames, itemsMax.keySet()).entrySet()) {
      String name = texts.getKey();
      if (texts.getValue().size() > itemsMax.getOrDefault(name, 1)) {
        throw new InvalidParameterException(
            name + " must be given at most " + itemsMax.get(name) + " times");
      }
      for (String text : texts.getValue()) {
        values.merge(
            name,
            Objects.requireNonNull(rules.get(name)).check(text),
            (all, next) -> all + "\n" + next);
      }
    }
    defaults.forEach(values::putIfAbsent);
    return values;
  }

  /** The few keywords of JSON Schema that the document uses. Any other fails the node's start. */
  private static final class Rule {
    private final String name;
    private final boolean isInteger;
    private final List<String> words;
    private final String allowed;
    private Predicate<String> isValid = text -> true;

    Rule(String name, JsonObject schema) {
      this.name = name;
      isInteger = schema.getString("type").equals("integer");
      words = schema.getJsonArray("enum", JsonArray.of()).stream().map(String::valueOf).toList();
      String range = "one of " + String.join(", ", words);
      if (isInteger) {
        isValid = Pattern.compile("-?[0-9]{1,18}").asMatchPredicate();
        range = schema.getValue("minimum") + " to " + schema.getValue("maximum");
      } else if (schema.getString("type").equals("boolean")) {
        isValid = Set.of("true", "false")::contains;
        range = "true or false";
      }
      allowed = schema.getString("x-must-be", range);
      for (String key : schema.fieldNames()) {
        if (!key.matches("type|default|examples|description|x-must-be")) {
          isValid = isValid.and(constraint(key, schema.getString(key)));
        }
      }
    }

    private Predicate<String> constraint(String keyword, String value) {
      return switch (keyword.equals("format") ? value : keyword) {
        case "enum" -> words::contains;
        case "pattern" -> Pattern.compile(value).asMatchPredicate();
        case "minimum" -> text -> Long.parseLong(text) >= Long.parseLong(value);
        case "maximum" -> text -> Long.parseLong(text) <= Long.parseLong(value);
        case "minLength" -> text -> text.length() >= Integer.parseInt(value);
        case "maxLength" -> text -> text.length() <= Integer.parseInt(value);
        case "client-id" -> text -> text.isEmpty() || ClientIds.textProblem(text) == null;
        case "int64" -> text -> true;
        default ->
            throw new IllegalStateException(name + " has the unknown " + keyword + ": " + value);
      };
    }

    String check(String given) throws InvalidParameterException {
      String text = given;
      for (String word : words) {
        text = word.equalsIgnoreCase(given) ? word : text;
      }
      if (!isValid.test(text)) {
        throw new InvalidParameterException(name, allowed, given);
      }
      return isInteger ? Long.toString(Long.parseLong(text)) : text;
    }
  }
}
