package io.phial.node.cli;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.phial.common.DurationText;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A JSON object as plain maps and lists. Missing fields read as empty. Uses only Jackson's
 * streaming API, because loading an ObjectMapper takes longer than the rest of a command.
 */
record JsonFields(Map<?, ?> values) {
  private static final JsonFactory JSON = new JsonFactory();

  static JsonFields parse(String json) throws IOException {
    return parse(json.getBytes(StandardCharsets.UTF_8));
  }

  static JsonFields parse(byte[] json) throws IOException {
    try (JsonParser parser = JSON.createParser(json)) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw new JsonParseException(parser, "expected an object");
      }
      return of(read(parser));
    }
  }

  private static JsonFields of(@Nullable Object value) {
    return new JsonFields(value instanceof Map<?, ?> map ? map : Map.of());
  }

  private static @Nullable Object read(JsonParser parser) throws IOException {
    return switch (parser.currentToken()) {
      case START_OBJECT -> {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        while (parser.nextValue() != JsonToken.END_OBJECT) {
          map.put(parser.currentName(), read(parser));
        }
        yield map;
      }
      case START_ARRAY -> {
        List<@Nullable Object> list = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          list.add(read(parser));
        }
        yield list;
      }
      case VALUE_STRING -> parser.getText();
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> parser.getNumberValue();
      case VALUE_TRUE, VALUE_FALSE -> parser.getBooleanValue();
      default -> null;
    };
  }

  String toJson(boolean isIndented) {
    StringWriter text = new StringWriter();
    try (JsonGenerator json = JSON.createGenerator(text)) {
      write(isIndented ? json.useDefaultPrettyPrinter() : json, values);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return text.toString();
  }

  private static void write(JsonGenerator json, @Nullable Object value) throws IOException {
    if (value instanceof Map<?, ?> map) {
      json.writeStartObject();
      for (Map.Entry<?, ?> field : map.entrySet()) {
        json.writeFieldName(field.getKey().toString());
        write(json, field.getValue());
      }
      json.writeEndObject();
    } else if (value instanceof List<?> list) {
      json.writeStartArray();
      for (Object item : list) {
        write(json, item);
      }
      json.writeEndArray();
    } else {
      json.writeObject(value);
    }
  }

  static JsonFields empty() {
    return new JsonFields(Map.of());
  }

  /** Returns a copy with a field added or replaced. */
  JsonFields with(String name, @Nullable Object value) {
    Map<Object, @Nullable Object> copy = new LinkedHashMap<>(values);
    copy.put(name, value);
    return new JsonFields(copy);
  }

  boolean has(String name) {
    return values.get(name) != null;
  }

  boolean is(String name) {
    return values.get(name) instanceof Boolean truth && truth;
  }

  /** Returns any value as text, and a list with commas. */
  String text(String name) {
    if (values.get(name) instanceof List<?> list) {
      return String.join(", ", list.stream().map(String::valueOf).toList());
    }
    return has(name) ? String.valueOf(values.get(name)) : "";
  }

  /** Returns a number, or -1 if it is missing. */
  double number(String name) {
    return values.get(name) instanceof Number number ? number.doubleValue() : -1;
  }

  /** Formats milliseconds. A negative number means "not known" and gives an empty text. */
  String duration(String name) {
    return number(name) < 0 ? "" : DurationText.rounded((long) (number(name) * 1e6));
  }

  Instant time(String name) {
    return Instant.ofEpochMilli((long) number(name));
  }

  String phi() {
    return String.format(Locale.ROOT, "%.2f", number("phi"));
  }

  JsonFields object(String name) {
    return of(values.get(name));
  }

  List<?> list(String name) {
    return values.get(name) instanceof List<?> list ? list : List.of();
  }

  List<JsonFields> objects(String name) {
    return list(name).stream().map(JsonFields::of).toList();
  }
}
