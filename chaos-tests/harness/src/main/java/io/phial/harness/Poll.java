package io.phial.harness;

import java.time.Duration;

/** Waits for a condition by polling. */
public final class Poll {
  private static final long EVERY_MILLIS = 100;

  /** A condition whose check may block. */
  @FunctionalInterface
  public interface Question {
    /** Checks the condition once. */
    boolean ask() throws InterruptedException;
  }

  private Poll() {}

  /** Polls, at least once, until the condition holds. Returns false on timeout. */
  public static boolean until(Duration limit, Question question) throws InterruptedException {
    long startNanos = System.nanoTime();
    while (!question.ask()) {
      if (System.nanoTime() - startNanos > limit.toNanos()) {
        return false;
      }
      Thread.sleep(EVERY_MILLIS);
    }
    return true;
  }
}
