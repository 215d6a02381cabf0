package io.phial.client.watch;

import io.phial.common.LruMap;
import java.util.BitSet;
import java.util.Map;

/**
 * Recognises repeated events, even if a node replays its whole log. It keeps one bit per sequence
 * number, so the gaps of a filtered stream cost nothing extra. When it is full, it forgets the
 * oldest numbers: an event may then come twice, but a new one is never taken for a repeat.
 */
final class SeenEvents {
  private static final int BLOCK_BITS = 1_024;

  /** About 700 kB, for twice as many numbers as the largest log holds. */
  private static final int BLOCKS_MAX = 2_048;

  private record Block(String run, long index) {}

  private final Map<Block, BitSet> blocks = new LruMap<>(BLOCKS_MAX);

  /** Records an event and returns whether it is new. */
  boolean add(String run, long number) {
    Block block = new Block(run, Math.floorDiv(number, BLOCK_BITS));
    BitSet seen = blocks.computeIfAbsent(block, unseen -> new BitSet(BLOCK_BITS));
    int bit = Math.floorMod(number, BLOCK_BITS);
    boolean isNew = !seen.get(bit);
    seen.set(bit);
    return isNew;
  }
}
