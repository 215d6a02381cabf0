package io.phial.harness.junit.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.phial.harness.Isolation;
import io.phial.harness.Tool;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.reporting.ReportEntry;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs the guide's example, which must fail. */
class RedisIT {
  static void assumeInstalled(String program) throws Exception {
    int code = Tool.attempt(Duration.ofMinutes(1), List.of(program, "--version")).exitCode();
    Assumptions.assumeTrue(code == 0, program + " is not installed");
  }

  @Test
  void shouldShowLostWritesAndTwoMasters() throws Exception {
    Isolation.NAMESPACES.obstacle().ifPresent(Assumptions::abort);
    assumeInstalled("redis-server");
    String page = "";
    // Redis loses nothing in a run where the Sentinels split their votes or are too slow.
    for (int seed = 1; seed <= 4 && !page.contains("writes are lost"); seed++) {
      page = timelineOf(seed);
    }
    assertThat(page)
        .contains(
            "writes are lost", "both led", "\"LOST\"", "partition [m1]", "-Dphial.chaos.seed=");
  }

  private static String timelineOf(int seed) throws Exception {
    List<String> files = new ArrayList<>();
    var listener =
        new TestExecutionListener() {
          @Override
          public void reportingEntryPublished(TestIdentifier test, ReportEntry entry) {
            files.add(entry.getKeyValuePairs().get("timeline"));
          }
        };
    var request =
        LauncherDiscoveryRequestBuilder.request()
            .selectors(selectClass(RedisTest.class))
            .filters(EngineFilter.includeEngines("junit-jupiter"))
            .configurationParameter("phial.chaos.seed", "" + seed);
    LauncherFactory.create().execute(request.build(), listener);
    return files.isEmpty() ? "" : Files.readString(Path.of(files.get(0)));
  }
}
