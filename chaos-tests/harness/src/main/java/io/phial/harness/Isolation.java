package io.phial.harness;

/** How the members of a {@link Cluster} are kept apart. */
public enum Isolation {
  /** Processes on loopback with different ports. Allows no network faults. */
  PROCESSES,
  /** Each member has its own network and address. Needs Linux, root, iproute2 and iptables. */
  NAMESPACES
}
