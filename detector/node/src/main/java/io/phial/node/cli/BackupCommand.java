package io.phial.node.cli;

import io.phial.core.replication.Row;
import io.phial.node.api.BackupFormat;
import io.phial.node.config.ProbeSecrets;
import io.phial.node.replication.JobStore;
import io.phial.node.replication.StorageQuota;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Saves the facts and the history of a running node in one file. */
@Command(
    name = "backup",
    description =
        "Save the jobs, expectations, mutes, alerts and history in one file. Needs the admin right.")
final class BackupCommand extends QueryCommand {

  private static final String SECRETS =
      """
      Keep it private. Whoever has it can read:
        probes with secret headers or a query in their URL: %s
        logs of runs, with whatever the jobs printed: %s
      These cannot be read, but a restore makes them valid again:
        ping URLs: %s
        sign-ins: %s
      """;

  @Parameters(
      paramLabel = "FILE",
      description = "The file to write. An earlier one is replaced only by a whole backup.")
  private Path file = Path.of("");

  @Override
  public Integer call() throws IOException {
    Path target = file.toAbsolutePath();
    // A move would replace a device such as /dev/stdout.
    require(Files.isRegularFile(target) || !Files.exists(target), "FILE must be a regular file");
    // Only the owner can read a temporary file.
    Path next = Files.createTempFile(target.getParent(), ".phial-backup", ".tmp");
    next.toFile().deleteOnExit();
    try {
      download(next);
      JsonFields result = check(next);
      Files.move(next, target, StandardCopyOption.ATOMIC_MOVE);
      output.print(
          result,
          terminal ->
              "saved %s rows of node %s in %s\n"
                      .formatted(result.text("rows"), Terminal.escape(result.text("node")), file)
                  + SECRETS.formatted(
                      result.text("probesWithSecrets"),
                      result.text("logs"),
                      result.text("pingUrls"),
                      result.text("signIns")));
      return Main.OK;
    } finally {
      Files.deleteIfExists(next);
    }
  }

  private void download(Path to) throws IOException {
    try (InputStream body = api.download("/v1/admin/backup", "application/gzip");
        FileChannel channel = FileChannel.open(to, StandardOpenOption.WRITE)) {
      try {
        body.transferTo(Channels.newOutputStream(channel));
        channel.force(true);
      } catch (IOException e) {
        throw new IOException("the backup broke off, and nothing was saved: " + e.getMessage(), e);
      }
    }
  }

  /** Reads the whole file as a restore would, because a proxy may end a broken answer properly. */
  private JsonFields check(Path saved) throws IOException {
    try (BackupFormat.Reader backup = BackupFormat.Reader.open(saved)) {
      Map<String, Long> secrets = new HashMap<>();
      for (Row row = backup.next(); row != null; row = backup.next()) {
        secrets.merge(row.isRemoval() ? "" : secretOf(row.text()), 1L, Long::sum);
      }
      RestoreCommand.warnIfPartial(backup.header(), spec);
      return JsonFields.empty()
          .with("node", backup.header().node())
          .with("takenAt", backup.header().takenAt())
          .with("partial", backup.header().partial())
          .with("rows", backup.rows())
          .with("probesWithSecrets", secrets.getOrDefault("probe", 0L))
          .with("logs", secrets.getOrDefault("log", 0L))
          .with("pingUrls", secrets.getOrDefault("ping", 0L))
          .with("signIns", secrets.getOrDefault(StorageQuota.SESSION, 0L));
    }
  }

  /** Names what a row may reveal. */
  private static String secretOf(Row.Text row) {
    if (row.kind().equals(StorageQuota.EXPECTATION)) {
      JsonObject options = new JsonObject(row.details());
      boolean hasAny =
          options.containsKey(ProbeSecrets.OPTION) || options.getString("url", "").contains("?");
      return hasAny ? "probe" : "";
    } else if (row.kind().equals(JobStore.RUN)) {
      return new JsonObject(row.details()).containsKey("log") ? "log" : "";
    }
    // Version 0.2.0 had another kind for ping URLs.
    return row.kind().equals("secret") ? "ping" : row.kind();
  }
}
