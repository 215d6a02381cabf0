package io.phial.node.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.phial.node.auth.Rights;
import io.phial.node.config.ControllerStatus;
import io.phial.node.config.Expectation;
import io.phial.protocol.ClientIds;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The response of {@code /v1/expectations}.
 *
 * @param partial true if expectations or live clients may be missing
 * @param expectations sorted by id
 */
public record ExpectationsResponse(boolean partial, List<ExpectationJson> expectations) {

  /** One expectation and its count; see the schema {@code Expectation}. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record ExpectationJson(
      String id,
      int min,
      long live,
      boolean met,
      String source,
      String kind,
      @Nullable Map<String, String> schedule,
      @Nullable Map<String, String> probe,
      @Nullable Map<String, String> management,
      @Nullable Long certificateExpiresAt,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) String description,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) String runbook) {
    /** Converts an expectation. */
    public static ExpectationJson of(
        Expectation one, long live, String source, @Nullable Long certificateEndMillis) {
      ControllerStatus management = one.management();
      return new ExpectationJson(
          one.id(),
          one.min(),
          live,
          live >= Math.max(1, one.min()) && (management == null || management.fault().isEmpty()),
          source,
          one.kind().word(),
          one.schedule() == null ? null : one.scheduleOptions(),
          one.probe() == null ? null : one.probe().shownOptions(),
          management == null ? null : management.options(),
          certificateEndMillis,
          one.notes().description(),
          one.notes().runbook());
    }
  }

  /**
   * Returns the first expectations whose ids have a prefix, and that are of a kind unless that is
   * null.
   */
  ExpectationsResponse select(String prefix, @Nullable String kind, int limit) {
    Predicate<ExpectationJson> isWanted =
        row -> ClientIds.hasPrefix(row.id, prefix) && (kind == null || row.kind.equals(kind));
    return new ExpectationsResponse(
        partial, expectations.stream().filter(isWanted).limit(limit).toList());
  }

  ExpectationsResponse within(Rights rights) {
    Predicate<ExpectationJson> mayRead =
        row -> rights.mayRead(new Expectation(row.id, row.min).scope());
    return new ExpectationsResponse(partial, expectations.stream().filter(mayRead).toList());
  }
}
