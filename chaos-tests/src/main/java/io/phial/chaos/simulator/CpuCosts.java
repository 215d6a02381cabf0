package io.phial.chaos.simulator;

/**
 * The processor time of each kind of work on a simulated node that has a limited processor. The
 * ratios are those of a profile of real nodes, in round numbers.
 */
enum CpuCosts {
  /** Reading a datagram, and answering it at once. */
  DATAGRAM(10),
  /** Reading a beat that another node has passed on. */
  FORWARDED(3),
  /** Making the row of a service's state. */
  STATE(150),
  /** Writing a row to the disk. Each node does so for the rows of all. */
  ROW(100);

  /** The time on a processor at full speed. */
  final long nanos;

  CpuCosts(long micros) {
    nanos = 1_000 * micros;
  }
}
