package io.phial.demo;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The measurements and failures of one tour step. */
final class StepReport {
  private final String step;
  private final Map<String, Object> values = new LinkedHashMap<>();
  private final List<String> failures = new ArrayList<>();

  StepReport(String step) {
    this.step = step;
  }

  String step() {
    return step;
  }

  boolean isOk() {
    return failures.isEmpty();
  }

  List<String> failures() {
    return List.copyOf(failures);
  }

  Map<String, Object> values() {
    return values;
  }

  void put(String key, Object value) {
    values.put(key, value);
  }

  /** Stores a nested value at {@code group.member.key}. */
  @SuppressWarnings("unchecked") // Only this method stores maps.
  void put(String group, String member, String key, Object value) {
    Map<String, Map<String, Object>> groups =
        (Map<String, Map<String, Object>>)
            values.computeIfAbsent(group, g -> new LinkedHashMap<String, Map<String, Object>>());
    groups.computeIfAbsent(member, m -> new LinkedHashMap<>()).put(key, value);
  }

  void fail(String what) {
    failures.add(what);
  }

  /** Returns the report's fields for JSON output. */
  Map<String, Object> toMap() {
    Map<String, Object> map = new LinkedHashMap<>();
    map.put("step", step);
    map.put("ok", isOk());
    map.putAll(values);
    if (!failures.isEmpty()) {
      map.put("failures", failures);
    }
    return map;
  }
}
