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
 * The response of a health endpoint.
 *
 * @param checks maps each check's name to {@value #OK} or a short description of the failure
 * @param problems what is wrong although the node works, one sentence each
 */
@JsonPropertyOrder({"status", "checks", "problems"})
public record HealthReport(
    Map<String, String> checks, @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> problems) {
  /** The result of a check that passed. */
  public static final String OK = "ok";

  /** Sorts the checks. */
  public HealthReport {
    checks = Collections.unmodifiableMap(new TreeMap<>(checks));
    problems = List.copyOf(problems);
  }

  /** Creates a report without problems. */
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
