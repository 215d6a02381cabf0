package io.phial.node.database;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The SQL statements of one query or transaction, each prepared once. Use it only on the database's
 * thread.
 */
final class PreparedStatements implements AutoCloseable {
  /** Reads the current row of a result. */
  @FunctionalInterface
  interface Reader<T> {
    T read(ResultSet row) throws SQLException;
  }

  /** Work that needs statements. */
  @FunctionalInterface
  interface Question<T> {
    T ask(PreparedStatements statements) throws SQLException;
  }

  private final Connection connection;
  private final Map<String, PreparedStatement> prepared = new HashMap<>();

  PreparedStatements(Connection connection) {
    this.connection = connection;
  }

  static <T> Database.Work<T> of(Question<T> question) {
    return connection -> {
      try (PreparedStatements statements = new PreparedStatements(connection)) {
        return question.ask(statements);
      }
    };
  }

  int update(String change, @Nullable Object... values) throws SQLException {
    return prepare(change, values).executeUpdate();
  }

  private PreparedStatement prepare(String query, @Nullable Object... values) throws SQLException {
    PreparedStatement statement = prepared.get(query);
    if (statement == null) {
      statement = connection.prepareStatement(query);
      prepared.put(query, statement);
    }
    for (int i = 0; i < values.length; i++) {
      statement.setObject(i + 1, values[i]);
    }
    return statement;
  }

  <T> List<T> list(Reader<T> reader, String query, Object... values) throws SQLException {
    List<T> found = new ArrayList<>();
    try (ResultSet rows = prepare(query, values).executeQuery()) {
      while (rows.next()) {
        found.add(reader.read(rows));
      }
    }
    return found;
  }

  @Override
  public void close() throws SQLException {
    for (PreparedStatement statement : prepared.values()) {
      statement.close();
    }
  }
}
