package io.phial.harness;

import java.io.IOException;
import java.util.Optional;

/** How the members of a {@link Cluster} are kept apart. */
public enum Isolation {
  /** Processes on loopback with different ports. Allows no network faults. */
  PROCESSES,
  /** Each member has its own network and address. Needs Linux, root, iproute2 and iptables. */
  NAMESPACES,
  /** Like {@link #NAMESPACES}, and members may be containers. Also needs a local Docker engine. */
  CONTAINERS;

  /** Returns why this machine cannot keep members apart in this way, or empty if it can. */
  public Optional<String> obstacle() throws InterruptedException {
    if (this == CONTAINERS) {
      try {
        Tool.run("docker", "ps", "-q");
      } catch (IOException e) {
        return Optional.of("containers need a Docker engine: " + e.getMessage());
      }
    }
    return this == PROCESSES ? Optional.empty() : NetLab.obstacle();
  }
}
