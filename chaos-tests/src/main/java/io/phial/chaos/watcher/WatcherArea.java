package io.phial.chaos.watcher;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Plan;
import io.phial.chaos.job.SingleScriptArea;
import io.phial.chaos.job.Steps;
import java.util.List;

/** Checks that the SDK's watcher misses and doubles nothing while nodes are killed. */
public final class WatcherArea implements SingleScriptArea {
  private static final String NAME = "watcher";

  static final Claim RATE =
      new Claim(
          NAME,
          "verdicts per minute while nodes are killed in turn",
          Bound.atLeast(1_000),
          "verdicts");
  static final Claim MISSED = zero("starts and deaths of clients that a watcher missed");
  static final Claim DOUBLED = zero("starts and deaths of clients that a watcher reported twice");
  static final Claim INFERRED =
      zero("starts and deaths that two nodes printed but a watcher had to infer from a list");
  static final Claim WRONG = zero("last verdicts at a watcher that are wrong after the kills");

  private static Claim zero(String text) {
    return new Claim(NAME, text, Bound.exactly(0), "verdicts");
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public String description() {
    return "six watchers while three nodes are killed and restarted in turn (quick: one node)";
  }

  @Override
  public List<Claim> claims(Plan plan) {
    return List.of(RATE, MISSED, DOUBLED, INFERRED, WRONG);
  }

  @Override
  public Steps.Body script(boolean quick, long seed) {
    return sheet -> WatcherScript.measure(quick, seed, sheet);
  }
}
