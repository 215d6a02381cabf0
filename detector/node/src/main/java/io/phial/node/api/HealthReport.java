package io.phial.node.api;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What a health endpoint says.
 *
 * @param checks by name {@value #OK} or what is wrong, one short sentence
 * @param problems what people should mend although the node does its work, one sentence each
 */
@JsonPropertyOrder({"status", "checks", "problems"})
public record HealthReport(
    Map<String, String> checks, @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> problems) {
  /** The word for a check that passed. */
  public static final String OK = "ok";

  /** Sorts the checks. */
  public HealthReport {
    checks = Collections.unmodifiableMap(new TreeMap<>(checks));
    problems = List.copyOf(problems);
  }

  /** Checks without problems beside them. */
  public HealthReport(Map<String, String> checks) {
    this(checks, List.of());
  }

  /** True when every check passed. */
  @JsonIgnore
  public boolean isOk() {
    return checks.values().stream().allMatch(OK::equals);
  }

  /** {@value #OK} or {@code failing}. */
  @JsonProperty
  public String status() {
    return isOk() ? OK : "failing";
  }
}
