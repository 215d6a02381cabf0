package io.phial.harness.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.phial.harness.Cluster;
import io.phial.harness.Isolation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Pretends to run on a system without network namespaces, so that root can run it too. */
@Isolated
class MissingIsolationTest {
  static class Partitions {
    @ChaosTest(isolation = Isolation.NAMESPACES)
    void shouldRunByDefault(Cluster cluster) {
      assertThat(cluster.members()).hasSize(3);
    }

    @ChaosTest(isolation = Isolation.NAMESPACES, required = false)
    void shouldRunWhereItCan(Cluster cluster) {
      assertThat(cluster.members()).hasSize(3);
    }
  }

  @Test
  void shouldFailUnlessTheTestIsOptional() {
    var results = new SummaryGeneratingListener();
    var request =
        LauncherDiscoveryRequestBuilder.request()
            .selectors(selectClass(Partitions.class))
            .filters(EngineFilter.includeEngines("junit-jupiter"));
    String system = System.setProperty("os.name", "Other");
    try {
      LauncherFactory.create().execute(request.build(), results);
    } finally {
      System.setProperty("os.name", system);
    }

    assertThat(results.getSummary().getTestsAbortedCount()).isOne();
    assertThat(results.getSummary().getFailures())
        .singleElement()
        .satisfies(failure ->
            assertThat(failure.getException())
                .hasMessageContainingAll("Linux", "required = false"));
  }
}
