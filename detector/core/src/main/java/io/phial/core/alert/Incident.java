package io.phial.core.alert;

/**
 * The downtime of an alert's subject, as the availability counts it. Once the subject is well
 * again, it includes the unknown time right before and after, which may have been down. Immutable.
 *
 * @param fromMillis when it may first have been down
 * @param toMillis when it may last have been down
 * @param downMillis how much of that time it was down
 * @param outages how many outages it had. Failed checks that led to no DEAD are none.
 * @param unknownMillis how much of that time nobody knows about
 */
public record Incident(
    long fromMillis, long toMillis, long downMillis, int outages, long unknownMillis) {
  /** Returns a copy for a clock that is ahead by this much. */
  public Incident plus(long millis) {
    return new Incident(fromMillis + millis, toMillis + millis, downMillis, outages, unknownMillis);
  }
}
