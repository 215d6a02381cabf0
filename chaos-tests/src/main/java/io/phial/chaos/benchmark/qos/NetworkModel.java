package io.phial.chaos.benchmark.qos;

import java.util.random.RandomGenerator;

/** The network path from one sender to the observer. */
@FunctionalInterface
interface NetworkModel {
  /** The delay of a lost beat. */
  long LOST = -1;

  /** Nanoseconds in a millisecond. */
  double MILLI = 1e6;

  /** The delay of the next beat in nanoseconds, or {@link #LOST}. */
  long delayNanos(RandomGenerator random);

  /**
   * A heavy-tailed WAN: 125 ms plus a lognormal 17 ms, with 0.4 % loss. One beat in 50 gets an
   * extra Pareto delay (minimum 60 ms, exponent 1.5, capped at 30 s).
   */
  static NetworkModel wan() {
    NetworkModel usual = lognormal(125, 17, 1);
    return lossy(
        0.004,
        random -> {
          double late = random.nextDouble() < 0.02 ? pareto(random, 60, 1.5, 30_000) : 0;
          return usual.delayNanos(random) + (long) (late * MILLI);
        });
  }

  /**
   * Gilbert and Elliott: in the good state one beat in a thousand is lost, in the bad one 80 %. The
   * bad state begins with one beat in 200 and lasts 5 beats on average. Delay lognormal 20 ms.
   */
  static NetworkModel bursty() {
    NetworkModel delay = lognormal(0, 20, 1);
    boolean[] bad = new boolean[1];
    return random -> {
      bad[0] = random.nextDouble() < (bad[0] ? 0.8 : 0.005);
      boolean lost = random.nextDouble() < (bad[0] ? 0.8 : 0.001);
      return lost ? LOST : delay.delayNanos(random);
    };
  }

  /**
   * A link that now and then holds beats back, and then delivers them together. Its usual delay is
   * 15 ms and a lognormal 5 ms, and it loses 0.1 %.
   *
   * @param intervalMillis the time between beats
   * @param everyBeats the mean number of beats from one hold to the next
   * @param hold gives the length of a hold
   */
  static NetworkModel holding(double intervalMillis, int everyBeats, NetworkModel hold) {
    NetworkModel usual = lossy(0.001, lognormal(15, 5, 0.7));
    long[] heldNanos = new long[1];
    return random -> {
      heldNanos[0] = Math.max(0, heldNanos[0] - (long) (intervalMillis * MILLI));
      if (heldNanos[0] == 0 && random.nextInt(everyBeats) == 0) {
        heldNanos[0] = hold.delayNanos(random);
      }
      long delay = usual.delayNanos(random);
      return heldNanos[0] > 0 ? heldNanos[0] + (long) (15 * MILLI) : delay;
    };
  }

  /**
   * A link that changes its satellite after a fixed number of beats, so all senders do so together.
   * Each handover loses 1 to 3 beats and sets the delay to 30 to 60 ms, plus a lognormal 8 ms.
   */
  static NetworkModel satellite(int everyBeats) {
    NetworkModel jitter = lossy(0.001, lognormal(0, 8, 1));
    return new NetworkModel() {
      private long sent;
      private int losses;
      private long baseNanos = (long) (45 * MILLI);

      @Override
      public long delayNanos(RandomGenerator random) {
        if (++sent % everyBeats == 0) {
          losses = random.nextInt(1, 4);
          baseNanos = (long) (random.nextDouble(30, 60) * MILLI);
        }
        long delay = losses-- > 0 ? LOST : jitter.delayNanos(random);
        return delay == LOST ? LOST : baseNanos + delay;
      }
    };
  }

  /**
   * A long-range radio link. This share of the beats begins a run of loss, whose length is Pareto
   * distributed (exponent 1.5, at most 1,000 beats). Delay lognormal 500 ms.
   */
  static NetworkModel fading(double share) {
    NetworkModel delay = lognormal(0, 500, 1);
    long[] losses = new long[1];
    return random -> {
      if (losses[0] <= 0 && random.nextDouble() < share) {
        losses[0] = (long) pareto(random, 1, 1.5, 1_000);
      }
      return losses[0]-- > 0 ? LOST : delay.delayNanos(random);
    };
  }

  /** One network for the first beats, another one after them. */
  static NetworkModel shifting(NetworkModel before, long beats, NetworkModel after) {
    long[] sent = new long[1];
    return random -> (sent[0]++ < beats ? before : after).delayNanos(random);
  }

  /** Adds independent loss to a network. */
  static NetworkModel lossy(double share, NetworkModel delay) {
    return random -> random.nextDouble() < share ? LOST : delay.delayNanos(random);
  }

  /** A constant and a lognormal part, the latter by its mean and coefficient of variation. */
  static NetworkModel lognormal(double baseMillis, double meanMillis, double variation) {
    double sigma = Math.sqrt(Math.log1p(variation * variation));
    double mu = Math.log(meanMillis) - sigma * sigma / 2;
    return random -> (long) (MILLI * (baseMillis + Math.exp(mu + sigma * random.nextGaussian())));
  }

  private static double pareto(RandomGenerator random, double least, double exponent, double most) {
    return Math.min(most, least * Math.pow(1 - random.nextDouble(), -1 / exponent));
  }
}
