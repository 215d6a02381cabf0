package io.phial.chaos.checker;

import io.phial.protocol.ProbeResult.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * A service that is checked, by Phial's probe or by its own {@link SiteAgent}. It passes every
 * check outside its phases.
 *
 * @param phases in order; they do not overlap
 */
public record Site(String id, boolean isProbed, long intervalMillis, List<Phase> phases) {
  /** So many failed checks in a row make a site DEAD. */
  static final int FAILURES = 4;

  /** No run has so many that their alerts are grouped into one. */
  private static final int PROBED = 5;

  private static final int AGENTS = 3;
  private static final long FOR_GOOD = 86_400_000;
  private static final List<Integer> PERCENTS = List.of(10, 20, 50, 75);

  /** What goes wrong. */
  public enum Trouble {
    /** The site answers with an error. */
    BAD_ANSWERS,
    /** The site does not answer. */
    NO_ANSWERS,
    /** The site is well, but the calls of some nodes are lost on their way. */
    BLOCKED,
    /** The site is well, but some nodes know that they have no route to it. */
    NO_ROUTE
  }

  /**
   * A time of trouble.
   *
   * @param percent how many of the checks it hits
   * @param nodes those that cannot reach a site that is well; otherwise empty
   */
  public record Phase(
      long fromMillis, long untilMillis, Trouble trouble, int percent, Set<Integer> nodes) {
    /** Returns whether the site itself fails. */
    public boolean isOwnFault() {
      return nodes.isEmpty();
    }

    boolean isOutage() {
      return isOwnFault() && percent == 100;
    }

    @Override
    public String toString() {
      String name = trouble.name().toLowerCase(Locale.ROOT).replace('_', ' ');
      return name
          + (isOwnFault() ? " to " + percent + " %" : " for ")
          + nodes.stream().sorted().map(Backend::name).collect(Collectors.joining(", "))
          + (untilMillis == FOR_GOOD ? " for good" : " until " + History.seconds(untilMillis));
    }
  }

  /** A call has reached the site. */
  record Call(long atMillis, boolean hasFailed) {}

  /** Returns how long a probe waits for an answer. */
  public long timeoutMillis() {
    return intervalMillis / 2;
  }

  /** Returns the options of its probe, given the start of its URL. */
  public Map<String, String> options(String server) {
    return Map.of(
        "url",
        server + "/" + id,
        "interval",
        intervalMillis + "ms",
        "timeout",
        timeoutMillis() + "ms");
  }

  /** Returns what a node's call finds, and records it if it reaches the site. Thread-safe. */
  public Outcome call(int node, long atMillis, History history) {
    // Calls within one interval find the same, so the order of the calls decides nothing.
    long slot = atMillis / intervalMillis;
    Outcome outcome = Outcome.PASSED;
    for (Phase phase : phases) {
      boolean isNow = atMillis >= phase.fromMillis && atMillis < phase.untilMillis;
      if (isNow && phase.nodes.contains(node)) {
        return phase.trouble == Trouble.BLOCKED ? Outcome.NO_ANSWER : Outcome.NOT_MADE;
      } else if (isNow
          && phase.isOwnFault()
          && new SplittableRandom(phase.fromMillis << 32 | slot).nextInt(100) < phase.percent) {
        outcome = phase.trouble == Trouble.BAD_ANSWERS ? Outcome.BAD_ANSWER : Outcome.NO_ANSWER;
      }
    }
    history.add(id, new Call(atMillis, outcome != Outcome.PASSED));
    return outcome;
  }

  static List<Site> random(RandomGenerator random, Plan plan) {
    List<Site> sites = new ArrayList<>();
    for (int i = 0; i < PROBED + AGENTS; i++) {
      boolean isProbed = i < PROBED;
      long intervalMillis = isProbed && random.nextInt(3) == 0 ? 2_000 : Story.INTERVAL_MILLIS;
      String id = (isProbed ? "site/p" : "site/a") + i;
      sites.add(new Site(id, isProbed, intervalMillis, phases(random, plan, isProbed)));
    }
    return sites;
  }

  /** A site fails a share of its checks, has bursts, is out of some nodes' reach, or is well. */
  private static List<Phase> phases(RandomGenerator random, Plan plan, boolean isProbed) {
    List<Phase> phases = new ArrayList<>();
    long endMillis = plan.durationMillis();
    long fromMillis = random.nextLong(5_000, 10_000);
    Trouble trouble = isProbed && random.nextInt(3) == 0 ? Trouble.NO_ANSWERS : Trouble.BAD_ANSWERS;
    int plot = random.nextInt(6);
    if (plot < 2) {
      int percent = PERCENTS.get(random.nextInt(PERCENTS.size()));
      phases.add(new Phase(fromMillis, endMillis, trouble, percent, Set.of()));
    } else if (plot < 5) {
      for (int bursts = plot == 2 ? 1 : Integer.MAX_VALUE; bursts > 0; bursts--) {
        fromMillis += random.nextLong(3_000, 30_000);
        long untilMillis = fromMillis + random.nextLong(500, random.nextBoolean() ? 6_000 : 30_000);
        if (untilMillis > endMillis) {
          break;
        }
        phases.add(new Phase(fromMillis, untilMillis, trouble, 100, Set.of()));
        fromMillis = untilMillis;
      }
    } else if (isProbed) {
      // Nothing could tell a site that is blocked for all nodes from one that is down.
      boolean isBlocked = plan.nodes() > 1 && random.nextBoolean();
      int count =
          isBlocked
              ? Math.min(2, plan.nodes() - 1)
              : random.nextBoolean() ? plan.nodes() + 1 : plan.nodes() - 1;
      Set<Integer> nodes =
          random
              .ints(0, plan.nodes() + 1)
              .distinct()
              .limit(Math.max(1, count))
              .boxed()
              .collect(Collectors.toSet());
      Trouble local = isBlocked ? Trouble.BLOCKED : Trouble.NO_ROUTE;
      phases.add(new Phase(fromMillis, endMillis, local, 100, nodes));
    }
    if (!phases.isEmpty() && phases.get(0).isOwnFault() && random.nextInt(3) == 0) {
      phases.add(new Phase(endMillis, FOR_GOOD, trouble, 100, Set.of()));
    }
    return phases;
  }
}
