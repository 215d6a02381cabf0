package io.phial.chaos.job;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.chaos.load.BusyCores;
import io.phial.chaos.prove.ClaimSuite;
import java.time.Duration;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;

/** The node faults of {@link JobClaims} while every core is busy. */
@ClaimSuite
@Tag("job")
@Tag(ClaimSuite.SLOW)
class BusyJobClaims extends NodeFaults {
  BusyJobClaims() {
    super(", under full CPU load");
  }

  @RepeatedTest(2)
  void nodeFaults(RepetitionInfo run) throws Exception {
    try (BusyCores busy = BusyCores.start(Duration.ofMinutes(4))) {
      startWithFleet(claims.seed() - run.getCurrentRepetition());
      warmUp();
      pauseNode();
      hangNode();
      killNode();
      countFalseDeaths();
      assertTrue(busy.isBusy(), "the load ended before the test did");
    } finally {
      cluster.close();
    }
  }
}
