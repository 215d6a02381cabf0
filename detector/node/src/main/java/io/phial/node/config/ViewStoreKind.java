package io.phial.node.config;

/** Where the shared view lives. */
public enum ViewStoreKind {
  /** Uses Hazelcast if {@code join} is set, and the embedded view store otherwise. */
  AUTO,
  /** Shares the view between nodes through Hazelcast. */
  HAZELCAST,
  /** Keeps a separate view per node. Nodes monitor each other but do not take over clients. */
  EMBEDDED
}
