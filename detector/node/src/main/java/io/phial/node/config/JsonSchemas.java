package io.phial.node.config;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** Describes the settings and the files of {@code phial apply} as JSON Schema, for editors. */
public final class JsonSchemas {
  private static final String DIALECT = "http://json-schema.org/draft-07/schema#";

  private JsonSchemas() {}

  /** Returns the schema of a file for {@code phial apply}. */
  public static Map<String, Object> ofDeclarations() {
    Map<String, Object> root = root("What Phial watches");
    Map<String, Object> properties = propertiesOf(root);
    properties.put(
        DeclarationReader.SET,
        map(
            "description",
            "Names the entries that `phial apply --prune` may remove.",
            "type",
            types("string")));
    properties.put(DeclarationReader.EXPECTATIONS, listOf(DeclaredExpectation.SCHEMA));
    properties.put(DeclarationReader.MUTES, listOf(RecurringMute.SCHEMA));
    return root;
  }

  /** Returns the schema of a node's settings. */
  public static Map<String, Object> ofSettings() {
    Map<String, Object> root = root("The settings of a Phial node");
    Map<String, Map<String, Object>> sections = new LinkedHashMap<>(Map.of("", root));
    for (Setting<?> setting : Settings.all()) {
      Map<String, Object> schema = map("description", setting.help());
      schema.putAll(of(setting));
      int dot = setting.name().lastIndexOf('.');
      propertiesOf(section(setting.name().substring(0, Math.max(0, dot)), sections))
          .put(setting.name().substring(dot + 1), schema);
    }
    // A custom profile has the fields of any other.
    section("profiles", sections)
        .put("additionalProperties", section("profiles.service", sections));
    return root;
  }

  private static Map<String, Object> section(
      String name, Map<String, Map<String, Object>> sections) {
    Map<String, Object> known = sections.get(name);
    if (known == null) {
      int dot = name.lastIndexOf('.');
      known = object();
      propertiesOf(section(name.substring(0, Math.max(0, dot)), sections))
          .put(name.substring(dot + 1), known);
      sections.put(name, known);
    }
    return known;
  }

  private static Map<String, Object> of(Setting<?> setting) {
    EntrySchema<?> entries = setting.kind().entries();
    if (entries != null) {
      return listOf(entries);
    }
    return switch (setting.kind().parse(setting.defaultText())) {
      case Boolean _ -> map("type", types("boolean"));
      // Editors that follow YAML 1.1 take the port "off" for false.
      case Integer _ when setting.bound().endsWith("off") ->
          map("type", types("integer", "string", "boolean"));
      case Integer _ -> map("type", types("integer"));
      case Double _ -> map("type", types("number"));
      case Duration _ -> map("type", types("string"));
      case Enum<?> one ->
          map(
              "enum",
              Stream.of(one.getDeclaringClass().getEnumConstants())
                  .map(it -> it.name().toLowerCase(Locale.ROOT))
                  .toList());
      case List<?> _ -> map("type", types("array", "string"));
      default -> map("type", types("string", "number"));
    };
  }

  private static Map<String, Object> listOf(EntrySchema<?> schema) {
    Map<String, Object> entry = object();
    entry.put("type", List.of("object", "string"));
    entry.put("required", schema.required());
    for (Field field : schema.fields()) {
      Map<String, Object> option = map("description", field.help());
      option.putAll(
          switch (field.type()) {
            case INTEGER -> map("type", types("integer"));
            case BOOLEAN -> map("type", types("boolean"));
            case LABELS, HEADERS ->
                map(
                    "type",
                    types("object"),
                    "additionalProperties",
                    map("type", types("string", "number", "boolean")));
            case TEXT, SECRET -> map("type", types("string", "number"));
            case WORD, DURATION, CRON, ZONE, URL ->
                map("type", types("string"), "examples", List.of(field.example()));
          });
      propertiesOf(entry).put(field.name(), option);
    }
    return map("type", types("array", "string"), "maxItems", schema.countMax(), "items", entry);
  }

  private static Map<String, Object> root(String title) {
    Map<String, Object> root =
        map("$schema", DIALECT, "title", title, "patternProperties", map("^x-", true));
    root.putAll(object());
    return root;
  }

  private static Map<String, Object> object() {
    return map("type", types("object"), "additionalProperties", false, "properties", map());
  }

  @SuppressWarnings("unchecked") // The method object() has put it there.
  private static Map<String, Object> propertiesOf(Map<String, Object> object) {
    return (Map<String, Object>) object.getOrDefault("properties", Map.of());
  }

  /** Null means "not set" everywhere. */
  private static List<String> types(String... names) {
    return Stream.concat(Stream.of(names), Stream.of("null")).toList();
  }

  private static Map<String, Object> map(Object... namesAndValues) {
    Map<String, Object> map = new LinkedHashMap<>();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      map.put((String) namesAndValues[i], namesAndValues[i + 1]);
    }
    return map;
  }
}
