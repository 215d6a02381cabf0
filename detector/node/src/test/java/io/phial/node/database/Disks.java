package io.phial.node.database;

import static io.phial.node.NodeFixture.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/** Looks into databases, and lets them fail. */
public final class Disks {
  private Disks() {}

  /** Sets whether each write fails, as on a full disk. */
  public static void fail(Database database, boolean value) throws Exception {
    await(database.read(connection -> first(connection, "PRAGMA query_only = " + value), ""));
  }

  /** Lets the disk hang until the returned latch is counted down. */
  public static CountDownLatch hang(Database database) {
    CountDownLatch end = new CountDownLatch(1);
    database.read(
        connection -> {
          try {
            end.await();
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
          return true;
        },
        true);
    return end;
  }

  /** Copies the files of an open database, as a crash would leave them. */
  public static Path crashCopy(Database database, Path from, Path to) throws Exception {
    return await(
        database.read(
            connection -> {
              try {
                for (String name : List.of("phial.db", "phial.db-wal")) {
                  if (Files.exists(from.resolve(name))) {
                    Files.copy(from.resolve(name), to.resolve(name));
                  }
                }
                return to;
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            },
            to));
  }

  /** Runs a statement on an open database, and returns its first value or an empty text. */
  public static String ask(Database database, String sql) throws Exception {
    return await(database.read(connection -> first(connection, sql), ""));
  }

  /** The same, for the directory of a node that has stopped. */
  public static String ask(Path directory, String sql) throws SQLException {
    String url = "jdbc:sqlite:" + directory.resolve("phial.db").toUri();
    try (Connection connection = DriverManager.getConnection(url)) {
      return first(connection, sql);
    }
  }

  private static String first(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      if (!statement.execute(sql)) {
        return "";
      }
      try (ResultSet rows = statement.getResultSet()) {
        return rows.next() ? String.valueOf(rows.getString(1)) : "";
      }
    }
  }
}
