package io.phial.node.config;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Finds the default of {@code node.data-dir}: the usual place for a program's state. */
final class StateDirectory {
  /** The value that keeps all state in memory. */
  static final String NONE = "none";

  private StateDirectory() {}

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

  /** Names the data that a node may have left behind, because its id is the host's name. */
  static List<String> warnings(Path directory, String hostName) {
    Path parent = directory.getParent();
    if (parent == null || !directory.endsWith(hostName) || hasData(directory)) {
      return List.of();
    }
    try (Stream<Path> others = Files.list(parent)) {
      return others
          .filter(StateDirectory::hasData)
          .sorted()
          .map(other ->
              "this node starts without data, but %s has some; if the host's name has changed, start with --id %s"
                  .formatted(other, other.getFileName()))
          .toList();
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
