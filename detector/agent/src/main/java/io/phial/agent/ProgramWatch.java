package io.phial.agent;

import java.util.List;

/** Checks whether the program is alive, in bounded time. Used by one thread. */
interface ProgramWatch {

  /** Runs a full check, once per interval. */
  WatchResult look();

  /**
   * Runs a quick check for an exit, many times a second.
   *
   * @return GONE or CRASHED if the program is gone; any other result is ignored
   */
  default WatchResult glance() {
    return WatchResult.silent("nothing new");
  }

  /** Runs all checks, and returns the worst result with the latest birth. */
  static WatchResult lookAtAll(List<ProgramWatch> watches) {
    return watches.stream()
        .map(ProgramWatch::look)
        .reduce(WatchResult::worse)
        .orElseGet(() -> WatchResult.alive("nothing to check", 0));
  }
}
