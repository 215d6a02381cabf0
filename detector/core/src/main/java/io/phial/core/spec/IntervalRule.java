package io.phial.core.spec;

import io.phial.common.DurationText;
import io.phial.common.Nanos;
import java.util.Locale;

/**
 * Computes the interval for a client with a profile, at registration and afterwards. Stateless.
 *
 * <pre>
 *   base   = declared, or else target / (missed beats + 2)
 *   base   = background interval, when in the background and the profile has one
 *   loss   = max(1, (2 + dead phi / -log10(share lost)) / (missed beats + 2)), 1 in the background
 *   load   = 2^max(0, steps of overload - priority of the profile)
 *   chosen = min(max(base / loss, shortest) * load, longest, 0.9 * NAT limit)
 * </pre>
 *
 * <p>With more loss, DEAD requires more missed beats in a row. The interval shrinks in proportion,
 * so the detection time stays the same. In the background, {@code longest} is at least the
 * background interval. The load factor applies after the lower bound, so that it also affects
 * clients at that bound. The NAT limit overrides the profile, because a beat cannot arrive once the
 * path has closed.
 */
public final class IntervalRule {
  /** The highest overload level. */
  public static final int LOAD_STEPS_MAX = 7;

  /** Share of the NAT limit that an interval may use; the rest is for late timers. */
  static final double NAT_SHARE = 0.9;

  /** Reaching DEAD takes the required missed beats plus about this many intervals. */
  private static final double INTERVALS_BESIDE = 2;

  private static final double LOSS_MAX = 0.5;

  private IntervalRule() {}

  /**
   * Chooses a client's interval.
   *
   * @param lossRate share of the client's beats that go missing, 0 to 1; 0 when not known
   * @param loadSteps the overload level, 0 (none) to {@value #LOAD_STEPS_MAX}
   * @return nanoseconds, above 0
   */
  public static long chosenNanos(
      Profile profile, IntervalPreferences preferences, double lossRate, int loadSteps) {
    double wanted = baseNanos(profile, preferences) / lossFactor(profile, preferences, lossRate);
    double loaded = Math.max(wanted, shortest(profile)) * loadFactor(profile, loadSteps);
    return (long) Math.min(Math.min(loaded, longest(profile, preferences)), natNanos(preferences));
  }

  private static boolean isQuiet(Profile profile, IntervalPreferences preferences) {
    return preferences.background() && profile.backgroundNanos() > 0;
  }

  private static double baseNanos(Profile profile, IntervalPreferences preferences) {
    if (isQuiet(profile, preferences)) {
      return profile.backgroundNanos();
    }
    return preferences.declaredMillis() > 0
        ? preferences.declaredMillis() * 1e6
        : profile.detectionNanos() / (profile.missedBeatsMin() + INTERVALS_BESIDE);
  }

  private static double lossFactor(
      Profile profile, IntervalPreferences preferences, double lossRate) {
    if (lossRate <= 0 || isQuiet(profile, preferences)) {
      return 1;
    }
    double run = profile.deadPhi() / -Math.log10(Math.min(lossRate, LOSS_MAX));
    return Math.max(1, (INTERVALS_BESIDE + run) / (profile.missedBeatsMin() + INTERVALS_BESIDE));
  }

  /** How many times longer the load makes an interval. */
  private static int loadFactor(Profile profile, int loadSteps) {
    return 1 << Math.max(0, Math.min(loadSteps, LOAD_STEPS_MAX) - profile.loadPriority());
  }

  private static double shortest(Profile profile) {
    return profile.intervalNanosMin();
  }

  private static double longest(Profile profile, IntervalPreferences preferences) {
    return isQuiet(profile, preferences)
        ? Math.max(profile.intervalNanosMax(), profile.backgroundNanos())
        : profile.intervalNanosMax();
  }

  private static double natNanos(IntervalPreferences preferences) {
    return preferences.natLimitSeconds() == 0
        ? Double.MAX_VALUE
        : NAT_SHARE * preferences.natLimitSeconds() * Nanos.SECOND;
  }

  /** Explains the chosen interval by listing each factor that affected it. */
  public static String explain(
      Profile profile, IntervalPreferences preferences, double lossRate, int loadSteps) {
    StringBuilder text = new StringBuilder("profile ").append(profile.name()).append(": ");
    text.append(duration(baseNanos(profile, preferences)));
    if (isQuiet(profile, preferences)) {
      text.append(" in the background");
    } else if (preferences.declaredMillis() > 0) {
      text.append(" declared");
    } else {
      text.append(" for DEAD within ").append(duration((double) profile.detectionNanos()));
    }
    double loss = lossFactor(profile, preferences, lossRate);
    if (loss > 1) {
      text.append(
          String.format(Locale.ROOT, ", / %.1f for %.0f %% heartbeat loss", loss, lossRate * 100));
    }
    double wanted = baseNanos(profile, preferences) / loss;
    if (wanted < shortest(profile)) {
      text.append(", at least ").append(duration(shortest(profile)));
    }
    int load = loadFactor(profile, loadSteps);
    if (load > 1) {
      text.append(", x ").append(load).append(" for node overload");
    }
    double loaded = Math.max(wanted, shortest(profile)) * load;
    if (loaded > longest(profile, preferences)) {
      text.append(", at most ").append(duration(longest(profile, preferences)));
    }
    if (natNanos(preferences) < Math.min(loaded, longest(profile, preferences))) {
      text.append(", at most ")
          .append(duration(natNanos(preferences)))
          .append(" to stay below the NAT timeout");
    }
    return text.toString();
  }

  private static String duration(double nanos) {
    return DurationText.rounded((long) nanos);
  }
}
