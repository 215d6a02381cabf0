package io.phial.node.api;

import java.util.List;

/**
 * The answer of {@code /v1/expectations}.
 *
 * @param partial true if expectations or live clients may be missing
 * @param expectations sorted by id
 */
public record ExpectationsAnswer(boolean partial, List<Row> expectations) {

  /** One expectation and its count; see the schema {@code Expectation}. */
  public record Row(String id, int min, long live, boolean met, String source) {}
}
