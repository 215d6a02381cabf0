package io.phial.node.api;

import io.phial.node.auth.Rights;
import io.phial.node.config.Expectation;
import java.util.List;
import java.util.function.Predicate;

/**
 * The answer of {@code /v1/expectations}.
 *
 * @param partial true if expectations or live clients may be missing
 * @param expectations sorted by id
 */
public record ExpectationsAnswer(boolean partial, List<Row> expectations) {

  /** One expectation and its count; see the schema {@code Expectation}. */
  public record Row(String id, int min, long live, boolean met, String source) {}

  ExpectationsAnswer within(Rights rights) {
    Predicate<Row> mayRead = row -> rights.mayRead(new Expectation(row.id, row.min).scope());
    return new ExpectationsAnswer(partial, expectations.stream().filter(mayRead).toList());
  }
}
