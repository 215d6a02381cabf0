package io.phial.chaos.view;

import io.phial.chaos.claim.Claim;
import io.phial.chaos.job.Sheet;
import io.phial.demo.DemoCluster;
import io.phial.demo.Sighting;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Checks that killed clients are declared DEAD in time. Slots must not move during the check,
 * because each new owner restarts the grace period.
 */
final class Deaths {
  private static final long POLL_MILLIS = 200;

  private final DemoCluster cluster;
  private final Duration limit;

  /** Creates a check with a time limit from kill to verdict. */
  Deaths(DemoCluster cluster, Duration limit) {
    this.cluster = cluster;
    this.limit = limit;
  }

  /** Waits for the verdicts and records how many are missing at the deadline. */
  void measure(Sheet sheet, Claim claim, Set<String> ids, long atMillis)
      throws InterruptedException {
    long ends = atMillis + limit.toMillis();
    Map<String, Long> dead = found(ids, atMillis);
    while (dead.size() < ids.size() && System.currentTimeMillis() < ends) {
      Thread.sleep(POLL_MILLIS);
      dead = found(ids, atMillis);
    }
    long last = dead.values().stream().mapToLong(Long::longValue).max().orElse(0);
    sheet.note("the last of " + dead.size() + " was DEAD " + last + " ms after it stopped");
    sheet.put(claim, (long) ids.size() - dead.size());
  }

  /** Returns the detection time of each client declared DEAD within the limit. */
  private Map<String, Long> found(Set<String> ids, long atMillis) {
    Map<String, Long> dead = new HashMap<>();
    for (Sighting sighting :
        cluster
            .verdicts()
            .find(s -> s.event().to().equals("DEAD") && ids.contains(s.event().id()))) {
      long took = sighting.event().atMillis() - atMillis;
      if (took >= 0 && took <= limit.toMillis()) {
        dead.merge(sighting.event().id(), took, Math::min);
      }
    }
    return dead;
  }
}
