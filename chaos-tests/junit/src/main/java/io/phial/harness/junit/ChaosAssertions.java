package io.phial.harness.junit;

import io.phial.harness.Cluster;
import io.phial.harness.Fault;
import io.phial.harness.Member;
import io.phial.harness.Poll;
import io.phial.harness.Timeline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.junit.jupiter.api.Assertions;

/** Assertions about a cluster's verdicts. A failure's message includes the timeline. */
public final class ChaosAssertions {
  /** Asks a member which items it has, such as keys or message ids. */
  @FunctionalInterface
  public interface Listing<T> {
    /** Returns the items. After an exception, the member is asked again. */
    Collection<T> of(Member member) throws Exception;
  }

  /** Even a healthy adapter needs some time between two answers. */
  private static final Duration SILENCE_TOLERATED = Duration.ofSeconds(1);

  private ChaosAssertions() {}

  /** Waits until every member considers every other alive, and no adapter is failing. */
  public static void awaitAllAlive(Cluster cluster, Duration limit) throws InterruptedException {
    BiPredicate<Member, Member> isInDoubt =
        (a, b) -> !a.isRunning() || a.isAdapterFailing() || !cluster.timeline().isAlive(a, b);
    List<String> doubts = new ArrayList<>();
    Poll.until(
        limit,
        () -> {
          doubts.clear();
          doubts.addAll(pairs(cluster, "does not trust", isInDoubt));
          return doubts.isEmpty() || !cluster.missing().isEmpty();
        });
    check(cluster, "not running", cluster.missing());
    check(cluster, "after " + text(limit), doubts);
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
   * Checks the false suspicions so far. Also fails if a member has exited by itself, or its adapter
   * was silent for longer than {@link Timeline#RECOVERY}.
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
    checkObserved(cluster, Timeline.RECOVERY);
  }

  /**
   * Checks that no false suspicion has lasted longer than this. Also fails if a member has exited
   * by itself, or its adapter was silent for longer than both this and one second.
   */
  public static void assertMistakeDuration(Cluster cluster, Duration max) {
    check(cluster, "mistakes longer than " + text(max), mistakes(cluster, max));
    checkObserved(cluster, max.compareTo(SILENCE_TOLERATED) > 0 ? max : SILENCE_TOLERATED);
  }

  private static void checkObserved(Cluster cluster, Duration silenceMax) {
    check(cluster, "not running", cluster.missing());
    check(
        cluster,
        "mistakes may have been missed",
        cluster.members().stream()
            .filter(m -> m.longestSilence().compareTo(silenceMax) > 0)
            .map(m -> "the adapter of " + m + " gave no answer for " + text(m.longestSilence()))
            .toList());
  }

  /**
   * Waits until every member lists all that the service has acknowledged. Members that are killed
   * or frozen on purpose are not asked. One that has exited by itself fails the test.
   *
   * @throws IllegalArgumentException if nothing was acknowledged, or no member is up
   */
  public static <T> void assertNothingLost(
      Cluster cluster, Collection<T> acknowledged, Listing<T> listing, Duration limit)
      throws InterruptedException {
    check(cluster, "not running", cluster.missing());
    if (acknowledged.isEmpty() || cluster.members().stream().noneMatch(cluster::isUp)) {
      throw new IllegalArgumentException("there must be an acknowledged item and a running member");
    }
    List<String> losses = new ArrayList<>();
    Poll.until(
        limit,
        () -> {
          losses.clear();
          for (Member member : cluster.members().stream().filter(cluster::isUp).toList()) {
            losses.addAll(losses(member, acknowledged, listing));
          }
          return losses.isEmpty();
        });
    check(cluster, "not running", cluster.missing());
    check(cluster, "after " + text(limit), losses);
  }

  private static <T> List<String> losses(
      Member member, Collection<T> acknowledged, Listing<T> listing) throws InterruptedException {
    Set<T> lost = new LinkedHashSet<>(acknowledged);
    try {
      listing.of(member).forEach(lost::remove);
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      return List.of(member + " did not answer: " + e);
    }
    List<T> first = lost.stream().limit(10).toList();
    return lost.isEmpty()
        ? List.of()
        : List.of(member + " lacks " + lost.size() + ", starting with " + first);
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

  static void check(Cluster cluster, String heading, List<String> problems) {
    if (!problems.isEmpty()) {
      // The state of a member that has exited is a problem and also part of the description.
      List<String> rest =
          cluster.toString().lines().filter(line -> !problems.contains(line)).toList();
      Assertions.fail(
          heading + ": " + String.join(", ", problems) + "\n" + String.join("\n", rest));
    }
  }

  private static String text(Duration duration) {
    return String.format(Locale.ROOT, "%.3f s", duration.toMillis() / 1e3);
  }
}
