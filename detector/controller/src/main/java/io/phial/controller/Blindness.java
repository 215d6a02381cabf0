package io.phial.controller;

import java.util.Optional;

/**
 * Counts the time in which the controller cannot judge, whatever the cause. As much time with sight
 * makes up for it, so many short gaps add up like one long gap. Not thread-safe.
 */
final class Blindness {
  /** As long as the controller may be gone. */
  static final long ALERT_MILLIS = 90_000;

  /** The rest above the alert keeps that from flapping. */
  private static final long BLIND_MILLIS_MAX = ALERT_MILLIS + 20_000;

  private static final long CATCH_UP_MILLIS_MAX = 60_000;

  /**
   * Why no pass can be made.
   *
   * @param isOutage whether Kubernetes' own controllers may be held up too
   */
  record Gap(String cause, boolean isOutage) {
    static Gap outage(String cause) {
      return new Gap(cause, true);
    }

    static Gap own(String cause) {
      return new Gap(cause, false);
    }
  }

  private long atMillis;
  private long blindMillis;
  private long totalMillis;

  /**
   * Kubernetes gets as long as its outage lasted. A new controller knows of none, so it assumes
   * one.
   */
  private long catchUpMillis = CATCH_UP_MILLIS_MAX;

  private Gap latest = Gap.own("it has only just started");

  /** Takes a time of a clock that does not jump. */
  Blindness(long nowMillis) {
    atMillis = nowMillis;
  }

  /** Takes what has kept the controller from a pass since the last call, if anything. */
  void update(Optional<Gap> gap, long nowMillis) {
    long millis = nowMillis - atMillis;
    atMillis = nowMillis;
    long blind = gap.isPresent() ? millis : Math.min(millis, catchUpMillis);
    totalMillis += blind;
    blindMillis = Math.clamp(blindMillis + blind - (millis - blind), 0, BLIND_MILLIS_MAX);
    boolean isOutage = gap.filter(Gap::isOutage).isPresent();
    catchUpMillis =
        Math.clamp(catchUpMillis + (isOutage ? millis : -millis), 0, CATCH_UP_MILLIS_MAX);
    // The load after an outage is not the cause.
    gap.filter(it -> it.isOutage || !latest.isOutage || catchUpMillis == 0)
        .ifPresent(it -> latest = it);
  }

  /** Starts the count again, because the nodes notice a controller that does not beat. */
  void onCutOff(long nowMillis) {
    blindMillis = 0;
    atMillis = nowMillis;
  }

  /** Returns false while Kubernetes catches up, so that nothing new counts as late. */
  boolean isSettled() {
    return catchUpMillis == 0;
  }

  /** Returns the cause once the blind time is sure to be too long, or else nothing. */
  String failure() {
    return blindMillis + catchUpMillis > ALERT_MILLIS ? "blind: " + latest.cause : "";
  }

  long totalMillis() {
    return totalMillis;
  }
}
