package io.phial.membership.gossip;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/** Draws random samples without replacement. */
final class RandomSamples {
  private RandomSamples() {}

  /** Returns some elements of a list, or the list itself if it has no more than that. */
  static <T> List<T> of(List<T> all, int countMax, RandomGenerator random) {
    if (all.size() <= countMax) {
      return all;
    }
    List<T> shuffled = new ArrayList<>(all);
    for (int i = 0; i < countMax; i++) {
      Collections.swap(shuffled, i, random.nextInt(i, all.size()));
    }
    return shuffled.subList(0, countMax);
  }
}
