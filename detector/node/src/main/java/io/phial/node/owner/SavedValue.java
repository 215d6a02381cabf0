package io.phial.node.owner;

import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One value in the data directory, if there is one. Damage and failed writes show as problems. */
public final class SavedValue {
  private static final int ENTRY_BYTES = 60_000;

  private final Vertx vertx;
  private final WarmRestart warm;
  private final String name;
  private final @Nullable SnapshotFile file;

  /** Names the file without reading it. */
  public SavedValue(Vertx vertx, NodeConfig config, WarmRestart warm, String name) {
    this.vertx = vertx;
    this.warm = warm;
    this.name = name;
    String directory = config.get(Settings.NODE_DATA_DIR);
    Path path = Path.of(directory, name + ".snapshot");
    file = directory.isEmpty() ? null : new SnapshotFile(path, Integer.MAX_VALUE);
  }

  /** Returns what is intact of the value, which may be nothing. */
  public Future<Buffer> read() {
    return vertx.executeBlocking(
        () -> {
          Buffer value = Buffer.buffer();
          if (file != null) {
            warm.read(file, (index, entry) -> entry).forEach(value::appendBytes);
          }
          return value;
        });
  }

  /** Replaces the value. Wait for one write before the next. */
  public Future<?> write(Buffer value) {
    SnapshotFile target = file;
    if (target == null) {
      return Future.succeededFuture();
    }
    List<byte[]> entries = new ArrayList<>();
    for (int at = 0; at < value.length(); at += ENTRY_BYTES) {
      entries.add(value.getBytes(at, Math.min(value.length(), at + ENTRY_BYTES)));
    }
    return vertx
        .executeBlocking(
            () -> {
              target.write(System.currentTimeMillis(), entries);
              return true;
            },
            false)
        .andThen(result -> warm.onWrite(name, result));
  }
}
