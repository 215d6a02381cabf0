package io.phial.core.blind;

/**
 * Counts the named services of all shards of a node, so that each shard can tell when most fall
 * silent together. An implementation that several threads share must be thread-safe.
 */
public interface SilentServiceCounts {
  /** Changes the number of services that are neither DEAD nor LEFT, and of the SUSPECT ones. */
  void add(int living, int silent);

  /** Returns the number of services that are neither DEAD nor LEFT. */
  int living();

  /** Returns the number of SUSPECT services. */
  int silent();

  /** Returns new counts for shards that run on one thread. */
  static SilentServiceCounts ofOneThread() {
    return new SilentServiceCounts() {
      private int allLiving;
      private int allSilent;

      @Override
      public void add(int living, int silent) {
        allLiving += living;
        allSilent += silent;
      }

      @Override
      public int living() {
        return allLiving;
      }

      @Override
      public int silent() {
        return allSilent;
      }
    };
  }
}
