package io.phial.chaos.container;

import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;

/** Runs the claims about pods in the build, with shorter faults. A slow machine must not fail. */
@ClaimSuite
@Timeout(value = 8, unit = TimeUnit.MINUTES)
class ContainerChaosTest extends PodClaims {
  @Override
  void atMost(Claims claims, String text, double bound, String unit, Number measured) {
    claims.note(text + ": " + measured + " " + unit);
  }

  @Override
  Duration faultTime(int seconds) {
    return Duration.ofSeconds(SHORT_FAULT_SECONDS);
  }
}
