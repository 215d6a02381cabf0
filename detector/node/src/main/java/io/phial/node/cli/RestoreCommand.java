package io.phial.node.cli;

import io.phial.core.replication.DiskState;
import io.phial.node.api.BackupFormat;
import io.phial.node.database.DatabaseRestore;
import io.phial.node.database.RetentionWatermarks;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Turns a backup into the data directory of a new cluster's first node. */
@Command(
    name = "restore",
    description = "Fill an unused data directory from a backup, to start a new cluster from it.")
final class RestoreCommand implements Callable<Integer> {

  @Parameters(paramLabel = "FILE", description = "A file from 'phial backup'.")
  private Path file = Path.of("");

  @Option(
      names = "--node-data-dir",
      required = true,
      paramLabel = "DIR",
      description = "The data directory of a node that has not started yet.")
  private Path directory = Path.of("");

  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException {
    try (BackupFormat.Reader backup = BackupFormat.Reader.open(file)) {
      BackupFormat.Header from = backup.header();
      var state =
          new DiskState(
              from.clock(),
              from.runningMillis(),
              List.of(),
              List.of(),
              from.held(),
              from.expired());
      var origin =
          new DatabaseRestore.Origin(
              from.node(),
              from.takenAt(),
              new RetentionWatermarks(from.keptSince(), from.keptSinceByTenant()),
              state);
      DatabaseRestore.create(directory, origin, backup::next);
      warnIfPartial(from, spec);
      Instant takenAt = Instant.ofEpochSecond(TimeUnit.MILLISECONDS.toSeconds(from.takenAt()));
      spec.commandLine()
          .getOut()
          .printf(
              Locale.ROOT,
              "restored the backup of node %s from %s; now start a node with --node-data-dir %s\n",
              Terminal.escape(from.node()),
              takenAt,
              directory);
    }
    return Main.OK;
  }

  static void warnIfPartial(BackupFormat.Header header, CommandSpec command) {
    if (header.partial()) {
      command
          .commandLine()
          .getErr()
          .println(
              "WARN node "
                  + Terminal.escape(header.node())
                  + " had not received the data of most other nodes, so its backup may lack some changes");
    }
  }
}
