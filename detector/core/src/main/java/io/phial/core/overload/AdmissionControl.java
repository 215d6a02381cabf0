package io.phial.core.overload;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.phial.common.TokenBucket;
import io.phial.protocol.ClientIds;
import java.util.function.Function;

/**
 * Decides how many clients one node lets register, and when the others should come back.
 * Thread-safe. Instants are on the monotonic clock.
 *
 * <p>The rate follows one signal, the age of the oldest work that waits at the node. It rises while
 * that age is below a target, and falls while the age stays beyond it, as in PIE (RFC 8033).
 *
 * <p>A tenant may use all that others leave, except for a reserve. That is for the tenants that
 * have used little, so one tenant's fleet cannot lock out the others.
 */
public final class AdmissionControl {
  /** Call {@link #onTick} about this often. */
  public static final long STEP_NANOS = 250 * MILLI;

  /** Work that has waited for longer shows that the node is behind. */
  public static final long AGE_NANOS_TARGET = 500 * MILLI;

  static final int RETRY_SECONDS_MAX = 60;

  /** However busy a node is, it admits this many clients a second. */
  static final double RATE_MIN = 50;

  /** A cold node manages this, and a warm one gets beyond it within seconds. */
  private static final double RATE_AT_FIRST = 500;

  /** The rise in a step of an idle node. It shrinks as the age nears the target. */
  private static final double RISE = 0.3;

  /** The age reacts a second late. A steeper fall would leave the node idle after each peak. */
  private static final double FALL = 0.92;

  /** The recent best rate is forgotten by half in about 20 s. */
  private static final double FORGET = 0.99;

  /** The burst of permits that an idle node allows. */
  static final int STOCK = 1_000;

  /** The reserve for light tenants, and the burst of a node that is behind. */
  static final int RESERVE = STOCK / 10;

  /** Refusing a connection or a request costs about as much as serving it, so these have more. */
  private static final int STOCK_OF_OTHERS = 5 * STOCK;

  /** A light tenant registers this many clients a second at most. */
  private static final double LIGHT_RATE = RATE_MIN / 10;

  /** The rate of a storm's first seconds says little, so its first delays are shorter. */
  private static final long FIRST_SPREAD_NANOS = 14 * SECOND;

  /**
   * Refused clients return faster by this factor, so that the node stays busy if its rate rises.
   */
  private static final double HASTE = 1.8;

  private static final long RETRY_NANOS_MIN = 250 * MILLI;

  /** Multiples of this fill the unit interval evenly, however many there are. */
  private static final double GOLDEN = 0.6180339887498949;

  private final Function<String, TokenBucket> reserveOfTenant;

  /** How many clients were told to come back in each of the next seconds. A ring. */
  private final int[] returning = new int[RETRY_SECONDS_MAX + 2];

  private double rate = RATE_AT_FIRST;
  private double bestRate = RATE_AT_FIRST;

  // Those of datagram clients, and of all others. Each gets half the rate, and what the other
  // leaves.
  private double permits = STOCK;
  private double permitsOfOthers = STOCK_OF_OTHERS;
  private double challenges;
  private int admitted;
  private int waiting;
  private double phase;
  private long filledNanos;
  private long steppedNanos;
  private long lastAgeNanos;
  private long second;
  private long refusedNanos;
  private long waitingSinceNanos;
  private long returnNanos;

  /**
   * Creates it with all permits available.
   *
   * @param tenantsMax beyond this, the tenant that was seen least recently counts as light again
   */
  public AdmissionControl(int tenantsMax, long nowNanos) {
    reserveOfTenant = TokenBucket.perKey(tenantsMax, RESERVE, LIGHT_RATE);
    filledNanos = nowNanos;
    steppedNanos = nowNanos;
    second = Math.floorDiv(nowNanos, SECOND);
    refusedNanos = nowNanos - SECOND;
    returnNanos = nowNanos;
  }

  /**
   * Takes a permit for a client and returns 0, or returns after how long it should try again.
   *
   * @param isDatagram false for a client on a connection or with a request
   */
  public synchronized int admit(String id, boolean isDatagram, long nowNanos) {
    advance(nowNanos);
    TokenBucket own = reserveOfTenant.apply(ClientIds.tenant(id));
    boolean isLight = own.left(nowNanos) >= 1;
    if ((isDatagram ? permits : permitsOfOthers) < 1 - (isLight ? RESERVE : 0)) {
      return defer(nowNanos);
    }
    own.spend(isLight ? 1 : 0);
    permits -= isDatagram ? 1 : 0;
    permitsOfOthers -= isDatagram ? 0 : 1;
    admitted++;
    return 0;
  }

