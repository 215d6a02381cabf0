package io.phial.node.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.phial.node.auth.Rights;
import io.phial.node.config.Expectation;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The answer of {@code /v1/expectations}.
 *
 * @param partial true if expectations or live clients may be missing
 * @param expectations sorted by id
 */
public record ExpectationsAnswer(boolean partial, List<Row> expectations) {

  /** One expectation and its count; see the schema {@code Expectation}. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Row(
      String id,
      int min,
      long live,
      boolean met,
      String source,
      @Nullable Map<String, String> schedule) {}

  ExpectationsAnswer within(Rights rights) {
    Predicate<Row> mayRead = row -> rights.mayRead(new Expectation(row.id, row.min).scope());
    return new ExpectationsAnswer(partial, expectations.stream().filter(mayRead).toList());
  }
}
