package io.phial.chaos.job;

import io.phial.chaos.claim.Area;
import io.phial.chaos.claim.Ledger;
import io.phial.chaos.claim.Plan;
import java.time.Duration;

/** An area whose claims are all measured by one script, which gets ten minutes per run. */
public interface SingleScriptArea extends Area {
  /** Returns the script for one run. */
  Steps.Body script(boolean quick, long seed);

  @Override
  default Duration limit(Plan plan) {
    return Duration.ofMinutes(10).multipliedBy(plan.runs());
  }

  @Override
  default void measure(Plan plan, Ledger ledger) throws InterruptedException {
    Steps.runs(
        this,
        plan,
        ledger,
        (steps, seed) -> steps.script(claims(plan), script(plan.quick(), seed)));
  }
}