  /**
   * As {@link #admit} for a first datagram, whose sender is not proven yet. It takes no permit, and
   * refuses only while proven clients are refused. So forged datagrams cannot lock anybody out.
   */
  public synchronized int screen(String id, long nowNanos) {
    advance(nowNanos);
    if (nowNanos - refusedNanos >= SECOND) {
      return 0;
    } else if (challenges >= 1) {
      challenges--;
      return 0;
    }
    boolean isLight = reserveOfTenant.apply(ClientIds.tenant(id)).left(nowNanos) >= 1;
    return isLight && permits >= 1 - RESERVE ? 0 : delayMillis(nowNanos);
  }

  /** Returns after how many milliseconds a client should try again that the node cannot take. */
  public synchronized int defer(long nowNanos) {
    advance(nowNanos);
    refusedNanos = nowNanos;
    return delayMillis(nowNanos);
  }

  /** Gives a client the first second that has room, or else any time but an early one. */
  private int delayMillis(long nowNanos) {
    waitingSinceNanos = waiting == 0 ? nowNanos : waitingSinceNanos;
    long spreadNanos =
        Math.min(
            RETRY_SECONDS_MAX * SECOND,
            Math.max(FIRST_SPREAD_NANOS, 3 * (nowNanos - waitingSinceNanos)));
    phase = (phase + GOLDEN) % 1;
    long nanos = (long) ((1 + 3 * phase) / 4 * spreadNanos);
    double room = HASTE * bestRate;
    for (long from = RETRY_NANOS_MIN; from + SECOND <= spreadNanos; from += SECOND) {
      int planned =
          returning[Math.floorMod(Math.floorDiv(filledNanos + from, SECOND), returning.length)];
      if (planned < room) {
        long pastNanos = Math.floorMod(filledNanos + from, SECOND);
        nanos = Math.max(RETRY_NANOS_MIN, from - pastNanos + (long) (planned / room * SECOND));
        break;
      }
    }
    returning[Math.floorMod(Math.floorDiv(filledNanos + nanos, SECOND), returning.length)]++;
    waiting++;
    returnNanos = nowNanos + nanos - returnNanos > 0 ? nowNanos + nanos : returnNanos;
    return (int) (nanos / MILLI);
  }

  private void advance(long nowNanos) {
    // Threads may bring their times out of order.
    if (nowNanos - filledNanos <= 0) {
      return;
    }
    double earned = rate * (nowNanos - filledNanos) / SECOND;
    filledNanos = nowNanos;
    double stock = waiting == 0 ? STOCK : Math.max(RESERVE, rate / 2);
    double ofOthers =
        Math.min(
            STOCK_OF_OTHERS - permitsOfOthers,
            Math.max(earned / 2, earned - Math.max(0, stock - permits)));
    permitsOfOthers += ofOthers;
    permits = Math.min(stock, permits + earned - ofOthers);
    // Some more than the permits, so that none goes unused and the refusals go on.
    challenges = Math.min(STOCK, challenges + earned * 1.2);
    long present = Math.floorDiv(nowNanos, SECOND);
    for (; waiting > 0 && second != present; second++) {
      int at = Math.floorMod(second, returning.length);
      waiting -= returning[at];
      returning[at] = 0;
    }
    second = present;
  }

  /**
   * Adjusts the rate to the age of the oldest work that waits.
   *
   * @param hasShed whether any work was given up since the last call, so that it has no age
   */
  public synchronized void onTick(long ageNanos, boolean hasShed, long nowNanos) {
    advance(nowNanos);
    double used = (double) admitted * SECOND / Math.max(1, nowNanos - steppedNanos);
    if (ageNanos <= AGE_NANOS_TARGET && !hasShed) {
      double rise = 1 + RISE * Math.pow(1 - (double) ageNanos / AGE_NANOS_TARGET, 2);
      rate = Math.min(rise * rate, Math.max(rate, Math.max(RATE_AT_FIRST, 2 * used)));
    } else {
      // At this pace, the queue is gone in a few seconds.
      boolean isDraining = !hasShed && lastAgeNanos - ageNanos > ageNanos / 20;
      rate = Math.max(RATE_MIN, isDraining ? rate : FALL * rate);
      permits = Math.min(permits, RESERVE);
    }
    bestRate = Math.max(rate, FORGET * bestRate);
    lastAgeNanos = ageNanos;
    admitted = 0;
    steppedNanos = nowNanos;
  }

  /** Returns about how many clients were told to come back, and are not due yet. */
  public synchronized int waiting() {
    return waiting;
  }

  /** Returns how many clients a second it admits at present. */
  public synchronized double rate() {
    return rate;
  }

  /** Returns for how long some refused client will still be waiting, or 0. */
  public synchronized long waitNanos(long nowNanos) {
    return Math.max(0, returnNanos - nowNanos);
  }
}
