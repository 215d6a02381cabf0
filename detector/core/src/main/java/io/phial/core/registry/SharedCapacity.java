package io.phial.core.registry;

/**
 * How many clients several shards may hold together. A shard takes a place for each client that it
 * adds and gives it back when it forgets the client. What shards of several threads share must be
 * thread-safe.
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

  /** Takes a place; false when there is none, and nothing changed. */
  boolean take();

  /** Gives a place back that was taken. */
  void giveBack();
}
