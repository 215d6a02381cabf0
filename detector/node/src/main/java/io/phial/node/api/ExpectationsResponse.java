package io.phial.node.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.phial.node.auth.Rights;
import io.phial.node.config.ControllerStatus;
import io.phial.node.config.DeclaredSet;
import io.phial.node.config.Expectation;
import io.phial.protocol.ClientIds;
import java.util.List;
import java.util.Locale;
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
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> defaulted,
      @Nullable Map<String, String> probe,
      @Nullable Map<String, String> management,
      @Nullable Long certificateExpiresAt,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) String description,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) String runbook,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) String severity,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, String> labels,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) String set) {
    /**
     * Converts an expectation.
     *
     * @param isFailing whether its client is failing although it is live
     */
    public static ExpectationJson of(
        Expectation one,
        long live,
        boolean isFailing,
        String source,
        @Nullable Long certificateEndMillis) {
      ControllerStatus management = one.management();
      return new ExpectationJson(
          one.id(),
          one.min(),
          live,
          live >= Math.max(1, one.min())
              && !isFailing
              && (management == null || management.fault().isEmpty()),
          source,
          one.kind().word(),
          one.schedule() == null ? null : one.scheduleOptions(),
          one.defaulted(),
          one.probe() == null ? null : one.probeOptions(),
          management == null ? null : management.options(),
          certificateEndMillis,
          one.notes().description(),
          one.notes().runbook(),
          one.notes().severity(),
          one.notes().labels(),
          one.set().equals(DeclaredSet.SETTINGS) ? "" : one.set());
    }

    private String scope() {
      return min > 0 ? Expectation.scopeOfGroup(id) : id;
    }
  }

  /** The first of the expectations that match, and how many do. */
  record Selection(boolean partial, int total, List<ExpectationJson> expectations) {}

  /** Applies the parameters of {@code listExpectations}. */
  Selection select(Map<String, String> parameters) {
    String prefix = parameters.getOrDefault("prefix", "");
    String search = parameters.getOrDefault("search", "").toLowerCase(Locale.ROOT);
    String kind = parameters.get("kind");
    String met = parameters.get("met");
    List<ExpectationJson> matches =
        expectations.stream()
            .filter(row -> ClientIds.hasPrefix(row.scope(), prefix))
            .filter(row -> row.scope().toLowerCase(Locale.ROOT).contains(search))
            .filter(row -> kind == null || row.kind.equals(kind))
            .filter(row -> met == null || row.met == Boolean.parseBoolean(met))
            .toList();
    int limit = Math.min(matches.size(), Integer.parseInt(parameters.get("limit")));
    return new Selection(partial, matches.size(), matches.subList(0, limit));
  }

  ExpectationsResponse within(Rights rights) {
    Predicate<ExpectationJson> mayRead = row -> rights.mayRead(row.scope());
    return new ExpectationsResponse(partial, expectations.stream().filter(mayRead).toList());
  }
}
