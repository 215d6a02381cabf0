package io.phial.chaos.qos;

/**
 * One beat that arrived.
 *
 * @param client number of the sender, from 0
 * @param sequence the sender's counter; gaps are lost beats
 * @param sentNanos when it was sent
 * @param arrivedNanos when it arrived
 * @param intervalNanos the interval that the sender has announced by then
 * @param part the suffix of the trace part that is also scored separately, or empty
 */
record Beat(
    int client, long sequence, long sentNanos, long arrivedNanos, long intervalNanos, String part) {
  /** The part with a sender's first hundred beats after its network changed. */
  static final String SHIFTED = "-first-100";

  /** The part after {@link #SHIFTED}. */
  static final String SETTLED = "-later";
}
