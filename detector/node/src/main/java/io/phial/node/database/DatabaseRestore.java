package io.phial.node.database;

import io.phial.core.replication.DiskState;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.core.replication.SequenceRange;
import io.phial.core.replication.SequenceRangeSet;
import io.phial.node.config.PrivateFiles;
import io.phial.node.replication.QuorumMembers;
import io.phial.node.replication.StorageQuota;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Makes the database of a new cluster from the rows of a backup. All methods block. */
public final class DatabaseRestore {
  private static final long BYTES_PER_WRITE = 8 << 20;

  /** The new cluster must not wait for the old nodes, nor accept a sign-in that has ended since. */
  private static final Set<String> LEFT_OUT = Set.of(QuorumMembers.KIND, StorageQuota.SESSION);

  /** Gives the rows of a backup. */
  @FunctionalInterface
  public interface Rows {
    /** Returns the next row, or null after the last. */
    @Nullable Row next() throws IOException;
  }

  /**
   * What a backup says about the node that made it.
   *
   * @param takenAtMillis in Unix time. From then on, Phial counts as down.
   * @param keptSince how far its history had been pruned
   * @param state its clocks and the names of its rows
   */
  public record Origin(
      String node, long takenAtMillis, RetentionWatermarks keptSince, DiskState state) {}

  private DatabaseRestore() {}

  /**
   * Creates the database in a data directory, either whole or not at all.
   *
   * @throws IOException also if the directory already has a database, which then stays as it is
   */
  public static void create(Path directory, Origin origin, Rows rows) throws IOException {
    refuseUsed(directory);
    PrivateFiles.prepareDataDirectory(directory);
    Path workshop = Files.createTempDirectory(directory, "restoring-");
    try {
      DatabaseFile file = DatabaseFile.open(workshop, damage -> {});
      try {
        fill(file, origin, rows);
        // Closing would do this too, but silently if the disk is full.
        file.checkpoint();
      } finally {
        file.connection().close();
      }
      // This fails if a node has started here meanwhile.
      Files.move(workshop.resolve(PrivateFiles.DATABASE), directory.resolve(PrivateFiles.DATABASE));
    } catch (SQLException e) {
      throw new IOException("cannot write to " + directory + ": " + e.getMessage(), e);
    } finally {
      try (Stream<Path> rest = Files.walk(workshop)) {
        for (Path path : rest.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(path);
        }
      }
    }
  }

  private static void refuseUsed(Path directory) throws IOException {
    if (Files.isDirectory(directory)) {
      try (DirectoryStream<Path> own =
          Files.newDirectoryStream(directory, PrivateFiles.DATABASE + "*")) {
        if (own.iterator().hasNext()) {
          throw new IOException(
              directory + " already has a node's data; move it away, or name another directory");
        }
      }
    }
  }

  private static void fill(DatabaseFile file, Origin origin, Rows rows)
      throws IOException, SQLException {
    DiskState state = origin.state;
    var source =
        new SqliteDisk.LastProcess(origin.node, origin.takenAtMillis, origin.takenAtMillis);
    SequenceRangeSet held = SequenceRangeSet.of(state.held());
    List<Row> page = new ArrayList<>();
    long bytes = 0;
    for (Row row = rows.next(); row != null; row = rows.next()) {
      if (row.lane() == ReplicationLane.FACTS && LEFT_OUT.contains(row.text().kind())) {
        // If the new cluster meets the old one after all, it must not claim to have had these rows.
        held.remove(SequenceRange.of(row));
        continue;
      } else if (row.hasServiceState()) {
        // It may have changed during the backup, and other nodes fetch only what is held.
        held.add(SequenceRange.of(row));
      }
      page.add(row);
      bytes += row.bytes();
      if (bytes >= BYTES_PER_WRITE) {
        var part = new DiskState(0, 0, List.of(), page, List.of(), List.of());
        file.write(connection -> SqliteDisk.write(connection, part, source));
        page.clear();
        bytes = 0;
      }
    }
    var rest =
        new DiskState(
            state.clock(), state.runningMillis(), List.of(), page, held.ranges(), state.expired());
    file.write(connection -> SqliteDisk.write(connection, rest, source));
    file.write(connection -> HistoryPruner.advance(connection, origin.keptSince));
  }
}
