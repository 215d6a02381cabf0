package io.phial.chaos.bench;

/** The load-test clients of one protocol. Thread-safe. */
interface Fleet extends AutoCloseable {
  void start();

  Totals totals();

  void abandon(int from, int until);

  void rejoin(int lost);

  void leave() throws InterruptedException;

  @Override
  void close();

  /**
   * Counters across all clients.
   *
   * @param started clients that began to register
   * @param registered clients that have a session now
   * @param beats beats sent, excluding retries
   * @param acknowledged beats
   * @param registrations that succeeded
   * @param sendsFailed datagrams that the socket did not take
   */
  record Totals(
      int started,
      int registered,
      long beats,
      long acknowledged,
      long registrations,
      long sendsFailed) {}
}
