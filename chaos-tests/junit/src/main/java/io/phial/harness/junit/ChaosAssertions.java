package io.phial.harness.junit;

import io.phial.harness.Cluster;
import io.phial.harness.Fault;
import io.phial.harness.Member;
import io.phial.harness.Poll;
import io.phial.harness.Timeline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.junit.jupiter.api.Assertions;

/** Assertions about a cluster's verdicts. A failure's message includes the timeline. */
public final class ChaosAssertions {
  private ChaosAssertions() {}

  /** Waits until every member considers every other alive. After a fault, nothing is then lost. */
  public static void awaitAllAlive(Cluster cluster, Duration limit) throws InterruptedException {
    Supplier<List<String>> doubts =
        () ->
            pairs(
                cluster,
                "does not trust",
                (a, b) -> !a.isRunning() || !cluster.timeline().isAlive(a, b));
    Poll.until(limit, () -> doubts.get().isEmpty() || !cluster.missing().isEmpty());
    check(cluster, "not running", cluster.missing());
    check(cluster, "after " + text(limit), doubts.get());
  }

  /**
   * Waits until every member that can notice a fault has done so, and checks the time from the
   * fault's start. Members that are killed or frozen do not notice anything.
   *
   * @throws IllegalArgumentException if the fault hides no member from another, as with packet loss
   */
  public static void assertDetectionTime(Cluster cluster, Fault fault, Duration max)
      throws InterruptedException {
    assertDetectionTime(
        cluster, fault, max, cluster.members().stream().filter(cluster::isUp).toList());
  }

  /** Like {@link #assertDetectionTime(Cluster, Fault, Duration)}, for these observers only. */
  public static void assertDetectionTime(
      Cluster cluster, Fault fault, Duration max, List<Member> observers)
      throws InterruptedException {
    BiPredicate<Member, Member> due = (a, b) -> observers.contains(a) && fault.hides(a, b);
    if (pairs(cluster, "", due).isEmpty()) {
      throw new IllegalArgumentException(fault + " hides no member from " + observers);
    }
    Timeline timeline = cluster.timeline();
    BiPredicate<Member, Member> isLate =
        (a, b) ->
            timeline.detectionTime(fault, a, b).filter(time -> time.compareTo(max) <= 0).isEmpty();
    Supplier<List<String>> late = () -> pairs(cluster, "did not begin to suspect", due.and(isLate));
    Poll.until(max.minus(fault.age()), () -> late.get().isEmpty());
    check(cluster, "within " + text(max) + " of '" + fault + "'", late.get());
  }

  /**
   * Checks the false suspicions so far.
   *
   * @param perHourMax for one observer and one subject; 0 allows none
   */
  public static void assertMistakeRate(Cluster cluster, double perHourMax) {
    double perHour = cluster.timeline().mistakesPerHour();
    if (perHour > perHourMax) {
      String rate =
          String.format(Locale.ROOT, "%.1f mistakes per hour, above %s", perHour, perHourMax);
      check(cluster, rate, mistakes(cluster, Duration.ZERO));
    }
  }

  /** Checks that no false suspicion has lasted longer than this. */
  public static void assertMistakeDuration(Cluster cluster, Duration max) {
    check(cluster, "mistakes longer than " + text(max), mistakes(cluster, max));
  }

  private static List<String> mistakes(Cluster cluster, Duration longerThan) {
    return cluster.timeline().mistakes().stream()
        .filter(mistake -> mistake.duration().compareTo(longerThan) > 0)
        .map(m -> m.observer() + " suspected " + m.subject() + " for " + text(m.duration()))
        .toList();
  }

  private static List<String> pairs(
      Cluster cluster, String verb, BiPredicate<Member, Member> applies) {
    List<String> found = new ArrayList<>();
    for (Member observer : cluster.members()) {
      for (Member subject : cluster.members()) {
        if (!observer.equals(subject) && applies.test(observer, subject)) {
          found.add(observer + " " + verb + " " + subject);
        }
      }
    }
    return found;
  }

  private static void check(Cluster cluster, String heading, List<String> problems) {
    if (!problems.isEmpty()) {
      Assertions.fail(heading + ": " + String.join(", ", problems) + "\n" + cluster);
    }
  }

  private static String text(Duration duration) {
    return String.format(Locale.ROOT, "%.3f s", duration.toMillis() / 1e3);
  }
}
