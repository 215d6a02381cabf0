package io.phial.node.config;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the default of {@code node.data-dir}: the usual place for a program's state. The path has
 * the node's id, which is the host's name by default. So a node that has taken both defaults marks
 * its directory, and keeps that id when the host gets another name.
 */
public final class StateDirectory {
  /** The value that keeps all state in memory. */
  static final String NONE = "none";

  private StateDirectory() {}

  /** Returns the id that an earlier node on this machine has taken from the host's name. */
  static Optional<String> earlierId(Path directory, String hostName) {
    return others(directory, hostName).stream()
        .filter(other -> Files.exists(other.resolve(mark())))
        .map(other -> other.getFileName().toString())
        .findFirst();
  }

  /** Marks the directory of a node that starts, if its id and its directory are the defaults. */
  public static void mark(ConfigLoader.Loaded loaded) throws IOException {
    Path directory = Path.of(loaded.config().get(Settings.NODE_DATA_DIR));
    if (loaded.isDefault(Settings.NODE_ID)
        && loaded.isDefault(Settings.NODE_DATA_DIR)
        && directory.endsWith(loaded.config().node().id())) {
      Files.writeString(PrivateFiles.prepareDataDirectory(directory).resolve(mark()), "");
    }
  }

  /** The name tells the machines apart that share a home directory. */
  private static String mark() {
    byte[] machine = PrivateFiles.read("/etc/machine-id").digest();
    return "default-on-" + HexFormat.of().formatHex(machine, 0, 4);
  }

  /**
   * Returns a node's directory, or {@link #NONE} for a user without a home. It names the cluster
   * and the node, so that the nodes of one machine never share it.
   *
   * @param system the value of the property {@code os.name}
   */
  static String of(Map<String, String> environment, String system, String cluster, String node) {
    // Set by systemd and by the image, for one node whose id may change with its host name.
    String own = environment.getOrDefault("STATE_DIRECTORY", "").replaceFirst(":.*", "");
    if (!own.isEmpty()) {
      return own;
    }
    String base = baseOf(environment, system);
    return base.isEmpty() ? NONE : Path.of(base, "phial", cluster, node).toString();
  }

  /** Names the unmarked data that a node may have left behind. */
  static List<String> warnings(Path directory, String hostName) {
    return others(directory, hostName).stream()
        .map(other ->
            "this node starts without data, but %s has some; if the host's name has changed, start with --id %s"
                .formatted(other, other.getFileName()))
        .toList();
  }

  /** Returns the data directories beside one that is named after the host, if that has no data. */
  private static List<Path> others(Path directory, String hostName) {
    Path parent = directory.getParent();
    if (parent == null || !directory.endsWith(hostName) || hasData(directory)) {
      return List.of();
    }
    try (Stream<Path> others = Files.list(parent)) {
      return others.filter(StateDirectory::hasData).sorted().toList();
    } catch (IOException | UncheckedIOException e) {
      return List.of(); // Usually no node has run here yet.
    }
  }

  private static boolean hasData(Path directory) {
    return Files.exists(directory.resolve(PrivateFiles.DATABASE));
  }

  private static String baseOf(Map<String, String> environment, String system) {
    String chosen = environment.getOrDefault("XDG_STATE_HOME", "");
    String home = environment.getOrDefault("HOME", "");
    if (!chosen.isEmpty()) {
      return chosen;
    } else if (system.startsWith("Windows")) {
      return environment.getOrDefault("LOCALAPPDATA", "");
    } else if (home.isEmpty()) {
      return "";
    }
    return home + (system.startsWith("Mac") ? "/Library/Application Support" : "/.local/state");
  }
}
