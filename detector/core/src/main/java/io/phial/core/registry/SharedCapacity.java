package io.phial.core.registry;

/**
 * Limits the total number of clients across shards. A shard acquires a permit for each client it
 * adds and releases it on removal. Implementations shared between threads must be thread-safe.
 */
public interface SharedCapacity {
  /** For a shard that is bounded by {@link ShardOptions#clientsMax} alone. */
  SharedCapacity OWN =
      new SharedCapacity() {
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
}
