package io.phial.core.phi;

/**
 * Tells a cohort's rare incidents from recurring ones. Incidents within ten intervals of each other
 * form one episode, so a partition that hits all clients counts once. Old episodes fade over 600
 * intervals or a given number of beats, whichever takes longer.
 */
final class EpisodeCounter {
  private static final double EPISODE_INTERVALS = 10;
  private static final double MEMORY_INTERVALS = 600;

  private final double memoryBeats;
  private double earlier = -1;
  private long begunNanos;
  private long begunBeats;

  EpisodeCounter(double memoryBeats) {
    this.memoryBeats = memoryBeats;
  }

  /**
   * Counts an incident and returns the faded number of episodes before its own.
   *
   * @param beats how many beats the cohort has counted so far
   */
  double add(long intervalNanos, long beats, long nowNanos) {
    double intervals = (double) (nowNanos - begunNanos) / intervalNanos;
    if (earlier < 0 || intervals >= EPISODE_INTERVALS) {
      double age = Math.min(intervals / MEMORY_INTERVALS, (beats - begunBeats) / memoryBeats);
      earlier = earlier < 0 ? 0 : (earlier + 1) * Math.exp(-age);
      begunNanos = nowNanos;
      begunBeats = beats;
    }
    return earlier;
  }
}
