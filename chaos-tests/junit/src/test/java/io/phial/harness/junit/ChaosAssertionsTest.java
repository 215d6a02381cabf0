package io.phial.harness.junit;

import static io.phial.harness.junit.ChaosAssertions.assertDetectionTime;
import static io.phial.harness.junit.ChaosAssertions.assertMistakeDuration;
import static io.phial.harness.junit.ChaosAssertions.assertMistakeRate;
import static io.phial.harness.junit.ChaosAssertions.assertNothingLost;
import static io.phial.harness.junit.ChaosAssertions.awaitAllAlive;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.harness.Cluster;
import io.phial.harness.Fault;
import io.phial.harness.Poll;
import io.phial.harness.Timeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The tests report the verdicts themselves, so that each assertion is seen to pass and to fail. */
class ChaosAssertionsTest {
  private static final Duration LONG = Duration.ofMinutes(2);

  private static void start(Cluster cluster) throws IOException {
    for (var member : cluster.members()) {
      member.start(List.of("sleep", "300"));
      cluster.members().forEach(other -> member.report(other.name(), true));
    }
  }

  @ChaosTest
  void shouldNameTheMemberThatMissedAFault(Cluster cluster) throws Exception {
    start(cluster);
    Fault kill = cluster.kill(cluster.member("m3"), LONG);
    cluster.member("m1").report("m3", false);
    assertThatThrownBy(() -> assertDetectionTime(cluster, kill, kill.age()))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("'kill m3': m2 did not begin to suspect m3\n")
        .hasMessageContainingAll("fault: kill m3", "m1 suspects m3", "m3 is down on purpose");
    cluster.member("m2").report("m3", false);
    assertDetectionTime(cluster, kill, LONG);
    assertThatThrownBy(() -> assertDetectionTime(cluster, kill, Duration.ZERO))
        .isInstanceOf(AssertionError.class);
    assertMistakeRate(cluster, 0);
  }

  @ChaosTest(members = 2)
  void shouldForgetWhatARestartedMemberBelieved(Cluster cluster) throws Exception {
    start(cluster);
    awaitAllAlive(cluster, Duration.ZERO);
    cluster.restart(cluster.member("m2"), LONG).heal();
    assertThatThrownBy(() -> awaitAllAlive(cluster, Duration.ZERO))
        .hasMessageContaining(": m2 does not trust m1\n");
  }

  @ChaosTest(members = 2)
  void shouldCountASuspicionByAFrozenMemberAsItsMistake(Cluster cluster) throws Exception {
    start(cluster);
    cluster.freeze(cluster.member("m2"), LONG).heal();
    cluster.member("m2").report("m1", false);
    cluster.member("m2").report("m1", true);
    assertMistakeDuration(cluster, LONG);
    assertThatThrownBy(() -> assertMistakeDuration(cluster, Duration.ZERO))
        .hasMessageContaining("m2 suspected m1 for ");
    assertThatThrownBy(() -> assertMistakeRate(cluster, 1))
        .hasMessageContaining("mistakes per hour, above 1.0");
  }

  @ChaosTest(members = 2)
  void shouldNotWaitForAProgramThatHasExited(Cluster cluster) throws IOException {
    cluster.member("m1").start(List.of("sleep", "300"));
    cluster
        .member("m2")
        .start(List.of("sh", "-c", "echo no such script >&2; echo usage >&2; exit 2"));
    assertThatThrownBy(() -> awaitAllAlive(cluster, Duration.ofHours(1)))
        .hasMessageStartingWith("not running: m2 exited with 2: no such script [...] usage");
  }

  @ChaosTest
  void shouldNotPassWithoutAnyVerdict(Cluster cluster) {
    assertThatThrownBy(() -> assertMistakeRate(cluster, 0))
        .hasMessageContaining("no member has reported");
    assertThatThrownBy(() -> assertMistakeDuration(cluster, LONG))
        .hasMessageContaining("no member has reported");
  }

  @ChaosTest
  void shouldNotPassWhileAnAdapterFailsWithoutAFault(Cluster cluster) throws Exception {
    start(cluster);
    AtomicBoolean isBroken = new AtomicBoolean();
    for (String name : List.of("m1", "m2")) {
      cluster
          .member(name)
          .observe(() -> {
            if (isBroken.get()) {
              throw new IOException("status 500");
            }
            return List.of("m1", "m2", "m3");
          });
    }
    // Only an answer of the adapter restores this verdict.
    cluster.member("m1").report("m3", false);
    awaitAllAlive(cluster, LONG);
    Fault freeze = cluster.freeze(cluster.member("m2"), LONG);
    isBroken.set(true);
    Duration silence = Timeline.RECOVERY.plusSeconds(1);
    Poll.until(LONG, () -> cluster.member("m1").longestSilence().compareTo(silence) > 0);
    freeze.heal();
    assertThatThrownBy(() -> awaitAllAlive(cluster, Duration.ZERO))
        .hasMessageContainingAll("m1 does not trust m2", "status 500");

    isBroken.set(false);
    awaitAllAlive(cluster, LONG);
    assertMistakeDuration(cluster, LONG);
    assertThatThrownBy(() -> assertMistakeDuration(cluster, Timeline.RECOVERY))
        .hasMessageContaining("the adapter of m1 gave no answer for ")
        .hasMessageNotContaining("the adapter of m2");
    assertThatThrownBy(() -> assertMistakeRate(cluster, Double.MAX_VALUE))
        .hasMessageContaining("the adapter of m1 gave no answer for ");
  }

  @ChaosTest(members = 2)
  void shouldNotPassAfterAnObserverHasExited(Cluster cluster) throws Exception {
    start(cluster);
    cluster.member("m2").process().end(Duration.ZERO);
    assertThatThrownBy(() -> assertMistakeDuration(cluster, LONG))
        .hasMessageStartingWith("not running: m2 exited");
  }

  @ChaosTest(members = 2)
  void shouldNameWhatARunningMemberHasLost(Cluster cluster) throws Exception {
    start(cluster);
    ChaosAssertions.Listing<Integer> has = m -> m.name().equals("m1") ? List.of(1, 2) : List.of(1);
    assertThatThrownBy(() -> assertNothingLost(cluster, List.of(1, 2), has, Duration.ZERO))
        .hasMessageContaining(": m2 lacks 1, starting with [2]\n");
    cluster.kill(cluster.member("m2"), LONG);
    assertNothingLost(cluster, List.of(1, 2), has, LONG);
    assertThatThrownBy(() ->
            assertNothingLost(cluster, List.of("a"), m -> List.of(m.httpGet("/")), Duration.ZERO))
        .hasMessageContaining("m1 did not answer");
  }

  @ParameterizedTest
  @ValueSource(strings = {"PeerMonitorTest.java", "RedisTest.java"})
  void shouldShowTheCompiledExampleInTheGuide(String file) throws IOException {
    String example =
        Files.readString(Path.of("src/test/java/io/phial/harness/junit/example", file));
    assertThat(example.lines()).hasSizeLessThanOrEqualTo(60);
    assertThat(Path.of("../../docs/chaos-testing.md"))
        .content()
        .contains(example.substring(example.indexOf("import")));
  }
}
