package io.phial.demo;

import com.fasterxml.jackson.core.JsonProcessingException;
import java.io.PrintStream;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Prints progress as text or as JSON lines. */
final class Narrator {

  private final PrintStream out;
  private final boolean json;
  private final long startNanos = System.nanoTime();

  Narrator(PrintStream out, boolean json) {
    this.out = out;
    this.json = json;
  }

  /** A step begins. */
  void begin(String step, String what) {
    if (!json) {
      double seconds = (System.nanoTime() - startNanos) / 1e9;
      out.printf(Locale.ROOT, "[%5.1f s] %s: %s%n", seconds, step, what);
    }
  }

  /** A step has ended. */
  void end(Step step) {
    if (json) {
      out.println(toJson(step.toMap()));
      return;
    }
    Map<String, Object> plain = new LinkedHashMap<>(step.values);
    plain.values().removeIf(v -> v instanceof Map);
    out.println("          " + words(plain));
    step.values.forEach(this::printGroup);
    step.failures.forEach(f -> out.println("          FAILED: " + f));
  }

  private void printGroup(String name, Object value) {
    if (value instanceof Map<?, ?> group) {
      String title = name.equals("survivors") ? "" : name + " on ";
      group.forEach(
          (observer, said) -> out.println("          " + title + observer + ": " + words(said)));
    }
  }

  private static String words(Object said) {
    if (!(said instanceof Map<?, ?> map)) {
      return String.valueOf(said);
    }
    return map.entrySet().stream()
        .map(e -> e.getKey() + "=" + e.getValue())
        .collect(Collectors.joining(" "));
  }

  /** Prints the final summary, which is JSON in both modes. */
  void summary(Map<String, Object> summary) {
    out.println(toJson(summary));
  }

  /** Prints a line in text mode only. */
  void say(String text) {
    if (!json) {
      out.println(text);
    }
  }

  /** Prints the text or the JSON object, depending on the mode. */
  void tell(String text, Map<String, Object> object) {
    out.println(json ? toJson(object) : text);
  }

  static String toJson(Map<String, Object> object) {
    try {
      return Json.MAPPER.writeValueAsString(object);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("not JSON: " + object, e);
    }
  }
}
