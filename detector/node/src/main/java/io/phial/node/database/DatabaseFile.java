package io.phial.node.database;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.common.Nanos;
import io.phial.core.replication.ReplicationLane;
import io.phial.node.config.PrivateFiles;
import io.phial.node.config.StartException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteErrorCode;

/** Opens, locks, checks and migrates the SQLite file. All methods block. Not thread-safe. */
final class DatabaseFile {
  private static final Logger LOG = LoggerFactory.getLogger(DatabaseFile.class);

  /** The number of the last migration. Each is a resource beside this class, such as 1.sql. */
  private static final int VERSION = 2;

  /** Those that nothing else can bring back come first. */
  private static final List<String> TABLES =
      List.of(
          "facts",
          "process",
          "self",
          "nodes",
          "services",
          "clients",
          "timings",
          "pruned",
          "pruned_tenants",
          "history");

  /** To check a larger history would hold up the start. Its damage shows when it is used. */
  private static final long CHECKED_BYTES_MAX = 32 << 20;

  private static final int DAMAGED_KEPT_MAX = 3;

  /** A supervisor may start the next process while the last one is still ending. */
  private static final int LOCK_MILLIS_MAX = 2_000;

  private static final int WAL_BYTES_KEPT = 32 << 20;

  /** SQLite takes damage in its log for the end of that log, so little must be only there. */
  private static final long LOG_NANOS_MAX = 5 * Nanos.SECOND;

  private final @Nullable Path path;
  private final Connection connection;
  private int version;
  private int unreadableClients;
  private long checkpointNanos = System.nanoTime() - LOG_NANOS_MAX;

  private DatabaseFile(@Nullable Path path, Connection connection, int version) {
    this.path = path;
    this.connection = connection;
    this.version = version;
  }

  /**
   * Opens the database of a directory, or replaces a damaged one by what can still be read of it.
   *
   * @param onDamage gets a clause that says what has happened
   * @throws StartException if the directory is in use or of another version; it is then unchanged
   */
  static DatabaseFile open(Path directory, Consumer<String> onDamage)
      throws IOException, SQLException {
    PrivateFiles.prepareDataDirectory(directory);
    NativeLibrary.load(directory);
    Path path = directory.resolve(PrivateFiles.DATABASE);
    // It outlasts a crash or a full disk, so that the next start goes on.
    Path unsalvaged = Path.of(path + ".unsalvaged");
    DatabaseFile file;
    try {
      file = openIntact(path);
    } catch (SQLException e) {
      if (is(e, SQLiteErrorCode.SQLITE_BUSY)) {
        throw new StartException(
            "node.data-dir "
                + directory
                + " is in use by another node; give each node its own node.id or node.data-dir",
            e);
      } else if (!is(e, SQLiteErrorCode.SQLITE_CORRUPT) && !is(e, SQLiteErrorCode.SQLITE_NOTADB)) {
        throw e;
      }
      LOG.warn("{} is damaged: {}", path, e.getMessage());
      PrivateFiles.open(unsalvaged, StandardOpenOption.APPEND).close();
      keepAside(path);
      file = openIntact(path);
    }
    if (Files.exists(unsalvaged)) {
      Path kept = Path.of(path + ".damaged-1");
      onDamage.accept(path.getFileName() + " was damaged, and is kept as " + kept.getFileName());
      if (!Files.exists(kept) || file.salvage(kept)) {
        Files.delete(unsalvaged);
      }
    }
    if (file.unreadableClients > 0) {
      onDamage.accept(file.unreadableClients + " of its clients are unreadable");
    }
    return file;
  }

  /** Opens a database that lasts only as long as this process. */
  static DatabaseFile inMemory() throws SQLException {
    NativeLibrary.load(null);
    DatabaseFile file = new DatabaseFile(null, connect(":memory:"), 0);
    file.tryToMigrate();
    return file;
  }

