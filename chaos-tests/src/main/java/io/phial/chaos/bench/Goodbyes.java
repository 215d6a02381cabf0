package io.phial.chaos.bench;

import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.IntSupplier;

/** Paces the goodbyes of a fleet, because a node would drop part of a burst. */
final class Goodbyes {
  private static final long ANSWER_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

  private Goodbyes() {}

  /**
   * Tells each client to leave, and waits a limited time for the last ones.
   *
   * @param leave receives each client's index
   * @param stopped counts the clients that have stopped for good
   */
  static void say(int clients, int perSecond, IntConsumer leave, IntSupplier stopped)
      throws InterruptedException {
    long begunNanos = System.nanoTime();
    for (int i = 0; i < clients; i++) {
      TimeUnit.NANOSECONDS.sleep(begunNanos + i * 1_000_000_000L / perSecond - System.nanoTime());
      leave.accept(i);
    }
    long toldNanos = System.nanoTime();
    while (stopped.getAsInt() < clients && System.nanoTime() - toldNanos < ANSWER_NANOS_MAX) {
      TimeUnit.MILLISECONDS.sleep(10);
    }
  }
}
