package io.phial.core.kubernetes;

import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.kubernetes.EjectionLimiter.Group;
import io.phial.core.kubernetes.EjectionLimiter.Request;
import io.phial.core.kubernetes.EjectionLimiter.State;
import io.phial.protocol.PodIds;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class EjectionLimiterTest {
  private EjectionLimiter ejections = new EjectionLimiter();
  private final Set<String> ejected = new HashSet<>();
  private long nowNanos = Long.MAX_VALUE - 5 * SECOND;

  @Test
  void shouldNeverEjectAnOnlyPodThatIsStillListedAsAlive() {
    assertThat(isGranted("a", State.DEAD, -1, "a")).isFalse();
    assertThat(isGranted("a", State.DEAD, -1, "a", "b")).isTrue();
  }

  @Test
  void shouldPreferADeadPodOnceTheOtherHasBeenTold() {
    assertThat(isGranted("a", State.FAILING, 3, "a", "b", "c")).isTrue();
    nowNanos += 6 * SECOND;
    assertThat(isGranted("b", State.DEAD, 2, "a", "c")).isFalse();
    assertThat(isGranted("a", State.FAILING, 2, "a", "c")).isFalse();
    assertThat(isGranted("b", State.DEAD, 3, "a", "c")).isTrue();
  }

  @Test
  void shouldKeepTheLastPodThatKubernetesCallsReady() {
    assertThat(isGranted("a", State.DEAD, 1, "b", "c", "d")).isFalse();
    assertThat(isGranted("a", State.DEAD, 2, "b", "c", "d")).isTrue();
    assertThat(isGranted("b", State.DEAD, 2, "c", "d")).as("before the count shows a").isFalse();
    assertThat(isGranted("a", State.DEAD, 1, "c", "d")).isTrue();
    assertThat(isGranted("a", State.DEAD, 0, "c", "d")).isFalse();
  }

  @Test
  void shouldKeepTheLastReadyPodWhenItsGrantNeverArrived() {
    assertThat(isGranted("a", State.DEAD, false, 2, "b")).isTrue();
    assertThat(isGranted("a", State.DEAD, false, 2, "b")).as("while b is ready").isTrue();
    assertThat(isGranted("a", State.DEAD, false, 1, "b")).as("once b is unready").isFalse();
  }

  @Test
  void shouldEjectNoMorePodsThanStayReady() {
    String[] heard = {"a", "b", "c", "of-namesake-1", "of-namesake-2", "of-namesake-3"};
    assertThat(isGranted("a", State.FAILING, 3, heard)).isTrue();
    assertThat(isGranted("b", State.FAILING, 3, heard)).as("before the count shows a").isFalse();
    nowNanos += 6 * SECOND;
    assertThat(isGranted("b", State.FAILING, 2, heard)).isFalse();
    assertThat(isGranted("b", State.FAILING, 5, heard)).isTrue();
    assertThat(isGranted("c", State.FAILING, 4, heard)).as("once the count shows b").isTrue();
    assertThat(isGranted("c", State.FAILING, 2, heard)).as("when another is unready").isFalse();
  }

  @Test
  void shouldNeitherRenewNorRevokeWithAnIncompleteList() {
    assertThat(isGranted("a", State.DEAD, -1, "b", "c")).isTrue();
    assertThat(
            ejections.ask(
                new Request("shop/web/a", State.DEAD, true, false, 0, 0),
                new Group(Set.of(), true, -1, List.of()),
                nowNanos))
        .isEmpty();
    assertThat(isGranted("b", State.DEAD, -1, "c")).isFalse();
  }

  @Test
  void shouldKeepOneOfTwoPodsEjectedWhenAnotherNodeTakesOver() {
    assertThat(isGranted("a", State.DEAD, 2, "b")).isTrue();
    ejections = new EjectionLimiter();
    assertThat(staysEjected("a", 1, "b")).isTrue();
    assertThat(isGranted("b", State.DEAD, 1)).isFalse();
    assertThat(staysEjected("a", 0, "b")).isFalse();
  }

  @Test
  void shouldAdoptTheGrantsOfHalfOfAGroupAndNoMore() {
    assertThat(staysEjected("c", 2, "a", "d")).isTrue();
    assertThat(staysEjected("b", 2, "a", "d")).isTrue();
    assertThat(staysEjected("a", 2, "d")).isFalse();
  }

  @Test
  void shouldAdoptAGrantOnceTheListIsComplete() {
    assertThat(
            ejections.ask(
                new Request("shop/web/a", State.DEAD, true, false, 0, 0),
                new Group(Set.of(), true, 1, List.of()),
                nowNanos))
        .isEmpty();
    assertThat(staysEjected("a", 1, "b")).isTrue();
  }

  @Test
  void shouldAdoptNoGrantThatLeavesNoPodReady() {
    assertThat(isGranted("b", State.DEAD, 2, "a", "c", "d")).isTrue();
    assertThat(staysEjected("a", 2, "c", "d")).as("before the count shows either").isFalse();
    ejections = new EjectionLimiter();
    ejected.clear();
    assertThat(staysEjected("a", 0, "b", "c", "d")).isFalse();
    assertThat(staysEjected("a", 2, "b", "c", "d")).isTrue();
    assertThat(isGranted("b", State.DEAD, 2, "c", "d")).as("in the other order").isFalse();
  }

  @Test
  void shouldKeepAllPodsOnlyWhileNoneIsWell() {
    assertThat(isGranted("a", State.DEAD, 3, "b", "c")).isTrue();
    assertThat(keptMillis("b", false, 3, "c")).isZero();
    assertThat(keptMillis("c", false, 3, "c"))
        .as("before the list or the count knows")
        .isPositive();
    assertThat(isGranted("a", State.DEAD, 2)).isFalse();
    assertThat(keptMillis("a", false, 2)).isPositive();
    assertThat(isGranted("c", State.WELL, 3, "c")).isFalse();
    assertThat(keptMillis("b", false, 3, "c")).isZero();
  }

  @Test
  void shouldKeepNoPodBesideOneThatPassesSomeChecks() {
    isGranted("a", State.FAILING, -1, "a");
    assertThat(keptMillis("b", false, -1, "a")).isZero();
  }

  @Test
  void shouldKeepNoPodBesideAReadyOneThatTheNodesDoNotHear() {
    assertThat(keptMillis("a", false, 2)).isZero();
    assertThat(keptMillis("a", true, 1)).isZero();
    assertThat(keptMillis("a", true, 0)).as("once that is unready too").isPositive();
  }

  @Test
  void shouldNeitherRenewNorEndKeepingWhileTheCountMayBeLate() {
    assertThat(keptMillis("a", false, 1)).isEqualTo(8_000);
    for (int second = 1; second < 10; second++) {
      nowNanos += SECOND;
      assertThat(keptMillis("a", false, 2)).isEqualTo(Math.max(0, 8 - second) * 1_000L);
    }
  }

  @Test
  void shouldEjectNoPodThatKeepsFailingOnceAllDo() {
    assertThat(isGranted("a", State.FAILING, 2, "a", "b")).isTrue();
    assertThat(isGranted("b", State.FAILING, 1, "a", "b")).isFalse();
    assertThat(isGranted("a", State.FAILING, 1, "a", "b")).isFalse();
  }

  @Test
  void shouldKeepNoYoungPodWhileAnotherIsStarting() {
    var group = new Group(Set.of(), false, 1, List.of(PodIds.tag("starting")));
    var young = new Request("shop/web/a", State.DEAD, false, false, 14_000, 0);
    assertThat(ejections.ask(young, group, nowNanos).orElseThrow().keepMs()).isZero();
    assertThat(ask(young, 1).keepMs()).isPositive();
    assertThat(ejections.ask(young, group, nowNanos).orElseThrow().keepMs())
        .as("if that came during the outage")
        .isPositive();
    var old = new Request("shop/db/a", State.DEAD, false, false, 3_600_000, 0);
    assertThat(ejections.ask(old, group, nowNanos).orElseThrow().keepMs()).isPositive();
  }

  @Test
  void shouldKeepNoYoungPodsThatWereNeverAvailableTogether() {
    var second = new Request("shop/web/b", State.DEAD, false, false, 14_000, 0);
    assertThat(ask(second, -1).keepMs()).isPositive();
    assertThat(ask(new Request("shop/web/a", State.DEAD, false, true, 84_000, 44_000), -1).keepMs())
        .isZero();
    assertThat(ask(new Request("shop/web/a", State.DEAD, false, true, 84_000, 4_000), -1).keepMs())
        .isPositive();
  }

  @Test
  void shouldLetNoTenantUseUpTheTable() {
    Group group = new Group(Set.of("x", "y"), false, -1, List.of());
    for (int i = 0; i < 11 * EjectionLimiter.PER_TENANT_MAX; i++) {
      var decision =
          ejections
              .ask(
                  new Request("flood/" + i + "/a", State.DEAD, false, false, 0, 0), group, nowNanos)
              .orElseThrow();
      assertThat(decision.grantMs() > 0).isEqualTo(i < EjectionLimiter.PER_TENANT_MAX);
    }
    assertThat(isGranted("a", State.DEAD, -1, "b")).isTrue();
    ejections.sweep(nowNanos + EjectionLimiter.GRANT_NANOS);
    assertThat(
            ejections
                .ask(new Request("flood/new/a", State.DEAD, false, false, 0, 0), group, nowNanos)
                .orElseThrow()
                .grantMs())
        .isPositive();
  }

  /** Pods fall sick, recover, come and go. Messages get lost, and other nodes take over. */
  @Test
  void shouldEndAnyExcessInTimeAndEjectAsManyAsItMay() {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      List<State> states = List.of(State.DEAD, State.FAILING, State.WELL);
      Map<String, State> pods = new TreeMap<>();
      Map<String, Long> outUntil = new HashMap<>();
      int changedAt = 0;
      int shrunkAt = 0;
      int excessSeconds = 0;
      boolean isLossy = seed % 2 == 0;
      for (int second = 0; second < 600; second++, nowNanos += SECOND) {
        if (random.nextInt(8) == 0) {
          String pod = "p" + random.nextInt(7);
          int what = random.nextInt(5);
          pods.compute(
              pod, (same, before) -> what < 3 ? states.get(what) : what == 3 ? null : before);
          ejections = what == 4 ? new EjectionLimiter() : ejections;
          changedAt = second;
          // The deciding node needs a few seconds to miss a pod that is gone.
          shrunkAt = what >= 3 ? second : shrunkAt;
        }
        String[] alive =
            pods.keySet().stream().filter(it -> pods.get(it) != State.DEAD).toArray(String[]::new);
        for (String pod : pods.keySet()) {
          if (!isLossy || random.nextInt(4) > 0) {
            boolean isEjected = outUntil.getOrDefault(pod, nowNanos) - nowNanos > 0;
            boolean isGranted = isGranted(pod, pods.get(pod), isEjected, -1, alive);
            if (!isLossy || isGranted || random.nextInt(4) > 0) {
              outUntil.put(pod, isGranted ? nowNanos + EjectionLimiter.GRANT_NANOS : nowNanos);
            }
          }
        }
        List<String> sick =
            pods.keySet().stream().filter(it -> pods.get(it) != State.WELL).toList();
        long out =
            sick.stream().filter(it -> outUntil.getOrDefault(it, nowNanos) - nowNanos > 0).count();
        if (!isLossy && second - shrunkAt > 3) {
          assertThat(out).as("seed %s at %s", seed, second).isLessThanOrEqualTo(pods.size() / 2);
        }
        if (!isLossy && second - changedAt > 9) {
          int wanted = pods.containsValue(State.WELL) ? sick.size() : pods.size() - alive.length;
          assertThat(out)
              .as("seed %s at %s", seed, second)
              .isEqualTo(alive.length == 0 ? 0 : Math.min(wanted, pods.size() / 2));
        }
        excessSeconds = out > pods.size() / 2 ? excessSeconds + 1 : 0;
        excessSeconds = shrunkAt == second ? 0 : excessSeconds;
        assertThat(excessSeconds).as("seed %s at %s", seed, second).isLessThan(10);
      }
    }
  }

  private boolean isGranted(String pod, State state, int ready, String... alive) {
    boolean isGranted = isGranted(pod, state, ejected.remove(pod), ready, alive);
    if (isGranted) {
      ejected.add(pod);
    }
    return isGranted;
  }

  private long keptMillis(String pod, boolean isUnready, int ready, String... alive) {
    return ask(new Request("shop/web/" + pod, State.DEAD, false, isUnready, 0, 0), ready, alive)
        .keepMs();
  }

  private boolean staysEjected(String pod, int ready, String... alive) {
    return isGranted(pod, State.DEAD, true, ready, alive);
  }

  private boolean isGranted(
      String pod, State state, boolean isEjected, int ready, String... alive) {
    return ask(new Request("shop/web/" + pod, state, isEjected, false, 0, 0), ready, alive)
            .grantMs()
        > 0;
  }

  private EjectionLimiter.Decision ask(Request request, int ready, String... alive) {
    Set<String> ids = Set.of(alive).stream().map("shop/web/"::concat).collect(Collectors.toSet());
    return ejections.ask(request, new Group(ids, false, ready, List.of()), nowNanos).orElseThrow();
  }
}