  /** Returns whether a failure means damage. The next start then replaces the database. */
  boolean noteIfDamaged(SQLException failure) {
    if (path == null || !is(failure, SQLiteErrorCode.SQLITE_CORRUPT)) {
      return false;
    }
    try {
      PrivateFiles.open(suspect(path), StandardOpenOption.APPEND).close();
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
    return true;
  }

  private static Path suspect(Path path) {
    return Path.of(path + ".suspect");
  }

  private static boolean is(SQLException e, SQLiteErrorCode code) {
    return (e.getErrorCode() & 0xFF) == code.code;
  }

  private static SQLException damage(String what) {
    return new SQLException(what, null, SQLiteErrorCode.SQLITE_CORRUPT.code);
  }

  private static DatabaseFile openIntact(Path path) throws IOException, SQLException {
    if (path.toFile().length() == 0 && Path.of(path + "-wal").toFile().length() > 0) {
      // SQLite would drop that log, and take the database for a new one.
      throw damage("only its log is left");
    } else if (!Files.exists(path)) {
      // SQLite gives its other files the mode of this one.
      PrivateFiles.open(path, StandardOpenOption.APPEND).close();
    }
    Connection connection = connect(path);
    try {
      int version = Integer.parseInt(first(connection, "PRAGMA user_version"));
      if (version > VERSION) {
        throw new StartException(
            ("node.data-dir %s was written by a later version of Phial (schema %s; this version"
                    + " reads up to %s). Nothing in it was changed")
                .formatted(path.getParent(), version, VERSION));
      }
      check(connection, path);
      DatabaseFile file = new DatabaseFile(path, connection, version);
      file.tryToMigrate();
      return file;
    } catch (SQLException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  private static void check(Connection connection, Path path) throws IOException, SQLException {
    boolean isWhole = path.toFile().length() <= CHECKED_BYTES_MAX || Files.exists(suspect(path));
    // The argument is either the most errors to list, or one table.
    for (String part : isWhole ? List.of("1") : List.of("facts", "spans")) {
      String verdict = first(connection, "PRAGMA integrity_check(" + part + ")");
      if (!verdict.equals("ok")) {
        throw damage(verdict);
      }
    }
    Files.deleteIfExists(suspect(path));
  }

  private static Connection connect(Path path) throws SQLException {
    return connect(path.toUri().toASCIIString());
  }

  /**
   * The exclusive mode keeps other processes out for as long as the connection is open. It also
   * needs no file for shared memory, so a database on a full disk can still be read.
   */
  private static Connection connect(String address) throws SQLException {
    SQLiteConfig config = new SQLiteConfig();
    config.setBusyTimeout(LOCK_MILLIS_MAX);
    config.setGetGeneratedKeys(false);
    Connection connection = config.createConnection("jdbc:sqlite:" + address);
    try {
      execute(connection, "PRAGMA locking_mode = EXCLUSIVE");
      // On macOS, a plain fsync leaves the data in the drive's cache. Other systems ignore these.
      execute(connection, "PRAGMA fullfsync = ON; PRAGMA checkpoint_fullfsync = ON");
      return connection;
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  /** A full disk must not keep a node from judging. The next write tries again, and shows why. */
  private void tryToMigrate() throws SQLException {
    try {
      write(connection -> true);
    } catch (SQLException e) {
      if (hasSchema()
          && version < VERSION
          && !is(e, SQLiteErrorCode.SQLITE_CORRUPT)
          && !is(e, SQLiteErrorCode.SQLITE_BUSY)) {
        throw new StartException(
            "cannot migrate %s to this version of Phial: %s. Nothing in it was changed"
                .formatted(path, e.getMessage()),
            e);
      } else if (!is(e, SQLiteErrorCode.SQLITE_FULL) && !is(e, SQLiteErrorCode.SQLITE_IOERR)) {
        throw e;
      }
    }
  }

  Connection connection() {
    return connection;
  }

  boolean hasSchema() {
    return version > 0;
  }

  /** Runs changes as one transaction, after any migrations that are missing. */
  void write(Database.Work<?> changes) throws SQLException {
    if (path != null && !Files.exists(path)) {
      throw new SQLException(path + " was deleted; restart this node");
    } else if (version < VERSION) {
      execute(connection, "PRAGMA journal_mode = WAL");
    }
    execute(connection, "PRAGMA synchronous = FULL; PRAGMA journal_size_limit = " + WAL_BYTES_KEPT);
    // Each new client touches two random pages. The defaults would read most again, and write
    // twice.
    execute(connection, "PRAGMA cache_size = -16000; PRAGMA wal_autocheckpoint = 3000");
    execute(connection, "BEGIN IMMEDIATE");
    try {
      for (int next = version + 1; next <= VERSION; next++) {
        execute(connection, migration(next) + "PRAGMA user_version = " + next);
      }
      if (version < VERSION) {
        migrateClients();
      }
      changes.run(connection);
      execute(connection, "COMMIT");
      version = VERSION;
    } catch (SQLException | RuntimeException e) {
      try {
        execute(connection, "ROLLBACK");
      } catch (SQLException rolledBackAlready) {
        e.addSuppressed(rolledBackAlready);
      }
      throw e;
    }
    checkpointIfDue();
  }

  private void migrateClients() throws SQLException {
    unreadableClients = PreparedStatements.of(ServicesTable::migrate).run(connection);
  }

  /** Moves the changes from the log into the database's own file. */
  void checkpoint() throws SQLException {
    execute(connection, "PRAGMA wal_checkpoint");
  }

  private void checkpointIfDue() {
    if (System.nanoTime() - checkpointNanos >= LOG_NANOS_MAX) {
      checkpointNanos = System.nanoTime();
      try {
        checkpoint();
      } catch (SQLException e) {
        LOG.debug("the log keeps the last changes: {}", e.getMessage());
      }
    }
  }

  private static String migration(int number) {
    try (InputStream in = DatabaseFile.class.getResourceAsStream(number + ".sql")) {
      return new String(Objects.requireNonNull(in).readAllBytes(), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Moves a database to {@code NAME.damaged-1}. Earlier ones move up, and the oldest goes. */
  private static void keepAside(Path path) throws IOException {
    for (int number = DAMAGED_KEPT_MAX; number >= 1; number--) {
      for (String suffix : List.of("", "-wal")) {
        Path from = Path.of(path + (number == 1 ? "" : ".damaged-" + (number - 1)) + suffix);
        Path to = Path.of(path + ".damaged-" + number + suffix);
        if (Files.exists(from)) {
          Files.move(from, to, StandardCopyOption.REPLACE_EXISTING);
        } else {
          Files.deleteIfExists(to);
        }
      }
    }
  }

  /**
   * Copies the rows before and behind the damage, because a single node has no peer to ask. Returns
   * false if this database did not take them.
   */
  private boolean salvage(Path damaged) {
    try (Connection old = connect(damaged)) {
      // Otherwise SQLite reads nothing of a file that is too short.
      execute(old, "PRAGMA writable_schema = ON");
      write(fresh -> {
        boolean lacksStates = false;
        for (String table : TABLES) {
          String key = Map.of("clients", "id", "services", "slot").getOrDefault(table, "rowid");
          String query = "SELECT * FROM %s ORDER BY %s".formatted(table, key);
          if (!copy(old, query, table)) {
            copy(old, query + " DESC", table);
            lacksStates |= table.equals("services");
          }
        }
        migrateClients();
        return rebuildRanges(lacksStates);
      });
      return true;
    } catch (SQLException e) {
      LOG.warn("cannot copy from {}: {}", damaged, e.getMessage());
      return is(e, SQLiteErrorCode.SQLITE_CORRUPT) || is(e, SQLiteErrorCode.SQLITE_NOTADB);
    }
  }

  /**
   * Claims only the rows that are there, so that the others are fetched again. The facts become a
   * new stream, because the rows that they replaced would leave a gap beside each of them. So do
   * the states of services. If some are lost, a node with peers fetches all verdicts again.
   */
  private boolean rebuildRanges(boolean lacksStates) throws SQLException {
    execute(
        connection,
        """
        UPDATE facts SET stream = %s, number = rowid;
        UPDATE services SET stream = %s, number = place FROM (
          SELECT slot AS s, id AS i, is_failure AS f, row_number() OVER () AS place FROM services)
        WHERE (slot, id, is_failure) = (s, i, f);
        DELETE FROM spans WHERE is_expired = 0;
        INSERT INTO spans SELECT 0, stream, 1, max(number) FROM services GROUP BY stream;
        INSERT INTO spans SELECT 0, stream, 1, max(number) FROM facts GROUP BY stream;
        INSERT INTO spans SELECT 0, stream, min(number), max(number) FROM (
          SELECT stream, number,
            number - row_number() OVER (PARTITION BY stream ORDER BY number) AS island
          FROM history WHERE NOT (is_verdict AND %s AND (SELECT count(*) FROM nodes) > 1))
        GROUP BY stream, island;
        """
            .formatted(
                ReplicationLane.FACTS.stream(new SecureRandom().nextLong()),
                ReplicationLane.VERDICTS.stream(new SecureRandom().nextLong()),
                lacksStates));
    return true;
  }

  private boolean copy(Connection old, String query, String table) {
    try (Statement statement = old.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      int columns = rows.getMetaData().getColumnCount();
      String marks = String.join(",", Collections.nCopies(columns, "?"));
      try (PreparedStatement insert =
          connection.prepareStatement(
              "INSERT OR IGNORE INTO %s VALUES (%s)".formatted(table, marks))) {
        while (rows.next()) {
          for (int column = 1; column <= columns; column++) {
            insert.setObject(column, rows.getObject(column));
          }
          insert.executeUpdate();
        }
      }
      return true;
    } catch (SQLException e) {
      LOG.warn("cannot copy all of the table {}: {}", table, e.getMessage());
      return false;
    }
  }

  static void execute(Connection connection, String statements) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.executeUpdate(statements);
    }
  }

  private static String first(Connection connection, String query) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      return rows.next() ? rows.getString(1) : "";
    }
  }
}
