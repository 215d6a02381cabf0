package io.phial.controller;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Plays random {@link Week}s. {@code -Dphial.weeks=FIRST..LAST} chooses their seeds. */
class WeeksTest {
  @Test
  @Timeout(value = 40, unit = TimeUnit.MINUTES)
  void shouldPageOnceForEachOutageAndForNothingElse() throws IOException {
    String[] seeds = System.getProperty("phial.weeks", "1..40").split("\\.\\.", -1);
    Map<String, Integer> counts = new TreeMap<>();
    List<String> findings = new ArrayList<>();
    for (long seed = Long.parseLong(seeds[0]); seed <= Long.parseLong(seeds[1]); seed++) {
      Week week = new Week(seed);
      String finding = week.play();
      week.counts().forEach((kind, count) -> counts.merge(kind, count, Integer::sum));
      if (!finding.isEmpty()) {
        System.out.println("week " + seed + ": " + finding);
        findings.add("week " + seed + ": " + finding.lines().findFirst().orElseThrow());
      }
    }
    System.out.println("the weeks had " + counts);
    assertThat(findings).isEmpty();
    assertThat(counts).containsKeys("planned", "alerts", "critical", "SILENT", "REFUSED", "blind");
  }

  @Test
  void shouldTellOfACrashJustAfterAMachineHasReturned() throws IOException {
    assertThat(new Week(8212).play()).isEmpty();
  }

  /** A rollout dips below the minimum three times before Kubernetes notices a lost machine. */
  @Test
  void shouldNotWarnOfRepeatedOutagesThatALostMachineExplains() throws IOException {
    assertThat(new Week(6819).play()).isEmpty();
  }
}
