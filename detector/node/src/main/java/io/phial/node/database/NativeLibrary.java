package io.phial.node.database;

import io.phial.node.config.StartException;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteJDBCLoader;

/**
 * Loads SQLite's native code. Left to itself, the driver needs a temporary directory that allows
 * execution, and leaves a megabyte there each time the process is killed.
 */
final class NativeLibrary {
  private static final String UNPACK_PROPERTY = "org.sqlite.tmpdir";

  private static boolean isLoaded;

  private NativeLibrary() {}

  /**
   * Unpacks the library to the temporary directory or else to the data directory, loads it, and
   * deletes it.
   *
   * @throws StartException if neither works
   */
  static synchronized void load(@Nullable Path dataDirectory) {
    Throwable failure = null;
    Path temporary = Path.of(System.getProperty("java.io.tmpdir"));
    List<Path> parents =
        dataDirectory == null ? List.of(temporary) : List.of(temporary, dataDirectory);
    for (Path parent : isLoaded ? List.<Path>of() : parents) {
      try {
        loadThrough(Files.createTempDirectory(parent, "phial-sqlite-").toFile());
        isLoaded = true;
        return;
      } catch (Exception | LinkageError e) {
        failure = e;
      }
    }
    if (failure != null) {
      throw new StartException(
          ("cannot load SQLite through %s or node.data-dir. One of them must be writable and"
                  + " allow execution: %s")
              .formatted(temporary, failure),
          failure);
    }
  }

  private static void loadThrough(File directory) throws Exception {
    System.setProperty(UNPACK_PROPERTY, directory.getAbsolutePath());
    try {
      SQLiteJDBCLoader.initialize();
    } finally {
      // Windows cannot delete a loaded library. The driver then does so at the exit.
      for (File file : Objects.requireNonNullElse(directory.listFiles(), new File[0])) {
        file.delete();
      }
      if (directory.delete()) {
        System.clearProperty(UNPACK_PROPERTY);
      }
    }
  }
}
