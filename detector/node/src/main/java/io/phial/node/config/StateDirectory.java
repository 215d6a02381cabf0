package io.phial.node.config;

import java.nio.file.Path;
import java.util.Map;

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
