package io.phial.chaos.claims;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.chaos.claims.runner.Claims;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.ObservedVerdict;
import io.phial.demo.VerdictEvent;
import io.phial.harness.Poll;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;

/** The base of claims that are measured on a {@link DemoCluster}, which ends with the class. */
public abstract class ClusterSuite {
  private static final int EXAMPLES_MAX = 10;

  /** The cluster, once it has been started. */
  @SuppressWarnings("NullAway.Init") // It starts before the first test.
  @AutoClose
  protected DemoCluster cluster;

  /** The claims of the running test, or of the class during its setup. */
  protected Claims claims;

  /** Creates a suite without a cluster. */
  protected ClusterSuite() {}

  /** Selects where claims are published. */
  @BeforeAll
  @BeforeEach
  protected final void publishTo(Claims current) {
    claims = current;
  }

  /** Calls {@link #afterTests}, unless the setup failed. */
  @AfterAll
  protected final void finish(Claims ofClass) throws IOException {
    if (!ofClass.equals(claims)) {
      claims = ofClass;
      afterTests();
    }
  }

  /** Measures the claims that span all tests. The cluster is still running. */
  protected void afterTests() throws IOException {}

  /** Starts the cluster and adds its timeline to the report. */
  protected final void start(ClusterSpec spec) throws IOException, InterruptedException {
    cluster = new DemoCluster(spec);
    claims.timeline(cluster::events);
    cluster.start();
  }

  /** Claims that nothing was found. Otherwise prints examples and keeps the nodes' logs. */
  protected final void none(String text, String unit, Collection<?> found) {
    claims.none(text, unit, found.size());
    if (!found.isEmpty()) {
      found.stream().limit(EXAMPLES_MAX).forEach(example -> claims.note("  " + example));
      claims.note("  logs in " + cluster.keepLogs().orElseThrow());
    }
  }

  /** Returns the matching verdicts from a log position on, each once however many print it. */
  protected final List<VerdictEvent> verdictsSince(long position, Predicate<VerdictEvent> wanted) {
    return cluster.verdicts().since(position).stream()
        .map(ObservedVerdict::event)
        .filter(wanted)
        .distinct()
        .toList();
  }

  /** True if the verdict is DEAD although its subject was healthy. */
  protected final boolean isFalseDead(VerdictEvent event) {
    return isDead(event) && !cluster.health().wasIll(event.kind(), event.id(), event.atMillis());
  }

  /** True if the verdict is DEAD. */
  protected static boolean isDead(VerdictEvent event) {
    return event.to().equals("DEAD");
  }

  /** Waits for a condition, and fails the test on timeout. */
  public static void await(String what, Duration limit, Poll.Question question)
      throws InterruptedException {
    assertTrue(Poll.until(limit, question), "not within " + limit.toSeconds() + " s: " + what);
  }

  /** Returns the wall-clock time in milliseconds, the clock of the nodes' verdicts. */
  protected static long now() {
    return System.currentTimeMillis();
  }
}
