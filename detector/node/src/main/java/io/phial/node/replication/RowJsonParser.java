package io.phial.node.replication;

import io.phial.core.replication.Row;
import io.vertx.core.json.JsonObject;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the details of rows, so that one bad row never blocks another. */
public final class RowJsonParser {
  private static final Logger LOG = LoggerFactory.getLogger(RowJsonParser.class);

  private RowJsonParser() {}

  /** Returns what a function makes of a row's details, or null if it throws. */
  public static <T> @Nullable T read(Row row, Function<JsonObject, T> parse) {
    try {
      return parse.apply(new JsonObject(row.text().details()));
    } catch (RuntimeException e) {
      LOG.warn("ignoring an unreadable {} about {}", row.text().kind(), row.text().subject());
      return null;
    }
  }
}
