package io.phial.core.overload;

import io.phial.core.shard.ShardOptions;

/**
 * Limits the total number of clients across shards. A shard acquires a permit for each client it
 * adds and releases it on removal. Implementations shared between threads must be thread-safe.
 */
public interface NodeClientLimit {
  /** For a shard that is bounded by {@link ShardOptions#clientsMax} alone. */
  NodeClientLimit OWN =
      new NodeClientLimit() {
        @Override
        public boolean take() {
          return true;
        }

        @Override
        public void giveBack() {}
      };

  /** Acquires a permit, or returns false if none is available. */
  boolean take();

  /** Releases a permit. */
  void giveBack();

  /** Returns how many clients one shard may hold, given {@link ShardOptions#clientsMax}. */
  default int rowsMax(int clientsMax) {
    return clientsMax;
  }

  /** Reports the client that got the last permit. */
  default void onAdded(int row, String id) {}

  /** Reports that a client has another row now. */
  default void onMoved(int from, int to) {}

  /** Reports the client whose permit is released next. */
  default void onRemoved(int row, String id) {}
}
